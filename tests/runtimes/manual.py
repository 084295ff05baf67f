"""Takes commands from the documentation, so that the tests run what a reader types."""

import json
import re

import host
from checks import expect
from machine import Machine

INSTALLING = "docs/operating/installing.md"


def commands(page: str, containing: str) -> str:
    """Returns the page's only shell block with this text."""
    blocks: list[str] = re.findall(
        r"```sh\n(.*?)```", (host.REPOSITORY / page).read_text(), re.DOTALL
    )
    found = [block for block in blocks if containing in block]
    expect(f"shell blocks with {containing!r} in {page}", len(found), 1)
    return found[0]


def run_readme_process(machine: Machine) -> None:
    machine.run(commands("README.md", "skep worker payment"))
    expect_readme_instance(machine)


def expect_readme_instance(machine: Machine) -> None:
    instances = json.loads(machine.run("skep list instances --where orderId=A-1 --output json"))
    expect("states of the README's instance", [it["state"] for it in instances], ["COMPLETED"])


def install_service(machine: Machine) -> None:
    machine.run("export SUDO_EDITOR=true\n" + commands(INSTALLING, "systemctl enable"))
