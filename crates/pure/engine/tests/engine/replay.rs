//! What the engine does with committed records that do not fit the state, or cannot be read when their turn comes.

use std::sync::Arc;

use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, Settings};
use skep_protocol::*;

const MODEL: &str = include_str!("../../../../../models/bench/one_task.bpmn");

fn engine() -> Engine {
    Engine::new(Settings { partition_id: 1, partitions: 1 }, Arc::new(NoBacking)).unwrap()
}

/// The log of an instance that waits for its job.
fn log() -> Vec<Record> {
    run(b"").1
}

/// An engine with an instance that has these variables and waits for its job, and its log.
fn run(variables: &'static [u8]) -> (Engine, Vec<Record>) {
    let resource = ResourceRecord { name: "one_task.bpmn".into(), content: MODEL.into() };
    let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
    let creation = ProcessInstanceCreationRecord {
        bpmn_process_id: "bench_one_task".into(),
        version: -1,
        variables: variables.into(),
        ..Default::default()
    };
    let mut engine = engine();
    let mut log = Vec::new();
    for payload in [
        Payload::Deployment(DeploymentIntent::Create, deployment),
        Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, creation),
    ] {
        let mut outcome = Outcome::default();
        engine.process(Command::new(NO_KEY, payload), None, 1000, &mut outcome);
        log.extend(outcome.records);
    }
    (engine, log)
}

fn find(log: &[Record], wanted: impl Fn(&Payload) -> bool) -> Record {
    log.iter().rfind(|record| wanted(&record.payload)).unwrap().clone()
}

/// Every belief of an applier that a damaged log breaks names the record, and leaves the state that was there.
#[test]
fn a_record_that_does_not_fit_is_named_and_nothing_is_changed() {
    let log = log();
    let job = find(&log, |it| matches!(it, Payload::Job(JobIntent::Created, _)));
    let Payload::Job(_, value) = job.payload.clone() else { unreachable!() };
    let job_event = |key, intent| (key, Payload::Job(intent, value.clone()));
    let activated = ProcessInstanceIntent::ElementActivated;
    let task =
        find(&log, |it| matches!(it, Payload::ProcessInstance(intent, _) if *intent == activated));
    let Payload::ProcessInstance(_, instance) = task.payload.clone() else { unreachable!() };
    let task_event = |intent| (task.key, Payload::ProcessInstance(intent, instance.clone()));
    let timer = TimerRecord { element_instance_key: task.key, ..Default::default() };
    let wrong = [
        (job_event(job.key, JobIntent::Created), "JOB CREATED", "already has a row"),
        (job_event(77, JobIntent::Completed), "JOB COMPLETED", "the table jobs has no row"),
        (
            task_event(activated),
            "PROCESS_INSTANCE ELEMENT_ACTIVATED",
            "cannot transition to Activated",
        ),
        (
            task_event(ProcessInstanceIntent::ElementCompleted),
            "PROCESS_INSTANCE ELEMENT_COMPLETED",
            "ends in state 1",
        ),
        ((78, Payload::Timer(TimerIntent::Canceled, timer)), "TIMER CANCELED", "the table timers"),
    ];
    for ((key, payload), kind, reason) in wrong {
        let mut engine = engine();
        engine.replay(&log).unwrap();
        let (before, last) = (engine.dump(), engine.last_position());
        // One that fits comes first, and is taken back with it.
        let retries = JobRecord { retries: 9, ..value.clone() };
        let fits = Payload::Job(JobIntent::RetriesUpdated, retries);
        let fits = Record { position: last + 1, payload: fits, ..job.clone() };
        let record = Record { position: last + 2, key, payload, ..job.clone() };
        let error = engine.replay(&[fits, record]).unwrap_err().to_string();
        let named =
            format!("record {} ({kind} of key {key}) is inconsistent with the state: ", last + 2);
        assert!(error.starts_with(&named) && error.contains(reason), "{error}");
        assert_eq!(engine.dump(), before);
        assert_eq!(engine.last_position(), last);
    }
}

#[test]
fn variables_are_replayed_alike_together_and_one_by_one() {
    let documents: [(&'static [u8], &str); 3] = [
        (b"\x83\xa1a\x01\xa1b\x02\xa1c\x03", "a CREATED, b CREATED, c CREATED"),
        (b"\x83\xa1c\x01\xa1a\x02\xa1b\x03", "c CREATED, a CREATED, b CREATED"),
        (b"\x84\xa1b\x01\xa1a\x02\xa1b\x03\xa1a\x02", "b CREATED, a CREATED, b UPDATED"),
    ];
    for (document, expected) in documents {
        let (leader, log) = run(document);
        let events = log.iter().filter_map(|record| match &record.payload {
            Payload::Variable(_, it) => {
                Some(format!("{} {}", it.name, record.payload.intent_name()))
            }
            _ => None,
        });
        assert_eq!(Vec::from_iter(events).join(", "), expected);
        for size in 1..=log.len() {
            let mut follower = engine();
            for records in log.chunks(size) {
                follower.replay(records).unwrap();
            }
            assert_eq!(follower.dump(), leader.dump(), "{expected} in chunks of {size}");
        }
        // A failed replay takes back the variables before its gap.
        let last = log.iter().rposition(|it| matches!(it.payload, Payload::Variable(..))).unwrap();
        let mut follower = engine();
        assert!(follower.replay(log[..last].iter().chain(&log[last + 1..])).is_err());
        assert_eq!(follower.dump(), engine().dump());
    }
}

#[test]
fn a_gap_in_the_log_is_named() {
    let log = log();
    let mut engine = engine();
    engine.replay(&log[..3]).unwrap();
    let error = engine.replay(&log[4..]).unwrap_err().to_string();
    assert!(error.starts_with("the log continues at position 5, but the state is at 3"), "{error}");
}

/// Work that was put off and cannot be read stops its instance with an incident, once, and nothing else.
#[test]
fn a_step_that_cannot_be_read_becomes_an_incident() {
    let mut log = log();
    let created = find(&log, |it| {
        matches!(it, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivated, _))
    });
    let Payload::ProcessInstance(_, instance) = &created.payload else { unreachable!() };
    let process_instance_key = instance.process_instance_key;
    let batch = ProcessInstanceBatchRecord {
        process_instance_key,
        steps: vec!["no step".into()],
        ..ProcessInstanceBatchRecord::default()
    };
    let payload = Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Enqueued, batch);
    let position = log.last().unwrap().position + 1;
    log.push(Record { position, key: created.key + 100, payload, ..created });
    let mut engine = engine();
    engine.replay(&log).unwrap();
    let mut outcome = Outcome::default();
    for command in engine.due(1000, &mut Vec::new()) {
        engine.process(command, None, 1000, &mut outcome);
    }
    let incident = find(&outcome.records, |it| matches!(it, Payload::Incident(..)));
    let Payload::Incident(IncidentIntent::Created, incident) = incident.payload else { panic!() };
    assert_eq!(incident.process_instance_key, process_instance_key);
    let reason = &incident.error_message;
    assert!(reason.contains("a step of batch") && reason.contains("cannot be read"), "{reason}");
    assert_eq!(engine.due(1000, &mut Vec::new()), [], "it does not come due again");
}
