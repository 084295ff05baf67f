"""The `skep` command of each package."""

import fcntl
import os
import re
import shlex
import signal
import subprocess
import sys
import termios

import psutil
import pytest
from project import ROOT, TIMEOUT_SECONDS, package, read_until

SERVE = shlex.split("serve --rest-port 0 --grpc-port 0 --management-port 0 --log-format json")
READY = '"management":"'


def test_runs_the_readme(project):
    section = (ROOT / "README.md").read_text().split("\n## Run a process")[1].split("\n## ")[0]
    with project.start(*project.skep, *SERVE) as server:
        addresses = re.findall(r'"(grpc|rest)":"([^"]+)"', read_until(server.stdout, READY))
        addresses = dict(addresses)
        env = {"SKEP_ADDRESS": addresses["grpc"], "SKEP_REST_ADDRESS": addresses["rest"]}
        output = "".join(
            project.run(*project.skep, *shlex.split(line, comments=True), env=env)
            for line in re.findall(r"^skep (?!serve)(.*)", section, re.MULTILINE)
        )
        assert "COMPLETED" in output and '"amount":108' in output

        evaluate = shlex.split("evaluate decision price --variables -")
        stdin = '{"number": 20, "total": 200}'
        assert '"amount":180' in project.run(*project.skep, *evaluate, env=env, stdin=stdin)
        server.terminate()
        assert server.wait() == 0


def test_returns_the_exit_code(project):
    assert "no such command" in project.run(*project.skep, "no such command", status=2)


def test_forwards_sigint(project):
    with project.start(*project.skep, *SERVE, "--in-memory") as server:
        read_until(server.stdout, READY)
        server.send_signal(signal.SIGINT)
        assert server.wait() == 0


@pytest.mark.parametrize("is_redirected", [False, True])
def test_ctrl_c_shuts_down_gracefully(project, is_redirected):
    terminal, device = os.openpty()
    streams = {"stdin": subprocess.DEVNULL if is_redirected else device, "stdout": device}

    def attach():
        fcntl.ioctl(1, termios.TIOCSCTTY, 0)

    with (
        open(terminal) as screen,
        project.start(*project.skep, *SERVE, preexec_fn=attach, **streams) as server,
    ):
        os.close(device)
        read_until(screen, READY)
        os.write(terminal, b"\x03")
        assert server.wait() == 0


@pytest.mark.skipif(sys.platform != "linux", reason="macOS always uses UTF-8")
def test_never_corrupts_an_argument(project):
    for locale in ["C", "C.UTF-8"]:
        is_rejected = locale == "C" and project.skep[0] == "java"
        status, expected = (1, "LC_ALL=C.UTF-8") if is_rejected else (2, "Müller")
        assert expected in project.run(
            *project.skep, "Müller", env={"LC_ALL": locale}, status=status
        )


@pytest.mark.skipif(sys.platform != "linux", reason="needs setsid")
def test_java_removes_its_binary_after_sigkill_of_the_group(java):
    with java.start(*java.skep, *SERVE, "--in-memory") as server:
        read_until(server.stdout, READY)
        children = psutil.Process(server.pid).children(recursive=True)
        os.killpg(server.pid, signal.SIGKILL)
        psutil.wait_procs(children, TIMEOUT_SECONDS)
    assert list(java.temporary.glob("skep*")) == []


def test_python_runs_with_pipx(python, tmp_path):
    pipx = [sys.executable, "-m", "pipx", "run", "--spec", package(".whl")]
    output = python.run(*pipx, "skep", "--version", env={"PIPX_HOME": str(tmp_path)})
    assert python.run(*python.skep, "--version") in output


def test_node_runs_and_ends_with_npx(node, tmp_path):
    npx = ["npx", "--yes", "--prefix", tmp_path, "--cache", tmp_path, "--package", package(".tgz")]
    with node.start(*npx, "skep", *SERVE, "--in-memory") as server:
        read_until(server.stdout, READY)
        server.terminate()
        assert '"stopped"' in server.communicate(timeout=TIMEOUT_SECONDS)[0]


@pytest.mark.parametrize(
    ("project", "command"),
    [
        ("node", ["node", "--require=./other-platform.cjs"]),
        ("java", ["java", "-Dos.arch=s390x", "-jar"]),
    ],
    indirect=["project"],
)
def test_names_an_unsupported_platform(project, command):
    assert re.search(r"no binary for \w+-s390x", project.run(*command, project.skep[-1], status=1))
