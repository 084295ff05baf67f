//! Deletes the distributed state that the deployment partition lacks after a forced reconfiguration (ADR 69).
//!
//! That partition answers for the cluster, so its state rules. A bootstrap then sends what the others lack.

use std::ops::ControlFlow;

use skep_protocol::{
    ClusterVariableIntent, Command, DistributedInventory, GlobalListenerIntent, Key, Payload,
};

use crate::command::resource_deletion::delete_resource;
use crate::context::Context;
use crate::distribute::topics_of;
use crate::limits::INVENTORY_DEFINITIONS_MAX;
use crate::state::{State, Table, TableValue};

/// What this partition has.
pub(super) fn of(state: &State) -> DistributedInventory {
    let mut definition_keys = definition_keys(state);
    let unlisted = definition_keys.len().saturating_sub(INVENTORY_DEFINITIONS_MAX);
    let definitions_from = definition_keys.drain(..unlisted).next_back().map_or(0, |key| key + 1);
    let mut topics: Vec<_> = deletions(state).iter().filter_map(topics_of).flatten().collect();
    topics.sort_unstable();
    DistributedInventory { definition_keys, definitions_from, topics }
}

/// Deletes what the inventory lacks. The instances of a deleted process run to their end.
pub(super) fn apply(
    context: &mut Context<'_>,
    command: &Command,
    inventory: &DistributedInventory,
) {
    for key in definition_keys(&context.state) {
        if (inventory.definitions_from..command.key).contains(&key)
            && inventory.definition_keys.binary_search(&key).is_err()
        {
            delete_resource(context, key, &[]);
        }
    }
    // Later distributions have passed a skipped one, and only a definition's key tells its age.
    if context.state.distributions_skipped.contains(&command.key) {
        return;
    }
    for event in deletions(&context.state) {
        let mut topics = topics_of(&event).into_iter().flatten();
        if topics.any(|it| inventory.topics.binary_search(&it).is_err()) {
            context.event(command.key, event);
        }
    }
}

/// The keys of all that is deployed, ascending.
fn definition_keys(state: &State) -> Vec<Key> {
    fn keys<V: TableValue>(table: &Table<Key, V>, is_deployed: impl Fn(&V) -> bool) -> Vec<Key> {
        let mut keys = Vec::new();
        table.scan(&0, None, &mut |key, row| {
            keys.extend(is_deployed(row).then_some(*key));
            ControlFlow::Continue(())
        });
        keys
    }
    let mut all = keys(&state.processes, |it| state.is_deployed(it));
    all.extend(keys(&state.decision_requirements, |_| true));
    all.extend(keys(&state.forms, |_| true));
    all.extend(keys(&state.resources, |_| true));
    all.sort_unstable();
    all
}

/// The events that would delete each cluster variable and global listener.
fn deletions(state: &State) -> Vec<Payload> {
    let mut events = Vec::new();
    state.each_cluster_variable(|it| {
        events.push(Payload::ClusterVariable(ClusterVariableIntent::Deleted, it.clone()))
    });
    state.global_listeners.scan(&String::new(), None, &mut |_, it| {
        events.push(Payload::GlobalListener(GlobalListenerIntent::Deleted, it.clone()));
        ControlFlow::Continue(())
    });
    events
}
