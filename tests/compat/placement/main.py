"""Placement must not matter: compares a server with one partition to one with three."""

import argparse
import importlib
import os
import sys
import traceback
from collections import Counter
from pathlib import Path
from typing import Any

sys.path += [str(Path(__file__).resolve().parents[1] / it) for it in ("contract", "camunda8")]

from servers import Sandbox

from support.api import Api
from support.coverage import Coverage
from support.keys import PARTITIONS, partition_of
from support.known import KnownDifferences
from support.masking import Tokens
from support.mirror import Mirror
from support.node import Node
from support.placer import AWAY, Placer
from support.protos import ROOT
from support.registry import SCENARIOS, Scenario

FOLDER = Path(__file__).resolve().parent
KNOWN = FOLDER / "known-differences.toml"

# Unlisted differences that are printed for one scenario.
SHOWN_LINES_MAX = 30


class Run:
    """The scenarios on a subject with one number of partitions."""

    def __init__(self, binary: Path, openapi: dict[str, Any], partitions: int) -> None:
        self.binary, self.openapi, self.partitions = binary, openapi, partitions
        self.coverage = Coverage(openapi)
        # Two servers with one partition must not differ at all.
        self.known = KnownDifferences(KNOWN.read_text() if partitions > 1 else "", ROOT)
        self.instances: Counter[int] = Counter()
        self.outcomes: list[bool] = []

    def report(self, name: str, problems: list[str]) -> None:
        self.outcomes.append(not problems)
        print(f"{'FAIL' if problems else 'ok  '} 1 against {self.partitions}: {name}")
        for problem in problems[:SHOWN_LINES_MAX]:
            print(f"     {problem}")
        if len(problems) > SHOWN_LINES_MAX:
            print(f"     and {len(problems) - SHOWN_LINES_MAX} more")
        sys.stdout.flush()

    def play(self, scenario: Scenario) -> None:
        problems = []
        with Sandbox(self.binary) as sandbox:
            reference, subject = (Node(sandbox, it, scenario.flags) for it in (1, self.partitions))
            mirror = Mirror(reference, subject, Tokens(self.partitions), self.coverage)
            mirror.placer = Placer(subject) if self.partitions > 1 else None
            mirror.is_steering = scenario.can_steer()
            try:
                scenario.body(Api(mirror, self.openapi))
                if mirror.placer:
                    mirror.placer.verify(scenario.exempt)
                    self.instances.update(map(partition_of, mirror.placer.instances))
            except Exception:  # noqa: BLE001
                problems.append(traceback.format_exc(limit=-4))
        lines = dict.fromkeys(it.line(scenario.name) for it in mirror.findings)
        problems += [f"unlisted: {it}" for it in lines if not self.known.explains(it)]
        self.report(f"{scenario.name}, {mirror.requests} requests", problems)

    def conclude(self, names: list[str], is_whole_run: bool) -> None:
        if self.partitions > 1:
            stale = self.known.stale(names, is_whole_run)
            problems = [f"no longer occurs, remove it from {KNOWN.name}: {it}" for it in stale]
            self.report("known differences", problems)
        if not is_whole_run:
            return
        succeeded, total = len(self.coverage.succeeded), len(self.coverage.operations)
        self.report(f"coverage, {succeeded} of {total} operations", self.coverage.problems())
        if self.partitions > 1:
            empty = [f"partition {it} had no instance" for it in AWAY if not self.instances[it]]
            self.report(f"instances by partition, {dict(sorted(self.instances.items()))}", empty)


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=Path, default=os.environ.get("SKEP_BINARY"))
    parser.add_argument("--only", default="", help="run the scenarios with this in their name")
    parser.add_argument(
        "--partitions",
        type=int,
        choices=(1, PARTITIONS),
        help="run only the control (1) or only the comparison (3)",
    )
    options = parser.parse_args()
    if options.binary is None:
        parser.error("give --binary or SKEP_BINARY")
    for module in sorted((FOLDER / "scenarios").glob("*.py")):
        importlib.import_module(f"scenarios.{module.stem}")
    chosen = [it for it in SCENARIOS if options.only in it.name]
    if not chosen:
        parser.error(f"--only matches none of {', '.join(it.name for it in SCENARIOS)}")
    with Sandbox(options.binary) as sandbox:
        openapi = Node(sandbox, 1, ()).rest("GET", "/openapi.json", None, {}).body
    outcomes = []
    for partitions in [options.partitions] if options.partitions else [1, PARTITIONS]:
        run = Run(options.binary, openapi, partitions)
        for scenario in chosen:
            run.play(scenario)
        run.conclude([it.name for it in chosen], chosen == SCENARIOS)
        outcomes += run.outcomes
    print(f"{outcomes.count(True)} passed, {outcomes.count(False)} failed")
    return all(outcomes)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
