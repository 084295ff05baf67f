"""packages/supervise.sh, with a script in place of the server."""

import subprocess

from project import ROOT, TIMEOUT_SECONDS


def test_an_unread_log_does_not_block_and_its_end_is_reported(tmp_path):
    server = tmp_path / "skep"
    server.write_text("""#!/bin/sh\necho '"management":"here"'; seq 500000 >&2; exit 7\n""")
    server.chmod(0o755)
    command = ["/bin/sh", ROOT / "packages/supervise.sh", server]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as supervisor:
        supervisor.wait(TIMEOUT_SECONDS)
        assert supervisor.stdout.read().endswith(b"500000\nskep exited with status 7\n")
