//! What exists, as people and operators look for it.

use skep_protocol::{BatchOperationRecord, BatchOperationType, ResourceRecord};

use super::engine::{Engine, model};
use super::*;
use crate::service::command::WaitFor;
use crate::testing::real;

const PROCESS: &str = r#"<process id="p" name="Order" isExecutable="true">
    <startEvent id="start"><extensionElements><zeebe:formDefinition formId="ask"/></extensionElements></startEvent>
    <sequenceFlow id="a" sourceRef="start" targetRef="approve"/>
    <userTask id="approve" name="Approve it"><extensionElements>
        <zeebe:userTask/>
        <zeebe:formDefinition formId="ask"/>
        <zeebe:assignmentDefinition candidateGroups="office, boss"/>
        <zeebe:taskSchedule dueDate="2030-01-31T12:00:00Z"/>
        <zeebe:taskHeaders><zeebe:header key="floor" value="3"/></zeebe:taskHeaders>
    </extensionElements></userTask>
    <sequenceFlow id="b" sourceRef="approve" targetRef="end"/><endEvent id="end"/></process>"#;

const FORM: &str = r#"{"id": "ask", "type": "default", "components": []}"#;

fn without_forms() -> String {
    PROCESS.replace(r#"<zeebe:formDefinition formId="ask"/>"#, "")
}

/// An engine with a process, its form and two other files; the keys of the three that are no process.
async fn start() -> (Engine, [String; 3]) {
    let engine = Engine::with(PROCESS).await;
    let file = |name: &str, content: &str| ResourceRecord {
        name: name.to_owned(),
        content: content.as_bytes().to_vec().into(),
    };
    let files = vec![
        file("ask.form", FORM),
        file("robot.rpa", r#"{"id": "robot", "script": "x"}"#),
        file("notes.txt", "a note"),
    ];
    let deployed = scope(&engine.gateway).deploy(files, WaitFor::AllPartitions).await.unwrap();
    let files = deployed.other_resources.iter();
    let key_of = |name: &str| {
        let file = files.clone().find(|it| it.resource_name == name).unwrap();
        file.resource_key.to_string()
    };
    let keys = [deployed.forms[0].form_key.to_string(), key_of("robot.rpa"), key_of("notes.txt")];
    (engine, keys)
}

async fn get(engine: &Engine, path: &str) -> (u16, Value) {
    let (status, answer) = call(&engine.router, "GET", path, None).await;
    (status.as_u16(), answer)
}

#[tokio::test]
async fn a_user_task_is_found_with_its_form_and_variables() {
    let (engine, [form_key, ..]) = start().await;
    engine.create(json!({"variables": {"total": 5}, "tags": ["vip"]})).await;
    engine.create(json!({"variables": {"total": 50}})).await;
    let search = async |filter: Value| {
        let (status, found) = engine.post("/v2/user-tasks/search", json!({"filter": filter})).await;
        assert_eq!(status, 200, "{found}");
        found["items"].as_array().unwrap().clone()
    };
    for (filter, count) in [
        (json!({}), 2),
        (json!({"state": "CREATED", "candidateGroup": "boss", "name": {"$like": "App*"}}), 2),
        (json!({"candidateGroup": {"$neq": "boss"}}), 0),
        (json!({"dueDate": {"$lt": "2030-01-01T00:00:00Z"}}), 0),
        (json!({"tags": ["vip"]}), 1),
        (json!({"assignee": {"$exists": false}, "priority": {"$gte": 50}}), 2),
        (json!({"processInstanceVariables": [{"name": "total", "value": "50"}]}), 1),
        (json!({"$or": [{"assignee": "ada"}, {"tags": ["vip"]}]}), 1),
        (json!({"$or": [{"completionDate": {"$exists": true}}]}), 0),
    ] {
        assert_eq!(search(filter.clone()).await.len(), count, "{filter}");
    }
    let task = search(json!({"tags": ["vip"]})).await.remove(0);
    let mut names = fields(&task);
    names.sort_unstable();
    assert_eq!(
        names,
        [
            "assignee",
            "businessId",
            "candidateGroups",
            "candidateUsers",
            "completionDate",
            "creationDate",
            "customHeaders",
            "dueDate",
            "elementId",
            "elementInstanceKey",
            "externalFormReference",
            "followUpDate",
            "formKey",
            "isSuspended",
            "name",
            "priority",
            "processDefinitionId",
            "processDefinitionKey",
            "processDefinitionVersion",
            "processInstanceKey",
            "processName",
            "rootProcessInstanceKey",
            "state",
            "tags",
            "tenantId",
            "userTaskKey",
        ]
    );
    assert_eq!(
        (&task["processName"], &task["customHeaders"], &task["candidateGroups"], &task["formKey"]),
        (&json!("Order"), &json!({"floor": "3"}), &json!(["office", "boss"]), &json!(form_key))
    );

    let path = format!("/v2/user-tasks/{}", task["userTaskKey"].as_str().unwrap());
    let mut task = task;
    task["hasVariableSnapshot"] = json!(false);
    task["completedBy"] = Value::Null;
    assert_eq!(get(&engine, &path).await, (200, task));
    let (status, form) = get(&engine, &format!("{path}/form")).await;
    assert_eq!((status, &form["schema"], &form["version"]), (200, &json!(FORM), &json!(1)));
    for kind in ["/variables/search", "/effective-variables/search"] {
        let body = json!({"filter": {"name": {"$like": "t*"}}, "sort": [{"field": "value"}]});
        let (status, found) = engine.post(&format!("{path}{kind}"), body).await;
        assert_eq!((status, &found["items"][0]["value"]), (200, &json!("5")), "{found}");
        assert_eq!(found["page"]["totalItems"], 1);
    }

    assert_eq!(engine.post(&format!("{path}/completion"), json!({})).await.0, 204);
    assert_eq!(get(&engine, &path).await.1["state"], "COMPLETED");
    assert_eq!(search(json!({"state": "COMPLETED"})).await.len(), 1);
    assert_eq!(get(&engine, &format!("{path}/form")).await.1["formKey"], json!(form_key));
    let (_, found) = engine.post(&format!("{path}/effective-variables/search"), json!({})).await;
    assert_eq!(found["items"][0]["name"], "total");
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn forms_and_files_are_there_by_their_keys() {
    let (engine, [form_key, robot, notes]) = start().await;
    let instance = engine.create(json!({})).await;
    let definition = get(&engine, &instance).await.1["processDefinitionKey"].clone();
    let start_form = format!("/v2/process-definitions/{}/form", definition.as_str().unwrap());
    let (status, form) = get(&engine, &start_form).await;
    assert_eq!((status, &form["formKey"]), (200, &json!(form_key)));
    assert_eq!(get(&engine, &format!("/v2/forms/{form_key}")).await, (200, form));
    assert_eq!(get(&engine, &format!("/v2/process-definitions/{form_key}/form")).await.0, 404);

    let (status, file) = get(&engine, &format!("/v2/resources/{robot}")).await;
    assert_eq!((status, &file["resourceName"]), (200, &json!("robot.rpa")));
    let body = json!({"filter": {"resourceName": {"$like": "rob*"}}});
    let (_, found) = engine.post("/v2/resources/search", body).await;
    assert_eq!(found["items"], json!([file]));
    let (status, script) = get(&engine, &format!("/v2/resources/{robot}/content")).await;
    assert_eq!((status, &script["script"]), (200, &json!("x")));
    assert_eq!(get(&engine, &format!("/v2/resources/{notes}/content")).await.0, 406);
    let request = Request::get(format!("/v2/resources/{notes}/content/binary"));
    let request = request.body(axum::body::Body::empty()).unwrap();
    let response = engine.router.clone().oneshot(request).await.unwrap();
    assert_eq!(response.headers()["content-type"], "application/octet-stream");
    assert_eq!(response.into_body().collect().await.unwrap().to_bytes(), "a note");
    assert_eq!(get(&engine, &format!("/v2/resources/{form_key}")).await.0, 404);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_expression_is_tried_where_an_instance_stands() {
    let engine = Engine::with(&without_forms()).await;
    let instance = engine.create(json!({"variables": {"x": 2}})).await;
    let key = instance.rsplit('/').next().unwrap().to_owned();
    let path = "/v2/expression/evaluation";
    let body = json!({"expression": "= x + y", "scopeKey": key, "variables": {"y": 3}});
    let expected = json!({
        "expression": "= x + y", "result": 5, "warnings": [], "referencedSecrets": [],
    });
    assert_eq!(engine.post(path, body).await, (200, expected));
    let (status, alone) = engine.post(path, json!({"expression": "=x"})).await;
    assert_eq!((status, &alone["result"]), (200, &Value::Null));
    assert!(alone["warnings"][0]["message"].as_str().unwrap().contains('x'), "{alone}");
    assert_eq!(engine.post(path, json!({"expression": "=x +"})).await.0, 400);
    let elsewhere = json!({"expression": "=x", "scopeKey": "2251799813999999"});
    assert_eq!(engine.post(path, elsewhere).await.0, 404);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_batch_operation_is_the_sum_of_its_partitions() {
    let (gateway, broker) = real(2).await;
    let router = router(gateway.clone());
    let content = model(&without_forms()).into();
    let files = vec![ResourceRecord { name: "p.bpmn".to_owned(), content }];
    scope(&gateway).deploy(files, WaitFor::AllPartitions).await.unwrap();
    let mut item_keys = vec![key::compose(1, 999_999)];
    for _ in 0..4 {
        let body = json!({"processDefinitionId": "p"});
        let (_, created) = call(&router, "POST", "/v2/process-instances", Some(body)).await;
        item_keys.push(created["processInstanceKey"].as_str().unwrap().parse().unwrap());
    }
    let record = BatchOperationRecord {
        batch_operation_type: BatchOperationType::CancelProcessInstance as i32,
        ..BatchOperationRecord::default()
    };
    let operation = scope(&gateway).create_batch(0, record, item_keys.into()).await.unwrap();
    let path = format!("/v2/batch-operations/{operation}");
    let found = loop {
        let (status, found) = call(&router, "GET", &path, None).await;
        assert_eq!(status, 200, "{found}");
        // The second partition hears of it a moment later.
        if found["state"] == "COMPLETED" && found["operationsTotalCount"] == 5 {
            break found;
        }
    };
    assert_eq!(
        (&found["operationsCompletedCount"], &found["operationsFailedCount"]),
        (&json!(4), &json!(1))
    );
    let search = async |path: &str, body: Value| {
        let (status, found) = call(&router, "POST", path, Some(body)).await;
        assert_eq!(status, 200, "{found}");
        found
    };
    let of_type = json!({"filter": {"operationType": "CANCEL_PROCESS_INSTANCE"}});
    let listed = search("/v2/batch-operations/search", of_type).await;
    assert_eq!((&listed["items"][0], &listed["page"]["totalItems"]), (&found, &json!(1)));
    let of_other = json!({"filter": {"operationType": "RESOLVE_INCIDENT"}});
    assert_eq!(search("/v2/batch-operations/search", of_other).await["items"], json!([]));

    let items = "/v2/batch-operation-items/search";
    let filter = json!({"batchOperationKey": operation.to_string()});
    let first = search(items, json!({"filter": filter, "page": {"limit": 3}})).await;
    assert_eq!(first["page"]["totalItems"], 5);
    let after = json!({"after": first["page"]["endCursor"]});
    let rest = search(items, json!({"filter": filter, "page": after})).await;
    assert_eq!(rest["items"].as_array().unwrap().len(), 2);
    let failed = search(items, json!({"filter": {"state": "FAILED"}})).await;
    let [failed] = failed["items"].as_array().unwrap().as_slice() else { panic!("{failed}") };
    assert_eq!(failed["itemKey"], json!(key::compose(1, 999_999).to_string()));
    assert!(failed["errorMessage"].is_string() && failed["processedDate"].is_string());
    broker.shutdown().await;
}
