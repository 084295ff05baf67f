//! Data folders that are damaged, or of which a part is missing or from another time: nothing wrong is served, and whoever
//! starts the node hears what to do.

use std::path::{Path, PathBuf};

use skep_broker_api::PartitionHealth;
use skep_data_folder::DataLocation;
use skep_env::{Disk, MemoryDisk, OpenMode, remove_tree};
use skep_node::{BrokerConfig, RunningNode};

use crate::support::*;

const JOURNAL: &str = "/data/journal";
const STATE: &str = "/data/partition-1/state";

/// A node whose state is on the disk, too.
fn on_disk() -> BrokerConfig {
    BrokerConfig {
        data: DataLocation::Folder(PathBuf::from("/data")),
        journal_segment_bytes: 1024 * 1024,
        checkpoint_log_bytes: 4_000,
        ..BrokerConfig::default()
    }
}

async fn start(disk: &MemoryDisk) -> RunningNode {
    RunningNode::start(on_disk(), on(disk.clone())).await.unwrap()
}

/// The last entry that was taken out of the log of partition 1.
fn purged(disk: &MemoryDisk) -> u64 {
    let file = disk.open(&Path::new(JOURNAL).join("stream-1.hard"), OpenMode::Read).unwrap();
    let mut bytes = vec![0; file.len_bytes().unwrap() as usize];
    file.read_exact_at(0, &mut bytes).unwrap();
    let text = String::from_utf8_lossy(&bytes);
    let indexes = text.split("\"index\":").skip(1);
    let digits = indexes.map(|text| text.split(|it: char| !it.is_ascii_digit()).next().unwrap());
    digits.map(|digits| digits.parse().unwrap()).max().unwrap_or(0)
}

/// Adds instances to what a disk has, until the log holds nothing from before. Returns how many.
async fn grow(disk: &MemoryDisk, least: usize) -> usize {
    let broker = start(disk).await;
    let before = broker.inspect(1).await.unwrap().entry.map_or(0, |entry| entry.index);
    if before < 5 {
        deploy(&broker).await;
    }
    let mut count = 0;
    while count < least || purged(disk) <= before {
        create(&broker, "one_task").await.unwrap();
        count += 1;
    }
    broker.shutdown().await;
    count
}

/// What the node says when it is started, or its partition when it is asked.
async fn refusal(disk: &MemoryDisk) -> String {
    let broker = match RunningNode::start(on_disk(), on(disk.fork())).await {
        Ok(broker) => broker,
        Err(error) => return error.to_string(),
    };
    create(&broker, "one_task").await.expect_err("refused");
    let health = broker.topology().local()[0].health.clone();
    broker.shutdown().await;
    match health {
        PartitionHealth::Dead { reason } => reason,
        other => panic!("{other:?}"),
    }
}

/// Puts a folder in the place of that of another disk.
fn put_back(disk: &MemoryDisk, from: &MemoryDisk, folder: &str) {
    let folder = Path::new(folder);
    remove_tree(disk, folder).unwrap();
    disk.create_dir(folder).unwrap();
    for name in from.list(folder).unwrap() {
        let path = folder.join(name);
        let source = from.open(&path, OpenMode::Read).unwrap();
        let mut bytes = vec![0; source.len_bytes().unwrap() as usize];
        source.read_exact_at(0, &mut bytes).unwrap();
        disk.open(&path, OpenMode::Create).unwrap().write_at(0, &bytes).unwrap();
    }
}

#[tokio::test]
async fn parts_that_are_missing_or_from_another_time_are_refused() {
    let disk = MemoryDisk::new();
    let mut count = grow(&disk, 5).await;
    let early = disk.fork();
    count += grow(&disk, 5).await;
    let broker = start(&disk.fork()).await;
    assert_eq!(activate(&broker, 1000).await.confirm().len(), count);
    broker.shutdown().await;

    let changed = |change: &dyn Fn(&MemoryDisk)| {
        let disk = disk.fork();
        change(&disk);
        disk
    };
    let gone =
        |folder: &'static str| changed(&move |disk| remove_tree(disk, Path::new(folder)).unwrap());
    for (disk, expected) in [
        (gone(JOURNAL), "it is missing or empty"),
        (gone("/data/partition-1"), "it has no state, but its log starts after entry"),
        (gone(STATE), "it has no state"),
        (changed(&|disk| put_back(disk, &early, STATE)), "its state ends with entry"),
        (changed(&|disk| put_back(disk, &early, JOURNAL)), "but its state is as of entry"),
    ] {
        let error = refusal(&disk).await;
        assert!(error.contains(expected) && error.contains("skep restore"), "{expected}: {error}");
        assert_eq!(refusal(&disk).await, error, "the second start says the same");
    }
    // Nothing is kept there between two starts.
    let without =
        changed(&|disk| drop(remove_tree(disk, Path::new("/data/partition-1/snapshots"))));
    start(&without).await.shutdown().await;
}

#[tokio::test]
async fn a_state_that_is_cut_short_or_changed_is_never_served() {
    let disk = MemoryDisk::new();
    let count = grow(&disk, 200).await;
    let path = Path::new(STATE).join("data.mdb");
    let len = disk.open(&path, OpenMode::Read).unwrap().len_bytes().unwrap();
    for cut in [0, 100, len / 2] {
        let short = disk.fork();
        short.open(&path, OpenMode::ReadWrite).unwrap().set_len(cut).unwrap();
        assert!(refusal(&short).await.contains("is truncated"));
    }
    let mut stopped = 0;
    for page in (0..len).step_by(4096) {
        let damaged = disk.fork();
        damaged.flip_bit(&path, page + 300, 3);
        let broker = match RunningNode::start(on_disk(), on(damaged)).await {
            Ok(broker) => broker,
            Err(error) => {
                assert!(error.to_string().contains("is damaged"), "{error}");
                stopped += 1;
                continue;
            }
        };
        let request = skep_protocol::JobBatchRecord {
            job_type: JOB_TYPE.to_owned(),
            timeout_ms: 3_600_000,
            jobs_max: 1000,
            ..skep_protocol::JobBatchRecord::default()
        };
        match broker.activate_jobs(1, request, TIMEOUT).await {
            Ok(jobs) => assert_eq!(jobs.unwrap().confirm().len(), count, "all or none"),
            Err(_) => {
                stopped += 1;
                let health = broker.topology().local()[0].health.clone();
                let PartitionHealth::Dead { reason } = health else { panic!("{health:?}") };
                assert!(reason.contains("checksum mismatch"), "{reason}");
            }
        }
        broker.shutdown().await;
    }
    assert!(stopped > 5, "{stopped}");
}
