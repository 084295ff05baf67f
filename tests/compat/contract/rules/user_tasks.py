"""User tasks and the results of their listeners."""

from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any

from data import Server, equal

from .bpmn import START, chain, listener, user_task
from .support import Instance, Process, cases, eventually, has, new_id, request, responds, rule

DATE, LATER = "2030-01-31T12:00:00Z", "2031-01-31T12:00:00Z"

ATTRIBUTES = (
    '<zeebe:assignmentDefinition candidateGroups="office" candidateUsers="ada"/>'
    f'<zeebe:taskSchedule dueDate="{DATE}" followUpDate="{DATE}"/>'
)
INITIAL = {"candidateGroups": ["office"], "candidateUsers": ["ada"], "dueDate": DATE, "followUpDate": DATE}
INITIAL |= {"priority": 50, "assignee": None}
CHANGED = {"candidateGroups": ["g"], "candidateUsers": ["u"], "dueDate": LATER, "followUpDate": LATER, "priority": 0}

# The changes that updates and corrections have in common, and their effect.
CHANGES = {
    "sets": (CHANGED, CHANGED),
    "clears lists": ({"candidateGroups": [], "candidateUsers": []}, {"candidateGroups": [], "candidateUsers": []}),
    "clears dates": ({"dueDate": "", "followUpDate": ""}, {"dueDate": None, "followUpDate": None}),
    "keeps null fields": (dict.fromkeys(CHANGED) | {"priority": 100}, {"priority": 100}),
    "ignores unknown fields": ({"colour": "green", "priority": 1}, {"priority": 1}),
}

# The listener event, method, path and body of each command, and its default action.
COMMANDS = {
    "assign": ("assigning", "POST", "/assignment", {"assignee": "grace"}, "assign"),
    "update": ("updating", "PATCH", "", {"changeset": {"priority": 1}}, "update"),
    "complete": ("completing", "POST", "/completion", {}, "complete"),
}


class Task:
    """The user task of a new instance."""

    def __init__(self, server: Server, extra: str = "") -> None:
        self.server = server
        self.process = Process(server, chain(START, user_task("task", ATTRIBUTES + extra)))
        self.instance: Instance = self.process.start()
        eventually(1, lambda: len(self.instance.rows("user-tasks")))
        self.path = f"/user-tasks/{self.instance.rows('user-tasks')[0]['userTaskKey']}"

    def read(self) -> Any:
        task = self.server.do_get(self.path)
        dates = {name: task[name] for name in ("dueDate", "followUpDate") if task[name]}
        return task | {name: f"{datetime.fromisoformat(date):%Y-%m-%dT%H:%M:%SZ}" for name, date in dates.items()}

    def intercept(self, method: str, suffix: str, body: Any, **result: Any) -> tuple[Any, int]:
        """Sends a command and completes its listener. Returns the listener's job and the command's status."""
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(request, self.server, method, self.path + suffix, body)
            job = self.process.job("listener")
            assert not command.done(), "the command did not wait for its listener"
            self.server.do(f"/jobs/{job['jobKey']}/completion", {"result": {"type": "userTask"} | result})
            return job, command.result()[0]


@rule
def commands_time_out_without_a_listener_worker(server: Server) -> None:
    """The commands wait for the server's request timeout together."""
    commands = [(Task(server, listener(event)), *command) for event, *command, _ in COMMANDS.values()]
    with ThreadPoolExecutor(len(commands)) as pool:
        sent = [pool.submit(request, server, method, task.path + end, body) for task, method, end, body in commands]
        equal([504] * len(commands), [command.result()[0] for command in sent])


@cases(CHANGES | {"ignores the assignee": ({"assignee": "grace", "priority": 1}, {"priority": 1})})
def update(server: Server, changeset: Any, effect: Any) -> None:
    task = Task(server)
    server.do(task.path, {"changeset": changeset}, "PATCH")
    has(INITIAL | effect, task.read())


@rule
def update_keeps_an_omitted_priority(server: Server) -> None:
    task = Task(server)
    for changeset in ({"priority": 80}, {"candidateUsers": []}, {"priority": None, "candidateGroups": []}):
        server.do(task.path, {"changeset": changeset}, "PATCH")
        equal(80, task.read()["priority"])


@cases(CHANGES | {"assigns": ({"assignee": "grace"}, {"assignee": "grace"})})
def correction(server: Server, corrections: Any, effect: Any) -> None:
    task = Task(server, listener("completing"))
    equal(204, task.intercept("POST", "/completion", {}, corrections=corrections)[1])
    has(INITIAL | effect | {"state": "COMPLETED"}, task.read())


@cases({"clears it": ("", None), "keeps it for null": (None, "grace")})
def correction_of_the_assignee(server: Server, corrected: Any, expected: Any) -> None:
    task = Task(server, listener("completing"))
    server.do(f"{task.path}/assignment", {"assignee": "grace"})
    task.intercept("POST", "/completion", {}, corrections={"assignee": corrected})
    equal(expected, task.read()["assignee"])


@cases(COMMANDS)
def listener_denies(server: Server, event: str, method: str, suffix: str, body: Any, _: str) -> None:
    task = Task(server, listener(event))
    equal(409, task.intercept(method, suffix, body, denied=True, deniedReason="Too early")[1])
    has(INITIAL | {"state": "CREATED"}, task.read())
    has({"isDenied": True, "deniedReason": "Too early"}, task.instance.rows("jobs")[0])


@cases(COMMANDS)
def listener_sees_the_action(server: Server, event: str, method: str, suffix: str, body: Any, default: str) -> None:
    for action, expected in (({}, default), ({"action": None}, default), ({"action": "custom"}, "custom")):
        job, status = Task(server, listener(event)).intercept(method, suffix, body | action)
        equal((expected, 204), (job["userTask"]["action"], status))


@rule
def listener_sees_the_changed_attributes(server: Server) -> None:
    job, _ = Task(server, listener("updating")).intercept("PATCH", "", {"changeset": {"priority": 1}})
    has({"changedAttributes": ["priority"], "priority": 1, "candidateUsers": ["ada"]}, job["userTask"])


@rule
def unassignment_waits_for_the_listener(server: Server) -> None:
    task = Task(server, listener("assigning"))
    task.intercept("POST", "/assignment", {"assignee": "grace"})
    equal((204, None), (task.intercept("DELETE", "/assignee", None)[1], task.read()["assignee"]))


@rule
def variable_update_waits_for_the_listener(server: Server) -> None:
    task = Task(server, listener("updating"))
    (scope,) = task.instance.elements("task")
    task.path = f"/element-instances/{scope}"
    job, status = task.intercept("PUT", "/variables", {"variables": {"x": 1}, "local": True})
    equal((["variables"], 204), (job["userTask"]["changedAttributes"], status))
    equal({"x": 1}, task.instance.variables(scope))


@rule
def task_in_a_transition_is_a_conflict(server: Server) -> None:
    task = Task(server, listener("creating"))
    for _, method, suffix, body, _ in COMMANDS.values():
        responds(server, 409, task.path + suffix, body, method)
    responds(server, 409, f"{task.path}/assignee", None, "DELETE")


@rule
def assignment_overrides_by_default(server: Server) -> None:
    task = Task(server)
    for assignee, options in (("ada", {}), ("grace", {}), ("joan", {"allowOverride": None})):
        server.do(f"{task.path}/assignment", {"assignee": assignee} | options)
        equal(assignee, task.read()["assignee"])


@rule
def claim_needs_an_unassigned_task(server: Server) -> None:
    task, claim = Task(server), {"assignee": "grace", "allowOverride": False}
    server.do(f"{task.path}/assignment", {"assignee": "ada"})
    responds(server, 409, f"{task.path}/assignment", claim)
    equal("ada", task.read()["assignee"])
    responds(server, 204, f"{task.path}/assignee", None, "DELETE")
    server.do(f"{task.path}/assignment", claim)
    equal("grace", task.read()["assignee"])


@rule
def assignment_needs_an_assignee(server: Server) -> None:
    task = Task(server)
    for body in ({}, {"assignee": ""}, {"assignee": None}):
        responds(server, 400, f"{task.path}/assignment", body)


@rule
def completion_sets_variables_and_ends_the_task(server: Server) -> None:
    task = Task(server)
    server.do(f"{task.path}/completion", {"variables": {"x": 1}})
    equal(("COMPLETED", {"x": 1}), (task.instance.state(), task.instance.variables()))
    for _, method, suffix, body, _ in COMMANDS.values():
        responds(server, 404, task.path + suffix, body, method)


@rule
def form_is_the_linked_one(server: Server) -> None:
    form_id = new_id()
    server.deploy({"a.form": f'{{"id": "{form_id}", "type": "default", "components": []}}'.encode()})
    task = Task(server, f'<zeebe:formDefinition formId="{form_id}"/>')
    equal(form_id, server.do_get(f"{task.path}/form")["formId"])
    responds(server, 204, f"{Task(server).path}/form", None, "GET")
    responds(server, 204, f"/process-definitions/{task.process.key}/form", None, "GET")
