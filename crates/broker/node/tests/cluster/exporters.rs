//! An exporter goes on when another node leads: nothing is missing in what it wrote.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use skep_broker_api::{DeadLetterAction, DeadLetterRequest, ManageRequest};
use skep_exporter::{Argument, Arguments, Kind, Wish, build};
use skep_feed::RunsOn;
use skep_protocol::{Key, Payload, ReaderIntent, Record};
use tokio::runtime::Handle;

use crate::noting::Noting;
use crate::readers::leader;
use crate::support::*;

/// The completed instances that a file tells of.
fn written(file: &Path) -> BTreeSet<Key> {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let records = text.lines().filter_map(|line| serde_json::from_str(line).ok());
    let completed = records.filter(|record: &serde_json::Value| {
        record["intent"] == "ELEMENT_COMPLETED" && record["value"]["bpmnElementType"] == "PROCESS"
    });
    completed.filter_map(|record| record["key"].as_u64()).collect()
}

/// Waits until a file tells that these instances have ended.
async fn tells(file: &Path, instances: &BTreeSet<Key>) {
    let told = async {
        while !written(file).is_superset(instances) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, told).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_next_leader_exports_what_the_last_one_did_not() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("records.jsonl");
    let mut arguments = Arguments::default();
    let value = file.display().to_string();
    arguments.add("path", Argument { place: "path".to_owned(), value });
    let exporter = build("audit", Kind::File, "8.9.0", &mut arguments, &Handle::current()).unwrap();
    exporter.control.want(Wish::default());
    let mut cluster = TestCluster::start_read_by(3, vec![exporter.reader]).await;
    cluster.deploy().await;
    let mut instances = BTreeSet::new();
    for round in 0..3 {
        let created = create(&cluster.gateway, 1).await.unwrap();
        let instance = instance_of(created);
        complete_all(&cluster.gateway, 1, &[instance]).await;
        instances.insert(instance);
        tells(&file, &instances).await;
        if round < 2 {
            let first = leader(&cluster.gateway.topology()).unwrap();
            cluster.stop_broker(first).await;
            until(&cluster.gateway, |topology| leader(topology).is_some_and(|it| it != first))
                .await;
            cluster.start_broker(first).await;
        }
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_disabled_exporter_releases_the_log_of_an_idle_partition() {
    let exporter =
        build("idle", Kind::Pull, "8.9.0", &mut Arguments::default(), &Handle::current()).unwrap();
    exporter.control.want(Wish { paused: true, ..Wish::default() });
    let log = Noting::on(RunsOn::Replicas);
    let cluster = TestCluster::start_read_by(3, vec![exporter.reader, Arc::new(log.clone())]).await;
    cluster.deploy().await;
    let first = leader(&cluster.gateway.topology()).unwrap();
    let end = cluster.brokers[&first].inspect(1).await.unwrap().position;
    exporter.control.want(Wish { disabled: true, ..Wish::default() });
    let is_release = |record: &Record| matches!(&record.payload, Payload::Reader(ReaderIntent::Acknowledged, row) if row.position >= end);
    let released = async {
        while !log.records(1).iter().any(is_release) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, released).await.unwrap();
    cluster.stop().await;
}

/// Responds to one webhook request; created jobs are rejected while `rejects` is true.
fn respond(mut stream: &TcpStream, rejects: &AtomicBool) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let lines = reader.by_ref().lines().map_while(Result::ok);
    let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: "))?;
    let mut body = String::new();
    reader.take(length.parse().ok()?).read_to_string(&mut body).ok()?;
    let is_bad = body.contains(r#""valueType":"JOB","intent":"CREATED","rejectionType""#);
    let status = if is_bad && rejects.load(Ordering::SeqCst) { 400 } else { 200 };
    write!(stream, "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: 0\r\n\r\n").ok()
}

/// Repeats a request through the gateway until it has this many dead letters of partition 1.
async fn dead_letters(cluster: &TestCluster, action: DeadLetterAction, count: u64) {
    let request = DeadLetterRequest {
        exporter: "hook".to_owned(),
        partition: Some(1),
        position: None,
        action,
    };
    let served = async {
        let manage = || cluster.gateway.manage(ManageRequest::DeadLetters(request.clone()));
        while !manage().await.is_ok_and(|response| response["count"] == count) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, served).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_next_leader_has_the_dead_letters_of_the_last_one() {
    const LIST: DeadLetterAction = DeadLetterAction::List { after: 0, limit: 10 };
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let value = format!("http://{}/", listener.local_addr().unwrap());
    let rejects = Arc::new(AtomicBool::new(true));
    let shared = rejects.clone();
    let serve = move || listener.incoming().flatten().for_each(|it| _ = respond(&it, &shared));
    drop(skep_env::task::spawn_thread("receiver", serve).unwrap());
    let mut cluster = TestCluster::start_with(3).await;
    // Each broker gets an exporter of its own, so that they share nothing but the log.
    let mut controls = Vec::new();
    for id in 0..3 {
        let mut arguments = Arguments::default();
        arguments.add("url", Argument { place: "url".to_owned(), value: value.clone() });
        let exporter =
            build("hook", Kind::Webhook, "8.9.0", &mut arguments, &Handle::current()).unwrap();
        exporter.control.want(Wish::default());
        controls.push(exporter.control);
        cluster.readers = vec![exporter.reader];
        cluster.stop_broker(id).await;
        cluster.start_broker(id).await;
    }
    until(&cluster.gateway, |topology| topology.brokers.len() == 3 && topology.is_led()).await;
    cluster.deploy_only().await;
    cluster.create_when_deployed(1).await;
    let is_committed = async {
        let reports = || controls.iter().filter_map(|control| control.reports().remove(&1));
        while !reports().any(|report| report.dead_letters == 1 && report.lag_records == 0) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let waited = tokio::time::timeout(TIMEOUT, is_committed).await;
    assert!(waited.is_ok(), "{:?}", controls.iter().map(|it| it.reports()).collect::<Vec<_>>());

    // From here on a dead letter can only come from the replicated state.
    rejects.store(false, Ordering::SeqCst);
    let first = leader(&cluster.gateway.topology()).unwrap();
    cluster.stop_broker(first).await;
    until(&cluster.gateway, |topology| leader(topology).is_some_and(|it| it != first)).await;
    dead_letters(&cluster, DeadLetterAction::Retry, 1).await;
    dead_letters(&cluster, LIST, 0).await;
    cluster.stop().await;
}
