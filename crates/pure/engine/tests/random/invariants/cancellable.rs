//! Every instance can be cancelled in every state, with no help but that of the workers of `canceling` listeners.

use skep_check::Life;
use skep_protocol::*;
use skep_random::Chance;

use crate::network::Network;

/// Instances may start while others are cancelled: by timers, buffered messages and signals that are under way.
const ROUNDS_MAX: usize = 20;

/// Cancels every instance in a copy of the cluster.
pub(crate) fn check(network: &Network) {
    let mut network = network.fork();
    network.faults = false;
    let chance = &mut Chance::new(0);
    for _ in 0..ROUNDS_MAX {
        let commands = commands(&network);
        if commands.is_empty() {
            return;
        }
        for (key, payload) in commands {
            network.request(chance, key::partition_of(key), Command::new(key, payload));
        }
        network.settle(chance);
    }
    let elements = network.nodes.iter().flat_map(|node| &node.history.elements);
    let left: Vec<_> = elements.map(|(key, it)| (key, &it.record.element_id, it.life)).collect();
    assert!(left.is_empty(), "cancellation leaves {left:?}");
}

/// The cancellation of each root instance, and what its listeners need.
fn commands(network: &Network) -> Vec<(Key, Payload)> {
    let mut commands = Vec::new();
    for history in network.nodes.iter().map(|node| &node.history) {
        for (key, element) in &history.elements {
            let record = &element.record;
            if record.process_instance_key == *key && record.parent_process_instance_key == NO_KEY {
                let cancel = ProcessInstanceIntent::Cancel;
                commands.push((*key, Payload::ProcessInstance(cancel, <_>::default())));
            }
        }
        let is_ending = |element: Key| history.elements[&element].life == Life::Terminating;
        for (key, job) in &history.jobs {
            if job.kind == JobKind::TaskListener && is_ending(job.element) {
                commands.push((*key, Payload::Job(JobIntent::Complete, JobRecord::default())));
            }
        }
    }
    commands
}
