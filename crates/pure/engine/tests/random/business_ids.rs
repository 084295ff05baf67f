//! Messages and creations compete for a few business ids over a network that loses, duplicates and reorders, while
//! engines restart. No id has two active instances, and every buffered message starts its instance in the end,
//! unless it is deleted.

use std::collections::BTreeSet;

use skep_check::reader;
use skep_protocol::*;
use skep_random::Chance;

use super::network::Network;

const PARTITIONS: u32 = 3;
/// One on each partition, as an id and as a correlation key.
const IDS: &[&str] = &["a", "b", "c"];
const KEYS: &[&str] = &["", "a", "b", "c"];
const YEAR_MS: i64 = 365 * 24 * 3_600_000;

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <message id="m" name="go"/>
  <process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f1" sourceRef="start" targetRef="work"/>
    <startEvent id="told"><messageEventDefinition messageRef="m"/></startEvent>
    <sequenceFlow id="f2" sourceRef="told" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
  </process>
</definitions>"#;

/// The active instances. It panics if two have the same business id.
fn instances(network: &Network) -> Vec<Key> {
    let elements = network.nodes.iter().flat_map(|node| &node.history.elements);
    let (mut ids, mut keys) = (BTreeSet::new(), Vec::new());
    for (key, element) in elements.filter(|(key, it)| it.record.process_instance_key == **key) {
        let id = element.record.business_id.clone();
        assert!(ids.insert(id), "the business id of {key} is not unique");
        keys.push(*key);
    }
    keys
}

fn cancel(network: &mut Network, chance: &mut Chance, key: Key) {
    let record = ProcessInstanceRecord::default();
    let payload = Payload::ProcessInstance(ProcessInstanceIntent::Cancel, record);
    network.request(chance, key::partition_of(key), Command::new(key, payload));
}

/// A request, with the id or correlation key that selects its partition.
fn request(chance: &mut Chance) -> (&'static str, Payload) {
    let (id, correlation_key) = (chance.pick(IDS), chance.pick(KEYS));
    match chance.below(6) {
        0 => {
            let record = ProcessInstanceCreationRecord {
                bpmn_process_id: "p".to_owned(),
                version: -1,
                business_id: id.to_owned(),
                ..ProcessInstanceCreationRecord::default()
            };
            (id, Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, record))
        }
        1 => {
            let record = MessageCorrelationRecord {
                name: "go".to_owned(),
                correlation_key: correlation_key.to_owned(),
                business_id: id.to_owned(),
                ..MessageCorrelationRecord::default()
            };
            let intent = MessageCorrelationIntent::Correlate;
            (correlation_key, Payload::MessageCorrelation(intent, record))
        }
        _ => {
            let record = MessageRecord {
                name: "go".to_owned(),
                correlation_key: correlation_key.to_owned(),
                business_id: id.to_owned(),
                time_to_live_ms: chance.pick(&[0, 2_000, YEAR_MS, YEAR_MS]),
                ..MessageRecord::default()
            };
            (correlation_key, Payload::Message(MessageIntent::Publish, record))
        }
    }
}

/// Deletes the last message of a partition that was buffered.
fn delete_message(network: &mut Network, chance: &mut Chance, partition: PartitionId) {
    let last = network.node(partition).log.iter().rfind(|record| {
        matches!(&record.payload, Payload::Message(MessageIntent::Published, it) if it.time_to_live_ms > 0)
    });
    if let Some(key) = last.map(|record| record.key) {
        let payload = Payload::Message(MessageIntent::Delete, MessageRecord::default());
        network.request(chance, partition, Command::new(key, payload));
    }
}

fn step(network: &mut Network, chance: &mut Chance) {
    let partition = chance.pick(&[1, 2, 3]);
    match chance.below(17) {
        0..3 => {
            let (text, payload) = request(chance);
            let partition = key::partition_of_correlation_key(text, PARTITIONS);
            network.request(chance, partition, Command::new(NO_KEY, payload));
        }
        3..5 => {
            if let Some(key) = chance.pick_any(instances(network).into_iter()) {
                cancel(network, chance, key);
            }
        }
        5 => network.restart(partition),
        6..9 => {
            network.now_ms += chance.pick(&[50, 300, 1_000]);
            network.run_due(chance, partition);
        }
        9 => delete_message(network, chance, partition),
        _ => {
            network.deliver(chance);
        }
    }
}

/// Long enough for every repetition.
fn rest(network: &mut Network, chance: &mut Chance) {
    for _ in 0..12 {
        network.now_ms += 1_000;
        network.settle(chance);
    }
}

/// Runs one seed, and returns the number of claims that were queued.
pub(crate) fn run(seed: u64) -> u64 {
    let (network, chance) = (&mut Network::new(PARTITIONS), &mut Chance::new(seed));
    network.faults = false;
    let resource = ResourceRecord { name: "p.bpmn".to_owned(), content: MODEL.to_owned().into() };
    let record = DeploymentRecord { resources: vec![resource], ..DeploymentRecord::default() };
    let deployment = Payload::Deployment(DeploymentIntent::Create, record);
    network.request(chance, 1, Command::new(NO_KEY, deployment));
    rest(network, chance);

    (network.faults, network.faults_percent) = (true, 30);
    for _ in 0..150 {
        step(network, chance);
        instances(network);
    }
    network.faults = false;
    rest(network, chance);
    while let Some(key) = instances(network).pop() {
        cancel(network, chance, key);
        network.settle(chance);
    }

    let (mut waiting, mut deleted) = (BTreeSet::new(), BTreeSet::new());
    for record in network.nodes.iter().flat_map(|node| &node.log) {
        match &record.payload {
            Payload::Message(MessageIntent::Published, it) if it.time_to_live_ms == YEAR_MS => {
                waiting.insert(record.key);
            }
            Payload::Message(MessageIntent::Deleted, _) => {
                waiting.remove(&record.key);
                deleted.insert(record.key);
            }
            Payload::MessageStartEventSubscription(
                MessageStartEventSubscriptionIntent::Correlated,
                it,
            ) => {
                assert!(!deleted.contains(&it.message_key), "seed {seed}: it was deleted");
                waiting.remove(&it.message_key);
            }
            _ => {}
        }
    }
    assert!(waiting.is_empty(), "seed {seed}: the messages {waiting:?} have started nothing");
    network.now_ms += YEAR_MS;
    rest(network, chance);
    for node in &network.nodes {
        reader::nothing_is_left(&node.history, &node.engine.dump());
    }
    network.kinds.get(&("BUSINESS_ID_CLAIM", "QUEUED", "")).copied().unwrap_or_default()
}
