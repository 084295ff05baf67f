import os
import signal


def test_hangs(skep):
    skep.mock_job("remind").then_complete()
    print(f"runner={os.getpid()}", flush=True)
    signal.pause()
