"""`skep import --from camunda7`, from an Operaton whose instances are in every kind of wait state."""

import json
import os
import re
import shutil
import subprocess
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from models.wait_states import SCENARIOS, TENANT, Scenario
from support.bpmn import Dialect
from support.driver import START, Trace, difference, drive
from support.engine import Kind
from support.operaton import Operaton
from support.population import FILLED, PLAN, fill
from support.proxy import run_proxy
from support.servers import SUITE, inherited_environment, run_skep
from support.skep import Skep

Row = dict[str, Any]

GUIDE = SUITE.parents[2] / "docs/migrating-from-camunda-7.md"
OPTIONS = ("--models=models", "--binary-variables=base64")
# Root instances that the importer reads at once.
BATCH = 100
# The lists that it may POST a query to.
QUERY = re.compile(
    r"/(history/)?(process-instance|variable-instance|external-task|task|job)(/count)?(\?.*)?"
)
# Operaton's state says everything about these.
EXACT = {
    *("nested-scopes", "user-tasks", "signals", "conditions", "timers", "interrupted"),
    *("compensation-pending", "compensation-running", "continuations", "variables"),
    *("versions.1", "versions.2"),
}


@dataclass(frozen=True)
class Run:
    """One `skep import`."""

    code: int
    stderr: str
    # The lines of its report that concern instances.
    instances: list[Row]

    def count(self, status: str) -> int:
        return sum(it["status"] == status for it in self.instances)

    def __str__(self) -> str:
        statuses = sorted({it["status"] for it in self.instances})
        counts = ", ".join(f"{self.count(it)} {it}" for it in statuses)
        return f"exit code {self.code}, instances: {counts}\n{self.stderr[-3000:]}"


@dataclass(frozen=True)
class Bench:
    operaton: Operaton
    binary: Path
    # The working directory of the commands, with the converted models.
    folder: Path

    def fill(self, count: int) -> dict[str, Scenario]:
        self.operaton.reset(START)
        return fill(self.operaton, count)

    @contextmanager
    def target(self, tenant_exists: bool = True) -> Iterator[Skep]:
        shutil.rmtree(self.folder, ignore_errors=True)
        (self.folder / "models").mkdir(parents=True)
        for it in SCENARIOS:
            (self.folder / "models" / f"{it.name}.bpmn").write_text(it.xml(Dialect.SKEP))
        # Any tenant turns on multi-tenancy.
        tenants = [TENANT if tenant_exists else "other"]
        with run_skep(self.binary, self.folder.parent / "skep-import.log", tenants) as skep:
            skep.set_clock(FILLED)
            yield skep

    def execute(self, skep: Skep, command: Sequence[str]) -> subprocess.CompletedProcess[str]:
        env = inherited_environment() | {
            "SKEP_REST_ADDRESS": skep.url,
            # No command here uses gRPC. Its default address may be that of another server.
            "SKEP_ADDRESS": skep.url.removeprefix("http://"),
            "SKEP_USERNAME": "admin" if skep.admin_password else "",
            "SKEP_PASSWORD": skep.admin_password or "",
            "CAMUNDA": self.operaton.rest.url,
            "no_proxy": "127.0.0.1",
        }
        return subprocess.run(
            command, cwd=self.folder, env=env, capture_output=True, text=True, check=False
        )

    def run(self, skep: Skep, *options: str, url: str | None = None) -> Run:
        (report := self.folder / "report.ndjson").write_text("")
        command = [str(self.binary), "import", "--from=camunda7", url or self.operaton.rest.url]
        done = self.execute(skep, [*command, f"--report={report}", *options])
        lines = map(json.loads, report.read_text().splitlines())
        return Run(done.returncode, done.stderr, [it for it in lines if it["type"] == "instance"])


class Problems:
    """The first problem of each scenario at each stage, so that one does not hide the others."""

    def __init__(self, cases: Mapping[str, Scenario]) -> None:
        self._cases = cases
        self._found: dict[tuple[str, str], list[str]] = defaultdict(list)

    def add(self, stage: str, case: str | None, text: str) -> None:
        self._found[self._cases[case].name if case else "all", stage].append(text)

    def check(self) -> None:
        assert not self._found, "\n".join(
            f"{scenario}, {stage}, {len(texts)} times: {texts[0]}"
            for (scenario, stage), texts in self._found.items()
        )


def check_population(bench: Bench, count: int, sample: int) -> str:
    """Imported instances must run to their end as in Operaton.

    Above `sample` cases, Operaton runs only a population of that size, and the others follow it.
    """
    operaton, seconds, started = bench.operaton, {}, time.monotonic()

    def finish(stage: str) -> None:
        nonlocal started
        seconds[stage], started = time.monotonic() - started, time.monotonic()
        print(f"     {stage}: {seconds[stage]:.0f} s", flush=True)

    expected: Trace = {}
    sample = count if count <= sample else sample - sample % len(SCENARIOS)
    if sample < count:
        bench.fill(sample)
        expected = drive(operaton, PLAN, with_history=False)
        finish("sample")
    cases = bench.fill(count)
    names = list(cases)
    twins = {case: names[number % sample] for number, case in enumerate(names)}
    by_key = {it["id"]: it["businessKey"] for it in operaton.rows("process-instance")}
    finish("fill")
    problems, missing = Problems(cases), set(cases)
    with bench.target() as skep:
        for stage, status, options in (
            ("import", "imported", ()),
            ("verify", "equal", ("--verify",)),
        ):
            run = bench.run(skep, *OPTIONS, *options)
            finish(stage)
            if len(run.instances) != count or (run.code and run.count(status) == count):
                problems.add(stage, None, str(run))
            for it in run.instances:
                case = by_key[it["sourceKey"]]
                grade = "exact" if cases[case].name in EXACT else "derived"
                if it["status"] == "imported":
                    missing.discard(case)
                    if it["grade"] != grade:
                        problems.add("grade", case, f"{it['grade']}: {it['derived']}")
                elif it["status"] != status and (stage == "import" or case not in missing):
                    problems.add(stage, case, "; ".join(it["reasons"]) or it["status"])
        resumed = bench.execute(skep, [str(bench.binary), "resume", "import", "camunda7"])
        if resumed.returncode:
            problems.add("resume", None, resumed.stderr)
        expected = expected or drive(operaton, PLAN, with_history=False)
        # A case that is stuck must not cost all rounds of the plan.
        rounds = max(sum(" waits for " in it for it in lines) for lines in expected.values())
        plan = replace(PLAN, rounds_max=rounds + 1)
        traces = drive(
            skep, plan, with_history=False, follows=twins.__getitem__, records_errors=True
        )
        finish("run")
    for case, twin in twins.items():
        lines = [it.replace(twin, case) for it in expected[twin]]
        if "state COMPLETED" not in lines:
            problems.add("Operaton", case, "it did not complete")
        if case not in missing and lines != traces.get(case):
            problems.add(
                "trace", case, str(difference({case: lines}, {case: traces.get(case, [])}))
            )
    problems.check()
    return f"{count} instances imported, verified and completed, on {sample} paths of Operaton"


def check_interruption(bench: Bench) -> str:
    """The source fails after the first batch, and later changes. The importer only reads it."""
    bench.fill(count := BATCH + len(SCENARIOS))
    instances = len(list(bench.operaton.rows("process-instance")))
    requests: list[tuple[str, str]] = []
    # It runs out in the second batch.
    trees_max = instances - len(SCENARIOS) // 2

    def admits(method: str, path: str) -> bool:
        requests.append((method, path))
        return sum(it.endswith("/activity-instances") for _, it in requests) <= trees_max

    with bench.target() as skep:
        run = bench.run(skep, "--models=models", "--dry-run")
        blocked = [it["reasons"][0] for it in run.instances if it["grade"] == "blocked"]
        opaque = count // len(SCENARIOS)
        assert (run.code, run.count("valid")) == (3, count - opaque), f"dry run: {run}"
        assert all("--binary-variables" in it for it in blocked), f"dry run: {run}"
        assert not list(skep.search("process-definitions")), "the dry run has deployed"

        with run_proxy(bench.operaton.rest.url, admits) as url:
            run = bench.run(skep, *OPTIONS, url=url)
        assert (run.code, run.count("imported")) == (3, BATCH), f"interrupted: {run}"
        writes = [it for it in requests if it[0] != "GET" and not QUERY.fullmatch(it[1])]
        assert not writes, f"the importer has sent {writes[0]}"

        # The models are deployed now, so no folder is needed.
        run = bench.run(skep, "--binary-variables=base64")
        counts = run.code, run.count("duplicate"), run.count("imported")
        assert counts == (0, BATCH, count - BATCH), f"repeated: {run}"

        waits = bench.operaton.waits()
        bench.operaton.trigger(next(it for it in waits["variables-23"] if it.kind is Kind.JOB), {})
        bench.operaton.assign(next(it for it in waits["timers-6"] if it.element == "review"), "ada")
        run = bench.run(skep, *OPTIONS, "--verify")
        counts = run.code, run.count("equal"), run.count("different")
        assert counts == (8, count - 2, 2), f"after two changes: {run}"
    return f"{count} instances imported in two runs"


def check_cut_over(bench: Bench) -> str:
    """The commands of the guide move instances, users, groups and tenants."""
    section = re.split(r"\n## ", GUIDE.read_text().partition("\n## Cut over\n")[2])[0]
    blocks = re.findall(r"(?s)```sh\n(.*?) *```", section)
    assert blocks, f"{GUIDE.name} has no commands under `Cut over`"
    cases, rest = bench.fill(len(SCENARIOS)), bench.operaton.rest
    if not rest.call("GET", "user", id="ada"):
        profile = {"id": "ada", "firstName": "Ada", "lastName": "L", "email": "ada@mail.test"}
        credentials = {"password": os.urandom(8).hex()}
        rest.call("POST", "user/create", {"profile": profile, "credentials": credentials})
        rest.call("POST", "group/create", {"id": "sales", "name": "Sales"})
        rest.call("POST", "tenant/create", {"id": TENANT, "name": "Acme"})
        rest.call("PUT", "group/sales/members/ada")
        rest.call("PUT", f"tenant/{TENANT}/group-members/sales")
    with bench.target(tenant_exists=False) as skep:
        script = 'BINARY=$1; skep() { "$BINARY" "$@"; }; VARIABLES=--binary-variables=base64\n'
        script += "".join(blocks)
        done = bench.execute(skep, ["sh", "-exc", script, "sh", str(bench.binary)])
        assert not done.returncode, f"{done.stdout[-2000:]}\n{done.stderr[-4000:]}"
        skep.run_due_work()
        states = [it.state for it in skep.results().values()]
        assert states == ["ACTIVE"] * len(cases), f"the instances in Skep are {states}"
        versions = skep.search("process-definitions", processDefinitionId="versions")
        found = sorted((it["tenantId"], it["version"]) for it in versions)
        assert found == [("<default>", 1), ("<default>", 2), (TENANT, 1)], f"versions: {found}"
        assert skep.rest.call("GET", "users/ada")["name"] == "Ada L", "the user has another name"
        users = [it["username"] for it in skep.search("groups/sales/users")]
        groups = [it["groupId"] for it in skep.search(f"tenants/{TENANT}/groups")]
        assert (users, groups) == (["ada"], ["sales"]), f"members: {users}, {groups}"
    active = rest.call("GET", "process-instance/count", active="true")["count"]
    assert not active, f"{active} instances still run in Operaton"
    return f"{len(blocks)} steps"
