"""The models of the suite: one or more for each kind of wait state."""

import json
from itertools import pairwise
from xml.sax.saxutils import quoteattr

NAMESPACES = (
    'xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" '
    'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"'
)

MESSAGES = ("paid", "nudge", "abort", "offer")

DECISION = """<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="rates" name="Rates"
  namespace="test"><decision id="rate" name="Rate"><variable name="rate"/>
  <literalExpression><text>7</text></literalExpression></decision></definitions>"""


def node(tag: str, name: str, inside: str = "", zeebe: str = "", attributes: str = "") -> str:
    extensions = f"<extensionElements>{zeebe}</extensionElements>" if zeebe else ""
    return f'<{tag} id="{name}" {attributes}>{extensions}{inside}</{tag}>'


def task(name: str, zeebe: str = "", inside: str = "", attributes: str = "") -> str:
    zeebe += f'<zeebe:taskDefinition type="{name}"/>'
    return node("serviceTask", name, inside, zeebe, attributes)


def flows(path: str, condition: str = "") -> str:
    """Connects the elements of a path. The condition is that of its first flow."""
    found = []
    for source, target in pairwise(path.split()):
        inside = condition and f"<conditionExpression>={condition}</conditionExpression>"
        ends = f'sourceRef="{source}" targetRef="{target}"'
        found.append(node("sequenceFlow", f"{source}-{target}", inside, "", ends))
        condition = ""
    return "".join(found)


def gateways(kind: str, *names: str) -> str:
    return "".join(node(f"{kind}Gateway", name) for name in names)


def mapping(direction: str, source: str, target: str) -> str:
    entry = f'<zeebe:{direction} source={quoteattr("=" + source)} target="{target}"/>'
    return f"<zeebe:ioMapping>{entry}</zeebe:ioMapping>"


def timer(value: str) -> str:
    tag = "timeCycle" if value.startswith("R") else "timeDuration"
    return f"<timerEventDefinition><{tag}>{value}</{tag}></timerEventDefinition>"


def message(name: str) -> str:
    return f'<messageEventDefinition messageRef="message-{name}"/>'


def catch(name: str, definition: str) -> str:
    return node("intermediateCatchEvent", name, definition)


def boundary(name: str, activity: str, definition: str, interrupts: bool) -> str:
    attributes = f'attachedToRef="{activity}" cancelActivity="{str(interrupts).lower()}"'
    return node("boundaryEvent", name, definition, "", attributes)


def each(is_sequential: bool) -> str:
    loop = (
        '<zeebe:loopCharacteristics inputCollection="=items" inputElement="item" '
        'outputCollection="results" outputElement="=item * 2"/>'
    )
    return (
        f'<multiInstanceLoopCharacteristics isSequential="{str(is_sequential).lower()}">'
        f"<extensionElements>{loop}</extensionElements></multiInstanceLoopCharacteristics>"
    )


def undoable(name: str) -> str:
    ends = f'sourceRef="{name}-done" targetRef="un{name}" associationDirection="One"'
    return (
        task(name)
        + boundary(f"{name}-done", name, "<compensateEventDefinition/>", False)
        + task(f"un{name}", attributes='isForCompensation="true"')
        + node("association", f"{name}-link", attributes=ends)
    )


def fork(left: str, right: str) -> str:
    branches = flows(f"fork {left} join") + flows(f"fork {right} join")
    return gateways("parallel", "fork", "join") + task(left) + task(right) + branches


def process(name: str, *parts: str, start: str = "") -> str:
    key = '<zeebe:subscription correlationKey="=case"/>'
    declared = [node("message", f"message-{it}", "", key, f'name="{it}"') for it in MESSAGES]
    declared.append(node("message", "message-begin", attributes='name="begin"'))
    declared.append(node("signal", "signal-go", attributes='name="go"'))
    body = node("startEvent", "start", start) + "".join(parts)
    model = node("process", name, body, "", 'isExecutable="true"')
    return f'<definitions {NAMESPACES} id="suite">{model}{"".join(declared)}</definitions>'


def single(name: str, zeebe: str = "", inside: str = "") -> str:
    """A process with one task, whose job type is `NAME-work`."""
    return process(name, task(f"{name}-work", zeebe, inside), flows(f"start {name}-work"))


def listeners(kind: str, event: str, *job_types: str) -> str:
    entries = "".join(f'<zeebe:{kind} eventType="{event}" type="{it}"/>' for it in job_types)
    return f"<zeebe:{kind}s>{entries}</zeebe:{kind}s>"


def call(name: str, called: str, binding: str) -> str:
    zeebe = f'<zeebe:calledElement processId="{called}" bindingType="{binding}"/>'
    return node("callActivity", name, "", zeebe)


def caller(version: int) -> dict[str, str]:
    """A deployment whose second call needs the version that came with the caller."""
    calls = call("first", "callee", "latest") + call("second", "callee", "deployment")
    work = f"callee-{version}"
    return {
        "caller.bpmn": process("caller", calls, flows("start first second")) + " " * version,
        "callee.bpmn": process("callee", task(work), flows(f"start {work}")),
    }


HEADERS = '<zeebe:taskHeaders><zeebe:header key="a" value="b"/></zeebe:taskHeaders>'
CONDITION = "<conditionalEventDefinition><condition>=ready = true</condition>"

PROCESSES = [
    single("plain", HEADERS + mapping("input", 'case + "!"', "local")),
    single("failed"),
    single("thrown"),
    single("input", mapping("input", "assert(ready, ready = true)", "local")),
    single("output", mapping("output", "assert(result, ready = true)", "kept")),
    single("sequential", inside=each(True)),
    single("listener", listeners("executionListener", "start", "before", "second")),
    process(
        "review",
        node(
            "userTask",
            "ask",
            zeebe='<zeebe:userTask/><zeebe:formDefinition formId="ask"/>'
            '<zeebe:assignmentDefinition candidateGroups="ops"/>',
        ),
        node(
            "businessRuleTask",
            "decide",
            "",
            '<zeebe:calledDecision decisionId="rate" resultVariable="rate"/>',
        ),
        flows("start ask decide"),
    ),
    process("message", catch("wait", message("paid")), flows("start wait")),
    process("timer", catch("wait", timer("PT3H")), flows("start wait")),
    process(
        "signal",
        catch("wait", '<signalEventDefinition signalRef="signal-go"/>'),
        flows("start wait"),
    ),
    process(
        "condition", catch("wait", CONDITION + "</conditionalEventDefinition>"), flows("start wait")
    ),
    process("started", task("started-work"), flows("start started-work"), start=message("begin")),
    process(
        "race",
        node("eventBasedGateway", "either"),
        catch("offered", message("offer")) + catch("expired", timer("PT2H")),
        flows("start either offered") + flows("either expired"),
    ),
    process(
        "attached",
        task("slow") + task("remind") + flows("start slow") + flows("hourly remind"),
        boundary("hourly", "slow", timer("R3/PT1H"), False),
        boundary("late", "slow", timer("P9D"), True),
        node("endEvent", "end") + flows("late end") + flows("aborted end"),
        boundary("aborted", "slow", message("abort"), True),
        node(
            "subProcess",
            "handler",
            node("startEvent", "nudged", message("nudge"), "", 'isInterrupting="false"')
            + task("react")
            + flows("nudged react"),
            attributes='triggeredByEvent="true"',
        ),
    ),
    process(
        "choice",
        gateways("exclusive", "choose") + node("endEvent", "yes") + node("endEvent", "no"),
        flows("start choose")
        + flows("choose yes", "ready = true")
        + flows("choose no", "ready = false"),
    ),
    process(
        "loop",
        gateways("exclusive", "merge", "again") + fork("left", "right") + node("endEvent", "end"),
        flows("start merge fork") + flows("join again"),
        flows("again merge", "result = null") + flows("again end", "result != null"),
    ),
    process(
        "inclusive",
        gateways("inclusive", "some", "all") + task("taken") + task("skipped") + task("joined"),
        flows("start some") + flows("some all joined", "true"),
        flows("some taken all", "true") + flows("some skipped all", "false"),
    ),
    process(
        "parallel",
        node(
            "subProcess",
            "many",
            each(False) + node("startEvent", "in") + fork("pick", "pack") + flows("in fork"),
        ),
        flows("start many"),
    ),
    process(
        "saga",
        node(
            "subProcess",
            "trip",
            node("startEvent", "in") + undoable("book") + flows("in book"),
            mapping("input", "1", "seat"),
        ),
        undoable("pay") + task("hold"),
        node("intermediateThrowEvent", "undo", "<compensateEventDefinition/>"),
        flows("start trip pay hold undo"),
    ),
    process(
        "adhoc",
        node(
            "adHocSubProcess",
            "tools",
            task("saw") + task("drill"),
            '<zeebe:adHoc activeElementsCollection=\'=["saw", "drill"]\'/>',
        ),
        flows("start tools"),
    ),
]

FILES = {f"{number}.bpmn": model for number, model in enumerate(PROCESSES)} | {
    "rates.dmn": DECISION,
    "ask.form": json.dumps({"id": "ask", "type": "default", "components": []}),
    "notes.txt": "a note",
}

# Its instances are blocked while the task listener runs.
GUARDED = process(
    "guarded",
    node(
        "userTask", "sign", "", "<zeebe:userTask/>" + listeners("taskListener", "creating", "guard")
    ),
    flows("start sign"),
)
