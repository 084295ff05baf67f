//! What all searches have in common.

use super::engine::Engine;
use super::*;

/// Waits for a message and a worker at once, so that there is one of nearly everything.
const PROCESS: &str = r#"<message id="m" name="paid"><extensionElements>
        <zeebe:subscription correlationKey="=orderId"/></extensionElements></message>
    <process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="fork"/><parallelGateway id="fork"/>
    <sequenceFlow id="b" sourceRef="fork" targetRef="pay"/><sequenceFlow id="c" sourceRef="fork" targetRef="wait"/>
    <serviceTask id="pay"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    <intermediateCatchEvent id="wait"><messageEventDefinition messageRef="m"/></intermediateCatchEvent></process>"#;

#[tokio::test]
async fn every_search_has_pages_and_refuses_what_it_does_not_know() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"variables": {"orderId": "4711"}})).await;
    for (path, count) in [
        ("/v2/process-definitions/search", 1),
        ("/v2/process-instances/search", 1),
        ("/v2/element-instances/search", 4),
        ("/v2/variables/search", 1),
        ("/v2/jobs/search", 1),
        ("/v2/incidents/search", 0),
        ("/v2/user-tasks/search", 0),
        ("/v2/message-subscriptions/search", 1),
        ("/v2/correlated-message-subscriptions/search", 0),
        ("/v2/decision-definitions/search", 0),
        ("/v2/decision-requirements/search", 0),
        ("/v2/decision-instances/search", 0),
        ("/v2/resources/search", 0),
    ] {
        let (status, found) = engine.post(path, json!({"page": {"limit": 1}})).await;
        assert_eq!(status, 200, "{path}: {found}");
        assert_eq!(found["page"]["totalItems"], count, "{path}: {found}");
        assert_eq!(found["items"].as_array().unwrap().len(), count.min(1), "{path}: {found}");
        let unknown = json!({"filter": {"colour": "red"}, "sort": [{"field": "taste"}]});
        let (status, problem) = engine.post(path, unknown).await;
        let detail = problem["detail"].as_str().unwrap();
        assert!(
            status == 400 && detail.contains("colour") && detail.contains("taste"),
            "{path}: {problem}"
        );
    }
    for path in [
        "/v2/process-definitions/",
        "/v2/process-instances/",
        "/v2/element-instances/",
        "/v2/variables/",
        "/v2/incidents/",
        "/v2/user-tasks/",
        "/v2/decision-definitions/",
        "/v2/decision-requirements/",
    ] {
        let unknown = format!("{path}2251799813999999");
        assert_eq!(call(&engine.router, "GET", &unknown, None).await.0, 404, "{path}");
        assert_eq!(call(&engine.router, "GET", &format!("{path}x"), None).await.0, 400, "{path}");
    }
    engine.broker.shutdown().await;
}
