//! Imports and exports of running instances, between two real engines.

use super::engine::{Engine, model};
use super::*;

const ORDER: &str = r#"<message id="m" name="paid"><extensionElements><zeebe:subscription correlationKey="=id"/>
    </extensionElements></message>
    <process id="p" isExecutable="true"><startEvent id="start"/><parallelGateway id="fork"/><parallelGateway id="join"/>
    <serviceTask id="pack"><extensionElements><zeebe:taskDefinition type="pack" retries="5"/>
        <zeebe:ioMapping><zeebe:input source="=id" target="local"/></zeebe:ioMapping></extensionElements></serviceTask>
    <boundaryEvent id="late" attachedToRef="pack"><timerEventDefinition><timeDuration>P900D</timeDuration>
        </timerEventDefinition></boundaryEvent>
    <userTask id="approve"><extensionElements><zeebe:userTask/><zeebe:assignmentDefinition assignee="ada"/>
        </extensionElements></userTask>
    <receiveTask id="wait" messageRef="m"/>
    <sequenceFlow id="f0" sourceRef="start" targetRef="fork"/><sequenceFlow id="f1" sourceRef="fork" targetRef="pack"/>
    <sequenceFlow id="f2" sourceRef="fork" targetRef="approve"/><sequenceFlow id="f3" sourceRef="fork" targetRef="wait"/>
    <sequenceFlow id="f4" sourceRef="fork" targetRef="join"/><sequenceFlow id="f5" sourceRef="pack" targetRef="join"/>
    <sequenceFlow id="f6" sourceRef="approve" targetRef="join"/><sequenceFlow id="f7" sourceRef="wait" targetRef="join"/>
    <sequenceFlow id="f8" sourceRef="late" targetRef="stop"/><endEvent id="stop"><terminateEventDefinition/></endEvent>
    </process>"#;

const OTHER: &str = r#"<process id="other" isExecutable="true"><startEvent id="start"/></process>"#;

pub(super) async fn ok(engine: &Engine, path: &str, body: Value) -> Value {
    let (status, response) = engine.post(path, body).await;
    assert!(status < 300, "{path}: {response}");
    response
}

/// The items of all pages.
pub(super) async fn pages(engine: &Engine, path: &str, mut request: Value) -> Vec<Value> {
    let mut items = Vec::new();
    loop {
        let page = ok(engine, path, request.clone()).await;
        items.extend(page["items"].as_array().unwrap().iter().cloned());
        if page["next"].is_null() {
            return items;
        }
        request["after"] = page["next"].clone();
    }
}

pub(super) async fn find(engine: &Engine, list: &str, filter: Value) -> Value {
    let path = format!("/v2/{list}/search");
    ok(engine, &path, json!({"filter": filter})).await["items"][0].take()
}

async fn import(engine: &Engine, hierarchies: Value, is_dry_run: bool) -> Value {
    let request = json!({"source": "old", "dryRun": is_dry_run, "hierarchies": hierarchies});
    ok(engine, "/v2/imports/instances", request).await["items"].take()
}

pub(super) fn each<'a>(items: &'a Value, field: &str) -> Vec<&'a str> {
    items.as_array().unwrap().iter().map(|it| it[field].as_str().unwrap_or_default()).collect()
}

/// An instance of `p` that waits in `pack`, with no more than a source has to know.
fn packing(key: &str) -> Value {
    json!({"elements": [
        {"key": key, "process": {"id": "p"}, "startDate": "2025-03-01T13:00:00+01:00", "variables": {"id": key}},
        {"key": "e", "parentKey": key, "elementId": "pack", "incident": null},
    ]})
}

/// Subscriptions keep no source key.
fn without_subscription_keys(mut hierarchy: Value) -> Value {
    for element in hierarchy["elements"].as_array_mut().unwrap() {
        let subscriptions = element.get_mut("subscriptions").and_then(Value::as_array_mut);
        for subscription in subscriptions.into_iter().flatten() {
            subscription["key"] = Value::Null;
        }
    }
    hierarchy
}

#[tokio::test]
async fn an_instance_moves_to_another_cluster_and_ends_there() {
    let (source, target) =
        (Engine::with(ORDER).await, Engine::with_partitions(3, OTHER, &[]).await);
    source
        .create(json!({"variables": {"id": "a", "price": 0.1}, "businessId": "b", "tags": ["web"]}))
        .await;
    let (_, job) = source.job("pack", false).await;
    ok(&source, &format!("{job}/failure"), json!({"retries": 2, "errorMessage": "no box"})).await;
    let old_task = find(&source, "user-tasks", json!({})).await;

    for deployment in pages(&source, "/v2/exports/deployments", json!({})).await {
        ok(&target, "/v2/imports/deployments", json!({"deployment": deployment})).await;
    }
    let exported = pages(&source, "/v2/exports/instances", json!({})).await.remove(0);
    let (hierarchy, old_key) = (&exported["hierarchy"], &exported["processInstanceKey"]);
    assert_eq!(hierarchy["elements"][0]["tokens"], json!([{"gatewayId": "join", "flowId": "f4"}]));
    let imported = import(&target, json!([hierarchy]), false).await[0].take();
    assert_eq!([&imported["status"], &imported["derived"]], [&json!("IMPORTED"), &json!([])]);
    target.broker.quiesce().await;

    let instance = find(&target, "process-instances", json!({"businessId": "b"})).await;
    let old_instance = find(&source, "process-instances", json!({})).await;
    assert_eq!(instance["state"], "SUSPENDED");
    assert_eq!(instance["processInstanceKey"], imported["processInstanceKey"]);
    for field in ["startDate", "tags", "processDefinitionVersion"] {
        assert_eq!(instance[field], old_instance[field], "{field}");
    }
    let by_old_key = json!({
        "type": "USER_TASK", "sourceKey": old_task["userTaskKey"], "processInstanceState": {"$neq": "TERMINATED"},
    });
    let task_key = find(&target, "imported-keys", by_old_key).await["key"].take();
    let task = find(&target, "user-tasks", json!({"userTaskKey": task_key})).await;
    for field in ["assignee", "creationDate"] {
        assert_eq!(task[field], old_task[field], "{field}");
    }
    let readback = json!({"source": "old", "sourceKeys": [old_key, "unknown"]});
    let read = ok(&target, "/v2/imports/readback", readback.clone()).await["items"].take();
    assert_eq!(
        without_subscription_keys(read[0]["hierarchy"].clone()),
        without_subscription_keys(hierarchy.clone())
    );
    assert_eq!(read[1]["reason"], "it was not imported");
    assert!(!target.has_job("pack").await);

    let of_source = json!({"source": "old"});
    let waiting = pages(&target, "/v2/imports/suspended", of_source.clone()).await;
    assert_eq!(each(&json!(waiting), "sourceKey"), [old_key.as_str().unwrap()]);
    for expected in [1, 0] {
        let response = ok(&target, "/v2/imports/resumption", of_source.clone()).await;
        assert_eq!(response["resumed"], expected);
    }
    let (job, path) = target.job("pack", false).await;
    assert_eq!(job["retries"], 2);
    assert_eq!(job["variables"], json!({"id": "a", "price": 0.1, "local": "a"}));
    ok(&target, &format!("{path}/completion"), json!({})).await;
    let completion = format!("/v2/user-tasks/{}/completion", task_key.as_str().unwrap());
    ok(&target, &completion, json!({})).await;
    ok(&target, "/v2/messages/correlation", json!({"name": "paid", "correlationKey": "a"})).await;
    target.broker.quiesce().await;
    let instance = find(&target, "process-instances", json!({"businessId": "b"})).await;
    assert_eq!(instance["state"], "COMPLETED");
    let read = ok(&target, "/v2/imports/readback", readback).await;
    assert_eq!(read["items"][0]["reason"], "it has ended");
    assert_eq!(import(&target, json!([hierarchy]), false).await[0]["status"], "DUPLICATE");
}

#[tokio::test]
async fn a_source_key_is_imported_once_whichever_partition_it_would_go_to() {
    let engine = Engine::with_partitions(3, ORDER, &[]).await;
    let mut hierarchies = Value::from_iter((0..40).map(|n| packing(&(n * 6).to_string())));
    assert_eq!(each(&import(&engine, hierarchies.clone(), true).await, "status"), ["VALID"; 40]);
    assert!(pages(&engine, "/v2/exports/instances", json!({})).await.is_empty());

    let first = import(&engine, hierarchies.clone(), false).await;
    assert_eq!(each(&first, "status"), ["IMPORTED"; 40]);
    assert!(first[0]["derived"].as_array().unwrap().contains(&json!("job type of 'pack'")));
    let keys = each(&first, "processInstanceKey");
    let partitions = keys.iter().map(|it| key::partition_of(it.parse().unwrap()));
    assert_eq!(std::collections::BTreeSet::from_iter(partitions).len(), 3);
    let instance = find(&engine, "process-instances", json!({"processInstanceKey": keys[0]})).await;
    assert_eq!(instance["startDate"], "2025-03-01T12:00:00.000Z");

    for hierarchy in hierarchies.as_array_mut().unwrap() {
        hierarchy["elements"][0]["process"]["businessId"] = json!("assigned since");
    }
    let again = import(&engine, hierarchies, false).await;
    assert_eq!(each(&again, "status"), ["DUPLICATE"; 40]);
    assert_eq!(each(&again, "processInstanceKey"), keys);
    assert_eq!(pages(&engine, "/v2/exports/instances", json!({})).await.len(), 40);
}

#[tokio::test]
async fn a_rejected_hierarchy_has_its_cause_and_leaves_nothing() {
    let engine = Engine::with(ORDER).await;
    for (at, field, value, status, cause) in [
        (1, "elementId", json!("unknown"), "REJECTED", "'unknown'"),
        (1, "parentKey", json!("nobody"), "REJECTED", "has the parent 'nobody'"),
        (1, "startDate", json!("yesterday"), "REJECTED", "but found 'yesterday'"),
        (1, "job", json!({"retries": 0, "errorMessage": "x"}), "REJECTED", "not its incident"),
        (0, "variables", json!([1]), "REJECTED", "as a JSON object"),
        (0, "process", json!({"id": "p", "version": 9}), "MISSING_DEFINITION", "version 9"),
    ] {
        let mut bad = packing("bad");
        bad["elements"][at][field] = value;
        // The conformance check would object to the malformed ones.
        let router = super::super::router(engine.gateway.clone());
        let request = json!({"source": "old", "hierarchies": [bad, packing("good")]});
        let results =
            call(&router, "POST", "/v2/imports/instances", Some(request)).await.1["items"].take();
        let reason = results[0]["reason"].as_str().unwrap();
        assert_eq!([&results[0]["sourceKey"], &results[0]["status"]], ["bad", status]);
        assert!(reason.contains(cause) && !reason.starts_with("Command"), "{reason}");
        assert!(results[1]["processInstanceKey"].is_string(), "{results}");
    }
    assert_eq!(pages(&engine, "/v2/exports/instances", json!({})).await.len(), 1);
    let found = ok(&engine, "/v2/process-instances/search", json!({})).await;
    assert_eq!(found["page"]["totalItems"], 1);
}

#[tokio::test]
async fn a_hierarchy_may_be_larger_than_other_requests() {
    let engine = Engine::with(ORDER).await;
    let mut large = packing("large");
    for name in ["a", "b"] {
        large["elements"][0]["variables"][name] = json!(name.repeat(REQUEST_BYTES_MAX * 3 / 4));
    }
    assert_eq!(import(&engine, json!([large]), false).await[0]["status"], "IMPORTED");
    let exported = pages(&engine, "/v2/exports/instances", json!({})).await.remove(0);
    assert!(exported["hierarchy"]["elements"][0]["variables"] == large["elements"][0]["variables"]);
}

#[tokio::test]
async fn definitions_keep_their_versions_and_only_the_latest_starts_instances() {
    let engine = Engine::with(OTHER).await;
    let deploy = async |version: u32, superseded: bool, message: &str| {
        let content = model(&format!(
            r#"<message id="m" name="{message}"/><process id="p" isExecutable="true">
            <startEvent id="start"><messageEventDefinition messageRef="m"/></startEvent></process>"#
        ));
        let versions =
            json!([{"type": "PROCESS", "id": "p", "version": version, "superseded": superseded}]);
        let resources = json!([{"name": "p.bpmn", "content": content}]);
        let request = json!({"deployment": {"resources": resources, "versions": versions}});
        engine.post("/v2/imports/deployments", request).await
    };
    let starts =
        async |name: &str| engine.post("/v2/messages/correlation", json!({"name": name})).await.0;
    assert_eq!(deploy(3, true, "three").await.1["definitions"][0]["version"], 3);
    assert_eq!(starts("three").await, 404);
    assert_eq!(deploy(7, false, "seven").await.0, 200);
    assert_eq!(deploy(5, false, "five").await.0, 200);
    assert_eq!([starts("five").await, starts("seven").await], [404, 200]);
    assert_eq!(deploy(7, false, "seven").await.1["definitions"][0]["isDuplicate"], true);
    assert_eq!(deploy(7, false, "other").await.0, 409);
    let latest = json!({"processDefinitionId": "p", "isLatestVersion": true});
    assert_eq!(find(&engine, "process-definitions", latest).await["version"], 7);
}

#[tokio::test]
async fn a_parallel_body_never_loses_items_that_have_not_started() {
    let process = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
        <sequenceFlow id="f" sourceRef="start" targetRef="each"/>
        <serviceTask id="each"><extensionElements><zeebe:taskDefinition type="each"/></extensionElements>
        <multiInstanceLoopCharacteristics><extensionElements>
        <zeebe:loopCharacteristics inputCollection="=items" inputElement="item"/>
        </extensionElements></multiInstanceLoopCharacteristics></serviceTask></process>"#;
    let engine = Engine::with(process).await;
    let body = |key: &str, items: Value, progress: Value| {
        json!({"elements": [
            {"key": key, "process": {"id": "p"}, "variables": {"items": items}},
            {"key": "body", "parentKey": key, "elementId": "each", "multiInstance": progress},
            {"key": "first", "parentKey": "body", "elementId": "each", "loopCounter": 1},
        ]})
    };
    let hierarchies = json!([
        body("whole", json!([1]), json!({"started": 1})),
        body("unknown", json!([1, 2, 3]), json!({"started": 1})),
        body("counted", json!([1, 2, 3]), json!({"started": 1, "count": 3})),
    ]);
    let results = import(&engine, hierarchies, false).await;
    assert_eq!(each(&results, "status"), ["IMPORTED", "REJECTED", "IMPORTED"], "{results}");
    assert!(each(&results, "reason")[1].contains("has 3 items now"), "{results}");
    for _ in 0..2 {
        ok(&engine, "/v2/imports/resumption", json!({"source": "old"})).await;
    }
    engine.broker.quiesce().await;
    assert_eq!(ok(&engine, "/v2/jobs/search", json!({})).await["page"]["totalItems"], 4);
}

#[tokio::test]
async fn a_changed_timer_keeps_both_due_dates() {
    let (source, target) = (Engine::with(ORDER).await, Engine::with(ORDER).await);
    source.create(json!({"variables": {"id": "a"}})).await;
    source.broker.quiesce().await;
    let before = find(&source, "timers", json!({})).await;
    let path = format!("/v2/timers/{}", before["timerKey"].as_str().unwrap());
    let change = json!({"dueDate": "2100-01-01T00:00:00.000Z"});
    let (status, response) = call(&source.router, "PATCH", &path, Some(change.clone())).await;
    assert!(status.is_success(), "{response}");
    let exported = pages(&source, "/v2/exports/instances", json!({})).await.remove(0);
    import(&target, json!([exported["hierarchy"]]), false).await;
    target.broker.quiesce().await;
    let copy = find(&target, "timers", json!({})).await;
    assert_eq!(copy["dueDate"], change["dueDate"]);
    assert_eq!(copy["originalDueDate"], before["dueDate"]);
}

#[tokio::test]
async fn a_business_id_is_held_although_the_correlation_key_chooses_the_partition() {
    let engine = Engine::with_partitions(3, ORDER, &[]).await;
    let partition = |name: &str| key::partition_of_correlation_key(name, 3);
    let id = ["a", "b", "c"].into_iter().find(|id| partition(id) != partition("k")).unwrap();
    let mut hierarchy = packing("1");
    hierarchy["elements"][0]["process"] =
        json!({"id": "p", "businessId": id, "correlationKey": "k"});
    let imported = import(&engine, json!([hierarchy]), false).await;
    assert_eq!(each(&imported, "status"), ["IMPORTED"], "{imported}");
    engine.broker.quiesce().await;
    let rival = json!({"processDefinitionId": "p", "businessId": id, "variables": {"id": "x"}});
    assert_eq!(engine.post("/v2/process-instances", rival.clone()).await.0, 409);

    let instance = each(&imported, "processInstanceKey")[0];
    ok(&engine, &format!("/v2/process-instances/{instance}/cancellation"), json!({})).await;
    engine.broker.quiesce().await;
    ok(&engine, "/v2/process-instances", rival).await;
}

#[tokio::test]
async fn an_import_does_not_take_the_business_id_of_an_active_instance() {
    let engine = Engine::with(ORDER).await;
    let creation = json!({"processDefinitionId": "p", "businessId": "b", "variables": {"id": "x"}});
    engine.create(creation.clone()).await;
    let mut hierarchy = packing("1");
    hierarchy["elements"][0]["process"]["businessId"] = json!("b");
    let imported = import(&engine, json!([hierarchy]), false).await;
    assert!(imported[0]["warnings"].to_string().contains("the same business id"), "{imported}");
    let instance = each(&imported, "processInstanceKey")[0];
    ok(&engine, &format!("/v2/process-instances/{instance}/cancellation"), json!({})).await;
    engine.broker.quiesce().await;
    assert_eq!(engine.post("/v2/process-instances", creation).await.0, 409);
}

#[tokio::test]
async fn a_shared_business_id_is_in_use_until_its_last_instance_ends() {
    let engine = Engine::with(ORDER).await;
    let mut hierarchies = json!([packing("1"), packing("2"), packing("3")]);
    for hierarchy in hierarchies.as_array_mut().unwrap() {
        hierarchy["elements"][0]["process"]["businessId"] = json!("b");
    }
    let imported = import(&engine, hierarchies, false).await;
    let keys = each(&imported, "processInstanceKey");
    let rival = json!({"processDefinitionId": "p", "businessId": "b", "variables": {"id": "x"}});
    for instance in [keys[1], keys[0], keys[2]] {
        assert_eq!(engine.post("/v2/process-instances", rival.clone()).await.0, 409);
        ok(&engine, &format!("/v2/process-instances/{instance}/cancellation"), json!({})).await;
        engine.broker.quiesce().await;
    }
    ok(&engine, "/v2/process-instances", rival).await;
}

#[tokio::test]
async fn a_known_key_without_a_start_date_is_no_silent_duplicate() {
    let engine = Engine::with(ORDER).await;
    let undated = |key: &str| {
        let mut hierarchy = packing(key);
        hierarchy["elements"][0].as_object_mut().unwrap().remove("startDate");
        hierarchy
    };
    let first = import(&engine, json!([packing("1"), undated("2"), undated("3")]), false).await;
    assert_eq!(each(&first, "status"), ["IMPORTED"; 3], "{first}");
    let mut other = undated("3");
    other["elements"][0]["process"]["id"] = json!("other");
    let again = import(&engine, json!([undated("1"), undated("2"), other]), false).await;
    assert_eq!(each(&again, "status"), ["REJECTED", "DUPLICATE", "REJECTED"], "{again}");
    assert!(again[1]["warnings"].to_string().contains("no start date"), "{again}");
}

#[tokio::test]
async fn a_sequential_body_whose_collection_has_changed_is_rejected() {
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true"><startEvent id="start"/>
        <serviceTask id="each"><extensionElements><zeebe:taskDefinition type="each"/></extensionElements>
            <multiInstanceLoopCharacteristics isSequential="true"><extensionElements>
            <zeebe:loopCharacteristics inputCollection="=items" inputElement="item"/>
            </extensionElements></multiInstanceLoopCharacteristics></serviceTask>
        <sequenceFlow id="f" sourceRef="start" targetRef="each"/></process>"#,
    )
    .await;
    let at_second = |key: &str, items: Value| {
        json!({"elements": [
            {"key": key, "process": {"id": "p"}, "variables": {"items": items}},
            {"key": "b", "parentKey": key, "elementId": "each"},
            {"key": "i", "parentKey": "b", "elementId": "each", "loopCounter": 2, "variables": {"item": 20}},
        ]})
    };
    let hierarchies = json!([at_second("1", json!([10, 20, 30])), at_second("2", json!([20, 30]))]);
    let results = import(&engine, hierarchies, false).await;
    assert_eq!(each(&results, "status"), ["IMPORTED", "REJECTED"], "{results}");
    assert!(each(&results, "reason")[1].contains("is not item 2"), "{results}");
}

#[tokio::test]
async fn missing_inputs_are_mapped_on_request_and_a_timer_counts_from_its_anchor() {
    let engine = Engine::with(ORDER).await;
    let mut hierarchies = json!([packing("plain"), packing("mapped"), packing("given")]);
    for at in [1, 2] {
        hierarchies[at]["mapInputs"] = json!(true);
    }
    hierarchies[2]["elements"][1]["variables"] = json!({"local": "kept"});
    hierarchies[2]["elements"][1]["subscriptions"] =
        json!([{"elementId": "late", "timer": {"anchorDate": "2100-01-01T00:00:00Z"}}]);
    let results = import(&engine, hierarchies, false).await;
    assert!(results[1]["derived"].as_array().unwrap().contains(&json!("input 'local' of 'pack'")));
    let request = json!({"source": "old", "sourceKeys": ["plain", "mapped", "given"]});
    let read = ok(&engine, "/v2/imports/readback", request).await;
    let task = |at: usize| &read["items"][at]["hierarchy"]["elements"][1];
    assert_eq!(
        [0, 1, 2].map(|at| task(at)["variables"]["local"].as_str()),
        [None, Some("mapped"), Some("kept")]
    );
    assert_eq!(task(2)["subscriptions"][0]["timer"]["dueDate"], "2102-06-20T00:00:00.000Z");
}
