//! Deletion of history: of an ended instance, and of a definition with all its instances.

use super::engine::Engine;
use super::incidents::{create, start};
use super::*;
use crate::limits::SELECTION_PAGE_KEYS;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;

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

const WORK: &str = r#"<process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="a"/>
    <serviceTask id="a"><extensionElements><zeebe:taskDefinition type="a"/></extensionElements></serviceTask></process>"#;
const GRAPH: &str = include_str!("../../../../../../../models/compat/decision.dmn");

/// The number of rows of each entity, once the partitions are idle.
async fn totals<const N: usize>(engine: &Engine, entities: [&str; N]) -> [u64; N] {
    engine.broker.quiesce().await;
    let mut totals = [0; N];
    for (total, entity) in totals.iter_mut().zip(entities) {
        let (_, found) = engine.post(&format!("/v2/{entity}/search"), json!({})).await;
        *total = found["page"]["totalItems"].as_u64().unwrap();
    }
    totals
}

async fn first_key(engine: &Engine, entity: &str, field: &str) -> String {
    let (_, found) = engine.post(&format!("/v2/{entity}/search"), json!({})).await;
    found["items"][0][field].as_str().unwrap().to_owned()
}

async fn delete_with_history(engine: &Engine, key: &str) -> (u16, Value) {
    engine.post(&format!("/v2/resources/{key}/deletion"), json!({"deleteHistory": true})).await
}

#[tokio::test]
async fn no_search_finds_the_rows_of_a_deleted_instance() {
    let engine = Engine::with_partitions(1, WORK, &[]).await;
    let entities = ["variables", "element-instances", "jobs"];
    engine.create(json!({"variables": {"kept": 1}})).await;
    let before = totals(&engine, entities).await;
    let instance = engine.create(json!({"variables": {"deleted": 1}})).await;
    for action in ["cancellation", "deletion"] {
        assert_ne!(totals(&engine, entities).await, before);
        assert_eq!(engine.post(&format!("{instance}/{action}"), json!({})).await.0, 204);
    }
    assert_eq!(totals(&engine, entities).await, before);
    engine.broker.shutdown().await;
}

/// The state of a new batch operation once the partitions are idle, and its total and completed items.
async fn run_batch(engine: &Engine, path: &str, filter: Value) -> Value {
    let (status, created) = engine.post(path, json!({"filter": filter})).await;
    assert_eq!(status, 200, "{created}");
    engine.broker.quiesce().await;
    let path = format!("/v2/batch-operations/{}", created["batchOperationKey"].as_str().unwrap());
    let (_, it) = call(&engine.router, "GET", &path, None).await;
    json!([it["state"], it["operationsTotalCount"], it["operationsCompletedCount"]])
}

#[tokio::test]
async fn a_filter_selects_many_pages_of_instances() {
    let engine = Engine::with_partitions(3, WORK, &[]).await;
    let matches = 20 * SELECTION_PAGE_KEYS;
    for number in 0..2 * matches {
        engine.create(json!({"variables": {"odd": number % 2}})).await;
    }
    let all = json!({"processDefinitionId": "p"});
    let canceled = run_batch(&engine, "/v2/process-instances/cancellation", all).await;
    assert_eq!(canceled, json!(["COMPLETED", 2 * matches, 2 * matches]));
    let odd = json!({"variables": [{"name": "odd", "value": "1"}]});
    let deleted = run_batch(&engine, "/v2/process-instances/deletion", odd.clone()).await;
    assert_eq!(deleted, json!(["COMPLETED", matches, matches]));
    let left = totals(&engine, ["process-instances", "batch-operation-items"]).await;
    assert_eq!(left, [matches as u64, 3 * matches as u64]);
    let (_, found) = engine.post("/v2/process-instances/search", json!({"filter": odd})).await;
    assert_eq!(found["page"]["totalItems"], 0);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_condition_without_a_value_is_rejected() {
    let engine = Engine::with_partitions(1, WORK, &[]).await;
    let deletion = "/v2/process-instances/deletion";
    for id in ["kept", "a", "b", "c", "d"] {
        let instance = engine.create(json!({"businessId": id, "variables": {"n": 1}})).await;
        assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    }
    let past = "1960-01-01T00:00:00Z";
    for filter in [
        json!({"endDate": {"$lt": null}}),
        json!({"endDate": {}}),
        json!({"endDate": {"$exists": true, "$lt": null}}),
        json!({"endDate": {"$gte": past, "$lt": null}}),
        json!({"processDefinitionId": "p", "endDate": {"$lt": null}}),
        json!({"businessId": {"$eq": null, "$exists": null}}),
        json!({"processInstanceKey": {"$in": null}}),
        json!({"tags": [{}]}),
        json!({"variables": [{"name": "n", "value": {"$gte": "0", "$lt": null}}]}),
        json!({"$or": [{}]}),
        json!({"$or": [null]}),
        json!({"$or": [{"businessId": "a"}, {"businessId": null, "tags": []}]}),
        json!({"$or": [{"businessId": "a"}, {"endDate": {"$lt": null}}]}),
    ] {
        let (status, problem) = engine.post(deletion, json!({"filter": filter})).await;
        assert_eq!(status, 400, "{filter} {problem}");
        assert!(problem["detail"].as_str().unwrap().contains("give it a value"), "{problem}");
    }
    for (path, filter) in [
        ("/v2/process-instances/cancellation", json!({"processInstanceKey": {}})),
        ("/v2/process-instances/incident-resolution", json!({"incidentCauseHashCode": {}})),
        ("/v2/decision-instances/deletion", json!({"evaluationDate": {}})),
    ] {
        let (status, problem) = engine.post(path, json!({"filter": filter})).await;
        assert_eq!(status, 400, "{path} {problem}");
    }
    assert_eq!(totals(&engine, ["process-instances", "batch-operations"]).await, [5, 0]);

    // Clients write unused fields and operators as null, or as empty lists.
    let since = json!({"$eq": null, "$exists": null, "$gte": past, "$lt": null, "$in": []});
    for filter in [
        json!({"businessId": "a", "endDate": null, "tags": [], "variables": [], "$or": []}),
        json!({"businessId": {"$eq": "b", "$neq": null, "$in": [], "$notIn": []}}),
        json!({"businessId": "c", "endDate": since}),
        json!({"$or": [{"businessId": "d", "state": null}]}),
    ] {
        assert_eq!(run_batch(&engine, deletion, filter).await, json!(["COMPLETED", 1, 1]));
    }
    assert_eq!(totals(&engine, ["process-instances"]).await, [1]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_filter_selects_many_pages_of_evaluations() {
    let engine = Engine::with_partitions(2, WORK, &[("fees.dmn", GRAPH)]).await;
    let body = json!({"decisionDefinitionId": "compat-fee", "variables": {"age": 30, "total": 50}});
    let matches = 5 * SELECTION_PAGE_KEYS;
    for _ in 0..matches {
        assert_eq!(engine.post("/v2/decision-definitions/evaluation", body.clone()).await.0, 200);
    }
    let all = json!({"state": "EVALUATED"});
    let deleted = run_batch(&engine, "/v2/decision-instances/deletion", all).await;
    assert_eq!(deleted, json!(["COMPLETED", matches, matches]));
    assert_eq!(totals(&engine, ["decision-instances"]).await, [0]);
    engine.broker.shutdown().await;
}

const OF_PROCESS: [&str; 2] = ["process-definitions", "process-instances"];

#[tokio::test]
async fn the_history_of_a_draining_definition_goes_with_the_last_instance_of_any_partition() {
    let engine = Engine::with_partitions(3, WORK, &[]).await;
    let key = first_key(&engine, "process-definitions", "processDefinitionKey").await;
    let mut instances = Vec::new();
    for _ in 0..3 {
        instances.push(engine.create(json!({})).await);
    }
    instances.sort();
    for _ in 0..2 {
        let response = json!({"resourceKey": key, "batchOperation": null});
        assert_eq!(delete_with_history(&engine, &key).await, (200, response));
    }
    for instance in instances {
        assert_eq!(totals(&engine, OF_PROCESS).await, [1, 3]);
        assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    }
    assert_eq!(totals(&engine, OF_PROCESS).await, [0, 0]);
    let xml = format!("/v2/process-definitions/{key}/xml");
    assert_eq!(call(&engine.router, "GET", &xml, None).await.0, 404);
    assert_eq!(delete_with_history(&engine, &key).await.0, 404);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_batch_operation_deletes_the_history_of_a_definition_that_was_deleted_before() {
    let engine = Engine::with_partitions(3, WORK, &[]).await;
    let key = first_key(&engine, "process-definitions", "processDefinitionKey").await;
    for _ in 0..4 {
        let instance = engine.create(json!({})).await;
        assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    }
    assert_eq!(engine.post(&format!("/v2/resources/{key}/deletion"), json!({})).await.0, 200);
    assert_eq!(totals(&engine, OF_PROCESS).await, [1, 4]);

    let request = proto::DeleteResourceRequest {
        resource_key: key.parse().unwrap(),
        delete_history: Some(true),
        ..Default::default()
    };
    let response = engine.grpc.delete_resource(tonic::Request::new(request)).await.unwrap();
    let created = response.into_inner().batch_operation.unwrap();
    assert_eq!(created.batch_operation_type(), proto::BatchOperationType::DeleteProcessInstance);
    assert_eq!(totals(&engine, OF_PROCESS).await, [0, 0]);
    let path = format!("/v2/batch-operations/{}", created.batch_operation_key);
    let (_, operation) = call(&engine.router, "GET", &path, None).await;
    assert_eq!(
        (&operation["state"], &operation["operationsCompletedCount"]),
        (&json!("COMPLETED"), &json!(4))
    );
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_decision_requirements_graph_goes_with_its_decisions_and_their_instances() {
    let entities = ["decision-requirements", "decision-definitions", "decision-instances"];
    for is_deleted_before in [false, true] {
        let engine = Engine::with_partitions(2, WORK, &[("fees.dmn", GRAPH)]).await;
        let evaluation =
            json!({"decisionDefinitionId": "compat-fee", "variables": {"age": 30, "total": 50}});
        for _ in 0..2 {
            assert_eq!(
                engine.post("/v2/decision-definitions/evaluation", evaluation.clone()).await.0,
                200
            );
        }
        let key = first_key(&engine, "decision-requirements", "decisionRequirementsKey").await;
        if is_deleted_before {
            assert_eq!(
                engine.post(&format!("/v2/resources/{key}/deletion"), json!({})).await.0,
                200
            );
        }
        assert!(!totals(&engine, entities).await.contains(&0));
        let (_, response) = delete_with_history(&engine, &key).await;
        assert_eq!(response["batchOperation"]["batchOperationType"], "DELETE_DECISION_INSTANCE");
        assert_eq!(totals(&engine, entities).await, [0; 3]);
        assert_eq!(totals(&engine, OF_PROCESS).await, [1, 0]);
        engine.broker.shutdown().await;
    }
}

#[tokio::test]
async fn another_file_has_no_history_to_delete() {
    let engine = Engine::with_files(WORK, &[("notes.txt", "notes")]).await;
    let key = first_key(&engine, "resources", "resourceKey").await;
    let response = json!({"resourceKey": key, "batchOperation": null});
    assert_eq!(delete_with_history(&engine, &key).await, (200, response));
    assert_eq!(delete_with_history(&engine, &key).await.0, 404);
    engine.broker.shutdown().await;
}
