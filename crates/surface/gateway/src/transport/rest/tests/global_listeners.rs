//! Task listeners of all processes.

use super::engine::Engine;
use super::*;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="approve"/>
    <userTask id="approve"><extensionElements><zeebe:userTask/></extensionElements></userTask>
    <sequenceFlow id="b" sourceRef="approve" targetRef="end"/><endEvent id="end"/></process>"#;

#[tokio::test]
async fn they_hear_of_every_task_until_they_are_deleted() {
    let engine = Engine::with(PROCESS).await;
    let listener = json!({"id": "audit", "type": "audit", "eventTypes": ["Creating"]});
    let (status, created) = engine.post("/v2/global-task-listeners", listener.clone()).await;
    assert_eq!((status, &created["retries"], &created["source"]), (201, &json!(3), &json!("API")));
    assert_eq!(created["priority"], 50);
    assert_eq!(engine.post("/v2/global-task-listeners", listener).await.0, 409);
    engine.create(json!({})).await;
    let (job, _) = engine.job("audit", false).await;
    assert_eq!(job["listenerEventType"], "CREATING");
    let path = "/v2/global-task-listeners/audit";
    let change = json!({"type": "log", "eventTypes": ["all"], "retries": 1});
    let (status, updated) = call(&engine.router, "PUT", path, Some(change)).await;
    assert_eq!((status.as_u16(), updated["eventTypes"].as_array().unwrap().len()), (200, 5));
    assert_eq!(call(&engine.router, "GET", path, None).await, (status, updated));
    assert_eq!(call(&engine.router, "DELETE", path, None).await.0.as_u16(), 204);
    assert_eq!(call(&engine.router, "GET", path, None).await.0.as_u16(), 404);
    assert_eq!(call(&engine.router, "DELETE", path, None).await.0.as_u16(), 404);
    let odd = json!({"id": "odd", "type": "odd", "eventTypes": ["sleeping"]});
    assert_eq!(engine.post("/v2/global-task-listeners", odd).await.0, 400);
}

#[tokio::test]
async fn they_are_found_by_what_they_are() {
    let engine = Engine::with(PROCESS).await;
    for (id, events, priority) in
        [("a", json!(["creating"]), 1), ("b", json!(["all"]), 3), ("c", json!(["updating"]), 2)]
    {
        let listener = json!({"id": id, "type": "t", "eventTypes": events, "priority": priority});
        assert_eq!(engine.post("/v2/global-task-listeners", listener).await.0, 201);
    }
    let found = async |request| {
        let (status, page) = engine.post("/v2/global-task-listeners/search", request).await;
        assert_eq!(status, 200, "{page}");
        let items = page["items"].as_array().unwrap();
        let ids: Vec<_> = items.iter().map(|item| item["id"].as_str().unwrap()).collect();
        ids.concat()
    };
    assert_eq!(found(json!({})).await, "abc");
    assert_eq!(found(json!({"sort": [{"field": "priority", "order": "DESC"}]})).await, "bca");
    assert_eq!(found(json!({"filter": {"eventTypes": ["creating"]}})).await, "ab");
    assert_eq!(found(json!({"filter": {"eventTypes": ["all"], "source": "api"}})).await, "b");
    assert_eq!(found(json!({"filter": {"eventTypes": [{"$neq": "creating"}]}})).await, "c");
    assert_eq!(
        found(json!({"filter": {"priority": {"$gte": 2}, "id": {"$like": "?"}}})).await,
        "bc"
    );
    assert_eq!(found(json!({"filter": {"source": "configuration"}})).await, "");
    let odd = json!({"filter": {"eventTypes": ["sleeping"]}});
    assert_eq!(engine.post("/v2/global-task-listeners/search", odd).await.0, 400);
}
