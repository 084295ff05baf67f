//! Access control of explanations, and the audit log of commands on timers and buffered messages.

use super::super::buffered_messages::PROCESS;
use super::*;
use crate::testing::models::TIMERS;

/// Publishes `paid` with the key `7`, and returns the path of the message.
async fn publish(engine: &Engine, client: &Client, tenant: &str) -> String {
    let message =
        json!({"name": "paid", "correlationKey": "7", "timeToLive": 60_000, "tenantId": tenant});
    let (status, published) = client.post("/v2/messages/publication", message).await;
    assert_eq!(status, 200, "{published}");
    engine.broker.quiesce().await;
    format!("/v2/buffered-messages/{}", text(&published["messageKey"]))
}

async fn explain(client: &Client, path: &str) -> Value {
    let (status, explanation) = client.get(&format!("{path}/explanation")).await;
    assert_eq!(status, 200, "{explanation}");
    explanation
}

#[tokio::test]
async fn an_explanation_reveals_nothing_that_the_caller_may_not_read() {
    let engine = Engine::with_partitions(2, PROCESS, &[]).await;
    let root = Client::new(&engine, "root", Rights::unrestricted());
    let rita = Client::new(&engine, "rita", admin_of(&["red"]));
    let misplaced = publish(&engine, &rita, "red").await;
    let before = explain(&rita, &misplaced).await;
    assert_eq!(before["isRestricted"], true);

    engine.create(json!({"variables": {"id": "7"}})).await;
    engine.broker.quiesce().await;
    assert_eq!(explain(&rita, &misplaced).await, before);
    let complete = explain(&root, &misplaced).await;
    let reason = &complete["reasons"][0];
    assert_eq!(
        [&reason["code"], &reason["examples"][0]["tenantId"]],
        ["OTHER_TENANT", DEFAULT_TENANT]
    );
    assert_eq!(complete["isRestricted"], false);

    let taken = publish(&engine, &root, DEFAULT_TENANT).await;
    let eve =
        Client::new(&engine, "eve", rights(&[(permission!(Message: Read), &[]), (READ, &["q"])]));
    let reasons = explain(&eve, &taken).await["reasons"].take();
    assert_eq!(reasons.as_array().unwrap().len(), 1, "{reasons}");
    assert_eq!([&reasons[0]["code"], &reasons[0]["examples"]], [&json!("CORRELATED"), &json!([])]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn changes_and_denials_are_audited() {
    let engine = Engine::with(TIMERS).await;
    let root = Client::new(&engine, "root", Rights::unrestricted());
    let eve = Client::new(&engine, "eve", rights(&[(READ, &[])]));
    let creation = json!({"processDefinitionId": "waiting", "tenantId": DEFAULT_TENANT});
    let (_, created) = root.post("/v2/process-instances", creation).await;
    let key = root.first("timers", json!({"elementId": "pause"}), "timerKey").await;
    let (path, firing) = (format!("/v2/timers/{key}"), format!("/v2/timers/{key}/firing"));
    assert_eq!(root.send("PATCH", &path, &json!({"dueDate": "2100-01-01T00:00:00Z"})).await.0, 200);
    assert_eq!(eve.post(&firing, json!({})).await.0, 403);
    assert_eq!(root.post(&firing, json!({})).await.0, 200);
    let message = publish(&engine, &root, DEFAULT_TENANT).await;
    assert_eq!(root.send("DELETE", &message, &Value::Null).await.0, 204);

    let entries = root.search("audit-logs", json!({"entityKey": key})).await;
    assert_eq!(each(&entries, "action"), ["update_timer", "fire_timer", "fire_timer"]);
    assert_eq!(each(&entries, "actorId"), ["root", "eve", "root"]);
    assert_eq!(each(&entries, "result"), ["SUCCESS", "FAIL", "SUCCESS"]);
    assert_eq!(each(&entries, "processInstanceKey"), [text(&created["processInstanceKey"]); 3]);
    let change = each(&entries, "entityDescription")[0];
    assert!(
        change.starts_with("pause, from ") && change.ends_with(" to 2100-01-01T00:00:00Z"),
        "{change}"
    );

    let of_message = json!({"entityKey": message.rsplit('/').next(), "operationType": "DELETE"});
    let entries = root.search("audit-logs", of_message).await;
    assert_eq!(each(&entries, "action"), ["delete_message"]);
    assert_eq!(each(&entries, "entityDescription"), ["paid"]);
    engine.broker.shutdown().await;
}
