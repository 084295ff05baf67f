//! PROCESS_INSTANCE: process instances, element instances and the sequence flows that were taken.

use skep_protocol::{
    ElementType, Key, NO_KEY, ProcessInstanceBusinessIdRecord, ProcessInstanceIntent as Intent,
    ProcessInstanceRecord,
};

use crate::batch::{Batch, RetentionEvent};
use crate::entity::add_word;
use crate::entity::state::{ElementState, InstanceState};
use crate::schema::row::Id;

/// Whether an event with this intent changes a row.
pub(super) fn is_relevant(intent: Intent) -> bool {
    match intent {
        Intent::SequenceFlowTaken
        | Intent::ElementActivating
        | Intent::ElementCompleted
        | Intent::ElementTerminated
        | Intent::ElementMigrated
        | Intent::Suspended
        | Intent::Resumed => true,
        Intent::SequenceFlowDeleted
        | Intent::ElementActivated
        | Intent::ElementCompleting
        | Intent::ElementTerminating
        | Intent::Cancel
        | Intent::ActivateElement
        | Intent::CompleteElement
        | Intent::TerminateElement
        | Intent::Suspend
        | Intent::Resume => false,
    }
}

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: Intent,
    value: &ProcessInstanceRecord,
) {
    if intent == Intent::SequenceFlowTaken {
        let instance = batch.process_instances.row(value.process_instance_key);
        add_word(instance.flows.get_or_insert_default(), &value.element_id);
    } else if value.element_type() != ElementType::Process {
        fold_element(batch, key, now, intent, value);
    } else if is_relevant(intent) {
        fold_process(batch, key, now, intent, value);
    }
}

/// Applies a business id that was assigned after the start.
pub(super) fn fold_business_id(batch: &mut Batch, value: &ProcessInstanceBusinessIdRecord) {
    let row = batch.process_instances.row(value.process_instance_key);
    row.business_id = Some(value.business_id.clone());
    if value.first_key != NO_KEY {
        batch.late_business_ids.entry(value.process_instance_key).or_default().copy(value);
    }
}

/// Applies an event of the process itself.
fn fold_process(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: Intent,
    value: &ProcessInstanceRecord,
) {
    let row = batch.process_instances.row(key);
    let state = match intent {
        Intent::ElementActivating => {
            let root = value.root_process_instance_key;
            row.root = Some(if root == NO_KEY { key } else { root });
            row.copy(value).started = Some(now);
            InstanceState::Active
        }
        Intent::Resumed => {
            row.suspended = Some(0);
            InstanceState::Active
        }
        Intent::Suspended => {
            row.suspended = Some(now);
            InstanceState::Suspended
        }
        Intent::ElementCompleted => {
            row.ended = Some(now);
            InstanceState::Completed
        }
        Intent::ElementTerminated => {
            row.ended = Some(now);
            InstanceState::Terminated
        }
        Intent::ElementMigrated => {
            let before = row.definition.replace(value.process_definition_key);
            batch.migrated_definitions.extend(before.into_iter().chain(row.definition));
            return;
        }
        _ => return,
    };
    row.state = Some(state.number());
    if row.ended.is_some() && value.parent_process_instance_key == NO_KEY {
        batch.retention.push(RetentionEvent::RootEnded { key, at: now });
    }
}

fn fold_element(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: Intent,
    value: &ProcessInstanceRecord,
) {
    let state = match intent {
        Intent::ElementActivating => ElementState::Active,
        Intent::ElementCompleted => ElementState::Completed,
        Intent::ElementTerminated => ElementState::Terminated,
        Intent::ElementMigrated => {
            let row = batch.element_instances.row(key);
            row.definition = Some(value.process_definition_key);
            row.element_id = Some(Id::new(&value.element_id));
            return;
        }
        _ => return,
    };
    let row = batch.element_instances.row(key);
    row.state = Some(state.number());
    if state == ElementState::Active {
        row.copy(value).started = Some(now);
    } else {
        row.ended = Some(now);
    }
}
