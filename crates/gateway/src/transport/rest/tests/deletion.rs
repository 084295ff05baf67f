//! What is known of a process instance is deleted, when it has ended.

use super::incidents::{create, start};
use super::*;

#[tokio::test]
async fn an_instance_that_has_ended_is_deleted() {
    let (router, broker) = start().await;
    let path = |key: &Value| format!("/v2/process-instances/{}", key.as_str().unwrap());
    let instance = create(&router).await;
    let other = create(&router).await;
    let deletion = format!("{}/deletion", path(&instance));
    let (status, answer) = call(&router, "POST", &deletion, None).await;
    assert_eq!(status, 409, "{answer}");
    assert!(answer["detail"].as_str().unwrap().contains("cancel it first"), "{answer}");

    let cancellation = format!("{}/cancellation", path(&instance));
    assert_eq!(call(&router, "POST", &cancellation, Some(json!({}))).await.0, 204);
    assert_eq!(call(&router, "POST", &deletion, None).await.0, 204);
    assert_eq!(call(&router, "GET", &path(&instance), None).await.0, 404);
    assert_eq!(call(&router, "POST", &deletion, None).await.0, 404);
    assert_eq!(call(&router, "GET", &path(&other), None).await.0, 200);
    broker.shutdown().await;
}
