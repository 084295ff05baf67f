//! The durable state of connector runtimes.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use skep_engine::limits::CLUSTER_VARIABLES_BYTES_MAX;

use super::engine::Engine;
use super::*;

const WEBHOOK: &str = r#"<process id="p" isExecutable="true"><startEvent id="s"><extensionElements><zeebe:properties>
    <zeebe:property name="inbound.type" value="io.camunda:webhook:1"/>
    <zeebe:property name="inbound.context" value="/orders"/></zeebe:properties></extensionElements></startEvent></process>"#;

async fn post(engine: &Engine, path: &str, body: Value) -> (u16, Value) {
    let (status, body) = call(&engine.router, "POST", &format!("/v2/{path}"), Some(body)).await;
    (status.as_u16(), body)
}

async fn swap(engine: &Engine, expected: Option<&str>, value: Option<&str>) -> Value {
    let request =
        json!({"id": "a", "processDefinitionId": "p", "expected": expected, "value": value});
    let (status, body) = post(engine, "connectors/tokens/swap", request).await;
    assert_eq!(status, 200, "{body}");
    body["value"].clone()
}

#[tokio::test]
async fn one_of_concurrent_swaps_wins() {
    let engine = Engine::with_partitions(2, WEBHOOK, &[]).await;
    let mut stored = None;
    for values in [["a", "b", "c"], ["d", "e", "f"]] {
        let swaps = values.map(|it| swap(&engine, stored.as_deref(), Some(it)));
        let results = futures::future::join_all(swaps).await;
        assert!(results.iter().all(|it| *it == results[0]), "{results:?}");
        stored = results[0].as_str().map(str::to_owned);
        assert!(values.contains(&stored.as_deref().unwrap()));
    }
    assert_eq!(swap(&engine, Some("other"), None).await, json!(stored));
    assert_eq!(swap(&engine, stored.as_deref(), None).await, Value::Null);
}

#[tokio::test]
async fn connector_state_is_no_cluster_variable() {
    let engine = Engine::with(WEBHOOK).await;
    swap(&engine, None, Some(&"x".repeat(10_000))).await;
    let expression = json!({"expression": "=camunda", "tenantId": "<default>"});
    assert_eq!(post(&engine, "expression/evaluation", expression).await.1["result"], Value::Null);
    // It fits only if the token does not count.
    let large = json!({"name": "a", "value": "x".repeat(CLUSTER_VARIABLES_BYTES_MAX - 5_000)});
    assert_eq!(post(&engine, "cluster-variables/tenants/%3Cdefault%3E", large).await.0, 200);
    let (_, found) = post(&engine, "cluster-variables/search", json!({})).await;
    assert_eq!(
        (&found["page"]["totalItems"], &found["items"][0]["name"]),
        (&json!(1), &json!("a"))
    );
    let small = json!({"name": "b", "value": 1});
    assert_eq!(post(&engine, "cluster-variables/tenants/%3Cconnectors%3E", small).await.0, 404);
}

#[tokio::test]
async fn only_a_definition_with_the_path_claims_it() {
    let engine = Engine::with(WEBHOOK).await;
    let (_, found) = post(&engine, "process-definitions/search", json!({})).await;
    let key = &found["items"][0]["processDefinitionKey"];
    let claim = async |path: &str, key: &Value| {
        let hash = BASE64_URL_SAFE_NO_PAD.encode(digest(&SHA256, path.as_bytes()));
        let request = json!({"pathHash": hash, "processDefinitionKey": key});
        post(&engine, "connectors/webhook-paths/claim", request).await
    };
    assert_eq!(claim("refunds", key).await.0, 400);
    assert_eq!(claim("orders", &Value::Null).await.1["hasOwner"], false);
    for key in [key, &Value::Null] {
        assert_eq!(
            claim("orders", key).await.1,
            json!({"hasOwner": true, "tenantId": "<default>"})
        );
    }
    for (path, tenant, status) in
        [("orders", "nobody", 404), ("@red/orders", "<default>", 400), ("/", "<default>", 400)]
    {
        let request = json!({"path": path, "tenantId": tenant});
        assert_eq!(post(&engine, "connectors/webhook-paths/assignment", request).await.0, status);
    }
}
