"""Messages, signals, timers and business ids."""

from data import equal
from models import boundary, catch, flows, message, node, process, single, task, timer
from servers import HOUR_MS, START_MS

from support import sweep
from support.api import Api
from support.keys import MISSING_KEY
from support.registry import scenario

SIGNAL = '<signalEventDefinition signalRef="signal-go"/>'


def publish(api: Api, name: str, case: str, **fields: object) -> str:
    request = {"name": name, "correlationKey": case, "timeToLive": HOUR_MS} | fields
    return str(api.do("/messages/publication", request)["messageKey"])


def explain(api: Api, step: str) -> None:
    api.step(step)
    for buffered in api.find("buffered-messages"):
        api.do_get(f"/buffered-messages/{buffered['messageKey']}/explanation")
    api.step("")


@scenario()
def messages(api: Api) -> None:
    api.define(process("payment", catch("wait", message("paid")), flows("start wait")))
    # These hash to all three partitions, so subscriptions are both local and remote.
    cases = [f"case-{number}" for number in range(6)]
    publish(api, "paid", cases[0], variables={"early": True}, messageId="once")
    duplicate = {"name": "paid", "correlationKey": cases[0], "messageId": "once"}
    api.fails(409, "/messages/publication", duplicate)
    instances = [api.create("payment", {"case": case}) for case in cases]
    publish(api, "paid", cases[1], variables={"amount": 1})
    api.do("/messages/correlation", {"name": "paid", "correlationKey": cases[2]})
    api.fails(404, "/messages/correlation", {"name": "paid", "correlationKey": cases[2]})
    api.do(f"/process-instances/{instances[3]}/suspension", {})
    api.do(f"/process-instances/{instances[4]}/cancellation", {})
    for case in (cases[3], cases[4], cases[5].upper()):
        publish(api, "paid", case)
    unwanted = publish(api, "Paid", cases[5])
    explain(api, "explanations")
    sweep.sorts_and_filters(api, only(sweep.everything(api, "buffered"), "message"))
    api.do(f"/buffered-messages/{unwanted}", {}, "DELETE")
    api.fails(404, f"/buffered-messages/{unwanted}", method="DELETE")
    api.do(f"/process-instances/{instances[3]}/resumption", {})
    api.do(f"/process-instances/{instances[5]}/suspension", {})
    api.post("/messages/correlation", {"name": "paid", "correlationKey": cases[5]})
    api.advance(2 * HOUR_MS)
    equal([], api.find("buffered-messages"))
    api.find("process-instances")


def only(lists: sweep.Lists, word: str) -> sweep.Lists:
    return {path: rows for path, rows in lists.items() if word in path}


@scenario()
def message_starts(api: Api) -> None:
    model = process("started", task("work"), flows("start work"), start=message("begin"))
    api.define(model)
    first, second, business_id = api.unique(), api.unique(), api.unique()
    for case in (first, first, second):
        publish(api, "begin", case, variables={"case": case})
    api.post("/messages/correlation", {"name": "begin", "correlationKey": first})
    for _ in range(2):
        publish(api, "begin", api.unique(), businessId=business_id)
    taken = {"name": "begin", "correlationKey": api.unique(), "businessId": business_id}
    api.post("/messages/correlation", taken)
    explain(api, "blocked")
    latest = api.define(model + " ")
    # Each end starts the instance of a message that has waited for it.
    for job in api.activate("work", 3):
        api.do(f"/jobs/{job['jobKey']}/completion", {})
    equal(2, len(api.find("process-instances", state="ACTIVE")))
    sweep.everything(api, "restarted")
    api.do(f"/resources/{latest}/deletion", {})
    api.do("/messages/correlation", {"name": "begin", "correlationKey": api.unique()})
    api.find("message-subscriptions")
    api.find("process-instances")


@scenario()
def business_ids(api: Api) -> None:
    api.define(single("order"))
    first, second = api.unique(), api.unique()
    owner = api.create("order", businessId=first)
    api.fails(409, "/process-instances", {"processDefinitionId": "order", "businessId": first})
    late, other = api.create("order"), api.create("order")
    # `second` hashes to the partition of one of them.
    for step, instance in (("first-late-id", late), ("second-late-id", other)):
        api.step(step)
        api.do(f"/process-instances/{instance}/business-id-assignment", {"businessId": second})
        api.post("/process-instances", {"processDefinitionId": "order", "businessId": second})
        api.do(f"/process-instances/{instance}/cancellation", {})
    api.step("")
    api.post(f"/process-instances/{owner}/business-id-assignment", {"businessId": "another"})
    api.do(f"/process-instances/{owner}/cancellation", {})
    api.create("order", businessId=first)
    # The reference 1 hashes to partition 1, and 2 to another.
    retried = [api.create("order", operationReference=2) for _ in range(2)]
    equal(retried[0], retried[1])
    api.find("process-instances", businessId=first)


@scenario()
def signals(api: Api) -> None:
    api.define(process("waiter", catch("wait", SIGNAL), task("after"), flows("start wait after")))
    api.define(process("thrower", node("endEvent", "end", SIGNAL), flows("start end")))
    for _ in range(2):
        api.create("waiter")
    api.do("/signals/broadcast", {"signalName": "go", "variables": {"round": 1}})
    api.create("waiter")
    api.create("thrower")
    api.activate("after", 3)
    api.find("process-instances")


@scenario(exempt=("by-timer", "by-message"))
def starts_on_partition_one(api: Api) -> None:
    """Each start event has to fire once, however many partitions have its definition."""
    starts = {"by-timer": timer("R2/PT1H"), "by-message": message("begin"), "by-signal": SIGNAL}
    for name, start in starts.items():
        api.define(process(name, start=start))
    api.do(f"/timers/{api.one('timers')['timerKey']}/firing", {})
    api.advance(3 * HOUR_MS)
    publish(api, "begin", "")
    api.do("/signals/broadcast", {"signalName": "go"})
    equal(4, len(api.find("process-instances")))
    api.find("message-subscriptions")


@scenario()
def timers(api: Api) -> None:
    reminder = boundary("hourly", "work", timer("R3/PT1H"), False) + node("endEvent", "reminded")
    api.define(
        process("slow", task("work"), reminder, flows("start work"), flows("hourly reminded"))
    )
    instances = [api.create("slow") for _ in range(4)]
    keys = [api.one("timers", processInstanceKey=it)["timerKey"] for it in instances]
    api.do(f"/timers/{keys[0]}", {"dueIn": "PT5H"}, "PATCH")
    api.do(f"/timers/{keys[1]}/firing", {})
    api.fails(404, f"/timers/{keys[1]}/firing")
    api.fails(404, f"/timers/{MISSING_KEY}", {"dueIn": "PT1H"}, "PATCH")
    api.do(f"/process-instances/{instances[2]}/suspension", {})
    api.fails(409, f"/timers/{keys[2]}/firing")
    sweep.sorts_and_filters(api, only(sweep.everything(api, "pending"), "timers"))
    api.do("/clock", {"timestamp": START_MS + 2 * HOUR_MS}, "PUT")
    api.do(f"/process-instances/{instances[2]}/resumption", {})
    api.do_get("/clock")
    api.find("timers")
    api.find("element-instances")
    api.do("/clock/reset", {})
