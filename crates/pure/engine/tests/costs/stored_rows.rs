//! Cost follows the work: ten times the commands on ten times the state read about ten times the stored rows.

use crate::partition::Partition;
use skep_engine::limits::{MODIFICATION_ACTIVATIONS_MAX, OPERATION_REFERENCE_WINDOW_MS};
use skep_protocol::*;

fn assert_linear(model: &[&str], fill: fn(&mut Partition, u64), work: fn(&mut Partition, u64)) {
    let [small, large] = [100, 1_000].map(|size| {
        let mut partition = Partition::of(model);
        fill(&mut partition, size);
        partition.restart();
        work(&mut partition, size);
        partition.rows_read()
    });
    assert!(small > 0 && large <= 15 * small, "{small} and {large} rows");
}

fn creation(operation_reference: u64) -> Command {
    let value = ProcessInstanceCreationRecord {
        bpmn_process_id: "p".into(),
        version: -1,
        ..Default::default()
    };
    let payload = Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, value);
    Command { operation_reference, ..Command::new(NO_KEY, payload) }
}

fn create(partition: &mut Partition, count: u64) {
    (0..count).for_each(|_| partition.send(creation(0)));
}

fn publish(partition: &mut Partition, count: u64) {
    let value = MessageRecord {
        name: "go".into(),
        correlation_key: "k".into(),
        time_to_live_ms: 60_000,
        ..Default::default()
    };
    let command = Command::new(NO_KEY, Payload::Message(MessageIntent::Publish, value));
    (0..count).for_each(|_| partition.send(command.clone()));
}

fn signal(key: Key, bytes: u32) -> Command {
    let head = [&[0x81, 0xa1, b'v', 0xdb][..], &bytes.to_be_bytes()].concat();
    let variables = [head, vec![b'x'; bytes as usize]].concat().into();
    let value = SignalRecord { signal_name: "p".into(), variables, ..Default::default() };
    Command::new(key, Payload::Signal(SignalIntent::Broadcast, value))
}

fn modification(partition: &Partition, element_id: &str, count: u64) -> Command {
    let instruction = ActivateInstruction { element_id: element_id.into(), ..Default::default() };
    let activate_instructions = (0..count).map(|_| instruction.clone()).collect();
    let value = ProcessInstanceModificationRecord { activate_instructions, ..Default::default() };
    let intent = ProcessInstanceModificationIntent::Modify;
    Command::new(partition.activations("p")[0], Payload::ProcessInstanceModification(intent, value))
}

#[test]
fn operation_references_that_expire() {
    assert_linear(
        &["start -> end"],
        |it, size| (1..=size).for_each(|n| it.send(creation(n))),
        |it, size| {
            it.now_ms += 2 * OPERATION_REFERENCE_WINDOW_MS;
            (1..=size).for_each(|n| it.send(creation(size + n)));
        },
    );
}

#[test]
fn jobs_with_a_priority() {
    assert_linear(&["start -> service work priority=5"], create, |it, size| {
        let value = JobBatchRecord {
            job_type: "work".into(),
            worker: "w".into(),
            jobs_max: 1,
            timeout_ms: 60_000,
            ..Default::default()
        };
        let command = Command::new(NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, value));
        (0..size).for_each(|_| it.send(command.clone()));
    });
}

const CATCH: &[&str] = &[r#"start -> catch wait message=go key("k") -> end done"#];

#[test]
fn subscriptions_with_one_correlation_key() {
    assert_linear(CATCH, create, |it, size| {
        publish(it, size / 2);
        create(it, 1);
        publish(it, size / 2 + 1);
        assert_eq!(it.activations("done"), it.activations("p"));
    });
}

#[test]
fn buffered_messages_with_one_correlation_key() {
    assert_linear(CATCH, publish, |it, size| {
        create(it, size + 1);
        assert_eq!(it.activations("done").len() as u64, size);
    });
}

#[test]
fn calls_of_an_old_version_tag() {
    fn deploy(partition: &mut Partition, count: u64) {
        for n in 0..count {
            partition.deploy("child", &format!("tag=v{n}"), &[&format!("start -> end of_v{n}")]);
        }
    }
    assert_linear(
        &["start -> call c process=child binding=versionTag tag=v0"],
        deploy,
        |it, size| {
            create(it, size);
            it.deploy("child", "tag=v0", &["start -> end retagged"]);
            create(it, 1);
            assert_eq!(it.activations("of_v0").len() as u64, size);
            assert_eq!(it.activations("retagged").len(), 1);
        },
    );
}

#[test]
fn activations_in_a_scope_with_many_children() {
    let model = ["start -> service outer -> sub scope", "in scope: start begin -> service inner"];
    let fill = |it: &mut Partition, size| {
        create(it, 1);
        it.send(modification(it, "outer", size));
    };
    assert_linear(&model, fill, |it, size| {
        it.send(modification(it, "outer", size));
        it.send(modification(it, "inner", size));
        assert_eq!(
            (it.activations("scope").len(), it.activations("inner").len() as u64),
            (1, size)
        );
        let too_many = modification(it, "outer", MODIFICATION_ACTIVATIONS_MAX as u64 + 1);
        assert!(it.try_send(too_many).unwrap().contains("more than 32767 elements"));
    });
}

#[test]
fn a_distributed_signal_of_any_size_reaches_every_subscriber() {
    for (bytes, subscribers) in [(40_000_u32, 600), (500_000, 40), (4_000_000, 5)] {
        let mut partition = Partition::of(&["start -> catch wait signal=p -> end done"]);
        create(&mut partition, subscribers);
        partition.send(signal(key::compose(2, 1), bytes));
        assert_eq!(partition.activations("done").len() as u64, subscribers, "{bytes} bytes");
    }
}

#[test]
fn a_signal_starts_a_process_that_is_redeployed_during_its_delivery() {
    for (bytes, subscribers) in [(10, 1_200), (40_000, 250), (2_000_000, 3)] {
        let mut partition = Partition::of(&["start -> catch wait signal=p -> end done"]);
        create(&mut partition, subscribers);
        partition.deploy("started", "", &["start heard signal=p -> end old"]);
        partition.process(signal(NO_KEY, bytes), None);
        partition.deploy("started", "", &["start heard signal=p -> end new"]);
        let counts = ["old", "new", "done"].map(|id| partition.activations(id).len() as u64);
        assert_eq!(counts, [1, 0, subscribers], "{bytes} bytes");
    }
}
