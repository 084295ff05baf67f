//! Job limits over a real broker, for polling and streaming workers.

use futures::{FutureExt, StreamExt};

use super::engine::Engine;
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;

const LIMIT: &str = "/v2/job-limits/io.example%2Fcall:1";
const TYPE: &str = "io.example/call:1";
const PARTITIONS: u32 = 8;

/// The process `p`, with one parallel job for each value of the header `host`.
fn process(hosts: &[&str]) -> String {
    let task = |host: &&str| {
        format!(
            r#"<sequenceFlow id="to_{host}" sourceRef="fork" targetRef="{host}"/>
            <serviceTask id="{host}"><extensionElements><zeebe:taskDefinition type="{TYPE}"/>
            <zeebe:taskHeaders><zeebe:header key="host" value="{host}"/></zeebe:taskHeaders>
            </extensionElements></serviceTask>"#
        )
    };
    format!(
        r#"<process id="p" isExecutable="true"><startEvent id="s"/><parallelGateway id="fork"/>
        <sequenceFlow id="f" sourceRef="s" targetRef="fork"/>{}</process>"#,
        hosts.iter().map(task).collect::<Vec<_>>().concat()
    )
}

/// A broker with a pinned clock, and one instance on each partition.
async fn start(hosts: &[&str]) -> Engine {
    let engine = Engine::with_partitions(PARTITIONS, &process(hosts), &[]).await;
    engine.broker.pin_clock(engine.gateway.node().now_ms()).await.unwrap();
    for _ in 0..PARTITIONS {
        engine.create(json!({})).await;
    }
    engine
}

/// Sends a request, and waits until its consequences have reached all partitions.
async fn request(engine: &Engine, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let (status, body) = call(&engine.router, method, path, body).await;
    engine.broker.quiesce().await;
    (status.as_u16(), body)
}

async fn set(engine: &Engine, limit: Value) -> Value {
    let (status, limit) = request(engine, "PUT", LIMIT, Some(limit)).await;
    assert_eq!(status, 200, "{limit}");
    limit
}

async fn complete(engine: &Engine, job_key: impl std::fmt::Display) {
    assert_eq!(engine.post(&format!("/v2/jobs/{job_key}/completion"), json!({})).await.0, 204);
}

/// The hosts of all jobs that can be activated now, sorted and concatenated.
async fn take_all(engine: &Engine) -> String {
    let poll =
        json!({"type": TYPE, "timeout": 600_000, "maxJobsToActivate": 99, "requestTimeout": -1});
    let (_, found) = request(engine, "POST", "/v2/jobs/activation", Some(poll)).await;
    let jobs = found["jobs"].as_array().unwrap().iter();
    let mut hosts = Vec::from_iter(jobs.map(|it| it["customHeaders"]["host"].as_str().unwrap()));
    hosts.sort_unstable();
    hosts.concat()
}

#[tokio::test]
async fn long_polls_of_both_protocols_get_one_job_at_a_time_from_all_partitions() {
    let engine = start(&["a"]).await;
    assert_eq!(set(&engine, json!({"maxActive": 1})).await["pendingPartitions"], json!([]));
    let by_rest = async || engine.job(TYPE, false).await.0["jobKey"].as_str().unwrap().to_owned();
    let mut active = by_rest().await;
    for number in 1..PARTITIONS {
        assert_eq!(take_all(&engine).await, "");
        let poll = async {
            if number.is_multiple_of(2) {
                by_rest().await
            } else {
                engine.grpc_job(TYPE).await.key.to_string()
            }
        };
        active = tokio::join!(poll, complete(&engine, &active)).0;
    }
    let (_, limit) = request(&engine, "GET", LIMIT, None).await;
    assert_eq!((&limit["active"], &limit["waiting"]), (&json!(1), &json!(0)));
}

#[tokio::test]
async fn a_stream_that_opens_late_gets_the_whole_backlog_within_the_limit() {
    let engine = start(&["a"]).await;
    set(&engine, json!({"maxActive": 1})).await;
    let open = proto::StreamActivatedJobsRequest {
        r#type: TYPE.to_owned(),
        timeout: 600_000,
        ..Default::default()
    };
    let stream = engine.grpc.stream_activated_jobs(tonic::Request::new(open)).await;
    let mut stream = stream.unwrap().into_inner();
    for _ in 0..PARTITIONS {
        let job = stream.next().await.unwrap().unwrap();
        assert_eq!(take_all(&engine).await, "");
        // Two more polls confirm the delivery.
        assert!(stream.next().now_or_never().is_none() && stream.next().now_or_never().is_none());
        complete(&engine, job.key).await;
    }
}

#[tokio::test]
async fn the_limit_says_why_the_jobs_of_each_header_value_wait() {
    let engine = start(&["a", "b"]).await;
    let reasons = async || {
        let (_, limit) = request(&engine, "GET", LIMIT, None).await;
        let summary = |it: &Value| json!([it["value"], it["active"], it["waiting"], it["reason"]]);
        limit["values"].as_array().unwrap().iter().map(summary).collect::<Value>()
    };
    set(&engine, json!({"maxActive": 2, "perHeader": "host"})).await;
    assert_eq!(reasons().await, json!([["a", 0, 8, "WORKER"], ["b", 0, 8, "WORKER"]]));
    assert_eq!(take_all(&engine).await, "aabb");
    assert_eq!(reasons().await, json!([["a", 2, 6, "MAX_ACTIVE"], ["b", 2, 6, "MAX_ACTIVE"]]));
    let (_, page) = request(&engine, "GET", &format!("{LIMIT}?from=b"), None).await;
    assert_eq!((&page["values"][0]["value"], &page["waiting"]), (&json!("b"), &json!(12)));

    set(&engine, json!({"rate": {"count": 3, "periodMs": 1_000}})).await;
    assert_eq!(take_all(&engine).await.len(), 3);
    assert_eq!(reasons().await, json!([[null, 7, 9, "RATE"]]));
    let (status, paused) = request(&engine, "POST", &format!("{LIMIT}/pause"), None).await;
    assert_eq!(
        (status, &paused["reason"], &paused["rate"]["count"]),
        (200, &json!("PAUSED"), &json!(3))
    );
    engine.broker.advance_clock(1_000).await.unwrap();
    assert_eq!(take_all(&engine).await, "");
    assert_eq!(request(&engine, "POST", &format!("{LIMIT}/resume"), None).await.0, 204);
    assert_eq!(take_all(&engine).await.len(), 3);

    assert_eq!(
        request(&engine, "GET", "/v2/job-limits", None).await.1["items"][0]["jobType"],
        TYPE
    );
    assert_eq!(request(&engine, "DELETE", LIMIT, None).await.0, 204);
    assert_eq!(take_all(&engine).await.len(), 6);
    assert_eq!(request(&engine, "GET", "/v2/job-limits", None).await.1, json!({"items": []}));
}

#[tokio::test]
async fn invalid_limits_are_rejected_with_their_cause() {
    let engine = Engine::with(&process(&["a"])).await;
    for (limit, cause) in [
        (json!({}), "a maximum of active jobs, a rate or both"),
        (json!({"maxActive": 0}), "pause it"),
        (json!({"maxActive": 1_i64 << 40}), "maxActive from 1"),
        (json!({"rate": {"count": -1, "periodMs": 1}}), "rate.count from 1"),
        (json!({"rate": {"count": 1, "periodMs": 0}}), "period of the rate"),
        (json!({"rate": {"count": 1}}), "periodMs"),
        (json!({"maxActive": 1, "perHeader": " "}), "perHeader"),
        (json!({"maxActive": 1, "tenantId": "red"}), "multi-tenancy is off"),
        (json!({"max": 1}), "max"),
    ] {
        let (status, problem) = request(&engine, "PUT", LIMIT, Some(limit)).await;
        assert!(status == 400 && problem["detail"].as_str().unwrap().contains(cause), "{problem}");
    }
    for (method, operation) in [("GET", ""), ("DELETE", ""), ("POST", "/resume")] {
        assert_eq!(request(&engine, method, &format!("{LIMIT}{operation}"), None).await.0, 404);
    }
}
