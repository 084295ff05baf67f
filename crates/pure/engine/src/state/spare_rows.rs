//! Memory of the element instances and jobs that earlier commands have replaced or removed. New rows are written into it.

use std::mem::take;

use skep_protocol::{JobRecord, Key, ProcessInstanceRecord};

use super::{Job, JobState, Shared, State};
use crate::limits::{SPARE_ROW_BYTES_MAX, SPARE_ROWS_MAX};
use crate::value::buffers::{rare_list, rare_text, refill};

#[derive(Default)]
pub(super) struct SpareRows {
    elements: Spares<Shared<ProcessInstanceRecord>>,
    jobs: Spares<Box<Job>>,
}

#[derive(Default)]
struct Spares<T>(Vec<T>);

impl<T: Default> Spares<T> {
    fn take(&mut self) -> T {
        self.0.pop().unwrap_or_default()
    }

    fn keep(&mut self, row: T, bytes: usize) {
        if self.0.len() < SPARE_ROWS_MAX && bytes <= SPARE_ROW_BYTES_MAX {
            self.0.push(row);
        }
    }
}

impl Spares<Box<Job>> {
    fn copy(&mut self, record: &JobRecord, state: i32) -> Box<Job> {
        let mut job = self.take();
        let buffers = job.record.buffers().map(take);
        job.record = record.clone_into_buffers(buffers, refill);
        job.state = state;
        job
    }
}

impl State {
    /// Keeps the rows that only a rollback would have needed. A commit must follow.
    pub(super) fn keep_spare_rows(&mut self) {
        for instance in self.element_instances.take_replaced() {
            if instance.record.is_unique() {
                let bytes = instance.heap_bytes();
                self.spare_rows.elements.keep(instance.record, bytes);
            }
        }
        for job in self.jobs.take_replaced() {
            let bytes = job.heap_bytes();
            self.spare_rows.jobs.keep(job, bytes);
        }
    }

    /// A record as the row of an element instance has it: without its path.
    pub(crate) fn element_record(
        &mut self,
        value: &ProcessInstanceRecord,
    ) -> Shared<ProcessInstanceRecord> {
        let mut shared = self.spare_rows.elements.take();
        let record: &mut ProcessInstanceRecord = &mut shared;
        *record = ProcessInstanceRecord {
            bpmn_process_id: refill(take(&mut record.bpmn_process_id), &value.bpmn_process_id),
            element_id: refill(take(&mut record.element_id), &value.element_id),
            join_element_id: rare_text(&value.join_element_id),
            tenant_id: rare_text(&value.tenant_id),
            business_id: rare_text(&value.business_id),
            tags: rare_list(&value.tags),
            path: None,
            ..*value
        };
        shared
    }

    /// The row of a new job.
    pub(crate) fn new_job(&mut self, record: &JobRecord) -> Box<Job> {
        self.spare_rows.jobs.copy(record, JobState::Activatable as i32)
    }

    /// A copy of the row of a job that exists.
    pub(crate) fn copy_of_job(&mut self, key: Key) -> Box<Job> {
        self.jobs.expect_with(&key, |job| self.spare_rows.jobs.copy(&job.record, job.state))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::state::{Backing, ElementInstance, NoBacking};

    #[test]
    fn a_row_is_reused_once_nothing_can_see_it_and_keeps_nothing_of_its_past() {
        let backing: Arc<dyn Backing> = Arc::new(NoBacking);
        let mut state = State::new(&backing).unwrap();
        let old = ProcessInstanceRecord {
            element_id: "an earlier element".to_owned(),
            tenant_id: "tenant".to_owned(),
            loop_counter: 2,
            ..ProcessInstanceRecord::default()
        };
        let new = ProcessInstanceRecord { element_id: "new".to_owned(), ..Default::default() };
        let record = state.element_record(&old);
        state.element_instances.insert_new(1, ElementInstance { record, ..Default::default() });
        state.commit();
        state.element_instances.update(&1, |instance| instance.job_key = 2);
        state.commit();
        state.element_instances.remove(&1);
        state.rollback();
        state.commit();
        assert!(state.spare_rows.elements.0.is_empty());
        assert_eq!(*state.element_instances.expect(&1).record, old);
        state.element_instances.remove(&1);
        state.commit();
        let reused = state.element_record(&new);
        assert_eq!((&*reused, reused.element_id.capacity()), (&new, old.element_id.len()));
    }
}
