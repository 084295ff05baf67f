//! A data folder and a backup that release 0.1.0 wrote (format 1) are opened whole, and their work goes on.
//!
//! `folder.txt` is a packed archive in base64: `data/` as a server with two partitions left it when it was killed, without what
//! is made anew (lock, ballast, spare segments), and `backups/7/`. A checkpoint, some entries behind it, the backup, and one more
//! instance of `task` were made in this order. In it are, over both partitions:
//!
//! | process | instances |
//! |---|---|
//! | `task` | 7 that wait for a job, one of them with a text of 3000 letters |
//! | `message` | 4 that wait for the message `paid`, two with keys of 601 letters that begin alike |
//! | `timer` | 2 with a job and a reminder every hour, three times |
//! | `incident` | 2 whose job type needs the variable `kind`, which is missing |
//! | `parent` | 2 that wait for `child`, each with a job |
//! | `rule` | 2 with a job before the decision `discount` |
//! | `cycle` | none; it starts every two hours |
//!
//! And two messages `paid` for the keys `later-0` and `later-1`, which nobody waits for.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command as Program, Stdio};
use std::sync::Arc;

use bytes::Bytes;
use skep_backup::{FolderStore, RestoreSettings, restore};
use skep_broker_api::{Environment, NodeClock, Response};
use skep_data_folder::DataLocation;
use skep_engine::state::table_name;
use skep_env::{
    ControlledClock, Disk, DiskOperation, FaultyDisk, MemoryDisk, OpenMode, SystemClock,
};
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::key::{partition_of, partition_of_correlation_key};
use skep_protocol::{
    Command, IncidentIntent, IncidentRecord, JobBatchRecord, JobIntent, JobRecord, Key,
    MessageIntent, MessageRecord, NO_KEY, Payload, ProcessInstanceCreationIntent,
    ProcessInstanceCreationRecord, VariableDocumentIntent, VariableDocumentRecord,
};
use skep_view::{DatabaseLocation, View};

use crate::support::TIMEOUT;
use crate::view::found;

const PARTITIONS: u32 = 2;

/// Some seconds after the server was killed.
const NOW_MS: i64 = 1_797_573_664_000;
const HOUR_MS: i64 = 3_600_000;

/// The archive on a memory disk, as `/data` and `/backups`.
fn unpacked() -> MemoryDisk {
    let folder = tempfile::tempdir().unwrap();
    let packed = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/node/format1/folder.txt");
    let mut decode =
        Program::new("base64").arg("-d").arg(packed).stdout(Stdio::piped()).spawn().unwrap();
    let archive = decode.stdout.take().unwrap();
    let unpack = Program::new("tar").arg("-xzC").arg(folder.path()).stdin(archive).status();
    assert!(unpack.unwrap().success() && decode.wait().unwrap().success());
    let disk = MemoryDisk::new();
    copy(folder.path(), Path::new("/"), &disk);
    disk
}

fn copy(from: &Path, to: &Path, disk: &MemoryDisk) {
    disk.create_dir(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let path = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &path, disk);
            continue;
        }
        let bytes = std::fs::read(entry.path()).unwrap();
        let file = disk.open(&path, OpenMode::CreateNew).unwrap();
        file.set_len(bytes.len() as u64).unwrap();
        for (number, piece) in bytes.chunks(4096).enumerate() {
            if piece.iter().any(|byte| *byte != 0) {
                file.write_at(number as u64 * 4096, piece).unwrap();
            }
        }
        file.sync_data().unwrap();
    }
    disk.sync_dir(to).unwrap();
}

fn config(folder: &str) -> BrokerConfig {
    BrokerConfig {
        data: DataLocation::Folder(PathBuf::from(folder)),
        partitions: PARTITIONS,
        journal_segment_bytes: 1024 * 1024,
        ..BrokerConfig::default()
    }
}

fn env(disk: Arc<dyn Disk>) -> Environment {
    let clock = Arc::new(ControlledClock::new(Arc::new(SystemClock)));
    clock.pin(NOW_MS);
    Environment { clock: NodeClock::Controlled(clock), disk, ..Environment::system() }
}

async fn start(disk: &MemoryDisk, folder: &str) -> RunningNode {
    RunningNode::start(config(folder), env(Arc::new(disk.clone()))).await.unwrap()
}

/// How many rows the tables of both partitions have.
async fn rows(broker: &RunningNode) -> BTreeMap<&'static str, usize> {
    let mut tables = BTreeMap::new();
    for partition in 1..=PARTITIONS {
        for (table, _, _) in broker.inspect(partition).await.unwrap().rows {
            *tables.entry(table_name(table)).or_default() += 1;
        }
    }
    tables
}

/// Jobs of a type on both partitions, with the variables that they see.
async fn jobs(broker: &RunningNode, job_type: &str) -> Vec<(Key, Bytes)> {
    let mut found = Vec::new();
    for partition in 1..=PARTITIONS {
        let request = JobBatchRecord {
            job_type: job_type.to_owned(),
            worker: "tester".to_owned(),
            timeout_ms: 1000 * HOUR_MS,
            jobs_max: 100,
            ..JobBatchRecord::default()
        };
        let jobs = broker.activate_jobs(partition, request, TIMEOUT).await.unwrap().unwrap();
        found.extend(jobs.confirm().into_iter().map(|job| (job.key, job.variables)));
    }
    found
}

async fn submit(broker: &RunningNode, partition: u32, key: Key, payload: Payload) {
    let response = broker.submit(partition, Command::new(key, payload), TIMEOUT).await.unwrap();
    assert!(matches!(response, Response::Accepted { .. }), "{response:?}");
}

async fn complete_all(broker: &RunningNode, job_type: &str) -> Vec<Bytes> {
    let mut completed = Vec::new();
    for (key, variables) in jobs(broker, job_type).await {
        let payload = Payload::Job(JobIntent::Complete, JobRecord::default());
        submit(broker, partition_of(key), key, payload).await;
        completed.push(variables);
    }
    broker.quiesce().await;
    completed
}

/// `{name: text}` as MessagePack, for short ones.
fn variable(name: &str, text: &str) -> Bytes {
    let mut bytes = vec![0x81, 0xa0 | name.len() as u8];
    bytes.extend_from_slice(name.as_bytes());
    bytes.push(0xa0 | text.len() as u8);
    bytes.extend_from_slice(text.as_bytes());
    bytes.into()
}

fn contains(variables: &[u8], text: &[u8]) -> bool {
    variables.windows(text.len()).any(|part| part == text)
}

async fn publish(broker: &RunningNode, correlation_key: &str) {
    let message = MessageRecord {
        name: "paid".to_owned(),
        correlation_key: correlation_key.to_owned(),
        ..MessageRecord::default()
    };
    let partition = partition_of_correlation_key(correlation_key, PARTITIONS);
    submit(broker, partition, NO_KEY, Payload::Message(MessageIntent::Publish, message)).await;
}

/// Everything is there, and everything that waits can go on.
async fn check(broker: &RunningNode, tasks: usize) {
    let found = rows(broker).await;
    for (table, count) in [
        ("jobs", tasks + 6),
        ("timers", 3),
        ("messages", 2),
        ("message_subscriptions", 4),
        ("process_message_subscriptions", 4),
        ("incidents", 2),
        ("decisions", 2),
        ("processes", 16),
    ] {
        assert_eq!(found.get(table), Some(&count), "{table} of {found:?}");
    }

    let done = complete_all(broker, "task").await;
    assert_eq!(done.len(), tasks);
    assert_eq!(done.iter().filter(|job| contains(job, &[b't'; 3000])).count(), 1);

    // Messages for those that wait, and instances for the messages that wait.
    let long = |last: &str| ["k".repeat(600), last.to_owned()].concat();
    for key in [long("0"), long("1"), "order-2".to_owned(), "order-3".to_owned()] {
        publish(broker, &key).await;
    }
    for (partition, key) in [(1, "later-0"), (2, "later-1")] {
        let value = ProcessInstanceCreationRecord {
            bpmn_process_id: "message".to_owned(),
            version: -1,
            variables: variable("order", key),
            ..ProcessInstanceCreationRecord::default()
        };
        let create = ProcessInstanceCreationIntent::Create;
        submit(broker, partition, NO_KEY, Payload::ProcessInstanceCreation(create, value)).await;
    }
    broker.quiesce().await;
    let paid = complete_all(broker, "after-message").await;
    assert_eq!(paid.len(), 6);
    assert_eq!(paid.iter().filter(|job| contains(job, b"amount")).count(), 2);

    for partition in 1..=PARTITIONS {
        let rows = broker.inspect(partition).await.unwrap().rows;
        for (_, key, value) in rows.into_iter().filter(|row| table_name(row.0) == "incidents") {
            let key = Key::from_be_bytes(key.try_into().unwrap());
            let incident = <IncidentRecord as prost::Message>::decode(&*value).unwrap();
            let document = VariableDocumentRecord {
                scope_key: incident.process_instance_key,
                variables: variable("kind", "fixed"),
                ..VariableDocumentRecord::default()
            };
            let update = Payload::VariableDocument(VariableDocumentIntent::Update, document);
            submit(broker, partition, NO_KEY, update).await;
            let resolve = Payload::Incident(IncidentIntent::Resolve, IncidentRecord::default());
            submit(broker, partition, key, resolve).await;
        }
    }
    assert_eq!(complete_all(broker, "fixed").await.len(), 2);

    assert_eq!(complete_all(broker, "child").await.len(), 2);
    let parents = complete_all(broker, "parent-after").await;
    assert_eq!(parents.iter().filter(|job| contains(job, b"from")).count(), 2);
    assert_eq!(complete_all(broker, "decide").await.len(), 2);
    assert_eq!(complete_all(broker, "decided").await.len(), 2);

    let mut reminders = Vec::new();
    for _ in 0..4 {
        broker.advance_clock(HOUR_MS).await.unwrap();
        reminders.push(complete_all(broker, "remind").await.len());
    }
    assert_eq!(reminders, [2, 2, 2, 0]);
    assert_eq!(complete_all(broker, "cycled").await.len(), 2);
    assert_eq!(complete_all(broker, "slow").await.len(), 2);
    let left = rows(broker).await;
    assert_eq!(left.get("element_instances"), None, "{left:?}");
}

#[tokio::test]
async fn a_folder_of_format_1_is_opened_whole_and_goes_on() {
    let disk = unpacked();
    let broker = start(&disk, "/data").await;
    check(&broker, 7).await;
    broker.shutdown().await;
    // What is stored is of this release, and a start finds it.
    let broker = start(&disk.crash(1), "/data").await;
    assert_eq!(rows(&broker).await.get("jobs"), None);
    broker.shutdown().await;
}

#[tokio::test]
async fn a_view_shows_what_a_folder_of_a_release_without_one_has() {
    let disk = unpacked();
    let config =
        BrokerConfig { view: Some(View::new(DatabaseLocation::Memory)), ..config("/data") };
    let broker = RunningNode::start(config, env(Arc::new(disk))).await.unwrap();
    let rows = rows(&broker).await;
    let instances = rows["process_instances_by_definition"];
    for (entity, count) in [
        ("process-definitions", rows["processes"]),
        ("process-instances", instances),
        ("element-instances", rows["element_instances"] - instances),
        ("variables", rows["variables"]),
        ("jobs", rows["jobs"]),
        ("incidents", rows["incidents"]),
    ] {
        // The log behind the checkpoint tells of elements that have ended.
        let open = found(&broker, entity).await.into_iter().filter(|it| it["endDate"].is_null());
        assert_eq!(open.count(), count, "{entity}");
    }
    let held_up = found(&broker, "process-instances").await;
    assert_eq!(held_up.iter().filter(|it| it["hasIncident"] == true).count(), 2);

    // What goes on is the same as what was told.
    assert_eq!(complete_all(&broker, "task").await.len(), 7);
    let after = found(&broker, "process-instances").await;
    assert_eq!(after.len(), instances);
    assert_eq!(after.iter().filter(|it| it["state"] == "COMPLETED").count(), 7);
    broker.shutdown().await;
}

#[tokio::test]
async fn a_start_on_format_1_may_be_interrupted_anywhere() {
    let original = unpacked();
    let broker = start(&original.fork(), "/data").await;
    let expected = rows(&broker).await;
    broker.shutdown().await;
    for operation in [
        DiskOperation::Write,
        DiskOperation::SyncData,
        DiskOperation::Rename,
        DiskOperation::SyncDir,
    ] {
        for nth in 1..16 {
            let disk = original.fork();
            let faulty = FaultyDisk::new(Arc::new(disk.clone()));
            faulty.faults().fail_nth(operation, nth, std::io::ErrorKind::Other);
            if let Ok(broker) = RunningNode::start(config("/data"), env(Arc::new(faulty))).await {
                broker.shutdown().await;
            }
            let broker = start(&disk.crash(nth), "/data").await;
            assert_eq!(rows(&broker).await, expected, "{operation:?} {nth}");
            broker.shutdown().await;
        }
    }
}

#[tokio::test]
async fn a_backup_of_format_1_is_restored() {
    let disk = unpacked();
    let settings = RestoreSettings {
        backup_id: 7,
        data_dir: PathBuf::from("/restored"),
        node_id: 0,
        brokers: BTreeMap::new(),
        replication_factor: None,
        partitions: None,
        cluster_id: None,
        rename_cluster: false,
        journal_segment_bytes: 1024 * 1024,
        state: None,
        without_history: false,
        documents: Default::default(),
    };
    let store = FolderStore::new(Arc::new(disk.clone()), "/backups");
    restore(&store, &settings, &env(Arc::new(disk.clone()))).await.unwrap();
    let broker = start(&disk, "/restored").await;
    check(&broker, 6).await;
    broker.shutdown().await;
}
