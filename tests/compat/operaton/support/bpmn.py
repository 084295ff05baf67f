"""Writes a model in the dialect of Operaton or of Skep, with the same element ids in both.

A service task is an external task or a job, whose topic or type is its id. A message, a signal and
the variable of a conditional event are named like their element, and reach only one case.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum
from itertools import pairwise
from xml.etree import ElementTree
from xml.etree.ElementTree import Element


class Dialect(StrEnum):
    OPERATON = "operaton"
    SKEP = "skep"


NAMESPACES = {
    "xmlns": "http://www.omg.org/spec/BPMN/20100524/MODEL",
    "xmlns:xsi": "http://www.w3.org/2001/XMLSchema-instance",
}
EXTENSION_NAMESPACES = {
    Dialect.OPERATON: {"xmlns:camunda": "http://camunda.org/schema/1.0/bpmn"},
    Dialect.SKEP: {"xmlns:zeebe": "http://camunda.org/schema/zeebe/1.0"},
}
# Operaton validates against the schema, which orders children. All others have rank 0.
RANKS = {"extensionElements": -2, "multiInstanceLoopCharacteristics": -1, "association": 1}


@dataclass(frozen=True)
class Expression:
    juel: str
    feel: str


def variable(name: str) -> Expression:
    return Expression(name, name)


def literal(value: str | int | bool) -> Expression:
    return Expression(json.dumps(value), json.dumps(value))


def equals(name: str, value: str | int | bool) -> Expression:
    return Expression(f"{name} == {json.dumps(value)}", f"{name} = {json.dumps(value)}")


def tag(name: str, /, *children: Element, text: str | None = None, **attributes: str) -> Element:
    """An underscore in the name of an attribute stands for the colon after its prefix."""
    element = Element(name, {k.replace("_", ":"): v for k, v in attributes.items()})
    element.extend(children)
    element.text = text
    return element


class Definitions:
    """One BPMN file. Its methods for events return event definitions."""

    def __init__(self, dialect: Dialect) -> None:
        self.is_skep = dialect is Dialect.SKEP
        self.elements: dict[str, Element] = {}
        self._root = tag("definitions", id="definitions", targetNamespace="urn:skep:test")
        self._root.attrib |= NAMESPACES | EXTENSION_NAMESPACES[dialect]

    def xml(self) -> str:
        for element in list(self._root.iter()):
            element[:] = sorted(element, key=lambda it: RANKS.get(it.tag, 0))
        ElementTree.indent(self._root)
        return ElementTree.tostring(self._root, encoding="unicode") + "\n"

    def process(self, id: str) -> Scope:
        self._root.append(element := tag("process", id=id, isExecutable="true"))
        return Scope(self, element)

    def source(self, expression: Expression) -> str:
        return f"={expression.feel}" if self.is_skep else f"${{{expression.juel}}}"

    def formal(self, name: str, value: Expression | str) -> Element:
        text = value if isinstance(value, str) else self.source(value)
        return tag(name, text=text, xsi_type="tFormalExpression")

    def timer(self, value: str) -> Element:
        """An ISO 8601 duration, cycle or date."""
        name = {"P": "timeDuration", "R": "timeCycle"}.get(value[0], "timeDate")
        return tag("timerEventDefinition", self.formal(name, value))

    def message(self, element: str) -> Element:
        subscription = tag("extensionElements", tag("zeebe:subscription", correlationKey="=key"))
        children = [subscription] if self.is_skep else []
        reference = self._declare("message", element, *children, name=element)
        return tag("messageEventDefinition", messageRef=reference)

    def signal(self, element: str) -> Element:
        name = f'="{element}-" + key' if self.is_skep else f"{element}-${{key}}"
        return tag("signalEventDefinition", signalRef=self._declare("signal", element, name=name))

    def condition(self, element: str) -> Element:
        return tag("conditionalEventDefinition", self.formal("condition", equals(element, True)))

    def error(self, code: str) -> Element:
        return tag("errorEventDefinition", errorRef=self._declare("error", code, errorCode=code))

    def escalation(self, code: str) -> Element:
        reference = self._declare("escalation", code, escalationCode=code)
        return tag("escalationEventDefinition", escalationRef=reference)

    def _declare(self, kind: str, of: str, *children: Element, **attributes: str) -> str:
        id = f"{kind}-{of}"
        if id not in self.elements:
            self.elements[id] = tag(kind, *children, id=id, **attributes)
            self._root.insert(0, self.elements[id])
        return id


class Scope:
    """A process or a sub-process. Its methods add an element and return the id."""

    def __init__(self, model: Definitions, element: Element) -> None:
        self.model, self.id, self._element = model, element.attrib["id"], element

    def add(self, kind: str, id: str, *children: Element, **attributes: str) -> str:
        assert id not in self.model.elements, f"{id} is used twice"
        self.model.elements[id] = tag(kind, *children, id=id, **attributes)
        self._element.append(self.model.elements[id])
        return id

    def flow(self, source: str, target: str, condition: Expression | None = None) -> str:
        children = [self.model.formal("conditionExpression", condition)] if condition else []
        id = f"flow{len(self.model.elements)}"
        return self.add("sequenceFlow", id, *children, sourceRef=source, targetRef=target)

    def default_flow(self, gateway: str, target: str) -> None:
        self.model.elements[gateway].set("default", self.flow(gateway, target))

    def chain(self, *elements: str) -> None:
        for source, target in pairwise(elements):
            self.flow(source, target)

    def start(self) -> str:
        return self.add("startEvent", f"{self.id}_start")

    def end(self, after: str) -> str:
        """Adds a none end event after an element."""
        self.flow(after, end := self.add("endEvent", f"{after}_end"))
        return end

    def path(self, *elements: str) -> None:
        """Connects the elements, between a none start event and a none end event."""
        self.chain(self.start(), *elements)
        self.end(elements[-1])

    def gateway(self, kind: str, id: str) -> str:
        return self.add(f"{kind}Gateway", id)

    def catch(self, id: str, definition: Element) -> str:
        return self.add("intermediateCatchEvent", id, definition)

    def boundary(self, id: str, host: str, definition: Element, interrupts: bool = True) -> str:
        cancels = json.dumps(interrupts)
        return self.add("boundaryEvent", id, definition, attachedToRef=host, cancelActivity=cancels)

    def task(self, id: str, **attributes: str) -> str:
        if not self.model.is_skep:
            attributes |= {"camunda_type": "external", "camunda_topic": id}
            return self.add("serviceTask", id, **attributes)
        self.add("serviceTask", id, **attributes)
        return self._extend(id, tag("zeebe:taskDefinition", type=id))

    def user_task(self, id: str, **fields: str) -> str:
        """The fields have the names of Operaton's attributes, such as `candidateGroups`."""
        if not self.model.is_skep:
            return self.add("userTask", id, **{f"camunda_{k}": v for k, v in fields.items()})
        self._extend(self.add("userTask", id), tag("zeebe:userTask"))
        for extension, names in (
            ("assignmentDefinition", ("assignee", "candidateUsers", "candidateGroups")),
            ("taskSchedule", ("dueDate", "followUpDate")),
            ("priorityDefinition", ("priority",)),
        ):
            if present := {name: fields[name] for name in names if name in fields}:
                self._extend(id, Element(f"zeebe:{extension}", present))
        return id

    def receive_task(self, id: str) -> str:
        return self.add("receiveTask", id, messageRef=self.model.message(id).attrib["messageRef"])

    def call(self, id: str, process: str, returns_variables: bool = False) -> str:
        """The called instance gets all variables."""
        if self.model.is_skep:
            returns = json.dumps(returns_variables)
            called = tag("zeebe:calledElement", processId=process)
            called.set("propagateAllChildVariables", returns)
            return self._extend(self.add("callActivity", id), called)
        self.add("callActivity", id, calledElement=process)
        self._extend(id, tag("camunda:in", businessKey="${execution.processBusinessKey}"))
        self._extend(id, tag("camunda:in", variables="all"))
        return self._extend(id, tag("camunda:out", variables="all")) if returns_variables else id

    def sub_process(self, id: str) -> Scope:
        return Scope(self.model, self.model.elements[self.add("subProcess", id)])

    def event_sub_process(self, start: str, definition: Element, interrupts: bool) -> Scope:
        """`start` is the id of its start event."""
        inner = self.sub_process(f"on_{start}")
        inner._element.set("triggeredByEvent", "true")
        inner.add("startEvent", start, definition, isInterrupting=json.dumps(interrupts))
        return inner

    def compensable(self, activity: str) -> str:
        """Adds the compensation handler `undo_ACTIVITY`."""
        event = f"compensable_{activity}"
        self.add("boundaryEvent", event, tag("compensateEventDefinition"), attachedToRef=activity)
        handler = self.task(f"undo_{activity}", isForCompensation="true")
        id = f"{event}_handler"
        self.add("association", id, sourceRef=event, targetRef=handler, associationDirection="One")
        return activity

    def compensate(self, id: str) -> str:
        return self.add("intermediateThrowEvent", id, tag("compensateEventDefinition"))

    def multi_instance(
        self, activity: str, items: int | str, sequential: bool, enough: int | None = None
    ) -> str:
        """`items` is a count, or a variable whose elements become `item`.

        The activity completes when `enough` instances have.
        """
        loop = tag("multiInstanceLoopCharacteristics", isSequential=json.dumps(sequential))
        if self.model.is_skep:
            source = items if isinstance(items, str) else list(range(items))
            extension = tag("zeebe:loopCharacteristics", inputCollection=f"={source}")
            if isinstance(items, str):
                extension.set("inputElement", "item")
            loop.append(tag("extensionElements", extension))
        elif isinstance(items, str):
            loop.attrib |= {"camunda:collection": items, "camunda:elementVariable": "item"}
        else:
            loop.append(self.model.formal("loopCardinality", str(items)))
        if enough:
            completed = f"OfCompletedInstances >= {enough}"
            condition = Expression(f"nr{completed}", f"number{completed}")
            loop.append(self.model.formal("completionCondition", condition))
        self.model.elements[activity].append(loop)
        return activity

    def mappings(
        self, activity: str, inputs: Mapping[str, Expression], outputs: Mapping[str, Expression]
    ) -> str:
        mapping = tag("zeebe:ioMapping" if self.model.is_skep else "camunda:inputOutput")
        for direction, entries in (("input", inputs), ("output", outputs)):
            for name, expression in entries.items():
                source = self.model.source(expression)
                if self.model.is_skep:
                    mapping.append(tag(f"zeebe:{direction}", source=source, target=name))
                else:
                    mapping.append(tag(f"camunda:{direction}Parameter", text=source, name=name))
        return self._extend(activity, mapping)

    def asynchronous(self, element: str, when: str) -> str:
        """`Before` or `After`. Skep has no asynchronous continuations."""
        if not self.model.is_skep:
            self.model.elements[element].set(f"camunda:async{when}", "true")
        return element

    def _extend(self, id: str, extension: Element) -> str:
        element = self.model.elements[id]
        extensions = element.find("extensionElements")
        if extensions is None:
            element.append(extensions := tag("extensionElements"))
        extensions.append(extension)
        return id
