"""Small models: a sequence of elements between a start and an end event."""

import json
import uuid
from dataclasses import dataclass
from xml.sax.saxutils import quoteattr

REST = "io.camunda:http-json:1"
SEND_MESSAGE = "io.camunda:sendMessage:1"
WEBHOOK = "io.camunda:webhook:1"


@dataclass
class Element:
    kind: str
    content: str = ""
    # The message, signal or error that it refers to.
    root: str = ""
    message_ref: str | None = None


def unique():
    return f"x{uuid.uuid4().hex[:12]}"


def tag(kind, /, *children, **attributes):
    pairs = "".join(f" {k}={quoteattr(source(v))}" for k, v in attributes.items() if v is not None)
    return f"<{kind}{pairs}>{''.join(children)}</{kind}>"


def source(value):
    """As the Modeler writes it: lists and contexts as FEEL, and the rest as static text."""
    if isinstance(value, str):
        return value
    return ("=" if isinstance(value, dict | list) else "") + json.dumps(value, ensure_ascii=False)


def prefixed(prefix, **entries):
    return {f"{prefix}.{name}": value for name, value in entries.items()}


def authentication(kind, **entries):
    return prefixed("authentication", type=kind, **entries)


USER_TASK = Element("userTask", tag("extensionElements", tag("zeebe:userTask")))


def task(job_type, kind="serviceTask", retries=1, resultVariable="result", **inputs):
    names = ["resultExpression", "errorExpression", "retryBackoff"]
    headers = {it: inputs.pop(it, None) for it in names} | {"resultVariable": resultVariable}
    extensions = tag(
        "extensionElements",
        tag("zeebe:taskDefinition", type=job_type, retries=retries),
        tag(
            "zeebe:ioMapping", *(tag("zeebe:input", target=k, source=v) for k, v in inputs.items())
        ),
        tag(
            "zeebe:taskHeaders",
            *(tag("zeebe:header", key=k, value=v) for k, v in headers.items() if v),
        ),
    )
    return Element(kind, extensions + (tag("messageEventDefinition") if "Event" in kind else ""))


def rest(url, method="GET", **settings):
    return task(REST, url=url, method=method, **settings)


def message(name, kind="intermediateCatchEvent", extensions=""):
    """Its correlation key is the variable `key`."""
    subscription = tag("extensionElements", tag("zeebe:subscription", correlationKey="=key"))
    root = tag("message", "" if kind == "startEvent" else subscription, id=f"m{name}", name=name)
    if kind == "receiveTask":
        return Element(kind, extensions, root, f"m{name}")
    return Element(kind, extensions + tag("messageEventDefinition", messageRef=f"m{name}"), root)


def webhook(path, kind="startEvent", name=None, inbound=None, **properties):
    """With a `name`, or if it is no start event, it has a message."""
    defaults = prefixed("inbound", type=WEBHOOK, context=path, **inbound or {})
    defaults["resultVariable"] = "event"
    if kind != "startEvent":
        name, defaults["correlationKeyExpression"] = name or unique(), "=request.body.key"
    entries = (tag("zeebe:property", name=k, value=v) for k, v in (defaults | properties).items())
    extensions = tag("extensionElements", tag("zeebe:properties", *entries))
    return message(name, kind, extensions) if name else Element(kind, extensions)


def signal(name):
    return Element(
        "intermediateCatchEvent",
        tag("signalEventDefinition", signalRef=name),
        tag("signal", id=name, name=name),
    )


def error_boundary(code):
    return Element(
        "boundaryEvent",
        tag("errorEventDefinition", errorRef="error"),
        tag("error", id="error", errorCode=code),
    )


def process(*elements, process_id=None, prefix="step"):
    """The start event is `step0`. A boundary event is attached to the element before it."""
    if elements[0].kind != "startEvent":
        elements = (Element("startEvent"), *elements)
    if elements[-1].kind != "endEvent":
        elements = (*elements, Element("endEvent"))
    parts, previous = [], None
    for index, element in enumerate(elements):
        own = f"{prefix}{index}"
        if element.kind == "boundaryEvent":
            parts.append(tag(element.kind, element.content, id=own, attachedToRef=previous))
            parts.append(tag("endEvent", id="caught"))
            parts.append(tag("sequenceFlow", id="to-caught", sourceRef=own, targetRef="caught"))
            continue
        parts.append(tag(element.kind, element.content, id=own, messageRef=element.message_ref))
        if previous:
            parts.append(tag("sequenceFlow", id=f"to-{own}", sourceRef=previous, targetRef=own))
        previous = own
    return tag(
        "definitions",
        tag("process", *parts, id=process_id or unique(), isExecutable=True),
        *(it.root for it in elements),
        id="definitions",
        targetNamespace="urn:skep:test",
        xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL",
        **{"xmlns:zeebe": "http://camunda.org/schema/zeebe/1.0"},
    )
