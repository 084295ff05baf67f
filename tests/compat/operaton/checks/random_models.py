"""Runs a random model on Operaton, and converted on Skep. Saves both if the traces differ."""

import json
import random
import re
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from models.generator import PROCESS, Generator
from support.bpmn import Dialect
from support.converter import convert_and_correlate
from support.driver import FLAGS, START, Plan, Trace, difference, drive
from support.engine import Engine
from support.rest import RestError

CASES = 4
ROUNDS_MAX = 40

# Changes to Skep's model that stand for bugs in Skep: a pattern and its replacement.
PLANTS = {
    "a timer is late": (r"(\d+)S</timeDuration>", r"\1.999S</timeDuration>"),
    "a cycle repeats too often": (r">R\d/", ">R9/"),
    "a boundary event does not interrupt": (
        r'cancelActivity="true"(>\s*<(?:timer|message|signal))',
        r'cancelActivity="false"\1',
    ),
    "a call returns no variables": ('ChildVariables="true"', 'ChildVariables="false"'),
    "an inclusive gateway is exclusive": ("inclusiveGateway", "exclusiveGateway"),
}
# A planted difference must show in one of the first models that it changes.
PLANT_MODELS_MAX = 10


@dataclass(frozen=True)
class Experiment:
    plan: Plan
    models: dict[Dialect, str]

    @staticmethod
    def generate(seed: int) -> Experiment:
        generator = Generator(seed, Dialect.OPERATON)
        xml = generator.model.xml()
        models = {Dialect.OPERATON: xml, Dialect.SKEP: convert_and_correlate(xml)}
        return Experiment(Plan(seed, generator.errors, ROUNDS_MAX), models)

    @staticmethod
    def load(folder: Path) -> Experiment:
        plan = Plan(**json.loads((folder / "plan.json").read_text()))
        return Experiment(plan, {it: (folder / f"{it}.bpmn").read_text() for it in Dialect})

    def save(self, folder: Path, traces: dict[Dialect, Trace]) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        plan = {name: getattr(self.plan, name) for name in ("seed", "errors", "rounds_max")}
        (folder / "plan.json").write_text(json.dumps(plan, indent=2))
        for dialect, xml in self.models.items():
            (folder / f"{dialect}.bpmn").write_text(xml)
            trace = sorted(traces[dialect].items())
            lines = (f"{case}: {line}\n" for case, lines in trace for line in lines)
            (folder / f"{dialect}.trace").write_text("".join(lines))

    def trace(self, engine: Engine) -> Trace:
        """A rejected request is a trace too, and differs from every trace of the other engine."""
        engine.reset(START)
        try:
            definition = engine.deploy("model", self.models[engine.dialect])[PROCESS]
            choices = random.Random(self.plan.seed)
            for number in range(CASES):
                flags = {flag: choices.random() < 0.5 for flag in FLAGS}
                engine.start(definition, f"case{number}", flags)
            return drive(engine, self.plan)
        except RestError as error:
            return {"a request": [str(error)]}

    def run(self, engines: list[Engine]) -> dict[Dialect, Trace]:
        with ThreadPoolExecutor(len(engines)) as pool:
            traces = pool.map(self.trace, engines)
            return {engine.dialect: it for engine, it in zip(engines, traces, strict=True)}


def check(experiment: Experiment, engines: list[Engine], folder: Path) -> str:
    """Saves the experiment in `folder` if it fails."""
    traces = experiment.run(engines)
    if found := difference(traces[Dialect.OPERATON], traces[Dialect.SKEP]):
        experiment.save(folder, traces)
        raise AssertionError(f"{found}\nReproduce it: cargo xtask operaton-test --replay {folder}")
    lines = [line for case in traces[Dialect.SKEP].values() for line in case]
    steps = sum(bool(re.match(r"round \d+ (triggers|throws|idles)", it)) for it in lines)
    assert len(traces[Dialect.SKEP]) == CASES, f"the traces have no {CASES} cases"
    return f"{steps} steps, {lines.count('state COMPLETED')} of {CASES} instances completed"


def check_plant(name: str, engines: list[Engine], folder: Path) -> str:
    """`check` must fail on a planted difference, and again on the files that it saves."""

    def failure(experiment: Experiment) -> str | None:
        try:
            check(experiment, engines, folder)
        except AssertionError as error:
            return str(error)
        return None

    tried = 0
    for seed in range(1, 100 * PLANT_MODELS_MAX):
        original = Experiment.generate(seed)
        xml, changes = re.subn(*PLANTS[name], original.models[Dialect.SKEP])
        if not changes:
            continue
        if found := failure(replace(original, models=original.models | {Dialect.SKEP: xml})):
            assert "a request" not in found, f"the changed model does not run: {found}"
            assert not failure(original), f"seed {seed} also fails without the planted difference"
            assert failure(Experiment.load(folder)) == found, "the saved model fails differently"
            return f"found with seed {seed}"
        if (tried := tried + 1) == PLANT_MODELS_MAX:
            break
    raise AssertionError(f"not found in {tried} models")
