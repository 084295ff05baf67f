"""Installs each package from its file.

A project's `skep` is the installed command, and `test` is its test runner. `hanging` runs a test
that prints `runner=PID` and never ends.
"""

import signal
import socket
import sys

import pytest
from project import MAVEN, Project, package


def pytest_configure():
    # A shell starts background jobs with SIGINT ignored, and a JVM that inherits this keeps it.
    signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.fixture(scope="session")
def python(tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("python"), "python")
    project.run(sys.executable, "-m", "venv", ".venv")
    requirements = ["-r", "requirements.txt", "pytest-xdist==3.9.0", "psutil==7.2.2"]
    project.run(".venv/bin/pip", "install", "--no-compile", package(".whl"), *requirements)
    project.skep = [".venv/bin/skep"]
    project.test = [".venv/bin/pytest"]
    project.hanging = [*project.test, "-s", "hanging.py"]
    return project


@pytest.fixture(scope="session")
def node(tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("node"), "node")
    project.run("npm", "install", "--save-dev", "--ignore-scripts", "--no-audit", package(".tgz"))
    project.skep = ["node_modules/.bin/skep"]
    project.test = ["npm", "test"]
    project.hanging = ["node", "hanging.mjs"]
    return project


@pytest.fixture(scope="session")
def java(tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("java"), "java", "junit")
    project.run(*MAVEN, "install:install-file", f"-Dfile={package('.jar')}")
    temporary = f"-Djava.io.tmpdir={project.temporary}"
    project.skep = ["java", temporary, "-jar", package(".jar")]
    project.test = [*MAVEN, f'-DargLine="{temporary}"', "test"]
    project.hanging = [*project.test, "-Dtest=Hanging"]
    return project


@pytest.fixture(scope="session")
def spring(tmp_path_factory, java):
    project = Project(tmp_path_factory.mktemp("spring"), "spring", "junit")
    project.test = java.test
    return project


@pytest.fixture(params=["python", "node", "java"])
def project(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def developer_env():
    """Settings for another cluster and a proxy, both at a port of ours that does not listen."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        prefixes = ["CAMUNDA", "CAMUNDA_CLIENT", "ZEEBE"]
        names = [f"{prefix}_{api}_ADDRESS" for prefix in prefixes for api in ("REST", "GRPC")]
        yield dict.fromkeys([*names, "http_proxy", "HTTP_PROXY"], url) | {
            "SKEP_ADDRESS": url,
            "SKEP_AUTH": "basic",
            "SKEP_CLIENT_TLS": "true",
            "SKEP_TENANT": "other",
            "SKEP_CONFIG": "missing.yaml",
            "ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT": "many",
        }
