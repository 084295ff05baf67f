"""examples/agent, unmodified, from a mail to its reply, with kill -9 at each step."""

import runpy
import smtplib
from collections import Counter
from collections.abc import Callable
from email import message_from_bytes, policy

import requests
from support.expect import DEADLINE, contains, equal
from support.greenmail import PASSWORD, Account, Relay
from support.httpbin_server import Httpbin, Route
from support.process import REPOSITORY
from support.skep import Skep

from .agent import history
from .email import MailWorld, all_read, mail
from .example import only_instance

EXAMPLE = REPOSITORY / "examples/agent"
TOOLS = ["find_order", "ask_colleague", "open_ticket"]


def server(world: MailWorld, api: Httpbin, shop: Account, imap: Relay, smtp: Relay) -> Skep:
    secrets = {"MAIL_USER": shop.address, "MAIL_PASSWORD": PASSWORD, "MAIL_ENCRYPTION": "NONE"}
    for name, relay in {"IMAP": imap, "SMTP": smtp}.items():
        secrets |= {f"{name}_HOST": "127.0.0.1", f"{name}_PORT": str(relay.port)}
    secrets["LLM_API_KEY"] = "llm-api-key"
    allow = [api, *(f"127.0.0.1:{it.port}" for it in [imap, smtp])]
    skep = Skep(world.workspace, allow=allow, secrets=secrets, durable=True)
    variables = {"apiUrl": api.url, "llm": {"url": f"{api.url}/v1", "model": "scripted"}}
    for name, value in variables.items():
        skep.api("POST", "cluster-variables/global", {"name": name, "value": value})
    skep.cli("deploy", EXAMPLE)
    return skep


def crash_in_job(skep: Skep, job_type: str, while_down: Callable[[], None] = lambda: None) -> None:
    """Ends the lease of the running job after the restart, instead of waiting for that."""
    jobs = (it for it in skep.search("jobs") if it["state"] != "COMPLETED")
    (job,) = (it for it in jobs if job_type in it["type"])
    skep.process.crash()
    while_down()
    skep.start()
    # The lease may have ended already.
    if skep.search("jobs", jobKey=job["jobKey"])[0]["state"] == "CREATED":
        changes = {"changeset": {"timeout": 1}}
        requests.patch(f"{skep.url}/v2/jobs/{job['jobKey']}", json=changes, timeout=DEADLINE)


def crash_in_call(
    skep: Skep, route: Route, job_type: str, while_down: Callable[[], None] = lambda: None
) -> None:
    """Kills the server during the next request, and responds to its repetition."""
    answered = len(route.requests) // 2 * 2
    route.received(answered + 1)
    crash_in_job(skep, job_type, while_down)
    route.received(answered + 2)
    route.release_waiting()


def check_a_mail_is_answered(world: MailWorld) -> None:
    shop, customer, api = world.greenmail.account(), world.greenmail.account(), Httpbin()
    imap, smtp = world.relay(world.greenmail.imap), world.relay(world.greenmail.smtp)
    stand_in = runpy.run_path(str(EXAMPLE / "stand_in.py"))["application"]
    model, orders, tickets = (
        api.route(stand_in, held=True, path=it)
        for it in ["/v1/chat/completions", "/orders", "/tickets"]
    )
    imap.cut_at(b"BODY.PEEK[]")
    smtp.cut_at(b"DATA")
    with server(world, api, shop, imap, smtp) as skep:
        source = mail("Broken", "Order A-1 arrived broken", From=customer.address)
        with smtplib.SMTP("127.0.0.1", world.greenmail.smtp, "localhost", DEADLINE) as client:
            client.sendmail(customer.address, shop.address, source)

        # During the download.
        imap.await_cut()
        skep.process.crash()
        imap.cut_at(b"UID STORE")
        skep.start()

        # Between the commit and the mark, which is also during the first model call.
        def let_the_mark_pass() -> None:
            equal(shop.count("UNSEEN"), 1)
            imap.cut_at(b"")

        imap.await_cut()
        crash_in_call(skep, model, "aiagent", let_the_mark_pass)
        all_read(shop)
        instance = only_instance(skep)
        crash_in_call(skep, orders, "http-json")
        crash_in_call(skep, model, "aiagent")

        task = instance.first("user-tasks", state="CREATED")["userTaskKey"]
        skep.crash_and_restart()
        equal(instance.variables()["question"], "Refund or replace the teapot of A-1?")
        skep.api("POST", f"user-tasks/{task}/completion", {"variables": {"answer": "Replace it"}})

        crash_in_call(skep, model, "aiagent")
        crash_in_call(skep, tickets, "http-json")
        crash_in_call(skep, model, "aiagent")
        smtp.await_cut()
        crash_in_job(skep, "email", lambda: smtp.cut_at(b""))
        instance.completed()
        skep.crash_and_restart()

        (reply,) = (message_from_bytes(it, policy=policy.default) for it in customer.sources())
        equal([reply["Subject"], reply["In-Reply-To"]], ["Re: Broken", "<Broken@mail.test>"])
        contains(reply.get_content(), "We will replace A-1")
        ran = Counter(it["elementId"] for it in only_instance(skep).search("element-instances"))
        equal([ran[it] for it in TOOLS], [1, 1, 1])
        equal([len(it.requests) for it in [model, orders, tickets]], [8, 2, 2])
        equal(len({it.headers["Idempotency-Key"] for it in tickets.requests}), 1)
        equal(tickets.requests[-1].json, {"customer": customer.address, "action": "replace"})
        messages = model.requests[-1].json["messages"]
        equal([it["role"] for it in messages], ["system", "user", *["assistant", "tool"] * 3])
        roles = ["CONFIGURATION", "USER", *["ASSISTANT", "TOOL_RESULT"] * 3, "ASSISTANT"]
        equal([it["role"] for it in history(instance)[1]], roles)
