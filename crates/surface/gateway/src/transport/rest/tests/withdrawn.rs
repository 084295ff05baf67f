//! Deleted versions that running instances still use.

use super::engine::{Engine, model};
use super::*;
use crate::service::command::WaitFor;

fn process(task: &str) -> String {
    format!(
        r#"<process id="p" isExecutable="true"><startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="{task}"/>
        <userTask id="{task}"><extensionElements><zeebe:userTask/><zeebe:formDefinition formId="claim"/></extensionElements>
        </userTask></process>"#
    )
}

const FORM: [(&str, &str); 1] = [("claim.form", r#"{"id": "claim", "components": []}"#)];

async fn items(engine: &Engine, entity: &str, filter: Value) -> Vec<Value> {
    let (_, mut found) =
        engine.post(&format!("/v2/{entity}/search"), json!({"filter": filter})).await;
    serde_json::from_value(found["items"].take()).unwrap()
}

async fn delete(engine: &Engine, key: &Value, body: Value) -> u16 {
    engine.post(&format!("/v2/resources/{}/deletion", key.as_str().unwrap()), body).await.0
}

#[tokio::test]
async fn a_task_keeps_its_form_until_the_history_of_that_is_deleted() {
    let engine = Engine::with_files(&process("check"), &FORM).await;
    engine.create(json!({})).await;
    let task = items(&engine, "user-tasks", json!({})).await.remove(0);
    let path = format!("/v2/user-tasks/{}/form", task["userTaskKey"].as_str().unwrap());
    assert_eq!(delete(&engine, &task["formKey"], json!({})).await, 200);
    let (status, form) = call(&engine.router, "GET", &path, None).await;
    assert_eq!((status.as_u16(), &form["schema"]), (200, &json!(FORM[0].1)));

    engine.create(json!({})).await;
    assert_eq!(items(&engine, "incidents", json!({})).await[0]["errorType"], "FORM_NOT_FOUND");
    assert_eq!(delete(&engine, &task["formKey"], json!({"deleteHistory": true})).await, 200);
    assert_eq!(call(&engine.router, "GET", &path, None).await.0, 404);
}

#[tokio::test]
async fn a_version_that_drains_is_the_latest_only_without_an_active_one() {
    let engine = Engine::with_files(&process("check"), &FORM).await;
    let content = model(&process("review")).into();
    let files = vec![skep_protocol::ResourceRecord { name: "p.bpmn".to_owned(), content }];
    scope(&engine.gateway).deploy(files, WaitFor::AllPartitions).await.unwrap();
    engine.create(json!({})).await;
    let definitions = async |is_latest: bool| {
        items(&engine, "process-definitions", json!({"isLatestVersion": is_latest})).await
    };
    let key = definitions(true).await[0]["processDefinitionKey"].take();
    assert_eq!(delete(&engine, &key, json!({})).await, 200);
    let latest = definitions(true).await;
    assert_eq!((latest.len(), &latest[0]["version"]), (1, &json!(1)));

    assert_eq!(delete(&engine, &latest[0]["processDefinitionKey"], json!({})).await, 200);
    let latest = definitions(true).await;
    assert_eq!((latest.len(), &latest[0]["processDefinitionKey"]), (1, &key));
}
