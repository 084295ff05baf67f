"""The send message connector."""

from support import bpmn
from support.expect import contains, equal


def send(name, kind="sendTask", variables=None, **correlation):
    inputs = bpmn.prefixed("correlationType", **correlation)
    return bpmn.task(
        bpmn.SEND_MESSAGE,
        kind,
        messageName=name,
        correlationKey="=7",
        variables=variables or {"n": 1},
        **inputs,
    )


def check_published_message_is_buffered(world):
    for kind, lifetime in [
        ("sendTask", "PT1H"),
        ("intermediateThrowEvent", 3_600_000),
        ("endEvent", '=duration("PT1H")'),
    ]:
        name = bpmn.unique()
        assert world.skep.run(send(name, kind, type="publish", timeToLive=lifetime)).result()[
            "messageKey"
        ]
        equal(world.skep.run(bpmn.message(name), key=7).completed()["n"], 1)


def check_repeated_message_id_is_no_failure(world):
    task = send(bpmn.unique(), type="publish", timeToLive="PT1H", messageId="same")
    equal([bool(world.skep.run(task).result()["messageKey"]) for _ in range(2)], [True, False])


def check_correlate_needs_a_receiver(world):
    name = bpmn.unique()
    sender = world.skep.run(send(name, type="correlate"))
    equal(sender.error()["code"], "404")
    definition = world.skep.deploy(bpmn.message(name, "startEvent"))
    sender.resolve()
    equal(
        [sender.result()["processInstanceKey"]], [it.key for it in world.skep.instances(definition)]
    )


def check_secrets_are_rejected(world):
    task = send(bpmn.unique(), variables={"a": "{{secrets.TOKEN}}"})
    contains(world.skep.run(task).incident(), "secrets")


def check_tenant_and_timeout(world):
    def run(variables=None, **inputs):
        task = bpmn.task(bpmn.SEND_MESSAGE, messageName=bpmn.unique(), **inputs)
        return world.skep.run(task, **variables or {})

    equal(run(tenantId="<default>", requestTimeout="PT1M").result()["tenantId"], "<default>")
    contains(run(tenantId="other").incident(), "the tenant of the process")
    contains(run(requestTimeout="soon").incident(), "requestTimeout")
    run({"tenantId": "a customer", "requestTimeout": "soon"}).completed()
