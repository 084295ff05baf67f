//! Incremental backups, and restore points across a leader's loss and an outage of the store.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use skep_client::proto::CancelProcessInstanceRequest;

use crate::backup::cluster::{Cluster, NODES, Port, get};
use crate::backup::s3::{IS_DOWN, S3, SECRET_KEY, SENT_BYTES, agent};
use crate::backup::{INSTANCES, backup, complete, instances, until, with_client};

const CONTINUOUS: &str = "--backup-continuous --backup-checkpoint-interval 1s --backup-retention 2";

pub(crate) fn run(cluster: &mut Cluster, s3: &S3) {
    one_percent_of_change_uploads_under_ten_percent(cluster, s3);
    a_restore_point_survives_failures(cluster);
}

/// Takes a backup, and returns it with the bytes that the server has received since `before`.
fn upload(cluster: &Cluster, before: u64) -> (Value, u64) {
    let taken = cluster.json(&backup("create", 0));
    (taken, SENT_BYTES.load(Ordering::Relaxed) - before)
}

/// The keys of so many active instances, evenly spread over all.
fn scattered(count: usize) -> Vec<i64> {
    let query = json!({ "filter": { "state": "ACTIVE" }, "page": { "limit": INSTANCES } });
    let found: Value = until("the broker answers searches", || {
        let request =
            agent().post(format!("http://{}/v2/process-instances/search", Port::Rest.of(0)));
        let mut response = request.content_type("application/json").send(query.to_string()).ok()?;
        serde_json::from_reader(response.body_mut().as_reader()).ok()
    });
    let items = found["items"].as_array().unwrap();
    let key = |it: &Value| it["processInstanceKey"].as_str().unwrap().parse().unwrap();
    items.iter().step_by(items.len() / count).take(count).map(key).collect()
}

fn one_percent_of_change_uploads_under_ten_percent(cluster: &mut Cluster, s3: &S3) {
    cluster.start_all("--backup-incremental", [SECRET_KEY; 3]);
    let (first, _) = upload(cluster, 0);
    let manifest = s3.read(&format!("prod/{}/manifest.json", first["backupId"]));
    let manifest: Value = serde_json::from_slice(&manifest).unwrap();
    let parts = manifest["partitions"].as_array().unwrap().iter();
    // Uncompressed like the archive, without the log that was archived before it, and without request headers.
    let sizes = parts.flat_map(|part| ["snapshot", "log", "history"].map(|it| &part[it]["bytes"]));
    let full: u64 = sizes.filter_map(Value::as_u64).sum();
    let before = SENT_BYTES.load(Ordering::Relaxed);
    let keys = scattered(INSTANCES as usize / 100);
    with_client(async |client| {
        for key in keys {
            client.cancel_process_instance(CancelProcessInstanceRequest::new(key)).await.unwrap();
        }
    });
    let (second, added) = upload(cluster, before);
    println!("full backup: {full} bytes; incremental backup after 1 % has changed: {added} bytes");
    assert_eq!(second["baseBackupId"], first["backupId"]);
    assert!(added * 10 < full);
    cluster.json(&format!("backup verify {} --scratch-dir .", second["backupId"]));
}

/// Waits for a restore point that has everything up to now, and returns its time.
fn next_point(cluster: &Cluster) -> String {
    let last = || {
        let ranges = cluster.json("backup ranges --backup-url s3://backups/prod");
        ranges.as_array().unwrap().last().unwrap()["to"].as_str().unwrap().to_owned()
    };
    // The cut of the first later point may have begun already.
    let now = jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%S%.3fZ").to_string();
    (0..2).fold(now, |after, _| {
        until("there is a later restore point", || Some(last()).filter(|it| *it > after))
    })
}

fn lag(node: u16) -> Option<f64> {
    let metrics = get(node, "/actuator/prometheus")?;
    metrics
        .lines()
        .find_map(|line| line.strip_prefix("skep_backup_restore_point_lag_seconds ")?.parse().ok())
}

fn a_restore_point_survives_failures(cluster: &mut Cluster) {
    cluster.start_all(CONTINUOUS, [SECRET_KEY; 3]);
    let ended = until("the broker answers searches", || instances(0, "COMPLETED"));
    next_point(cluster);
    IS_DOWN.store(true, Ordering::Relaxed);
    with_client(async |client| complete(client, 100).await);
    let leader =
        until("the lag shows the outage", || NODES.into_iter().find(|it| lag(*it) > Some(5.0)));
    cluster.brokers.remove(&leader);
    until("partition 1 has another leader", || cluster.leader(1));
    IS_DOWN.store(false, Ordering::Relaxed);
    cluster.start(leader, CONTINUOUS, SECRET_KEY);
    let at = next_point(cluster);
    until("the broker is ready", || get(0, "/actuator/health/readiness"));
    with_client(async |client| complete(client, 100).await);
    next_point(cluster);

    cluster.brokers.clear();
    for node in NODES {
        std::fs::remove_dir_all(cluster.folder.join(format!("node-{node}"))).unwrap();
        let restored = cluster.json(&format!("restore --at {at} {}", Cluster::identity(node)));
        assert_eq!(restored["restorePoint"], *at);
    }
    cluster.start_all("", [SECRET_KEY; 3]);
    for node in NODES {
        assert_eq!(
            until("the broker answers searches", || instances(node, "COMPLETED")),
            ended + 100
        );
    }
    with_client(async |client| complete(client, 100).await);
    println!("restored to {at}");
}
