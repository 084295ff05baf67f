"""Measure the time and the memory of many concurrent calls."""

import asyncio
import re
import resource
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support import bpmn
from support.expect import equal, until
from support.skep import Skep


def add_options(parser):
    parser.add_argument("--calls", type=int, default=1_000)
    parser.add_argument("--seconds", type=float, default=1, help="duration of each call")
    parser.add_argument("--bytes", type=int, default=100, help="size of each response")
    parser.add_argument("--others", type=int, default=10_000, help="instances that only wait")


class SlowEndpoint:
    """Needs no thread for a call, unlike httpbin."""

    def __init__(self, seconds, size):
        body = b'{"text":"' + b"x" * (size - 11) + b'"}'
        self.response = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)
        self.seconds, self.active, self.peak, self.finished = seconds, 0, 0, 0
        loop = asyncio.new_event_loop()
        server = loop.run_until_complete(
            asyncio.start_server(self.serve, "127.0.0.1", 0, backlog=4096)
        )
        self.address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def serve(self, reader, writer):
        try:
            while await reader.readuntil(b"\r\n\r\n"):
                self.active += 1
                self.peak = max(self.peak, self.active)
                await asyncio.sleep(self.seconds)
                self.active -= 1
                self.finished += 1
                writer.write(self.response)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()


def megabytes(proc, field):
    return int(re.search(rf"{field}:\s*(\d+)", (proc / "status").read_text())[1]) * 1024 / 1e6


def run(workspace, options):
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    endpoint = SlowEndpoint(options.seconds, options.bytes)
    skep = Skep(workspace, allow=[endpoint], secrets={"TOKEN": "benchmark-token"}, durable=True)
    inputs = bpmn.authentication("bearer", token="{{secrets.TOKEN}}")
    call = bpmn.rest(
        f"http://{endpoint.address}/",
        **inputs,
        readTimeoutInSeconds=0,
        resultVariable=None,
        resultExpression="={status: response.status}",
    )
    # One signal starts all calls, so the speed of this client does not matter.
    calling, waiting = skep.deploy(bpmn.signal("go"), call), skep.deploy(bpmn.USER_TASK)
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(skep.create, [waiting] * options.others + [calling] * options.calls))

    def is_running():
        return skep.search("process-instances", 1, processDefinitionKey=calling, state="ACTIVE")

    assert is_running()
    proc = Path(f"/proc/{skep.process.pid}")
    (proc / "clear_refs").write_text("5")  # Resets the peak.
    before, start = megabytes(proc, "VmRSS"), time.monotonic()
    skep.api("POST", "signals/broadcast", {"signalName": "go"})
    until(
        "the end of all calls", lambda: endpoint.finished >= options.calls and not is_running(), 600
    )
    print(f"calls             {options.calls} of {options.seconds:g} s and {options.bytes} bytes")
    print(f"other instances   {options.others}")
    print(f"peak concurrency  {endpoint.peak}")
    print(f"wall time         {time.monotonic() - start:.2f} s")
    print(f"extra peak RSS    {megabytes(proc, 'VmHWM') - before:.0f} MB, above {before:.0f} MB")
    equal(endpoint.finished, options.calls)
