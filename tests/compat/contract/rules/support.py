"""Declaration of rules, assertions, and handles of processes and instances."""

import json
import time
import uuid
from collections.abc import Callable
from functools import partial
from types import ModuleType
from typing import Any

from data import PATIENCE_S, Server, equal

from . import bpmn

Rule = tuple[str, Callable[[Server], None]]

# A key of partition 1 that no entity has.
MISSING_KEY = str(2**51 + 10**14)

HOUR_MS = 3_600_000


def cases(table: dict[str, tuple[Any, ...]]) -> Callable[[Any], Any]:
    """Declares one rule per row. The function gets the server and the row."""

    def declare(function: Any) -> Any:
        function.cases = table
        return function

    return declare


rule = cases({"": ()})


def rules_of(*modules: ModuleType) -> list[Rule]:
    found: list[Rule] = []
    for module in modules:
        for name, function in vars(module).items():
            for case, row in getattr(function, "cases", {}).items():
                title = f"{module.__name__.rpartition('.')[2]}: {name}".replace("_", " ")
                found.append((f"{title} ({case})" if case else title, partial(run_case, function, row)))
    return found


def run_case(function: Callable[..., None], row: tuple[Any, ...], server: Server) -> None:
    function(server, *row)


def new_id() -> str:
    """Valid as any id, tag or FEEL name."""
    return f"r{uuid.uuid4().hex[:20]}"


def request(server: Server, method: str, path: str, body: Any = None) -> tuple[int, Any]:
    return server.send(method, path, None if body is None else json.dumps(body).encode(), "application/json")


def responds(server: Server, status: int, path: str, body: Any = None, method: str = "POST") -> Any:
    actual, answer = request(server, method, path, body)
    assert actual == status, f"expected {status}, got {actual} {answer} for {method} {path} {json.dumps(body)}"
    return answer


def rejects(server: Server, path: str, body: Any, method: str = "POST") -> None:
    """For a rejection whose status the contract does not state."""
    status, answer = request(server, method, path, body)
    assert status in (400, 404, 409), f"got {status} {answer} for {method} {path} {json.dumps(body)}"


def has(expected: dict[str, Any], actual: dict[str, Any]) -> None:
    equal(expected, {name: actual[name] for name in expected})


def eventually(expected: Any, read: Callable[[], Any]) -> None:
    end = time.monotonic() + PATIENCE_S
    while (actual := read()) != expected and time.monotonic() < end:
        time.sleep(0.05)
    equal(expected, actual)


def search(server: Server, entity: str, **conditions: Any) -> list[Any]:
    return server.items(f"/{entity}/search", {"filter": conditions})


class Process:
    """A deployed process with an id of its own."""

    def __init__(self, server: Server, body: str = bpmn.tasks("a", "b"), tag: str = "") -> None:
        self.server = server
        self.id = new_id()
        self.keys: list[str] = []
        self.key = self.deploy(body, tag)

    def deploy(self, body: str = bpmn.tasks("a", "b"), tag: str = "") -> str:
        """Returns the key of the new version."""
        deployed = self.server.deploy({f"{self.id}.bpmn": bpmn.document(self.id, body, tag, len(self.keys))})
        self.keys.append(deployed["deployments"][0]["processDefinition"]["processDefinitionKey"])
        return self.keys[-1]

    def start(self, **creation: Any) -> Instance:
        """Starts the first version."""
        created = self.server.do("/process-instances", {"processDefinitionKey": self.key} | creation)
        return Instance(self, created["processInstanceKey"])

    def instances(self) -> list[Instance]:
        rows = search(self.server, "process-instances", processDefinitionId=self.id)
        return [Instance(self, row["processInstanceKey"]) for row in rows]

    def jobs(self, element: str = "a", **activation: Any) -> list[Any]:
        """Activates jobs without long polling."""
        wanted = {"type": f"{self.id}-{element}", "timeout": HOUR_MS, "maxJobsToActivate": 10, "requestTimeout": -1}
        return self.server.do("/jobs/activation", wanted | activation)["jobs"]

    def job(self, element: str = "a", **activation: Any) -> Any:
        """Waits for one job."""
        wanted = {"maxJobsToActivate": 1, "requestTimeout": PATIENCE_S * 500}
        jobs = self.jobs(element, **wanted | activation)
        assert len(jobs) == 1, f"{len(jobs)} jobs of {element} were activated"
        return jobs[0]

    def work(self, element: str = "a", verb: str = "completion", **body: Any) -> Any:
        """Activates one job and sends a command for it."""
        job = self.job(element)
        self.server.do(f"/jobs/{job['jobKey']}/{verb}", body)
        return job


class Instance:
    """A process instance."""

    def __init__(self, process: Process, key: str) -> None:
        self.process = process
        self.server = process.server
        self.key = key
        self.path = f"/process-instances/{key}"

    def do(self, verb: str, **body: Any) -> Any:
        return self.server.do(f"{self.path}/{verb}", body)

    def read(self) -> Any:
        return self.server.do_get(self.path)

    def state(self) -> str:
        return self.read()["state"]

    def rows(self, entity: str, **conditions: Any) -> list[Any]:
        return search(self.server, entity, processInstanceKey=self.key, **conditions)

    def active(self) -> list[str]:
        """The sorted ids of the active elements."""
        return sorted(row["elementId"] for row in self.rows("element-instances", state="ACTIVE"))

    def elements(self, element: str, **conditions: Any) -> list[str]:
        """The keys of the active instances of an element, oldest first."""
        rows = self.rows("element-instances", state="ACTIVE", elementId=element, **conditions)
        return sorted((row["elementInstanceKey"] for row in rows), key=int)

    def variables(self, scope: str = "") -> dict[str, Any]:
        """The variables of one scope, by default the root."""
        return {row["name"]: json.loads(row["value"]) for row in self.rows("variables", scopeKey=scope or self.key)}

    def incidents(self) -> list[Any]:
        return self.rows("incidents", state="ACTIVE")


def family(server: Server, **creation: Any) -> tuple[Instance, Instance]:
    """An instance, and the instance that it has called."""
    called = Process(server)
    parent = Process(server, bpmn.chain(bpmn.START, bpmn.call("call", called.id))).start(**creation)
    (child,) = called.instances()
    return parent, child
