//! PROCESS_INSTANCE SUSPENDED and RESUMED. The jobs of a suspended instance are not activatable.

use skep_protocol::{Key, ProcessInstanceBatchRecord};

use crate::state::{JobState, Rows, State};

pub(super) fn suspended(state: &mut State, key: Key) {
    for job in waiting_jobs(state, key) {
        let record = state.jobs.expect(&job).record;
        state.remove_activatable(&record, job);
    }
    // Not a new key: it may have been suspended before.
    assert!(!state.is_suspended(key), "{key} is suspended already");
    state.suspended_instances.insert(key, ());
}

pub(super) fn resumed(state: &mut State, key: Key) {
    super::import::note_resumption(state, key);
    state.end_suspension(key);
    for job in waiting_jobs(state, key) {
        let record = state.jobs.expect(&job).record;
        state.insert_activatable(&record, job, false);
    }
    for (batch, record) in held(state, key) {
        state.batches_held.remove(&(key, batch));
        state.insert_batch(batch, ProcessInstanceBatchRecord { is_held: false, ..record });
    }
}

/// It has ended.
pub(super) fn forget(state: &mut State, key: Key) {
    state.end_suspension(key);
    for (batch, _) in held(state, key) {
        state.batches_held.remove(&(key, batch));
    }
}

/// The held steps, unless they are a backlog, which later commands release.
fn held(state: &State, key: Key) -> Vec<(Key, ProcessInstanceBatchRecord)> {
    let mut found = Vec::new();
    if state.has_step_backlog(key) {
        return found;
    }
    state
        .batches_held
        .under(key)
        .for_each(|(_, batch), record| found.push((*batch, record.clone())));
    found
}

/// Jobs of an instance that a worker could take.
fn waiting_jobs(state: &State, key: Key) -> Vec<Key> {
    let of_element = |key| state.element_instances.read(key, |instance| instance.job_key);
    let waits = |job: &Key| state.jobs.read(job, |job| job.is(JobState::Activatable)) == Some(true);
    let elements = state.elements_inside(key, usize::MAX);
    elements.iter().filter_map(of_element).filter(waits).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::state::{Backing, NoBacking};

    #[test]
    fn an_instance_is_suspended_again_after_a_checkpoint() {
        let backing: Arc<dyn Backing> = Arc::new(NoBacking);
        let mut state = State::new(&backing).unwrap();
        suspended(&mut state, 7);
        state.commit();
        let _checkpoint = state.freeze();
        resumed(&mut state, 7);
        suspended(&mut state, 7);
        assert!(state.is_suspended(7));
    }
}
