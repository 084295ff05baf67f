"""The examples and the launchers' own tests, under real test runners."""

import os
import re
import signal

import psutil
import pytest
from project import read_until

# The processes of a killed runner end within milliseconds, but init may reap them later.
EXIT_TIMEOUT_SECONDS = 30

NEWEST = ["-Dcamunda.version=8.9.0-rc3", "-Djunit.version=6.1.3", "-Dspring-boot.version=4.2.1"]
PARALLEL = [
    "-Djunit.jupiter.execution.parallel.enabled=true",
    "-Djunit.jupiter.execution.parallel.mode.default=concurrent",
]


@pytest.mark.parametrize(
    ("project", "options", "summary"),
    [
        pytest.param("python", [], "19 passed", id="python"),
        pytest.param("python", ["-n", "2"], "19 passed", id="python-xdist"),
        pytest.param("node", [], "pass 21", id="node"),
        pytest.param("java", PARALLEL, "Tests run: 5,", id="java-parallel"),
        pytest.param("java", NEWEST, "Tests run: 5,", id="java-newest"),
        pytest.param("spring", [], "Tests run: 1,", id="java-spring"),
        pytest.param("spring", NEWEST, "Tests run: 1,", id="java-spring-newest"),
    ],
    indirect=["project"],
)
def test_passes(project, options, summary, developer_env):
    assert summary in project.run(*project.test, *options, env=developer_env)


@pytest.mark.parametrize(
    ("runner", "command"),
    [
        ("jest@30.5.2", ["jest", "--testRegex=hooks.spec.cjs"]),
        ("vitest@5.1.2", ["vitest", "run", "--globals", "hooks.spec.cjs"]),
    ],
)
def test_node_supports_other_runners(node, runner, command):
    node.run("npm", "install", "--ignore-scripts", "--no-audit", runner)
    assert "2 passed" in node.run("npx", "--no", "--", *command)


def test_node_configures_the_camunda_sdk(node, developer_env):
    node.run("npm", "install", "--ignore-scripts", "--no-audit", "@camunda8/sdk@8.8.13")
    url = developer_env["ZEEBE_REST_ADDRESS"]
    env = {"ZEEBE_REST_ADDRESS": url, "ZEEBE_GRPC_ADDRESS": url.replace("http", "grpc")}
    assert "3 clients connected" in node.run("node", "sdk.cjs", env=env)


@pytest.mark.parametrize(
    ("project", "command"),
    [("python", [".venv/bin/python", "forking.py"]), ("node", ["node", "forking.mjs"])],
    indirect=["project"],
)
def test_a_worker_that_outlives_its_runner_keeps_no_server(project, command):
    with project.start(*command) as runner:
        read_until(runner.stdout, "worker started")
        children = psutil.Process(runner.pid).children(recursive=True)
        [server] = [it for it in children if it.name() == "skep" and "serve" in it.cmdline()]
        runner.kill()
        try:
            server.wait(EXIT_TIMEOUT_SECONDS)
        finally:
            os.killpg(runner.pid, signal.SIGKILL)


def test_java_fails_the_test_after_a_failed_reset(java):
    output = java.run(*java.test, "-Dtest=FailingReset", status=1)
    assert "Skep rejected POST /actuator/cluster/purge" in output


@pytest.mark.parametrize("victim", ["runner", "group"])
def test_sigkill_leaves_nothing(project, victim):
    with project.start(*project.hanging) as command:
        line = read_until(command.stdout, "runner=")
        runner = psutil.Process(int(re.search(r"runner=(\d+)", line)[1]))
        children = runner.children(recursive=True)
        assert "skep" in [child.name() for child in children]
        if victim == "runner":
            runner.kill()
        else:
            os.killpg(command.pid, signal.SIGKILL)
        _, remaining = psutil.wait_procs(children, EXIT_TIMEOUT_SECONDS)
    assert [it for it in remaining if it.status() != psutil.STATUS_ZOMBIE] == []
    assert list(project.temporary.glob("skep*")) == []
