"""Tests Skep's packages under systemd, Docker and a kubelet, in a virtual machine."""

import argparse
import os
import shutil
import subprocess
import sys
from pathlib import Path

import host
import payload
import prerequisites
import rootfs
from checks import FAILED, PASSED, Failure

SCENARIOS = ["systemd", "power-failure", "docker", "kubelet"]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--packages", type=Path, required=True, help="output of cargo xtask dist")
    parser.add_argument("--work", type=Path, required=True, help="folder for the cache and logs")
    parser.add_argument("--only", choices=SCENARIOS, help="run one scenario")
    arguments = parser.parse_args()
    names = [arguments.only] if arguments.only else SCENARIOS
    prerequisites.check(names)
    packages = payload.find_packages(arguments.packages)
    work = arguments.work.resolve()
    work.mkdir(parents=True, exist_ok=True)
    system = rootfs.build(work)

    passed = failed = 0
    for name in names:
        print(name, flush=True)
        folder = work / f"scenario-{name}"
        if folder.exists():
            shutil.rmtree(folder)
        folder.mkdir(mode=0o700)
        (folder / "rootfs").symlink_to(system)
        payload.build(folder, packages, prerequisites.GUEST_PROGRAMS.get(name, []))
        count, status = run_scenario(name, folder)
        passed += count
        if status == 0:
            shutil.rmtree(folder)
        else:
            failed += 1
            print(f"{FAILED}{name}: the logs and the disk are in {folder}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


def run_scenario(name: str, folder: Path) -> tuple[int, int]:
    """Runs it in new PID and network namespaces. Returns the passed checks and the exit status."""
    module = f"scenarios.{name.replace('-', '_')}"
    command = [*host.CONTAINED, "--net", sys.executable, "-u", "-m", module]
    # The caller's proxies, kubeconfig and Skep settings must not apply.
    env = {"PATH": os.environ["PATH"], "HOME": str(folder), "PYTHONPATH": str(host.HERE)}
    passed = 0
    with subprocess.Popen(command, cwd=folder, env=env, stdout=subprocess.PIPE, text=True) as child:
        for line in child.stdout or []:
            print(f"  {line}", end="", flush=True)
            passed += line.startswith(PASSED)
    return passed, child.returncode


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Failure, subprocess.TimeoutExpired) as error:
        sys.exit(f"error: {error}")
