"""Seeded commands that create, change and delete rows of every kind in the history."""

from collections import Counter
from collections.abc import Callable
from pathlib import Path
from random import Random

import models
from scenario import SIMPLE
from servers import PASSWORD

from comparison import Json
from mirror import Mirror, Response

ROOT = Path(__file__).resolve().parents[3]
MODELS = (
    "models/compat/task.bpmn",
    "models/compat/decision.dmn",
    "tests/compat/contract/contract.bpmn",
)
SIMPLE_IDS = SIMPLE.split()
PROCESSES = (*SIMPLE_IDS, "caller", "contract", "contract", "compat-task", "compat-task")

# A user who may read only some processes.
CLERK = "ada"

NAMES = ("total", "result", "ready", "Total", "größe", "customer", "a.b")
PEOPLE = ("ada", "Ada", "grace", "zoë")
ERRORS = ("No route to host", "Order 17 is locked", "Order 18 is locked", "Zeitüberschreitung")

# Values that an index or an encoding could confuse, or that a result truncates.
VALUES: tuple[Json, ...] = (
    *(None, True, False, "true", "null"),
    *(0, 1, 1.0, "1", -1, 2.5, 10, 1e21, 2**53 + 1, 2**62 + 1),
    *("", " ", "a", "A", "a*", "a_b", "100%", 'say "hi"', "back\\slash", "line\nbreak", "\0"),
    *("ü", "u\u0308", "😀", "x" * 9_000, "ü" * 9_000),
    *([], [1, 2], {}, {"name": "ada", "age": 36}, {"age": 36, "name": "ada"}),
)

# The variables of a command that writes many.
WIDE = 770

# Commands choose among the newest or the oldest rows, so both old and new instances end.
CANDIDATES = 30


class Workload:
    """A command may be rejected: both servers then have to reject it alike."""

    def __init__(self, mirror: Mirror, random: Random) -> None:
        self.mirror, self.random = mirror, random
        self.succeeded: Counter[str] = Counter()
        self.weights: dict[Callable[[], bool], int] = {
            self.create: 20,
            self.complete_job: 25,
            self.activate_jobs: 4,
            self.fail_job: 6,
            self.throw_error: 1,
            self.resolve_incident: 4,
            self.set_variables: 8,
            self.change_task: 4,
            self.complete_task: 3,
            self.publish: 5,
            self.broadcast: 1,
            self.evaluate: 2,
            self.assign_business_id: 2,
            self.cancel: 3,
            self.suspend: 1,
            self.resume: 1,
            self.modify: 1,
            self.migrate: 1,
            self.delete_instance: 2,
            self.delete_decision: 1,
            self.run_batch: 2,
            self.wait: 1,
        }

    def deploy(self) -> None:
        files = {Path(it).name: (ROOT / it).read_text() for it in MODELS}
        files["contract.form"] = '{"id": "contract-ask", "type": "default", "components": []}'
        files["robot.rpa"] = '{"id": "robot", "script": "x"}'
        for deployment in (models.FILES, files, models.caller(1), models.caller(2)):
            self.mirror.deploy(deployment)
        self.mirror.deploy({"task.bpmn": files["task.bpmn"].replace("One task", "A task")})

    def add_clerk(self) -> None:
        self.mirror.do("POST", "/v2/users", {"username": CLERK, "password": PASSWORD})
        permissions = ["READ_PROCESS_DEFINITION", "READ_PROCESS_INSTANCE", "READ_USER_TASK"]
        for process in ("contract", "callee", "parallel"):
            grant = {"ownerId": CLERK, "ownerType": "USER", "permissionTypes": permissions}
            grant |= {"resourceType": "PROCESS_DEFINITION", "resourceId": process}
            self.mirror.do("POST", "/v2/authorizations", grant)

    def populate(self, instances: int) -> None:
        """Creates instances with one job each, and completes half of them."""
        for number in range(instances):
            variables = {"jobType": "bulk", "total": number % 100, "customer": f"c-{number}"}
            request = {"processDefinitionId": "compat-task", "variables": variables}
            self.mirror.do("POST", "/v2/process-instances", request)
            if number % 100 == 99:
                for job in self.activate("bulk", 50).body["jobs"]:
                    self.mirror.do("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
                self.mirror.advance_clock(1_000)

    def step(self) -> None:
        (command,) = self.random.choices(list(self.weights), list(self.weights.values()))
        self.succeeded[command.__name__] += command()
        # Work that continues after the response, such as a batch, must not race the clock.
        self.mirror.advance_clock(0)
        self.mirror.advance_clock(self.random.choice((1, 1, 250, 5_000)))

    def unused(self) -> list[str]:
        """The commands that have never succeeded."""
        return [it.__name__ for it in self.weights if not self.succeeded[it.__name__]]

    def variables(self) -> dict[str, Json]:
        names = self.random.sample(NAMES, self.random.randrange(4))
        if self.random.random() < 0.02:
            return {f"wide{number}": self.random.randrange(3) for number in range(WIDE)}
        return {name: self.random.choice(VALUES) for name in names}

    def case(self) -> str:
        return f"case-{self.random.randrange(8)}"

    def pick(self, collection: str, field: str, **conditions: Json) -> Json:
        """A random row that meets the conditions, or None."""
        sort = [{"field": field, "order": self.random.choice(("ASC", "DESC", "DESC"))}]
        search = {"filter": conditions, "sort": sort, "page": {"limit": CANDIDATES}}
        rows = self.mirror.do("POST", f"/v2/{collection}/search", search)["items"]
        return self.random.choice(rows) if rows else None

    def post(self, path: str, body: Json, method: str = "POST") -> bool:
        return self.mirror.request(method, f"/v2/{path}", body).is_success()

    def on_job(self, verb: str, body: Json) -> bool:
        job = self.pick(
            "jobs", "jobKey", state={"$in": ["CREATED", "TIMED_OUT", "RETRIES_UPDATED"]}
        )
        return bool(job) and self.post(f"jobs/{job['jobKey']}/{verb}", body)

    def on_instance(self, verb: str, body: Json, **conditions: Json) -> bool:
        conditions.setdefault("state", "ACTIVE")
        row = self.pick("process-instances", "processInstanceKey", **conditions)
        return bool(row) and self.post(
            f"process-instances/{row['processInstanceKey']}/{verb}", body
        )

    def activate(self, job_type: str, count: int) -> Response:
        request = {"type": job_type, "worker": self.random.choice(PEOPLE), "timeout": 600_000}
        request |= {"maxJobsToActivate": count, "requestTimeout": -1}
        return self.mirror.request("POST", "/v2/jobs/activation", request)

    def create(self) -> bool:
        case, items = self.case(), list(range(self.random.randrange(4)))
        variables = {"case": case, "orderId": case, "jobType": "job", "items": items, "total": 5}
        request: dict[str, Json] = {
            "processDefinitionId": self.random.choice(PROCESSES),
            "variables": variables | self.variables(),
            "tags": self.random.sample(("red", "green", "blue"), self.random.randrange(3)),
        }
        if self.random.random() < 0.3:
            request["businessId"] = f"order-{self.random.randrange(1_000)}"
        return self.post("process-instances", request)

    def complete_job(self) -> bool:
        return self.on_job("completion", {"variables": self.variables()})

    def activate_jobs(self) -> bool:
        job = self.pick("jobs", "jobKey", state="CREATED")
        return bool(job) and bool(self.activate(job["type"], 2).body["jobs"])

    def fail_job(self) -> bool:
        failure = {"retries": self.random.randrange(2), "errorMessage": self.random.choice(ERRORS)}
        return self.on_job("failure", failure | {"variables": self.variables()})

    def throw_error(self) -> bool:
        # No `errorMessage`: 0.1.4 omits it from the incident's message, and later builds quote it.
        return self.on_job("error", {"errorCode": "LOST"})

    def resolve_incident(self) -> bool:
        incident = self.pick("incidents", "incidentKey", state="ACTIVE")
        if incident and incident["jobKey"]:
            self.post(f"jobs/{incident['jobKey']}", {"changeset": {"retries": 2}}, "PATCH")
        return bool(incident) and self.post(f"incidents/{incident['incidentKey']}/resolution", {})

    def set_variables(self) -> bool:
        row = self.pick("element-instances", "elementInstanceKey", state="ACTIVE")
        body = {"variables": self.variables(), "local": self.random.random() < 0.5}
        return bool(row) and self.post(
            f"element-instances/{row['elementInstanceKey']}/variables", body, "PUT"
        )

    def change_task(self) -> bool:
        task = self.pick("user-tasks", "userTaskKey", state="CREATED")
        changes = {"priority": self.random.randrange(100), "candidateUsers": list(PEOPLE[1:])}
        suffix, body, method = self.random.choice(
            (
                ("/assignment", {"assignee": self.random.choice(PEOPLE)}, "POST"),
                ("/assignee", None, "DELETE"),
                ("", {"changeset": changes}, "PATCH"),
            )
        )
        return bool(task) and self.post(f"user-tasks/{task['userTaskKey']}{suffix}", body, method)

    def complete_task(self) -> bool:
        task = self.pick("user-tasks", "userTaskKey", state="CREATED")
        body = {"variables": self.variables()}
        return bool(task) and self.post(f"user-tasks/{task['userTaskKey']}/completion", body)

    def publish(self) -> bool:
        name = self.random.choice((*models.MESSAGES, "begin", "contract-paid", "contract-begin"))
        message = {"name": name, "correlationKey": self.case(), "variables": self.variables()}
        return self.post("messages/publication", message | {"timeToLive": 60_000})

    def broadcast(self) -> bool:
        return self.post("signals/broadcast", {"signalName": "go", "variables": self.variables()})

    def evaluate(self) -> bool:
        variables = {"age": self.random.choice((10, 30, None)), "total": 50}
        request = {"decisionDefinitionId": "compat-fee", "variables": variables}
        return self.post("decision-definitions/evaluation", request)

    def assign_business_id(self) -> bool:
        body = {"businessId": f"late-{self.random.randrange(1_000)}"}
        return self.on_instance("business-id-assignment", body)

    def cancel(self) -> bool:
        return self.on_instance("cancellation", {})

    def suspend(self) -> bool:
        return self.on_instance("suspension", {})

    def resume(self) -> bool:
        return self.on_instance("resumption", {}, state="SUSPENDED")

    def modify(self) -> bool:
        body = {"activateInstructions": [{"elementId": "work"}]}
        return self.on_instance("modification", body, processDefinitionId="compat-task")

    def migrate(self) -> bool:
        selection = {"processDefinitionId": "compat-task"}
        target = self.pick("process-definitions", "version", **selection)["processDefinitionKey"]
        mappings = [{"sourceElementId": "work", "targetElementId": "work"}]
        plan = {"targetProcessDefinitionKey": target, "mappingInstructions": mappings}
        others = {"$neq": target}
        return self.on_instance("migration", plan, processDefinitionKey=others, **selection)

    def delete_instance(self) -> bool:
        return self.on_instance("deletion", {}, state={"$in": ["COMPLETED", "TERMINATED"]})

    def delete_decision(self) -> bool:
        row = self.pick("decision-instances", "evaluationDate")
        return bool(row) and self.post(
            f"decision-instances/{row['decisionEvaluationKey']}/deletion", {}
        )

    def run_batch(self) -> bool:
        verb = self.random.choice(("cancellation", "incident-resolution", "deletion"))
        selection = {"processDefinitionId": self.random.choice(SIMPLE_IDS)}
        return self.post(f"process-instances/{verb}", {"filter": selection})

    def wait(self) -> bool:
        """Timers fire, and activated jobs time out."""
        self.mirror.advance_clock(self.random.randrange(1, 3_000_000))
        return True
