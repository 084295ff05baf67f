"""Scripted language models in three wire formats, and agents that call them."""

import json
from dataclasses import dataclass

from werkzeug import Response

from . import bpmn
from .bpmn import Element, prefixed, tag
from .httpbin_server import reply

AGENT = "io.camunda.agenticai:aiagent"
PATHS = {"completions": "/chat/completions", "responses": "/responses", "messages": "/v1/messages"}
RESULT = "={id: toolCall._meta.id, name: toolCall._meta.name, content: toolCallResult}"


@dataclass
class Call:
    name: str
    # Text is sent as it is.
    arguments: dict | str

    @property
    def id(self):
        return f"id-{self.name}"

    def encoded(self):
        return self.arguments if isinstance(self.arguments, str) else json.dumps(self.arguments)


def completions(text, calls):
    calls = [
        {"id": it.id, "type": "function", "function": {"name": it.name, "arguments": it.encoded()}}
        for it in calls
    ]
    message = {"role": "assistant", "content": text, "tool_calls": calls or None}
    return {
        "choices": [{"message": message, "finish_reason": "tool_calls" if calls else "stop"}],
        "usage": {"prompt_tokens": 10, "completion_tokens": 3},
    }


def responses(text, calls):
    output = [
        {"type": "function_call", "call_id": it.id, "name": it.name, "arguments": it.encoded()}
        for it in calls
    ] or [{"type": "message", "content": [{"type": "output_text", "text": text}]}]
    usage = {"input_tokens": 10, "output_tokens": 3}
    return {"status": "completed", "output": output, "usage": usage}


def messages(text, calls):
    content = [
        {"type": "tool_use", "id": it.id, "name": it.name, "input": it.arguments} for it in calls
    ] or [{"type": "text", "text": text}]
    usage = {"input_tokens": 10, "output_tokens": 3}
    return {"content": content, "stop_reason": "tool_use" if calls else "end_turn", "usage": usage}


def respond(turn, wire="completions"):
    """A turn is a text, a list of calls, or a whole response."""
    if isinstance(turn, Response):
        return turn
    encode = {"completions": completions, "responses": responses, "messages": messages}[wire]
    return reply(encode(turn, []) if isinstance(turn, str) else encode(None, turn))


class Model:
    """Sends its turns in order, and repeats the last one."""

    def __init__(self, httpbin, *turns, wire="completions", held=False):
        self.wire, base = wire, f"/{bpmn.unique()}"
        self.url = httpbin.url + base
        responses = (respond(it, wire) for it in turns)
        self.route = httpbin.route(*responses, held=held, path=base + PATHS[wire])

    @property
    def requests(self):
        return [it.json for it in self.route.requests]

    def provider(self, version):
        name = "anthropic" if self.wire == "messages" else "openai"
        connection = {"endpoint": self.url, "authentication.apiKey": "{{secrets.TOKEN}}"}
        if version == 1:
            name, inputs = name.replace("openai", "openaiCompatible"), connection
        else:
            inputs = prefixed("backend.custom", **connection, **{"authentication.type": "apiKey"})
            inputs |= {"backend.type": "custom", "api.type": self.wire}
        inputs |= {"model.model": "scripted"}
        return {"provider.type": name} | prefixed(f"provider.{name}", **inputs)

    def task(self, version=1, **settings):
        """Its result is the variable `agent`."""
        job_type = f"{AGENT}:1" if version == 1 else f"{AGENT}:task:2"
        inputs = {"data.userPrompt.prompt": "Help", "data.context": "=agent.context"}
        settings = self.provider(version) | inputs | settings
        return bpmn.task(job_type, resultVariable="agent", **settings)

    def sub_process(self, *children, version=1, collects=True, **settings):
        """Version 2 reports to an agent instance."""
        job_type = f"{AGENT}-job-worker:1" if version == 1 else f"{AGENT}:subprocess:2"
        inputs = {"data.userPrompt.prompt": "Help", "agentContext": "=agent.context"}
        inputs |= {"data.response.includeAgentContext": True}
        settings = self.provider(version) | inputs | settings
        element = bpmn.task(job_type, "adHocSubProcess", resultVariable=None, **settings)
        output = tag("zeebe:output", source="=agent", target="agent")
        element.content = element.content.replace(
            "</zeebe:ioMapping>", output + "</zeebe:ioMapping>"
        )
        if collects:
            extend(
                element,
                tag("zeebe:adHoc", outputCollection="toolCallResults", outputElement=RESULT),
            )
        if version == 2:
            extend(element, tag("zeebe:agentDefinition", agentType="aiAgentSubProcess"))
        element.content += "".join(children)
        return element


def extend(element, extension):
    element.content = element.content.replace(
        "<extensionElements>", "<extensionElements>" + extension
    )
    return element


def child(name, element, documentation=""):
    text = tag("documentation", documentation) if documentation else ""
    return tag(element.kind, text, element.content, id=name)


def script(name, expression, documentation="", **inputs):
    mappings = (tag("zeebe:input", target=k, source=v) for k, v in inputs.items())
    extensions = tag(
        "extensionElements",
        tag("zeebe:script", expression=expression, resultVariable="toolCallResult"),
        tag("zeebe:ioMapping", *mappings),
    )
    return child(name, Element("scriptTask", extensions), documentation)


def tool_loop(agent, *children):
    """The model of an agent as a task, which loops through the sub-process `tools`."""
    each = tag(
        "zeebe:loopCharacteristics",
        inputCollection="=agent.toolCalls",
        inputElement="toolCall",
        outputCollection="toolCallResults",
        outputElement=RESULT,
    )
    extensions = tag(
        "extensionElements",
        tag("zeebe:adHoc", activeElementsCollection="=[toolCall._meta.name]"),
        tag("zeebe:ioMapping", tag("zeebe:input", target="toolCallResult")),
    )
    loop = tag("multiInstanceLoopCharacteristics", tag("extensionElements", each))
    condition = tag("conditionExpression", "=count(agent.toolCalls) &gt; 0")
    parts = (
        tag("adHocSubProcess", extensions, loop, *children, id="tools"),
        tag("sequenceFlow", condition, id="call", sourceRef="step2", targetRef="tools"),
        tag("sequenceFlow", id="return", sourceRef="tools", targetRef="step1"),
    )
    xml = bpmn.process(agent, Element("exclusiveGateway"))
    xml = xml.replace('id="step2"', 'id="step2" default="to-step3"')
    return xml.replace("</process>", "".join(parts) + "</process>")
