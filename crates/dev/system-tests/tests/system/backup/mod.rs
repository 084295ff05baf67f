//! Backups of a three-broker cluster in a real S3 server: restore, copies, failures, schedule, retention, incremental backups
//! and point-in-time restore; and documents in the same server. The tests share their ports, so each needs its own run.

mod cluster;
mod continuous;
mod documents;
mod s3;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cluster::{Cluster, NODES, Port, get};
use futures::{StreamExt, stream};
use s3::{S3, SECRET_KEY, agent};
use serde_json::{Value, json};
use skep_client::proto::{
    ActivateJobsRequest, CompleteJobRequest, CreateProcessInstanceRequest, DeployResourceRequest,
};
use skep_client::{Client, Options};
use skep_system_tests::poll;

/// Longest wait for anything, on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(180);
const INSTANCES: u64 = 10_000;
const ENDED: u64 = 2_000;
const INTERVAL_MS: u64 = 10_000;

fn port(offset: u16) -> u16 {
    static FIRST: LazyLock<u16> = LazyLock::new(|| {
        std::env::var("SKEP_BACKUP_TEST_PORT")
            .map_or_else(|_| skep_ports::reserve(30).unwrap(), |first| first.parse().unwrap())
    });
    *FIRST + offset
}

fn until<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let found = poll::until(TIMEOUT, 4 * poll::PAUSE, || Ok(look())).unwrap();
    found.unwrap_or_else(|| panic!("timed out waiting until {what}"))
}

/// Runs a test with an S3 server and a cluster that is not started yet. A failure leaves their folder.
fn with_s3(test: fn(&mut Cluster, &S3)) {
    let folder =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("backup-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    println!("data and logs: {}", folder.display());
    let s3 = S3::start(&folder);
    let mut cluster =
        Cluster::new(skep_system_tests::binary("SKEP_BACKUP_TEST_BINARY"), &folder, &s3);
    test(&mut cluster, &s3);
    drop((cluster, s3));
    std::fs::remove_dir_all(folder).unwrap();
}

#[test]
#[ignore = "needs SeaweedFS: cargo xtask backup-test"]
fn documents_are_shared_through_s3_and_restored_with_their_tenants() {
    with_s3(documents::run);
}

#[test]
#[ignore = "needs SeaweedFS and takes minutes: cargo xtask backup-test"]
fn a_cluster_is_backed_up_to_s3_and_restored_with_its_history() {
    with_s3(back_up_and_restore);
}

fn back_up_and_restore(cluster: &mut Cluster, s3: &S3) {
    cluster.start_all("", [SECRET_KEY; 3]);
    with_client(fill);
    assert_eq!(cluster.json(&backup("create 1", 0))["state"], "COMPLETED");
    println!("backed up {INSTANCES} instances");
    an_interrupted_upload_fails(cluster, s3);
    wrong_credentials_fail(cluster);
    the_first_backup_restores_with_its_history(cluster);
    a_copy_through_a_folder_restores(cluster, s3);
    the_schedule_survives_the_loss_of_its_leader(cluster);
    continuous::run(cluster, s3);
}

fn backup(command: &str, node: u16) -> String {
    format!("backup {command} --management {}", Port::Management.of(node))
}

fn with_client(work: impl AsyncFnOnce(&Client)) {
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let options = Options { request_timeout: TIMEOUT, ..Options::default() };
        work(&Client::connect_lazy(&Port::Grpc.of(0), options).unwrap()).await;
    });
}

async fn fill(client: &Client) {
    let model = include_str!("../../../../../../models/compat/task.bpmn");
    client
        .deploy_resource_everywhere(DeployResourceRequest::new("task.bpmn", model))
        .await
        .unwrap();
    let create = async |number| {
        let variables = json!({ "jobType": "pay", "number": number });
        let request = CreateProcessInstanceRequest::latest("compat-task").with_variables(variables);
        client.create_process_instance(request).await.unwrap();
    };
    stream::iter(0..INSTANCES).for_each_concurrent(64, create).await;
    complete(client, ENDED).await;
}

async fn complete(client: &Client, mut count: u64) {
    while count > 0 {
        let request = ActivateJobsRequest::new("pay", "test", count.min(100) as i32, TIMEOUT);
        let jobs = client.activate_jobs(request).await.unwrap().collect().await.unwrap();
        assert!(!jobs.is_empty(), "{count} jobs are missing");
        count -= jobs.len() as u64;
        let completions =
            jobs.iter().map(|job| client.complete_job(CompleteJobRequest::new(job.key)));
        futures::future::try_join_all(completions).await.unwrap();
    }
}

/// The number of process instances in a state, by the REST API.
fn instances(node: u16, state: &str) -> Option<u64> {
    let query = json!({ "filter": { "state": state }, "page": { "limit": 1 } });
    let request =
        agent().post(format!("http://{}/v2/process-instances/search", Port::Rest.of(node)));
    let mut response = request.content_type("application/json").send(query.to_string()).ok()?;
    serde_json::from_reader::<_, Value>(response.body_mut().as_reader()).ok()?["page"]["totalItems"]
        .as_u64()
}

/// The last success or failure, once the broker reports one.
fn metric(node: u16, outcome: &str) -> f64 {
    let name = format!("skep_backup_last_{outcome}_timestamp_seconds ");
    until(&name, || {
        let metrics = get(node, "/actuator/prometheus")?;
        metrics
            .lines()
            .find_map(|line| line.strip_prefix(&name)?.parse().ok())
            .filter(|it| *it > 0.0)
    })
}

/// Takes a backup that must fail, and returns the cause.
fn failure(cluster: &Cluster, id: u64, node: u16) -> String {
    assert_eq!(cluster.run(&backup(&format!("create {id}"), node)).status.code(), Some(1));
    let shown = cluster.json(&backup(&format!("show {id}"), node));
    assert_eq!(shown["state"], "FAILED", "{shown}");
    println!("backup {id} failed: {}", shown["failureReason"]);
    shown["failureReason"].as_str().unwrap().to_owned()
}

fn an_interrupted_upload_fails(cluster: &Cluster, s3: &S3) {
    s3.interrupts_uploads.store(true, Ordering::Relaxed);
    let cause = failure(cluster, 2, 0);
    assert!(cause.contains("no response from 127.0.0.1"), "{cause}");
    s3.interrupts_uploads.store(false, Ordering::Relaxed);
    assert!(metric(0, "failure") > metric(0, "success"));
}

fn wrong_credentials_fail(cluster: &mut Cluster) {
    let before = (metric(0, "success"), metric(0, "failure"));
    cluster.start_all("", [SECRET_KEY, "wrong-secret", "wrong-secret"]);
    assert_eq!(
        (metric(0, "success"), metric(0, "failure")),
        before,
        "the metrics survive a restart"
    );
    let cause = failure(cluster, 3, 1);
    assert!(cause.contains("403") && !cause.contains("wrong-secret"), "{cause}");
    // The coordinator can write, but a partition's leader cannot.
    until("another broker leads a partition", || {
        let _ = agent()
            .post(format!("http://{}/actuator/rebalance", Port::Management.of(0)))
            .send_empty();
        cluster.leader(2).filter(|node| *node != 0)
    });
    let cause = failure(cluster, 4, 0);
    assert!(cause.contains(": broker ") && cause.contains("403"), "{cause}");
}

fn the_first_backup_restores_with_its_history(cluster: &mut Cluster) {
    cluster.brokers.clear();
    let listed = cluster.json("backup list --backup-url s3://backups/prod");
    let states: Vec<_> =
        listed.as_array().unwrap().iter().map(|it| it["state"].as_str().unwrap()).collect();
    assert_eq!(states, ["COMPLETED", "FAILED", "FAILED"]);
    for node in NODES {
        std::fs::remove_dir_all(cluster.folder.join(format!("node-{node}"))).unwrap();
        cluster.json(&format!("restore --backup-id 1 {}", Cluster::identity(node)));
    }
    cluster.start_all("", [SECRET_KEY; 3]);
    for node in NODES {
        let count = |state| until("the broker answers searches", || instances(node, state));
        assert_eq!((count("ACTIVE"), count("COMPLETED")), (INSTANCES - ENDED, ENDED));
    }
    with_client(async |client| complete(client, 100).await);
    assert_eq!(instances(0, "COMPLETED"), Some(ENDED + 100));
    println!("restored {INSTANCES} instances, {ENDED} of them ended");
}

fn a_copy_through_a_folder_restores(cluster: &Cluster, s3: &S3) {
    let manifest: Value = serde_json::from_slice(&s3.read("prod/1/manifest.json")).unwrap();
    let parts = manifest["partitions"].as_array().unwrap().iter();
    let names =
        parts.flat_map(|part| ["snapshot", "log", "history"].map(|it| part[it]["name"].as_str()));
    for name in names.flatten().chain(["manifest.json"]) {
        let path = cluster.folder.join("copy/1").join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, s3.read(&format!("prod/1/{name}"))).unwrap();
        s3.write(&format!("archive/1/{name}"), &std::fs::read(path).unwrap());
    }
    for store in ["--backup-dir copy", "--backup-url s3://backups/archive"] {
        let verified = cluster.json(&format!("backup verify 1 --scratch-dir . {store}"));
        let counts = verified["partitions"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["processInstances"].as_u64());
        assert_eq!(counts.sum::<Option<u64>>(), Some(INSTANCES));
        cluster.json(&format!("backup delete 1 {store}"));
        assert_eq!(cluster.run(&format!("backup show 1 {store}")).status.code(), Some(4));
    }
    println!("verified the copies in a folder and in a bucket");
}

fn the_schedule_survives_the_loss_of_its_leader(cluster: &mut Cluster) {
    let flags = format!("--backup-schedule {INTERVAL_MS}ms --backup-retention 2");
    cluster.start_all(&flags, [SECRET_KEY; 3]);
    let mut seen = BTreeSet::new();
    let mut wait_for = |cluster: &Cluster, what: &str, is_done: &dyn Fn(usize, &[u64]) -> bool| {
        let before = seen.len();
        until(what, || {
            let listed = cluster.json("backup list --backup-url s3://backups/prod");
            let completed =
                listed.as_array().unwrap().iter().filter(|it| it["state"] == "COMPLETED");
            let ids: Vec<_> = completed.map(|it| it["backupId"].as_u64().unwrap()).collect();
            assert!(!ids.is_empty(), "the last completed backup is never deleted");
            seen.extend(ids.iter().copied().filter(|id| *id != 1));
            is_done(seen.len() - before, &ids).then_some(())
        });
    };
    wait_for(cluster, "two backups are taken", &|new, _| new >= 2);
    let leader = until("partition 1 has a leader", || cluster.leader(1));
    cluster.brokers.remove(&leader);
    wait_for(cluster, "the next leader takes backups", &|new, _| new >= 2);
    cluster.start(leader, &flags, SECRET_KEY);
    // Backup 1 belongs to the lineage before the restore.
    wait_for(cluster, "two own backups remain", &|new, ids| {
        new >= 1 && ids.len() == 3 && ids.contains(&1)
    });
    let ticks: BTreeSet<_> = seen.iter().map(|id| id / INTERVAL_MS).collect();
    assert_eq!(ticks.len(), seen.len(), "one backup for each tick: {seen:?}");
    println!("scheduled backups: {seen:?}");
}
