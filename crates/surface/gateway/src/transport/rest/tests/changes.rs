//! Modification, migration and suspension.

use std::fmt::Write;

use tonic::Code;

use super::engine::{Engine, model};
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;
use crate::proto::migrate_process_instance_request::{MappingInstruction, MigrationPlan};
use crate::proto::modify_process_instance_request::MoveInstruction;

/// Service tasks one after the other, each with a job of its own name.
fn tasks(ids: &[&str]) -> String {
    let mut text = r#"<process id="p" isExecutable="true"><startEvent id="start"/>"#.to_owned();
    let mut last = "start";
    for id in ids {
        let _ = write!(
            text,
            r#"<serviceTask id="{id}"><extensionElements><zeebe:taskDefinition type="{id}"/></extensionElements></serviceTask>
               <sequenceFlow id="to_{id}" sourceRef="{last}" targetRef="{id}"/>"#
        );
        last = id;
    }
    text + "</process>"
}

fn in_vain<T>(message: T, dry_run: &'static str) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert("skep-dry-run", dry_run.parse().unwrap());
    request
}

#[tokio::test]
async fn a_dry_run_lists_what_stands_in_the_way_and_changes_nothing() {
    let engine = Engine::with(&tasks(&["a", "b"])).await;
    let instance = engine.create(json!({})).await;
    let modification = format!("{instance}/modification");
    let dry = format!("{modification}?dryRun=true");
    let wrong = json!({
        "activateInstructions": [{"elementId": "nowhere"}],
        "terminateInstructions": [{"elementId": "b"}],
    });
    for path in [&dry, &modification] {
        let (status, problem) = engine.post(path, wrong.clone()).await;
        let detail = problem["detail"].as_str().unwrap();
        assert_eq!(status, 400);
        assert!(detail.contains("'nowhere'") && detail.contains("element 'b'"), "{detail}");
    }
    let moved = json!({"moveInstructions": [{
        "sourceElementInstruction": {"sourceType": "byId", "sourceElementId": "a"},
        "targetElementId": "b",
        "ancestorScopeInstruction": {"ancestorScopeType": "sourceParent"},
        "variableInstructions": [{"variables": {"x": 7}}],
    }]});
    assert_eq!(engine.post(&dry, moved.clone()).await.0, 204);
    assert!(!engine.has_job("b").await, "nothing has changed");
    assert_eq!(engine.post(&modification, moved).await.0, 204);
    let (job, _) = engine.job("b", false).await;
    assert_eq!(job["variables"], json!({"x": 7}));
    assert_eq!(engine.post(&format!("{modification}?dryrun=true"), json!({})).await.0, 400);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn tokens_are_moved_over_grpc() {
    let engine = Engine::with(&tasks(&["a", "b"])).await;
    engine.create(json!({})).await;
    let job = engine.grpc_job("a").await;
    let request = |movement: MoveInstruction| proto::ModifyProcessInstanceRequest {
        process_instance_key: job.process_instance_key,
        move_instructions: vec![movement],
        ..proto::ModifyProcessInstanceRequest::default()
    };
    let movement = MoveInstruction {
        source_element_instance_key: job.element_instance_key,
        target_element_id: "b".to_owned(),
        ..MoveInstruction::default()
    };
    let both = MoveInstruction { source_element_id: "a".to_owned(), ..movement.clone() };
    let modify = async |request| {
        engine.grpc.modify_process_instance(request).await.map_err(|status| status.code())
    };
    let refused = modify(tonic::Request::new(request(both))).await;
    assert_eq!(refused.unwrap_err(), Code::InvalidArgument);
    // A typing error must not change anything.
    let refused = modify(in_vain(request(movement.clone()), "yes")).await;
    assert_eq!(refused.unwrap_err(), Code::InvalidArgument);
    modify(in_vain(request(movement.clone()), "true")).await.unwrap();
    assert!(!engine.has_job("b").await);
    modify(tonic::Request::new(request(movement))).await.unwrap();
    assert!(engine.has_job("b").await);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_instance_goes_on_with_another_definition() {
    let engine = Engine::with(&tasks(&["a"])).await;
    let instance = engine.create(json!({})).await;
    let content = model(&tasks(&["first", "second"])).into_bytes();
    let resources = vec![proto::Resource { name: "p.bpmn".to_owned(), content }];
    let request = proto::DeployResourceRequest { resources, tenant_id: String::new() };
    let deployed = engine.grpc.deploy_resource(tonic::Request::new(request)).await.unwrap();
    let Some(proto::deployment::Metadata::Process(target)) =
        deployed.into_inner().deployments.remove(0).metadata
    else {
        panic!("a process was deployed")
    };
    let key = target.process_definition_key;
    let plan = |mappings: Value| json!({"targetProcessDefinitionKey": key.to_string(), "mappingInstructions": mappings});
    let path = format!("{instance}/migration");
    let (status, problem) = engine.post(&format!("{path}?dryRun=true"), plan(json!([]))).await;
    assert_eq!(status, 409, "{problem}");
    let mapped = plan(json!([{"sourceElementId": "a", "targetElementId": "first"}]));
    assert_eq!(engine.post(&format!("{path}?dryRun=true"), mapped.clone()).await.0, 204);
    assert_eq!(engine.post(&path, mapped).await.0, 204);
    // A job keeps its type, and belongs to the new element.
    let (job, _) = engine.job("a", false).await;
    assert_eq!((&job["elementId"], &job["processDefinitionVersion"]), (&json!("first"), &json!(2)));

    let mapping = MappingInstruction {
        source_element_id: "first".to_owned(),
        target_element_id: "first".to_owned(),
    };
    let request = proto::MigrateProcessInstanceRequest {
        process_instance_key: instance.rsplit('/').next().unwrap().parse().unwrap(),
        migration_plan: Some(MigrationPlan {
            target_process_definition_key: key,
            mapping_instructions: vec![mapping],
        }),
        ..proto::MigrateProcessInstanceRequest::default()
    };
    engine.grpc.migrate_process_instance(in_vain(request.clone(), "true")).await.unwrap();
    let without = proto::MigrateProcessInstanceRequest { migration_plan: None, ..request };
    let refused = engine.grpc.migrate_process_instance(tonic::Request::new(without)).await;
    assert_eq!(refused.unwrap_err().code(), Code::InvalidArgument);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_suspended_instance_hands_out_no_jobs() {
    let engine = Engine::with(&tasks(&["a"])).await;
    let instance = engine.create(json!({})).await;
    let (suspension, resumption) =
        (format!("{instance}/suspension"), format!("{instance}/resumption"));
    assert_eq!(engine.post(&suspension, json!({})).await.0, 204);
    assert_eq!(engine.post(&suspension, json!({})).await.0, 409);
    assert!(!engine.has_job("a").await);
    assert_eq!(engine.post(&resumption, json!({})).await.0, 204);
    assert!(engine.has_job("a").await);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn wrong_changes_never_reach_the_broker() {
    let (broker, router) = echo(1);
    let instance = "/v2/process-instances/2251799813685256";
    let by_id = json!({"sourceType": "byId", "sourceElementId": "a"});
    let movement = |source: &Value, ancestor: Value| {
        json!({"moveInstructions": [{
            "sourceElementInstruction": source, "targetElementId": "b", "ancestorScopeInstruction": ancestor,
        }]})
    };
    for (path, body) in [
        ("modification", json!({"activateInstructions": [{"elementId": " "}]})),
        ("modification", json!({"activateInstructions": [{"elementId": "a", "key": "1"}]})),
        ("modification", json!({"terminateInstructions": [{}]})),
        (
            "modification",
            json!({"terminateInstructions": [{"elementId": "a", "elementInstanceKey": "5"}]}),
        ),
        (
            "modification",
            movement(&json!({"sourceType": "byKey", "sourceElementId": "a"}), json!(null)),
        ),
        ("modification", movement(&by_id, json!({"ancestorScopeType": "direct"}))),
        ("modification", movement(&by_id, json!({"ancestorScopeType": "somewhere"}))),
        ("migration", json!({"targetProcessDefinitionKey": "5"})),
        ("migration", json!({"targetProcessDefinitionKey": "x", "mappingInstructions": []})),
        (
            "migration",
            json!({"targetProcessDefinitionKey": "5", "mappingInstructions": [{"sourceElementId": "a", "targetElementId": ""}]}),
        ),
    ] {
        let path = format!("{instance}/{path}");
        let (status, _) = call(&router, "POST", &path, Some(body.clone())).await;
        assert_eq!(status, 400, "{path} {body}");
    }
    assert!(broker.sent.lock().is_empty());
    let direct = json!({"ancestorScopeType": "direct", "ancestorElementInstanceKey": "9"});
    let path = format!("{instance}/modification");
    let body = Some(movement(&by_id, direct));
    assert_eq!(call(&router, "POST", &path, body).await.0, 204);
    let (_, command) = broker.last_sent();
    let Payload::ProcessInstanceModification(_, sent) = command.payload else { panic!() };
    let target = sent.move_instructions[0].target.clone().unwrap();
    assert_eq!((target.ancestor_scope_key, sent.move_instructions[0].infers_ancestor), (9, false));
}
