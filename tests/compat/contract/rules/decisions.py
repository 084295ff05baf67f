"""Evaluation of decisions."""

import json
from typing import Any

from data import Server, equal

from .support import MISSING_KEY, has, new_id, responds, rule, search

PATH = "/decision-definitions/evaluation"


def deploy_decision(server: Server, decision_id: str, expression: str) -> Any:
    """Returns the metadata of the decision."""
    model = f"""<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="{decision_id}-graph" name="Graph"
        namespace="http://skep.example/compat">
      <decision id="{decision_id}" name="Decision">
        <variable id="variable" name="result"/>
        <literalExpression id="logic"><text>{expression}</text></literalExpression>
      </decision>
    </definitions>"""
    deployed = server.deploy({f"{decision_id}.dmn": model.encode()})["deployments"]
    return next(one["decisionDefinition"] for one in deployed if one["decisionDefinition"])


@rule
def id_selects_the_latest_version_and_key_its_own(server: Server) -> None:
    by_id = {"decisionDefinitionId": new_id()}
    first, _ = (deploy_decision(server, by_id["decisionDefinitionId"], f"x + {version}") for version in (1, 2))
    for selection, version in ((by_id, 2), ({"decisionDefinitionKey": first["decisionDefinitionKey"]}, 1)):
        result = server.do(PATH, selection | {"variables": {"x": 10}})
        equal((version, 10 + version), (result["decisionDefinitionVersion"], json.loads(result["output"])))
        has({"failedDecisionDefinitionId": None, "decisionInstanceKey": result["decisionEvaluationKey"]}, result)


@rule
def evaluation_takes_either_an_id_or_a_key(server: Server) -> None:
    decision = deploy_decision(server, new_id(), "1")
    for body in ({}, {name: decision[name] for name in ("decisionDefinitionId", "decisionDefinitionKey")}):
        responds(server, 400, PATH, body)


@rule
def unknown_decision_is_not_found(server: Server) -> None:
    responds(server, 404, PATH, {"decisionDefinitionId": new_id()})
    responds(server, 404, PATH, {"decisionDefinitionKey": MISSING_KEY})


@rule
def failed_evaluation_names_the_decision(server: Server) -> None:
    decision_id = new_id()
    deploy_decision(server, decision_id, "assert(x, x != null)")
    result = server.do(PATH, {"decisionDefinitionId": decision_id})
    equal((decision_id, True), (result["failedDecisionDefinitionId"], bool(result["failureMessage"])))
    equal(["FAILED"], [row["state"] for row in search(server, "decision-instances", decisionDefinitionId=decision_id)])
