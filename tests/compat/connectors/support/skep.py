"""A Skep server, used through its REST API and its command line."""

import json
import os
import shutil
import subprocess
import threading

import requests

from . import bpmn
from .expect import DEADLINE, status, until
from .process import Process, environment

# The instance that the check of this thread has used last.
current = threading.local()


def describe_last_instance() -> str:
    """For the report of a failed check. It forgets the instance."""
    instance, current.instance = getattr(current, "instance", None), None
    try:
        return instance.describe() if instance else ""
    except (AssertionError, requests.RequestException) as error:
        return f"The last instance cannot be read: {error}\n"


def command(*arguments):
    return [os.environ["SKEP_BINARY"], *arguments]


class Skep:
    """It runs connectors if `allow` lists the servers that they may call."""

    def __init__(self, workspace, *flags, allow=None, secrets=None, durable=False, password=None):
        self.workspace, self.data, port = workspace, workspace.folder(), workspace.port()
        self.url = f"http://127.0.0.1:{port}"
        self.flags = [*flags, "--rest-port", port, "--grpc-port=0", "--management-port=0"]
        self.flags += ["--data-dir", self.data] if durable else ["--in-memory"]
        if allow is not None:
            self.flags += ["--connectors"]
        if allow:
            self.flags += [
                "--connectors-allow",
                ",".join(getattr(it, "address", it) for it in allow),
            ]
        self.env = {f"SECRET_{name}": value for name, value in (secrets or {}).items()}
        self.auth = password and ("admin", password)
        if password:
            self.flags += ["--auth=basic"]
            self.env["SKEP_ADMIN_PASSWORD"] = password
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, _kind, error, _trace):
        if error:
            log = f"The end of the server's log:\n{self.process.log()[-1500:]}"
            error.add_note(describe_last_instance() + log)
        self.process.crash()
        shutil.rmtree(self.data)

    def start(self):
        self.process = Process(self.workspace, command("serve", *self.flags), self.env)
        banner = self.process.logged(r"(?s)\n  gRPC +(\S+).*\n  management +(\S+)/health")
        self.grpc, self.management = banner.groups()

    def crash_and_restart(self):
        self.process.crash()
        self.start()

    def cli(self, *arguments):
        """Both outputs of a command that has to succeed."""
        line = command(*arguments, "--address", self.grpc, f"--request-timeout={DEADLINE}s")
        done = subprocess.run(line, env=environment(), capture_output=True, text=True, check=False)
        assert done.returncode == 0, done
        return done.stdout + done.stderr

    def request(self, method, path, **options):
        response = requests.request(
            method, f"{self.url}/v2/{path}", auth=self.auth, timeout=DEADLINE, **options
        )
        assert response.ok, f"{method} {path}: {response.text}"
        return response

    def api(self, method, path, body=None, **options):
        response = self.request(method, path, json=body, **options)
        return response.json() if response.content else None

    def search(self, entity, limit=1000, **conditions):
        query = {"filter": conditions, "page": {"limit": limit}}
        params = {"truncateValues": "false"} if entity == "variables" else {}
        return self.api("POST", f"{entity}/search", query, params=params)["items"]

    def deploy(self, *elements, tenant=None, **options):
        """The key of the process definition."""
        files = {"resources": ("model.bpmn", bpmn.process(*elements, **options))}
        data, headers = {"tenantId": tenant}, {"skep-wait-for": "all-partitions"}
        deployed = self.api("POST", "deployments", files=files, data=data, headers=headers)
        return deployed["deployments"][0]["processDefinition"]["processDefinitionKey"]

    def create(self, definition, tenant="<default>", **variables):
        body = {"processDefinitionKey": definition, "variables": variables, "tenantId": tenant}
        return Instance(self, self.api("POST", "process-instances", body)["processInstanceKey"])

    def run(self, *elements, tenant="<default>", **variables):
        return self.create(self.deploy(*elements, tenant=tenant), tenant, **variables)

    def call(self, url, method="GET", **settings):
        """An instance with one REST task."""
        return self.run(bpmn.rest(url, method, **settings))

    def instances(self, definition):
        found = self.search("process-instances", processDefinitionKey=definition)
        return [Instance(self, it["processInstanceKey"]) for it in found]

    def upload(self, name, content, media_type="application/octet-stream"):
        return self.api("POST", "documents", files={"file": (name, content, media_type)})

    def download(self, reference):
        params = {"contentHash": reference["contentHash"]}
        return self.request("GET", f"documents/{reference['documentId']}", params=params).content

    def listen(self, inbound=None, **properties):
        """Deploys a process that a webhook starts, and returns its path and its key."""
        path = bpmn.unique()
        return path, self.deploy(bpmn.webhook(path, inbound=inbound, **properties))

    def deliver(self, path, expected=200, method="POST", base=None, **options):
        url = f"{base or self.url}/inbound/{path}"
        return status(requests.request(method, url, timeout=DEADLINE, **options), expected)

    def trigger(self, path, **options):
        """The instance that a webhook starts."""
        return Instance(self, self.deliver(path, **options).json()["processInstanceKey"])


class Instance:
    def __init__(self, skep, key):
        self.skep, self.key = skep, key
        current.instance = self

    def describe(self) -> str:
        fields = {
            "element-instances": ["elementId", "state"],
            "jobs": ["elementId", "state", "retries", "errorMessage"],
            "incidents": ["elementId", "state", "errorMessage"],
            "variables": ["name", "value"],
        }
        lines = [f"The last instance, {self.key}:"]
        for entity, names in fields.items():
            rows = (" ".join(str(it.get(name)) for name in names) for it in self.search(entity))
            lines += [f"  {entity}: {it:.400}" for it in rows][-20:]
        return "\n".join(lines) + "\n"

    def search(self, entity, **conditions):
        return self.skep.search(entity, processInstanceKey=self.key, **conditions)

    def first(self, entity, **conditions):
        return until(f"{entity} {conditions}", lambda: self.search(entity, **conditions))[0]

    def get(self):
        return self.skep.api("GET", f"process-instances/{self.key}")

    def variables(self):
        """Of all scopes."""
        return {it["name"]: json.loads(it["value"]) for it in self.search("variables")}

    def has_passed(self, element):
        return bool(self.search("element-instances", elementId=element, state="COMPLETED"))

    def settle(self):
        """Waits for its completion or an incident, and returns the incidents."""
        until(
            "completion or an incident",
            lambda: (it := self.get())["state"] == "COMPLETED" or it["hasIncident"],
        )
        return self.search("incidents", state="ACTIVE")

    def completed(self):
        incidents = self.settle()
        assert not incidents, incidents[0]["errorMessage"]
        return self.variables()

    def result(self):
        return self.completed()["result"]

    def incident(self):
        incidents = self.settle()
        assert incidents, f"expected an incident, but it completed with {self.variables()}"
        return incidents[0]["errorMessage"]

    def error(self):
        self.incident()
        return self.variables()["error"]

    def resolve(self):
        (incident,) = self.settle()
        self.skep.api("PATCH", f"jobs/{incident['jobKey']}", {"changeset": {"retries": 1}})
        self.skep.api("POST", f"incidents/{incident['incidentKey']}/resolution", {})
