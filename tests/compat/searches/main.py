"""Compares the history of two builds: the same commands must give the same search results."""

import argparse
import shutil
import sys
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from random import Random

sys.path += [str(Path(__file__).resolve().parents[1] / it) for it in ("contract", "camunda8")]

from mirror import Difference, Mirror, Node
from queries import Queries
from workload import Workload

# Of the baseline alone, and then of both builds.
COMMANDS = 1_000

# They meet rows that are not in the database yet.
QUERIES_AFTER_COMMAND = 2


class Run:
    """The phases, in order. Each leaves both servers with the same history."""

    def __init__(self, options: argparse.Namespace, folder: Path, mirror: Mirror) -> None:
        self.options, self.mirror = options, mirror
        self.folders = (folder / "baseline", folder / "subject")
        mirror.nodes.append(Node(options.baseline, self.folders[0]))
        mirror.pin_clock()
        self.workload = Workload(mirror, Random(f"commands {options.seed}"))
        openapi = mirror.do("GET", "/openapi.json")
        self.queries = Queries(mirror, Random(f"queries {options.seed}"), openapi)

    def phases(self) -> Sequence[Callable[[], str]]:
        return (self.upgrade, self.commands, self.crash, self.coverage, self.planted_difference)

    def start_both(self) -> None:
        self.mirror.kill()
        binaries = (self.options.baseline, self.options.binary)
        for binary, folder in zip(binaries, self.folders, strict=True):
            self.mirror.nodes.append(Node(binary, folder))
        self.mirror.pin_clock()

    def compare(self) -> str:
        rows = self.queries.compare_all_rows()
        for _ in range(self.options.queries):
            self.queries.compare_one()
        return f"{rows} rows, {self.options.queries} random queries"

    def upgrade(self) -> str:
        """Both open a copy of a data folder that the baseline has written."""
        self.workload.deploy()
        self.workload.add_clerk()
        self.workload.populate(self.options.instances)
        for _ in range(COMMANDS):
            self.workload.step()
        self.mirror.nodes[0].stop()
        shutil.copytree(*self.folders)
        self.start_both()
        return self.compare()

    def commands(self) -> str:
        self.mirror.comparison.has_new_keys = True
        self.workload.succeeded.clear()
        self.workload.populate(self.options.instances)
        for _ in range(COMMANDS):
            self.workload.step()
            for _ in range(QUERIES_AFTER_COMMAND):
                self.queries.compare_one()
        return self.compare()

    def crash(self) -> str:
        self.workload.populate(100)
        self.start_both()
        return self.compare()

    def coverage(self) -> str:
        missing = self.workload.unused() + self.queries.unreached()
        assert not missing, f"never succeeded or found anything: {', '.join(missing)}"
        queries = self.queries
        return (
            f"{len(queries.operations)} operations, {queries.sent} queries, "
            f"{queries.found.total()} with a result, {queries.rejected} rejected"
        )

    def planted_difference(self) -> str:
        """The servers get different values of one variable, which has to be noticed."""
        for value, node in enumerate(self.mirror.nodes):
            body = f'{{"processDefinitionId": "plain", "variables": {{"planted": {value}}}}}'
            assert node.send("POST", "/v2/process-instances", body).is_success()
        try:
            self.queries.compare_all_rows()
        except Difference as difference:
            return str(difference).splitlines()[-1]
        raise AssertionError("it was not noticed")


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", type=Path, required=True)
    parser.add_argument("--binary", type=Path, required=True)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--instances", type=int, required=True)
    parser.add_argument("--queries", type=int, required=True)
    options = parser.parse_args()
    folder, mirror = Path(tempfile.mkdtemp(prefix="skep-searches-")), Mirror()
    try:
        for phase in Run(options, folder, mirror).phases():
            name = phase.__name__.replace("_", " ")
            try:
                print(f"ok   {name}: {phase()}", flush=True)
            except (Difference, AssertionError) as problem:
                print(f"FAIL {name}, seed {options.seed}: {problem}")
                print(f"The data folders and logs are in {folder}.")
                return False
    finally:
        mirror.kill()
    shutil.rmtree(folder)
    print(f"{mirror.compared} responses are equal")
    return True


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
