//! The batch operation that applies the console's corrections.

use serde_json::{Value, json};

use crate::server::{Server, flow, task};

/// It waits for a message, whose subscription a migration changes on another partition.
const WAIT: &str = r#"<receiveTask id="wait" messageRef="paid"/></process>
    <message id="paid" name="paid"><extensionElements><z:subscription correlationKey="=id"/></extensionElements></message>
    <process id="unused">"#;

fn summary(server: &Server, key: &str) -> Value {
    let shown = server.json(&["show", key]);
    let active = shown["elements"].as_array().unwrap().iter().filter(|it| it["state"] == "ACTIVE");
    let total = shown["variables"].as_array().unwrap().iter().find(|it| it["name"] == "total");
    let active: Vec<_> = active.map(|it| &it["elementId"]).collect();
    json!([shown["processDefinitionId"], active, total.unwrap()["value"]])
}

#[test]
fn each_instance_is_corrected_as_a_whole_or_not_at_all() {
    let data = tempfile::tempdir().unwrap();
    let options =
        ["--partitions", "3", "--virtual-time", "--data-dir", data.path().to_str().unwrap()];
    let server = Server::start(&options);
    let model = flow("start", "wait") + &task("wait", "ship") + WAIT;
    server.deploy("faulty", &model);
    let target = server.deploy("fixed", &model);
    let keys: Vec<String> = (0..7)
        .map(|id| {
            server.create(&["faulty", "--variables", &json!({"id": id, "total": 1}).to_string()])
        })
        .collect();
    let plan = |key: &String| {
        let wait = server.json(&["show", key])["elements"][1]["elementInstanceKey"].clone();
        json!({
            "processInstanceKey": key,
            "activeElementInstanceKeys": [wait],
            "expected": [{"scopeKey": key, "variables": {"total": 1.0, "absent": null}}],
            "migration": {
                "targetProcessDefinitionKey": target,
                "mappingInstructions": [{"sourceElementId": "wait", "targetElementId": "wait"}],
            },
            "writes": [{"scopeKey": key, "variables": {"total": 2}}],
            "modification": {
                "activateInstructions": [{"elementId": "ship"}],
                "terminateInstructions": [{"elementInstanceKey": wait}],
            },
        })
    };
    let mut plans: Vec<Value> = keys.iter().map(plan).collect();
    plans[1]["modification"]["activateInstructions"][0]["elementId"] = "unknown".into();
    plans[2]["activeElementInstanceKeys"] = json!([]);
    plans[3]["expected"][0]["variables"]["total"] = 7.into();
    plans[4]["writes"][0]["scopeKey"] = keys[1].clone().into();
    plans[5]["modification"] = Value::Null;
    plans[6]["processDefinitionKey"] = json!(target);
    let corrections = keys
        .iter()
        .zip(plans)
        .map(|(key, it)| json!({"processInstanceKey": key, "instances": [it]}));
    let mut corrections: Vec<Value> = corrections.collect();
    let (status, created) =
        server.http("POST /console/api/corrections", &json!({"corrections": corrections}));
    assert_eq!(status, 200, "{created}");
    corrections.push(corrections[0].clone());
    assert_eq!(
        server.http("POST /console/api/corrections", &json!({"corrections": corrections})).0,
        400
    );
    server.http("POST /actuator/clock/add", &json!({"offsetMilli": 0}));

    // The kill makes the next server replay the log.
    drop(server);
    let server = Server::start(&options);
    let path =
        format!("GET /v2/batch-operations/{}", created["batchOperationKey"].as_str().unwrap());
    let (_, operation) = server.http(&path, &Value::Null);
    assert_eq!(
        ["state", "isCorrection", "operationsFailedCount"].map(|it| &operation[it]),
        [&json!("COMPLETED"), &json!(true), &json!(5)]
    );
    let subject = json!({"tenantId": "<default>", "processDefinitionId": "faulty"});
    assert_eq!(operation["subjects"][0], subject);
    assert_eq!(summary(&server, &keys[0]), json!(["fixed", ["ship"], "2"]));
    assert_eq!(summary(&server, &keys[5]), json!(["fixed", ["wait"], "2"]));
    for (index, reason) in [
        (1, "no element 'unknown'"),
        (2, "moved on"),
        (3, "'total'"),
        (4, "to be active in"),
        (6, "migrated"),
    ] {
        assert_eq!(summary(&server, &keys[index]), json!(["faulty", ["wait"], "1"]));
        let filter = json!({"filter": {"itemKey": keys[index]}});
        let (_, items) = server.http("POST /v2/batch-operation-items/search", &filter);
        assert!(items["items"][0]["errorMessage"].as_str().unwrap().contains(reason), "{items}");
    }
    for index in [1, 5] {
        server.json(&["publish", "message", "paid", "--correlation-key", &index.to_string()]);
        server.json(&["test", "await", &keys[index], "--active", "ship"]);
    }
}

#[test]
fn a_worker_or_a_listener_that_could_keep_an_old_value_rejects_the_item() {
    let server = Server::start(&["--in-memory", "--virtual-time"]);
    let review = r#"<userTask id="review"><extensionElements><z:userTask/><z:taskListeners>
        <z:taskListener eventType="updating" type="guard"/></z:taskListeners></extensionElements></userTask>"#;
    server.deploy("held", &task("start", "pay"));
    server.deploy("guarded", &(flow("start", "review") + review));
    let correct = |key: &str| {
        let element = server.json(&["show", key])["elements"][1]["elementInstanceKey"].clone();
        let plan = json!({
            "processInstanceKey": key,
            "activeElementInstanceKeys": [element],
            "unactivatedElementInstanceKeys": [element],
            "writes": [
                {"scopeKey": key, "variables": {"total": 2}},
                {"scopeKey": element, "variables": {"amount": 2}},
            ],
        });
        let body = json!({"corrections": [{"processInstanceKey": key, "instances": [plan]}]});
        assert_eq!(server.http("POST /console/api/corrections", &body).0, 200);
        server.http("POST /actuator/clock/add", &json!({"offsetMilli": 0, "jump": true}));
        let filter = json!({"filter": {"itemKey": key}});
        let (_, items) = server.http("POST /v2/batch-operation-items/search", &filter);
        (summary(&server, key)[2].clone(), items["items"][0]["errorMessage"].to_string())
    };
    let create = |process| server.create(&[process, "--variables", r#"{"total": 1}"#]);

    let held = create("held");
    let activation = json!({"type": "pay", "timeout": 60_000, "maxJobsToActivate": 1});
    assert_eq!(server.http("POST /v2/jobs/activation", &activation).0, 200);
    for (key, reason) in
        [(held, "activated the job of 'pay'"), (create("guarded"), "updating listener")]
    {
        let (total, error) = correct(&key);
        assert!(total == "1" && error.contains(reason), "{total}: {error}");
    }
    assert_eq!(server.json(&["list", "jobs", "--type", "guard"]), json!([]));
    assert_eq!(correct(&create("held")), (json!("2"), "null".to_owned()));
}
