//! Business ids of instances, and what workers see of them.

use super::engine::Engine;
use super::*;
use crate::proto::gateway_server::Gateway as _;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    </process>"#;

#[tokio::test]
async fn a_job_has_the_one_that_its_instance_had_at_its_creation() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"businessId": "order-1"})).await;
    assert_eq!(engine.job("pay", false).await.0["businessId"], "order-1");
    let instance = engine.create(json!({})).await;
    let assign = async |id| {
        engine
            .post(&format!("{instance}/business-id-assignment"), json!({"businessId": id}))
            .await
            .0
    };
    assert_eq!(assign("").await, 400);
    assert_eq!((assign("order-2").await, assign("order-2").await), (204, 204), "a retry");
    assert_eq!(assign("order-3").await, 409);
    assert_eq!(engine.job("pay", false).await.0["businessId"], Value::Null);
    engine.create(json!({})).await;
    assert_eq!(engine.job("pay", false).await.0["businessId"], Value::Null);
    let nobody = "/v2/process-instances/2251799813999999/business-id-assignment";
    assert_eq!(engine.post(nobody, json!({"businessId": "x"})).await.0, 404);
}

#[tokio::test]
async fn messages_completions_and_grpc_carry_one() {
    let waits = r#"<message id="m" name="go"/><process id="p" isExecutable="true">
        <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="work"/>
        <startEvent id="told"><messageEventDefinition messageRef="m"/></startEvent>
        <sequenceFlow id="b" sourceRef="told" targetRef="work"/>
        <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
        </process>"#;
    let engine = Engine::with(waits).await;
    for (route, id) in [("publication", "A"), ("correlation", "B")] {
        let message = json!({"name": "go", "businessId": id});
        assert_eq!(engine.post(&format!("/v2/messages/{route}"), message).await.0, 200);
        assert_eq!(engine.job("pay", false).await.0["businessId"], id);
    }

    let instance = engine.create(json!({})).await;
    let (_, job) = engine.job("pay", false).await;
    assert_eq!(engine.post(&format!("{job}/completion"), json!({"businessId": "C"})).await.0, 204);
    assert_eq!(call(&engine.router, "GET", &instance, None).await.1["businessId"], "C");

    let instance = engine.create(json!({})).await;
    let request = crate::proto::AssignProcessInstanceBusinessIdRequest {
        process_instance_key: instance.rsplit('/').next().unwrap().parse().unwrap(),
        business_id: "D".to_owned(),
    };
    engine.grpc.assign_process_instance_business_id(tonic::Request::new(request)).await.unwrap();
    assert_eq!(call(&engine.router, "GET", &instance, None).await.1["businessId"], "D");
}

#[tokio::test]
async fn a_message_starts_no_second_instance_on_any_partition() {
    let starts = r#"<message id="m" name="go"/><process id="p" isExecutable="true">
        <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="work"/>
        <startEvent id="told"><messageEventDefinition messageRef="m"/></startEvent>
        <sequenceFlow id="b" sourceRef="told" targetRef="work"/>
        <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
        </process>"#;
    let engine = Engine::with_partitions(2, starts, &[]).await;
    engine.broker.quiesce().await;
    // `a` and `c` belong to partition 2, and a message without a key to partition 1.
    let correlate = async |id: &str| {
        engine.post("/v2/messages/correlation", json!({"name": "go", "businessId": id})).await
    };
    assert_eq!(correlate("a").await.0, 200);
    let creation = json!({"processDefinitionId": "p", "businessId": "a"});
    assert_eq!(engine.post("/v2/process-instances", creation).await.0, 409);
    assert_eq!(engine.job("pay", false).await.0["businessId"], "a");

    let instance = engine.create(json!({"businessId": "c"})).await;
    let (_, job) = engine.job("pay", false).await;
    let (status, problem) = correlate("c").await;
    let holder = instance.rsplit('/').next().unwrap();
    assert!(status == 404 && problem["detail"].as_str().unwrap().contains(holder), "{problem}");

    let waiting = json!({"name": "go", "businessId": "c", "timeToLive": 3_600_000});
    assert_eq!(engine.post("/v2/messages/publication", waiting).await.0, 200);
    assert!(!engine.has_job("pay").await);
    assert_eq!(engine.post(&format!("{job}/completion"), json!({})).await.0, 204);
    assert_eq!(engine.job("pay", false).await.0["businessId"], "c");
}

#[tokio::test]
async fn the_task_of_a_called_instance_has_its_business_id() {
    let calls = r#"<process id="p" isExecutable="true">
        <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="call"/>
        <callActivity id="call"><extensionElements><zeebe:calledElement processId="child" businessId="item"/>
        </extensionElements></callActivity></process>
        <process id="child" isExecutable="true">
        <startEvent id="begin"/><sequenceFlow id="b" sourceRef="begin" targetRef="check"/>
        <userTask id="check"><extensionElements><zeebe:userTask/></extensionElements></userTask></process>"#;
    let engine = Engine::with(calls).await;
    engine.create(json!({"businessId": "order"})).await;
    for filter in [json!({}), json!({"state": "CREATED"})] {
        let (_, tasks) = engine.post("/v2/user-tasks/search", json!({"filter": filter})).await;
        assert_eq!(tasks["items"][0]["businessId"], "item", "{tasks}");
    }
}
