//! Deletes the distributed state that the deployment partition lacks after a forced reconfiguration (ADR 69).
//!
//! That partition's state is authoritative for the cluster. A bootstrap then sends what the others lack.

use skep_protocol::{Command, DistributedInventory, Key, Payload};

use crate::behavior::distribute::topics_of;
use crate::command::resource_deletion::delete_resource;
use crate::context::Context;
use crate::limits::INVENTORY_DEFINITIONS_MAX;
use crate::resource::{self, Operation};
use crate::state::{Rows, State};

/// The inventory of this partition's distributed state.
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
    let mut all =
        state.processes.whole().filter_map(|key, it| state.is_deployed(it).then_some(*key));
    all.extend(state.decision_requirements.whole().keys());
    all.extend(state.forms.whole().keys());
    all.extend(state.resources.whole().keys());
    all.sort_unstable();
    all
}

/// The events that would delete each resource.
fn deletions(state: &State) -> Vec<Payload> {
    let events = resource::all(state, |it| it.event(Operation::Delete));
    events.into_iter().rev().flatten().collect()
}
