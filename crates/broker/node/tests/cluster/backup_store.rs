//! Backups in a remote store: failures that cannot be written to it, the schedule and the retention.

use std::io::{self, Read};
use std::num::NonZeroU32;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use skep_backup::{BackupSettings, FolderStore, OfflineStore};
use skep_broker_api::{
    BackupId, BackupState, BackupStore, Environment, NewFile, NodeClock, REQUEST, RemoteError,
    Retention, Schedule, Topology,
};
use skep_data_folder::DataLocation;
use skep_env::{ControlledClock, MemoryDisk};
use skep_node::{BrokerConfig, RunningNode};

use crate::backup::ended;
use crate::support::*;

/// A store that behaves like a bucket whose credentials may be wrong.
#[derive(Debug)]
struct Remote {
    files: FolderStore,
    is_denied: AtomicBool,
    /// Another cluster overwrites the first request.
    is_shared: AtomicBool,
}

impl Remote {
    fn new(disk: &MemoryDisk, is_denied: bool) -> Arc<Self> {
        let files = FolderStore::new(Arc::new(disk.clone()), "/bucket");
        Arc::new(Self { files, is_denied: is_denied.into(), is_shared: false.into() })
    }

    fn allowed(&self) -> io::Result<&FolderStore> {
        let thread = std::thread::current();
        assert!(
            thread.name().unwrap().starts_with("skep-backup"),
            "a store call blocks {thread:?}"
        );
        let denied =
            io::Error::new(io::ErrorKind::PermissionDenied, RemoteError("HTTP 403".to_owned()));
        if self.is_denied.load(Ordering::SeqCst) { Err(denied) } else { Ok(&self.files) }
    }

    /// What another node would find in the store.
    fn states(&self) -> Vec<(BackupId, BackupState)> {
        let backups = OfflineStore { store: &self.files, now_ms: 0 }.list().unwrap();
        backups.iter().map(|it| (it.backup_id, it.state)).collect()
    }
}

impl BackupStore for Remote {
    fn list(&self) -> io::Result<Vec<BackupId>> {
        self.allowed()?.list()
    }

    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>> {
        self.allowed()?.files(id, folder)
    }

    fn create(&self, id: BackupId, name: &str) -> io::Result<Box<dyn NewFile>> {
        if name == REQUEST && self.files.get(id, name)?.is_some() {
            self.is_shared.store(false, Ordering::SeqCst);
        }
        self.allowed()?.create(id, name)
    }

    fn open(&self, id: BackupId, name: &str) -> io::Result<Box<dyn Read + Send>> {
        let file = self.allowed()?.open(id, name)?;
        if name != REQUEST || !self.is_shared.load(Ordering::SeqCst) {
            return Ok(file);
        }
        let mut request: serde_json::Value = serde_json::from_reader(file)?;
        request["nodeId"] = 7.into();
        request["incarnation"] = 0.into();
        Ok(Box::new(io::Cursor::new(request.to_string())))
    }

    fn delete(&self, id: BackupId, first: &str) -> io::Result<()> {
        self.allowed()?.delete(id, first)
    }

    fn location(&self) -> Option<String> {
        None
    }

    fn url(&self) -> Option<String> {
        Some("s3://bucket".to_owned())
    }
}

fn stored(folder: &Path, store: &Arc<Remote>, rest: BrokerConfig) -> BrokerConfig {
    BrokerConfig {
        data: DataLocation::Folder(folder.join(rest.node_id.to_string())),
        journal_segment_bytes: 1024 * 1024,
        backups: BackupSettings { store: Some(store.clone()), ..rest.backups },
        ..rest
    }
}

#[tokio::test]
async fn a_failure_is_reported_while_the_store_refuses_and_recorded_afterwards() {
    let (folder, store) = (tempfile::tempdir().unwrap(), Remote::new(&MemoryDisk::new(), false));
    let config = stored(folder.path(), &store, BrokerConfig::default());
    let broker = RunningNode::start(config, Environment::system()).await.unwrap();
    let backups = broker.backups().unwrap();
    backups.take(1).await.unwrap();
    assert_eq!(ended(&broker, 1).await.state, BackupState::Completed);

    store.is_denied.store(true, Ordering::SeqCst);
    assert!(backups.take(1).await.unwrap_err().to_string().contains("must be higher"));
    backups.take(2).await.unwrap();
    let failed = backups.get(2).await.unwrap();
    assert_eq!(failed.state, BackupState::Failed);
    assert_eq!(failed.failure_reason.unwrap(), "the backup store cannot be used: HTTP 403");
    assert!(backups.list().await.unwrap_err().to_string().ends_with("Backup 2 is FAILED"));

    store.is_denied.store(false, Ordering::SeqCst);
    assert_eq!(backups.list().await.unwrap().len(), 2);
    assert_eq!(store.states(), [(1, BackupState::Completed), (2, BackupState::Failed)]);
    broker.shutdown().await;
}

#[tokio::test]
async fn a_backup_fails_if_another_cluster_writes_its_id() {
    let (folder, store) = (tempfile::tempdir().unwrap(), Remote::new(&MemoryDisk::new(), false));
    store.is_shared.store(true, Ordering::SeqCst);
    let config = stored(folder.path(), &store, BrokerConfig::default());
    let broker = RunningNode::start(config, Environment::system()).await.unwrap();
    broker.backups().unwrap().take(1).await.unwrap();
    let reason = ended(&broker, 1).await.failure_reason.unwrap();
    assert!(reason.starts_with("another cluster writes"), "{reason}");
    broker.shutdown().await;
}

/// Why a backup fails when broker 1 has no store, or one that refuses it.
async fn failure_of_second_broker(has_store: bool) -> String {
    let (folder, disk, peers) =
        (tempfile::tempdir().unwrap(), MemoryDisk::new(), free_addresses(2));
    let mut brokers = Vec::new();
    for id in 0..2 {
        let mut config = stored(folder.path(), &Remote::new(&disk, id == 1), config(id, &peers, 1));
        config.backups.store.take_if(|_| id == 1 && !has_store);
        brokers.push(RunningNode::start(config, Environment::system()).await.unwrap());
    }
    until(&brokers[0], Topology::is_led).await;
    brokers[0].backups().unwrap().take(1).await.unwrap();
    let reason = ended(&brokers[0], 1).await.failure_reason.unwrap();
    for broker in brokers {
        broker.shutdown().await;
    }
    reason
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_coordinator_learns_why_another_broker_cannot_write() {
    let reason = failure_of_second_broker(true).await;
    assert_eq!(reason, "partition 2: broker 1: the backup store cannot be used: HTTP 403");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_the_store_fails_the_backup() {
    let reason = failure_of_second_broker(false).await;
    assert!(reason.starts_with("partition 2: broker 1: its backup store is not set"), "{reason}");
}

#[tokio::test]
async fn the_schedule_catches_up_after_a_restart_and_the_retention_follows() {
    const HOUR_MS: u64 = 3_600_000;
    let (folder, store) = (tempfile::tempdir().unwrap(), Remote::new(&MemoryDisk::new(), false));
    let backups = BackupSettings {
        schedule: Schedule::every(Duration::from_millis(HOUR_MS)).ok(),
        retention: Some(Retention { count: NonZeroU32::MIN, age: None }),
        ..BackupSettings::default()
    };
    let config = stored(folder.path(), &store, BrokerConfig { backups, ..BrokerConfig::default() });
    for tick in [1_000 * HOUR_MS, 1_005 * HOUR_MS] {
        let clock = Arc::new(ControlledClock::default());
        clock.pin((tick + HOUR_MS / 2).cast_signed());
        let machine = Environment { clock: NodeClock::Controlled(clock), ..Environment::system() };
        let broker = RunningNode::start(config.clone(), machine).await.unwrap();
        assert_eq!(ended(&broker, tick).await.state, BackupState::Completed);
        let cleaned = async {
            while broker.backups().unwrap().list().await.unwrap().len() > 1 {
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(TIMEOUT, cleaned).await.unwrap();
        assert_eq!(store.states(), [(tick, BackupState::Completed)]);
        broker.shutdown().await;
    }
}

#[tokio::test]
async fn the_retention_keeps_the_backups_of_another_cluster() {
    let store = Remote::new(&MemoryDisk::new(), false);
    let retention = Some(Retention { count: NonZeroU32::MIN, age: None });
    let other = config(0, &free_addresses(1), 1);
    let own = BrokerConfig {
        backups: BackupSettings { retention, ..BackupSettings::default() },
        ..BrokerConfig::default()
    };
    let folder = tempfile::tempdir().unwrap();
    for (name, config, id) in [("other", &other, 1), ("own", &own, 2), ("own", &own, 3)] {
        let mut config = stored(&folder.path().join(name), &store, config.clone());
        config.backups.retention = None;
        let broker = RunningNode::start(config, Environment::system()).await.unwrap();
        until(&broker, Topology::is_led).await;
        broker.backups().unwrap().take(id).await.unwrap();
        assert_eq!(ended(&broker, id).await.state, BackupState::Completed);
        broker.shutdown().await;
    }
    let config = stored(&folder.path().join("own"), &store, own);
    let broker = RunningNode::start(config, Environment::system()).await.unwrap();
    let cleaned = async {
        while broker.backups().unwrap().get(2).await.is_ok() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(TIMEOUT, cleaned).await.unwrap();
    assert_eq!(store.states(), [(1, BackupState::Completed), (3, BackupState::Completed)]);
    broker.shutdown().await;
}
