//! Lookups in the steps that wait for a suspended instance. One with many has an index in memory, derived on first use.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{Key, NO_KEY, TimerRecord};

use super::step::Step;
use super::{Rows, State};
use crate::limits::HELD_INDEXED_FROM;

/// By process instance.
pub(super) type Indexes = BTreeMap<Key, Index>;

/// Batches are only appended until the instance resumes, so each lookup reads the new ones.
#[derive(Default)]
pub(super) struct Index {
    last_batch: Key,
    batches: usize,
    /// (element instance, event).
    triggers: BTreeSet<(Key, String)>,
}

impl State {
    /// Whether a trigger of an element instance's event is held.
    pub(crate) fn holds_trigger(&self, instance: Key, element: Key, event_id: &str) -> bool {
        let mut indexes = self.caches.held_triggers.borrow_mut();
        let mut index = indexes.remove(&instance).unwrap_or_default();
        self.batches_held
            .between((instance, index.last_batch + 1), (instance + 1, NO_KEY))
            .for_each(|(_, key), batch| {
                (index.last_batch, index.batches) = (*key, index.batches + 1);
                for step in batch.steps.iter().cloned().filter_map(Step::decode) {
                    if let Step::Trigger { key, element_id, .. } = step {
                        index.triggers.insert((key, element_id));
                    }
                }
            });
        let is_held = index.triggers.contains(&(element, event_id.to_owned()));
        if index.batches >= HELD_INDEXED_FROM {
            indexes.insert(instance, index);
        }
        is_held
    }

    /// Whether the held steps of an instance outlast its suspension, and its end.
    pub(crate) fn has_step_backlog(&self, instance: Key) -> bool {
        !self.step_backlogs.is_unused() && self.step_backlogs.contains(&instance)
    }

    /// Ends the suspension of an instance. The caller removes its held steps.
    pub(crate) fn end_suspension(&mut self, instance: Key) {
        self.suspended_instances.remove(&instance);
        self.caches.held_triggers.get_mut().remove(&instance);
    }

    /// Whether a step has to wait because its process instance is suspended. What ends something never waits.
    pub(crate) fn has_to_wait(&self, step: &Step) -> bool {
        let ends = matches!(
            step,
            Step::Terminate { .. }
                | Step::TerminateChildren { .. }
                | Step::FinishTermination { .. }
        );
        !ends && self.is_suspended_around(step.key())
    }

    pub(crate) fn is_suspended_around(&self, element_instance_key: Key) -> bool {
        !self.suspended_instances.is_unused()
            && self
                .element_instances
                .read(&element_instance_key, |it| it.record.process_instance_key)
                .is_some_and(|key| self.is_suspended(key))
    }

    /// Whether an earlier firing of a timer waits for its process instance to be resumed.
    pub(crate) fn holds_firing_of(&self, timer: &TimerRecord) -> bool {
        let instance = timer.process_instance_key;
        self.is_suspended(instance)
            && self.holds_trigger(instance, timer.element_instance_key, &timer.target_element_id)
    }
}
