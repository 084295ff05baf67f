"""The `skep` command."""

import os
import signal
import sys
from pathlib import Path

BINARY = Path(__file__).with_name("skep")


def main() -> None:
    # Python ignores these signals, and the binary would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(BINARY, ["skep", *sys.argv[1:]])
