"""Skep's built-in connectors against real servers on loopback. See ../README.md."""

import argparse
import os
import signal
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed

import bench
from checks import (
    agent,
    agent_example,
    authentication,
    bedrock,
    charsets,
    egress,
    email,
    example,
    keycloak,
    lifecycle,
    mcp_client,
    messages,
    outcomes,
    precision,
    rest,
    running,
    secrecy,
    state,
    webhook,
    webhook_security,
)
from support.process import Workspace
from support.skep import current, describe_last_instance
from support.world import World

# Those that wait for a lease come first, so that the others run meanwhile.
MODULES = [
    example,
    lifecycle,
    running,
    state,
    secrecy,
    egress,
    rest,
    authentication,
    outcomes,
    precision,
    charsets,
    messages,
    webhook,
    webhook_security,
    agent,
    bedrock,
    mcp_client,
]
CONCURRENT_CHECKS = 5


def attempt(name, check, world):
    start, current.instance = time.monotonic(), None
    try:
        check(world)
    except Exception:  # noqa: BLE001
        return False, f"FAIL {name}\n{traceback.format_exc()}{describe_last_instance()}"
    return True, f"ok   {name} ({time.monotonic() - start:.1f} s)"


def run(workspace, modules, options, create_world=World):
    checks = {
        f"{module.__name__.removeprefix('checks.')}: {name.removeprefix('check_')}": function
        for module in modules
        for name, function in vars(module).items()
        if name.startswith("check_")
    }
    checks = {k: v for k, v in checks.items() if any(it in k for it in options.only or [""])}
    if not checks:
        sys.exit("--only matches no check; --list names them")
    if options.list:
        print("\n".join(checks))
        return 0
    world, pool, results = create_world(workspace), ThreadPoolExecutor(options.jobs), []
    workspace.callback(pool.shutdown, wait=False, cancel_futures=True)
    started = [pool.submit(attempt, name, it, world) for name, it in checks.items()]
    for future in as_completed(started):
        has_passed, report = future.result()
        results.append(has_passed)
        print(report, flush=True)
    if not all(results):
        print(f"The end of the shared server's log:\n{world.skep.process.log()[-3000:]}")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", help="run the checks whose name has this text")
    parser.add_argument("--list", action="store_true", help="print the names of the checks")
    parser.add_argument("--jobs", type=int, default=CONCURRENT_CHECKS, help="concurrent checks")
    modes = parser.add_subparsers(dest="mode")
    modes.add_parser("email", help=email.__doc__)
    modes.add_parser("keycloak", help=keycloak.__doc__)
    bench.add_options(modes.add_parser("bench", help=bench.__doc__))
    options = parser.parse_args()
    if "SKEP_BINARY" not in os.environ and not options.list:
        parser.error("set SKEP_BINARY to the path of skep")
    os.environ["no_proxy"] = "127.0.0.1,localhost," + os.environ.get("no_proxy", "")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with Workspace() as workspace:
        if options.mode == "bench":
            return bench.run(workspace, options)
        if options.mode == "email":
            return run(workspace, [agent_example, email], options, email.MailWorld)
        return run(workspace, [keycloak] if options.mode else MODULES, options)


if __name__ == "__main__":
    sys.exit(main())
