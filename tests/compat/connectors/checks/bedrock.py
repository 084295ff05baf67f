"""The AI agent on Bedrock. botocore's signer and service model check what it sends."""

import re

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.session import get_session
from botocore.validate import validate_parameters
from support import bpmn
from support.bpmn import prefixed
from support.expect import contains, equal
from support.httpbin_server import reply
from support.language_model import Model
from support.world import TOKEN

from .agent import ADD, BOTH, ECHO, SCHEMAS, SYSTEM

MODEL_ID = "eu.amazon.nova-pro-v1:0"
ACCESS_KEY = {"type": "credentials", "accessKey": "AKIDEXAMPLE", "secretKey": "{{secrets.TOKEN}}"}


def converse():
    return get_session().get_service_model("bedrock-runtime").operation_model("Converse")


def response(content, reason):
    body = {
        "output": {"message": {"role": "assistant", "content": content}},
        "stopReason": reason,
        "usage": {"inputTokens": 10, "outputTokens": 3, "totalTokens": 13},
        "metrics": {"latencyMs": 1},
    }
    validate_parameters(body, converse().output_shape)
    return reply(body)


class Bedrock(Model):
    def __init__(self, httpbin, *turns, authentication=ACCESS_KEY):
        base = f"/{bpmn.unique()}"
        self.url, self.authentication = httpbin.url + base, authentication
        self.route = httpbin.route(*turns, path=f"{base}/model/{MODEL_ID}/converse")

    def provider(self, version):
        inputs = {"region": "eu-west-1", "endpoint": self.url, "model.model": MODEL_ID}
        inputs |= prefixed("authentication", **self.authentication)
        return {"provider.type": "bedrock"} | prefixed("provider.bedrock", **inputs)

    def validated(self):
        for it in self.requests:
            validate_parameters(it | {"modelId": MODEL_ID}, converse().input_shape)
        return self.requests


def verify_signature(url, received):
    header = received.headers["Authorization"]
    names = re.search(r"SignedHeaders=([^,]+)", header)[1].split(";")
    headers = {it: received.headers[it] for it in names}
    request = AWSRequest("POST", url, headers, received.get_data())
    request.context["timestamp"] = received.headers["X-Amz-Date"]
    signer = SigV4Auth(Credentials("AKIDEXAMPLE", TOKEN), "bedrock", "eu-west-1")
    equal(received.headers["X-Amz-Content-Sha256"], signer.payload(request))
    text = signer.string_to_sign(request, signer.canonical_request(request))
    contains(header, f"Credential={signer.scope(request)},")
    contains(header, f"Signature={signer.signature(text, request)}")


def check_signed_conversation_with_tools_and_documents(world):
    reasoning = {"reasoningContent": {"reasoningText": {"text": "Hm", "signature": "s"}}}
    uses = [
        {"toolUse": {"toolUseId": it.id, "name": it.name, "input": it.arguments}} for it in BOTH
    ]
    turns = response([reasoning, *uses], "tool_use"), response([{"text": "5"}], "end_turn")
    model, skep = Bedrock(world.httpbin, *turns), world.skep
    files = [skep.upload("a.png", b"a", "image/png"), skep.upload("b.pdf", b"b", "application/pdf")]
    parameters = {"maxTokens": 50, "temperature": 0.5, "promptCaching.enabled": True}
    inputs = prefixed("provider.bedrock.model.parameters", **parameters) | SYSTEM
    agent = model.sub_process(ADD, ECHO, **inputs, **{"data.userPrompt.documents": "=files"})
    equal(skep.run(agent, files=files).completed()["agent"]["responseText"], "5")
    first, second = model.validated()
    equal([it["toolSpec"]["inputSchema"]["json"] for it in first["toolConfig"]["tools"]], SCHEMAS)
    equal(first["inferenceConfig"], {"maxTokens": 50, "temperature": 0.5})
    _, assistant, results = second["messages"]
    equal(assistant["content"], [reasoning, *uses])
    equal(
        results["content"][0], {"toolResult": {"toolUseId": "id-add", "content": [{"text": "5"}]}}
    )
    for received in model.route.requests:
        verify_signature(f"{model.url}/model/{MODEL_ID.replace(':', '%3A')}/converse", received)


def check_a_conversation_with_tool_calls_continues_without_tools(world):
    reasoning = {"reasoningContent": {"reasoningText": {"text": "Hm", "signature": "s"}}}
    use = {"toolUse": {"toolUseId": "id-add", "name": "add", "input": BOTH[0].arguments}}
    turns = response([reasoning, {"text": ""}, use], "tool_use"), response([{"text": "5"}], "end_turn")
    model = Bedrock(world.httpbin, *turns)
    first = model.sub_process(ADD, **{"data.response.includeAgentContext": True})
    world.skep.run(first, model.task(**{"data.context": "=agent.context"})).completed()
    _, with_tools, without = model.validated()
    equal(with_tools["messages"][1]["content"], [reasoning, use])
    kinds = {kind for it in without["messages"] for block in it["content"] for kind in block}
    equal((kinds, "toolConfig" in without), ({"text", "reasoningContent"}, False))
    equal(without["messages"][2]["content"], [{"text": 'Result of tool call "id-add": 5'}])


def check_api_key_and_json_response(world):
    key = {"type": "apiKey", "apiKey": "{{secrets.TOKEN}}"}
    model = Bedrock(world.httpbin, response([{"text": '{"n": 1}'}], "end_turn"), authentication=key)
    schema = {"type": "object", "properties": {"n": {"type": "number", "minimum": 1}}}
    task = model.task(**prefixed("data.response.format", type="json", schema=schema))
    equal(world.skep.run(task).completed()["agent"]["responseJson"], {"n": 1})
    assert "outputConfig" in model.validated()[0]
    equal(model.route.requests[0].headers["Authorization"], f"Bearer {TOKEN}")


def check_custom_request_parts(world):
    model = Bedrock(world.httpbin, response([{"text": "ok"}], "end_turn"))
    guardrail = {"guardrailIdentifier": "g1", "guardrailVersion": "1"}
    parts = {"headers": {"Team": "x"}, "queryParameters": {"v": 1}}
    parts["bodyProperties"] = {"guardrailConfig": guardrail}
    world.skep.run(model.task(**prefixed("provider.bedrock", **parts))).completed()
    (request,) = model.route.requests
    equal((model.validated()[0]["guardrailConfig"], request.headers["Team"]), (guardrail, "x"))
    verify_signature(f"{model.url}/model/{MODEL_ID.replace(':', '%3A')}/converse?v=1", request)


def check_failures_name_their_cause(world):
    for turn, cause in [
        (
            reply({"message": "No access to the model"}, 403),
            "403 Forbidden: No access to the model",
        ),
        (response([{"text": "No"}], "content_filtered"), "MODEL_RESPONSE_CONTENT_FILTERED"),
        (response([{"text": "No"}], "guardrail_intervened"), "MODEL_RESPONSE_GUARDRAIL_INTERVENED"),
        (response([{"text": "Half"}], "malformed_model_output"), "'malformed_model_output'"),
    ]:
        contains(world.skep.run(Bedrock(world.httpbin, turn).task()).incident(), cause)
