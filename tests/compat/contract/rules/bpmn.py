"""BPMN fragments. `$` stands for the id of the process, which makes job types and event names unique."""

import re
from itertools import pairwise

START = '<startEvent id="start"/>'


def document(process_id: str, body: str, tag: str = "", revision: int = 0) -> bytes:
    version = extensions(f'<zeebe:versionTag value="{tag}"/>') if tag else ""
    subscription = extensions('<zeebe:subscription correlationKey="=key"/>')
    return f"""<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="revision-{revision}"
        xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="http://skep.example/compat">
      <message id="caught-message" name="$">{subscription}</message>
      <message id="start-message" name="$-start"/>
      <signal id="the-signal" name="$"/>
      <error id="the-error" errorCode="CAUGHT"/>
      <process id="$" isExecutable="true">{version}{body}</process>
    </definitions>""".replace("$", process_id).encode()


def extensions(content: str) -> str:
    return f"<extensionElements>{content}</extensionElements>"


def flow(source: str, target: str) -> str:
    return f'<sequenceFlow id="{source}-{target}" sourceRef="{source}" targetRef="{target}"/>'


def chain(*elements: str) -> str:
    """The elements, connected in this order."""
    ids = [re.findall(r'id="(.+?)"', element)[0] for element in elements]
    return "".join(elements) + "".join(flow(*pair) for pair in pairwise(ids))


def tasks(*names: str) -> str:
    """A start event and a sequence of service tasks."""
    return chain(START, *map(service, names))


def service(name: str, extra: str = "", loop: str = "") -> str:
    definition = extensions(f'<zeebe:taskDefinition type="$-{name}"/>{extra}')
    return f'<serviceTask id="{name}">{definition}{loop}</serviceTask>'


def user_task(name: str, extra: str = "") -> str:
    return f'<userTask id="{name}">{extensions(f"<zeebe:userTask/>{extra}")}</userTask>'


def listener(event: str) -> str:
    return f'<zeebe:taskListeners><zeebe:taskListener eventType="{event}" type="$-listener"/></zeebe:taskListeners>'


def local(name: str, expression: str) -> str:
    """An input mapping."""
    return f'<zeebe:ioMapping><zeebe:input source="={expression}" target="{name}"/></zeebe:ioMapping>'


def each(collection: str) -> str:
    """Makes an activity a parallel multi-instance."""
    loop = extensions(f'<zeebe:loopCharacteristics inputCollection="={collection}"/>')
    return f"<multiInstanceLoopCharacteristics>{loop}</multiInstanceLoopCharacteristics>"


def sub_process(name: str, *elements: str, loop: str = "") -> str:
    start = f'<startEvent id="{name}-start"/>'
    return f'<subProcess id="{name}">{loop}{chain(start, *elements)}</subProcess>'


def ad_hoc(name: str, *elements: str, has_worker: bool = False) -> str:
    worker = extensions(f'<zeebe:taskDefinition type="$-{name}"/>') if has_worker else ""
    return f'<adHocSubProcess id="{name}">{worker}{"".join(elements)}</adHocSubProcess>'


def call(name: str, process_id: str) -> str:
    called = extensions(f'<zeebe:calledElement processId="{process_id}"/>')
    return f'<callActivity id="{name}">{called}</callActivity>'


def event(kind: str, name: str, trigger: str, reference: str, attributes: str = "") -> str:
    definition = f'<{trigger}EventDefinition id="{name}-definition" {trigger}Ref="{reference}"/>'
    return f'<{kind} id="{name}" {attributes}>{definition}</{kind}>'


def conditional_start(name: str, condition: str) -> str:
    definition = f'<conditionalEventDefinition id="{name}-definition"><condition>={condition}</condition>'
    return f'<startEvent id="{name}">{definition}</conditionalEventDefinition></startEvent>'


MESSAGE_START = event("startEvent", "start", "message", "start-message")
MESSAGE_CATCH = event("intermediateCatchEvent", "catch", "message", "caught-message")
