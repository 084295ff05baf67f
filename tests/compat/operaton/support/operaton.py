"""Operaton as an `Engine`, through its REST API. It reads all instances at once, page by page."""

import itertools
import uuid
from collections import Counter, defaultdict
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

from .bpmn import Dialect
from .engine import (
    RETRIES,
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
from .rest import Rest, RestError, concurrently
from .variables import OPAQUE, Typed, Variables, as_json, for_operaton, timestamp

Row = dict[str, Any]

PAGE_ROWS = 5000
# Due jobs that cause further due jobs, one after another.
DUE_ROUNDS_MAX = 100
SUBSCRIPTIONS = {"message": Kind.MESSAGE, "signal": Kind.SIGNAL, "conditional": Kind.CONDITION}
ACTIVITIES = {"serviceTask", "userTask", "receiveTask", "subProcess", "callActivity"}
EVENTS = {
    *("intermediateTimer", "intermediateMessageCatch", "intermediateSignalCatch"),
    *("intermediateConditional", "boundaryTimer", "boundaryMessage", "boundarySignal"),
    *("boundaryConditional", "boundaryError", "boundaryEscalation"),
    *("noneEndEvent", "errorEndEvent", "escalationEndEvent", "terminateEndEvent"),
}


class Operaton:
    dialect = Dialect.OPERATON

    def __init__(self, url: str) -> None:
        """`url` ends with `/engine-rest`."""
        self.rest = Rest(url)
        self._cases: dict[str, str] = {}
        self._job_definitions: dict[str, Row] = {}

    def rows(self, path: str, **query: str) -> Iterator[Row]:
        """Without `sortBy`, Operaton sorts by id."""
        for first in itertools.count(0, PAGE_ROWS):
            page = self.rest.call("GET", path, firstResult=first, maxResults=PAGE_ROWS, **query)
            yield from page
            if len(page) < PAGE_ROWS:
                return

    def reset(self, now: datetime) -> None:
        # First, because only the test server has this endpoint.
        self.rest.call("PUT", "test-clock", millis=epoch_millis(now))
        for deployment in list(self.rows("deployment")):
            path = f"deployment/{deployment['id']}"
            self.rest.call("DELETE", path, cascade="true", skipIoMappings="true")
        self._cases.clear()
        self._job_definitions.clear()

    def deploy(self, name: str, xml: str, tenant: str | None = None) -> dict[str, str]:
        fields: dict[str, str | tuple[str, str]] = {"deployment-name": name}
        fields["data"] = (f"{name}.bpmn", xml)
        if tenant:
            fields["tenant-id"] = tenant
        definitions = self.rest.upload("deployment/create", fields)["deployedProcessDefinitions"]
        return {it["key"]: it["id"] for it in definitions.values()}

    def start(
        self, definition: str, case: str, variables: Variables, tenant: str | None = None
    ) -> None:
        body = {"businessKey": case, "variables": for_operaton({"key": case, **variables})}
        started = self.rest.call("POST", f"process-definition/{definition}/start", body)
        self._cases[started["id"]] = case

    def set_clock(self, now: datetime) -> None:
        self.rest.call("PUT", "test-clock", millis=epoch_millis(now))
        self._execute_jobs(timers="true")

    def run_due_work(self) -> None:
        self._execute_jobs()

    def waits(self) -> dict[str, list[Wait]]:
        waits = [self._job(row) for row in self.rows("job") if row["processInstanceId"]]
        for row in self.rows("external-task"):
            kind, detail = job_state(RETRIES if row["retries"] is None else row["retries"])
            waits.append(self._wait(row, kind, row["activityId"], detail))
        for row in self.rows("task"):
            waits.append(
                self._wait(row, Kind.USER_TASK, row["taskDefinitionKey"], _due(row["due"]))
            )
        for row in self.rows("event-subscription"):
            if row["eventType"] in SUBSCRIPTIONS and row["processInstanceId"]:
                kind = SUBSCRIPTIONS[row["eventType"]]
                waits.append(self._wait(row, kind, row["activityId"], row["eventName"] or ""))
        return by_case(waits)

    def results(self) -> dict[str, Result]:
        roots = list(self.rows("history/process-instance", rootProcessInstances="true"))
        roots = [row for row in roots if row["processDefinitionKey"] != SCHEDULED]
        results = {row["id"]: Result(row["state"]) for row in roots}
        for row in self.rows("history/variable-instance", deserializeValues="false"):
            # Not `activityInstanceId`: for an input mapping, history has that of the outer scope.
            result = results.get(row["executionId"])
            if result and not row["name"].startswith(OPAQUE):
                result.variables[row["name"]] = as_json(row)
        return {row["businessKey"]: results[row["id"]] for row in roots}

    def scheduled_starts(self) -> list[datetime]:
        rows = self.rows("history/process-instance", processDefinitionKey=SCHEDULED)
        return sorted(datetime.fromisoformat(it["startTime"]).astimezone(UTC) for it in rows)

    def serialized(self, value: list[object]) -> Typed:
        """The value as the JVM serializes its collections and numbers."""
        info = {"objectTypeName": "java.util.ArrayList"}
        info["serializationDataFormat"] = "application/x-java-serialized-object"
        return Typed("Object", self.rest.call("POST", "test-serialization", value), info)

    def history(self) -> History:
        cases = {row["id"]: row["businessKey"] for row in self.rows("history/process-instance")}
        history: History = defaultdict(Counter)
        for row in self.rows("history/activity-instance"):
            if row["activityType"] in EVENTS:
                outcome = "reached"
            elif row["activityType"] not in ACTIVITIES:
                continue
            elif row["endTime"] is None:
                outcome = "active"
            else:
                outcome = "terminated" if row["canceled"] else "completed"
            history[cases[row["processInstanceId"]]][row["activityId"], outcome] += 1
        return history

    def trigger(self, wait: Wait, variables: Variables) -> None:
        body: Row = {"variables": for_operaton(variables)}
        match wait.kind:
            case Kind.JOB:
                self._report(wait, "complete", body)
            case Kind.INCIDENT:
                self.rest.call("PUT", f"external-task/{wait.id}/retries", {"retries": 1})
            case Kind.USER_TASK:
                self.rest.call("POST", f"task/{wait.id}/complete", body)
            case Kind.MESSAGE:
                body = {"messageName": wait.detail, "processVariables": body["variables"]}
                self.rest.call("POST", "message", body | {"processInstanceId": wait.instance})
            case Kind.SIGNAL:
                self.rest.call("POST", "signal", body | {"name": wait.detail})
            case Kind.CONDITION:
                path = f"process-instance/{wait.instance}/variables/{wait.element}"
                self.rest.call("PUT", path, {"type": "Boolean", "value": True})
            case _:
                raise ValueError(f"only the engine triggers {wait}")

    def throw_error(self, job: Wait, code: str) -> None:
        self._report(job, "bpmnError", {"errorCode": code})

    def lock(self, job: Wait, duration: timedelta) -> None:
        body = {"workerId": WORKER, "lockDuration": millis(duration)}
        self.rest.call("POST", f"external-task/{job.id}/lock", body)

    def fail(self, job: Wait, retries: int, backoff: timedelta) -> None:
        body = {"retries": retries, "retryTimeout": millis(backoff), "errorMessage": "no response"}
        self._report(job, "failure", body | {"errorDetails": "timeout\n\tat Backend.call"})

    def assign(self, task: Wait, assignee: str) -> None:
        self.rest.call("POST", f"task/{task.id}/claim", {"userId": assignee})

    def _report(self, job: Wait, outcome: str, body: Row) -> None:
        self.lock(job, timedelta(minutes=1))
        self.rest.call("POST", f"external-task/{job.id}/{outcome}", body | {"workerId": WORKER})

    def _execute_jobs(self, **query: str) -> None:
        """Does the work of the job executor, in the order in which Skep fires timers."""
        for _ in range(DUE_ROUNDS_MAX):
            due = by_case(self._job(row) for row in self.rows("job", executable="true", **query))
            if not due:
                return
            concurrently(self._execute, due.values())
        raise RuntimeError(f"Operaton still has due jobs after {DUE_ROUNDS_MAX} rounds")

    def _execute(self, jobs: list[Wait]) -> None:
        for index, job in enumerate(sorted(jobs, key=lambda it: (it.detail, it.age))):
            try:
                self.rest.call("POST", f"job/{job.id}/execute")
            except RestError as error:
                # An earlier job of the case may have cancelled it. A job that fails also gives
                # 404: it stays due, and is the first of a later round.
                if error.status != 404 or index == 0:
                    raise

    def _job(self, row: Row) -> Wait:
        if row["jobDefinitionId"] not in self._job_definitions:
            self._job_definitions = {it["id"]: it for it in self.rows("job-definition")}
        definition = self._job_definitions[row["jobDefinitionId"]]
        if definition["jobType"].startswith("timer-"):
            return self._wait(row, Kind.TIMER, definition["activityId"], _due(row["dueDate"]))
        return self._wait(row, Kind.CONTINUATION, definition["activityId"], "")

    def _wait(self, row: Row, kind: Kind, element: str, detail: str) -> Wait:
        instance = row["processInstanceId"]
        if instance and instance not in self._cases:
            self._cases |= {it["id"]: it["businessKey"] for it in self.rows("process-instance")}
        # Ids are time-based UUIDs, which do not follow the pinned clock.
        age, case = uuid.UUID(row["id"]).time, self._cases[instance] if instance else SCHEDULED
        return Wait(kind, element, detail, age, case, row["id"], instance, row["tenantId"])


def _due(date: str | None) -> str:
    return timestamp(datetime.fromisoformat(date)) if date else ""
