//! Names, keys and numbers of variables that are too large are refused before the engine hears of them.

use super::*;
use crate::limits::{NAME_BYTES_MAX, VARIABLES_MAX};

#[tokio::test]
async fn names_and_keys_that_are_too_long_are_refused() {
    let (broker, router) = echo(1);
    let long = "x".repeat(NAME_BYTES_MAX + 1);
    let variables = json!({long.as_str(): 1});
    let activation = |field: &str, value: Value| {
        let mut body = json!({"type": "pay", "timeout": 1000, "maxJobsToActivate": 1});
        body[field] = value;
        body
    };
    for (method, path, body) in [
        ("POST", "/v2/process-instances", json!({"processDefinitionId": long})),
        (
            "POST",
            "/v2/process-instances",
            json!({"processDefinitionId": "p", "variables": variables}),
        ),
        (
            "POST",
            "/v2/process-instances",
            json!({"processDefinitionId": "p", "fetchVariables": [long]}),
        ),
        ("POST", "/v2/messages/publication", json!({"name": long})),
        ("POST", "/v2/messages/publication", json!({"name": "m", "correlationKey": long})),
        ("POST", "/v2/messages/publication", json!({"name": "m", "messageId": long})),
        ("POST", "/v2/messages/correlation", json!({"name": long})),
        ("POST", "/v2/messages/correlation", json!({"name": "m", "correlationKey": long})),
        ("POST", "/v2/signals/broadcast", json!({"signalName": long})),
        ("POST", "/v2/decision-definitions/evaluation", json!({"decisionDefinitionId": long})),
        ("POST", "/v2/jobs/activation", activation("type", json!(long))),
        ("POST", "/v2/jobs/activation", activation("worker", json!(long))),
        ("POST", "/v2/jobs/activation", activation("fetchVariable", json!([long]))),
        ("POST", &format!("{JOB}/completion"), json!({"variables": variables})),
        ("POST", &format!("{JOB}/failure"), json!({"variables": variables})),
        ("POST", &format!("{JOB}/error"), json!({"errorCode": long})),
        (
            "PUT",
            "/v2/element-instances/2251799813685256/variables",
            json!({"variables": variables}),
        ),
    ] {
        let (status, answer) = call(&router, method, path, Some(body)).await;
        let detail = answer["detail"].as_str().unwrap_or_default();
        assert_eq!(status, 400, "{path}: {detail}");
        assert!(detail.contains("32768") && detail.contains("32769"), "{path}: {detail}");
        assert!(detail.len() < 300, "{path}: the answer repeats what is too long");
    }
    assert!(broker.sent.lock().is_empty());
}

#[tokio::test]
async fn too_many_variables_are_refused() {
    let (broker, router) = echo(1);
    let variables = |count: usize| {
        let entries = (0..count).map(|number| (number.to_string(), json!(1)));
        Value::Object(entries.collect())
    };
    let set = "/v2/element-instances/2251799813685256/variables";
    let most = json!({"variables": variables(VARIABLES_MAX)});
    assert_eq!(call(&router, "PUT", set, Some(most)).await.0, 204);
    broker.sent.lock().clear();
    let many = variables(VARIABLES_MAX + 1);
    for (method, path, body) in [
        ("POST", "/v2/process-instances", json!({"processDefinitionId": "p", "variables": many})),
        ("POST", "/v2/messages/publication", json!({"name": "m", "variables": many})),
        ("POST", "/v2/messages/correlation", json!({"name": "m", "variables": many})),
        ("POST", "/v2/signals/broadcast", json!({"signalName": "s", "variables": many})),
        (
            "POST",
            "/v2/decision-definitions/evaluation",
            json!({"decisionDefinitionId": "d", "variables": many}),
        ),
        ("POST", &format!("{JOB}/completion"), json!({"variables": many})),
        ("PUT", set, json!({"variables": many})),
    ] {
        let (status, answer) = call(&router, method, path, Some(body)).await;
        let detail = answer["detail"].as_str().unwrap_or_default();
        assert_eq!(status, 400, "{path}: {detail}");
        assert!(detail.contains("more than 10000 variables"), "{path}: {detail}");
    }
    assert!(broker.sent.lock().is_empty());
}
