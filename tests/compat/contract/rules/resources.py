"""Deployment, reading and deletion of resources."""

import json
from typing import Any

from data import Server, equal

from . import bpmn
from .decisions import deploy_decision
from .support import Process, cases, eventually, has, new_id, responds, rule, search


def deploy_file(server: Server, suffix: str) -> tuple[str, bytes]:
    """Deploys a form, an RPA script or a generic file, and returns its key and content."""
    content = json.dumps({"id": new_id(), "type": "default", "components": []}).encode()
    (one,) = server.deploy({f"{new_id()}.{suffix}": content})["deployments"]
    return one["form"]["formKey"] if suffix == "form" else one["resource"]["resourceKey"], content


def delete(server: Server, key: str, **options: Any) -> Any:
    """Returns the batch operation."""
    answer = server.do(f"/resources/{key}/deletion", options)
    equal(key, answer["resourceKey"])
    return answer["batchOperation"]


def state_of(process: Process) -> str:
    status, definition = process.server.get(f"/process-definitions/{process.key}")
    return definition["state"] if status == 200 else "DELETED"


@rule
def deployment_is_atomic(server: Server) -> None:
    process_id = new_id()
    files = {"good.bpmn": bpmn.document(process_id, bpmn.tasks("a")), "bad.bpmn": b"<definitions"}
    equal(400, server.upload("/deployments", [("resources", *file) for file in files.items()])[0])
    responds(server, 404, "/process-instances", {"processDefinitionId": process_id})


@rule
def binary_content_is_served_unchanged(server: Server) -> None:
    content = bytes(range(256))
    (one,) = server.deploy({f"{new_id()}.bin": content})["deployments"]
    equal(content, server.do_get(f"/resources/{one['resource']['resourceKey']}/content/binary"))


@rule
def rpa_content_is_json(server: Server) -> None:
    key, content = deploy_file(server, "rpa")
    equal(json.loads(content), server.do_get(f"/resources/{key}/content"))


@rule
def json_content_is_only_for_rpa(server: Server) -> None:
    responds(server, 406, f"/resources/{deploy_file(server, 'txt')[0]}/content", None, "GET")


@rule
def models_and_forms_are_not_read_as_resources(server: Server) -> None:
    graph = deploy_decision(server, new_id(), "1")["decisionRequirementsKey"]
    for key in (Process(server).key, graph, deploy_file(server, "form")[0]):
        for suffix in ("", "/content/binary"):
            responds(server, 404, f"/resources/{key}{suffix}", None, "GET")


@rule
def deleted_process_drains(server: Server) -> None:
    """A repeated deletion changes nothing, and the history stays."""
    process = Process(server, bpmn.tasks("a"))
    instance = process.start()
    for _ in range(2):
        equal(None, delete(server, process.key))
        equal(("DRAINING", "ACTIVE"), (state_of(process), instance.state()))
    process.work()
    eventually("DELETED", lambda: state_of(process))
    equal("COMPLETED", instance.state())


@rule
def history_is_deleted_after_the_drain(server: Server) -> None:
    process = Process(server, bpmn.tasks("a"))
    process.start().do("cancellation")
    process.start()
    equal((None, 2), (delete(server, process.key, deleteHistory=True), len(process.instances())))
    process.work()
    eventually([], process.instances)


@rule
def history_deletion_during_the_drain_is_a_conflict(server: Server) -> None:
    process = Process(server)
    process.start()
    delete(server, process.key)
    responds(server, 409, f"/resources/{process.key}/deletion", {"deleteHistory": True})


@rule
def history_of_a_removed_process_is_deleted_in_a_batch(server: Server) -> None:
    process = Process(server)
    process.start().do("cancellation")
    delete(server, process.key)
    eventually("DELETED", lambda: state_of(process))
    equal(1, len(process.instances()))
    has({"batchOperationType": "DELETE_PROCESS_INSTANCE"}, delete(server, process.key, deleteHistory=True) or {})
    eventually([], process.instances)


@cases({"kept by default": ({}, 1), "deleted in a batch": ({"deleteHistory": True}, 0)})
def decision_history(server: Server, options: Any, remaining: int) -> None:
    by_id = {"decisionDefinitionId": new_id()}
    graph = deploy_decision(server, by_id["decisionDefinitionId"], "1")["decisionRequirementsKey"]
    server.do("/decision-definitions/evaluation", by_id)
    equal(bool(options), delete(server, graph, **options) is not None)
    responds(server, 404, "/decision-definitions/evaluation", by_id)
    eventually(remaining, lambda: len(search(server, "decision-instances", **by_id)))


@cases({"form": ("form",), "generic file": ("txt",)})
def other_resources_have_no_history(server: Server, suffix: str) -> None:
    key, _ = deploy_file(server, suffix)
    equal(None, delete(server, key, deleteHistory=True))
    responds(server, 404, f"/resources/{key}/deletion", {})
