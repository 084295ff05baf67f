//! DEFINITION_DRAIN: the deployment partition keeps a deleted process definition until every partition has confirmed that
//! it has no instance of it.
//!
//! Searches, exports and connectors read definitions from that partition alone, so its state has to be the cluster's.

use std::collections::BTreeSet;

use skep_protocol::{
    DefinitionDrainIntent as Intent, DefinitionDrainRecord, Feature, Key, PartitionId, Payload,
    ProcessIntent,
};

use super::{definition_history, distribute};
use crate::context::{Context, DEPLOYMENT_PARTITION};
use crate::state::{Rows, State};

/// The deployment partition begins to wait for the other partitions.
pub(crate) fn begin(context: &mut Context<'_>, definition: Key) {
    if context.feature_level >= Feature::DEFINITION_DRAIN.level {
        for partition in context.others() {
            context.event(definition, payload(Intent::Awaiting, definition, partition));
        }
    }
}

/// Asks the awaited partitions for their confirmation. It may be repeated.
pub(crate) fn request(context: &mut Context<'_>, definition: Key) {
    let partitions = awaited(&context.state, definition);
    if !partitions.is_empty() {
        let key = context.next_key();
        distribute::start(context, key, &payload(Intent::Await, definition, 0), &partitions);
    }
}

/// A forced reconfiguration may have lost requests and confirmations.
pub(crate) fn request_all(context: &mut Context<'_>) {
    let definitions =
        BTreeSet::from_iter(context.state.definition_drains.whole().map(|id, ()| id.0));
    definitions.into_iter().for_each(|definition| request(context, definition));
}

/// Whether the deployment partition has to keep a definition for another partition.
pub(crate) fn runs_elsewhere(context: &Context<'_>, definition: Key) -> bool {
    context.settings.partition_id == DEPLOYMENT_PARTITION
        && !awaited(&context.state, definition).is_empty()
}

/// Confirms for this partition, if that is awaited and the definition is gone.
pub(crate) fn confirm_if_drained(context: &mut Context<'_>, definition: Key) {
    let (state, own) = (&context.state, context.settings.partition_id);
    if state.definition_drains.contains(&(definition, own))
        && !state.processes.contains(&definition)
    {
        context.event(definition, payload(Intent::Confirmed, definition, own));
        let key = context.next_key();
        distribute::start(
            context,
            key,
            &payload(Intent::Confirm, definition, own),
            &[DEPLOYMENT_PARTITION],
        );
    }
}

fn awaited(state: &State, definition: Key) -> Vec<PartitionId> {
    state.definition_drains.under(definition).map(|(_, partition), ()| *partition)
}

pub(crate) fn payload(
    intent: Intent,
    process_definition_key: Key,
    partition_id: PartitionId,
) -> Payload {
    Payload::DefinitionDrain(intent, DefinitionDrainRecord { process_definition_key, partition_id })
}

impl Context<'_> {
    /// Removes a definition that is being deleted when its last instance is gone.
    pub(crate) fn forget_drained_definition(&mut self, key: Key) {
        // Every completed instance comes here: the look at the others, which may have to pass many
        // that ended since the last checkpoint, is only for definitions on their way out.
        if self.is_alive(key) {
            return;
        }
        let Some(mut process) = self.state.processes.get(&key) else { return };
        if self.state.is_deployed(&process) {
            return;
        }
        let in_use = self.state.process_instances_by_definition.under(key).any(|_, ()| true);
        if in_use || runs_elsewhere(self, key) {
            return;
        }
        process.resource = bytes::Bytes::new();
        self.event(key, Payload::Process(ProcessIntent::Deleted, process));
        self.definitions.forget(key);
        confirm_if_drained(self, key);
        definition_history::confirm_if_unused(self, key);
    }
}
