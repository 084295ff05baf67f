//! Incidents grouped by cause, over real messages of the engine.

use skep_protocol::access::{Ids, Rights};
use skep_protocol::permission;

use super::engine::Engine;
use super::protected::{Protected, rights};
use super::*;

const BY_CAUSE: &str = "/v2/incidents/statistics/process-instances-by-cause";
const BY_ERROR: &str = "/v2/incidents/statistics/process-instances-by-error";

/// Each branch fails with a message that contains the variable `x`.
const MODEL: &str = r#"<process id="p" name="Order" isExecutable="true"><startEvent id="start"/><parallelGateway id="fork"/>
    <scriptTask id="assertion" name="Check"><extensionElements>
        <zeebe:script expression="=assert(x, x = null)" resultVariable="y"/></extensionElements></scriptTask>
    <exclusiveGateway id="comparison"/><endEvent id="end"/>
    <sequenceFlow id="large" sourceRef="comparison" targetRef="end"><conditionExpression>=x &gt; 1</conditionExpression></sequenceFlow>
    <businessRuleTask id="decision"><extensionElements>
        <zeebe:calledDecision decisionId="fee" resultVariable="fee"/></extensionElements></businessRuleTask>
    <intermediateCatchEvent id="timer"><timerEventDefinition><timeDuration>=x</timeDuration></timerEventDefinition></intermediateCatchEvent>
    <sequenceFlow id="f0" sourceRef="start" targetRef="fork"/><sequenceFlow id="f1" sourceRef="fork" targetRef="assertion"/>
    <sequenceFlow id="f2" sourceRef="fork" targetRef="comparison"/><sequenceFlow id="f3" sourceRef="fork" targetRef="decision"/>
    <sequenceFlow id="f4" sourceRef="fork" targetRef="timer"/></process>"#;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="fees" name="Fees"
    namespace="test"><decision id="fee" name="Fee"><decisionTable>
    <input id="in"><inputExpression><text>x</text></inputExpression></input><output id="out" name="fee"/>
    <rule id="one"><inputEntry><text>-</text></inputEntry><outputEntry><text>1</text></outputEntry></rule>
    <rule id="two"><inputEntry><text>-</text></inputEntry><outputEntry><text>2</text></outputEntry></rule>
    </decisionTable></decision></definitions>"#;

async fn items(engine: &Engine, path: &str, body: Value) -> Vec<Value> {
    let (status, found) = engine.post(path, body).await;
    assert_eq!(status, 200, "{found}");
    found["items"].as_array().unwrap().clone()
}

#[tokio::test]
async fn messages_that_differ_in_variable_values_are_one_group() {
    let engine = Engine::with_files(MODEL, &[("fees.dmn", DECISION)]).await;
    for x in ["secret", "two\n[lines] here", "it's"] {
        engine.create(json!({"variables": {"x": x}})).await;
    }
    let groups = items(&engine, BY_CAUSE, json!({"sort": [{"field": "elementId"}]})).await;
    let elements: Vec<_> = groups.iter().map(|it| &it["elementId"]).collect();
    assert_eq!(elements, ["assertion", "comparison", "decision", "timer"], "{groups:#?}");
    let names = ["elementName", "processDefinitionName", "errorType", "tenantId"];
    assert_eq!(
        names.map(|it| &groups[0][it]),
        ["Check", "Order", "EXTRACT_VALUE_ERROR", "<default>"]
    );
    for group in &groups {
        assert_eq!(
            [&group["activeInstancesWithErrorCount"], &group["activeIncidentsCount"]],
            [3, 3]
        );
        assert!(!group["errorMessage"].as_str().unwrap().contains("secret"), "{group}");
        let hash = &group["causeHashCode"];
        let filter = json!({"filter": {"causeHashCode": hash}});
        assert_eq!(items(&engine, BY_CAUSE, filter.clone()).await, std::slice::from_ref(group));
        let incidents = items(&engine, "/v2/incidents/search", filter).await;
        assert_eq!(
            incidents.iter().map(|it| &it["elementId"]).collect::<Vec<_>>(),
            [&group["elementId"]; 3]
        );
        let filter = json!({"filter": {"incidentCauseHashCode": hash}});
        assert_eq!(items(&engine, "/v2/process-instances/search", filter).await.len(), 3);
    }

    let errors = items(&engine, BY_ERROR, json!({})).await;
    assert_eq!(errors.len(), 4, "{errors:#?}");
    for error in &errors {
        assert_eq!(error["activeInstancesWithErrorCount"], 3);
        assert!(groups.iter().any(|it| it["errorMessage"] == error["errorMessage"]), "{error}");
        let filter = json!({"filter": {"incidentErrorHashCode": error["errorHashCode"]}});
        assert_eq!(items(&engine, "/v2/process-instances/search", filter).await.len(), 3);
    }
    engine.broker.shutdown().await;
}

/// Creates an instance of a process with one job, and fails that job.
async fn failed(server: &Protected, process: &str, message: &str) -> String {
    let instance = server.create(process, "1").await;
    let job = server.find("jobs", json!({"processInstanceKey": instance}), "jobKey").await;
    let failure = json!({"retries": 0, "errorMessage": message});
    server.admin(&format!("POST /v2/jobs/{job}/failure {failure}")).await;
    instance
}

#[tokio::test]
async fn groups_span_partitions_and_show_only_what_the_caller_may_read() {
    let server = Protected::start(2).await;
    let first = failed(&server, "a", "HTTP 503 for order 17").await;
    failed(&server, "a", "HTTP 503 for order 18").await;
    failed(&server, "a", "HTTP 404 for order 19").await;
    failed(&server, "b", "HTTP 503 for order 20").await;
    server.admin(&format!("POST /v2/process-instances/{first}/suspension")).await;
    let sort = json!([{"field": "processDefinitionId"}, {"field": "activeIncidentsCount", "order": "DESC"}]);
    let request = format!("POST {BY_CAUSE} {}", json!({"sort": sort}));
    let summary = |found: &Value| -> Value {
        let names = ["processDefinitionId", "errorMessage", "activeInstancesWithErrorCount"];
        found["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| json!(names.map(|name| &it[name])))
            .collect()
    };
    let all = server.admin(&request).await;
    let of_b = json!(["b", "HTTP 503 for order 20", 1]);
    assert_eq!(
        summary(&all),
        json!([["a", "HTTP 503 for order …", 2], ["a", "HTTP 404 for order 19", 1], of_b])
    );
    let oldest =
        server.find("incidents", json!({"processInstanceKey": first}), "creationTime").await;
    assert_eq!(all["items"][0]["firstCreationTime"], oldest);

    let reads_b = rights(&[(permission!(ProcessDefinition: ReadProcessInstance), "b")]);
    assert_eq!(summary(&server.with(reads_b, &request).await.1), json!([of_b]));
    let elsewhere = Rights { tenants: Ids::from_iter(["red"]), ..Rights::unrestricted() };
    assert_eq!(summary(&server.with(elsewhere, &request).await.1), json!([]));
    server.broker.shutdown().await;
}

#[tokio::test]
async fn a_resolution_by_cause_leaves_the_other_incidents() {
    let engine = Engine::with_files(MODEL, &[("fees.dmn", DECISION)]).await;
    let mut instances = Vec::new();
    for x in ["a", "b", "c"] {
        instances.push(engine.create(json!({"variables": {"x": x}})).await);
    }
    let group = items(&engine, BY_CAUSE, json!({"filter": {"elementId": "comparison"}})).await;
    let hash = &group[0]["causeHashCode"];
    let resolved = async || {
        engine.broker.quiesce().await;
        let found =
            items(&engine, "/v2/incidents/search", json!({"filter": {"state": "RESOLVED"}})).await;
        found.iter().map(|it| it["elementId"].clone()).collect::<Vec<_>>()
    };
    let one = json!({"incidentCauseHashCode": hash, "variables": {"x": 2}});
    items_of(&engine, &format!("{}/incident-resolution", instances[0]), one).await;
    assert_eq!(resolved().await, ["comparison"]);

    assert_eq!(engine.post(&format!("{}/suspension", instances[1]), json!({})).await.0, 204);
    let rest = json!({"filter": {"incidentCauseHashCode": hash}, "variables": {"x": 2}});
    assert_eq!(items_of(&engine, "/v2/process-instances/incident-resolution", rest).await, 2);
    assert_eq!(resolved().await, ["comparison"; 3]);
    assert_eq!(engine.post(&format!("{}/resumption", instances[1]), json!({})).await.0, 204);
    assert_eq!(items(&engine, BY_CAUSE, json!({})).await.len(), 3);
    engine.broker.shutdown().await;
}

/// Creates a batch operation and returns the number of its items.
async fn items_of(engine: &Engine, path: &str, body: Value) -> usize {
    let (status, created) = engine.post(path, body).await;
    assert_eq!(status, 200, "{created}");
    let filter = json!({"filter": {"batchOperationKey": created["batchOperationKey"]}});
    items(engine, "/v2/batch-operation-items/search", filter).await.len()
}
