//! Authorization of commands beyond the four callers of `server/tests/access`.

use skep_protocol::access::Permission;
use skep_protocol::permission;

use super::protected::{Protected, rights};
use super::*;

const CREATE: Permission = permission!(ProcessDefinition: CreateProcessInstance);
const CLAIM_TASK: Permission = permission!(ProcessDefinition: ClaimUserTask);

/// The key of a job or a user task in a new instance.
async fn key_of(server: &Protected, list: &str, field: &str) -> String {
    server.find(list, json!({"processInstanceKey": server.create("p", "id").await}), field).await
}

#[tokio::test]
async fn a_claim_takes_only_a_free_task_and_only_for_the_caller() {
    let server = Protected::start(1).await;
    let task = key_of(&server, "user-tasks", "userTaskKey").await;
    let path = format!("POST /v2/user-tasks/{task}/assignment");
    let assign = async |body: Value| {
        server.with(rights(&[(CLAIM_TASK, "p")]), &format!("{path} {body}")).await.0
    };
    assert_eq!(assign(json!({"assignee": "ben", "allowOverride": false})).await, 403);
    server.admin(&format!("{path} {}", json!({"assignee": "ben"}))).await;
    assert_eq!(assign(json!({"assignee": "ada"})).await, 403);
    assert_eq!(assign(json!({"assignee": "ada", "allowOverride": false})).await, 409);
}

#[tokio::test]
async fn a_repeated_creation_is_authorized_again() {
    let server = Protected::start(1).await;
    let line = r#"POST /v2/process-instances {"processDefinitionId":"a","operationReference":7}"#;
    let first = server.with(rights(&[(CREATE, "a")]), line).await;
    assert_eq!(server.with(rights(&[]), line).await.0, 403);
    assert_eq!(server.with(rights(&[(CREATE, "a")]), line).await, first);
}

#[tokio::test]
async fn the_timeout_of_a_result_shows_an_incident_only_to_its_readers() {
    let server = Protected::start(1).await;
    let line = r#"POST /v2/process-instances {"processDefinitionId":"p","variables":{"id":"id"},"awaitCompletion":true,"requestTimeout":200}"#;
    let (status, problem) = server.with(rights(&[(CREATE, "p")]), line).await;
    assert!(status == 504 && !problem.to_string().contains("broken"), "{problem}");
}

#[tokio::test]
async fn a_correlation_across_partitions_needs_no_further_rights() {
    let server = Protected::start(3).await;
    // Consecutive instances are on different partitions, and a subscription is on that of its correlation key.
    for _ in 0..3 {
        let key = server.create("p", "id").await;
        let publish = r#"POST /v2/messages/publication {"name":"paid","correlationKey":"id","timeToLive":60000}"#;
        assert_eq!(
            server.with(rights(&[(permission!(Message: Create), "paid")]), publish).await.0,
            200
        );
        let filter = json!({"filter": {"processInstanceKey": key, "elementId": "wait", "state": "COMPLETED"}});
        let search = format!("POST /v2/element-instances/search {filter}");
        while server.admin(&search).await["items"][0].is_null() {
            tokio::task::yield_now().await;
        }
    }
}

#[tokio::test]
async fn the_rate_limit_rejects_new_work_and_never_a_completion() {
    let server = Protected::start(1).await;
    let job = key_of(&server, "jobs", "jobKey").await;
    server.gateway.limit_tenant_rates("1".parse().unwrap());
    let publish = r#"POST /v2/messages/publication {"name":"other"}"#;
    let results = futures::future::join_all((0..50).map(|_| server.send("admin", publish))).await;
    let (status, problem) = results.iter().find(|(status, _)| *status != 200).unwrap();
    assert_eq!((*status, &problem["title"]), (503, &json!("RESOURCE_EXHAUSTED")));
    assert_eq!(results[0].0, 200);
    server.admin(&format!("POST /v2/jobs/{job}/completion {{}}")).await;
    server.admin(r#"POST /v2/messages/publication {"name":"other","tenantId":"red"}"#).await;
}
