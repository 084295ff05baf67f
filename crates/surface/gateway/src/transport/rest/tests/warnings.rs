//! FEEL warnings of elements and decisions, over the records of a real engine.

use super::engine::Engine;
use super::*;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/><zeebe:ioMapping>
        <zeebe:input source="=order.amuont" target="amount"/>
        <zeebe:output source="=order.amuont" target="again"/><zeebe:output source="=recipt" target="receipt"/>
    </zeebe:ioMapping></extensionElements></serviceTask>
    <sequenceFlow id="b" sourceRef="work" targetRef="decide"/>
    <businessRuleTask id="decide"><extensionElements>
        <zeebe:calledDecision decisionId="fee" resultVariable="fee"/></extensionElements></businessRuleTask></process>"#;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="g" name="g" namespace="n">
    <decision id="fee" name="Fee"><decisionTable id="table" hitPolicy="FIRST">
    <input id="size"><inputExpression id="x"><text>order.amuont</text></inputExpression></input><output id="o"/>
    <rule id="fallback"><inputEntry id="i"><text>-</text></inputEntry><outputEntry id="e"><text>1</text></outputEntry></rule>
    </decisionTable></decision></definitions>"#;

/// The expressions of the warnings of each row that has the field.
async fn warned(engine: &Engine, entity: &str) -> Vec<Vec<Value>> {
    let (status, found) = engine.post(&format!("/v2/{entity}/search"), json!({})).await;
    assert_eq!(status, 200, "{found}");
    let lists = found["items"].as_array().unwrap().iter().filter_map(|it| it.get("warnings"));
    lists
        .map(|it| it.as_array().unwrap().iter().map(|it| it["expression"].clone()).collect())
        .collect()
}

#[tokio::test]
async fn an_element_collects_its_distinct_warnings_and_a_decision_has_its_own() {
    let engine = Engine::with_files(PROCESS, &[("fee.dmn", DECISION)]).await;
    let variables = json!({"order": {"amount": 2}});
    let instance = engine.create(json!({"variables": variables})).await;
    assert_eq!(warned(&engine, "element-instances").await, [["order.amuont"]]);
    let (_, job) = engine.job("work", false).await;
    assert_eq!(engine.post(&format!("{job}/completion"), json!({})).await.0, 204);
    assert_eq!(warned(&engine, "element-instances").await, [["order.amuont", "recipt"]]);
    assert_eq!(warned(&engine, "decision-instances").await, [["order.amuont"]]);
    assert!(warned(&engine, "process-instances").await.is_empty());

    let evaluation = json!({"decisionDefinitionId": "fee", "variables": variables});
    let (_, evaluated) = engine.post("/v2/decision-definitions/evaluation", evaluation).await;
    let message = evaluated["warnings"][0]["message"].as_str().unwrap();
    assert!(message.contains("'amuont'"), "{message}");

    assert_eq!(engine.post(&format!("{instance}/deletion"), json!({})).await.0, 204);
    assert!(warned(&engine, "element-instances").await.is_empty());
}
