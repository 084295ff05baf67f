//! Version tags as expressions.

use super::engine::Engine;
use super::*;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="decide"/>
    <businessRuleTask id="decide"><extensionElements>
        <zeebe:calledDecision decisionId="d" resultVariable="fee" bindingType="versionTag" versionTag="=tags[1]"/>
    </extensionElements></businessRuleTask><sequenceFlow id="b" sourceRef="decide" targetRef="run"/>
    <serviceTask id="run"><extensionElements><zeebe:taskDefinition type="run"/><zeebe:linkedResources>
        <zeebe:linkedResource linkName="script" resourceId="r" resourceType="RPA" bindingType="versionTag" versionTag="=tags[2]"/>
    </zeebe:linkedResources></extensionElements></serviceTask><sequenceFlow id="c" sourceRef="run" targetRef="check"/>
    <userTask id="check"><extensionElements><zeebe:userTask/>
        <zeebe:formDefinition formId="f" bindingType="versionTag" versionTag="=tags[3]"/>
    </extensionElements></userTask></process>"#;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/"
    xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="g" name="G" namespace="n">
    <decision id="d" name="D"><extensionElements><zeebe:versionTag value="one"/></extensionElements>
    <literalExpression><text>7</text></literalExpression></decision></definitions>"#;

#[tokio::test]
async fn an_expression_selects_a_decision_a_resource_and_a_form() {
    let files = [
        ("d.dmn", DECISION),
        ("r.rpa", r#"{"id": "r", "versionTag": "two", "script": "x"}"#),
        ("f.form", r#"{"id": "f", "versionTag": "three", "components": []}"#),
    ];
    let engine = Engine::with_files(PROCESS, &files).await;
    engine.create(json!({"variables": {"tags": ["one", "two", "three"]}})).await;
    let (job, path) = engine.job("run", false).await;
    assert_eq!(job["variables"]["fee"], 7);
    assert_eq!(engine.post(&format!("{path}/completion"), json!({})).await.0, 204);
    let (_, tasks) = engine.post("/v2/user-tasks/search", json!({})).await;
    assert!(tasks["items"][0]["formKey"].is_string(), "{tasks}");

    engine.create(json!({"variables": {"tags": ["one", "other"]}})).await;
    let (_, incidents) = engine.post("/v2/incidents/search", json!({})).await;
    assert!(incidents["items"][0]["errorMessage"].as_str().unwrap().contains("'other'"));
}
