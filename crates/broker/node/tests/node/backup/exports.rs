//! Exports continue after a restore: nothing is missing, and no position is used twice.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use skep_broker_api::{BackupStore, Environment, NodeClock, SUCCESSOR};
use skep_data_folder::DataLocation;
use skep_env::{ControlledClock, SystemClock};
use skep_exporter::{Argument, Arguments, Kind, Wish, build};
use tokio::runtime::Handle;

use super::*;

fn exporting(file: &Path, paused: bool, config: BrokerConfig) -> BrokerConfig {
    let mut arguments = Arguments::default();
    arguments.add("path", Argument { place: "path".to_owned(), value: file.display().to_string() });
    let exporter = build("audit", Kind::File, "8.9.0", &mut arguments, &Handle::current()).unwrap();
    exporter.control.want(Wish { paused, ..Wish::default() });
    BrokerConfig { readers: vec![exporter.reader], ..config }
}

/// Keys of the jobs that a consumer of partition 1 sees when it drops positions that do not rise.
fn consumed(file: &Path) -> Vec<u64> {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let records = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let (mut highest, mut jobs) = (0, Vec::new());
    for record in records.filter(|record| record["partitionId"] == 1) {
        assert_ne!(record["valueType"], "ERROR", "{record}");
        let position = record["position"].as_u64().unwrap();
        if position > highest && record["valueType"] == "JOB" {
            jobs.push(record["key"].as_u64().unwrap());
        }
        highest = highest.max(position);
    }
    jobs
}

#[tokio::test]
async fn a_backup_restored_repeatedly_exports_all_work_once_whatever_the_clock_says() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("records.jsonl");
    let (disk, stores) = (MemoryDisk::new(), Stores::default());
    let config = exporting(&file, true, small(&stores));
    let broker = RunningNode::start(config, on(disk.clone())).await.unwrap();
    deploy(&broker).await;
    let mut jobs = 40;
    for _ in 0..jobs {
        create_on(&broker, 1, "one_task").await.unwrap();
    }
    broker.backups().unwrap().take(5).await.unwrap();
    assert_eq!(completed(&broker, 5).await.state, BackupState::Completed);
    broker.shutdown().await;
    let (store, mut recorded) = (FolderStore::new(Arc::new(disk.clone()), BACKUPS), None);
    for (number, ahead_days) in [0, 0, 365, 0, -1].into_iter().enumerate() {
        let (folder, stores) = (PathBuf::from(format!("{RESTORED}-{number}")), Stores::default());
        restore_on(&disk, &stores, |it| it.data_dir.clone_from(&folder)).await.unwrap();
        let clock = Arc::new(ControlledClock::new(Arc::new(SystemClock)));
        clock.advance(ahead_days * 86_400_000);
        for _start in 0..2 {
            let data = DataLocation::Folder(folder.clone());
            let env = Environment { clock: NodeClock::Free(clock.clone()), ..on(disk.clone()) };
            let config = exporting(&file, false, BrokerConfig { data, ..small(&stores) });
            let broker = RunningNode::start(config, env).await.unwrap();
            create_on(&broker, 1, "one_task").await.unwrap();
            jobs += 1;
            let exported = async {
                while consumed(&file).len() < jobs || store.get(5, SUCCESSOR).unwrap() == recorded {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            };
            tokio::time::timeout(TIMEOUT, exported).await.unwrap();
            broker.shutdown().await;
            assert_eq!(consumed(&file).len(), jobs);
        }
        recorded = store.get(5, SUCCESSOR).unwrap();
    }
    assert_eq!(BTreeSet::from_iter(consumed(&file)).len(), jobs, "no key is issued twice");
}
