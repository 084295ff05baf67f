import os
import signal


def test_hangs(skep):
    print(f"runner={os.getpid()}", flush=True)
    signal.pause()
