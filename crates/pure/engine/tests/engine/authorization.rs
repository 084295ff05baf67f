//! Rights in the engine: which jobs an activation gets, and what never carries or accepts rights.
//! The gateway's tests cover the rule of each command.

use std::sync::Arc;

use skep_engine::limits::JOBS_INDEXED_MAX;
use skep_engine::state::NoBacking;
use skep_engine::{ActivatedJob, Effect, Engine, Outcome, RequestId, Response, Settings};
use skep_protocol::access::{Ids, Rights};
use skep_protocol::*;

struct Partition(Engine);

fn caller(rights: Rights) -> Caller {
    Caller::named("ada").with_rights(Some(Arc::new(rights)))
}

fn worker(tenants: &[&str], processes: Ids) -> Caller {
    let permissions = [(permission!(ProcessDefinition: UpdateProcessInstance), processes)].into();
    caller(Rights { tenants: tenants.iter().copied().collect(), permissions, ..Rights::default() })
}

fn response(outcome: Outcome) -> Response {
    let response =
        |effect| if let Effect::Respond { response, .. } = effect { Some(response) } else { None };
    outcome.effects.into_iter().find_map(response).unwrap()
}

impl Partition {
    fn new(partitions: u32) -> Self {
        Self(Engine::new(Settings { partition_id: 1, partitions }, Arc::new(NoBacking)).unwrap())
    }

    fn run(&mut self, caller: &Caller, key: Key, payload: Payload) -> Outcome {
        let command = Command { caller: caller.clone(), ..Command::new(key, payload) };
        let mut outcome = Outcome::default();
        self.0.process(command, Some(RequestId(1)), 1_000, &mut outcome);
        outcome
    }

    /// Deploys a process with one job of the type `work`, and starts instances. Returns the definition's key.
    fn start(&mut self, tenant_id: &str, id: &str, instances: usize) -> Key {
        let model = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
                xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="{id}" isExecutable="true">
                <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="task"/>
                <serviceTask id="task"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements>
                </serviceTask></process></definitions>"#
        );
        let resources = vec![ResourceRecord { name: "p.bpmn".into(), content: model.into() }];
        let record =
            DeploymentRecord { resources, tenant_id: tenant_id.into(), ..Default::default() };
        let outcome = self.run(
            &Caller::default(),
            NO_KEY,
            Payload::Deployment(DeploymentIntent::Create, record),
        );
        let process_definition_key = outcome
            .records
            .iter()
            .find(|it| matches!(it.payload, Payload::Process(..)))
            .unwrap()
            .key;
        self.create(tenant_id, process_definition_key, instances);
        process_definition_key
    }

    fn create(&mut self, tenant_id: &str, process_definition_key: Key, instances: usize) {
        let record = ProcessInstanceCreationRecord {
            process_definition_key,
            tenant_id: tenant_id.into(),
            ..Default::default()
        };
        let payload =
            Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, record);
        for _ in 0..instances {
            self.accept(NO_KEY, payload.clone());
        }
    }

    fn accept(&mut self, key: Key, payload: Payload) {
        let response = response(self.run(&Caller::default(), key, payload));
        assert!(matches!(response, Response::Accepted { .. }), "{response:?}");
    }

    fn request(&mut self, caller: &Caller, tenants: &[&str], jobs_max: u32) -> Response {
        let tenant_ids = tenants.iter().map(|id| (*id).to_owned()).collect();
        let record = JobBatchRecord {
            job_type: "work".into(),
            timeout_ms: 1_000,
            jobs_max,
            tenant_ids,
            ..Default::default()
        };
        response(self.run(caller, NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, record)))
    }

    fn activate(
        &mut self,
        caller: &Caller,
        tenants: &[&str],
        jobs_max: u32,
    ) -> (Vec<ActivatedJob>, bool) {
        match self.request(caller, tenants, jobs_max) {
            Response::Jobs { jobs, truncated } => (jobs, truncated),
            other => panic!("{other:?}"),
        }
    }

    /// The process ids of the activated jobs, concatenated. The result must be complete.
    fn processes(&mut self, caller: &Caller, tenants: &[&str], jobs_max: u32) -> String {
        let (jobs, truncated) = self.activate(caller, tenants, jobs_max);
        assert!(!truncated);
        jobs.iter().map(|it| it.job.bpmn_process_id.as_str()).collect()
    }
}

#[test]
fn a_worker_gets_only_jobs_of_the_tenants_that_it_names() {
    let mut partition = Partition::new(1);
    partition.start("blue", "b", JOBS_INDEXED_MAX + 1);
    partition.start("red", "r", 2);
    partition.start("", "d", 2);
    let red = worker(&["red"], Ids::from_iter(["r", "d", "b"]));
    assert_eq!(partition.processes(&red, &[], 9), "", "it is no member of the default tenant");
    assert!(matches!(
        partition.request(&red, &["red", "blue"], 9),
        Response::Rejected { rejection: Rejection { kind: RejectionType::Forbidden, .. }, .. }
    ));
    assert_eq!(
        partition.processes(&red, &["red", "red"], 9),
        "rr",
        "the backlog of blue is not read"
    );
    assert_eq!(partition.processes(&Caller::default(), &[], 9), "dd");
}

#[test]
fn tenants_are_served_in_turn() {
    let mut partition = Partition::new(1);
    partition.start("", "d", 200);
    partition.start("red", "r", 200);
    partition.start("blue", "b", 1);
    let tenants = [DEFAULT_TENANT, "red", "blue", "idle"];
    let all = worker(&tenants, Ids::All);
    let batch = partition.processes(&all, &tenants, 21);
    assert_eq!(['d', 'r', 'b'].map(|it| batch.matches(it).count()), [10, 10, 1]);
    let singles: String = (0..100).map(|_| partition.processes(&all, &tenants, 1)).collect();
    assert!((35..=65).contains(&singles.matches('r').count()), "{singles}");
}

#[test]
fn a_backlog_of_forbidden_jobs_is_read_once_and_in_slices() {
    for (tenant_id, name) in [("", DEFAULT_TENANT), ("red", "red")] {
        let mut partition = Partition::new(1);
        let mine = partition.start(tenant_id, "m", 1);
        partition.start(tenant_id, "x", 2 * JOBS_INDEXED_MAX);
        partition.create(tenant_id, mine, 1);
        let ada = worker(&[name], Ids::from_iter(["m"]));
        let slices = [0; 3].map(|_| partition.activate(&ada, &[name], 9));
        assert_eq!(
            slices.each_ref().map(|(jobs, more)| (jobs.len(), *more)),
            [(1, true), (0, true), (1, false)]
        );

        // Neither a retry in front of the backlog nor a new job behind it needs another pass.
        let retried = slices[0].0[0].key;
        partition.accept(
            retried,
            Payload::Job(JobIntent::Fail, JobRecord { retries: 1, ..Default::default() }),
        );
        partition.create(tenant_id, mine, 1);
        assert_eq!(partition.processes(&ada, &[name], 9), "mm");
        assert_eq!(partition.processes(&ada, &[name], 9), "");
    }
}

#[test]
fn the_index_by_process_follows_priorities_and_migrations() {
    for (tenant_id, name) in [("", DEFAULT_TENANT), ("red", "red")] {
        let mut partition = Partition::new(1);
        let target = partition.start(tenant_id, "x", 0);
        partition.start(tenant_id, "m", 4);
        let (ada, ben) =
            (worker(&[name], Ids::from_iter(["m"])), worker(&[name], Ids::from_iter(["x"])));
        let jobs = partition.activate(&ada, &[name], 9).0;
        for job in &jobs {
            partition.accept(job.key, Payload::Job(JobIntent::Yield, JobRecord::default()));
        }
        for (job, priority) in [(&jobs[0], -1), (&jobs[3], 1)] {
            let record = JobRecord { priority, changes_priority: true, ..Default::default() };
            partition.accept(job.key, Payload::Job(JobIntent::Update, record));
        }
        let mapping = MappingInstruction {
            source_element_id: "task".into(),
            target_element_id: "task".into(),
        };
        let plan = ProcessInstanceMigrationRecord {
            target_process_definition_key: target,
            mapping_instructions: vec![mapping],
            ..Default::default()
        };
        let migrate =
            Payload::ProcessInstanceMigration(ProcessInstanceMigrationIntent::Migrate, plan);
        partition.accept(jobs[1].job.process_instance_key, migrate);
        let keys: Vec<Key> =
            partition.activate(&ada, &[name], 9).0.iter().map(|it| it.key).collect();
        assert_eq!(keys, [3, 2, 0].map(|at| jobs[at].key));
        assert_eq!(partition.processes(&ben, &[name], 9), "x");
    }
}

#[test]
fn internal_commands_are_denied_whatever_the_rights() {
    let (mut partition, admin) = (Partition::new(2), caller(Rights::unrestricted()));
    let signal = SignalRecord { signal_name: "go".into(), ..Default::default() };
    for (key, payload) in [
        (1, Payload::Job(JobIntent::Yield, JobRecord::default())),
        (1, Payload::Timer(TimerIntent::Trigger, TimerRecord::default())),
        (NO_KEY, Payload::Purge(PurgeIntent::Purge, PurgeRecord::default())),
        (NO_KEY, Payload::Deployment(DeploymentIntent::Distribute, DeploymentRecord::default())),
        (key::compose(2, 1), Payload::Signal(SignalIntent::Broadcast, signal)),
        (
            key::compose(2, 1),
            Payload::ResourceDeletion(ResourceDeletionIntent::Delete, Default::default()),
        ),
    ] {
        let outcome = partition.run(&admin, key, payload);
        let kinds: Vec<_> =
            outcome.records.iter().map(|it| it.rejection.as_ref().map(|it| it.kind)).collect();
        // The command, its rejection, and its entry in the audit log.
        assert_eq!(kinds, [None, Some(RejectionType::Forbidden), None]);
    }
}

#[test]
fn rights_reach_neither_the_log_nor_another_partition() {
    let signal = SignalRecord { signal_name: "go".into(), ..Default::default() };
    let admin = caller(Rights::unrestricted());
    let outcome =
        Partition::new(2).run(&admin, NO_KEY, Payload::Signal(SignalIntent::Broadcast, signal));
    assert!(outcome.records.iter().all(|it| it.caller == Caller::named("ada")));
    let sent = outcome.effects.iter().filter_map(|effect| match effect {
        Effect::Send { command, .. } => Some(command.caller.rights()),
        _ => None,
    });
    assert_eq!(sent.collect::<Vec<_>>(), [None]);
}
