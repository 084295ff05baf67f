//! What is counted, over a real engine with its view.

use super::engine::Engine;
use super::*;

/// Calls itself once when it has to; a gateway stops those without a total.
const MODEL: &str = r#"<process id="p" name="Parent" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="f1" sourceRef="start" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    <sequenceFlow id="f2" sourceRef="work" targetRef="large"/>
    <exclusiveGateway id="large" default="f4"/>
    <sequenceFlow id="f3" sourceRef="large" targetRef="call"><conditionExpression>=total &gt; 1</conditionExpression></sequenceFlow>
    <sequenceFlow id="f4" sourceRef="large" targetRef="end"/><endEvent id="end"/>
    <callActivity id="call"><extensionElements><zeebe:calledElement processId="p"/></extensionElements></callActivity>
    </process>"#;

const ALWAYS: &str = "from=2000-01-01T00:00:00Z&to=2100-01-01T00:00:00Z";

fn key(path: &str) -> &str {
    path.rsplit('/').next().unwrap()
}

impl Engine {
    async fn get(&self, path: &str) -> Value {
        let (status, answer) = call(&self.router, "GET", path, None).await;
        assert_eq!(status, 200, "{path}: {answer}");
        answer
    }

    async fn ask(&self, path: &str, body: Value) -> Value {
        let (status, answer) = self.post(path, body).await;
        assert_eq!(status, 200, "{path}: {answer}");
        answer
    }

    /// How many process instances a filter finds.
    async fn found(&self, filter: Value) -> i64 {
        let found = self.ask("/v2/process-instances/search", json!({"filter": filter})).await;
        found["page"]["totalItems"].as_i64().unwrap()
    }

    /// A worker does the next job.
    async fn work(&self) {
        let (_, job) = self.job("work", false).await;
        assert_eq!(self.post(&format!("{job}/completion"), json!({})).await.0, 204);
    }
}

/// One waits for a worker, one stopped at the gateway, one called another one that waits for a worker, one ended.
async fn start() -> (Engine, [String; 4]) {
    let engine = Engine::with(MODEL).await;
    let stopped = engine.create(json!({})).await;
    engine.work().await;
    let calls = engine.create(json!({"variables": {"total": 5}})).await;
    engine.work().await;
    // The one that was called is done first, and calls another one.
    engine.work().await;
    let ended = engine.create(json!({"variables": {"total": 0}})).await;
    (engine, [stopped, calls, ended, String::new()])
}

#[tokio::test]
async fn elements_flows_and_callers_are_told_of_an_instance() {
    let (engine, [stopped, calls, ..]) = start().await;
    let elements = engine.get(&format!("{stopped}/statistics/element-instances")).await;
    assert_eq!(
        elements["items"],
        json!([
            {"elementId": "large", "active": 0, "canceled": 0, "incidents": 1, "completed": 0},
            {"elementId": "start", "active": 0, "canceled": 0, "incidents": 0, "completed": 1},
            {"elementId": "work", "active": 0, "canceled": 0, "incidents": 0, "completed": 1},
        ])
    );
    let flows = engine.get(&format!("{stopped}/sequence-flows")).await;
    let ids: Vec<_> =
        flows["items"].as_array().unwrap().iter().map(|it| &it["elementId"]).collect();
    assert_eq!(ids, ["f1", "f2"]);
    assert_eq!(flows["items"][0]["sequenceFlowId"], format!("{}_f1", key(&stopped)));
    assert_eq!(flows["items"][0]["processDefinitionId"], "p");

    let children = json!({"filter": {"parentProcessInstanceKey": key(&calls)}});
    let children = engine.ask("/v2/process-instances/search", children).await;
    let child = children["items"][0]["processInstanceKey"].as_str().unwrap();
    let above = engine.get(&format!("/v2/process-instances/{child}/call-hierarchy")).await;
    let keys: Vec<_> =
        above.as_array().unwrap().iter().map(|it| &it["processInstanceKey"]).collect();
    assert_eq!(keys, [key(&calls), child]);
    assert_eq!(above[0]["processDefinitionName"], "Parent");
    let nobody =
        call(&engine.router, "GET", "/v2/process-instances/4503599627999999/call-hierarchy", None);
    assert_eq!(nobody.await.0, 404);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn statistics_say_what_searches_find() {
    let (engine, [stopped, ..]) = start().await;
    let found = engine.ask("/v2/process-definitions/search", json!({})).await;
    let definition = found["items"][0]["processDefinitionKey"].clone();
    let active = engine.found(json!({"state": "ACTIVE"})).await;
    let troubled = engine.found(json!({"state": "ACTIVE", "hasIncident": true})).await;
    assert!(active > troubled && troubled == 1, "{active} {troubled}");
    let by_process =
        engine.ask("/v2/process-definitions/statistics/process-instances", json!({})).await;
    assert_eq!(
        by_process["items"],
        json!([{
            "processDefinitionId": "p", "tenantId": "<default>", "latestProcessDefinitionName": "Parent",
            "hasMultipleVersions": false, "activeInstancesWithoutIncidentCount": active - troubled,
            "activeInstancesWithIncidentCount": troubled,
        }])
    );
    assert_eq!(by_process["page"]["totalItems"], 1);
    let path = "/v2/process-definitions/statistics/process-instances-by-version";
    let by_version = engine.ask(path, json!({"filter": {"processDefinitionId": "p"}})).await;
    assert_eq!(by_version["items"][0]["activeInstancesWithoutIncidentCount"], active - troubled);
    assert_eq!(by_version["items"][0]["processDefinitionKey"], definition);
    assert_eq!(engine.post(path, json!({})).await.0, 400);

    let by_error =
        engine.ask("/v2/incidents/statistics/process-instances-by-error", json!({})).await;
    let error = &by_error["items"][0];
    assert_eq!(error["activeInstancesWithErrorCount"], 1, "{by_error}");
    let filter = json!({"filter": {"errorHashCode": error["errorHashCode"]}});
    let path = "/v2/incidents/statistics/process-instances-by-definition";
    let by_definition = engine.ask(path, filter).await;
    assert_eq!(by_definition["items"][0]["processDefinitionKey"], definition);
    assert_eq!(by_definition["items"][0]["activeInstancesWithErrorCount"], 1);

    for (filter, count) in [
        (json!({"incidentErrorHashCode": error["errorHashCode"]}), 1),
        (json!({"errorMessage": error["errorMessage"]}), 1),
        (json!({"errorMessage": {"$exists": false}}), active - 1),
        (json!({"elementId": "large", "elementInstanceState": "ACTIVE"}), 1),
        // The work of that instance is done: no element of it is both.
        (json!({"elementId": "work", "hasElementInstanceIncident": true}), 0),
        (
            json!({"elementId": "work", "elementInstanceState": "ACTIVE", "processInstanceKey": key(&stopped)}),
            0,
        ),
        (json!({"elementId": "work", "elementInstanceState": "COMPLETED", "hasIncident": true}), 1),
        (json!({"hasRetriesLeft": true}), 0),
        (json!({"hasRetriesLeft": false}), active),
        (json!({"batchOperationKey": "5"}), 0),
    ] {
        assert_eq!(engine.found(filter.clone()).await, count, "{filter}");
    }
    let path = format!("/v2/process-definitions/{}", definition.as_str().unwrap());
    let elements = format!("{path}/statistics/element-instances");
    let large = engine.ask(&elements, json!({"filter": {"hasIncident": true}})).await;
    assert_eq!(
        large["items"][0],
        json!({"elementId": "large", "active": 0, "canceled": 0, "incidents": 1, "completed": 0})
    );
    let all = engine.ask(&elements, json!({})).await;
    assert_eq!(all["items"].as_array().unwrap().len(), 4, "{all}");
    let names = engine
        .ask(&format!("{path}/variable-names/search"), json!({"filter": {"name": {"$like": "t*"}}}))
        .await;
    assert_eq!(names["items"], json!([{"name": "total"}]));
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn jobs_are_counted_in_a_time() {
    let (engine, _) = start().await;
    let (job, path) = engine.job("work", false).await;
    assert_eq!(job["worker"], "");
    let failure = json!({"retries": 2, "retryBackOff": 60_000, "errorMessage": "printer on fire"});
    assert_eq!(engine.post(&format!("{path}/failure"), failure).await.0, 204);
    assert_eq!(engine.found(json!({"hasRetriesLeft": true})).await, 1);
    let taken = json!({"type": "work", "worker": "ada", "timeout": 60_000, "maxJobsToActivate": 1});
    let taken = engine.ask("/v2/jobs/activation", taken).await;
    let path = format!("/v2/jobs/{}", taken["jobs"][0]["jobKey"].as_str().unwrap());
    let error = json!({"errorCode": "E1", "errorMessage": "no paper"});
    assert_eq!(engine.post(&format!("{path}/error"), error).await.0, 204);

    let all = engine.get(&format!("/v2/jobs/statistics/global?{ALWAYS}")).await;
    let counts =
        |of: &Value| ["created", "completed", "failed"].map(|it| of[it]["count"].as_i64().unwrap());
    assert_eq!((counts(&all), &all["isIncomplete"]), ([5, 3, 2], &json!(false)));
    assert!(all["failed"]["lastUpdatedAt"].is_string());
    let ever = json!({"from": "2000-01-01T00:00:00Z", "to": "2100-01-01T00:00:00Z"});
    let by_types = engine.ask("/v2/jobs/statistics/by-types", json!({"filter": ever})).await;
    assert_eq!(
        (&by_types["items"][0]["jobType"], &by_types["items"][0]["workers"]),
        (&json!("work"), &json!(1))
    );
    assert_eq!(counts(&by_types["items"][0]), [5, 3, 2]);
    let mut of_work = ever.clone();
    of_work["jobType"] = json!("work");
    let by_workers = engine.ask("/v2/jobs/statistics/by-workers", json!({"filter": of_work})).await;
    assert_eq!(
        (&by_workers["items"][0]["worker"], counts(&by_workers["items"][0])),
        (&json!("ada"), [1, 0, 1])
    );
    let errors = engine.ask("/v2/jobs/statistics/errors", json!({"filter": of_work})).await;
    assert_eq!(errors["items"].as_array().unwrap().len(), 2, "{errors}");
    assert!(
        errors["items"]
            .as_array()
            .unwrap()
            .contains(&json!({"errorCode": "E1", "errorMessage": "no paper", "workers": 1}))
    );
    of_work["resolution"] = json!("PT1H");
    let series = engine.ask("/v2/jobs/statistics/time-series", json!({"filter": of_work})).await;
    let created: i64 = series["items"].as_array().unwrap().iter().map(|it| counts(it)[0]).sum();
    assert_eq!(created, 5);
    assert!(series["items"][0]["time"].as_str().unwrap().contains(":00:00"), "{series}");

    for (path, filter) in [
        ("by-types", json!({"from": "2000-01-01T00:00:00Z"})),
        ("by-workers", ever.clone()),
        (
            "errors",
            json!({"from": {"$gt": "2000-01-01T00:00:00Z"}, "to": "2100-01-01T00:00:00Z", "jobType": "work"}),
        ),
        (
            "time-series",
            json!({"from": "2000-01-01T00:00:00Z", "to": "2100-01-01T00:00:00Z", "jobType": "a", "resolution": "PT1S"}),
        ),
    ] {
        let (status, problem) =
            engine.post(&format!("/v2/jobs/statistics/{path}"), json!({"filter": filter})).await;
        assert_eq!(status, 400, "{path} {problem}");
    }
    let used = engine.get("/v2/system/usage-metrics?startTime=2000-01-01T00:00:00Z&endTime=2100-01-01T00:00:00Z&withTenants=true").await;
    let own = json!({"processInstances": 3, "decisionInstances": 0, "assignees": 0});
    assert_eq!(used["tenants"], json!({"<default>": own}));
    assert_eq!((&used["processInstances"], &used["activeTenants"]), (&json!(3), &json!(1)));
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn subscriptions_are_counted_by_definition() {
    let model = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
        <sequenceFlow id="f" sourceRef="start" targetRef="wait"/><receiveTask id="wait" messageRef="m"/></process>
        <message id="m" name="paid"><extensionElements><zeebe:subscription correlationKey="=1"/></extensionElements></message>"#;
    let engine = Engine::with(model).await;
    let first = engine.create(json!({})).await;
    engine.create(json!({})).await;
    engine.broker.quiesce().await;
    let path = "/v2/process-definitions/statistics/message-subscriptions";
    let all = engine.ask(path, json!({})).await;
    let counts = |of: &Value| {
        ["processInstancesWithActiveSubscriptions", "activeSubscriptions"]
            .map(|it| of["items"][0][it].clone())
    };
    assert_eq!(
        (counts(&all), &all["items"][0]["processDefinitionId"]),
        ([json!(2), json!(2)], &json!("p"))
    );
    let one = engine.ask(path, json!({"filter": {"processInstanceKey": key(&first)}})).await;
    assert_eq!(counts(&one), [json!(1), json!(1)]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_multi_instance_body_counts_only_with_an_incident_of_its_own() {
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="ask"/>
        <serviceTask id="ask"><extensionElements><zeebe:taskDefinition type="ask"/></extensionElements>
        <multiInstanceLoopCharacteristics><extensionElements><zeebe:loopCharacteristics inputCollection="=shops"/>
        </extensionElements></multiInstanceLoopCharacteristics></serviceTask></process>"#,
    )
    .await;
    let instance = engine.create(json!({})).await;
    let (_, found) = engine.post("/v2/incidents/search", json!({})).await;
    let of_incident = |name: &str| found["items"][0][name].as_str().unwrap().to_owned();
    let of_definition = format!(
        "/v2/process-definitions/{}/statistics/element-instances",
        of_incident("processDefinitionKey")
    );
    let expect = async |expected: [u64; 4]| {
        let of_instance = format!("{instance}/statistics/element-instances");
        let of_instance = call(&engine.router, "GET", &of_instance, None).await.1;
        let of_definition = engine.post(&of_definition, json!({})).await.1;
        // The definition counts instances, and has one.
        let instances = expected.map(|tokens| tokens.min(1));
        for (counts, expected) in [(of_instance, expected), (of_definition, instances)] {
            let items = counts["items"].as_array().unwrap();
            let ask = items.iter().find(|it| it["elementId"] == "ask").unwrap();
            let names = ["active", "incidents", "completed", "canceled"];
            assert_eq!(names.map(|name| ask[name].as_u64().unwrap()), expected);
        }
    };
    expect([0, 1, 0, 0]).await;

    let path = format!("/v2/element-instances/{}/variables", of_incident("processInstanceKey"));
    let shops = json!({"variables": {"shops": [1, 2, 3]}});
    assert_eq!(call(&engine.router, "PUT", &path, Some(shops)).await.0, 204);
    let resolution = format!("/v2/incidents/{}/resolution", of_incident("incidentKey"));
    assert_eq!(engine.post(&resolution, json!({})).await.0, 204);
    expect([3, 0, 0, 0]).await;

    for (action, body) in [("completion", json!({})), ("failure", json!({"retries": 0}))] {
        let (_, job) = engine.job("ask", false).await;
        assert_eq!(engine.post(&format!("{job}/{action}"), body).await.0, 204);
    }
    expect([1, 1, 1, 0]).await;
    assert_eq!(engine.post(&format!("{instance}/cancellation"), json!({})).await.0, 204);
    expect([0, 0, 1, 2]).await;
    engine.broker.shutdown().await;
}
