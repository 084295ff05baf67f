//! Job limits on several engines, with a network between them that the test controls.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use skep_engine::limits::{JOB_PERMIT_SLICE, JOB_PERMIT_UNUSED_MS, JOB_POOLS_MAX};
use skep_engine::read::{JobLimitQuery, JobLimitUsage, Reading, StateQuery, StateResult};
use skep_engine::state::{NoBacking, table_name};
use skep_engine::{Effect, Engine, Outcome, RequestId, Response, Settings};
use skep_protocol::access::{Ids, Rights};
use skep_protocol::*;
use skep_random::Chance;

const TYPE: &str = "work";
const TIMEOUT_MS: i64 = 60_000;

struct Cluster {
    first_partitions: u32,
    engines: BTreeMap<PartitionId, (Engine, Vec<Record>)>,
    network: VecDeque<(PartitionId, Command)>,
    now_ms: i64,
    /// The jobs that have not ended, as the logs say.
    jobs: BTreeMap<Key, JobRecord>,
    active: BTreeSet<Key>,
    /// The partitions that have announced jobs.
    announced: BTreeSet<PartitionId>,
}

fn at_most(max_active: u32) -> JobLimitRecord {
    JobLimitRecord { job_type: TYPE.into(), max_active, ..Default::default() }
}

fn per_user(max_active: u32) -> JobLimitRecord {
    JobLimitRecord { header: "user".into(), ..at_most(max_active) }
}

fn per_host(max_active: u32) -> JobLimitRecord {
    JobLimitRecord { header: "host".into(), ..at_most(max_active) }
}

/// A process with one job. Its header `host` is the process id, and `user` the variable of that name.
fn deployment(tenant_id: &str, id: &str) -> Payload {
    let model = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="{id}" isExecutable="true">
            <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="task"/>
            <serviceTask id="task"><extensionElements><zeebe:taskDefinition type="{TYPE}"/>
            <zeebe:taskHeaders><zeebe:header key="host" value="{id}"/><zeebe:header key="user" value="=user"/></zeebe:taskHeaders>
            </extensionElements></serviceTask></process></definitions>"#
    );
    let resources = vec![ResourceRecord { name: "p.bpmn".into(), content: model.into() }];
    let record = DeploymentRecord { resources, tenant_id: tenant_id.into(), ..Default::default() };
    Payload::Deployment(DeploymentIntent::Create, record)
}

fn creation(tenant_id: &str, id: &str) -> Payload {
    let record = ProcessInstanceCreationRecord {
        bpmn_process_id: id.into(),
        version: -1,
        tenant_id: tenant_id.into(),
        ..Default::default()
    };
    Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, record)
}

fn activation(jobs_max: u32) -> JobBatchRecord {
    JobBatchRecord { job_type: TYPE.into(), timeout_ms: TIMEOUT_MS, jobs_max, ..Default::default() }
}

fn on_job(intent: JobIntent) -> Payload {
    Payload::Job(intent, JobRecord::default())
}

fn on_instance(intent: ProcessInstanceIntent) -> Payload {
    Payload::ProcessInstance(intent, ProcessInstanceRecord::default())
}

impl Cluster {
    /// With the processes `a` and `b`.
    fn new(partitions: u32) -> Self {
        let mut cluster = Self {
            first_partitions: partitions,
            engines: BTreeMap::new(),
            network: VecDeque::new(),
            now_ms: 1_000_000,
            jobs: BTreeMap::new(),
            active: BTreeSet::new(),
            announced: BTreeSet::new(),
        };
        (1..=partitions).for_each(|id| cluster.start(id, Vec::new()));
        cluster.request(NO_KEY, deployment("", "a"));
        cluster.request(NO_KEY, deployment("", "b"));
        cluster
    }

    /// Starts a partition from a log.
    fn start(&mut self, partition_id: PartitionId, log: Vec<Record>) {
        let settings = Settings { partition_id, partitions: self.first_partitions };
        let mut engine = Engine::new(settings, Arc::new(NoBacking)).unwrap();
        engine.replay(&log).unwrap();
        self.engines.insert(partition_id, (engine, log));
    }

    fn restart(&mut self, partition: PartitionId) {
        let (before, log) = self.engines.remove(&partition).unwrap();
        self.start(partition, log);
        assert!(self.engine(partition).dump() == before.dump(), "the log gives another state");
    }

    fn engine(&mut self, partition: PartitionId) -> &mut Engine {
        &mut self.engines.get_mut(&partition).unwrap().0
    }

    fn partitions(&self) -> Vec<PartitionId> {
        self.engines.keys().copied().collect()
    }

    /// Processes a command, and returns the response that it gets at once.
    fn run(
        &mut self,
        partition: PartitionId,
        command: Command,
        is_request: bool,
    ) -> Option<Response> {
        let (mut outcome, now_ms) = (Outcome::default(), self.now_ms);
        let request = is_request.then_some(RequestId(1));
        self.engine(partition).process(command, request, now_ms, &mut outcome);
        outcome.records.iter().for_each(|record| self.note(record));
        self.engines.get_mut(&partition).unwrap().1.append(&mut outcome.records);
        self.release(partition, outcome.effects)
    }

    fn note(&mut self, record: &Record) {
        match &record.payload {
            _ if record.record_type != RecordType::Event => {}
            Payload::Error(_, error) => panic!("{}", error.exception_message),
            Payload::Job(JobIntent::Created, job) => {
                self.jobs.insert(record.key, job.clone());
            }
            Payload::Job(JobIntent::Completed | JobIntent::Canceled, _) => {
                self.jobs.remove(&record.key);
                self.active.remove(&record.key);
            }
            Payload::Job(JobIntent::TimeoutUpdated, _) => {}
            Payload::Job(..) => {
                self.active.remove(&record.key);
            }
            Payload::JobBatch(_, batch) => self.active.extend(&batch.job_keys),
            _ => {}
        }
    }

    fn release(&mut self, partition: PartitionId, effects: Vec<Effect>) -> Option<Response> {
        let mut last = None;
        for effect in effects {
            match effect {
                Effect::Respond { response, .. } => last = Some(response),
                Effect::Send { partition, command } => {
                    self.network.push_back((partition, *command))
                }
                Effect::JobsAvailable { .. } => {
                    self.announced.insert(partition);
                }
                _ => {}
            }
        }
        last
    }

    /// Runs one pass of due work. Returns whether there was any.
    fn run_due(&mut self, partition: PartitionId) -> bool {
        let (mut effects, now_ms) = (Vec::new(), self.now_ms);
        if self.engine(partition).next_due_ms().is_none_or(|due_ms| due_ms > now_ms) {
            return false;
        }
        let commands = self.engine(partition).due(now_ms, &mut effects);
        let has_work = !commands.is_empty() || !effects.is_empty();
        self.release(partition, effects);
        for command in commands {
            self.run(partition, command, false);
        }
        has_work
    }

    /// Delivers all commands and runs all due work, without moving the clock.
    fn settle(&mut self) {
        for _ in 0..1_000 {
            while let Some((partition, command)) = self.network.pop_front() {
                self.run(partition, command, false);
            }
            let busy = self.partitions().into_iter().filter(|id| self.run_due(*id)).count();
            if busy == 0 {
                return;
            }
        }
        panic!("something is due for ever");
    }

    fn advance(&mut self, ms: i64) {
        self.now_ms += ms;
        self.settle();
    }

    /// Sends a request to the partition of its key, or else to partition 1.
    fn send(&mut self, key: Key, payload: Payload) -> Option<Response> {
        self.run(key::partition_of(key).max(1), Command::new(key, payload), true)
    }

    fn request(&mut self, key: Key, payload: Payload) {
        let response = self.send(key, payload);
        assert!(!matches!(response, Some(Response::Rejected { .. })), "{response:?}");
        self.settle();
    }

    fn limit(&mut self, intent: JobLimitIntent, limit: JobLimitRecord) {
        self.request(NO_KEY, Payload::JobLimit(intent, limit));
    }

    fn set(&mut self, limit: JobLimitRecord) {
        self.limit(JobLimitIntent::Update, limit);
    }

    fn create(&mut self, partition: PartitionId, id: &str, count: usize) {
        for _ in 0..count {
            self.run(partition, Command::new(NO_KEY, creation("", id)), true);
        }
        self.settle();
    }

    /// Creates an instance of `a` for each JSON value of `user`, without running due work.
    fn create_for(
        &mut self,
        partition: PartitionId,
        users: impl IntoIterator<Item = impl std::fmt::Display>,
    ) {
        for user in users {
            let Payload::ProcessInstanceCreation(intent, mut record) = creation("", "a") else {
                unreachable!()
            };
            let mut variables = Vec::new();
            skep_feel::Value::from_json(&format!(r#"{{"user":{user}}}"#))
                .unwrap()
                .write_msgpack(&mut variables);
            record.variables = variables.into();
            self.run(
                partition,
                Command::new(NO_KEY, Payload::ProcessInstanceCreation(intent, record)),
                true,
            );
        }
    }

    fn prioritize(&mut self, job: Key, priority: i32) {
        let update = JobRecord { priority, changes_priority: true, ..Default::default() };
        self.request(job, Payload::Job(JobIntent::Update, update));
    }

    fn activate(
        &mut self,
        partition: PartitionId,
        caller: &Caller,
        batch: JobBatchRecord,
    ) -> Vec<Key> {
        let command = Command::new(NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, batch));
        match self.run(partition, Command { caller: caller.clone(), ..command }, true) {
            Some(Response::Jobs { jobs, truncated: false }) => {
                jobs.iter().map(|it| it.key).collect()
            }
            other => panic!("{other:?}"),
        }
    }

    /// Activates all jobs that any partition hands out now.
    fn take(&mut self) -> Vec<Key> {
        let mut jobs = Vec::new();
        for partition in self.partitions() {
            jobs.extend(self.activate(partition, &Caller::default(), activation(10_000)));
        }
        self.settle();
        jobs
    }

    #[track_caller]
    fn take_one(&mut self) -> Key {
        let jobs = self.take();
        assert_eq!(jobs.len(), 1, "{jobs:?}");
        jobs[0]
    }

    fn complete(&mut self, job: Key) {
        self.request(job, on_job(JobIntent::Complete));
    }

    /// The process ids of jobs, sorted and concatenated.
    fn hosts<'a>(&self, jobs: impl IntoIterator<Item = &'a Key>) -> String {
        let mut ids = Vec::from_iter(jobs.into_iter().map(|key| &*self.jobs[key].bpmn_process_id));
        ids.sort_unstable();
        ids.concat()
    }

    fn take_hosts(&mut self) -> String {
        let jobs = self.take();
        self.hosts(&jobs)
    }

    fn usage(&mut self, partition: PartitionId) -> JobLimitUsage {
        let query = JobLimitQuery { values_max: 9, ..Default::default() };
        let mut reading = Reading::new(StateQuery::JobLimits(query));
        loop {
            match self.engine(partition).read(&mut reading, 1).unwrap() {
                Some(StateResult::JobLimits(mut found)) => return found.limits.remove(0),
                other => assert!(other.is_none()),
            }
        }
    }

    /// The tables of job limits that have rows.
    fn tables(&self) -> BTreeSet<&'static str> {
        let rows = self.engines.values().flat_map(|(engine, _)| engine.dump());
        rows.filter(|row| matches!(row.0, 116..=122 | 127)).map(|row| table_name(row.0)).collect()
    }
}

#[test]
fn a_limit_of_one_serves_eight_partitions_in_turn_without_waiting_for_the_clock() {
    let mut cluster = Cluster::new(8);
    cluster.set(at_most(1));
    (1..=8).for_each(|partition| cluster.create(partition, "a", 3));
    let mut order = Vec::new();
    while !cluster.jobs.is_empty() {
        let job = cluster.take_one();
        assert!(cluster.announced.contains(&key::partition_of(job)), "its workers are not woken");
        assert!(cluster.take().is_empty());
        order.push(key::partition_of(job));
        cluster.announced.clear();
        cluster.complete(job);
    }
    assert_eq!(order, Vec::from_iter((1..=8).cycle().take(24)));
    assert_eq!(cluster.tables(), ["job_limits"].into());
}

#[test]
fn one_partition_admits_jobs_in_the_activation_and_by_priority() {
    let mut cluster = Cluster::new(1);
    cluster.set(at_most(1));
    cluster.create(1, "a", 2);
    cluster.create(1, "b", 2);
    let jobs = Vec::from_iter(cluster.jobs.keys().copied());
    cluster.prioritize(jobs[3], 1);
    for expected in [3, 0, 1, 2].map(|at| jobs[at]) {
        assert_eq!(cluster.activate(1, &Caller::default(), activation(9)), [expected]);
        // No due work runs before the next activation.
        cluster.send(expected, on_job(JobIntent::Complete));
    }
}

#[test]
fn jobs_that_were_active_before_count_and_a_lower_limit_revokes_permits() {
    let mut cluster = Cluster::new(3);
    (1..=3).for_each(|partition| cluster.create(partition, "a", 1));
    let earlier = cluster.take();
    cluster.create(2, "a", 9);
    cluster.set(at_most(8));
    cluster.set(at_most(2));
    for job in &earlier[..2] {
        assert!(cluster.take().is_empty());
        cluster.complete(*job);
    }
    cluster.take_one();
    cluster.set(at_most(5));
    assert_eq!(cluster.take().len(), 3);
}

#[test]
fn a_permit_returns_however_its_job_stops_being_active() {
    let failure = |retries, retry_back_off_ms| {
        Payload::Job(
            JobIntent::Fail,
            JobRecord { retries, retry_back_off_ms, ..Default::default() },
        )
    };
    let mut cluster = Cluster::new(3);
    cluster.set(at_most(1));
    (2..=3).for_each(|partition| cluster.create(partition, "a", 9));
    let ends =
        [on_job(JobIntent::ThrowError), on_job(JobIntent::Yield), on_job(JobIntent::Complete)];
    for end in [failure(1, 0), failure(1, 500), failure(0, 0)].into_iter().chain(ends) {
        let job = cluster.take_one();
        cluster.request(job, end);
    }
    let job = cluster.take_one();
    cluster.request(
        cluster.jobs[&job].process_instance_key,
        on_instance(ProcessInstanceIntent::Cancel),
    );

    let job = cluster.take_one();
    let longer = JobRecord { timeout_ms: 2 * TIMEOUT_MS, ..Default::default() };
    cluster.request(job, Payload::Job(JobIntent::UpdateTimeout, longer));
    cluster.advance(TIMEOUT_MS);
    assert!(cluster.take().is_empty());
    cluster.advance(TIMEOUT_MS);
    assert_ne!(cluster.take_one(), job, "it is the other partition's turn");
}

#[test]
fn a_suspended_instance_keeps_the_permit_only_of_an_active_job() {
    let mut cluster = Cluster::new(3);
    cluster.set(at_most(1));
    cluster.create(2, "a", 1);
    cluster.create(3, "b", 1);
    let instances = Vec::from_iter(cluster.jobs.values().map(|it| it.process_instance_key));
    cluster.request(instances[0], on_instance(ProcessInstanceIntent::Suspend));
    assert_eq!(cluster.take_hosts(), "b");
    cluster.request(instances[0], on_instance(ProcessInstanceIntent::Resume));
    cluster.request(instances[1], on_instance(ProcessInstanceIntent::Suspend));
    assert_eq!(cluster.take_hosts(), "");
    cluster.advance(TIMEOUT_MS);
    assert_eq!(cluster.take_hosts(), "a");
}

#[test]
fn a_blocked_value_neither_blocks_another_nor_is_read() {
    let rows_read = |backlog: usize| {
        let mut cluster = Cluster::new(1);
        cluster.set(per_host(1));
        cluster.create(1, "a", backlog);
        let blocking = cluster.take_one();
        let before = cluster.engine(1).rows_read();
        cluster.create(1, "b", 2);
        assert_eq!(cluster.take_hosts(), "b");
        cluster.complete(blocking);
        assert_eq!(cluster.take_hosts(), "a");
        cluster.engine(1).rows_read() - before
    };
    assert_eq!(rows_read(2_000), rows_read(20));
}

#[test]
fn a_rate_holds_in_every_window_and_idle_time_earns_no_burst() {
    let mut cluster = Cluster::new(4);
    let rate = JobLimitRecord { rate_count: 3, rate_period_ms: 1_000, ..at_most(0) };
    cluster.set(rate.clone());
    (1..=4).for_each(|partition| cluster.create(partition, "a", 3));
    cluster.advance(5_000);
    for _ in 0..4 {
        assert_eq!(cluster.take().len(), 3);
        assert!(cluster.usage(1).values[""].is_rate_exhausted);
        // Neither a repeated request nor a pause refills the window.
        cluster.set(rate.clone());
        cluster.limit(JobLimitIntent::Pause, at_most(0));
        cluster.limit(JobLimitIntent::Resume, at_most(0));
        cluster.advance(999);
        assert!(cluster.take().is_empty());
        cluster.advance(1);
    }
    for job in cluster.active.clone() {
        cluster.complete(job);
    }
    assert_eq!(cluster.tables(), ["job_limits"].into());
}

#[test]
fn activations_count_although_a_change_overtakes_their_report() {
    let mut cluster = Cluster::new(2);
    cluster.set(JobLimitRecord { rate_count: 2, rate_period_ms: 1_000, ..at_most(0) });
    cluster.create(2, "a", 4);
    assert_eq!(cluster.activate(2, &Caller::default(), activation(9)).len(), 2);
    cluster.run_due(2);
    assert!(!cluster.network.is_empty(), "the report is in flight");
    cluster.limit(JobLimitIntent::Pause, at_most(0));
    cluster.limit(JobLimitIntent::Resume, at_most(0));
    assert!(cluster.take().is_empty());
    cluster.advance(1_000);
    assert_eq!(cluster.take().len(), 2);
}

#[test]
fn a_backlog_is_reindexed_in_slices_for_a_limit_another_header_and_a_deletion() {
    let (mut cluster, count) = (Cluster::new(1), JOB_PERMIT_SLICE + 50);
    cluster.create(1, "a", count);
    cluster.take();
    cluster.create(1, "a", count);
    cluster.create(1, "b", 2);
    let max_active = u32::try_from(count).unwrap() + 1;
    cluster.send(NO_KEY, Payload::JobLimit(JobLimitIntent::Update, at_most(max_active)));
    assert!(!cluster.usage(1).is_enforced);
    assert!(cluster.take().is_empty(), "the queue has jobs without a permit");
    assert_eq!(cluster.take_hosts(), "a");

    cluster.set(per_host(1));
    assert_eq!(cluster.take_hosts(), "b");
    let usage = cluster.usage(1);
    let counts = usage.values.iter().map(|(host, it)| (host.as_str(), it.active, it.waiting));
    assert_eq!(Vec::from_iter(counts), [("a", count as u64 + 1, count as u64 - 1), ("b", 1, 1)]);

    cluster.announced.clear();
    cluster.limit(JobLimitIntent::Delete, at_most(0));
    assert!(cluster.announced.contains(&1));
    assert_eq!(cluster.take().len(), count);
    for job in cluster.active.clone() {
        cluster.complete(job);
    }
    assert_eq!(cluster.tables(), BTreeSet::new());
}

#[test]
fn an_activation_that_overtakes_the_reindexing_gets_the_jobs_within_the_limit() {
    let mut cluster = Cluster::new(1);
    cluster.create(1, "a", 100);
    cluster.send(NO_KEY, Payload::JobLimit(JobLimitIntent::Update, at_most(2)));
    assert!(!cluster.usage(1).is_enforced);
    assert_eq!(cluster.take_hosts(), "aa");
    assert_eq!(cluster.take_hosts(), "");
}

#[test]
fn a_pause_stops_one_tenant_and_leaves_its_limit() {
    let mut cluster = Cluster::new(2);
    cluster.request(NO_KEY, deployment("red", "r"));
    cluster.request(NO_KEY, creation("red", "r"));
    cluster.create(2, "a", 3);
    cluster.limit(JobLimitIntent::Pause, at_most(0));
    cluster.set(at_most(2));
    assert_eq!((cluster.take().len(), cluster.usage(2).total.waiting), (0, 3));
    let red = JobBatchRecord { tenant_ids: vec!["red".into()], ..activation(9) };
    assert_eq!(cluster.activate(1, &Caller::default(), red).len(), 1);
    cluster.limit(JobLimitIntent::Resume, at_most(0));
    assert_eq!(cluster.take_hosts(), "aa");
}

#[test]
fn a_process_without_workers_does_not_keep_the_permits() {
    let mut cluster = Cluster::new(3);
    cluster.set(at_most(1));
    cluster.create(2, "a", 5);
    cluster.create(3, "b", 1);
    cluster.create(2, "b", 2);
    let permissions =
        [(permission!(ProcessDefinition: UpdateProcessInstance), Ids::from_iter(["b"]))];
    let rights = Rights { tenants: Ids::All, permissions: permissions.into(), ..Rights::default() };
    let worker = Caller::named("b").with_rights(Some(Arc::new(rights)));
    assert!(cluster.activate(2, &worker, activation(9)).is_empty());
    cluster.advance(JOB_PERMIT_UNUSED_MS);
    assert!(cluster.activate(2, &worker, activation(9)).is_empty());
    cluster.settle();
    for partition in [3, 2, 2] {
        let jobs = cluster.activate(partition, &worker, activation(9));
        assert_eq!(cluster.hosts(&jobs), "b");
        cluster.complete(jobs[0]);
    }
    assert_eq!(cluster.take_hosts(), "a");
}

#[test]
fn an_unreachable_partition_gets_no_permit_until_it_is_back() {
    let mut cluster = Cluster::new(3);
    cluster.set(at_most(1));
    cluster.create(3, "a", 2);
    cluster.create(2, "b", 1);
    cluster.engine(1).set_reachable(2, false);
    for _ in 0..2 {
        let job = cluster.take_one();
        assert_eq!(cluster.hosts(&[job]), "a");
        cluster.complete(job);
    }
    cluster.engine(1).set_reachable(2, true);
    cluster.advance(1_000);
    assert_eq!(cluster.take_hosts(), "b");
}

#[test]
fn new_partitions_share_the_limit() {
    let mut cluster = Cluster::new(1);
    cluster.set(at_most(1));
    cluster.create(1, "a", 1);
    let job = cluster.take_one();
    cluster.start(2, Vec::new());
    let scale = ScaleRecord { desired_partition_count: 2, ..Default::default() };
    cluster.request(NO_KEY, Payload::Scale(ScaleIntent::ScaleUp, scale));
    cluster.create(2, "b", 2);
    assert_eq!(cluster.take_hosts(), "");
    cluster.complete(job);
    assert_eq!(cluster.take_hosts(), "b");
}

#[test]
fn a_pause_that_partition_1_has_lost_is_lifted_everywhere() {
    let mut cluster = Cluster::new(2);
    cluster.create(2, "a", 2);
    let log = cluster.engines[&1].1.clone();
    cluster.limit(JobLimitIntent::Pause, at_most(0));
    // What a forced reconfiguration does.
    cluster.start(1, log);
    cluster.engine(1).set_key_floor(1_000);
    let record = ScaleRecord { desired_partition_count: 2, ..Default::default() };
    let resynchronize = Command::new(NO_KEY, Payload::Scale(ScaleIntent::Bootstrap, record));
    cluster.run(1, resynchronize, false);
    (0..3).for_each(|_| cluster.advance(1_000));
    assert_eq!((cluster.take_hosts(), cluster.tables()), ("aa".to_owned(), BTreeSet::new()));
}

#[test]
fn a_limit_needs_feature_level_3() {
    let mut cluster = Cluster::new(1);
    cluster.engine(1).set_feature_level(FeatureLevel::V2);
    let response = cluster.send(NO_KEY, Payload::JobLimit(JobLimitIntent::Update, at_most(1)));
    assert!(matches!(response, Some(Response::Rejected { .. })), "{response:?}");
}

#[test]
fn an_urgent_job_takes_the_permit_of_the_last_one_that_no_worker_has_taken() {
    for (level, expected) in [(FeatureLevel::V3, [0, 1, 2]), (FeatureLevel::V4, [4, 3, 0])] {
        let mut cluster = Cluster::new(2);
        cluster.engine(2).set_feature_level(level);
        cluster.set(JobLimitRecord { rate_count: 3, rate_period_ms: 3_600_000, ..at_most(0) });
        cluster.create(2, "a", 5);
        let jobs = Vec::from_iter(cluster.jobs.keys().copied());
        cluster.prioritize(jobs[3], 50);
        cluster.prioritize(jobs[4], 99);
        let mut taken = cluster.activate(2, &Caller::default(), activation(1));
        taken.extend(cluster.take());
        assert_eq!(taken, expected.map(|at| jobs[at]));
        assert!(cluster.take().is_empty());
        cluster.restart(2);
    }
}

#[test]
fn each_value_of_an_expression_has_the_limit_on_all_partitions() {
    let mut cluster = Cluster::new(3);
    cluster.create_for(2, [r#""early""#]);
    let early = cluster.take_one();
    cluster.create_for(3, [r#""early""#]);
    cluster.set(per_user(1));
    for partition in 1..=3 {
        cluster.create_for(partition, ["7", r#""7""#, r#""=user""#, "true"]);
    }
    cluster.settle();
    assert_eq!(cluster.take().len(), 3);
    assert!(cluster.take().is_empty());
    assert_eq!(
        Vec::from_iter(cluster.usage(3).values.into_keys()),
        [r#""=user""#, "7", "early", "true"]
    );
    cluster.complete(early);
    assert_eq!(key::partition_of(cluster.take_one()), 3);
    (1..=3).for_each(|partition| cluster.restart(partition));
    while !cluster.jobs.is_empty() {
        cluster.active.clone().into_iter().for_each(|job| cluster.complete(job));
        assert!(cluster.take().len() <= 3);
    }
    assert_eq!(cluster.tables(), ["job_limits"].into());
}

#[test]
fn a_job_whose_expression_has_no_value_gets_an_incident() {
    let mut cluster = Cluster::new(1);
    cluster.set(per_user(1));
    cluster.create_for(1, ["null", "1"]);
    cluster.take_one();
    let incident = cluster.engines[&1].1.iter().find_map(|record| match &record.payload {
        Payload::Incident(_, it) => Some((record.key, it.error_message.clone())),
        _ => None,
    });
    let (key, message) = incident.unwrap();
    assert!(
        message.contains("the header 'user'") && message.contains("'user' is NULL"),
        "{message}"
    );
    let variables = [&[0x81, 0xa4][..], b"user", &[2]].concat().into();
    cluster.request(
        key,
        Payload::Incident(
            IncidentIntent::Resolve,
            IncidentRecord { variables, ..Default::default() },
        ),
    );
    cluster.take_one();
}

#[test]
fn jobs_beyond_the_most_values_wait_until_others_have_ended() {
    let (mut cluster, most) = (Cluster::new(1), JOB_POOLS_MAX as usize);
    cluster.set(per_user(1));
    cluster.create_for(1, 0..most + 2 * JOB_PERMIT_SLICE);
    cluster.settle();
    let take_all = |cluster: &mut Cluster| {
        let batch = JobBatchRecord { response_bytes_max: 1 << 30, ..activation(20_000) };
        cluster.activate(1, &Caller::default(), batch)
    };
    let first = take_all(&mut cluster);
    assert_eq!(first.len(), most);
    cluster.settle();
    assert_eq!(cluster.usage(1).total.waiting, 2 * JOB_PERMIT_SLICE as u64);
    // A change fits into one command.
    cluster.set(per_user(2));
    assert!(take_all(&mut cluster).is_empty());
    for job in first {
        cluster.send(job, on_job(JobIntent::Complete));
    }
    cluster.settle();
    assert_eq!(take_all(&mut cluster).len(), 2 * JOB_PERMIT_SLICE);
}

/// One random step of clients, the network, the clock or a partition.
fn disturb(cluster: &mut Cluster, chance: &mut Chance) {
    let partition = chance.pick(&cluster.partitions());
    let job = chance.pick_any(cluster.active.iter().copied());
    match (chance.below(20), job) {
        (0, _) => {
            let command = Command::new(NO_KEY, creation("", chance.pick(&["a", "b"])));
            cluster.run(partition, command, true);
        }
        (1..4, _) => {
            let batch = JobBatchRecord { timeout_ms: 700, ..activation(2) };
            cluster.activate(partition, &Caller::default(), batch);
        }
        (4, Some(job)) => {
            cluster.send(job, on_job(chance.pick(&[JobIntent::Complete, JobIntent::Yield])));
        }
        (5, _) if chance.percent(20) => cluster.restart(partition),
        (6, _) => cluster.now_ms += 60,
        (7..11, _) => {
            cluster.run_due(partition);
        }
        (11.., _) if !cluster.network.is_empty() => {
            let at = chance.below(cluster.network.len());
            let (receiver, command) = cluster.network.remove(at).unwrap();
            for _ in 0..chance.pick(&[0, 1, 1, 1, 1, 2]) {
                cluster.run(receiver, command.clone(), false);
            }
        }
        _ => {}
    }
}

#[test]
fn the_limit_holds_and_no_permit_is_lost_on_a_bad_network_with_restarts() {
    for seed in 0..12 {
        let (mut cluster, mut chance) = (Cluster::new(4), Chance::new(seed));
        cluster.set(per_host(2));
        for step in 0..1_000 {
            disturb(&mut cluster, &mut chance);
            let hosts = cluster.hosts(&cluster.active);
            assert!(
                !hosts.contains("aaa") && !hosts.contains("bbb"),
                "{hosts}: {seed}, step {step}"
            );
            if step % 250 == 249 {
                let intent = chance.pick(&[JobLimitIntent::Pause, JobLimitIntent::Resume]);
                cluster.send(NO_KEY, Payload::JobLimit(intent, at_most(0)));
            }
        }
        cluster.limit(JobLimitIntent::Resume, at_most(0));
        (0..5).for_each(|_| cluster.advance(1_000));
        while !cluster.jobs.is_empty() {
            let waiting = cluster.hosts(cluster.jobs.keys());
            let expected = ["a", "b"].map(|id| id.repeat(waiting.matches(id).count().min(2)));
            let jobs = cluster.take();
            assert_eq!(cluster.hosts(&jobs), expected.concat(), "seed {seed}");
            jobs.into_iter().for_each(|job| cluster.complete(job));
        }
        assert_eq!(cluster.tables(), ["job_limits"].into(), "seed {seed}");
    }
}
