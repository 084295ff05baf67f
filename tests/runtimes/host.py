"""Runs programs on the host."""

import subprocess
from pathlib import Path

from checks import TIMEOUT_SECONDS, Failure

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parent.parent

# Prefix of a command that becomes process 1 of a PID namespace. The kernel kills all of its
# descendants when it ends, and when the caller dies.
CONTAINED = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--kill-child", "--mount-proc"]


def run(*command: str | Path, stdin: str = "", timeout: int = TIMEOUT_SECONDS) -> str:
    """Returns the standard output of a command that has to succeed."""
    done = subprocess.run(
        command, input=stdin, capture_output=True, text=True, timeout=timeout, check=False
    )
    if done.returncode != 0:
        line = " ".join(map(str, command))
        raise Failure(f"{line}: status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def start(program: str, *arguments: str) -> subprocess.Popen[bytes]:
    """Starts a daemon that logs to the working directory. It ends with the PID namespace."""
    with open(f"{program}.log", "ab") as log:
        return subprocess.Popen(
            [program, *arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log
        )
