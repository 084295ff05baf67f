//! Instances that are suspended.

use super::engine::Engine;
use super::*;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="pay"/>
    <serviceTask id="pay"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    <sequenceFlow id="b" sourceRef="pay" targetRef="end"/><endEvent id="end"/></process>"#;

#[tokio::test]
async fn its_jobs_come_when_it_goes_on() {
    let engine = Engine::with(PROCESS).await;
    let suspended = engine.create(json!({})).await;
    let running = engine.create(json!({})).await;
    let (suspension, resumption) =
        (format!("{suspended}/suspension"), format!("{suspended}/resumption"));
    assert_eq!(engine.post(&suspension, json!({})).await.0, 204);
    assert_eq!(engine.post(&suspension, json!({})).await.0, 409);
    let (job, _) = engine.job("pay", false).await;
    assert!(running.ends_with(job["processInstanceKey"].as_str().unwrap()));
    assert_eq!(engine.post(&resumption, json!({})).await.0, 204);
    let (job, _) = engine.job("pay", false).await;
    assert!(suspended.ends_with(job["processInstanceKey"].as_str().unwrap()));
    assert_eq!(engine.post("/v2/process-instances/1/suspension", json!({})).await.0, 404);
}
