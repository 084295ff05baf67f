//! Records in real systems: Elasticsearch and OpenSearch as the package registry has them, and PostgreSQL. The first two
//! need a JDK of 17 or later and what `.ci/run` fetches. What is missing is skipped, and says so.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a test fails by panicking")]

mod database;
mod engine;
mod log;
mod pooler;
mod postgresql;

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Value, json};
use skep_exporter::{Argument, Arguments, Built, Kind, Wish, build};
use skep_protocol::{Payload, VariableIntent, VariableRecord};
use tokio::runtime::Handle;

use engine::Engine;
use log::Log;

/// Bytes of a request that the engines take here: a tenth of the usual, so that the test is quick.
const REQUEST_BYTES_MAX: usize = 1024 * 1024;

/// A value of each type, with nothing in it.
fn one_of_each() -> Vec<Payload> {
    let empty = |value_type| {
        (0..=u8::MAX)
            .find_map(|intent| Payload::decode(value_type, intent, Bytes::new()).ok().flatten())
    };
    (0..=u8::MAX).filter_map(empty).collect()
}

/// A variable of so many letters.
fn variable(name: &str, letters: usize) -> Payload {
    let length = u32::try_from(letters).unwrap().to_be_bytes();
    let value = [&[0xdb], &length[..], &vec![b'x'; letters]].concat();
    let record =
        VariableRecord { name: name.to_owned(), value: value.into(), ..VariableRecord::default() };
    Payload::Variable(VariableIntent::Created, record)
}

/// An exporter that is allowed to run.
fn exporter(kind: Kind, settings: &[(&str, &str)]) -> Built {
    let mut arguments = Arguments::default();
    for (name, value) in settings {
        let argument = Argument { place: (*name).to_owned(), value: (*value).to_owned() };
        arguments.add(name, argument);
    }
    let exporter = build("search", kind, "8.9.0", &mut arguments, &Handle::current()).unwrap();
    exporter.control.want(Wish::default());
    exporter
}

/// Exports a whole log; how many records were left out.
async fn export(exporter: Built, log: &Log) -> u64 {
    let run = tokio::spawn(exporter.reader.read(Box::new(log.clone())));
    log.is_acknowledged().await;
    // It tells how it went when it looks for more, which may be after the log was acknowledged.
    let report = loop {
        let report = exporter.control.reports()[&1].clone();
        if report.position == log.last_export_position() {
            break report;
        }
        tokio::task::yield_now().await;
    };
    log.end();
    run.await.unwrap();
    report.skipped
}

async fn index(kind: Kind, engine: &Engine, log: &Log) -> u64 {
    let settings = [
        ("url", &*engine.url()),
        ("bulk.delay", "0"),
        ("index.jobBatch", "true"),
        ("index.processEvent", "true"),
    ];
    export(exporter(kind, &settings), log).await
}

/// Why nothing arrives.
async fn trouble(exporter: Built, log: &Log) -> String {
    let run = tokio::spawn(exporter.reader.read(Box::new(log.clone())));
    let reason = loop {
        let reports = exporter.control.reports();
        if let Some(error) = reports.get(&1).and_then(|report| report.last_error.clone()) {
            break error.reason;
        }
        tokio::task::yield_now().await;
    };
    run.abort();
    reason
}

/// What the engine has of each value type.
fn counts(engine: &Engine) -> BTreeMap<String, u64> {
    engine.ask("POST", "/_refresh", None);
    let types =
        json!({"size": 0, "aggs": {"types": {"terms": {"field": "valueType", "size": 100}}}});
    let found = engine.ask("POST", "/zeebe-record*/_search", Some(&types));
    let buckets = found["aggregations"]["types"]["buckets"].as_array().unwrap();
    let count =
        |it: &Value| (it["key"].as_str().unwrap().to_owned(), it["doc_count"].as_u64().unwrap());
    buckets.iter().map(count).collect()
}

async fn every_record_is_there_once(kind: Kind, artifact: &str) {
    let Some(engine) = Engine::start(artifact, REQUEST_BYTES_MAX) else { return };
    let mut payloads = one_of_each();
    payloads.extend((0..20).map(|number| variable(&format!("v{number}"), REQUEST_BYTES_MAX / 10)));
    payloads.push(variable("too-large", REQUEST_BYTES_MAX));
    let log = Log::of(payloads);
    assert_eq!(index(kind, &engine, &log).await, 1, "the last one fits in no request");
    let first = counts(&engine);
    assert_eq!(first["VARIABLE"], 21);
    assert_eq!((first["JOB"], first["USER_TASK"], first["DECISION_EVALUATION"]), (1, 1, 1));
    assert!(first.len() > 35 && !first.contains_key("READER"), "{first:?}");

    let search =
        |path: &str, query: Value| engine.ask("POST", path, Some(&json!({"query": query})));
    let found = search("/zeebe-record-variable/_search", json!({"term": {"value.name": "v7"}}));
    let hit = &found["hits"]["hits"][0];
    assert_eq!(hit["_id"], format!("1-{}", hit["_source"]["position"]));
    assert!(hit["_index"].as_str().unwrap().starts_with("zeebe-record_variable_8.9.0_2026-01-01"));

    // A leader that knows of nothing sends everything again.
    index(kind, &engine, &log.forgotten()).await;
    assert_eq!(counts(&engine), first);
    let again = search("/zeebe-record-variable/_search", json!({"term": {"value.name": "v7"}}));
    assert_eq!(again["hits"]["hits"][0]["_source"]["sequence"], hit["_source"]["sequence"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn elasticsearch_has_every_record_once() {
    let artifact = "org/elasticsearch/distribution/integ-test-zip/elasticsearch/8.19.21";
    every_record_is_there_once(Kind::Elasticsearch, artifact).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn opensearch_has_every_record_once() {
    let artifact = "org/opensearch/distribution/integ-test-zip/opensearch/3.6.0";
    every_record_is_there_once(Kind::OpenSearch, artifact).await;
}
