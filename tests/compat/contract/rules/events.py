"""Messages, signals and conditional start events."""

from data import Server, equal

from .bpmn import MESSAGE_CATCH, MESSAGE_START, START, chain, conditional_start, event, service
from .support import (
    HOUR_MS,
    Instance,
    Process,
    cases,
    eventually,
    new_id,
    rejects,
    responds,
    rule,
    search,
)

PUBLISH, CORRELATE = "/messages/publication", "/messages/correlation"
BOTH = {"publication": (PUBLISH,), "correlation": (CORRELATE,)}


def catching(server: Server) -> Process:
    return Process(server, chain(START, MESSAGE_CATCH, service("a")))


def waiting(process: Process, key: str = "k", **creation: str) -> Instance:
    instance = process.start(variables={"key": key}, **creation)
    eventually(["CREATED"], lambda: [row["messageSubscriptionState"] for row in instance.rows("message-subscriptions")])
    return instance


def received(process: Process, instance: Instance) -> object:
    """The variable `n` of the message that lets the instance continue."""
    job = process.job()
    equal(instance.key, job["processInstanceKey"])
    return job["variables"].get("n")


@rule
def publication_reaches_only_its_correlation_key(server: Server) -> None:
    process = catching(server)
    other, instance = waiting(process, "other"), waiting(process)
    server.do(PUBLISH, {"name": process.id, "correlationKey": "k", "variables": {"n": 1}, "timeToLive": HOUR_MS})
    equal((1, ["catch"]), (received(process, instance), other.active()))


@rule
def correlation_returns_the_instance(server: Server) -> None:
    process = catching(server)
    instance = waiting(process)
    message = {"name": process.id, "correlationKey": "k", "variables": {"n": 1}}
    eventually(instance.key, lambda: server.post(CORRELATE, message)[1].get("processInstanceKey"))
    equal(1, received(process, instance))


@cases({"publication without a time to live": (PUBLISH, 200), "correlation": (CORRELATE, 404)})
def message_is_not_buffered(server: Server, path: str, status: int) -> None:
    """A buffered first message would precede the second."""
    process = catching(server)
    message = {"name": process.id, "correlationKey": "k"}
    responds(server, status, path, message | {"variables": {"n": 1}})
    server.do(PUBLISH, message | {"variables": {"n": 2}, "timeToLive": HOUR_MS})
    equal(2, received(process, process.start(variables={"key": "k"})))


@rule
def correlation_key_defaults_to_empty(server: Server) -> None:
    process = catching(server)
    server.do(PUBLISH, {"name": process.id, "variables": {"n": 1}, "timeToLive": HOUR_MS})
    equal(1, received(process, process.start(variables={"key": ""})))


@rule
def message_id_is_unique_while_buffered(server: Server) -> None:
    message = {"name": new_id(), "correlationKey": "k", "messageId": "first", "timeToLive": HOUR_MS}
    server.do(PUBLISH, message)
    responds(server, 409, PUBLISH, message)
    responds(server, 200, PUBLISH, message | {"messageId": "second"})


@cases({"never buffered": (0,), "expired": (200,)})
def message_id_is_free_again(server: Server, time_to_live: int) -> None:
    process = catching(server)
    message = {"name": process.id, "correlationKey": "k", "messageId": "first"}
    server.do(PUBLISH, message | {"timeToLive": time_to_live, "variables": {"n": 1}})
    eventually(200, lambda: server.post(PUBLISH, message | {"timeToLive": HOUR_MS, "variables": {"n": 2}})[0])
    equal(2, received(process, process.start(variables={"key": "k"})))


@cases(BOTH)
def business_id_in_use_starts_no_instance(server: Server, path: str) -> None:
    process = Process(server, chain(MESSAGE_START, service("a")))
    message, first, last = {"name": f"{process.id}-start"}, new_id(), new_id()
    server.do(path, message | {"businessId": first})
    equal(first, process.job()["businessId"])
    if path == PUBLISH:
        server.do(path, message | {"businessId": first})
    else:
        rejects(server, path, message | {"businessId": first})
    server.do(path, message | {"businessId": last})
    equal((last, 2), (process.job()["businessId"], len(process.instances())))


@cases(BOTH)
def business_id_does_not_affect_a_catch_event(server: Server, path: str) -> None:
    process = catching(server)
    instance = waiting(process)
    message = {"name": process.id, "correlationKey": "k", "businessId": new_id(), "variables": {"n": 1}}
    server.do(path, message)
    # If the first message did not correlate, this one does.
    server.do(PUBLISH, {"name": process.id, "correlationKey": "k", "variables": {"n": 2}})
    equal((1, None), (received(process, instance), instance.read()["businessId"]))


@cases(BOTH)
def business_id_selects_the_catching_instance(server: Server, path: str) -> None:
    """Camunda's documentation has this rule in place of the one above."""
    process, business_id = catching(server), new_id()
    others = [waiting(process), waiting(process, businessId=new_id())]
    instance = waiting(process, businessId=business_id)
    message = {"name": process.id, "correlationKey": "k", "businessId": business_id, "variables": {"n": 1}}
    eventually(200, lambda: server.post(path, message | ({"timeToLive": HOUR_MS} if path == PUBLISH else {}))[0])
    equal((1, [["catch"]] * 2), (received(process, instance), [other.active() for other in others]))


@rule
def signal_reaches_every_subscriber(server: Server) -> None:
    catch = event("intermediateCatchEvent", "catch", "signal", "the-signal")
    start = event("startEvent", "signalled", "signal", "the-signal")
    process = Process(server, chain(START, catch, service("a")) + chain(start, service("b")))
    instances = {process.start().key for _ in range(2)}
    server.do("/signals/broadcast", {"signalName": process.id, "variables": {"n": 1}})
    jobs = [process.job("a"), process.job("a"), process.job("b")]
    equal([{"n": 1}] * 3, [job["variables"] for job in jobs])
    equal(instances, {job["processInstanceKey"] for job in jobs[:2]})


def conditional(server: Server, name: str) -> Process:
    starts = (chain(conditional_start(f"above{n}", f"{name} > {n}"), service(f"task{n}")) for n in (1, 2))
    return Process(server, "".join(starts))


@cases({"none": (1, 0), "one": (2, 1), "two of one process": (3, 2)})
def true_conditions_start_instances(server: Server, value: int, count: int) -> None:
    name = new_id()
    process = conditional(server, name)
    started = server.do("/conditionals/evaluation", {"variables": {name: value}})["processInstances"]
    equal([process.key] * count, [one["processDefinitionKey"] for one in started])
    equal([{name: value}] * count, [instance.variables() for instance in process.instances()])


@rule
def conditions_of_one_definition_are_evaluated(server: Server) -> None:
    name = new_id()
    chosen, other = conditional(server, name), conditional(server, name)
    server.do("/conditionals/evaluation", {"variables": {name: 2}, "processDefinitionKey": chosen.key})
    equal([1, 0], [len(search(server, "process-instances", processDefinitionId=it.id)) for it in (chosen, other)])
    server.do(f"/resources/{other.key}/deletion", {})
    responds(server, 404, "/conditionals/evaluation", {"variables": {name: 2}, "processDefinitionKey": other.key})
