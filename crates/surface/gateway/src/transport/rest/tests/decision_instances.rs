//! What was decided, as people look for it afterwards.

use skep_protocol::ResourceRecord;

use super::engine::Engine;
use super::*;
use crate::service::command::WaitFor;

const GRAPH: &str = include_str!("../../../../../../../models/compat/decision.dmn");

/// A process that begins with a message.
const BEGUN: &str = r#"<process id="p" isExecutable="true"><startEvent id="begun">
    <messageEventDefinition messageRef="begin"/></startEvent></process><message id="begin" name="begin"/>"#;

async fn get(engine: &Engine, path: &str) -> (u16, Value) {
    let (status, answer) = call(&engine.router, "GET", path, None).await;
    (status.as_u16(), answer)
}

async fn search(engine: &Engine, path: &str, filter: Value) -> Vec<Value> {
    let body = json!({"filter": filter});
    let (status, mut found) = engine.post(path, body).await;
    assert_eq!(status, 200, "{found}");
    serde_json::from_value(found["items"].take()).unwrap()
}

#[tokio::test]
async fn a_decision_is_found_with_what_it_looked_at() {
    let engine = Engine::with(BEGUN).await;
    let content = GRAPH.as_bytes().to_vec().into();
    let files = vec![ResourceRecord { name: "fees.dmn".to_owned(), content }];
    scope(&engine.gateway).deploy(files, WaitFor::AllPartitions).await.unwrap();
    let evaluation =
        json!({"decisionDefinitionId": "compat-fee", "variables": {"age": 30, "total": 50}});
    let (status, evaluated) = engine.post("/v2/decision-definitions/evaluation", evaluation).await;
    assert_eq!(status, 200);

    let found = search(
        &engine,
        "/v2/decision-instances/search",
        json!({"decisionDefinitionId": "compat-fee"}),
    )
    .await;
    let [instance] = found.as_slice() else { panic!("{found:?}") };
    let expected = &evaluated["evaluatedDecisions"][1];
    let key = &expected["decisionEvaluationInstanceKey"];
    assert_eq!(
        (&instance["decisionEvaluationInstanceKey"], &instance["result"]),
        (key, &json!("5"))
    );
    let path = format!("/v2/decision-instances/{}", key.as_str().unwrap());
    let (status, whole) = get(&engine, &path).await;
    assert_eq!(status, 200);
    for name in ["matchedRules", "evaluatedInputs"] {
        assert_eq!((&whole[name], instance.get(name)), (&expected[name], None));
    }
    assert_eq!(get(&engine, &format!("{path}0")).await.0, 404);
    for wrong in ["2251799813685249", "2251799813685249-x", "x-1"] {
        assert_eq!(
            get(&engine, &format!("/v2/decision-instances/{wrong}")).await.0,
            400,
            "{wrong}"
        );
    }

    let filter = json!({"decisionDefinitionId": "compat-fee", "isLatestVersion": true});
    let found = search(&engine, "/v2/decision-definitions/search", filter).await;
    let graph = found[0]["decisionRequirementsKey"].as_str().unwrap();
    let graphs = search(&engine, "/v2/decision-requirements/search", json!({})).await;
    let path = format!("/v2/decision-requirements/{graph}");
    assert_eq!(get(&engine, &path).await, (200, graphs[0].clone()));
    let definition = found[0]["decisionDefinitionKey"].as_str().unwrap();
    for path in
        [format!("decision-requirements/{graph}"), format!("decision-definitions/{definition}")]
    {
        let request =
            Request::get(format!("/v2/{path}/xml")).body(axum::body::Body::empty()).unwrap();
        let response = engine.router.clone().oneshot(request).await.unwrap();
        assert_eq!(response.headers()["content-type"], "text/xml");
        assert_eq!(response.into_body().collect().await.unwrap().to_bytes(), GRAPH);
        // A process definition has another file.
        let key = path.rsplit('/').next().unwrap();
        assert_eq!(get(&engine, &format!("/v2/process-definitions/{key}/xml")).await.0, 404);
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_message_is_found_with_the_instance_that_it_started() {
    let engine = Engine::with(BEGUN).await;
    let waiting =
        search(&engine, "/v2/message-subscriptions/search", json!({"messageName": "begin"})).await;
    assert_eq!(
        (&waiting[0]["messageSubscriptionType"], &waiting[0]["messageSubscriptionState"]),
        (&json!("START_EVENT"), &json!("CREATED"))
    );
    let message = json!({"name": "begin", "correlationKey": "7"});
    let (status, taken) = engine.post("/v2/messages/correlation", message).await;
    assert_eq!(status, 200, "{taken}");
    let found = search(
        &engine,
        "/v2/correlated-message-subscriptions/search",
        json!({"messageKey": taken["messageKey"], "correlationKey": "7"}),
    )
    .await;
    assert_eq!(found[0]["processInstanceKey"], taken["processInstanceKey"]);
    assert_eq!(found[0]["subscriptionKey"], waiting[0]["messageSubscriptionKey"]);
    // Keys are texts to clients.
    for (pattern, count) in [("2*", 1), ("3*", 0)] {
        let path = "/v2/correlated-message-subscriptions/search";
        let found = search(&engine, path, json!({"messageKey": {"$like": pattern}})).await;
        assert_eq!(found.len(), count, "{pattern}");
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_evaluation_is_deleted_whole_by_key_or_by_filter() {
    let engine = Engine::with_partitions(2, BEGUN, &[("fees.dmn", GRAPH)]).await;
    engine.broker.quiesce().await;
    let mut keys = Vec::new();
    for _ in 0..4 {
        let body =
            json!({"decisionDefinitionId": "compat-fee", "variables": {"age": 30, "total": 50}});
        let (_, evaluated) = engine.post("/v2/decision-definitions/evaluation", body).await;
        keys.push(evaluated["decisionEvaluationKey"].as_str().unwrap().to_owned());
    }
    let remaining =
        async || search(&engine, "/v2/decision-instances/search", json!({})).await.len();
    assert_eq!(remaining().await, 8);
    for status in [204, 404] {
        let path = format!("/v2/decision-instances/{}/deletion", keys[0]);
        assert_eq!((engine.post(&path, json!({})).await.0, remaining().await), (status, 6));
    }
    let filter = json!({"filter": {"decisionDefinitionId": "compat-fee"}});
    let (_, batch) = engine.post("/v2/decision-instances/deletion", filter).await;
    engine.broker.quiesce().await;
    let path = format!("/v2/batch-operations/{}", batch["batchOperationKey"].as_str().unwrap());
    assert_eq!(get(&engine, &path).await.1["operationsCompletedCount"], 3);
    assert_eq!(remaining().await, 0);
}
