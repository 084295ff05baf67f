"""The e-mail connectors against GreenMail."""

import os
import time
from email import message_from_bytes, policy
from email.message import EmailMessage

import requests
from support import bpmn
from support.expect import DEADLINE, contains, equal, until
from support.greenmail import PASSWORD, Account, GreenMail, Relay
from support.openssl import certificate
from support.process import Process, Workspace
from support.skep import Instance, Skep, command

OUTBOUND = "io.camunda:email:1"
INBOUND = "io.camunda:connector-email-inbound:1"
LOOPBACK = ["127.0.0.1", "localhost=127.0.0.1"]
# Each FETCH takes GreenMail time quadratic in the size of the folder, so it cannot serve thousands.
BACKLOG = int(os.environ.get("MAIL_BACKLOG", "300"))
PROGRESS = 10
STRATEGY = "data.pollingConfig.handlingStrategy"
CATCH = "intermediateCatchEvent"
BINARY = bytes(range(256))


class MailSkep(Skep):
    def deploy(self, *elements: bpmn.Element, **options: object) -> str:
        """Like `skep deploy`, it asks for the status, which starts a listener at once."""
        definition = super().deploy(*elements, **options)
        self.api("GET", f"process-definitions/{definition}/connectors")
        return definition


class MailWorld:
    def __init__(self, workspace: Workspace) -> None:
        self.workspace, self.keys = workspace, workspace.folder()
        for name, issuer in {"ca": None, "other": None, "server": "ca", "private": "other"}.items():
            certificate(self.keys, name, issuer)
        self.greenmail = GreenMail(workspace)
        self.skep = self.server(f"--connectors-ca-file={self.keys / 'ca.pem'}")

    def server(self, *flags: str, durable: bool = False) -> Skep:
        options = {"allow": LOOPBACK, "secrets": {"MAIL": PASSWORD}, "durable": durable}
        return MailSkep(self.workspace, "--partitions=2", *flags, **options)

    def relay(self, upstream: int, tls: str = "", keys: str = "server") -> Relay:
        return Relay(self.workspace, upstream, tls, self.keys / keys)


def settings(protocol: str, account: Account, port: int, encryption: str) -> dict:
    server = {"Host": "localhost", "Port": port, "CryptographicProtocol": encryption}
    login = bpmn.authentication("simple", username=account.address, password="{{secrets.MAIL}}")
    return login | {f"data.{protocol}Config.{protocol}{k}": v for k, v in server.items()}


def send(account: Account, port: int, encryption: str = "NONE", **inputs: object) -> bpmn.Element:
    inputs = {"from": "Skep <skep@mail.test>", "to": account.address, "subject": "Hello"} | inputs
    inputs = settings("smtp", account, port, encryption) | bpmn.prefixed(
        "data.smtpAction", **inputs
    )
    return bpmn.task(OUTBOUND, protocol="smtp", **inputs)


def action(
    account: Account, name: str, port: int = 0, encryption: str = "NONE", **inputs: object
) -> bpmn.Element:
    inputs = bpmn.prefixed("data.imapAction", **inputs) | {"data.imapActionDiscriminator": name}
    inputs |= settings("imap", account, port or account.port, encryption)
    return bpmn.task(OUTBOUND, protocol="imap", **inputs)


def listener(
    account: Account, kind: str = "startEvent", port: int = 0, name: str | None = "", **more: str
) -> bpmn.Element:
    """With `name=None`, it is a none start event."""
    properties = settings("imap", account, port or account.port, "NONE")
    properties |= {
        "inbound.type": INBOUND,
        "data.pollingWaitTime": "PT1S",
        "resultVariable": "mail",
    }
    entries = (bpmn.tag("zeebe:property", name=k, value=v) for k, v in (properties | more).items())
    extensions = bpmn.tag("extensionElements", bpmn.tag("zeebe:properties", *entries))
    if name is None:
        return bpmn.Element(kind, extensions)
    return bpmn.message(bpmn.unique(), kind, extensions)


def mail(subject: str, body: str = "text", file: bytes = b"", **headers: str) -> bytes:
    message = EmailMessage(policy.SMTP)
    defaults = {"From": "Ada <ada@mail.test>", "Message-ID": f"<{subject}@mail.test>"}
    for name, value in (defaults | {"Subject": subject} | headers).items():
        message[name] = value
    message.set_content(body, cte="quoted-printable")
    if file:
        message.add_attachment(file, "application", "pdf", filename="Prüfung.pdf")
    return message.as_bytes()


def count(skep: Skep, definition: str) -> int:
    query = {"filter": {"processDefinitionKey": definition}, "page": {"limit": 1}}
    return skep.api("POST", "process-instances/search", query)["page"]["totalItems"]


def await_count(skep: Skep, definition: str, goal: int) -> None:
    until(f"{goal} instances", lambda: count(skep, definition) >= goal)


def accepts(skep: Skep, message: dict) -> bool:
    return requests.post(f"{skep.url}/v2/messages/publication", json=message, timeout=DEADLINE).ok


def all_read(account: Account, left: int = 0) -> None:
    until("the mails to be read", lambda: account.count("UNSEEN") == left)


def started(skep: Skep, definition: str) -> Instance:
    return until("an instance", lambda: skep.instances(definition))[0]


def status(skep: Skep, definition: str) -> str:
    (item,) = skep.api("GET", f"process-definitions/{definition}/connectors")["items"]
    return "served" if item["isServed"] else item["advice"]


def await_status(skep: Skep, definition: str, part: str) -> None:
    try:
        until(f"the status {part!r}", lambda: part in status(skep, definition))
    except TimeoutError:
        contains(status(skep, definition), part)


def check_a_backlog_is_listed_and_delivered(world: MailWorld) -> None:
    account = world.greenmail.account()
    account.add(*(b"Subject: %d\r\n\r\ntext\r\n" % at for at in range(BACKLOG)))
    with world.server() as skep:
        newest = action(account, "listEmailsImap", maxToBeRead=1, sortOrder="DESC")
        equal([it["subject"] for it in skep.run(newest).result()], [str(BACKLOG - 1)])
        definition = skep.deploy(listener(account))
        # The deadline is for progress, so that it does not depend on the size.
        for goal in range(0, BACKLOG, PROGRESS):
            await_count(skep, definition, min(goal + PROGRESS, BACKLOG))
        all_read(account)
        equal(count(skep, definition), BACKLOG)


def check_a_crash_before_the_mark_and_a_long_outage_repeat_nothing(world: MailWorld) -> None:
    """For a message start event, a none start event, and an instance that waits twice."""
    accounts = [world.greenmail.account() for _ in range(3)]
    relays = [world.relay(world.greenmail.imap) for _ in accounts]
    for account, relay in zip(accounts, relays, strict=True):
        relay.cut_at(b"UID STORE")
        account.add(mail("once", file=BINARY))
    with world.server("--virtual-time", durable=True) as skep:
        starts = [
            skep.deploy(listener(accounts[at], port=relays[at].port, name=name))
            for at, name in enumerate(["", None])
        ]
        first = listener(accounts[2], CATCH, relays[2].port, correlationKeyExpression="=subject")
        second = bpmn.Element(first.kind, first.content)
        waiting = skep.create(skep.deploy(first, second), key="once")
        for relay in relays:
            relay.await_cut()
        # It expires after those of the mails, on the partition of the waiting instance's key.
        marker = {"name": "marker", "correlationKey": "once", "messageId": "1"}
        skep.api("POST", "messages/publication", marker | {"timeToLive": 2 * 3600 * 1000})
        skep.api("PUT", "clock", {"timestamp": int(time.time() + 24 * 3600) * 1000})
        until("the expiry of the messages", lambda: accepts(skep, marker))
        skep.process.crash()
        for account, relay in zip(accounts, relays, strict=True):
            equal(account.count("UNSEEN"), 1)
            relay.cut_at(b"")
        skep.start()
        for account in accounts:
            all_read(account)
        for definition in starts:
            (instance,) = skep.instances(definition)
            equal(skep.download(instance.completed()["mail"]["attachments"][0]), BINARY)
        equal(len(waiting.search("correlated-message-subscriptions")), 1)


def check_a_mail_stays_unread_until_an_instance_takes_it(world: MailWorld) -> None:
    account, skep = world.greenmail.account(), world.skep
    definition = skep.deploy(listener(account, CATCH, correlationKeyExpression="=subject"))
    account.add(mail("early"), mail("awaited"))
    skep.create(definition, key="awaited").completed()
    all_read(account, left=1)
    equal(account.count("UNSEEN SUBJECT early"), 1)
    equal(skep.create(definition, key="early").completed()["mail"]["subject"], "early")
    all_read(account)


def check_a_listener_is_served_only_after_its_login(world: MailWorld) -> None:
    relay, skep = world.relay(world.greenmail.imap), world.skep
    relay.cut_at(b"LOGIN")
    definition = skep.deploy(listener(world.greenmail.account(), port=relay.port))
    contains(status(skep, definition), "has not checked its mailbox yet")
    await_status(skep, skep.deploy(listener(world.greenmail.account())), "served")


def check_three_runtimes_start_one_instance_for_each_mail(world: MailWorld) -> None:
    accounts = {name: world.greenmail.account() for name in ["", None]}
    with Skep(world.workspace, "--partitions=2") as skep:
        definitions = {k: skep.deploy(listener(it, name=k)) for k, it in accounts.items()}
        for account in accounts.values():
            account.add(*(mail(str(at), file=BINARY) for at in range(30)))
        flags = [f"--connectors-allow={','.join(LOOPBACK)}", "--listen=127.0.0.1:0"]
        line = command("connectors", f"--rest-address={skep.url}", *flags)
        runtimes = [Process(world.workspace, line, {"SECRET_MAIL": PASSWORD}) for _ in range(3)]
        for account in accounts.values():
            all_read(account)
        for definition in definitions.values():
            await_status(skep, definition, "served")
        for runtime in runtimes:
            runtime.stop()
        equal([count(skep, it) for it in definitions.values()], [30, 30])


def check_sends_with_attachments_and_blind_copies(world: MailWorld) -> None:
    account, blind = world.greenmail.account(), world.greenmail.account()
    inline = {"camunda.document.type": "inline", "content": "a\nb", "name": "ü.txt"}
    element = send(
        account,
        world.greenmail.smtp,
        bcc=[blind.address],
        subject="Grüße",
        contentType="MULTIPART",
        body=".\nü",
        htmlBody="<p>ü</p>",
        headers='={"In-Reply-To": "<1@mail.test>", "X-Note": note}',
        attachments="=files",
    )
    files = [world.skep.upload("a.bin", BINARY), inline]
    result = world.skep.run(element, files=files, note="a\r\nCc: x@mail.test").result()
    (source,) = account.sources()
    sent = message_from_bytes(source, policy=policy.default)
    equal(result, {"subject": "Grüße", "sent": True, "messageId": sent["Message-ID"]})
    equal([sent[it] for it in ["Subject", "In-Reply-To"]], ["Grüße", "<1@mail.test>"])
    equal([sent["Cc"], sent["Bcc"], blind.count()], [None, None, 1])
    equal(sent.get_body(["plain"]).get_content().split(), [".", "ü"])
    attachments = {it.get_filename(): it.get_content() for it in sent.iter_attachments()}
    equal(attachments, {"a.bin": BINARY, "ü.txt": b"a\nb"})


def check_tls_is_verified_and_never_downgraded(world: MailWorld) -> None:
    account, skep, smtp = world.greenmail.account(), world.skep, world.greenmail.smtp
    for tls, encryption in [("smtp", "TLS"), ("implicit", "SSL")]:
        skep.run(send(account, world.relay(smtp, tls).port, encryption)).completed()
    untrusted = world.relay(smtp, "smtp", "private").port
    contains(skep.run(send(account, untrusted, "TLS")).incident(), "--connectors-ca-file")
    refusing = world.relay(smtp, "refuse").port
    contains(skep.run(send(account, refusing, "TLS")).incident(), "STARTTLS")
    for tls, encryption in [("imap", "STARTTLS"), ("implicit", "TLS")]:
        port = world.relay(account.port, tls).port
        equal(len(skep.run(action(account, "listEmailsImap", port, encryption)).result()), 2)
    plain = action(account, "listEmailsImap", world.relay(account.port, "refuse").port, "STARTTLS")
    contains(skep.run(plain).incident(), "STARTTLS")


def check_failures_name_their_cause(world: MailWorld) -> None:
    skep, nobody = world.skep, Account(world.greenmail.imap, "nobody@mail.test")
    equal(skep.run(send(nobody, world.greenmail.smtp)).error()["code"], "535")
    equal(skep.run(send(nobody, world.workspace.port())).error()["code"], "408")
    contains(skep.run(bpmn.task(OUTBOUND, protocol="pop3")).incident(), "POP3")
    await_status(skep, skep.deploy(listener(nobody)), "refused LOGIN")
    copied = send(nobody, world.greenmail.smtp, copy="a@mail.test")
    contains(skep.run(copied).incident(), "'data.smtpAction.copy' is not supported")
    misspelled = listener(nobody, activationConditon="=false")
    await_status(skep, skep.deploy(misspelled), "the most similar is activationCondition")


def check_mailbox_actions(world: MailWorld) -> None:
    account = world.greenmail.account()
    account.add(mail("big", "Grüße " * 50, BINARY), mail("small"), mail("other", "urgent text"))

    def result(name: str, **inputs: object) -> object:
        return world.skep.run(action(account, name, **inputs)).result()

    (largest,) = result("listEmailsImap", maxToBeRead=1, sortField="SIZE", sortOrder="DESC")
    equal([largest["messageId"], largest["fromAddress"]], ["<big@mail.test>", "ada@mail.test"])
    either = [{"field": "SUBJECT", "value": "small"}, {"field": "BODY", "value": "urgent"}]
    both = [{"field": "FROM", "value": "ada@mail.test"}, {"operator": "OR", "criteria": either}]
    found = result("searchEmailsImap", criteria={"operator": "AND", "criteria": both})
    equal([it["subject"] for it in found], ["small", "other"])
    read = result("readEmailImap", messageId="<big@mail.test>")
    equal(read["plainTextBody"].split(), ["Grüße"] * 50)
    equal(read["attachments"][0]["metadata"]["fileName"], "Prüfung.pdf")
    equal(world.skep.download(read["attachments"][0]), BINARY)
    equal(account.count("UNSEEN"), 3)
    for _ in range(2):
        moved = result("moveEmailImap", messageId="small@mail.test", toFolder="Done/2030")
        equal(moved, {"messageId": "small@mail.test", "from": "INBOX", "to": "Done/2030"})
    equal(account.count(folder="Done.2030"), 1)
    deleted = [result("deleteEmailImap", messageId="<other@mail.test>") for _ in range(2)]
    equal([[it["deleted"] for it in deleted], account.count()], [[True, False], 1])
    missing = action(account, "readEmailImap", messageId="<other@mail.test>")
    equal(world.skep.run(missing).error()["code"], "EMAIL_NOT_FOUND")


def check_a_reply_reaches_the_instance_that_its_mail_started(world: MailWorld) -> None:
    account, skep = world.greenmail.account(), world.skep
    replies = 'headers[key = "In-Reply-To"]'
    start = listener(
        account, activationCondition=f"=is empty({replies})", resultExpression="={key: messageId}"
    )
    catch = {
        "activationCondition": f"=not(is empty({replies}))",
        "correlationKeyExpression": f"={replies}[1].value",
        "resultVariable": "reply",
    }
    definition = skep.deploy(start, listener(account, CATCH, **catch))
    account.add(mail("question"))
    instance = started(skep, definition)
    account.add(mail("answer", "yes", **{"In-Reply-To": "<question@mail.test>"}))
    variables = instance.completed()
    equal([variables[it]["subject"] for it in ["mail", "reply"]], ["question", "answer"])
    all_read(account)
    equal(count(skep, definition), 1)


def check_a_boundary_event_of_an_older_version_still_listens(world: MailWorld) -> None:
    account, skep, process_id = world.greenmail.account(), world.skep, bpmn.unique()
    boundary = listener(account, "boundaryEvent", correlationKeyExpression="=subject")
    instance = skep.create(skep.deploy(bpmn.USER_TASK, boundary, process_id=process_id), key="stop")
    skep.deploy(bpmn.USER_TASK, process_id=process_id)
    account.add(mail("unrelated"), mail("stop"))
    equal(instance.completed()["mail"]["subject"], "stop")
    all_read(account, left=1)


def check_mails_are_moved_or_deleted(world: MailWorld) -> None:
    moving, deleting = world.greenmail.account(), world.greenmail.account()
    move = {STRATEGY: "MOVE", "data.pollingConfig.targetFolder": "Erledigt/März"}
    delete = {STRATEGY: "DELETE", "data.pollingConfigDiscriminator": "allPollingConfig"}
    definitions = [
        world.skep.deploy(listener(it, **more)) for it, more in [(moving, move), (deleting, delete)]
    ]
    for account in [moving, deleting]:
        account.add(mail("one"), mail("two"))
    until("empty folders", lambda: moving.count() + deleting.count() == 0)
    equal(moving.count(folder="Erledigt.M&AOQ-rz"), 2)
    equal([count(world.skep, it) for it in definitions], [2, 2])


def check_a_mail_too_large_for_variables_stays_and_is_reported(world: MailWorld) -> None:
    account, skep = world.greenmail.account(), world.skep
    damaged = b"Subject: odd\r\nContent-Type: text/plain; charset=x-unknown\r\n\r\nK\xf6ln\r\n"
    account.add(b"Subject: huge\r\n\r\n" + (b"x" * 998 + b"\r\n") * 6_000, damaged)
    definition = skep.deploy(listener(account))
    odd = started(skep, definition).completed()["mail"]
    equal(odd["plainTextBody"].strip(), "Köln")
    contains(skep.download(odd["attachments"][0]), b"K\xf6ln")
    await_status(skep, definition, "cannot deliver the mail with UID 1")
    all_read(account, left=1)


def check_a_null_is_not_sent_as_an_empty_mail(world: MailWorld) -> None:
    account, port = world.greenmail.account(), world.workspace.port()
    for name in ["subject", "body", "attachments"]:
        instance = world.skep.run(send(account, port, **{name: "=missing"}))
        contains(instance.incident(), f"'data.smtpAction.{name}' is null")


def check_a_reusable_credential_has_the_server_and_the_login(world: MailWorld) -> None:
    skep, account, name = world.skep, world.greenmail.account(), bpmn.unique()
    value = {"username": account.address, "password": PASSWORD, "imapHost": "localhost"}
    value |= {"imapPort": account.port, "imapCryptographicProtocol": "NONE"}
    skep.api("POST", "cluster-variables/global", {"name": name, "value": value})
    inputs = {"protocol": "imap", "data.imapActionDiscriminator": "listEmailsImap"}

    def run(source: str) -> Instance:
        return skep.run(bpmn.task(OUTBOUND, emailAccountConfiguration=source, **inputs))

    equal(run(f"=camunda.vars.env.{name}").result(), [])
    contains(run("=camunda.vars.env.absent").incident(), "'emailAccountConfiguration' is null")
    unmapped = skep.run(bpmn.task(OUTBOUND, **inputs), emailAccountConfiguration=value)
    contains(unmapped.incident(), "imapHost is missing")


def check_a_listener_follows_its_reusable_credential(world: MailWorld) -> None:
    secrets, name = world.workspace.folder(), bpmn.unique()
    (secrets / "MAILBOX").write_text(PASSWORD)
    first, second = world.greenmail.account(), world.greenmail.account()
    value = {"password": "camunda.secrets.MAILBOX", "imapHost": "localhost"}
    value |= {"imapPort": first.port, "imapCryptographicProtocol": "NONE"}
    with world.server(f"--secrets-dir={secrets}") as skep:

        def deploy(variable: str, kind: str | None) -> str:
            body = {"name": variable, "kind": kind, "value": value | {"username": first.address}}
            if kind:
                skep.api("POST", "cluster-variables/global", body)
            source = f"=camunda.vars.env.{variable}"
            return skep.deploy(listener(second, emailAccountConfiguration=source))

        await_status(skep, deploy("absent", None), "finds no credential")
        await_status(skep, deploy("plain", "JSON"), "refused LOGIN")
        definition = deploy(name, "SECRET_REFERENCE")
        for account in [first, second]:
            changed = {"value": value | {"username": account.address}}
            skep.api("PUT", f"cluster-variables/global/{name}", changed)
            account.add(mail("hello"))
            all_read(account)
        equal(len(skep.instances(definition)), 2)


def check_several_senders_and_a_server_without_a_login(world: MailWorld) -> None:
    account = world.greenmail.account()
    inputs = {"from": "a@mail.test, b@mail.test", "cc": [account.address], "htmlBody": "<p>"}
    element = send(account, world.greenmail.smtp, to="nobody@mail.test", **inputs)
    element.content = element.content.replace('source="simple"', 'source="noAuth"')
    world.skep.run(element).completed()
    sent = message_from_bytes(account.sources()[0], policy=policy.default)
    equal([sent["From"], sent.get_content_type()], [inputs["from"], "text/html"])
