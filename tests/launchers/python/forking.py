import os
import signal

from skep_bpmn import Skep

with Skep() as skep:
    skep.mock_job("remind").then_complete()
    if os.fork() == 0:
        skep.stop()
        skep.reset()
        print("worker started", flush=True)
    signal.pause()
