//! User tasks, their listeners among them.

use super::engine::Engine;
use super::*;
use crate::proto;
use crate::proto::activated_job::{JobKind, ListenerEventType};

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="approve"/>
    <userTask id="approve"><extensionElements>
        <zeebe:userTask/>
        <zeebe:taskListeners>
            <zeebe:taskListener eventType="creating" type="greet"/>
            <zeebe:taskListener eventType="assigning" type="check"/>
            <zeebe:taskListener eventType="completing" type="verify"/>
        </zeebe:taskListeners>
    </extensionElements></userTask>
    <sequenceFlow id="b" sourceRef="approve" targetRef="end"/><endEvent id="end"/></process>"#;

/// An instance that waits at its user task; the path of the task.
async fn at_the_task(engine: &Engine) -> String {
    engine.create(json!({})).await;
    let (job, path) = engine.job("greet", false).await;
    assert_eq!(
        fields(&job["userTask"]),
        [
            "action",
            "assignee",
            "candidateGroups",
            "candidateUsers",
            "changedAttributes",
            "dueDate",
            "followUpDate",
            "formKey",
            "priority",
            "userTaskKey"
        ]
    );
    let completion = format!("{path}/completion");
    let with_variables = engine.post(&completion, json!({"variables": {"a": 1}})).await;
    assert_eq!(with_variables.0, 400, "a task listener has no variables");
    assert_eq!(engine.post(&completion, json!({})).await.0, 204);
    format!("/v2/user-tasks/{}", job["userTask"]["userTaskKey"].as_str().unwrap())
}

#[tokio::test]
async fn an_assignment_waits_for_listeners_which_correct_it() {
    let engine = Engine::with(PROCESS).await;
    let task = at_the_task(&engine).await;
    let assignment = format!("{task}/assignment");
    let assign = engine.post(&assignment, json!({"assignee": "ada", "action": "give"}));
    let listen = async {
        let job = engine.grpc_job("check").await;
        assert_eq!(
            (job.kind(), job.listener_event_type()),
            (JobKind::TaskListener, ListenerEventType::Assigning)
        );
        let seen = job.user_task.unwrap();
        assert_eq!((seen.action.as_deref(), seen.assignee.as_deref()), (Some("give"), Some("ada")));
        assert_eq!(seen.changed_attributes, ["assignee"]);
        let corrections = proto::JobResultCorrections {
            assignee: Some("bob".to_owned()),
            ..proto::JobResultCorrections::default()
        };
        let result = proto::JobResult { corrections: Some(corrections), ..Default::default() };
        engine.grpc_complete(job.key, result).await;
    };
    let ((status, problem), ()) = tokio::join!(assign, listen);
    assert_eq!(status, 204, "{problem}");
    // Bob has it, which is nobody else's to claim.
    let claim = json!({"assignee": "ada", "allowOverride": false});
    assert_eq!(engine.post(&assignment, claim).await.0, 409);
    let assignee = format!("{task}/assignee");
    let (unassigned, ()) = tokio::join!(call(&engine.router, "DELETE", &assignee, None), async {
        let job = engine.grpc_job("check").await;
        assert_eq!(job.user_task.unwrap().assignee, None);
        engine.grpc_complete(job.key, proto::JobResult::default()).await;
    });
    assert_eq!(unassigned.0, 204);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_listener_denies_a_completion() {
    let engine = Engine::with(PROCESS).await;
    let task = at_the_task(&engine).await;
    let completion = format!("{task}/completion");
    let complete = || engine.post(&completion, json!({"variables": {"approved": true}}));
    let answer = async |result: Value| {
        let (_, path) = engine.job("verify", false).await;
        engine.post(&format!("{path}/completion"), json!({"result": result})).await.0
    };
    let deny = json!({"denied": true, "deniedReason": "too early", "corrections": null});
    let ((status, problem), listener) = tokio::join!(complete(), answer(deny));
    assert_eq!((status, listener), (409, 204));
    assert!(problem["detail"].as_str().unwrap().contains("too early"), "{problem}");
    let ((status, _), _) = tokio::join!(complete(), answer(json!({"denied": false})));
    assert_eq!(status, 204);
    assert_eq!(complete().await.0, 404, "it is done");
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_update_changes_what_it_names() {
    let engine = Engine::with(PROCESS).await;
    let task = at_the_task(&engine).await;
    let update = async |changeset: Value| {
        let body = json!({"changeset": changeset});
        call(&engine.router, "PATCH", &task, Some(body)).await.0.as_u16()
    };
    let day = "2026-07-01T08:00:00+02:00[Europe/Rome]";
    assert_eq!(update(json!({"dueDate": day, "candidateGroups": ["a"], "priority": 7})).await, 204);
    assert_eq!(update(json!({"dueDate": "tomorrow"})).await, 400);
    let assignment = format!("{task}/assignment");
    let (assigned, ()) =
        tokio::join!(engine.post(&assignment, json!({"assignee": "ada"})), async {
            let job = engine.grpc_job("check").await;
            let seen = job.user_task.unwrap();
            assert_eq!(seen.due_date.as_deref(), Some("2026-07-01T08:00:00+02:00"));
            assert_eq!((seen.candidate_groups, seen.priority), (vec!["a".to_owned()], Some(7)));
            engine.grpc_complete(job.key, proto::JobResult::default()).await;
        });
    assert_eq!(assigned.0, 204);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn wrong_requests_about_user_tasks_are_400() {
    let (broker, router) = echo(1);
    let task = "/v2/user-tasks/2251799813685256";
    for (method, path, body) in [
        ("POST", "/assignment", json!({})),
        ("POST", "/assignment", json!({"assignee": " "})),
        ("POST", "/assignment", json!({"assignee": "a", "userId": "b"})),
        ("POST", "/completion", json!({"variables": [1]})),
        ("PATCH", "", json!({})),
        ("PATCH", "", json!({"changeset": {}})),
        ("PATCH", "", json!({"changeset": {"assignee": "a"}})),
        ("PATCH", "", json!({"changeset": {"priority": 101}})),
        ("PATCH", "", json!({"changeset": {"candidateUsers": "a"}})),
    ] {
        let (status, _) = call(&router, method, &format!("{task}{path}"), Some(body.clone())).await;
        assert_eq!(status, 400, "{method} {path} {body}");
    }
    assert!(broker.sent.lock().is_empty());
    // As clients of 8.5 ask.
    let path = "/v1/user-tasks/2251799813685256/completion";
    assert_eq!(call(&router, "POST", path, None).await.0, 204);
}

#[tokio::test]
async fn an_ended_task_has_the_variables_that_it_ended_with() {
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="a" sourceRef="s" targetRef="one"/>
        <userTask id="one"><extensionElements><zeebe:userTask/><zeebe:ioMapping>
            <zeebe:input source="=2" target="shadowed"/><zeebe:output source="=total * 10" target="total"/>
        </zeebe:ioMapping></extensionElements></userTask><sequenceFlow id="b" sourceRef="one" targetRef="two"/>
        <userTask id="two"><extensionElements><zeebe:userTask/></extensionElements></userTask></process>"#,
    )
    .await;
    let instance =
        engine.create(json!({"variables": {"kept": "a", "shadowed": 1, "total": 1}})).await;
    let task = async |element: &str| {
        let filter = json!({"filter": {"elementId": element}});
        let (_, found) = engine.post("/v2/user-tasks/search", filter).await;
        format!("/v2/user-tasks/{}", found["items"][0]["userTaskKey"].as_str().unwrap())
    };
    let one = task("one").await;
    let submitted = json!({"variables": {"total": 5, "x": [1], "y": null}});
    assert_eq!(engine.post(&format!("{one}/completion"), submitted).await.0, 204);
    let variables = format!("{}/variables", instance.replace("process-", "element-"));
    let later = json!({"variables": {"kept": "b", "later": true}});
    assert_eq!(call(&engine.router, "PUT", &variables, Some(later)).await.0, 204);
    assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);

    let two = task("two").await;
    for (task, list, expected) in [
        (&one, "effective-variables", r#"kept="a" shadowed=2 total=5 x=[1] y=null"#),
        (&one, "variables", r#"kept="a" shadowed=1 shadowed=2 total=5 x=[1] y=null"#),
        (&two, "effective-variables", r#"kept="b" later=true shadowed=1 total=50"#),
    ] {
        assert_eq!(call(&engine.router, "GET", task, None).await.1["hasVariableSnapshot"], true);
        let (mut rows, mut after) = (Vec::new(), Value::Null);
        loop {
            let page = json!({"page": {"limit": 1, "after": after}});
            let (_, found) = engine.post(&format!("{task}/{list}/search"), page).await;
            let Some(row) = found["items"].as_array().unwrap().first() else { break };
            rows.push(["name", "value"].map(|field| row[field].as_str().unwrap()).join("="));
            after = found["page"]["endCursor"].clone();
        }
        rows.sort();
        assert_eq!(rows.join(" "), expected);
    }
    engine.broker.shutdown().await;
}
