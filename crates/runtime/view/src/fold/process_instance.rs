//! PROCESS_INSTANCE: process instances, element instances and the sequence flows that were taken.

use skep_protocol::{
    ElementType, Key, ProcessInstanceBusinessIdIntent, ProcessInstanceBusinessIdRecord,
    ProcessInstanceIntent, ProcessInstanceRecord,
};

use super::list;
use crate::batch::Batch;
use crate::entity::state::{ElementState, InstanceState};
use crate::functions::add_word;
use crate::row::Id;

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: ProcessInstanceIntent,
    value: &ProcessInstanceRecord,
) {
    if intent == ProcessInstanceIntent::SequenceFlowTaken {
        let instance = batch.process_instances.row(value.process_instance_key);
        add_word(instance.flows.get_or_insert_default(), &value.element_id);
        return;
    }
    let Some(turn) = turn(intent) else { return };
    if value.element_type() == ElementType::Process {
        fold_process(batch, key, now, turn, value);
    } else {
        fold_element(batch, key, now, turn, value);
    }
}

/// Whether it changes anything for somebody.
pub(super) fn is_told(intent: ProcessInstanceIntent) -> bool {
    intent == ProcessInstanceIntent::SequenceFlowTaken || turn(intent).is_some()
}

/// What changes for those who look at an instance or an element.
enum Turn {
    Begun,
    Completed,
    Terminated,
    Migrated,
    Suspended,
    Resumed,
}

fn turn(intent: ProcessInstanceIntent) -> Option<Turn> {
    match intent {
        ProcessInstanceIntent::ElementActivating => Some(Turn::Begun),
        ProcessInstanceIntent::ElementCompleted => Some(Turn::Completed),
        ProcessInstanceIntent::ElementTerminated => Some(Turn::Terminated),
        ProcessInstanceIntent::ElementMigrated => Some(Turn::Migrated),
        ProcessInstanceIntent::Suspended => Some(Turn::Suspended),
        ProcessInstanceIntent::Resumed => Some(Turn::Resumed),
        ProcessInstanceIntent::SequenceFlowTaken
        | ProcessInstanceIntent::SequenceFlowDeleted
        | ProcessInstanceIntent::ElementActivated
        | ProcessInstanceIntent::ElementCompleting
        | ProcessInstanceIntent::ElementTerminating
        | ProcessInstanceIntent::Cancel
        | ProcessInstanceIntent::ActivateElement
        | ProcessInstanceIntent::CompleteElement
        | ProcessInstanceIntent::TerminateElement
        | ProcessInstanceIntent::Suspend
        | ProcessInstanceIntent::Resume => None,
    }
}

/// Applies a business id that was assigned after the start.
pub(super) fn fold_business_id(
    batch: &mut Batch,
    intent: ProcessInstanceBusinessIdIntent,
    value: &ProcessInstanceBusinessIdRecord,
) {
    if intent == ProcessInstanceBusinessIdIntent::Assigned {
        let row = batch.process_instances.row(value.process_instance_key);
        row.business_id = Some(value.business_id.clone());
        if value.first_key != skep_protocol::NO_KEY {
            let row = batch.late_business_ids.entry(value.process_instance_key).or_default();
            row.first = Some(value.first_key);
        }
    }
}

fn fold_process(batch: &mut Batch, key: Key, now: i64, turn: Turn, value: &ProcessInstanceRecord) {
    let row = batch.process_instances.row(key);
    let state = match turn {
        Turn::Begun => {
            row.definition = Some(value.process_definition_key);
            row.parent = Some(value.parent_process_instance_key);
            row.parent_element = Some(value.parent_element_instance_key);
            row.root = Some(match value.root_process_instance_key {
                skep_protocol::NO_KEY => key,
                root => root,
            });
            row.business_id = Some(value.business_id.clone());
            row.tags = (!value.tags.is_empty()).then(|| list(&value.tags));
            row.started = Some(now);
            InstanceState::Active
        }
        Turn::Resumed => {
            row.suspended = Some(0);
            InstanceState::Active
        }
        Turn::Suspended => {
            row.suspended = Some(now);
            InstanceState::Suspended
        }
        Turn::Completed => {
            row.ended = Some(now);
            InstanceState::Completed
        }
        Turn::Terminated => {
            row.ended = Some(now);
            InstanceState::Terminated
        }
        Turn::Migrated => {
            let before = row.definition.replace(value.process_definition_key);
            batch.migrated_definitions.extend(before.into_iter().chain(row.definition));
            return;
        }
    };
    row.state = Some(state.number());
}

fn fold_element(batch: &mut Batch, key: Key, now: i64, turn: Turn, value: &ProcessInstanceRecord) {
    let state = match turn {
        Turn::Begun => ElementState::Active,
        Turn::Completed => ElementState::Completed,
        Turn::Terminated => ElementState::Terminated,
        Turn::Migrated => {
            let row = batch.element_instances.row(key);
            row.definition = Some(value.process_definition_key);
            row.element_id = Some(Id::new(&value.element_id));
            return;
        }
        // Only whole instances are.
        Turn::Suspended | Turn::Resumed => return,
    };
    let row = batch.element_instances.row(key);
    row.state = Some(state.number());
    if state != ElementState::Active {
        row.ended = Some(now);
        return;
    }
    row.instance = Some(value.process_instance_key);
    row.definition = Some(value.process_definition_key);
    row.element_id = Some(Id::new(&value.element_id));
    row.kind = Some(value.element_type);
    row.scope = Some(value.flow_scope_key);
    row.started = Some(now);
}
