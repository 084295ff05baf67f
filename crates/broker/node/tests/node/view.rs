//! The view of a node: what it has when it comes later than the log, and after a restore.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use serde_json::Value;
use skep_backup::{FolderStore, RestoreSettings, restore, verify};
use skep_broker_api::{BackupState, Environment, Response, keeps_history_by_default};
use skep_data_folder::DataLocation;
use skep_env::{MemoryDisk, OsDisk};
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::{
    Command, JobIntent, JobRecord, Key, Payload, ProcessInstanceIntent, ProcessInstanceRecord,
    VariableDocumentIntent, VariableDocumentRecord,
};
use skep_search::{Order, Search};
use skep_view::{DatabaseLocation, SearchQuery, VIEW_FOLDER, Values, View, ViewQuery, ViewRequest};

use crate::support::*;

/// A user task that somebody has.
const PERSON: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="p" targetNamespace="t">
  <bpmn:process id="person" name="A person" isExecutable="true">
    <bpmn:startEvent id="s"/>
    <bpmn:sequenceFlow id="a" sourceRef="s" targetRef="ask"/>
    <bpmn:userTask id="ask" name="Ask">
      <bpmn:extensionElements>
        <zeebe:userTask/><zeebe:assignmentDefinition assignee="ada" candidateGroups="sales"/>
      </bpmn:extensionElements>
    </bpmn:userTask>
  </bpmn:process>
</bpmn:definitions>"#;

const ENTITIES: [&str; 6] =
    ["process-instances", "element-instances", "variables", "incidents", "jobs", "user-tasks"];

/// What the views of all partitions have of an entity.
pub(crate) async fn found(broker: &RunningNode, entity: &str) -> Vec<Value> {
    let mut found = Vec::new();
    for partition in 1..=broker.partitions() {
        let order = vec![Order { field: 0, descending: false }];
        let search = Search { order, limit: 1_000, ..Search::default() };
        let searched =
            SearchQuery { entity: entity.to_owned(), search, values: Values::Whole.into() };
        let position = broker.inspect(partition).await.unwrap().position;
        let asked = ViewRequest { position, question: Some(ViewQuery::Search(searched)) };
        let answer = broker.search(partition, asked, TIMEOUT).await.unwrap();
        assert_eq!(answer.problem, None);
        found.extend(
            answer.rows.iter().map(|row| serde_json::from_str::<Value>(&row.json).unwrap()),
        );
    }
    found
}

fn with_view(config: BrokerConfig) -> BrokerConfig {
    BrokerConfig { view: Some(View::new(DatabaseLocation::Memory)), ..config }
}

async fn submit(broker: &RunningNode, key: Key, payload: Payload) {
    let response = broker.submit(1, Command::new(key, payload), TIMEOUT).await.unwrap();
    assert!(matches!(response, Response::Accepted { .. }), "{response:?}");
}

/// Instances that wait, work, failed, are suspended or have ended.
pub(crate) async fn mixed_work(broker: &RunningNode) {
    deploy(broker).await;
    deploy_text(broker, "person.bpmn", PERSON).await;
    for process in ["one_task", "one_task", "one_task", "one_task", "wait", "person"] {
        let key = create(broker, process).await.unwrap();
        let value = VariableDocumentRecord {
            scope_key: key,
            variables: vec![0x81, 0xa5, b't', b'o', b't', b'a', b'l', 30].into(),
            ..VariableDocumentRecord::default()
        };
        submit(broker, 0, Payload::VariableDocument(VariableDocumentIntent::Update, value)).await;
    }
    let jobs = activate(broker, 3).await.confirm();
    complete(broker, jobs[0].key).await.unwrap();
    let failure = JobRecord { error_message: "no paper".to_owned(), ..JobRecord::default() };
    submit(broker, jobs[1].key, Payload::Job(JobIntent::Fail, failure)).await;
    let suspended = jobs[2].job.process_instance_key;
    let suspend =
        Payload::ProcessInstance(ProcessInstanceIntent::Suspend, ProcessInstanceRecord::default());
    submit(broker, suspended, suspend).await;
    broker.quiesce().await;
}

/// What does not come from the state: when something happened to it last, and who had it.
const UNTOLD: [&str; 5] = ["lastUpdateTime", "suspendedDate", "worker", "deadline", "endTime"];

fn told(mut item: Value) -> Value {
    for field in UNTOLD {
        item.as_object_mut().unwrap().remove(field);
    }
    item
}

#[tokio::test]
async fn a_view_that_comes_later_has_what_the_first_one_had_of_what_goes_on() {
    let disk = MemoryDisk::new();
    let often = || BrokerConfig { checkpoint_log_bytes: 10_000, ..on_disk() };
    let broker = RunningNode::start(with_view(often()), on(disk.clone())).await.unwrap();
    mixed_work(&broker).await;
    let instances = found(&broker, "process-instances").await;
    assert_eq!(instances.len(), 6);
    let open: BTreeSet<String> = instances
        .iter()
        .filter(|it| it["endDate"].is_null())
        .map(|it| it["processInstanceKey"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(open.len(), 5);
    let goes_on = |item: &Value| {
        open.contains(item["processInstanceKey"].as_str().unwrap())
            && item["endDate"].is_null()
            && item["state"] != "COMPLETED"
    };
    let mut first = Vec::new();
    for entity in ENTITIES {
        let items = found(&broker, entity).await.into_iter().filter(|it| goes_on(it));
        first.push(items.map(told).collect::<Vec<_>>());
    }
    broker.shutdown().await;

    // Nobody reads, and the log goes.
    for _ in 0..2 {
        let broker = RunningNode::start(often(), on(disk.clone())).await.unwrap();
        for _ in 0..100 {
            create(&broker, "one_task").await.unwrap();
        }
        broker.shutdown().await;
    }
    let broker = RunningNode::start(with_view(often()), on(disk)).await.unwrap();
    assert_eq!(found(&broker, "process-instances").await.len(), 205, "what ended is not told");
    for (entity, first) in ENTITIES.into_iter().zip(first) {
        assert!(!first.is_empty(), "{entity}");
        let items = found(&broker, entity).await.into_iter().filter(|it| goes_on(it));
        assert_eq!(items.map(told).collect::<Vec<_>>(), first, "{entity}");
    }
    broker.shutdown().await;
}

pub(crate) fn in_folder(folder: &Path, backups: &Path) -> BrokerConfig {
    let view = View::new(DatabaseLocation::Folder(folder.join(VIEW_FOLDER)));
    BrokerConfig {
        data: DataLocation::Folder(folder.to_owned()),
        backup_dir: Some(backups.to_owned()),
        view: Some(view),
        ..on_disk()
    }
}

#[tokio::test]
async fn a_backup_has_the_history_up_to_its_cut() {
    let folder = tempfile::tempdir().unwrap();
    let [data, backups] = ["data", "backups"].map(|name| folder.path().join(name));
    let broker =
        RunningNode::start(in_folder(&data, &backups), Environment::system()).await.unwrap();
    mixed_work(&broker).await;
    let before = found(&broker, "process-instances").await;
    broker.backups().unwrap().take(5).await.unwrap();
    create(&broker, "one_task").await.unwrap();
    while broker.backups().unwrap().get(5).await.unwrap().state == BackupState::InProgress {
        tokio::task::yield_now().await;
    }
    assert_eq!(found(&broker, "process-instances").await.len(), before.len() + 1);
    broker.shutdown().await;

    let store = FolderStore::new(Arc::new(OsDisk), &backups);
    let scratch = folder.path().join("scratch");
    let verified = verify(&store, 5, &scratch, &Environment::system()).await.unwrap();
    assert_eq!(verified.histories[&1].instances, before.len() as u64);
    assert!(
        keeps_history_by_default(&OsDisk, &data) && keeps_history_by_default(&OsDisk, &scratch)
    );
    std::fs::remove_file(data.join("history-kept")).unwrap();
    assert!(!keeps_history_by_default(&OsDisk, &data), "as an earlier release left it");

    for (without_history, count) in [(false, before.len()), (true, before.len() - 1)] {
        let restored = folder.path().join(format!("restored-{without_history}"));
        let settings =
            RestoreSettings { without_history, ..super::backup::settings(5, restored.clone()) };
        restore(&store, &settings, &Environment::system()).await.unwrap();
        let config = in_folder(&restored, &backups);
        let broker = RunningNode::start(config, Environment::system()).await.unwrap();
        let after = found(&broker, "process-instances").await;
        assert_eq!(after.len(), count);
        if !without_history {
            assert_eq!(after, before);
        }
        create(&broker, "one_task").await.unwrap();
        assert_eq!(found(&broker, "process-instances").await.len(), count + 1);
        broker.shutdown().await;
    }
}

#[tokio::test]
async fn a_backup_of_a_damaged_view_fails() {
    let folder = tempfile::tempdir().unwrap();
    let [data, backups] = ["data", "backups"].map(|name| folder.path().join(name));
    let start = || RunningNode::start(in_folder(&data, &backups), Environment::system());
    let broker = start().await.unwrap();
    mixed_work(&broker).await;
    assert_eq!(found(&broker, "incidents").await.len(), 1);
    broker.shutdown().await;
    let path = data.join(VIEW_FOLDER).join(skep_view::database_name(1));
    let mut bytes = std::fs::read(&path).unwrap();
    let at = bytes.windows(8).position(|it| it == b"no paper").unwrap();
    bytes[at] ^= 1;
    std::fs::write(&path, bytes).unwrap();

    let broker = start().await.unwrap();
    let backups = broker.backups().unwrap();
    backups.take(1).await.unwrap();
    while backups.get(1).await.unwrap().state == BackupState::InProgress {
        tokio::task::yield_now().await;
    }
    let status = backups.get(1).await.unwrap();
    assert_eq!(status.state, BackupState::Failed);
    assert!(status.failure_reason.unwrap().contains("checksum"));
    broker.shutdown().await;
}
