"""Child processes, folders and ports that last no longer than the run."""

import os
import re
import socket
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from .expect import DEADLINE, stopping, until

REPOSITORY = Path(__file__).resolve().parents[4]


def environment(extra=None):
    """Without the caller's settings, which could point a child at another server."""
    settings = ("SKEP_", "ZEEBE_", "CAMUNDA_", "SECRET_")
    return {k: v for k, v in os.environ.items() if not k.startswith(settings)} | (extra or {})


class Workspace(ExitStack):
    def __init__(self):
        super().__init__()
        self.root = self.enter_context(tempfile.TemporaryDirectory(prefix="skep-connectors-"))

    def __exit__(self, *error):
        stopping.set()
        return super().__exit__(*error)

    def folder(self):
        return Path(tempfile.mkdtemp(dir=self.root))

    def port(self):
        """A reserved port. It refuses connections until a server binds it with SO_REUSEADDR."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]


class Process(subprocess.Popen):
    def __init__(self, workspace, command, env=None):
        self.output = workspace.folder() / "log"
        with self.output.open("w") as log:
            super().__init__(
                [str(it) for it in command],
                env=environment(env),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        workspace.callback(self.stop)

    def log(self):
        return self.output.read_text(errors="replace")

    def until(self, what, probe, seconds=DEADLINE):
        def while_running():
            assert self.poll() is None, f"{self.args[0]} has exited:\n{self.log()[-3000:]}"
            return probe()

        return until(what, while_running, seconds)

    def logged(self, pattern, seconds=DEADLINE):
        return self.until(f"{pattern} in the log", lambda: re.search(pattern, self.log()), seconds)

    def stop(self):
        self.terminate()
        try:
            return self.wait(DEADLINE)
        finally:
            self.crash()

    def crash(self):
        self.kill()
        self.wait()
