//! Callers who may read a part of an instance: one process of a call hierarchy, or one task.

use prost::Message;
use skep_broker_api::read::{Restricted, StateQuery};

use super::*;
use crate::search_proto::SearchRequest;
use crate::search_proto::search_server::Search;
use crate::transport::grpc::SearchService;

const TASK_READ: Permission = permission!(UserTask: Read);

async fn grpc(client: &Client, entity: &str, history: bool) -> Result<Value, tonic::Code> {
    let mut request = tonic::Request::new(SearchRequest {
        entity: entity.to_owned(),
        history,
        ..Default::default()
    });
    request.extensions_mut().insert(user(client.name));
    let response = SearchService::new(client.gateway.clone()).search(request).await;
    response
        .map(|it| serde_json::from_str(&it.into_inner().answer).unwrap())
        .map_err(|it| it.code())
}

#[tokio::test]
async fn neither_an_alternative_nor_a_relation_reaches_another_process() {
    let (engine, _) = every_read().await;
    let all = Client::unprotected(&engine.gateway);
    let child = json!({"processDefinitionId": "q", "state": "ACTIVE"});
    let parent = all.first("process-instances", child.clone(), "parentProcessInstanceKey").await;
    let child = all.first("process-instances", child, "processInstanceKey").await;
    let job = all.first("jobs", json!({"processInstanceKey": child}), "jobKey").await;
    assert_eq!(all.post(&format!("/v2/jobs/{job}/failure"), json!({"retries": 0})).await.0, 204);

    let client = Client::new(&engine, "eve", rights(&[(READ, &["q"])]));
    let either = json!({"$or": [{"processInstanceKey": parent}, {"state": "ACTIVE"}]});
    assert_eq!(
        each(&client.search("process-instances", either).await, "processDefinitionId"),
        ["q", "q"]
    );
    let (_, hierarchy) = client.get(&format!("/v2/process-instances/{child}/call-hierarchy")).await;
    assert_eq!(each(&json!({"items": hierarchy}), "processInstanceKey"), [&child]);

    client.grant(rights(&[(READ, &["p"])]));
    let incidents = format!("process-instances/{parent}/incidents");
    assert_eq!(each(&all.search(&incidents, json!({})).await, "processDefinitionId"), ["p", "q"]);
    assert_eq!(each(&client.search(&incidents, json!({})).await, "processDefinitionId"), ["p"]);
    let (_, page) = client.get(&format!("/console/api/instances/{parent}")).await;
    let parts = ["incidents", "jobs", "called", "userTasks", "decisions"];
    assert_eq!(parts.map(|part| &page[part]["page"]["totalItems"]), [1, 1, 0, 0, 0]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_task_worker_reads_its_task_with_form_and_variables_and_nothing_else() {
    let (engine, _) = every_read().await;
    let all = Client::unprotected(&engine.gateway);
    let open = all.search("user-tasks", json!({"state": "CREATED"})).await;
    let [own, other] = each(&open, "userTaskKey")[..] else { panic!("{open}") };
    let assignment = json!({"assignee": "eve", "allowOverride": true});
    assert_eq!(all.post(&format!("/v2/user-tasks/{own}/assignment"), assignment).await.0, 204);

    let client = Client::new(&engine, "eve", rights(&[(TASK_READ, &["assignee"])]));
    assert_eq!(each(&client.search("user-tasks", json!({})).await, "userTaskKey"), [own]);
    assert_eq!(each(&grpc(&client, "user-tasks", false).await.unwrap(), "userTaskKey"), [own]);
    for (method, path) in [("GET", ""), ("GET", "/form"), ("POST", "/variables/search")] {
        let [own, other] = [own, other].map(|key| format!("/v2/user-tasks/{key}{path}"));
        assert_eq!(
            client.send(method, &own, &Value::Null).await,
            all.send(method, &own, &Value::Null).await
        );
        assert_eq!(client.send(method, &other, &Value::Null).await.0, 403, "{other}");
    }
    assert_eq!(
        client.get(&format!("/v2/forms/{}", text(&open["items"][0]["formKey"]))).await.0,
        403
    );
    assert_eq!(client.search("variables", json!({})).await["items"], json!([]));
    assert_eq!(grpc(&client, "user-task-variables", true).await.unwrap()["items"], json!([]));

    // A filter is no way to test a variable in a scope that the task does not see.
    let instance = &open["items"][0]["processInstanceKey"];
    let job =
        all.first("jobs", json!({"processInstanceKey": instance}), "elementInstanceKey").await;
    let secret = json!({"variables": {"secret": 7}, "local": true});
    assert_eq!(
        all.send("PUT", &format!("/v2/element-instances/{job}/variables"), &secret).await.0,
        204
    );
    let matches = async |name: &str, value: Value| {
        let filter = json!({"processInstanceVariables": [{"name": name, "value": value}]});
        client.search("user-tasks", filter).await["page"]["totalItems"].clone()
    };
    assert_eq!(matches("a", json!("\"a\"")).await, 1);
    let full_text = async |word: &str| {
        client.search("user-tasks", json!({"fullText": [word]})).await["page"]["totalItems"].clone()
    };
    assert_eq!(full_text("7").await, 0);
    assert_eq!(
        [matches("secret", json!("7")).await, matches("secret", json!({"$gt": "1"})).await],
        [0, 0]
    );
    client.grant(rights(&[(TASK_READ, &["assignee"]), (READ, &["p"])]));
    assert_eq!(
        [matches("secret", json!("7")).await, matches("secret", json!({"$gt": "1"})).await],
        [1, 1]
    );
    // The contract gives a task's variables to the readers of its instance.
    assert_ne!(
        client.search(&format!("user-tasks/{other}/variables"), json!({})).await["items"],
        json!([])
    );

    // An ended task reveals nothing that can still change.
    assert_eq!(all.post(&format!("/v2/user-tasks/{own}/completion"), json!({})).await.0, 204);
    let later = json!({"variables": {"verdict": 1, "remark": "guilty"}});
    let path = format!("/v2/element-instances/{}/variables", text(instance));
    assert_eq!(all.send("PUT", &path, &later).await.0, 204);
    assert_eq!(all.search("variables", json!({"name": "verdict"})).await["page"]["totalItems"], 1);
    client.grant(rights(&[(TASK_READ, &["assignee"])]));
    assert_eq!(full_text("guilty").await, 0);
    for (process, expected) in [("p", 1), ("other", 0)] {
        client.grant(rights(&[(TASK_READ, &["assignee"]), (READ, &[process])]));
        for list in ["variables", "effective-variables"] {
            let found = client
                .search(&format!("user-tasks/{own}/{list}"), json!({"name": "verdict"}))
                .await;
            assert_eq!(found["page"]["totalItems"], 0, "{list}");
            let found =
                client.search(&format!("user-tasks/{own}/{list}"), json!({"name": "a"})).await;
            assert_eq!(found["page"]["totalItems"], 1, "{list}");
        }
        assert_eq!(matches("verdict", json!("1")).await, expected);
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_timeout_names_no_incident_of_a_process_that_the_caller_may_not_read() {
    const CREATE: Permission = permission!(ProcessDefinition: CreateProcessInstance);
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="a" sourceRef="s" targetRef="call"/>
        <callActivity id="call"><extensionElements><zeebe:calledElement processId="q"/></extensionElements></callActivity></process>
        <process id="q" isExecutable="true"><startEvent id="t"/><sequenceFlow id="b" sourceRef="t" targetRef="secret"/>
        <callActivity id="secret"><extensionElements><zeebe:calledElement processId="none"/></extensionElements></callActivity>
        </process>"#,
    )
    .await;
    let client = Client::new(&engine, "eve", Rights::default());
    for (process, readable, is_named) in
        [("p", "other", false), ("p", "q", true), ("q", "other", false), ("q", "q", true)]
    {
        client.grant(rights(&[(CREATE, &[process]), (READ, &[readable])]));
        let body = json!({"processDefinitionId": process, "awaitCompletion": true, "requestTimeout": 1_000});
        let (status, problem) = client.post("/v2/process-instances", body).await;
        let detail = text(&problem["detail"]);
        assert!(status == 504 && detail.contains("an incident stops it"), "{detail}");
        assert_eq!(detail.contains("secret"), is_named, "{detail}");
    }
    engine.broker.shutdown().await;
}

#[test]
fn an_earlier_release_finds_no_query_in_a_restricted_one() {
    /// The state query of earlier releases, which have the tags up to 16.
    #[derive(Clone, PartialEq, Message)]
    struct Earlier {
        #[prost(
            oneof = "StateQuery",
            tags = "1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16"
        )]
        question: Option<StateQuery>,
    }
    let restricted =
        Restricted { question: Some(StateQuery::Form(7)), rights: rights(&[(READ, &["p"])]) };
    let query = StateQuery::Restricted(Box::new(restricted));
    assert_eq!(Earlier::decode(&*query.to_bytes()).unwrap().question, None);
    assert_eq!(StateQuery::from_bytes(&query.to_bytes()), Some(query));
}
