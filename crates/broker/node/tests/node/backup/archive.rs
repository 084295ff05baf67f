//! Incremental backups, restore points, and backups of a stopped folder.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use skep_backup::{
    BackupSettings, PointQuery, StoppedSettings, back_up_stopped, find_restore_point,
    restore_manifest, verify,
};
use skep_broker_api::{ARCHIVE, Archiving, Environment, NodeClock};
use skep_env::{Clock, ControlledClock, OsDisk, SystemClock};

use super::*;
use crate::view::{found, in_folder, mixed_work};

struct Site {
    folder: tempfile::TempDir,
    store: FolderStore,
}

impl Site {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { store: FolderStore::new(Arc::new(OsDisk), folder.path().join("backups")), folder }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    async fn start(&self, name: &str, is_continuous: Option<bool>) -> RunningNode {
        self.start_in(Environment::system(), name, is_continuous).await
    }

    async fn start_in(
        &self,
        env: Environment,
        name: &str,
        is_continuous: Option<bool>,
    ) -> RunningNode {
        let interval = Duration::from_millis(200);
        let archiving = is_continuous.map(|is_continuous| Archiving { interval, is_continuous });
        let config = BrokerConfig {
            partitions: 2,
            // The log is compacted between backups.
            checkpoint_log_bytes: 8_000,
            backups: BackupSettings { archiving, ..BackupSettings::default() },
            ..in_folder(&self.path(name), &self.path("backups"))
        };
        RunningNode::start(config, env).await.unwrap()
    }

    async fn restored(&self, id: u64) -> RunningNode {
        let name = format!("restored-{id}");
        restore(&self.store, &settings(id, self.path(&name)), &Environment::system())
            .await
            .unwrap();
        self.start(&name, None).await
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut all: Vec<_> =
        entries.flat_map(|it| if it.is_dir() { files(&it) } else { vec![it] }).collect();
    all.sort();
    all
}

/// Without the marker of the store and the token of its writer.
fn data_files(store: &Path) -> Vec<PathBuf> {
    let is_marker = |it: &PathBuf| it.parent() == Some(store) || it.ends_with("writer/token");
    files(store).into_iter().filter(|it| !is_marker(it)).collect()
}

fn bytes(folder: &Path) -> u64 {
    files(folder).iter().filter_map(|it| it.metadata().ok()).map(|it| it.len()).sum()
}

/// Takes a backup, and returns its base.
async fn back_up(broker: &RunningNode, id: u64) -> Option<u64> {
    broker.backups().unwrap().take(id).await.unwrap();
    let status = completed(broker, id).await;
    assert_eq!(status.state, BackupState::Completed, "{status:?}");
    status.base_backup_id
}

async fn everything(broker: &RunningNode) -> Vec<serde_json::Value> {
    let mut all = Vec::new();
    for entity in ["process-instances", "element-instances", "variables", "incidents", "jobs"] {
        all.extend(found(broker, entity).await);
    }
    all
}

/// Starts instances on both partitions, and ends one.
async fn work(broker: &RunningNode, instances: u32) {
    for number in 0..instances {
        create_on(broker, number % 2 + 1, "one_task").await.unwrap();
    }
    complete(broker, activate_on(broker, 2, 1).await.confirm()[0].key).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_incremental_backup_is_small_and_restores_with_its_history() {
    let site = Site::new();
    let broker = site.start("data", Some(false)).await;
    mixed_work(&broker).await;
    work(&broker, 200).await;
    assert_eq!(back_up(&broker, 1).await, None);
    let before = bytes(&site.path("backups"));
    work(&broker, 2).await;
    assert_eq!(back_up(&broker, 2).await, Some(1));
    let added = bytes(&site.path("backups")).saturating_sub(before);
    assert!(added * 10 < bytes(&site.path("backups/1")), "{added} bytes");
    broker.shutdown().await;

    let broker = site.start("data", Some(false)).await;
    work(&broker, 40).await;
    let expected = everything(&broker).await;
    assert_eq!(back_up(&broker, 3).await, Some(1), "the chain survives a restart");
    work(&broker, 2).await;
    let backups = broker.backups().unwrap();
    assert!(backups.delete(1).await.unwrap_err().to_string().contains("[2, 3] build on"));
    backups.delete(2).await.unwrap();
    let restored = site.restored(3).await;
    assert_eq!(everything(&restored).await, expected);
    work(&restored, 2).await;
    restored.shutdown().await;
    broker.shutdown().await;

    let offline = skep_backup::OfflineStore { store: &site.store, now_ms: 0 };
    [3, 1].into_iter().for_each(|id| offline.delete(id).unwrap());
    assert_eq!(data_files(&site.path("backups")), [] as [PathBuf; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_backup_shares_its_history_and_a_copy_of_its_directory_restores() {
    let site = Site::new();
    let broker = site.start("data", None).await;
    mixed_work(&broker).await;
    work(&broker, 200).await;
    let expected = everything(&broker).await;
    assert_eq!((back_up(&broker, 1).await, back_up(&broker, 2).await), (None, None));
    let second = site.path("backups/2");
    assert!(bytes(&second) * 2 < bytes(&site.path("data/view")));
    assert!(files(&second).iter().any(|it| it.metadata().unwrap().nlink() == 2));
    broker.backups().unwrap().delete(1).await.unwrap();
    let copy = Site::new();
    for file in files(&second) {
        let target = copy.folder.path().join(file.strip_prefix(site.folder.path()).unwrap());
        std::fs::create_dir_all(target.parent().unwrap()).unwrap();
        std::fs::copy(file, target).unwrap();
    }
    broker.backups().unwrap().delete(2).await.unwrap();
    broker.shutdown().await;
    assert_eq!(data_files(&site.path("backups")), [] as [PathBuf; 0]);
    let restored = copy.restored(2).await;
    assert_eq!(everything(&restored).await, expected);
    restored.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_backup_builds_on_a_missing_or_damaged_file() {
    let site = Site::new();
    let broker = site.start("data", Some(false)).await;
    deploy(&broker).await;
    back_up(&broker, 10).await;
    for (base, damage) in [(10, "missing segment"), (12, "flipped segment"), (14, "flipped base")] {
        work(&broker, 2).await;
        assert_eq!(back_up(&broker, base + 1).await, Some(base));
        let segment = completed(&broker, base + 1)
            .await
            .partitions
            .remove(0)
            .part
            .unwrap()
            .increment
            .unwrap();
        let path = match damage {
            "flipped base" => site.path("backups/14/partition-1-history/node-0.sqlite.00000000.gz"),
            _ => files(&site.path("backups").join(ARCHIVE))
                .into_iter()
                .find(|it| it.ends_with(&segment.last_segment))
                .unwrap(),
        };
        let mut content = std::fs::read(&path).unwrap();
        content[20] ^= 1;
        match damage {
            "missing segment" => std::fs::remove_file(&path).unwrap(),
            _ => std::fs::write(&path, content).unwrap(),
        }
        let (scratch, machine) = (site.path(damage), Environment::system());
        let refused = verify(&site.store, base + 1, &scratch, &machine).await.unwrap_err();
        assert!(matches!(refused, BackupError::Unusable { .. }), "{damage}: {refused}");
        assert_eq!(back_up(&broker, base + 2).await, None, "{damage}");
        verify(&site.store, base + 2, &scratch, &machine).await.unwrap();
    }
    broker.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_base_is_renewed_after_a_week_or_if_its_date_is_far_ahead() {
    let site = Site::new();
    for (id, day, base) in [
        (1, 0, None),
        (2, 6, Some(1)),
        (3, 8, None),
        (4, 14, Some(3)),
        (5, 400, None),
        (6, 15, None),
        (7, 16, Some(6)),
    ] {
        let clock = Arc::new(ControlledClock::new(Arc::new(SystemClock)));
        clock.advance(day * 86_400_000);
        let env = Environment { clock: NodeClock::Free(clock), ..Environment::system() };
        let broker = site.start_in(env, "data", Some(false)).await;
        if id == 1 {
            deploy(&broker).await;
        }
        work(&broker, 2).await;
        assert_eq!(back_up(&broker, id).await, base, "day {day}");
        broker.shutdown().await;
    }
}

/// Waits for a restore point that has everything up to now, and returns its time.
async fn next_point(broker: &RunningNode) -> i64 {
    let last = async || broker.backups().unwrap().ranges().await.unwrap()[0].to_ms;
    // The cut of the first later point may have begun already.
    let mut at_ms = SystemClock.now_ms();
    for _ in 0..2 {
        while last().await <= at_ms {
            tokio::task::yield_now().await;
        }
        at_ms = last().await;
    }
    at_ms
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_point_has_the_state_and_history_of_its_time() {
    let site = Site::new();
    let broker = site.start("data", Some(true)).await;
    mixed_work(&broker).await;
    back_up(&broker, 1).await;
    let mut moments = Vec::new();
    for _ in 0..2 {
        work(&broker, 30).await;
        moments.push((next_point(&broker).await, everything(&broker).await));
    }
    work(&broker, 2).await;
    next_point(&broker).await;
    broker.shutdown().await;
    for (at_ms, expected) in moments {
        let query = PointQuery { at_ms: at_ms + 1, ..PointQuery::default() };
        let point = find_restore_point(&site.store, &query).unwrap();
        assert_eq!(point.completed_at_ms, at_ms);
        let name = at_ms.to_string();
        let target = settings(0, site.path(&name));
        restore_manifest(&site.store, point, &target, &Environment::system()).await.unwrap();
        let restored = site.start(&name, None).await;
        assert_eq!(everything(&restored).await, expected);
        restored.shutdown().await;
    }
    for at_ms in [0, i64::MAX] {
        let error = find_restore_point(&site.store, &PointQuery { at_ms, ..PointQuery::default() });
        assert!(error.unwrap_err().to_string().contains("outside the covered range: 2"));
    }
}

#[tokio::test]
async fn a_stopped_folder_is_backed_up_unchanged_and_a_running_one_is_refused() {
    let site = Site::new();
    let broker = site.start("data", None).await;
    mixed_work(&broker).await;
    work(&broker, 30).await;
    let expected = everything(&broker).await;
    let stopped = StoppedSettings {
        backup_id: Some(4),
        data_dirs: vec![site.path("data")],
        scratch: site.path("scratch"),
        documents: None,
        without_history: false,
    };
    let take = || back_up_stopped(&site.store, &stopped, &Environment::system());
    assert!(take().unwrap_err().to_string().contains("is in use by"));
    broker.shutdown().await;
    let content = || {
        let files = files(&site.path("data")).into_iter().filter(|it| !it.ends_with("skep.lock"));
        files.map(|it| (it.metadata().unwrap().modified().unwrap(), it)).collect::<Vec<_>>()
    };
    let before = content();
    assert_eq!(take().unwrap().lacking_history, [0; 0]);
    assert_eq!(content(), before);
    let restored = site.restored(4).await;
    assert_eq!(everything(&restored).await, expected);
    work(&restored, 2).await;
    restored.shutdown().await;
}
