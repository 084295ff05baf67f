//! DEFINITION_DRAIN: the deployment partition keeps a deleted process definition until every partition has confirmed that
//! it has no instance of it.
//!
//! Searches, exports and connectors read definitions from that partition alone, so its state has to be the cluster's.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use skep_protocol::{
    Command, DefinitionDrainIntent as Intent, DefinitionDrainRecord, Feature, Key, NO_KEY,
    PartitionId, Payload,
};

use super::deployment::DEPLOYMENT_PARTITION;
use super::resource_deletion::delete_resource;
use crate::context::Context;
use crate::distribute;
use crate::state::State;

/// The deployment partition begins to wait for the other partitions.
pub(super) fn begin(context: &mut Context<'_>, definition: Key) {
    if context.feature_level >= Feature::DEFINITION_DRAIN.level {
        for partition in context.others() {
            context.event(definition, payload(Intent::Awaiting, definition, partition));
        }
    }
}

/// Asks the awaited partitions for their confirmation. It may be repeated.
pub(super) fn request(context: &mut Context<'_>, definition: Key) {
    let partitions = awaited(&context.state, definition);
    if !partitions.is_empty() {
        let key = context.next_key();
        distribute::start(context, key, &payload(Intent::Await, definition, 0), &partitions);
    }
}

/// A forced reconfiguration may have lost requests and confirmations.
pub(super) fn request_all(context: &mut Context<'_>) {
    let mut definitions = BTreeSet::new();
    context.state.definition_drains.scan(&(NO_KEY, 0), None, &mut |(definition, _), ()| {
        definitions.insert(*definition);
        ControlFlow::Continue(())
    });
    definitions.into_iter().for_each(|definition| request(context, definition));
}

/// Whether the deployment partition has to keep a definition for another partition.
pub(super) fn runs_elsewhere(context: &Context<'_>, definition: Key) -> bool {
    context.settings.partition_id == DEPLOYMENT_PARTITION
        && !awaited(&context.state, definition).is_empty()
}

/// Confirms for this partition, if that is awaited and the definition is gone.
pub(super) fn confirm_if_drained(context: &mut Context<'_>, definition: Key) {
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

/// AWAIT from the deployment partition, or CONFIRM from another partition.
pub(super) fn receive(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &DefinitionDrainRecord,
) {
    let (definition, own) = (value.process_definition_key, context.settings.partition_id);
    distribute::receive(context, command, |context| {
        if intent == Intent::Await {
            // The deletion has come first, unless it was lost.
            delete_resource(context, definition, &[]);
            context.event(definition, payload(Intent::Awaiting, definition, own));
            confirm_if_drained(context, definition);
        } else if context.state.definition_drains.contains(&(definition, value.partition_id)) {
            context.event(definition, payload(Intent::Confirmed, definition, value.partition_id));
            context.forget_drained_definition(definition);
        }
    });
}

fn awaited(state: &State, definition: Key) -> Vec<PartitionId> {
    let mut partitions = Vec::new();
    let (from, to) = ((definition, 0), (definition + 1, 0));
    state.definition_drains.scan(&from, Some(&to), &mut |(_, partition), ()| {
        partitions.push(*partition);
        ControlFlow::Continue(())
    });
    partitions
}

fn payload(intent: Intent, process_definition_key: Key, partition_id: PartitionId) -> Payload {
    Payload::DefinitionDrain(intent, DefinitionDrainRecord { process_definition_key, partition_id })
}
