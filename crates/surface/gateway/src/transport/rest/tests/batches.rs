//! Operations on many process instances, and the choice of a client in an ad-hoc sub-process.

use super::engine::Engine;
use super::*;

const ONE: &str = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
    <serviceTask id="a"><extensionElements><zeebe:taskDefinition type="a"/></extensionElements></serviceTask>
    <serviceTask id="b"><extensionElements><zeebe:taskDefinition type="b"/></extensionElements></serviceTask>
    <sequenceFlow id="f" sourceRef="start" targetRef="a"/><sequenceFlow id="g" sourceRef="a" targetRef="b"/></process>"#;

fn key(path: &str) -> &str {
    path.rsplit('/').next().unwrap()
}

#[tokio::test]
async fn instances_are_cancelled_and_modified_by_their_keys() {
    let engine = Engine::with(ONE).await;
    let mut instances = Vec::new();
    for _ in 0..3 {
        instances.push(engine.create(json!({})).await);
    }
    let filter = json!({"processInstanceKey": {"$in": [key(&instances[0]), key(&instances[1])]}});
    let (status, created) =
        engine.post("/v2/process-instances/cancellation", json!({"filter": filter})).await;
    assert_eq!((status, fields(&created)), (200, vec!["batchOperationKey", "batchOperationType"]));
    assert_eq!(created["batchOperationType"], "CANCEL_PROCESS_INSTANCE");
    engine.broker.quiesce().await;
    let modification = json!({
        "filter": {"processInstanceKey": key(&instances[2])},
        "moveInstructions": [{"sourceElementId": "a", "targetElementId": "b"}],
    });
    let (status, _) = engine.post("/v2/process-instances/modification", modification).await;
    assert_eq!(status, 200);
    engine.broker.quiesce().await;
    assert!(!engine.has_job("a").await);
    let (job, _) = engine.job("b", false).await;
    assert_eq!(job["processInstanceKey"], key(&instances[2]));
    let operation =
        format!("/v2/batch-operations/{}", created["batchOperationKey"].as_str().unwrap());
    for change in ["suspension", "resumption", "cancellation"] {
        assert_eq!(engine.post(&format!("{operation}/{change}"), json!({})).await.0, 204);
        let nobody = format!("/v2/batch-operations/{}/{change}", key(&instances[0]));
        assert_eq!(engine.post(&nobody, json!({})).await.0, 404);
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_operation_says_what_it_is_for() {
    let (broker, router) = echo(3);
    for filter in [
        json!([]),
        json!({}),
        json!({"processInstanceKey": null, "tags": []}),
        json!({"processInstanceKey": "x"}),
        json!({"processInstanceKey": {"$in": [true]}}),
        json!({"colour": "red"}),
    ] {
        let body = Some(json!({"filter": filter}));
        let (status, problem) =
            call(&router, "POST", "/v2/process-instances/cancellation", body).await;
        assert_eq!(status, 400, "{filter} {problem}");
    }
    assert!(broker.sent.lock().is_empty());
}

#[tokio::test]
async fn operations_find_what_their_filters_mean() {
    let engine = Engine::with(ONE).await;
    let mut instances = Vec::new();
    for number in 0..6 {
        instances.push(engine.create(json!({"variables": {"half": number % 2}})).await);
    }
    let run = async |path: &str, body: Value| {
        let (status, created) = engine.post(path, body).await;
        assert_eq!(status, 200, "{created}");
        engine.broker.quiesce().await;
        let path =
            format!("/v2/batch-operations/{}", created["batchOperationKey"].as_str().unwrap());
        let (_, operation) = call(&engine.router, "GET", &path, None).await;
        assert_eq!(operation["operationsFailedCount"], 0, "{operation}");
        let key = created["batchOperationKey"].clone();
        (key, operation["operationsTotalCount"].as_i64().unwrap())
    };
    let found = async |filter: Value| {
        let body = json!({"filter": filter});
        let (_, found) = engine.post("/v2/process-instances/search", body).await;
        found["page"]["totalItems"].as_i64().unwrap()
    };
    let odd = json!({"filter": {"variables": [{"name": "half", "value": "1"}]}});
    let (suspended, count) = run("/v2/process-instances/suspension", odd.clone()).await;
    assert_eq!((count, found(json!({"state": "SUSPENDED"})).await), (3, 3));
    assert_eq!(found(json!({"batchOperationKey": suspended, "state": "SUSPENDED"})).await, 3);
    // Those that are suspended cannot be suspended again.
    assert_eq!(run("/v2/process-instances/suspension", odd.clone()).await.1, 0);
    assert_eq!(run("/v2/process-instances/resumption", odd.clone()).await.1, 3);
    assert_eq!(found(json!({"state": "ACTIVE"})).await, 6);

    let update = json!({"filter": {"type": "a"}, "changeset": {"retries": 9}});
    let (updated, count) = run("/v2/jobs/batch-update", update).await;
    assert_eq!((count, found(json!({"batchOperationKey": updated})).await), (6, 6));
    assert_eq!(engine.job("a", false).await.0["retries"], 9);

    assert_eq!(run("/v2/process-instances/cancellation", odd).await.1, 3);
    assert_eq!(found(json!({"state": "TERMINATED"})).await, 3);
    let all = json!({"filter": {"processInstanceKey": {"$exists": true}}});
    assert_eq!(run("/v2/process-instances/cancellation", all).await.1, 3);
    assert_eq!(found(json!({"state": "ACTIVE"})).await, 0);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn plans_and_rates_reach_the_leading_partition() {
    let (broker, router) = echo(3);
    let filter = json!({"processInstanceKey": {"$eq": "4503599627370506"}});
    let plan = json!({
        "targetProcessDefinitionKey": "77",
        "mappingInstructions": [{"sourceElementId": "a", "targetElementId": "b"}],
    });
    let body = json!({"filter": filter, "migrationPlan": plan});
    let path = "/v2/process-instances/migration?itemsPerSecond=20";
    assert_eq!(call(&router, "POST", path, Some(body)).await.0, 200);
    let (partition, command) = broker.last_sent();
    let Payload::BatchOperationCreation(_, sent) = command.payload else { panic!() };
    assert_eq!((partition, command.key, sent.items_per_second), (1, 0, 20));
    assert_eq!(sent.item_keys, [4_503_599_627_370_506]);
    assert_eq!(sent.migration.unwrap().target_process_definition_key, 77);

    let path = "/v2/process-instances/4503599627370506/incident-resolution";
    let (status, answer) = call(&router, "POST", path, None).await;
    assert_eq!((status.as_u16(), &answer["batchOperationType"]), (200, &json!("RESOLVE_INCIDENT")));
}

const CHOICE: &str = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
    <adHocSubProcess id="choice">
        <extensionElements><zeebe:taskDefinition type="choose"/></extensionElements>
        <serviceTask id="call"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
        <serviceTask id="write"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    </adHocSubProcess><sequenceFlow id="f" sourceRef="start" targetRef="choice"/></process>"#;

#[tokio::test]
async fn a_client_chooses_from_an_ad_hoc_sub_process() {
    let engine = Engine::with(CHOICE).await;
    engine.create(json!({})).await;
    let (job, _) = engine.job("choose", false).await;
    let path = format!(
        "/v2/element-instances/ad-hoc-activities/{}/activation",
        job["elementInstanceKey"].as_str().unwrap()
    );
    let chosen = json!({"elements": [{"elementId": "write", "variables": {"to": "ada"}}]});
    let (status, problem) = engine.post(&path, chosen).await;
    assert_eq!(status, 204, "{problem}");
    let (work, _) = engine.job("work", false).await;
    assert_eq!((&work["elementId"], &work["variables"]["to"]), (&json!("write"), &json!("ada")));
    let unknown = json!({"elements": [{"elementId": "sing"}]});
    assert_eq!(engine.post(&path, unknown).await.0, 404);
    assert_eq!(engine.post(&path, json!({})).await.0, 400);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_instance_is_deleted_when_it_has_ended() {
    let engine = Engine::with(ONE).await;
    let instance = engine.create(json!({})).await;
    let deletion = format!("{instance}/deletion");
    let (status, problem) = engine.post(&deletion, json!({})).await;
    assert_eq!((status, &problem["title"]), (409, &json!("INVALID_STATE")), "{problem}");
    assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    assert_eq!(engine.post(&deletion, json!({"operationReference": 7})).await.0, 204);
    let nobody = "/v2/process-instances/2251799813999999/deletion";
    assert_eq!(engine.post(nobody, json!({})).await.0, 404);
}

#[tokio::test]
async fn incidents_of_many_are_resolved_and_what_runs_is_not_deleted() {
    let engine = Engine::with(ONE).await;
    let instance = engine.create(json!({})).await;
    for (path, state) in [
        ("/v2/process-instances/incident-resolution", "COMPLETED"),
        ("/v2/process-instances/deletion", "FAILED"),
    ] {
        let request = json!({"filter": {"processInstanceKey": key(&instance)}});
        let (status, created) = engine.post(path, request).await;
        assert_eq!(status, 200, "{created}");
        engine.broker.quiesce().await;
        let of_it = json!({"filter": {"batchOperationKey": created["batchOperationKey"]}});
        let (_, items) = engine.post("/v2/batch-operation-items/search", of_it).await;
        assert_eq!(items["items"][0]["state"], state, "{items}");
    }
}
