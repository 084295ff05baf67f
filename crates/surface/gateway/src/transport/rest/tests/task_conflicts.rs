//! Two users who work on the same task.

use futures::future::join_all;

use super::engine::Engine;
use super::*;

/// Starts a process with one user task, and returns the key of that task or of its job.
async fn start(extensions: &str, list: &str, field: &str) -> (Engine, String) {
    let engine = Engine::with(&format!(
        r#"<process id="p" isExecutable="true"><startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="task"/>
        <userTask id="task"><extensionElements>{extensions}</extensionElements></userTask></process>"#
    ))
    .await;
    engine.create(json!({})).await;
    let (_, found) = engine.post(&format!("/v2/{list}/search"), json!({})).await;
    let key = found["items"][0][field].as_str().unwrap().to_owned();
    (engine, key)
}

async fn native() -> (Engine, String) {
    let (engine, key) = start("<zeebe:userTask/>", "user-tasks", "userTaskKey").await;
    (engine, format!("/v2/user-tasks/{key}"))
}

async fn assignee(engine: &Engine, task: &str) -> Value {
    call(&engine.router, "GET", task, None).await.1["assignee"].take()
}

#[tokio::test]
async fn one_of_several_concurrent_claims_succeeds() {
    let (engine, task) = native().await;
    let path = format!("{task}/assignment");
    let users = ["ada", "bob", "cy", "dee"];
    let claims =
        users.map(|it| engine.post(&path, json!({"assignee": it, "allowOverride": false})));
    let mut statuses: Vec<u16> = join_all(claims).await.into_iter().map(|it| it.0).collect();
    let winner = statuses.iter().position(|it| *it == 204).unwrap();
    assert_eq!(assignee(&engine, &task).await, users[winner]);
    statuses.remove(winner);
    assert_eq!(statuses, [409; 3]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_stale_page_does_not_override_another_user() {
    let (engine, task) = native().await;
    let (assignment, completion) = (format!("{task}/assignment"), format!("{task}/completion"));
    let unassign = async |query: &str| {
        call(&engine.router, "DELETE", &format!("{task}/assignee?{query}"), None).await.0
    };
    assert_eq!(
        engine.post(&assignment, json!({"assignee": "ada", "expectedAssignee": ""})).await.0,
        204
    );
    for stale in ["", "bob"] {
        assert_eq!(unassign(&format!("expectedAssignee={stale}")).await, 409);
        assert_eq!(
            engine.post(&assignment, json!({"assignee": "bob", "expectedAssignee": stale})).await.0,
            409
        );
        let (status, problem) = engine.post(&completion, json!({"expectedAssignee": stale})).await;
        assert_eq!(status, 409);
        assert!(
            problem["detail"].as_str().unwrap().contains("its assignee has changed"),
            "{problem}"
        );
    }
    assert_eq!(assignee(&engine, &task).await, "ada");
    assert_eq!(unassign("expectedAssignee=ada").await, 204);
    assert_eq!(assignee(&engine, &task).await, Value::Null);
    assert_eq!(engine.post(&completion, json!({"expectedAssignee": ""})).await.0, 204);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_completion_expects_variables_as_a_search_returns_them() {
    for (extensions, list, field) in
        [("<zeebe:userTask/>", "user-tasks", "userTaskKey"), ("", "jobs", "jobKey")]
    {
        let (engine, key) = start(extensions, list, field).await;
        let (_, found) = engine.post("/v2/process-instances/search", json!({})).await;
        let instance = found["items"][0]["processInstanceKey"].as_str().unwrap().to_owned();
        let values = json!({"amount": 90_000, "id": u64::MAX, "rates": [0.1, 1e300, -0.0, 1e-7], "text": "a\u{0}ü😀"});
        let path = format!("/v2/element-instances/{instance}/variables");
        assert_eq!(
            call(&engine.router, "PUT", &path, Some(json!({"variables": values}))).await.0,
            204
        );
        let path = format!("/v2/{list}/{key}/completion");
        for stale in [json!({"amount": 100}), json!({"id": u64::MAX - 1}), json!({"text": null})] {
            let (status, problem) = engine.post(&path, json!({"expectedVariables": stale})).await;
            assert_eq!(status, 409, "{problem}");
        }
        assert_eq!(engine.post(&path, json!({"expectedVariables": [1]})).await.0, 400);
        let (_, found) = engine.post("/v2/variables/search", json!({})).await;
        let read = |it: &Value| {
            let value: Value = serde_json::from_str(it["value"].as_str().unwrap()).unwrap();
            (it["name"].as_str().unwrap().to_owned(), value)
        };
        let seen: serde_json::Map<_, _> =
            found["items"].as_array().unwrap().iter().map(read).collect();
        assert_eq!(seen.len(), 4);
        assert_eq!(engine.post(&path, json!({"expectedVariables": seen})).await.0, 204);
        engine.broker.shutdown().await;
    }
}

#[tokio::test]
async fn a_job_based_task_has_no_claim_and_completes_once() {
    let (engine, job) =
        start(r#"<zeebe:assignmentDefinition assignee="ada"/>"#, "jobs", "jobKey").await;
    let claim = json!({"assignee": "bob", "allowOverride": false});
    assert_eq!(engine.post(&format!("/v2/user-tasks/{job}/assignment"), claim).await.0, 404);
    let path = format!("/v2/jobs/{job}/completion");
    let (one, other) = tokio::join!(engine.post(&path, json!({})), engine.post(&path, json!({})));
    assert_eq!((one.0.min(other.0), one.0.max(other.0)), (204, 404));
    engine.broker.shutdown().await;
}
