//! After an import, or without uniqueness, active instances may share a business id. It is in use until the last has ended.

use skep_protocol::{Key, NO_KEY};

use crate::state::{Rows, State, TenantName};

type BusinessId = (TenantName, String);

/// Queues a root for its id, if another instance holds that.
pub(super) fn join(state: &mut State, root: Key) {
    let Some(instance) = state.element_instances.get(&root) else { return };
    let record = instance.record.into_owned();
    if !record.business_id.is_empty() {
        let process = TenantName::new(&record.tenant_id, &record.bpmn_process_id);
        take_or_queue(state, (process, record.business_id), root);
    }
}

/// Gives a root the id if it is free, and queues it otherwise.
pub(super) fn take_or_queue(state: &mut State, id: BusinessId, root: Key) {
    match state.business_ids.get(&id) {
        None => {
            state.business_ids.insert(id, root);
        }
        Some(holder) if holder != root => {
            state.business_ids_shared.insert((id.0, id.1, root), ());
        }
        Some(_) => {}
    }
}

/// Removes a root from the queue. Returns whether it was queued.
pub(super) fn leave(state: &mut State, id: &BusinessId, root: Key) -> bool {
    if state.business_ids_shared.is_unused() {
        return false;
    }
    let row = (id.0.clone(), id.1.clone(), root);
    let is_queued = state.business_ids_shared.contains(&row);
    if is_queued {
        state.business_ids_shared.remove(&row);
    }
    is_queued
}

/// Gives an id that has become free to the oldest root in its queue.
pub(super) fn hand_over(state: &mut State, id: &BusinessId) {
    if state.business_ids_shared.is_unused() || state.business_ids.contains(id) {
        return;
    }
    let row = |root: Key| (id.0.clone(), id.1.clone(), root);
    if let Some((.., root)) =
        state.business_ids_shared.between(row(NO_KEY), row(Key::MAX)).first_key()
    {
        state.business_ids_shared.remove(&row(root));
        state.business_ids.insert(id.clone(), root);
    }
}
