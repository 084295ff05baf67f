//! Purge of a standalone node: state and history go, and stay gone after a restart and a restore.

use std::path::Path;
use std::sync::Arc;

use skep_backup::{FolderStore, restore};
use skep_broker_api::{BackupState, Environment, ManageRequest, RefusalKind, Response};
use skep_env::OsDisk;
use skep_feed::RunsOn;
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::{Payload, PurgeIntent};

use crate::noting::Noting;
use crate::support::*;
use crate::view::{found, in_folder, mixed_work};

const PARTITIONS: u32 = 3;

fn purgeable(data: &Path, backups: &Path) -> BrokerConfig {
    BrokerConfig { partitions: PARTITIONS, allows_purge: true, ..in_folder(data, backups) }
}

async fn start(config: BrokerConfig) -> RunningNode {
    RunningNode::start(config, Environment::system()).await.unwrap()
}

async fn purge(broker: &RunningNode) -> u64 {
    let planned = broker.manage(ManageRequest::Purge { dry_run: false }).await.unwrap();
    let id = planned["changeId"].as_u64().unwrap();
    assert_eq!(broker.topology().last_completed_change, Some(id));
    assert_eq!(broker.manage(ManageRequest::Cluster).await.unwrap()["lastChange"]["id"], id);
    id
}

async fn assert_empty(broker: &RunningNode) {
    for entity in ["process-definitions", "process-instances", "variables", "jobs", "incidents"] {
        assert_eq!(found(broker, entity).await.len(), 0, "{entity}");
    }
    for partition in 1..=PARTITIONS {
        let created = broker.submit(partition, create_command("one_task"), TIMEOUT).await.unwrap();
        assert!(matches!(created, Response::Rejected { .. }), "{created:?}");
        assert_eq!(activate_on(broker, partition, 10).await.confirm(), []);
    }
}

#[tokio::test]
async fn a_purge_needs_the_setting() {
    let broker = in_memory().await;
    for dry_run in [false, true] {
        let refusal = broker.manage(ManageRequest::Purge { dry_run }).await.unwrap_err();
        assert_eq!(refusal.kind, RefusalKind::Forbidden);
        assert!(refusal.reason.contains("--allow-purge"), "{refusal}");
    }
    create(&broker, "one_task").await.unwrap();
    broker.shutdown().await;
}

#[tokio::test]
async fn a_purge_holds_across_restarts_and_reuses_no_key() {
    let folder = tempfile::tempdir().unwrap();
    let config = || purgeable(&folder.path().join("data"), &folder.path().join("backups"));
    let broker = start(config()).await;
    mixed_work(&broker).await;
    // The restart puts these rows into the store; the next ones are only in memory.
    broker.shutdown().await;
    let broker = start(config()).await;
    let old = create_on(&broker, 2, "wait").await.unwrap();

    let before = found(&broker, "process-instances").await;
    let planned = broker.manage(ManageRequest::Purge { dry_run: true }).await.unwrap();
    assert_eq!(planned["currentTopology"], planned["expectedTopology"]);
    assert_eq!(found(&broker, "process-instances").await, before);
    assert_eq!(broker.topology().last_completed_change, None);

    assert_eq!(planned["changeId"], purge(&broker).await);
    assert_empty(&broker).await;
    broker.shutdown().await;

    let broker = start(config()).await;
    assert_eq!(broker.topology().last_completed_change, Some(1));
    assert_empty(&broker).await;
    deploy(&broker).await;
    assert!(create_on(&broker, 2, "wait").await.unwrap() > old);
    assert_eq!(found(&broker, "process-instances").await.len(), 1);
    assert!(found(&broker, "process-definitions").await.iter().all(|it| it["version"] == 1));
    broker.shutdown().await;
}

#[tokio::test]
async fn a_backup_has_its_side_of_a_purge_and_can_be_purged_again() {
    let folder = tempfile::tempdir().unwrap();
    let backups = folder.path().join("backups");
    let broker = start(purgeable(&folder.path().join("data"), &backups)).await;
    for (id, instances) in [(1, 2), (2, 1)] {
        deploy(&broker).await;
        for _ in 0..instances {
            create_on(&broker, 3, "one_task").await.unwrap();
        }
        broker.backups().unwrap().take(id).await.unwrap();
        while broker.backups().unwrap().get(id).await.unwrap().state == BackupState::InProgress {
            tokio::task::yield_now().await;
        }
        purge(&broker).await;
    }
    broker.shutdown().await;

    for (id, instances) in [(1, 2), (2, 1)] {
        let data = folder.path().join(format!("restored-{id}"));
        let store = FolderStore::new(Arc::new(OsDisk), &backups);
        restore(&store, &crate::backup::settings(id, &data), &Environment::system()).await.unwrap();
        let broker = start(purgeable(&data, &backups)).await;
        assert_eq!(found(&broker, "process-instances").await.len(), instances);
        assert_eq!(purge(&broker).await, id);
        assert_empty(&broker).await;
        broker.shutdown().await;
    }
}

#[tokio::test]
async fn an_exporter_gets_every_record_on_both_sides_of_a_purge() {
    let reader = Noting::on(RunsOn::Leaders);
    let readers: skep_feed::Readers = vec![Arc::new(reader.clone())];
    let broker = start(BrokerConfig { allows_purge: true, readers, ..Default::default() }).await;
    deploy(&broker).await;
    create(&broker, "one_task").await.unwrap();
    purge(&broker).await;
    deploy(&broker).await;
    let last = create(&broker, "one_task").await.unwrap();
    while reader.records(1).iter().all(|it| it.key != last) {
        tokio::task::yield_now().await;
    }
    let records = reader.records(1);
    assert!(records.iter().map(|it| it.position).eq(1..=records.len() as u64));
    assert!(records.iter().any(|it| matches!(it.payload, Payload::Purge(PurgeIntent::Purged, _))));
    broker.shutdown().await;
}
