"""Skep as an `Engine`, through its REST API.

It needs `--virtual-time` and one partition: between partitions, work continues after the response.
"""

import json
import time
from collections import Counter, defaultdict
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from typing import Any

from .bpmn import Dialect
from .engine import (
    SCHEDULED,
    WORKER,
    History,
    Kind,
    Result,
    Wait,
    by_case,
    epoch_millis,
    job_state,
    millis,
)
from .rest import TIMEOUT_SECONDS, Rest, RestError
from .variables import OPAQUE, Variables, for_skep, timestamp

Row = dict[str, Any]

PAGE_ROWS = 5000
DEFAULT_TENANT = "<default>"
ACTIVITIES = [
    *("SERVICE_TASK", "USER_TASK", "RECEIVE_TASK"),
    *("SUB_PROCESS", "EVENT_SUB_PROCESS", "CALL_ACTIVITY"),
]
EVENTS = ["INTERMEDIATE_CATCH_EVENT", "BOUNDARY_EVENT", "END_EVENT"]
# Prefixes of link and compensation boundary events, for which Operaton has other rules of history.
UNRECORDED = ("link", "compensable")


class Skep:
    dialect = Dialect.SKEP

    def __init__(self, url: str, management_url: str, admin_password: str | None = None) -> None:
        self.url, self.admin_password = url, admin_password
        login = admin_password and f"admin:{admin_password}"
        self.rest, self._management = Rest(f"{url}/v2", login), Rest(management_url, login)
        self._cases: dict[str, str] = {}
        self._now: datetime | None = None
        # Of imported jobs and user tasks, whose keys do not follow their ages.
        self.ages: dict[str, int] = {}

    def search(self, entity: str, **conditions: object) -> Iterator[Row]:
        query = {"truncateValues": "false"} if entity == "variables" else {}
        page: Row = {"limit": PAGE_ROWS}
        while True:
            body = {"filter": conditions, "page": page}
            found = self.rest.call("POST", f"{entity}/search", body, **query)
            yield from found["items"]
            if not found["items"] or len(found["items"]) == found["page"]["totalItems"]:
                return
            page["after"] = found["page"]["endCursor"]

    def await_history(self) -> None:
        """A search waits a few seconds for the history, and gets 503 if it is still behind."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            try:
                self.rest.call("POST", "process-definitions/search", {"page": {"limit": 1}})
            except RestError as error:
                if error.status != HTTPStatus.SERVICE_UNAVAILABLE or time.monotonic() > deadline:
                    raise
            else:
                return

    def create_tenant(self, tenant: str) -> None:
        self.rest.call("POST", "tenants", {"tenantId": tenant, "name": tenant})
        self.rest.call("PUT", f"tenants/{tenant}/users/admin")

    def reset(self, now: datetime) -> None:
        self._management.call("POST", "actuator/cluster/purge")
        self._cases.clear()
        self.ages.clear()
        self.set_clock(now)

    def deploy(self, name: str, xml: str, tenant: str | None = None) -> dict[str, str]:
        fields: dict[str, str | tuple[str, str]] = {"tenantId": tenant or DEFAULT_TENANT}
        fields["resources"] = (f"{name}.bpmn", xml)
        deployed = self.rest.upload("deployments", fields)["deployments"]
        definitions = [it["processDefinition"] for it in deployed]
        return {it["processDefinitionId"]: it["processDefinitionKey"] for it in definitions}

    def start(
        self, definition: str, case: str, variables: Variables, tenant: str | None = None
    ) -> None:
        body: Row = {"processDefinitionKey": definition, "tenantId": tenant or DEFAULT_TENANT}
        body["variables"] = for_skep({"key": case, **variables})
        self._cases[self.rest.call("POST", "process-instances", body)["processInstanceKey"]] = case

    def set_clock(self, now: datetime) -> None:
        self._now = now
        self.rest.call("PUT", "clock", {"timestamp": epoch_millis(now)})

    def run_due_work(self) -> None:
        assert self._now, "set the clock first"
        self.set_clock(self._now)

    def waits(self) -> dict[str, list[Wait]]:
        rows = self.search("element-instances/wait-states")
        return by_case(
            self._wait(row) for row in rows if "missingSequenceFlowIds" not in row["details"]
        )

    def results(self) -> dict[str, Result]:
        roots = self.search("process-instances", parentProcessInstanceKey={"$exists": False})
        cases = (row for row in roots if row["processDefinitionId"] != SCHEDULED)
        results = {row["processInstanceKey"]: Result(row["state"]) for row in cases}
        for row in self.search("variables"):
            result = results.get(row["scopeKey"])
            if result and not row["name"].startswith(OPAQUE):
                result.variables[row["name"]] = json.loads(row["value"])
        return {self._case(key): result for key, result in results.items()}

    def scheduled_starts(self) -> list[datetime]:
        rows = self.search("process-instances", processDefinitionId=SCHEDULED)
        return sorted(datetime.fromisoformat(it["startDate"]) for it in rows)

    def history(self) -> History:
        history: History = defaultdict(Counter)
        for row in self.search("element-instances"):
            if row["type"] in ACTIVITIES:
                outcome = row["state"].lower()
            elif row["type"] in EVENTS and not row["elementId"].startswith(UNRECORDED):
                outcome = "reached"
            else:
                continue
            history[self._case(row["processInstanceKey"])][row["elementId"], outcome] += 1
        return history

    def trigger(self, wait: Wait, variables: Variables) -> None:
        body: Row = {"variables": for_skep(variables)}
        event = body | {"tenantId": wait.tenant or DEFAULT_TENANT}
        match wait.kind:
            case Kind.JOB:
                self.rest.call("POST", f"jobs/{wait.id}/completion", body)
            case Kind.INCIDENT:
                (incident,) = self.search("incidents", jobKey=wait.id, state="ACTIVE")
                self.rest.call("PATCH", f"jobs/{wait.id}", {"changeset": {"retries": 1}})
                self.rest.call("POST", f"incidents/{incident['incidentKey']}/resolution", {})
            case Kind.USER_TASK:
                self.rest.call("POST", f"user-tasks/{wait.id}/completion", body)
            case Kind.MESSAGE:
                event |= {"name": wait.detail, "correlationKey": wait.case}
                self.rest.call("POST", "messages/correlation", event)
            case Kind.SIGNAL:
                self.rest.call("POST", "signals/broadcast", event | {"signalName": wait.detail})
            case Kind.CONDITION:
                path = f"element-instances/{wait.instance}/variables"
                self.rest.call("PUT", path, {"variables": {wait.element: True}})
            case _:
                raise ValueError(f"only the engine triggers {wait}")

    def throw_error(self, job: Wait, code: str) -> None:
        self.rest.call("POST", f"jobs/{job.id}/error", {"errorCode": code})

    def lock(self, job: Wait, duration: timedelta) -> None:
        body = {"type": job.element, "worker": WORKER, "timeout": millis(duration)}
        body |= {"maxJobsToActivate": 1, "tenantIds": [job.tenant or DEFAULT_TENANT]}
        assert self.rest.call("POST", "jobs/activation", body)["jobs"], f"cannot lock {job}"

    def fail(self, job: Wait, retries: int, backoff: timedelta) -> None:
        body = {"retries": retries, "retryBackOff": millis(backoff), "errorMessage": "no response"}
        self.rest.call("POST", f"jobs/{job.id}/failure", body)

    def assign(self, task: Wait, assignee: str) -> None:
        self.rest.call("POST", f"user-tasks/{task.id}/assignment", {"assignee": assignee})

    def _case(self, instance: str) -> str:
        if instance not in self._cases:
            keys = self.search("variables", name="key")
            self._cases |= {row["processInstanceKey"]: json.loads(row["value"]) for row in keys}
        return self._cases[instance]

    def _wait(self, row: Row) -> Wait:
        details = row["details"]
        match details["waitStateType"]:
            case "JOB":
                kind, detail = job_state(details["retries"])
            case "USER_TASK":
                due = details["dueDate"]
                kind, detail = Kind.USER_TASK, timestamp(datetime.fromisoformat(due)) if due else ""
            case "MESSAGE":
                kind, detail = Kind.MESSAGE, details["messageName"]
            case "SIGNAL":
                kind, detail = Kind.SIGNAL, details["signalName"]
            case "TIMER":
                due = datetime.fromtimestamp(details["dueDate"] / 1000, UTC)
                kind, detail = Kind.TIMER, timestamp(due)
            case other:
                kind, detail = Kind[other], ""
        id = details.get("jobKey") or details.get("taskKey") or row["elementInstanceKey"]
        return Wait(
            kind,
            row["elementId"],
            detail,
            age=self.ages.get(id, int(row["elementInstanceKey"])),
            case=self._case(row["rootProcessInstanceKey"] or row["processInstanceKey"]),
            id=id,
            instance=row["processInstanceKey"],
            tenant=None if row["tenantId"] == DEFAULT_TENANT else row["tenantId"],
        )
