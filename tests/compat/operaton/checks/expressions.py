"""Evaluates random JUEL in Operaton, and its translation in Skep, with the same variables.

Each expression is the script task of a process. The operands have the types that their operators
expect, or are null.
"""

import itertools
import json
import math
import random
import re
from collections.abc import Callable, Iterable

from support.bpmn import Definitions, Dialect, tag
from support.converter import convert
from support.driver import START
from support.operaton import Operaton
from support.rest import RestError
from support.skep import Skep
from support.variables import Typed, for_operaton

EXPRESSIONS = 300
FILE_PROCESSES = 50
INPUTS = 5
DEPTH = 3

VALUES: dict[str, list[object]] = {
    "flag": [True, False],
    "n": [0, 1, -7, 12, 2.5],
    "m": [1, 3, -2, 12],
    "text": ["", "a", "ab", " B ", "true"],
    "items": [[], ["a"], ["b", "ab"]],
    "order": [{}, {"paid": True, "total": 12, "note": "a"}, {"paid": False, "total": -1}],
}

# The productions of each type. A capital stands for an operand: a boolean, a number or a string.
LEAVES = {
    "B": ["flag", "order.paid", "true", "false", "execution.getVariable('absent')"],
    "N": [
        "n",
        "m",
        "order['total']",
        "0",
        "2",
        "1.5",
        "items.size()",
        "order.size()",
        "text.length()",
    ],
    "S": ["text", "order.note", "items[0]", "'a'", '"ab"', "''", "execution.getVariable('text')"],
}
OPERATORS = {
    "B": [
        *("!<B>", "not <B>", "<B> && <B>", "<B> || <B>", "<B> and <B> or <B>", "<B> ? <B> : <B>"),
        *("<N> < <N>", "<N> >= <N>", "<N> le <N>", "<N> == <N>", "<N> ne <N>", "<N> == null"),
        *("<S> == <S>", "<S> != <S>", "<S> > <S>", "<B> == <B>", "flag == 'true'", "m != '1'"),
        *("empty <S>", "empty <N>", "!empty <B>", "empty items", "not empty order"),
        *("text.equals(<S>)", "'a'.equals(<S>)", "text.equalsIgnoreCase('AB')", "items.isEmpty()"),
        *("text.startsWith('a')", "text.endsWith('b')", "text.matches('a|b')"),
        *("text.contains('b')", "items.contains('ab')"),
    ],
    "N": ["<N> + <N>", "<N> - <N> * <N>", "-<N>", "<N> / 4", "<N> % 5", "<B> ? <N> : <N>"],
    "S": ["<B> ? <S> : <S>", "text.trim()", "text.toUpperCase()", "text.toLowerCase()"],
}


def generate(choices: random.Random, kind: str, depth: int) -> str:
    if depth == 0 or (depth < DEPTH and choices.random() < 0.4):
        return choices.choice(LEAVES[kind])
    text = choices.choice(OPERATORS[kind])
    for operand in LEAVES:
        while f"<{operand}>" in text:
            inner = generate(choices, operand, depth - 1)
            text = text.replace(f"<{operand}>", f"({inner})" if " " in inner else inner, 1)
    return text


def template(choices: random.Random) -> str:
    if choices.random() < 0.1:
        return f"x${{{generate(choices, 'S', 1)}}}-${{{generate(choices, 'B', 1)}}}${{m}}"
    return f"${{{generate(choices, choices.choice('BBBNS'), DEPTH)}}}"


def as_java(value: object) -> object:
    """A map, where `for_operaton` would give a node of Spin."""
    if not isinstance(value, dict):
        return value
    info = {"objectTypeName": "java.util.HashMap", "serializationDataFormat": "application/json"}
    return Typed("Object", json.dumps(value), info)


def are_equal(one: object, other: object) -> bool:
    if isinstance(one, float) and type(other) in (int, float):
        return math.isclose(one, float(str(other)))
    return (one, isinstance(one, bool)) == (other, isinstance(other, bool))


def deploy(operaton: Operaton, skep: Skep, scripts: Iterable[tuple[str, str]]) -> dict[str, str]:
    """Returns Operaton's definition of each process."""
    model = Definitions(Dialect.OPERATON)
    for id, juel in scripts:
        process, script = model.process(id), tag("script", text=juel)
        attributes = {"scriptFormat": "juel", "camunda_resultVariable": "result"}
        process.path(process.add("scriptTask", f"{id}_script", script, **attributes))
    converted, errors = convert(model.xml())
    left = re.findall(r'key="script" value="(.*)"', converted)
    assert not errors and not left, f"not translated: {errors or left}"
    skep.deploy("expressions", converted)
    return operaton.deploy("expressions", model.xml())


def check(operaton: Operaton, skep: Skep, seed: int) -> str:
    choices, definitions = random.Random(seed), dict[str, str]()
    scripts = {f"p{number}": template(choices) for number in range(EXPRESSIONS)}
    operaton.reset(START)
    skep.reset(START)
    for part in itertools.batched(scripts.items(), FILE_PROCESSES, strict=True):
        definitions |= deploy(operaton, skep, part)
    # A debug build indexes these files so slowly that new instances would get backpressure.
    skep.await_history()

    def in_operaton(id: str, variables: dict[str, object]) -> object:
        typed = for_operaton({name: as_java(it) for name, it in variables.items()})
        body = {"variables": typed, "withVariablesInReturn": True}
        path = f"process-definition/{definitions[id]}/start"
        # A script task does not set its variable to null.
        return operaton.rest.call("POST", path, body)["variables"].get("result", {}).get("value")

    def in_skep(id: str, variables: dict[str, object]) -> object:
        body = {"processDefinitionId": id, "variables": variables, "awaitCompletion": True}
        return skep.rest.call("POST", "process-instances", body)["variables"]["result"]

    return compare(scripts, choices, in_operaton, in_skep)


type Evaluate = Callable[[str, dict[str, object]], object]


def compare(
    scripts: dict[str, str], choices: random.Random, theirs: Evaluate, ours: Evaluate
) -> str:
    compared, differences = 0, []
    for id, juel in scripts.items():
        for _ in range(INPUTS):
            variables = {name: choices.choice([*values, None]) for name, values in VALUES.items()}
            try:
                expected = theirs(id, variables)
            except RestError:
                # A model cannot depend on the result of an expression that fails.
                continue
            compared += 1
            if not are_equal(expected, found := ours(id, variables)):
                differences.append(f"{juel} with {variables}: {expected!r}, but Skep has {found!r}")
    differences.sort(key=len)
    assert not differences, "\n".join(
        [f"{len(differences)} of {compared} differ", *differences[:20]]
    )
    assert compared > EXPRESSIONS * INPUTS * 0.8, f"Operaton has evaluated only {compared}"
    return f"{compared} results of {EXPRESSIONS} expressions"
