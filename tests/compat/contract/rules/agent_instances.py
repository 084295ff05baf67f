"""Agent instances and their history."""

from typing import Any

from agents import item, text
from data import Server, equal

from .bpmn import START, chain, service
from .document_store import upload
from .support import MISSING_KEY, Process, cases, eventually, has, rejects, responds, rule

PATH = "/agent-instances"
TOOL = {"name": "look-up", "description": None, "elementId": None}
SETUP = item(0, "CONFIGURATION", model="small", provider="local", systemPrompt=text("Be brief."), tools=[TOOL])


class Agent:
    """The leased job of an agent task."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.process = Process(server, chain(START, service("a", '<zeebe:agentDefinition agentType="external"/>')))
        self.process.start()
        self.path = ""
        self.activate()

    def activate(self) -> None:
        job = self.process.job(withLease=True)
        self.owner = {name: job[name] for name in ("elementInstanceKey", "jobKey", "jobLeaseToken")}

    def create(self, *history: Any) -> Agent:
        self.path = f"{PATH}/{self.server.do(PATH, self.owner | {'history': history})['agentInstanceKey']}"
        return self

    def append(self, *history: Any) -> list[Any]:
        return self.server.do(self.path, self.owner | {"history": history}, "PATCH")["createdHistory"]

    def end_job(self, verb: str = "completion", **body: Any) -> None:
        self.server.do(f"/jobs/{self.owner['jobKey']}/{verb}", body | {"jobLeaseToken": self.owner["jobLeaseToken"]})

    def history(self, **conditions: Any) -> dict[str, Any]:
        rows = self.server.items(f"{self.path}/history/search", {"filter": conditions})
        return {row["historyItemId"]: row for row in rows}

    def read(self) -> Any:
        return self.server.do_get(self.path)


@rule
def every_content_type_is_stored(server: Server) -> None:
    blocks = text("Words") + [{"contentType": "DOCUMENT", "documentReference": upload(server)}]
    blocks += [{"contentType": "OBJECT", "object": value} for value in ({"a": 1}, [1], 2, True, "text")]
    agent = Agent(server).create(SETUP | {"systemPrompt": blocks}, item(1, "USER", content=blocks))
    equal(blocks, agent.read()["definition"]["systemPrompt"])
    agent.append(item(2, "CONFIGURATION", systemPrompt=blocks[::-1]), item(3, "ASSISTANT", content=blocks))
    agent.end_job()
    equal([blocks, blocks], [agent.history()[name]["content"] for name in ("item-1", "item-3")])
    equal(blocks[::-1], agent.read()["definition"]["systemPrompt"])


@cases(
    {
        "no configuration": ([item(1, "USER")],),
        "no model": ([{name: value for name, value in SETUP.items() if name != "model"}],),
        "empty system prompt": ([SETUP | {"systemPrompt": []}],),
        "assistant item": ([SETUP, item(1, "ASSISTANT")],),
        "token metrics": ([SETUP, item(1, "USER", metrics={"inputTokens": 1})],),
        "blank item id": ([SETUP | {"historyItemId": " "}],),
    }
)
def creation_rejects(server: Server, history: list[Any]) -> None:
    responds(server, 400, PATH, Agent(server).owner | {"history": history})


@rule
def creation_accepts_a_duration(server: Server) -> None:
    agent = Agent(server).create(SETUP, item(1, "USER", metrics={"durationMs": 5, "inputTokens": 0}))
    equal({"maxModelCalls": -1, "maxToolCalls": -1, "maxTokens": -1}, agent.read()["limits"])


@rule
def element_has_one_agent_instance(server: Server) -> None:
    agent = Agent(server).create(SETUP)
    responds(server, 409, PATH, agent.owner | {"history": [SETUP | {"historyItemId": "other"}]})
    responds(server, 404, PATH, agent.owner | {"history": [SETUP], "elementInstanceKey": MISSING_KEY})


@rule
def update_needs_the_owning_element(server: Server) -> None:
    agent = Agent(server).create(SETUP)
    rejects(server, agent.path, Agent(server).owner | {"status": "IDLE"}, "PATCH")
    equal([], server.do(agent.path, agent.owner | {"status": "THINKING"}, "PATCH")["createdHistory"])
    has({"status": "THINKING", "completionDate": None}, agent.read())


@rule
def repeated_item_is_flagged(server: Server) -> None:
    agent = Agent(server).create(SETUP)
    (first,) = agent.append(item(1, "USER"))
    new, repeated = agent.append(item(2, "USER"), item(1, "USER"))
    equal(first | {"isDuplicate": True}, repeated)
    has({"historyItemId": "item-2", "isDuplicate": False}, new)


@cases({"omitted": ({}, [TOOL]), "empty": ({"tools": []}, [])})
def configuration_replaces_only_given_tools(server: Server, change: Any, tools: list[Any]) -> None:
    agent = Agent(server).create(SETUP)
    agent.append(item(1, "CONFIGURATION", model="large", **change))
    agent.end_job()
    equal(tools, agent.read()["tools"])
    has({"model": "large", "systemPrompt": SETUP["systemPrompt"]}, agent.read()["definition"])


@rule
def items_of_a_superseded_lease_are_discarded_but_counted(server: Server) -> None:
    agent = Agent(server).create(SETUP)
    agent.append(item(1, "ASSISTANT", metrics={"inputTokens": 10}))
    equal((False, True), ("item-1" in agent.history(), "item-1" in agent.history(commitStatus="PENDING")))
    agent.end_job("failure", retries=1)
    agent.activate()
    agent.append(item(2, "ASSISTANT", metrics={"inputTokens": 5}))
    agent.end_job()
    eventually(True, lambda: "item-1" in agent.history(commitStatus="DISCARDED"))
    equal((False, True), ("item-1" in agent.history(), "item-2" in agent.history()))
    has({"inputTokens": 15, "modelCalls": 2}, agent.read()["metrics"])
