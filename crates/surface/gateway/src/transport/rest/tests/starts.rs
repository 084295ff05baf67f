//! Instances that begin or end at elements of choice, and those that a condition starts.

use super::engine::Engine;
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;
use crate::proto::process_instance_creation_runtime_instruction::Instruction;

const THREE: &str = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
    <serviceTask id="a"><extensionElements><zeebe:taskDefinition type="a"/></extensionElements></serviceTask>
    <serviceTask id="b"><extensionElements><zeebe:taskDefinition type="b"/></extensionElements></serviceTask>
    <serviceTask id="c"><extensionElements><zeebe:taskDefinition type="c"/></extensionElements></serviceTask>
    <sequenceFlow id="f" sourceRef="start" targetRef="a"/><sequenceFlow id="g" sourceRef="a" targetRef="b"/>
    <sequenceFlow id="h" sourceRef="b" targetRef="c"/></process>"#;

#[tokio::test]
async fn an_instance_runs_from_one_element_to_another() {
    let engine = Engine::with(THREE).await;
    let instance = engine
        .create(json!({
            "startInstructions": [{"elementId": "b"}],
            "runtimeInstructions": [{"type": "TERMINATE_PROCESS_INSTANCE", "afterElementId": "b"}],
            "tags": ["part"], "businessId": "order-7",
        }))
        .await;
    let (job, path) = engine.job("b", false).await;
    assert_eq!(job["tags"], json!(["part"]));
    assert_eq!(engine.post(&format!("{path}/completion"), json!({})).await.0, 204);
    assert!(!engine.has_job("c").await);
    assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 404);

    let end = proto::TerminateProcessInstanceInstruction { after_element_id: "c".to_owned() };
    let start = proto::ProcessInstanceCreationStartInstruction { element_id: "c".to_owned() };
    let request = proto::CreateProcessInstanceRequest {
        bpmn_process_id: "p".to_owned(),
        version: -1,
        start_instructions: vec![start],
        runtime_instructions: vec![proto::ProcessInstanceCreationRuntimeInstruction {
            instruction: Some(Instruction::Terminate(end)),
        }],
        ..proto::CreateProcessInstanceRequest::default()
    };
    engine.grpc.create_process_instance(tonic::Request::new(request)).await.unwrap();
    assert!(engine.has_job("c").await);

    let unknown = json!({"processDefinitionId": "p", "startInstructions": [{"elementId": "x"}]});
    let (status, problem) = engine.post("/v2/process-instances", unknown).await;
    assert_eq!(status, 400, "{problem}");
    let other = json!({
        "processDefinitionId": "p", "runtimeInstructions": [{"type": "PAUSE", "afterElementId": "b"}],
    });
    assert_eq!(engine.post("/v2/process-instances", other).await.0, 400);
    engine.broker.shutdown().await;
}

const WHEN_COLD: &str = r#"<process id="p" isExecutable="true"><startEvent id="start">
    <conditionalEventDefinition id="d"><condition>= degrees &lt; 5</condition></conditionalEventDefinition></startEvent>
    <serviceTask id="heat"><extensionElements><zeebe:taskDefinition type="heat"/></extensionElements></serviceTask>
    <sequenceFlow id="f" sourceRef="start" targetRef="heat"/></process>"#;

#[tokio::test]
async fn a_condition_that_holds_starts_its_process() {
    let engine = Engine::with(WHEN_COLD).await;
    let evaluate = async |body: Value| engine.post("/v2/conditionals/evaluation", body).await;
    let (status, warm) = evaluate(json!({"variables": {"degrees": 20}})).await;
    assert_eq!((status, &warm["processInstances"]), (200, &json!([])));
    let (_, cold) = evaluate(json!({"variables": {"degrees": 1}})).await;
    assert_eq!(fields(&cold), ["conditionalEvaluationKey", "tenantId", "processInstances"]);
    let started = &cold["processInstances"][0];
    assert_eq!(fields(started), ["processDefinitionKey", "processInstanceKey"]);
    let (job, _) = engine.job("heat", false).await;
    assert_eq!(job["processInstanceKey"], started["processInstanceKey"]);

    let definition = started["processDefinitionKey"].as_str().unwrap().parse().unwrap();
    let request = proto::EvaluateConditionalRequest {
        process_definition_key: Some(definition),
        variables: r#"{"degrees":-3}"#.to_owned(),
        tenant_id: String::new(),
    };
    let answer = engine.grpc.evaluate_conditional(tonic::Request::new(request)).await.unwrap();
    assert_eq!(answer.into_inner().process_instances[0].process_definition_key, definition);

    for (body, expected) in [
        (json!({}), 400),
        (json!({"variables": []}), 400),
        (json!({"variables": {}, "processDefinitionKey": "-1"}), 404),
    ] {
        assert_eq!(evaluate(body).await.0, expected);
    }
    engine.broker.shutdown().await;
}
