//! Listing, deleting and explaining buffered messages.

use super::engine::Engine;
use super::*;

/// `p` waits for the message `paid` with the key `id`, and then for a job.
pub(super) const PROCESS: &str = r#"
    <message id="m" name="paid"><extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message>
    <process id="p" isExecutable="true"><startEvent id="start"/><receiveTask id="wait" messageRef="m"/>
    <serviceTask id="ship"><extensionElements><zeebe:taskDefinition type="ship"/></extensionElements></serviceTask>
    <sequenceFlow id="a" sourceRef="start" targetRef="wait"/><sequenceFlow id="b" sourceRef="wait" targetRef="ship"/>
    </process>"#;

async fn start() -> Engine {
    Engine::with_partitions(3, PROCESS, &[]).await
}

/// Creates an instance that waits for this key, and returns its path once it has subscribed.
async fn wait_for(engine: &Engine, id: Value) -> String {
    let path = engine.create(json!({"variables": {"id": id}})).await;
    engine.broker.quiesce().await;
    path
}

/// Returns the path of the buffered message.
async fn publish(engine: &Engine, mut message: Value) -> String {
    message["timeToLive"] = json!(3_600_000);
    let (status, published) = engine.post("/v2/messages/publication", message).await;
    assert_eq!(status, 200, "{published}");
    engine.broker.quiesce().await;
    format!("/v2/buffered-messages/{}", published["messageKey"].as_str().unwrap())
}

async fn publish_paid(engine: &Engine, correlation_key: &str) -> String {
    publish(engine, json!({"name": "paid", "correlationKey": correlation_key})).await
}

async fn search(engine: &Engine, request: Value) -> Value {
    let (status, page) = engine.post("/v2/buffered-messages/search", request).await;
    assert_eq!(status, 200, "{page}");
    page
}

/// The reasons of a message, after checking their codes.
async fn explain(engine: &Engine, path: &str, codes: &[&str]) -> Vec<Value> {
    let (status, found) = call(&engine.router, "GET", &format!("{path}/explanation"), None).await;
    assert_eq!((status.as_u16(), &found["problems"]), (200, &json!([])), "{found}");
    let reasons = found["reasons"].as_array().unwrap();
    let actual: Vec<_> = reasons.iter().map(|it| it["code"].as_str().unwrap()).collect();
    assert_eq!(actual, codes, "{found}");
    reasons.clone()
}

fn instance_of(reason: &Value) -> String {
    format!(
        "/v2/process-instances/{}",
        reason["examples"][0]["processInstanceKey"].as_str().unwrap()
    )
}

#[tokio::test]
async fn they_are_filtered_and_paged_across_partitions() {
    let engine = start().await;
    wait_for(&engine, json!("Order-3")).await;
    for number in 0..10 {
        publish_paid(&engine, &format!("Order-{number}")).await;
    }
    let other = json!({"name": "lost", "messageId": "id-1", "variables": {"amount": 7}});
    let other = publish(&engine, other).await;
    for (filter, count) in [
        (json!({}), 11),
        (json!({"name": "paid"}), 10),
        (json!({"name": {"$like": "l*"}}), 1),
        (json!({"correlationKey": "Order-4"}), 1),
        (json!({"correlationKey": " order_4"}), 0),
        (json!({"similarCorrelationKey": " order_4"}), 1),
        (json!({"messageId": "id-1"}), 1),
        (json!({"isCorrelated": true}), 1),
        (json!({"isCorrelated": false}), 10),
    ] {
        let page = search(&engine, json!({"filter": filter})).await;
        assert_eq!(page["page"]["totalItems"], count, "{filter}");
    }

    let request = |page: Value| {
        let sort = json!([{"field": "correlationKey", "order": "DESC"}]);
        json!({"filter": {"name": "paid"}, "sort": sort, "page": page})
    };
    let first = search(&engine, request(json!({"limit": 6}))).await;
    let rest = search(&engine, request(json!({"after": first["page"]["endCursor"]}))).await;
    let items = [&first, &rest].into_iter().flat_map(|it| it["items"].as_array().unwrap());
    let keys: Vec<_> = items.map(|it| it["correlationKey"].as_str().unwrap()).collect();
    assert_eq!(keys, (0..10).rev().map(|it| format!("Order-{it}")).collect::<Vec<_>>());
    assert!(first["items"][0].get("variables").is_none());

    let (_, message) = call(&engine.router, "GET", &other, None).await;
    assert_eq!(
        [&message["variables"], &message["correlationKey"]],
        [&json!({"amount": 7}), &Value::Null]
    );
    engine.broker.advance_clock(2 * 3_600_000).await.unwrap();
    assert_eq!(search(&engine, json!({})).await["items"], json!([]));
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_deleted_message_does_not_correlate_and_frees_its_id() {
    let engine = start().await;
    let message =
        json!({"name": "paid", "correlationKey": "7", "messageId": "once", "timeToLive": 60_000});
    let path = publish(&engine, message.clone()).await;
    assert_eq!(engine.post("/v2/messages/publication", message.clone()).await.0, 409);
    assert_eq!(call(&engine.router, "DELETE", &path, None).await.0, 204);
    for (method, end) in [("DELETE", ""), ("GET", ""), ("GET", "/explanation")] {
        assert_eq!(call(&engine.router, method, &format!("{path}{end}"), None).await.0, 404);
    }
    wait_for(&engine, json!("7")).await;
    assert!(!engine.has_job("ship").await);
    publish(&engine, message).await;
    assert!(engine.has_job("ship").await);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_near_miss_on_any_partition_is_named() {
    let engine = start().await;
    let path = publish_paid(&engine, "order-7 ").await;
    explain(&engine, &path, &["NO_SUBSCRIPTION"]).await;

    for id in [json!("Order-8"), json!(4711)] {
        wait_for(&engine, id).await;
    }
    assert_eq!(explain(&engine, &path, &["OTHER_CORRELATION_KEY"]).await[0]["count"], 2);

    let near = wait_for(&engine, json!("Order-7")).await;
    let codes = ["SIMILAR_CORRELATION_KEY", "OTHER_CORRELATION_KEY"];
    let reason = explain(&engine, &path, &codes).await.remove(0);
    assert_eq!(instance_of(&reason), near);
    assert_eq!(reason["examples"][0]["differences"], json!(["WHITESPACE", "CASE"]));
    assert!(reason["description"].as_str().unwrap().contains(r#""order-7 ""#), "{reason}");

    let reasons = explain(&engine, &publish_paid(&engine, "4711.0").await, &codes).await;
    assert_eq!(reasons[0]["examples"][0]["differences"], json!(["NUMBER_FORMAT"]));
    for (name, code) in [("Paid", "SIMILAR_NAME"), ("settled", "OTHER_NAME")] {
        let path = publish(&engine, json!({"name": name, "correlationKey": "Order-8"})).await;
        explain(&engine, &path, &[code, "NO_SUBSCRIPTION"]).await;
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_matching_subscription_has_a_reason_too() {
    let engine = start().await;
    let first = wait_for(&engine, json!("7")).await;
    let path = publish_paid(&engine, "7").await;
    assert_eq!(instance_of(&explain(&engine, &path, &["CORRELATED"]).await[0]), first);

    let late = publish_paid(&engine, "7").await;
    let reasons = explain(&engine, &late, &["SUBSCRIPTION_CLOSED", "NO_SUBSCRIPTION"]).await;
    assert_eq!(instance_of(&reasons[0]), first);
    assert_eq!(call(&engine.router, "DELETE", &late, None).await.0, 204);

    let second = wait_for(&engine, json!("7")).await;
    let reasons = explain(&engine, &path, &["CORRELATED", "ALREADY_CORRELATED"]).await;
    assert_eq!(instance_of(&reasons[1]), second);

    let foreign = json!({"name": "paid", "correlationKey": "7", "businessId": "B"});
    explain(&engine, &publish(&engine, foreign).await, &["BUSINESS_ID_MISMATCH"]).await;

    assert_eq!(engine.post(&format!("{second}/suspension"), json!({})).await.0, 204);
    let held = publish_paid(&engine, "7").await;
    assert_eq!(instance_of(&explain(&engine, &held, &["INSTANCE_SUSPENDED"]).await[0]), second);
    engine.broker.shutdown().await;
}
