//! Jobs that are no element's own: of listeners and of ad-hoc sub-processes.

use super::engine::Engine;
use super::*;
use crate::proto;
use crate::proto::activated_job::{JobKind, ListenerEventType};
use crate::proto::gateway_server::Gateway as _;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="choice"/>
    <adHocSubProcess id="choice">
        <extensionElements>
            <zeebe:taskDefinition type="choose"/>
            <zeebe:executionListeners><zeebe:executionListener eventType="start" type="prepare"/></zeebe:executionListeners>
        </extensionElements>
        <serviceTask id="call"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
        <serviceTask id="write"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    </adHocSubProcess>
    <sequenceFlow id="b" sourceRef="choice" targetRef="end"/><endEvent id="end"/></process>"#;

#[tokio::test]
async fn a_lease_is_shown_by_whoever_answers() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"tags": ["vip"]})).await;
    let (job, path) = engine.job("prepare", true).await;
    assert_eq!(
        (&job["kind"], &job["listenerEventType"], &job["tags"]),
        (&json!("EXECUTION_LISTENER"), &json!("START"), &json!(["vip"]))
    );
    let token = &job["jobLeaseToken"];
    let completion = format!("{path}/completion");
    assert_eq!(engine.post(&completion, json!({})).await.0, 409);
    assert_eq!(engine.post(&completion, json!({"jobLeaseToken": "old"})).await.0, 409);
    assert_eq!(engine.post(&completion, json!({"jobLeaseToken": token})).await.0, 204);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_worker_chooses_what_an_ad_hoc_sub_process_does() {
    let engine = Engine::with(PROCESS).await;
    let instance = engine.create(json!({})).await;
    let prepare = engine.grpc_job("prepare").await;
    assert_eq!(
        (prepare.kind(), prepare.listener_event_type()),
        (JobKind::ExecutionListener, ListenerEventType::Start)
    );
    engine.grpc_complete(prepare.key, proto::JobResult::default()).await;

    let (job, path) = engine.job("choose", false).await;
    assert_eq!(job["kind"], "AD_HOC_SUB_PROCESS");
    let chosen = json!([{"elementId": "call", "variables": {"number": 7}}]);
    let result = json!({"type": "adHocSubProcess", "activateElements": chosen});
    assert_eq!(engine.post(&format!("{path}/completion"), json!({"result": result})).await.0, 204);

    let (work, path) = engine.job("work", false).await;
    assert_eq!((&work["elementId"], &work["variables"]["number"]), (&json!("call"), &json!(7)));
    // The job of an element has nothing to decide.
    let denied = json!({"result": {"denied": true}});
    let (status, problem) = engine.post(&format!("{path}/completion"), denied).await;
    assert_eq!(status, 400, "{problem}");
    assert_eq!(engine.post(&format!("{path}/completion"), json!({})).await.0, 204);

    let again = engine.grpc_job("choose").await;
    assert_eq!(again.kind(), JobKind::AdHocSubProcess);
    let done = proto::JobResult {
        is_completion_condition_fulfilled: Some(true),
        ..proto::JobResult::default()
    };
    engine.grpc_complete(again.key, done).await;
    let (status, _) = engine.post(&format!("{instance}/cancellation"), json!({})).await;
    assert_eq!(status, 404, "it has ended");
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn jobs_of_a_higher_priority_come_first() {
    let engine = Engine::with(PROCESS).await;
    let mut keys = Vec::new();
    for _ in 0..3 {
        engine.create(json!({})).await;
    }
    // All three are known before any is changed: they are given back by failing.
    for _ in 0..3 {
        keys.push(engine.job("prepare", false).await);
    }
    for (_, path) in &keys {
        assert_eq!(engine.post(&format!("{path}/failure"), json!({"retries": 3})).await.0, 204);
    }
    let (_, path) = &keys[1];
    let body = Some(json!({"changeset": {"priority": 5}}));
    assert_eq!(call(&engine.router, "PATCH", path, body).await.0, 204);
    let job_key = keys[2].0["jobKey"].as_str().unwrap().parse().unwrap();
    let update = |priority| {
        let request = proto::UpdateJobPriorityRequest {
            job_key,
            priority,
            ..proto::UpdateJobPriorityRequest::default()
        };
        engine.grpc.update_job_priority(tonic::Request::new(request))
    };
    assert_eq!(update(None).await.unwrap_err().code(), tonic::Code::InvalidArgument);
    update(Some(9)).await.unwrap();
    let (first, _) = engine.job("prepare", false).await;
    let second = engine.grpc_job("prepare").await;
    assert_eq!((&first["jobKey"], &first["priority"]), (&keys[2].0["jobKey"], &json!(9)));
    assert_eq!(second.key.to_string(), keys[1].0["jobKey"]);
    assert_eq!(second.priority, 5);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_terminating_instance_names_the_job_of_its_cancel_listener() {
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true"><extensionElements><zeebe:executionListeners>
        <zeebe:executionListener eventType="cancel" type="undo"/></zeebe:executionListeners></extensionElements>
        <startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="a"/>
        <serviceTask id="a"><extensionElements><zeebe:taskDefinition type="a"/></extensionElements></serviceTask>
        </process>"#,
    )
    .await;
    let instance = engine.create(json!({})).await;
    assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    let (job, _) = engine.job("undo", false).await;
    let expected =
        format!("is terminating, and waits for job '{}'", job["jobKey"].as_str().unwrap());
    let mapping = json!({"sourceElementId": "a", "targetElementId": "a"});
    let target = &job["processDefinitionKey"];
    let migration = json!({"targetProcessDefinitionKey": target, "mappingInstructions": [mapping]});
    for (action, body, code) in [
        ("cancellation", json!({}), 409),
        ("suspension", json!({}), 404),
        ("modification", json!({"activateInstructions": [{"elementId": "a"}]}), 404),
        ("migration", migration, 404),
        ("deletion", json!({}), 409),
    ] {
        let (status, problem) = engine.post(&format!("{instance}/{action}"), body).await;
        assert_eq!(status, code, "{action}: {problem}");
        assert!(problem["detail"].as_str().unwrap().contains(&expected), "{action}: {problem}");
    }
    engine.broker.shutdown().await;
}
