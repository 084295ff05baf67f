//! What the console asks besides the API.

use super::engine::Engine;
use super::*;
use crate::transport::console::Console;

/// Waits for a worker and for a message; a gateway in a called process stops without a total.
const MODEL: &str = r#"<message id="m" name="paid"><extensionElements>
        <zeebe:subscription correlationKey="=orderId"/></extensionElements></message>
    <process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="fork"/><parallelGateway id="fork"/>
    <sequenceFlow id="b" sourceRef="fork" targetRef="pay"/><sequenceFlow id="c" sourceRef="fork" targetRef="wait"/>
    <sequenceFlow id="d" sourceRef="fork" targetRef="call"/>
    <serviceTask id="pay"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    <intermediateCatchEvent id="wait"><messageEventDefinition messageRef="m"/></intermediateCatchEvent>
    <callActivity id="call"><extensionElements><zeebe:calledElement processId="q"/></extensionElements></callActivity>
    </process>
    <process id="q" isExecutable="true"><startEvent id="begin"/>
    <sequenceFlow id="e" sourceRef="begin" targetRef="large"/><exclusiveGateway id="large"/>
    <sequenceFlow id="f" sourceRef="large" targetRef="end"><conditionExpression>=total &gt; 1</conditionExpression></sequenceFlow>
    <endEvent id="end"/></process>"#;

fn port(engine: &Engine) -> Router {
    conforming(crate::transport::console::router(
        engine.gateway.clone(),
        Console::default(),
        layered_router(engine.gateway.clone()),
    ))
}

async fn get(port: &Router, path: &str) -> Value {
    let (status, answer) = call(port, "GET", path, None).await;
    assert_eq!(status, 200, "{path}: {answer}");
    answer
}

#[tokio::test]
async fn lint_limits_its_findings_and_rejects_a_blank_name() {
    use crate::limits::LINT_FINDINGS_MAX;
    use crate::transport::console::{LintFinding, router};

    let engine = Engine::with(MODEL).await;
    let console = Console::default().with_linter(|file, _| {
        let finding = LintFinding {
            severity: "error".to_owned(),
            message: file.content,
            ..Default::default()
        };
        vec![finding; LINT_FINDINGS_MAX + 2]
    });
    let port = conforming(router(engine.gateway.clone(), console, Router::new()));
    let lint = async |name: &str| {
        let file = json!({"name": name, "content": "text"});
        call(&port, "POST", "/console/api/lint", Some(file)).await
    };
    let (_, report) = lint("a.bpmn").await;
    assert_eq!(report["findings"].as_array().unwrap().len(), LINT_FINDINGS_MAX);
    assert_eq!(
        (&report["findings"][0]["message"], &report["omitted"]),
        (&json!("text"), &json!(2))
    );
    assert_eq!(lint("").await.0, 400);
}

#[tokio::test]
async fn the_page_of_an_instance_is_one_answer() {
    let engine = Engine::with(MODEL).await;
    let port = port(&engine);
    let instance = engine.create(json!({"variables": {"orderId": "4711"}})).await;
    engine.create(json!({"variables": {"orderId": "4712"}})).await;
    engine.broker.quiesce().await;
    let key = instance.rsplit('/').next().unwrap();
    let page = get(&port, &format!("/console/api/instances/{key}")).await;
    assert_eq!(page["instance"], call(&engine.router, "GET", &instance, None).await.1);
    let count = |list: &str| page[list]["page"]["totalItems"].as_i64().expect(list);
    for (list, expected) in [
        ("elementInstances", 5),
        ("incidents", 1),
        ("variables", 1),
        ("jobs", 1),
        ("userTasks", 0),
        ("messageSubscriptions", 1),
        ("decisions", 0),
        ("called", 1),
    ] {
        assert_eq!(count(list), expected, "{list}: {page}");
    }
    assert_eq!(page["incidents"]["items"][0]["elementId"], "large", "what it called counts");
    assert_eq!(page["callHierarchy"][0]["processInstanceKey"], key);
    assert_eq!(page["sequenceFlows"].as_array().unwrap().len(), 4, "{page}");
    let waits = page["waitStates"]["items"].as_array().unwrap();
    assert_eq!(waits.len(), 2, "{page}");
    assert_eq!(page["workers"], json!({"pay": {"connected": 0, "waiting": 2}}));
    let position = page["position"].as_str().unwrap();
    assert!(position.strip_prefix("1@").unwrap().parse::<u64>().unwrap() > 0, "{position}");
    let (status, _) = call(&port, "GET", "/console/api/instances/2251799813999999", None).await;
    assert_eq!(status, 404);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn the_cluster_page_shows_who_works_on_what() {
    let engine = Engine::with(MODEL).await;
    let port = port(&engine);
    engine.create(json!({"variables": {"orderId": "4711"}})).await;
    engine.create(json!({"variables": {"orderId": "4712"}})).await;
    engine.create(json!({"variables": {"orderId": "4713"}})).await;
    engine.job("pay", false).await;
    let (_, path) = engine.job("pay", false).await;
    let failed = json!({"retries": 0, "errorMessage": "HTTP 503"});
    assert_eq!(engine.post(&format!("{path}/failure"), failed).await.0, 204);
    let asked = json!({"type": "pack", "worker": "ada", "timeout": 60_000, "maxJobsToActivate": 1, "requestTimeout": -1});
    assert_eq!(engine.post("/v2/jobs/activation", asked).await.0, 200);
    // The view opens in the background. A search waits for it; the cluster page reports it as it is.
    assert_eq!(engine.post("/v2/jobs/search", json!({})).await.0, 200);
    let cluster = get(&port, "/console/api/cluster").await;
    assert_eq!((&cluster["clusterSize"], &cluster["partitionsCount"]), (&json!(1), &json!(1)));
    assert_eq!(
        cluster["workers"],
        json!([
            {"jobType": "pack", "connected": 1, "waiting": 0, "taken": 0, "failed": 0},
            {"jobType": "pay", "connected": 1, "waiting": 1, "taken": 1, "failed": 1},
        ])
    );
    let broker = &cluster["brokers"][0];
    assert_eq!((&broker["isReachable"], &broker["disk"]), (&json!(true), &Value::Null));
    let partition = &broker["partitions"][0];
    assert_eq!(
        (&partition["role"], &partition["view"]["state"]),
        (&json!("leader"), &json!("searchable"))
    );
    assert_eq!((&cluster["exporters"], &broker["faults"]), (&json!([]), &json!([])));
    assert_eq!(cluster["missing"], json!([]));
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn rates_are_of_the_last_hour_with_its_empty_minutes() {
    let engine = Engine::with(MODEL).await;
    let instance = engine.create(json!({"variables": {"orderId": "4711"}})).await;
    engine.create(json!({"variables": {"orderId": "4712"}})).await;
    assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    let rates = get(&port(&engine), "/console/api/rates").await;
    let minutes = rates["minutes"].as_array().unwrap();
    assert_eq!(minutes.len(), 60);
    let sum = |what: &str| minutes.iter().map(|it| it[what].as_i64().unwrap()).sum::<i64>();
    assert_eq!((sum("started"), sum("ended")), (2, 1), "called ones do not count: {rates}");
    assert!(minutes[0]["at"].as_str().unwrap().ends_with(":00.000Z"), "{rates}");
    engine.broker.shutdown().await;
}

/// The next event of a stream that is no comment.
async fn event(body: &mut axum::body::Body) -> Option<Value> {
    loop {
        let frame = body.frame().await?.unwrap().into_data().unwrap();
        let text = std::str::from_utf8(&frame).unwrap();
        if let Some(event) = text.strip_prefix("event: change\ndata: ") {
            return Some(serde_json::from_str(event).unwrap());
        }
        assert_eq!(text, ":\n\n");
    }
}

async fn watch(port: &Router, query: &str) -> axum::body::Body {
    let request = Request::get(format!("/console/api/changes{query}"));
    let request = request.body(axum::body::Body::empty()).unwrap();
    let response = port.clone().oneshot(request).await.unwrap();
    assert_eq!(response.status(), 200, "{query}");
    assert_eq!(response.headers()["content-type"], "text/event-stream");
    response.into_body()
}

#[tokio::test]
async fn a_page_hears_of_what_it_shows_and_of_nothing_else() {
    let engine = Engine::with(MODEL).await;
    let port = port(&engine);
    let mine = engine.create(json!({"variables": {"orderId": "4711"}})).await;
    let other = engine.create(json!({"variables": {"orderId": "4712"}})).await;
    let key = |path: &str| path.rsplit('/').next().unwrap().to_owned();
    let mut all = watch(&port, "").await;
    let mut own = watch(&port, &format!("?instances={},7&definitions=9", key(&mine))).await;
    // Whoever asks first hears nothing old: only what comes after it began.
    let began = event_after(&engine, &mut all, &other).await;
    assert_eq!((&began["much"], &began["instances"]), (&json!(true), &json!([])));
    assert_eq!(engine.post(&format!("{mine}/cancellation"), json!({})).await.0, 204);
    let change = loop {
        let change = event(&mut own).await.unwrap();
        if change["much"] == false {
            break change;
        }
    };
    assert_eq!((&change["instances"], &change["definitions"]), (&json!([key(&mine)]), &json!([])));
    assert!(change["position"].as_str().unwrap().starts_with("1@"), "{change}");
    // What it heard of can be found.
    let found = call(&engine.router, "GET", &mine, None).await.1;
    assert_eq!(found["state"], "TERMINATED");
    engine.gateway.stop();
    assert_eq!(event(&mut own).await, None);
    engine.broker.shutdown().await;
}

/// Changes something again and again, until the stream has heard of it.
async fn event_after(engine: &Engine, stream: &mut axum::body::Body, instance: &str) -> Value {
    let mut heard = std::pin::pin!(event(stream));
    let variables =
        format!("/v2/element-instances/{}/variables", instance.rsplit('/').next().unwrap());
    let mut number = 0;
    loop {
        number += 1;
        let body = json!({"variables": {"number": number}});
        assert_eq!(call(&engine.router, "PUT", &variables, Some(body)).await.0, 204);
        if let Ok(event) = tokio::time::timeout(crate::limits::CHANGES_PAUSE, &mut heard).await {
            return event.expect("the stream goes on");
        }
    }
}

#[tokio::test]
async fn streams_have_limits() {
    let engine = Engine::with(MODEL).await;
    let port = port(&engine);
    for wrong in ["?instances=x", "?instances=-1", "?colour=red"] {
        let (status, _) = call(&port, "GET", &format!("/console/api/changes{wrong}"), None).await;
        assert_eq!(status, 400, "{wrong}");
    }
    let many = (0..=crate::limits::KEYS_WATCHED_MAX).map(|key| key.to_string()).collect::<Vec<_>>();
    let many = format!("/console/api/changes?instances={}", many.join(","));
    assert_eq!(call(&port, "GET", &many, None).await.0, 400);
    let mut open = Vec::new();
    for _ in 0..crate::limits::CHANGE_STREAMS_MAX {
        open.push(watch(&port, "").await);
    }
    assert_eq!(call(&port, "GET", "/console/api/changes", None).await.0, 503);
    open.pop();
    drop(watch(&port, "").await);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_link_gives_a_list_as_csv() {
    let engine = Engine::with(MODEL).await;
    let port = port(&engine);
    engine.create(json!({"variables": {"orderId": "4711"}})).await;
    let get = async |path: &str| {
        let request = Request::get(path).body(axum::body::Body::empty()).unwrap();
        let response = port.clone().oneshot(request).await.unwrap();
        let status = response.status().as_u16();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        (status, String::from_utf8(body.to_vec()).unwrap())
    };
    let filter = "%7B%22filter%22%3A%7B%22processDefinitionId%22%3A%22p%22%7D%7D";
    let (status, text) = get(&format!("/console/api/csv/process-instances?search={filter}")).await;
    assert_eq!((status, text.lines().count()), (200, 2), "{text}");
    assert_eq!(get("/console/api/csv/element-instances/wait-states").await.0, 200);
    assert_eq!(get("/console/api/csv/process-instances?search=x").await.0, 400);
    for list in [
        "nothing",
        "jobs/search%3F",
        "jobs/search%23",
        "jobs%20",
        "batch-operations/1%2Fcancellation%3F",
        "../v2/jobs",
        "user-tasks/x/variables",
    ] {
        assert_eq!(get(&format!("/console/api/csv/{list}")).await.0, 404, "{list}");
    }
    assert_eq!(get("/console/api/nothing").await.0, 404);
    engine.broker.shutdown().await;
}
