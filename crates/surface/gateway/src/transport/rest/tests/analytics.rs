//! Analytics over a real engine with two partitions. The expected values are computed from what searches return.

use std::collections::BTreeMap;

use super::engine::{Engine, model};
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;

/// A task that runs once for each item.
const MODEL: &str = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="f1" sourceRef="start" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements>
      <multiInstanceLoopCharacteristics><extensionElements><zeebe:loopCharacteristics inputCollection="=[1, 2]"/>
      </extensionElements></multiInstanceLoopCharacteristics></serviceTask>
    <sequenceFlow id="f2" sourceRef="work" targetRef="end"/><endEvent id="end"/></process>"#;

const FROM: &str = "2031-03-01T22:10:00Z";

fn ms(time: &str) -> i64 {
    time.parse::<jiff::Timestamp>().unwrap().as_millisecond()
}

async fn send(engine: &Engine, method: &str, path: &str, body: Value) -> Value {
    let (status, response) = call(&engine.router, method, path, Some(body)).await;
    assert!(status.is_success(), "{path}: {response}");
    response
}

async fn search(engine: &Engine, list: &str, filter: Value) -> Vec<Value> {
    let body = json!({"filter": filter, "page": {"limit": 1000}});
    let found = send(engine, "POST", &format!("/v2/{list}/search"), body).await;
    found["items"].as_array().unwrap().clone()
}

async fn definition(engine: &Engine, version: u32) -> String {
    let found = search(engine, "process-definitions", json!({"version": version})).await;
    found[0]["processDefinitionKey"].as_str().unwrap().to_owned()
}

async fn analytics(engine: &Engine, definition: &str, parameters: &str) -> (u16, Value) {
    let path = format!("/v2/process-definitions/{definition}/statistics/analytics?{parameters}");
    let (status, response) = call(&engine.router, "GET", &path, None).await;
    (status.as_u16(), response)
}

/// Checks the counts of a part of a response against rows, and returns the rows that ended in the range.
fn assert_counts<'a>(
    found: &Value,
    rows: &[&'a Value],
    incidents: &[&Value],
    range: &std::ops::Range<i64>,
) -> Vec<&'a Value> {
    let is_in =
        |row: &Value, field: &str| row[field].as_str().is_some_and(|it| range.contains(&ms(it)));
    let ended: Vec<&Value> = rows.iter().copied().filter(|it| is_in(it, "endDate")).collect();
    let expected = [
        ("started", rows.iter().filter(|it| is_in(it, "startDate")).count()),
        ("completed", ended.iter().filter(|it| it["state"] == "COMPLETED").count()),
        ("canceled", ended.iter().filter(|it| it["state"] == "TERMINATED").count()),
        ("incidents", incidents.iter().filter(|it| is_in(it, "creationTime")).count()),
    ];
    for (name, count) in expected {
        assert_eq!(found[name], count, "{name} of {found}");
    }
    ended
}

fn assert_durations(found: &Value, ended: &[&Value]) {
    let time = |row: &Value, field: &str| ms(row[field].as_str().unwrap());
    let mut all: Vec<i64> =
        ended.iter().map(|it| time(it, "endDate") - time(it, "startDate")).collect();
    all.sort_unstable();
    assert_eq!(found.is_null(), all.is_empty(), "{found}");
    if all.is_empty() {
        return;
    }
    assert_eq!(found["count"], all.len());
    assert_eq!(found["totalMs"], all.iter().sum::<i64>());
    for (name, percent) in [("minMs", 1), ("p50Ms", 50), ("p90Ms", 90), ("maxMs", 100)] {
        let exact = all[(all.len() * percent).div_ceil(100) - 1];
        assert!((found[name].as_i64().unwrap() - exact).abs() <= exact / 128, "{name}: {found}");
    }
}

/// Compares the analytics of a version with its rows, and returns their totals.
async fn assert_equals_searches(engine: &Engine, version: u32, to: &str) -> [i64; 4] {
    let key = definition(engine, version).await;
    let (status, found) =
        analytics(engine, &key, &format!("from={FROM}&to={to}&resolution=PT90M")).await;
    assert_eq!(status, 200, "{found}");
    let of = json!({"processDefinitionKey": key});
    let instances = search(engine, "process-instances", of.clone()).await;
    let incidents = search(engine, "incidents", of.clone()).await;
    let (instances, incidents) = (Vec::from_iter(&instances), Vec::from_iter(&incidents));
    let range = ms(FROM)..ms(to);

    let mut ended = assert_counts(&found["total"], &instances, &incidents, &range);
    ended.retain(|it| it["state"] == "COMPLETED");
    assert_durations(&found["total"]["duration"], &ended);

    let starts: Vec<i64> = range.clone().step_by(90 * 60_000).collect();
    assert_eq!(found["series"].as_array().unwrap().len(), starts.len());
    for (bucket, start) in found["series"].as_array().unwrap().iter().zip(starts) {
        assert_eq!(ms(bucket["time"].as_str().unwrap()), start);
        assert_counts(bucket, &instances, &incidents, &(start..range.end.min(start + 90 * 60_000)));
    }

    let elements = search(engine, "element-instances", of).await;
    let mut by_id: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
    for row in elements.iter().filter(|it| it["type"] != "MULTI_INSTANCE_BODY") {
        by_id.entry(row["elementId"].as_str().unwrap()).or_default().push(row);
    }
    assert_eq!(found["elements"].as_array().unwrap().len(), by_id.len(), "{found}");
    for (element, (id, rows)) in found["elements"].as_array().unwrap().iter().zip(by_id) {
        assert_eq!(element["elementId"], id);
        let own: Vec<&Value> =
            incidents.iter().copied().filter(|it| it["elementId"] == id).collect();
        assert_durations(&element["duration"], &assert_counts(element, &rows, &own, &range));
    }
    ["started", "completed", "canceled", "incidents"].map(|it| found["total"][it].as_i64().unwrap())
}

#[tokio::test]
async fn analytics_equal_the_searches_over_partitions_after_migration_and_deletion() {
    let engine = Engine::with_partitions(2, MODEL, &[]).await;
    engine.broker.quiesce().await;
    let mut now = ms(FROM);
    let mut instances = Vec::new();
    for number in 0..8 {
        send(&engine, "PUT", "/v2/clock", json!({"timestamp": now})).await;
        let instance = engine.create(json!({})).await;
        now += (number + 1) * 3_000_017;
        send(&engine, "PUT", "/v2/clock", json!({"timestamp": now})).await;
        let key = instance.rsplit('/').next().unwrap();
        for job in search(&engine, "jobs", json!({"processInstanceKey": key})).await {
            let (action, body) = match number {
                2 => continue,
                5 => ("failure", json!({"retries": 0})),
                _ => ("completion", json!({})),
            };
            let path = format!("/v2/jobs/{}/{action}", job["jobKey"].as_str().unwrap());
            send(&engine, "POST", &path, body).await;
        }
        instances.push(instance);
    }
    let partition = |path: &String| path.rsplit('/').next().unwrap().parse::<u64>().unwrap() >> 51;
    assert!(instances.iter().any(|it| partition(it) != partition(&instances[0])));
    send(&engine, "POST", &format!("{}/cancellation", instances[2]), json!({})).await;
    let end = "2031-03-04T00:00:00Z";
    assert_eq!(assert_equals_searches(&engine, 1, end).await, [8, 6, 1, 2]);
    assert_eq!(assert_equals_searches(&engine, 1, "2031-03-02T03:11:00Z").await, [4, 2, 0, 0]);

    let content = model(&MODEL.replace("\"end\"", "\"done\"")).into();
    let resources = vec![proto::Resource { name: "p.bpmn".to_owned(), content }];
    let request = proto::DeployResourceRequest { resources, tenant_id: String::new() };
    engine.grpc.deploy_resource(tonic::Request::new(request)).await.unwrap();
    engine.broker.quiesce().await;
    let migration = json!({
        "targetProcessDefinitionKey": definition(&engine, 2).await,
        "mappingInstructions": [{"sourceElementId": "work", "targetElementId": "work"}],
    });
    send(&engine, "POST", &format!("{}/migration", instances[5]), migration).await;
    assert_eq!(assert_equals_searches(&engine, 1, end).await, [7, 6, 1, 0]);
    assert_eq!(assert_equals_searches(&engine, 2, end).await, [1, 0, 0, 2]);

    // The instance is subtracted at once; its elements follow when they are swept.
    send(&engine, "POST", &format!("{}/deletion", instances[0]), json!({})).await;
    let key = definition(&engine, 1).await;
    let (_, found) = analytics(&engine, &key, &format!("from={FROM}&to={end}")).await;
    assert_eq!([&found["total"]["started"], &found["total"]["duration"]["count"]], [6, 5]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn ranges_are_rounded_and_limited() {
    let engine = Engine::with(MODEL).await;
    let key = definition(&engine, 1).await;
    let (_, found) =
        analytics(&engine, &key, "from=2020-01-01T01:00:59%2B01:00&to=2020-01-01T00:02:01Z").await;
    assert_eq!(
        [&found["from"], &found["to"]],
        ["2020-01-01T00:00:00.000Z", "2020-01-01T00:03:00.000Z"]
    );
    assert_eq!(found["series"].as_array().unwrap().len(), 3);
    assert_eq!((&found["total"]["duration"], &found["elements"]), (&Value::Null, &json!([])));
    let (_, decade) =
        analytics(&engine, &key, "from=2010-01-01T00:00:00Z&to=2020-01-01T00:00:00Z").await;
    assert_eq!(decade["resolutionMs"], 19 * 86_400_000_i64);

    let day = "from=2020-01-01T00:00:00Z&to=2020-01-02T00:00:00Z";
    for (parameters, reason) in [
        ("to=2020-01-01T00:00:00Z".to_owned(), "'from' to be a time"),
        ("from=2020-01-01T00:00:00Z&to=tomorrow".to_owned(), "but found 'tomorrow'"),
        ("from=1969-01-01T00:00:00Z&to=1971-01-01T00:00:00Z".to_owned(), "from 1970 on"),
        ("from=2020-01-02T00:00:00Z&to=2020-01-01T00:00:00Z".to_owned(), "before 'to'"),
        ("from=2000-01-01T00:00:00Z&to=2020-01-01T00:00:00Z".to_owned(), "at most 3660 days"),
        (format!("{day}&resolution=PT1M"), "at most 1000 buckets, but the range has 1440"),
        (format!("{day}&resolution=PT150S"), "whole minutes"),
        (format!("{day}&resolution=-PT1H"), "a minute or more"),
    ] {
        let (status, problem) = analytics(&engine, &key, &parameters).await;
        assert_eq!(status, 400, "{parameters}");
        assert!(problem["detail"].as_str().unwrap().contains(reason), "{problem}");
    }
    assert_eq!(analytics(&engine, "2251799813699999", day).await.0, 404);
    engine.broker.shutdown().await;
}
