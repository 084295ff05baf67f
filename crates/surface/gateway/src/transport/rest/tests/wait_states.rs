//! What element instances wait for.

use super::engine::Engine;
use super::*;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="fork"/>
    <parallelGateway id="fork"/>
    <sequenceFlow id="b" sourceRef="fork" targetRef="work"/>
    <sequenceFlow id="c" sourceRef="fork" targetRef="approve"/>
    <sequenceFlow id="d" sourceRef="fork" targetRef="enough"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="pay" retries="2"/></extensionElements></serviceTask>
    <boundaryEvent id="late" attachedToRef="work" cancelActivity="false">
        <timerEventDefinition><timeCycle>R3/PT1H</timeCycle></timerEventDefinition></boundaryEvent>
    <sequenceFlow id="e" sourceRef="late" targetRef="end"/><endEvent id="end"/>
    <userTask id="approve"><extensionElements><zeebe:userTask/>
        <zeebe:taskSchedule dueDate="2030-01-31T12:00:00Z"/></extensionElements></userTask>
    <intermediateCatchEvent id="enough"><conditionalEventDefinition>
        <condition>=total > 5</condition></conditionalEventDefinition></intermediateCatchEvent>
    <subProcess id="cancelled" triggeredByEvent="true"><startEvent id="cancel" isInterrupting="true">
        <messageEventDefinition messageRef="m"/></startEvent></subProcess>
    </process>
    <message id="m" name="cancel"><extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message>"#;

#[tokio::test]
async fn they_are_found_by_instance_element_and_kind() {
    let engine = Engine::with(PROCESS).await;
    let path = engine.create(json!({"variables": {"id": "7", "total": 1}})).await;
    engine.create(json!({"variables": {"id": "8", "total": 1}})).await;
    let instance = json!(path.rsplit('/').next());
    let found = async |request| {
        let path = "/v2/element-instances/wait-states/search";
        let (status, page) = engine.post(path, request).await;
        assert_eq!(status, 200, "{page}");
        page
    };
    let page = found(
        json!({"filter": {"processInstanceKey": instance}, "sort": [{"field": "elementId"}]}),
    )
    .await;
    let items = page["items"].as_array().unwrap();
    let ids: Vec<_> = items.iter().map(|item| item["elementId"].as_str().unwrap()).collect();
    assert_eq!(ids, ["approve", "cancel", "enough", "late", "work"]);
    let details = |at: usize| &items[at]["details"];
    assert_eq!(details(0)["dueDate"], "2030-01-31T12:00:00Z");
    let cancel =
        json!({"waitStateType": "MESSAGE", "messageName": "cancel", "correlationKey": "7"});
    assert_eq!((&items[1]["elementType"], details(1)), (&json!("START_EVENT"), &cancel));
    assert_eq!(items[1]["elementInstanceKey"], instance, "the process itself waits for it");
    let enough = json!({"waitStateType": "CONDITION", "expression": "total > 5", "events": []});
    assert_eq!(details(2), &enough);
    assert_eq!(
        (&items[3]["elementType"], &details(3)["repetitions"]),
        (&json!("BOUNDARY_EVENT"), &json!(3))
    );
    assert_eq!((&details(4)["jobType"], &details(4)["retries"]), (&json!("pay"), &json!(2)));
    assert_eq!(details(4)["listenerEventType"], Value::Null);

    let both = found(json!({"filter": {"waitStateType": "timer"}})).await;
    assert_eq!(both["page"]["totalItems"], 2);
    assert_eq!(
        found(json!({"filter": {"elementType": {"$neq": "user_task"}}})).await["page"]["totalItems"],
        8
    );
    let statistics = format!("{path}/statistics/wait-states");
    let (status, counts) = call(&engine.router, "GET", &statistics, None).await;
    assert_eq!((status.as_u16(), counts["items"].as_array().unwrap().len()), (200, 5));
    assert_eq!(counts["items"][4], json!({"elementId": "work", "waitingCount": 1}));
}

#[tokio::test]
async fn pages_may_end_between_two_waits_of_an_element() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"variables": {"id": "7", "total": 1}})).await;
    let (mut seen, mut page) = (Vec::new(), json!({"limit": 1}));
    loop {
        let path = "/v2/element-instances/wait-states/search";
        let (_, found) = engine.post(path, json!({"page": page})).await;
        let Some(item) = found["items"].get(0) else { break };
        seen.push(item["elementId"].as_str().unwrap().to_owned());
        page = json!({"limit": 1, "after": found["page"]["endCursor"]});
    }
    seen.sort();
    assert_eq!(seen, ["approve", "cancel", "enough", "late", "work"]);
}

#[tokio::test]
async fn a_token_at_a_join_names_the_missing_flow() {
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true">
        <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="join"/>
        <task id="never"/><sequenceFlow id="b" sourceRef="never" targetRef="join"/>
        <parallelGateway id="join"/></process>"#,
    )
    .await;
    engine.create(json!({})).await;
    let request = json!({"filter": {"elementType": {"$in": ["PARALLEL_GATEWAY"]}}});
    let (_, page) = engine.post("/v2/element-instances/wait-states/search", request).await;
    assert_eq!(page["page"]["totalItems"], 1, "{page}");
    assert_eq!(page["items"][0]["elementId"], "join");
    let details = json!({
        "waitStateType": "CONDITION", "expression": "a token on sequence flow 'b'", "events": [],
        "missingSequenceFlowIds": ["b"],
    });
    assert_eq!(page["items"][0]["details"], details);
}

#[tokio::test]
async fn a_job_in_its_backoff_has_a_due_date() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"variables": {"id": "7", "total": 1}})).await;
    let due_date = async || {
        let request = json!({"filter": {"elementId": "work"}});
        let (_, page) = engine.post("/v2/element-instances/wait-states/search", request).await;
        page["items"][0]["details"]["dueDate"].as_i64()
    };
    let (_, job) = engine.job("pay", false).await;
    assert_eq!(due_date().await, None);
    let failure = json!({"retries": 1, "retryBackOff": 3_600_000});
    assert_eq!(engine.post(&format!("{job}/failure"), failure).await.0, 204);
    assert!(due_date().await.is_some());
}
