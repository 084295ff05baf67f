"""The scenarios of the contract suite and of the import suite."""

import admin
import agents
import commands
import data
import documents
import scenario as wait_states
from contract import Contract
from identity import Identity
from servers import HOUR_MS

from support import sweep
from support.api import Api, ImportServer
from support.protos import ROOT
from support.registry import scenario

MODELS = ROOT / "models/compat"


@scenario()
def contract_searches(api: Api) -> None:
    data.deploy(api, MODELS)
    agents.agents(api)
    data.run(api)
    api.do("/messages/publication", {"name": "early", "correlationKey": "a", "timeToLive": HOUR_MS})
    sweep.sorts_and_filters(api, sweep.everything(api, "filled"))
    data.clean(api)
    sweep.missing_keys(api)


@scenario()
def contract_commands(api: Api) -> None:
    data.deploy(api, MODELS)
    for check in (
        data.audited_task,
        commands.cluster_variables,
        commands.decision_deletion,
        commands.instance_changes,
        commands.incident_resolution,
        commands.suspension,
        commands.business_ids,
        commands.secrets,
        commands.events,
        admin.exporting,
    ):
        api.step(check.__name__)
        check(api)
    sweep.everything(api, "end")


@scenario()
def contract_documents(api: Api) -> None:
    for check in documents.CHECKS:
        check(api)
    _, reference = api.upload("/documents", [("file", "a.txt", b"text")])
    link = api.do(documents.path_of(reference, "/links"), {"timeToLive": HOUR_MS})
    data.equal(b"text", api.do_get(link["url"]))


@scenario()
def contract_identity(api: Api) -> None:
    paths = {path.removeprefix("/v2"): item for path, item in api.openapi["paths"].items()}
    contract = Contract(api.openapi | {"paths": paths})
    entities = Identity(api, contract)
    for _, create in entities.creations():
        create()
    ids = {name: values[0] for name, values in entities.ids.items()}
    for path, _ in contract.operations("post"):
        if path.endswith("/search") and sweep.IDENTITY.match(f"/v2{path}"):
            api.do(path.format(**ids), {})
    for _, delete in entities.deletions():
        delete()


@scenario("--variable-history", "*")
def every_wait_state(api: Api) -> None:
    server = ImportServer(api)
    wait_states.populate(server)
    sweep.everything(api, "waiting")
    api.mirror.pages("/v2/exports/instances", {})
    for hours in range(1, 4):
        wait_states.set_clock(server, wait_states.CUT_OVER_MS + hours * HOUR_MS)
    for _ in range(wait_states.ROUNDS_MAX):
        if api.find("process-instances", state="ACTIVE"):
            wait_states.work(server)
    data.equal([], api.find("process-instances", state="ACTIVE"))
    sweep.everything(api, "ended")
