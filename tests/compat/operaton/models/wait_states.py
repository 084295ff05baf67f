"""Models with every kind of wait state, and the steps that take an instance there.

Where an import could lose state that is not a wait state itself, such as a local variable or the
repetitions of a cycle, the rest of the model depends on it, so that the loss shows in a trace.
"""

import base64
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import timedelta

from support.bpmn import Definitions, Dialect, Scope, equals, literal, variable
from support.engine import Engine, Wait
from support.variables import OPAQUE, Typed, Variables

TENANT = "acme"
# The steps are taken this long after the start. By then each cycle has fired once.
AGE = timedelta(hours=3)
# The error codes that the job of an element may throw.
ERRORS = {"ship": ["lost"]}


@dataclass(frozen=True)
class Step:
    """An action on the oldest wait state of an element; by default, its completion."""

    element: str
    action: Callable[[Engine, Wait], None] = lambda engine, wait: engine.trigger(wait, {})


@dataclass(frozen=True)
class Scenario:
    name: str
    build: Callable[[Scope], None]
    # The elements that wait in Operaton after the steps, sorted.
    waits: str
    steps: tuple[Step, ...] = ()
    variables: Variables = field(default_factory=dict)
    tenant: str | None = None

    @property
    def process(self) -> str:
        """Scenarios whose names differ only after a dot share a process id."""
        return self.name.partition(".")[0]

    def xml(self, dialect: Dialect) -> str:
        """The file also has the processes that this one calls."""
        model = Definitions(dialect)
        self.build(model.process(self.process))
        return model.xml()


def steps(*elements: str) -> tuple[Step, ...]:
    return tuple(map(Step, elements))


def in_parallel(scope: Scope, *elements: str) -> None:
    fork = scope.gateway("parallel", f"{scope.id}_fork")
    join = scope.gateway("parallel", f"{scope.id}_join")
    for element in elements:
        scope.chain(fork, element, join)
    scope.flow(scope.start(), fork)
    scope.end(join)


def handle(scope: Scope, event: str) -> None:
    """Continues an event with the task `after_EVENT`."""
    scope.flow(event, task := scope.task(f"after_{event}"))
    scope.end(task)


def branch_on(scope: Scope, first: str, name: str, value: str) -> None:
    """Fills a scope: the task `first`, and then `FIRST_match` if the variable has this value."""
    split = scope.gateway("exclusive", f"{first}_split")
    scope.chain(scope.start(), scope.task(first), split)
    scope.flow(split, match := scope.task(f"{first}_match"), equals(name, value))
    scope.end(match)
    scope.default_flow(split, scope.add("endEvent", f"{first}_mismatch"))


def nested_scopes(process: Scope) -> None:
    outer = process.sub_process("outer")
    inner = outer.sub_process("inner")
    branch_on(inner, "pick", "region", "inner")
    inner.mappings("pick", {"shelf": literal(7)}, {})
    outer.mappings("inner", {"region": literal("inner")}, {"innerRegion": variable("region")})
    in_parallel(outer, inner.id, outer.task("pack"))
    process.mappings("outer", {"region": literal("outer")}, {"outerRegion": variable("region")})
    process.path(outer.id)


def external_tasks(process: Scope) -> None:
    in_parallel(process, *map(process.task, ["fresh", "locked", "retried", "failed"]))


def user_tasks(process: Scope) -> None:
    offered = process.user_task(
        "offered",
        candidateUsers="ada,grace",
        candidateGroups="sales,legal",
        dueDate="2030-02-01T12:00:00Z",
        followUpDate="2030-01-20T12:00:00Z",
        priority="80",
    )
    assigned = process.user_task("assigned", assignee="ada")
    in_parallel(process, offered, assigned, process.user_task("claimed", candidateGroups="sales"))


def messages(process: Scope) -> None:
    message, task = process.model.message, process.task("prepare")
    caught = process.catch("paid", message("paid"))
    in_parallel(process, task, caught, process.receive_task("confirmed"))
    handle(process, process.boundary("changed", task, message("changed"), interrupts=False))
    handle(process.event_sub_process("asked", message("asked"), interrupts=False), "asked")
    handle(process.event_sub_process("revoked", message("revoked"), interrupts=True), "revoked")


def signals(process: Scope) -> None:
    signal, stage = process.model.signal, process.sub_process("stage")
    in_parallel(stage, stage.catch("opened", signal("opened")), stage.task("rehearse"))
    process.path(stage.id)
    handle(process, process.boundary("closed", stage.id, signal("closed")))


def conditions(process: Scope) -> None:
    condition, watched = process.model.condition, process.sub_process("watched")
    in_parallel(watched, watched.catch("stocked", condition("stocked")), watched.task("count"))
    process.path(watched.id)
    handle(process, process.boundary("spoiled", watched.id, condition("spoiled")))
    handle(process.event_sub_process("recalled", condition("recalled"), True), "recalled")


def timers(process: Scope) -> None:
    timer, limited = process.model.timer, process.sub_process("limited")
    pause = limited.catch("pause", timer("PT5H1M"))
    date = limited.catch("date", timer("2030-01-07T14:02:00Z"))
    in_parallel(limited, pause, date, limited.user_task("review"))
    process.path(limited.id)
    handle(process, process.boundary("deadline", limited.id, timer("PT7H3M")))


def cycles(process: Scope) -> None:
    timer, reminded = process.model.timer, process.sub_process("reminded")
    reminded.path(reminded.catch("term", timer("PT10H1M")))
    process.path(reminded.id)
    handle(process, process.boundary("thrice", reminded.id, timer("R3/PT2H7M"), interrupts=False))
    handle(process, process.boundary("always", reminded.id, timer("R/PT2H53M"), interrupts=False))


def event_sub_process_timers(process: Scope) -> None:
    timer = process.model.timer
    process.path(process.catch("never", timer("P30D")))
    handle(process.event_sub_process("twice", timer("R2/PT2H11M"), interrupts=False), "twice")
    handle(process.event_sub_process("expired", timer("PT8H2M"), interrupts=True), "expired")


def interrupted(process: Scope) -> None:
    """An interrupting event sub-process is running, and must not start again."""
    process.path(process.task("abandoned"))
    handle(process.event_sub_process("gave_up", process.model.timer("PT1H1M"), True), "gave_up")


def event_based_gateway(process: Scope) -> None:
    model, race = process.model, process.gateway("eventBased", "race")
    process.flow(process.start(), race)
    for id, definition in (
        ("accepted", model.message("accepted")),
        ("withdrawn", model.signal("withdrawn")),
        ("lapsed", model.timer("PT5H1M")),
    ):
        process.flow(race, process.catch(id, definition))
        handle(process, id)


def multi_instance(sequential: bool) -> Callable[[Scope], None]:
    def build(process: Scope) -> None:
        each = process.sub_process("each")
        branch_on(each, "inspect", "item", "c")
        activities = [process.task("notify"), each.id]
        in_parallel(
            process, *(process.multi_instance(it, "items", sequential) for it in activities)
        )

    return build


def completion_condition(process: Scope) -> None:
    process.path(process.multi_instance(process.user_task("vote"), 5, sequential=False, enough=3))


def parallel_join(process: Scope) -> None:
    in_parallel(process, *map(process.task, ["left", "middle", "right"]))


def inclusive_join(process: Scope) -> None:
    fork, join = process.gateway("inclusive", "fork"), process.gateway("inclusive", "join")
    for task, is_taken in (("early", True), ("skipped", False), ("late", True)):
        process.flow(fork, process.task(task), literal(is_taken))
        process.flow(task, join)
    process.flow(process.start(), fork)
    handle(process, join)


def compensation(process: Scope) -> None:
    travel = process.sub_process("travel")
    travel.path(travel.compensable(travel.task("flight")))
    hotel, car = (process.compensable(process.task(it)) for it in ("hotel", "car"))
    process.path(hotel, travel.id, car, process.compensate("cancel"), process.task("apologize"))


def calls(process: Scope) -> None:
    middle, leaf = process.model.process("calls-middle"), process.model.process("calls-leaf")
    leaf.path(leaf.task("ship"), leaf.user_task("sign"))
    parcels = middle.multi_instance(middle.call("parcel", leaf.id), 2, sequential=False)
    in_parallel(middle, parcels, middle.catch("invoiced", middle.model.message("invoiced")))
    process.path(process.call("fulfil", middle.id), process.task("archive"))
    handle(process, process.boundary("loss", "fulfil", process.model.error("lost")))


def continuations(process: Scope) -> None:
    before = process.asynchronous(process.task("before"), "Before")
    after = process.asynchronous(process.task("after"), "After")
    entered = process.sub_process("entered")
    entered.path(entered.task("within"))
    in_parallel(process, before, after, process.asynchronous(entered.id, "Before"))


def tasks(*ids: str) -> Callable[[Scope], None]:
    return lambda process: process.path(*map(process.task, ids))


def tenant(process: Scope) -> None:
    caught = process.catch("approved", process.model.message("approved"))
    in_parallel(process, process.task("draft"), process.user_task("approve"), caught)


def _base64(content: bytes) -> str:
    return base64.b64encode(content).decode()


ITEMS: Variables = {"items": ["a", "b", "c", "d"]}
VARIABLES: Variables = {
    "text": 'Zoë says "=1+1" \\ ${no} 😀\nand more',
    "emptyText": "",
    "longText": "x" * 4000,
    "flag": True,
    "short": Typed("Short", -7),
    "integer": 2**31 - 1,
    "long": Typed("Long", 2**53 + 1),
    "double": 0.1,
    "nothing": None,
    "date": Typed("Date", "2029-07-01T08:30:15.250+0200"),
    "json": {"lines": [{"sku": "A-1", "price": 9.5, "note": None}], "filler": "y" * 10_000},
    "xml": Typed("Xml", '<order id="1"><line>A-1</line></order>'),
    "list": [1, "two", {"three": 3}],
}
OPAQUE_VARIABLES: Variables = {
    f"{OPAQUE}Bytes": Typed("Bytes", _base64(bytes(range(256)))),
    f"{OPAQUE}File": Typed(
        "File",
        _base64(b"Dear Ada,\n"),
        {"filename": "letter.txt", "mimeType": "text/plain", "encoding": "UTF-8"},
    ),
    # An `ArrayList` with the string "a".
    f"{OPAQUE}Object": Typed(
        "Object",
        "rO0ABXNyABNqYXZhLnV0aWwuQXJyYXlMaXN0eIHSHZnHYZ0DAAFJAARzaXpleHAAAAABdwQAAAABdAABYXg=",
        {
            "objectTypeName": "java.util.ArrayList",
            "serializationDataFormat": "application/x-java-serialized-object",
        },
    ),
}

# They are deployed in this order.
SCENARIOS = [
    Scenario("nested-scopes", nested_scopes, "pack pick", variables={"region": "root"}),
    Scenario(
        "external-tasks",
        external_tasks,
        "failed fresh locked retried",
        (
            Step("locked", lambda engine, job: engine.lock(job, timedelta(minutes=30))),
            Step("retried", lambda engine, job: engine.fail(job, 2, timedelta(minutes=20))),
            Step("failed", lambda engine, job: engine.fail(job, 0, timedelta())),
        ),
    ),
    Scenario(
        "user-tasks",
        user_tasks,
        "assigned claimed offered",
        (Step("claimed", lambda engine, task: engine.assign(task, "grace")),),
    ),
    Scenario(
        "messages",
        messages,
        "after_changed asked changed confirmed paid prepare revoked",
        steps("changed"),
    ),
    Scenario("signals", signals, "closed opened rehearse"),
    Scenario("conditions", conditions, "count recalled spoiled stocked"),
    Scenario("timers", timers, "date deadline pause review"),
    Scenario("cycles", cycles, "after_always after_thrice always term thrice"),
    Scenario("event-timers", event_sub_process_timers, "after_twice expired never twice"),
    Scenario("interrupted", interrupted, "after_gave_up"),
    Scenario("event-based-gateway", event_based_gateway, "accepted lapsed withdrawn"),
    Scenario(
        "parallel-multi-instance",
        multi_instance(sequential=False),
        "inspect inspect inspect notify notify",
        steps("notify", "notify", "inspect"),
        ITEMS,
    ),
    Scenario(
        "sequential-multi-instance",
        multi_instance(sequential=True),
        "inspect notify",
        steps("notify", "notify", "inspect"),
        ITEMS,
    ),
    Scenario("completion-condition", completion_condition, "vote vote vote vote", steps("vote")),
    Scenario("parallel-join", parallel_join, "middle", steps("left", "right")),
    Scenario("inclusive-join", inclusive_join, "late", steps("early")),
    Scenario("compensation-pending", compensation, "car", steps("hotel", "flight")),
    Scenario(
        "compensation-running",
        compensation,
        "undo_flight undo_hotel",
        steps("hotel", "flight", "car", "undo_car"),
    ),
    Scenario("calls", calls, "invoiced ship sign", steps("ship")),
    Scenario("continuations", continuations, "after before entered", steps("after")),
    Scenario("versions.1", tasks("first", "old"), "first"),
    Scenario("versions.2", tasks("first", "new", "newer"), "first"),
    # The same process id again, with version numbers of its own.
    Scenario("versions.tenant", tenant, "approve approved draft", tenant=TENANT),
    Scenario("variables", tasks("hold"), "hold", variables=VARIABLES),
    Scenario("opaque-variables", tasks("hold"), "hold", variables=OPAQUE_VARIABLES),
]
