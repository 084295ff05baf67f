//! Tests of the task inbox routes: job-based user task search, the keyword filter, and `completedBy`.

use skep_protocol::permission;

use super::engine::{Engine, model};
use super::protected::{Protected, grpc_request, rights};
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;

const SEARCH: &str = "/v2/job-based-user-tasks/search";

/// The process `id`, with one element that runs once for each of `items`.
fn for_each(id: &str, element: &str, extensions: &str) -> String {
    format!(
        r#"<process id="{id}" name="Übersee" isExecutable="true"><startEvent id="{id}-start"/>
        <sequenceFlow id="{id}-flow" sourceRef="{id}-start" targetRef="{id}-work"/>
        <{element} id="{id}-work" name="Check refund"><extensionElements>{extensions}</extensionElements>
        <multiInstanceLoopCharacteristics><extensionElements>
        <zeebe:loopCharacteristics inputCollection="=items" inputElement="item"/>
        </extensionElements></multiInstanceLoopCharacteristics></{element}></process>"#
    )
}

const ASSIGNED: &str = r#"<zeebe:taskSchedule dueDate="2031-01-01T12:00:00+02:00"/>
    <zeebe:assignmentDefinition assignee="=item" candidateGroups='=[item + "s"]' candidateUsers="=[upper case(item)]"/>"#;

async fn start(engine: &Engine, process: &str, items: Vec<&str>) {
    let body = json!({"processDefinitionId": process, "businessId": items[0], "variables": {"items": items}});
    assert_eq!(engine.post("/v2/process-instances", body).await.0, 200);
    engine.broker.quiesce().await;
}

/// The matches of a search, and its steps.
async fn find(engine: &Engine, path: &str, filter: &Value) -> (Vec<Value>, u64) {
    // The first request waits for the view.
    engine.post(path, json!({"filter": filter})).await;
    let before = engine.view.query_steps();
    let (status, page) = engine.post(path, json!({"filter": filter})).await;
    assert_eq!(status, 200, "{page}");
    (page["items"].as_array().unwrap().clone(), engine.view.query_steps() - before)
}

#[tokio::test]
async fn the_cost_of_finding_job_based_tasks_does_not_grow_with_other_jobs() {
    let service = for_each("q", "serviceTask", r#"<zeebe:taskDefinition type="other"/>"#);
    let engine = Engine::with(&(for_each("p", "userTask", ASSIGNED) + &service)).await;
    start(&engine, "p", vec!["ada", "ben"]).await;
    let open = json!({"$in": ["CREATED", "FAILED"]});
    let indexed = [
        json!({"state": open, "assignee": "ada"}),
        json!({"state": open, "assignee": "ada", "processDefinitionId": "p", "keywords": ["refund"]}),
        json!({"state": open, "candidateGroup": {"$in": ["adas", "none"]}}),
        json!({"state": open, "candidateUser": "ADA"}),
    ];
    let scanning = [
        json!({"state": open, "keywords": ["BEN"]}),
        json!({"assignee": "ada", "dueDate": "2031-01-01T10:00:00Z"}),
    ];
    let steps = async |filters: &[Value]| {
        let mut all = Vec::new();
        for filter in filters {
            let (found, steps) = find(&engine, SEARCH, filter).await;
            assert_eq!(found.len(), 1, "{filter}");
            all.push(steps);
        }
        all
    };
    let is_same = |before: &[u64], after: Vec<u64>| {
        assert!(
            before.iter().zip(&after).all(|(it, now)| *now <= it + 100),
            "{before:?} {after:?}"
        );
    };
    let before = (steps(&indexed).await, steps(&scanning).await);
    start(&engine, "q", vec!["x"; 500]).await;
    is_same(&before.1, steps(&scanning).await);
    start(&engine, "p", vec!["eve"; 500]).await;
    is_same(&before.0, steps(&indexed).await);

    let mine = find(&engine, SEARCH, &indexed[0]).await.0;
    let path = format!("/v2/jobs/{}/completion", mine[0]["jobKey"].as_str().unwrap());
    assert_eq!(engine.post(&path, json!({})).await.0, 204);
    assert!(find(&engine, SEARCH, &indexed[0]).await.0.is_empty());
    let done = json!({"state": "COMPLETED", "candidateGroup": "adas"});
    assert_eq!(find(&engine, SEARCH, &done).await.0[0]["candidateUsers"], json!(["ADA"]));
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn full_text_also_finds_the_values_of_variables() {
    let native = for_each("q", "userTask", "<zeebe:userTask/>");
    let engine = Engine::with(&(for_each("p", "userTask", "") + &native)).await;
    for (process, path) in [("p", SEARCH), ("q", "/v2/user-tasks/search")] {
        for name in ["Zoë Müller", "\"Ben\""] {
            let variables = json!({"items": [1], "customer": {"name": name, "ids": [4711]}});
            let body = json!({"processDefinitionId": process, "variables": variables});
            assert_eq!(engine.post("/v2/process-instances", body).await.0, 200);
        }
        for (words, count) in [
            (json!(["MÜLLER", "refund"]), 1),
            (json!(["\"ben"]), 1),
            (json!(["4711"]), 2),
            (json!(["müller", "ben"]), 0),
            (json!(["name"]), 0),
        ] {
            let found = find(&engine, path, &json!({"fullText": words})).await.0;
            assert_eq!(found.len(), count, "{path} {words}");
        }
        assert_eq!(find(&engine, path, &json!({"keywords": ["müller"]})).await.0.len(), 0);
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn every_keyword_has_to_match_and_case_is_ignored() {
    let native = for_each("q", "userTask", "<zeebe:userTask/>");
    let engine = Engine::with(&(for_each("p", "userTask", "") + &native)).await;
    for (process, path) in [("p", SEARCH), ("q", "/v2/user-tasks/search")] {
        start(&engine, process, vec!["order-4711"]).await;
        start(&engine, process, vec!["50%"]).await;
        let instance = find(&engine, path, &json!({})).await.0[0]["processInstanceKey"].clone();
        for (keywords, count) in [
            (json!(["REFUND", "üBER"]), 2),
            (json!(["471", "check"]), 1),
            (json!(["471", "other"]), 0),
            (json!(["%"]), 1),
            (json!([instance]), 1),
            (json!(["2251"]), 0),
        ] {
            let found = find(&engine, path, &json!({"keywords": keywords})).await.0;
            assert_eq!(found.len(), count, "{path} {keywords}");
        }
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn keywords_and_full_text_follow_their_operators() {
    let native = for_each("q", "userTask", "<zeebe:userTask/>");
    let engine = Engine::with(&(for_each("p", "userTask", "") + &native)).await;
    for (process, path) in [("p", SEARCH), ("q", "/v2/user-tasks/search")] {
        for business_id in ["Zoë", "Ben", "Eve"] {
            start(&engine, process, vec![business_id]).await;
        }
        for field in ["keywords", "fullText"] {
            for (condition, count) in [
                (json!({"$neq": "ZOË"}), 2),
                (json!({"$in": ["none", "ZOË", "ben"]}), 2),
                (json!({"$notIn": ["ZOË", "ben"]}), 1),
                (json!({"$in": []}), 0),
                (json!({"$notIn": []}), 3),
                (json!({"$exists": true}), 3),
                (json!({"$exists": false}), 0),
            ] {
                let filter = json!({field: [condition]});
                assert_eq!(find(&engine, path, &filter).await.0.len(), count, "{path} {filter}");
            }
        }
    }
    // The gateway merges these alternatives into one `$in`.
    let either = json!({"$or": [{"keywords": ["zoë"]}, {"keywords": ["ben"]}]});
    assert_eq!(find(&engine, "/v2/user-tasks/search", &either).await.0.len(), 2);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn resource_contains_follows_its_operators() {
    let engine = Engine::with(&for_each("p", "userTask", "")).await;
    for (condition, count) in [
        (json!("refund"), 1),
        (json!({"$neq": "refund"}), 0),
        (json!({"$in": ["absent", "refund"]}), 1),
        (json!({"$notIn": ["absent", "missing"]}), 1),
    ] {
        let filter = json!({"resourceContains": [condition]});
        let found = find(&engine, "/v2/process-definitions/search", &filter).await.0;
        assert_eq!(found.len(), count, "{filter}");
    }
    engine.broker.shutdown().await;
}

async fn protected(process: &str) -> Protected {
    let server = Protected::start(1).await;
    let resource = proto::Resource { name: "t.bpmn".to_owned(), content: model(process).into() };
    let request =
        proto::DeployResourceRequest { resources: vec![resource], tenant_id: String::new() };
    server.grpc.deploy_resource(grpc_request("admin", request)).await.unwrap();
    let start =
        r#"POST /v2/process-instances {"processDefinitionId":"t","variables":{"items":[1]}}"#;
    server.admin(start).await;
    server
}

#[tokio::test]
async fn a_job_based_task_has_the_user_who_completed_it() {
    let server = protected(&for_each("t", "userTask", "")).await;
    let key = server.find("job-based-user-tasks", json!({}), "jobKey").await;
    let complete = format!("POST /v2/jobs/{key}/completion {{}}");
    let update = rights(&[(permission!(ProcessDefinition: UpdateProcessInstance), "t")]);
    assert_eq!(server.with(update, &complete).await.0, 204);
    assert_eq!(server.send("admin", &complete).await.0, 404);
    assert_eq!(server.find("job-based-user-tasks", json!({}), "completedBy").await, "ada");
    let entry = json!({"jobKey": key, "result": "SUCCESS", "processDefinitionId": "t"});
    assert_eq!(server.find("audit-logs", entry, "category").await, "USER_TASKS");

    for (process, count) in [("t", 1), ("p", 0)] {
        let read = rights(&[(permission!(ProcessDefinition: ReadProcessInstance), process)]);
        let (_, page) = server.with(read, &format!("POST {SEARCH} {{}}")).await;
        assert_eq!(page["page"]["totalItems"], count);
    }
}

#[tokio::test]
async fn a_completion_that_a_listener_denied_does_not_count() {
    let listener = r#"<zeebe:userTask/><zeebe:taskListeners>
        <zeebe:taskListener eventType="completing" type="verify"/></zeebe:taskListeners>"#;
    let server = protected(&for_each("t", "userTask", listener)).await;
    let key = server.find("user-tasks", json!({}), "userTaskKey").await;
    server
        .identity
        .grant("ada", rights(&[(permission!(ProcessDefinition: CompleteUserTask), "t")]));
    let complete = format!("POST /v2/user-tasks/{key}/completion {{}}");
    for (name, denied, status, expected) in
        [("admin", true, 409, Value::Null), ("ada", false, 204, json!("ada"))]
    {
        let listen = async {
            let activate = r#"POST /v2/jobs/activation {"type":"verify","timeout":60000,"maxJobsToActivate":1,"requestTimeout":60000}"#;
            let jobs = server.admin(activate).await;
            let job = jobs["jobs"][0]["jobKey"].as_str().unwrap();
            let result = json!({"result": {"type": "userTask", "denied": denied}});
            server.admin(&format!("POST /v2/jobs/{job}/completion {result}")).await;
        };
        assert_eq!(tokio::join!(server.send(name, &complete), listen).0.0, status);
        let task = server.admin(&format!("GET /v2/user-tasks/{key}")).await;
        assert_eq!((&task["completedBy"], &task["assignee"]), (&expected, &Value::Null));
    }
    assert_eq!(server.find("user-tasks", json!({"completedBy": "ada"}), "userTaskKey").await, key);
}
