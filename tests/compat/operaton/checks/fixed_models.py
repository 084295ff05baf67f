"""Checks with the models that are written out: the known differences and the wait states."""

from pathlib import Path

from models.known_differences import Difference
from models.wait_states import SCENARIOS, TENANT
from support.bpmn import Definitions, Dialect
from support.driver import START, difference, drive
from support.engine import Engine
from support.operaton import Operaton
from support.population import PLAN, fill
from support.rest import RestError
from support.servers import run_skep


def check_difference(known: Difference, engines: list[Engine]) -> str:
    """Both engines must still behave as recorded, or the generator avoids too much."""
    found = {}
    for engine in engines:
        known.build((model := Definitions(engine.dialect)).process("known"))
        engine.reset(START)
        engine.start(engine.deploy("known", model.xml())["known"], "case", {})
        rejections = []
        for step in known.steps.split():
            element, _, code = step.partition("!")
            wait = next(it for it in engine.waits()["case"] if it.element == element)
            try:
                if code:
                    engine.throw_error(wait, code)
                else:
                    engine.trigger(wait, {})
            except RestError as error:
                rejections.append(f"!{error.status}")
        waits = engine.waits().get("case", [])
        found[engine.dialect] = " ".join(sorted(it.element for it in waits) + rejections)
    expected = {Dialect.OPERATON: known.in_operaton, Dialect.SKEP: known.in_skep}
    assert found == expected, f"waiting: {', '.join(f'[{v}] in {k}' for k, v in found.items())}"
    return "as recorded"


def check_population(operaton: Operaton, skep_binary: Path, count: int, folder: Path) -> str:
    """Both dialects of the wait state models must run alike, from their start to their end."""
    assert count >= len(SCENARIOS), f"{len(SCENARIOS)} instances are needed, one per scenario"
    operaton.reset(START)
    cases = fill(operaton, count)
    waits = operaton.waits()
    for case, scenario in cases.items():
        found = " ".join(sorted(it.element for it in waits.get(case, [])))
        assert found == scenario.waits, f"{case} waits at [{found}] in Operaton"
    with run_skep(skep_binary, folder / "skep-population.log", [TENANT]) as skep:
        fill(skep, count)
        traces = drive(operaton, PLAN), drive(skep, PLAN)
    assert not (different := difference(*traces)), different
    unfinished = [case for case in cases if "state COMPLETED" not in traces[0][case]]
    assert not unfinished, f"{len(unfinished)} cases did not complete, such as {unfinished[0]}"
    return f"{count} instances completed"
