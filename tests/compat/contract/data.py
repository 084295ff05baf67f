"""Something of everything that can be searched for."""

import base64
import json
import time
import urllib.error
import urllib.request
import uuid
from pathlib import Path
from typing import Any

from traffic import Traffic

# How long anything may take: generous, because the machine may be busy.
PATIENCE_S = 60

Answer = tuple[int, Any]

# The name, file name and content of a part of a multipart body.
Part = tuple[str, str, bytes]


def equal(expected: Any, actual: Any) -> None:
    assert expected == actual, f"expected {expected!r}, got {actual!r}"


class Server:
    """The REST API."""

    # The correlation key of messages that start an instance. It selects the instance's partition.
    start_key = ""

    def __init__(self, address: str, traffic: Traffic, credentials: str | None = None) -> None:
        """`credentials` are `USERNAME:PASSWORD`."""
        self.origin = f"http://{address}"
        self.traffic = traffic
        self.headers: dict[str, str] = {}
        if credentials:
            self.headers["Authorization"] = f"Basic {base64.b64encode(credentials.encode()).decode()}"

    def unique(self) -> str:
        """A new business id or correlation key. Its hash selects a partition."""
        return uuid.uuid4().hex

    def send(self, method: str, path: str, body: bytes | None, kind: str) -> Answer:
        url = self.origin + (path if path.startswith("/cluster/v2/") else f"/v2{path}")
        request = urllib.request.Request(url, method=method, data=body, headers=self.headers)
        request.add_header("Content-Type", kind)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
                status, content = answer.status, answer.read()
                kind = answer.headers.get_content_type()
        except urllib.error.HTTPError as error:
            status, content, kind = error.code, error.read(), "application/json"
        parsed = json.loads(content) if content and kind == "application/json" else content
        self.traffic.record(method, path, body, status, parsed)
        return status, parsed

    def get(self, path: str) -> Answer:
        return self.send("GET", path, None, "application/json")

    def post(self, path: str, body: Any) -> Answer:
        return self.send("POST", path, json.dumps(body).encode(), "application/json")

    def do(self, path: str, body: Any, method: str = "POST") -> Any:
        """Something that has to succeed."""
        status, answer = self.send(method, path, json.dumps(body).encode(), "application/json")
        assert status < 300, f"{path} answered {status}: {answer}"
        return answer

    def do_get(self, path: str) -> Any:
        status, answer = self.get(path)
        assert status == 200, f"{path} answered {status}: {answer}"
        return answer

    def upload(self, path: str, parts: list[Part]) -> Answer:
        boundary = uuid.uuid4().hex
        body = b""
        for name, file_name, content in parts:
            head = f'--{boundary}\r\nContent-Disposition: form-data; name="{name}"; filename="{file_name}"\r\n\r\n'
            body += head.encode() + content + b"\r\n"
        body += f"--{boundary}--\r\n".encode()
        return self.send("POST", path, body, f"multipart/form-data; boundary={boundary}")

    def deploy(self, files: dict[str, bytes]) -> Any:
        status, answer = self.upload("/deployments", [("resources", *file) for file in files.items()])
        assert status == 200, f"the deployment answered {status}: {answer}"
        return answer

    def items(self, path: str, search: Any) -> list[Any]:
        return self.do(path, search)["items"]


def deploy(server: Server, models: Path) -> None:
    own = Path(__file__).parent / "contract.bpmn"
    files = {name: (models / name).read_bytes() for name in ("task.bpmn", "decision.bpmn", "decision.dmn")}
    files["contract.bpmn"] = own.read_bytes()
    files["ask.form"] = json.dumps({"id": "contract-ask", "type": "default", "components": []}).encode()
    files["robot.rpa"] = json.dumps({"id": "contract-robot", "script": "x"}).encode()
    files["notes.txt"] = b"a note"
    server.deploy(files)
    # A second version, so that not everything is the latest.
    server.deploy({"contract.bpmn": own.read_bytes().replace(b'name="Contract"', b'name="Contract, renewed"')})


def run(server: Server) -> None:
    # A server may be used twice.
    own = server.unique()
    instances = []
    for total in range(4):
        variables = {"total": total, "orderId": f"{own}-{total}", "jobType": own, "long": "x" * 9_000}
        creation = {"processDefinitionId": "contract", "variables": variables, "tags": [f"tag{total % 2}"]}
        if total % 2:
            creation["businessId"] = server.unique()
        instances.append(server.do("/process-instances", creation)["processInstanceKey"])
    work_jobs(server, f"{own}-work")
    decide_tasks(server, instances)
    server.do("/messages/publication", {"name": "contract-paid", "correlationKey": f"{own}-1", "timeToLive": 0})
    server.do("/messages/publication", {"name": "contract-begin", "correlationKey": server.start_key, "timeToLive": 0})
    decision = {"decisionDefinitionId": "compat-fee", "variables": {"age": 30, "total": 50}}
    server.do("/decision-definitions/evaluation", decision)
    server.do("/decision-definitions/evaluation", {"decisionDefinitionId": "compat-fee", "variables": {}})
    server.do(f"/process-instances/{instances[3]}/suspension", {})
    cancel(server, [instances[2], instances[2][:-3] + "999"])
    for event in ("creating", "canceling"):
        listener = {"id": f"{own}-{event}", "type": own, "eventTypes": [event], "priority": len(event)}
        server.do("/global-task-listeners", listener)
        path = f"/global-task-listeners/{listener.pop('id')}"
        equal(server.do(path, listener | {"retries": 5}, "PUT"), server.do_get(path))
    for number, value in enumerate(({"limit": 1}, "text", 2.5, [True], "x" * 9_000)):
        scope = "tenants/%3Cdefault%3E" if number % 2 else "global"
        metadata = {"number": number, "text": f"label {number}"} if number else {}
        variable = {"name": f"{own}-{number // 2}", "value": value, "metadata": metadata}
        server.do(f"/cluster-variables/{scope}", variable)


def work_jobs(server: Server, job_type: str) -> None:
    wanted = {"type": job_type, "worker": "contract", "timeout": 3_600_000, "maxJobsToActivate": 4}
    jobs = server.do("/jobs/activation", wanted)["jobs"]
    assert len(jobs) == 4, f"there are 4 jobs, but {len(jobs)} were activated"
    server.do(f"/jobs/{jobs[0]['jobKey']}/completion", {"variables": {"done": True}})
    for job in jobs[1:3]:
        server.do(f"/jobs/{job['jobKey']}/failure", {"retries": 0, "errorMessage": "No money left"})
    incidents = server.items("/incidents/search", {"filter": {"errorType": "JOB_NO_RETRIES", "state": "ACTIVE"}})
    key = next(it["incidentKey"] for it in incidents if it["jobKey"] == jobs[1]["jobKey"])
    server.do(f"/jobs/{jobs[1]['jobKey']}", {"changeset": {"retries": 1}}, "PATCH")
    server.do(f"/incidents/{key}/resolution", {})


def decide_tasks(server: Server, instances: list[str]) -> None:
    tasks = server.items("/user-tasks/search", {"filter": {"processInstanceKey": {"$in": instances}}})
    assert len(tasks) == 4, f"there are 4 user tasks, but {len(tasks)} were found"
    server.do(f"/user-tasks/{tasks[0]['userTaskKey']}/assignment", {"assignee": "ada"})
    server.do(f"/user-tasks/{tasks[0]['userTaskKey']}/completion", {"variables": {"agreed": True}})
    server.do(f"/user-tasks/{tasks[1]['userTaskKey']}/assignment", {"assignee": "grace"})


def audited_task(server: Server) -> str:
    """The key of a user task with an audit log entry of each kind, and one of a rejected command."""
    variables = {"total": 1, "orderId": "audited", "jobType": "audited"}
    instance = server.do("/process-instances", {"processDefinitionId": "contract", "variables": variables})
    (task,) = server.items("/user-tasks/search", {"filter": {"processInstanceKey": instance["processInstanceKey"]}})
    path = f"/user-tasks/{task['userTaskKey']}"
    server.do(f"{path}/assignment", {"assignee": "ada"})
    status, _ = server.post(f"{path}/assignment", {"assignee": "grace", "allowOverride": False})
    assert status == 409, f"a claim of an assigned task answered {status}"
    server.do(f"{path}/assignee", {}, "DELETE")
    server.do(path, {"changeset": {"priority": 70}}, "PATCH")
    server.do(f"{path}/completion", {})
    return str(task["userTaskKey"])


def cancel(server: Server, keys: list[str]) -> None:
    """Cancels instances together; one of them is not there."""
    finish(server, "/process-instances/cancellation", {"filter": {"processInstanceKey": {"$in": keys}}})


def finish(server: Server, path: str, body: Any) -> Any:
    """Creates a batch operation, and returns it when it has ended."""
    created = server.do(path, body)
    end = time.monotonic() + PATIENCE_S
    while (batch := server.do_get(f"/batch-operations/{created['batchOperationKey']}"))["endDate"] is None:
        assert time.monotonic() < end, "the batch operation does not end"
        time.sleep(0.05)
    return batch


def clean(server: Server) -> None:
    """Nobody answers the listeners: tasks that come later must not wait for them."""
    for listener in server.items("/global-task-listeners/search", {}):
        server.send("DELETE", f"/global-task-listeners/{listener['id']}", None, "application/json")
