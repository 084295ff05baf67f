"""Stops a random model at a random step in Operaton, imports it, and continues it in both engines."""

import json
import random
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import datetime

from models.generator import PROCESS
from models.moved import MovedGenerator
from support.bpmn import Dialect
from support.driver import FLAGS, START, TICK, Plan, Trace, difference, drive
from support.operaton import Operaton
from support.rest import RestError
from support.skep import Skep
from support.variables import OPAQUE, Typed, Variables

from .imports import Bench

CASES = 4
ROUNDS_BEFORE_MAX = 7
ROUNDS_AFTER_MAX = 20
# By then a counted start timer has fired for the last time.
SCHEDULE_ROUNDS = 10
# The time in a UUID is below this. What is imported is older than any key of Skep.
AGES_END = 2**60
# Serialized by the JVM, so traces omit it.
JAVA = f"{OPAQUE}Collection"
# The states that docs/reference/import-rules.md lists as blocked.
BLOCKED = re.compile(
    "does not tell how often the timer|does not tell which throw event|is being compensated"
)
MIGRATED = re.compile("was migrated|after a migration")


def random_json(choices: random.Random, depth: int) -> object:
    if depth == 0:
        scalars = [None, True, "größe\n😀", choices.getrandbits(62), choices.randrange(9999) / 100]
        return choices.choice(scalars)
    items = [random_json(choices, choices.randrange(depth)) for _ in range(choices.randrange(4))]
    return choices.choice([items, {f"k{at}": it for at, it in enumerate(items)}])


def typed_variables(choices: random.Random) -> Variables:
    return {flag: choices.random() < 0.5 for flag in FLAGS} | {
        "long": Typed("Long", choices.getrandbits(62)),
        "date": Typed("Date", f"2029-07-01T08:30:{choices.randrange(60):02}.250+0200"),
        "json": {"value": random_json(choices, 2)},
    }


def migrate(operaton: Operaton, source: str, target: str) -> None:
    """Migrates the root instances whose state Operaton can map."""
    ends = {"sourceProcessDefinitionId": source, "targetProcessDefinitionId": target}
    plan = operaton.rest.call("POST", "migration/generate", ends)
    for instance in list(operaton.rows("process-instance", processDefinitionId=source)):
        body = {"migrationPlan": plan, "processInstanceIds": [instance["id"]]}
        try:
            operaton.rest.call("POST", "migration/execute", body)
        except RestError as error:
            if error.status != 400:
                raise


def check(bench: Bench, skep: Skep, seed: int) -> str:
    """A failure leaves the converted models and the report in the folder of `bench`."""
    operaton, choices = bench.operaton, random.Random(f"move/{seed}")
    generators = {dialect: MovedGenerator(seed, dialect) for dialect in Dialect}
    plan = Plan(seed, generators[Dialect.SKEP].errors, 0)
    shutil.rmtree(bench.folder, ignore_errors=True)
    (bench.folder / "models").mkdir(parents=True)

    def deploy(version: int) -> str:
        """A later version has longer timers, which a migration does not change."""
        duration = r"(?<=>PT)\d(?=H\w+</timeDuration>)"
        xml = {
            dialect: re.sub(duration, lambda h: str(int(h[0]) + version - 1), it.model.xml())
            for dialect, it in generators.items()
        }
        (bench.folder / "models" / f"model@{version}.bpmn").write_text(xml[Dialect.SKEP])
        return operaton.deploy("model", xml[Dialect.OPERATON])[PROCESS]

    def advance(start: datetime) -> datetime:
        rounds = choices.randint(0, ROUNDS_BEFORE_MAX)
        drive(operaton, replace(plan, rounds_max=rounds, start=start), with_history=False)
        operaton.set_clock(start + rounds * TICK)
        return start + rounds * TICK

    operaton.reset(START)
    definition = deploy(1)
    serialized = {f"case{number}": [random_json(choices, 3)] for number in range(CASES)}
    for case, value in serialized.items():
        variables = {**typed_variables(choices), JAVA: operaton.serialized(value)}
        operaton.start(definition, case, variables)
    now = advance(START)
    if migrates := choices.random() < 0.3:
        migrate(operaton, definition, deploy(2))
        now = advance(now)
    running = operaton.rows("process-instance", rootProcessInstances="true")
    cases = {it["id"]: it["businessKey"] for it in running}
    started = operaton.scheduled_starts()

    skep.reset(now)
    run = bench.run(skep, "--models=models")
    blocked = [it for it in run.instances if it["status"] != "imported"]
    assert len(run.instances) == len(cases) and run.code == (3 if blocked else 0), f"import: {run}"
    assert all(BLOCKED.search(it["reasons"][0]) for it in blocked), f"import: {run}"
    risks = [risk for it in run.instances for risk in it["risks"] if not MIGRATED.search(risk)]
    assert not risks, f"an instance that runs is at risk: {risks[0]}"
    moved = {cases[it["sourceKey"]]: it for it in run.instances if it not in blocked}
    verified = bench.run(skep, "--models=models", "--verify")
    counts = verified.code, verified.count("equal")
    assert counts == (8 if blocked else 0, len(moved)), f"verification: {verified}"
    copies = {it["scopeKey"]: json.loads(it["value"]) for it in skep.search("variables", name=JAVA)}
    for case, outcome in moved.items():
        copy = copies[outcome["processInstanceKey"]]
        assert copy == serialized[case], f"{serialized[case]} has become {copy}"
    ages = {it.id: it.age - AGES_END for waits in operaton.waits().values() for it in waits}
    keys = (it for it in skep.search("imported-keys") if it["sourceKey"] in ages)
    skep.ages = {it["key"]: ages[it["sourceKey"]] for it in keys}
    # Operaton's migration reopens the events of an interrupted scope, against BPMN.
    moved = {case: it for case, it in moved.items() if "interrupted" not in str(it["risks"])}
    skep.run_due_work()
    assert not skep.scheduled_starts(), "a start timer has fired before the resumption"
    resumed = bench.execute(skep, [str(bench.binary), "resume", "import", "camunda7"])
    assert not resumed.returncode, f"resumption: {resumed.stderr}"

    def finish(engine: Operaton | Skep) -> Trace:
        rest = replace(plan, rounds_max=ROUNDS_AFTER_MAX, start=now)
        trace = drive(engine, rest, with_history=False, rounds_min=SCHEDULE_ROUNDS)
        starts = engine.scheduled_starts()[len(started) if engine is operaton else 0 :]
        early = [str(it) for it in starts if it <= now + SCHEDULE_ROUNDS * TICK]
        return {case: trace.get(case, []) for case in moved} | {"the start timer": early}

    with ThreadPoolExecutor(2) as pool:
        expected, found = pool.map(finish, (operaton, skep))
    assert not (different := difference(expected, found)), different
    summary = f"{len(moved)} moved, {len(blocked)} blocked, {len(found['the start timer'])} started"
    return summary + (", after a migration" if migrates else "")
