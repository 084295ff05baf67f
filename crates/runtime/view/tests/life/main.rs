//! The life of a view: what it forgets and when, and what it does when its database or its disk is not what it was.
#![allow(clippy::unwrap_used, reason = "the helpers of a test may fail as it may")]

mod analytics;
mod damage;
mod log;
mod purge;
mod replicas;
mod rollback;
mod scale;
mod schema;
mod transfers;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use skep_feed::{Place as LogPlace, Reader};
use skep_protocol::*;
use skep_search::{Order, Search};
use skep_view::{
    DatabaseLocation, ProblemKind, SearchQuery, Values, View, ViewConfig, ViewQuery, ViewRequest,
    ViewResponse,
};

use log::Log;

const PATIENCE: Duration = Duration::from_secs(60);
const MINUTE_MS: i64 = 60 * 1000;
const DAY_MS: i64 = 24 * 60 * MINUTE_MS;
const MB: u64 = 1024 * 1024;

/// A view at work on a log.
struct Work {
    view: View,
    log: Log,
    reading: tokio::task::JoinHandle<()>,
}

impl Work {
    async fn begin(view: View, log: &Log) -> Self {
        let reading = tokio::spawn(view.read(log.feed()));
        while view.reports().is_empty() {
            tokio::task::yield_now().await;
        }
        Self { view, log: log.clone(), reading }
    }

    async fn on(place: DatabaseLocation, log: &Log) -> Self {
        Self::begin(View::new(place), log).await
    }

    /// Commits the rule that expires history up to a time, and returns its position.
    fn expire(&self, time_ms: i64) -> u64 {
        let rules = vec![self.view.retention_settings().rule(time_ms)];
        let record = RetentionRecord { sequence: 1, rules };
        self.log.commit(time_ms, vec![(0, Payload::Retention(RetentionIntent::Updated, record))])
    }

    async fn end(self) {
        self.log.end();
        self.reading.await.unwrap();
    }

    /// Everything of an entity, as of a position.
    async fn ask(&self, entity: &str, position: u64) -> ViewResponse {
        let order = vec![Order { field: 0, descending: false }];
        let search = Search { order, limit: 1000, ..Search::default() };
        let searched =
            SearchQuery { entity: entity.to_owned(), search, values: Values::Whole.into() };
        let asked = ViewRequest { position, question: Some(ViewQuery::Search(searched)) };
        self.view.ask(1, asked, position, PATIENCE).await
    }

    /// The keys of everything of an entity.
    async fn keys(&self, entity: &str, position: u64) -> Vec<u64> {
        let mut answer = self.ask(entity, position).await;
        // A view that is made anew says so at once: others may know.
        while answer.problem.as_ref().is_some_and(|it| it.kind() == ProblemKind::Unavailable) {
            tokio::time::sleep(Duration::from_millis(10)).await;
            answer = self.ask(entity, position).await;
        }
        assert_eq!(answer.problem, None);
        let key = |place: &skep_search::Value| match place.cell() {
            skep_search::Cell::Number(key) => key.cast_unsigned(),
            other => panic!("{other:?}"),
        };
        answer.rows.iter().map(|row| key(&row.place[0])).collect()
    }

    /// Waits until there is nothing but this.
    async fn until(&self, entity: &str, keys: &[u64]) {
        while self.keys(entity, 0).await != keys {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

fn element(instance: Key, parent: Key, kind: ElementType) -> ProcessInstanceRecord {
    ProcessInstanceRecord {
        process_instance_key: instance,
        parent_process_instance_key: parent,
        element_type: kind as i32,
        ..ProcessInstanceRecord::default()
    }
}

fn process(key: Key, parent: Key, intent: ProcessInstanceIntent) -> (Key, Payload) {
    (key, Payload::ProcessInstance(intent, element(key, parent, ElementType::Process)))
}

/// An instance with a task that has a variable, an incident and a job.
fn begun(key: Key, parent: Key) -> Vec<(Key, Payload)> {
    let activating = ProcessInstanceIntent::ElementActivating;
    let task = element(key, 0, ElementType::ServiceTask);
    let variable = VariableRecord {
        name: "total".to_owned(),
        value: vec![30].into(),
        process_instance_key: key,
        scope_key: key,
        ..VariableRecord::default()
    };
    let job = JobRecord { process_instance_key: key, ..JobRecord::default() };
    let incident = IncidentRecord {
        process_instance_key: key,
        element_instance_key: key + 1,
        ..IncidentRecord::default()
    };
    vec![
        process(key, parent, activating),
        (key + 1, Payload::ProcessInstance(activating, task)),
        (key + 2, Payload::Variable(VariableIntent::Created, variable)),
        (key + 3, Payload::Job(JobIntent::Created, job)),
        (key + 4, Payload::Incident(IncidentIntent::Created, incident)),
    ]
}

fn completed(key: Key) -> Vec<(Key, Payload)> {
    vec![process(key, 0, ProcessInstanceIntent::ElementCompleted)]
}

/// The task and the job of [`begun`] end.
fn task_completed(key: Key) -> Vec<(Key, Payload)> {
    let task = element(key, 0, ElementType::ServiceTask);
    vec![
        (key + 3, Payload::Job(JobIntent::Completed, JobRecord::default())),
        (key + 1, Payload::ProcessInstance(ProcessInstanceIntent::ElementCompleted, task)),
    ]
}

const ENTITIES: [&str; 4] = ["element-instances", "variables", "jobs", "incidents"];

/// Nothing is left of instances but of these.
async fn assert_only(work: &Work, instances: &[u64]) {
    work.until("process-instances", instances).await;
    for (entity, offset) in ENTITIES.into_iter().zip(1..) {
        let left: Vec<_> = instances.iter().map(|key| key + offset).collect();
        work.until(entity, &left).await;
    }
}

#[tokio::test(start_paused = true)]
async fn what_ended_is_forgotten_after_its_time_and_what_runs_never() {
    let log = Log::new();
    let work = Work::begin(expiring_alone(DatabaseLocation::Memory), &log).await;
    log.commit(0, [begun(100, 0), begun(200, 100), begun(300, 0), begun(400, 0)].concat());
    log.commit(DAY_MS, completed(200));
    log.commit(2 * DAY_MS, [completed(100), completed(300)].concat());
    // What was called goes with its caller, not before.
    let position = log.commit(32 * DAY_MS - 10 * MINUTE_MS, begun(500, 0));
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300, 400, 500]);
    tokio::time::sleep(Duration::from_secs(5 * 60)).await;
    assert_eq!(work.keys("process-instances", 0).await, [100, 200, 300, 400, 500]);
    tokio::time::sleep(Duration::from_secs(6 * 60)).await;
    assert_only(&work, &[400, 500]).await;
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn deleting_an_instance_keeps_those_it_called_until_they_expire() {
    let log = Log::new();
    let work = Work::begin(expiring_alone(DatabaseLocation::Memory), &log).await;
    log.commit(0, [begun(100, 0), begun(200, 100), begun(300, 0)].concat());
    let executed = |key, error_message: &str| {
        let value = BatchOperationRecord {
            batch_operation_type: BatchOperationType::DeleteProcessInstance as i32,
            item_keys: vec![key],
            error_message: error_message.to_owned(),
            ..BatchOperationRecord::default()
        };
        (9, Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executed, value))
    };
    log.commit(1, [completed(200), completed(100)].concat());
    let position =
        log.commit(2, vec![executed(100, ""), executed(201, ""), executed(300, "it is active")]);
    assert_eq!(work.keys("process-instances", position).await, [200, 300]);
    assert_only(&work, &[200, 300]).await;
    log.commit(31 * DAY_MS, vec![executed(300, "it is active")]);
    assert_only(&work, &[300]).await;
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_gap_leaves_what_ended_before_and_what_the_state_has() {
    let log = Log::new();
    let folder = tempfile::tempdir().unwrap();
    let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    log.commit(0, [begun(100, 0), begun(200, 0), begun(300, 0)].concat());
    let position = log.commit(1, completed(100));
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
    work.end().await;

    // Meanwhile 200 ended, and 400 began.
    log.commit(2, [begun(400, 0), completed(200)].concat());
    log.purge(2, [begun(300, 0), begun(400, 0)].concat());
    let position = log.commit(3, begun(500, 0));
    let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 300, 400, 500]);
    assert_only(&work, &[100, 300, 400, 500]).await;
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_gap_leaves_no_assignee_of_a_task_that_ended_in_it() {
    let assigned = |key: Key, name: &str| {
        let assignee = Header { key: "io.camunda.zeebe:assignee".into(), value: name.into() };
        let job = JobRecord {
            process_instance_key: key,
            job_type: skep_bpmn::job_types::USER_TASK.into(),
            headers: vec![assignee],
            ..JobRecord::default()
        };
        [begun(key, 0), vec![(key + 5, Payload::Job(JobIntent::Created, job))]].concat()
    };
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    let start = || Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log);
    let work = start().await;
    let position = log.commit(0, [assigned(100, "ada"), assigned(200, "bob")].concat());
    assert_eq!(work.keys("process-instances", position).await, [100, 200]);
    work.end().await;

    let position = log.commit(1, completed(100));
    log.purge(1, assigned(200, "bob"));
    let work = start().await;
    assert_eq!(work.keys("process-instances", position).await, [200]);
    work.end().await;
    let database = rusqlite::Connection::open(folder.path().join("partition-1.sqlite")).unwrap();
    let names = "SELECT group_concat(name) FROM job_assignment";
    assert_eq!(database.query_row(names, [], |row| row.get(0)), Ok("bob".to_owned()));
}

/// A view on disk that knows an instance, and its log, of which nothing is left.
async fn known(folder: &Path) -> (Log, u64) {
    let log = Log::new();
    let work = Work::on(DatabaseLocation::Folder(folder.to_owned()), &log).await;
    let position = log.commit(0, begun(100, 0));
    assert_eq!(work.keys("process-instances", position).await, [100]);
    work.end().await;
    log.purge(1, begun(100, 0));
    (log.clone(), log.commit(1, begun(200, 0)))
}

#[tokio::test(start_paused = true)]
async fn a_database_of_a_newer_version_is_left_alone() {
    let folder = tempfile::tempdir().unwrap();
    let (log, position) = known(folder.path()).await;
    let path = folder.path().join("partition-1.sqlite");
    let newer = rusqlite::Connection::open(&path).unwrap();
    newer.pragma_update(None, "user_version", 99).unwrap();
    drop(newer);
    let before = std::fs::read(&path).unwrap();
    let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    let problem = loop {
        let answer = work.ask("process-instances", position).await;
        let problem = answer.problem.unwrap();
        if problem.reason.contains("newer") {
            break problem;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    assert!(problem.reason.contains("start that version"), "{problem:?}");
    work.end().await;
    assert!(std::fs::read(&path).unwrap() == before, "nothing is written there");
}

/// A view at the last feature level at which it expires history by its own clock.
fn expiring_alone(place: DatabaseLocation) -> View {
    let config = ViewConfig::new(skep_view::History::default(), &place);
    let view = View::keeping(place, ViewConfig { time: skep_view::RetentionTime::Log, ..config });
    view.follow_feature_level(|| FeatureLevel::V4);
    view
}

/// A view, and the free bytes of its disk.
fn on_disk_with(folder: &Path, forgets_when_full: bool, free: u64) -> (View, Arc<AtomicU64>) {
    let (place, free) =
        (DatabaseLocation::Folder(folder.to_owned()), Arc::new(AtomicU64::new(free)));
    let asked = free.clone();
    let keeping = ViewConfig {
        forgets_when_full,
        free_bytes: Arc::new(move || asked.load(Ordering::Relaxed)),
        ..ViewConfig::new(skep_view::History::default(), &place)
    };
    (View::keeping(place, keeping), free)
}

#[tokio::test(start_paused = true)]
async fn a_full_disk_evicts_only_by_policy_and_never_for_temporary_files_or_held_log() {
    for (deletes, held_mb, copy_mb, left) in [
        (false, 0, 0, &[100, 200, 300][..]),
        (true, 200, 0, &[100, 200, 300]),
        (true, 0, 200, &[100, 200, 300]),
        (true, 10, 10, &[200, 300]),
    ] {
        let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
        let copy = std::fs::File::create(folder.path().join("partition-2.sqlite.fetched"));
        copy.unwrap().set_len(copy_mb * MB).unwrap();
        let (view, _) = on_disk_with(folder.path(), deletes, MB);
        view.share_disk(Arc::new(|| 0), Arc::new(move || held_mb * MB));
        let work = Work::begin(view, &log).await;
        log.commit(0, [begun(100, 0), begun(200, 0), completed(100)].concat());
        let position = log.commit(1, begun(300, 0));
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert_eq!(work.keys("process-instances", position).await, left);
        assert_eq!(log.acknowledged(), LogPlace { next: 2, position });
        work.end().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_requested_flush_acknowledges_the_log_without_the_pause() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    let position = log.commit(0, begun(100, 0));
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(log.acknowledged().position, 0);
    work.view.request_flush(1);
    tokio::time::sleep(Duration::from_millis(1)).await;
    assert_eq!(log.acknowledged().position, position);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_record_from_the_future_does_not_expire_later_history() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    log.commit(90 * DAY_MS, begun(100, 0));
    let position = log.commit(0, [begun(200, 0), completed(200)].concat());
    for _start in 0..2 {
        let view = expiring_alone(DatabaseLocation::Folder(folder.path().to_owned()));
        let work = Work::begin(view, &log).await;
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert_eq!(work.keys("process-instances", position).await, [100, 200]);
        work.end().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_database_as_of_a_checkpoint_continues_in_the_middle_of_its_entry() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    let checkpoint = Payload::Checkpoint(CheckpointIntent::Created, CheckpointRecord::default());
    let position = log.commit(0, [begun(100, 0), vec![(0, checkpoint)], begun(200, 0)].concat());
    let work = Work::on(DatabaseLocation::Memory, &log).await;
    let snapshot = work.view.snapshot(1, 0, 6, PATIENCE).await.unwrap();
    let pieces: Vec<_> = snapshot.pieces().map(Result::unwrap).collect();
    std::fs::write(folder.path().join("partition-1.sqlite"), pieces.concat()).unwrap();
    let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 200]);
}
