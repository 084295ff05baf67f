"""A user's project outside the checkout: no Rust on PATH, and a space in every path."""

import os
import shutil
import subprocess
import threading
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

ROOT = Path(__file__).parents[2]
MAVEN = ["mvn", "-B", "-ntp", f"-Dmaven.repo.local={os.environ['MAVEN_REPOSITORY']}"]
# For one command, including its downloads.
TIMEOUT_SECONDS = 600


def package(ending):
    found = list(Path(os.environ["PACKAGES"]).glob(f"*{ending}"))
    assert len(found) == 1, f"expected one {ending} file from `cargo xtask dist`, found {found}"
    return found[0]


class Project:
    """A copy of `examples/testing/NAME` with the files of `tests/launchers/NAME` and `SHARED`."""

    def __init__(self, scratch, name, *shared):
        self.folder, self.temporary = scratch / "my project" / name, scratch / "my tmp"
        self.temporary.mkdir()
        built = shutil.ignore_patterns("target", "node_modules", ".venv")
        shutil.copytree(ROOT / "examples/testing", self.folder.parent, ignore=built)
        shutil.copytree(ROOT / "models/order", self.folder / "models/order")
        for tests in map(Path(__file__).with_name, (name, *shared)):
            if tests.exists():
                shutil.copytree(tests, self.folder, dirs_exist_ok=True)
        folders = [it for it in os.get_exec_path() if not shutil.which("cargo", path=it)]
        self.env = os.environ | {"PATH": os.pathsep.join(folders), "TMPDIR": str(self.temporary)}

    @contextmanager
    def start(self, *command, env=None, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options):
        """Kills the command and its children after the block or the timeout."""
        with subprocess.Popen(
            command,
            cwd=self.folder,
            env=self.env | (env or {}),
            stdin=stdin,
            stdout=stdout,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
            **options,
        ) as process:
            timeout = threading.Timer(TIMEOUT_SECONDS, kill_tree, [process])
            timeout.start()
            try:
                yield process
            finally:
                timeout.cancel()
                kill_tree(process)

    def run(self, *command, env=None, stdin="", status=0):
        with self.start(*command, env=env) as process:
            output, _ = process.communicate(stdin)
        assert process.returncode == status, output
        return output


def kill_tree(process):
    if process.poll() is None:
        for member in [*psutil.Process(process.pid).children(recursive=True), process]:
            with suppress(psutil.NoSuchProcess):
                member.kill()


def read_until(lines, marker):
    """The first line with the marker."""
    before = ""
    for line in lines:
        if marker in line:
            return line
        before += line
    raise AssertionError(f"no {marker} in:\n{before}")
