//! Holds the steps of a suspended instance, and releases them in order, one window per command (ADR 43).

use skep_protocol::{
    Feature, Key, NO_KEY, Payload, ProcessInstanceBatchIntent, ProcessInstanceBatchRecord,
};

use crate::context::Context;
use crate::limits::{HELD_WINDOW, HELD_WINDOW_BYTES};
use crate::state::step::{Queued, Step};
use crate::state::{Rows, TenantName};

impl Context<'_> {
    /// Turns the held steps of an instance into a backlog once they exceed a window.
    fn start_step_backlog(&mut self, instance: Key, lane: &TenantName) {
        if self.feature_level < Feature::STEP_BACKLOG.level || self.state.has_step_backlog(instance)
        {
            return;
        }
        let (mut count, mut bytes) = (0, 0);
        let is_full = self.state.batches_held.under(instance).any(|_, batch| {
            count += 1;
            bytes += batch.steps.iter().map(|it| it.len()).sum::<usize>();
            count > HELD_WINDOW || bytes > HELD_WINDOW_BYTES
        });
        if is_full {
            self.write_held(instance, ProcessInstanceBatchIntent::Backlogged, instance, lane);
        }
    }

    /// An instance has resumed, or is about to end: its backlog follows.
    pub(crate) fn resume_step_backlog(&mut self, instance: Key) {
        if self.state.has_step_backlog(instance) {
            self.defer_release(instance, &self.state.lane_of(instance).unwrap_or_default());
        }
    }

    fn defer_release(&mut self, instance: Key, lane: &TenantName) {
        self.defer(Step::ReleaseHeld { instance, lane: lane.clone(), released: 0 }, lane);
    }

    /// Queues the oldest held step, and itself behind it. The steps of an ended instance are discarded.
    pub(crate) fn release_held(&mut self, instance: Key, lane: TenantName, released: usize) {
        if self.state.is_suspended(instance) || !self.state.has_step_backlog(instance) {
            return;
        }
        // What follows from the previous one runs first, as if each were a command.
        if self.steps.iter().any(|it| !matches!(it.step, Step::ReleaseHeld { .. })) {
            return self.step(Step::ReleaseHeld { instance, lane, released });
        }
        // A step that is released and then queued could be held again, behind later ones.
        if released >= HELD_WINDOW || released > 0 && self.budget.bytes >= HELD_WINDOW_BYTES {
            return self.defer_release(instance, &lane);
        }
        let held = self.state.batches_held.under(instance);
        let oldest = held.find_map(|(_, key), batch| Some((*key, batch.steps.clone())));
        let Some((key, steps)) = oldest else {
            return self.write_held(instance, ProcessInstanceBatchIntent::Drained, instance, &lane);
        };
        self.write_held(key, ProcessInstanceBatchIntent::Released, instance, &lane);
        if self.state.element_instances.contains(&instance) {
            self.queue_steps(key, steps);
        }
        self.step(Step::ReleaseHeld { instance, lane, released: released + 1 });
    }

    fn write_held(
        &mut self,
        key: Key,
        intent: ProcessInstanceBatchIntent,
        process_instance_key: Key,
        lane: &TenantName,
    ) {
        let tenant_id = lane.tenant_id().to_owned();
        let record = ProcessInstanceBatchRecord {
            process_instance_key,
            steps: Vec::new(),
            is_held: true,
            tenant_id,
        };
        self.event(key, Payload::ProcessInstanceBatch(intent, record));
    }

    /// Keeps a step until its process instance goes on.
    pub(crate) fn hold(&mut self, step: Step) {
        self.close_overtaken_messages(&step);
        let process_instance_key = self.state.instance_of(step.key());
        let lane = self.state.lane_of(process_instance_key).unwrap_or_default();
        let steps = Queued::encode_all([Queued { step, path: self.path }], lane.name(), NO_KEY);
        let record = ProcessInstanceBatchRecord {
            process_instance_key,
            steps,
            is_held: true,
            tenant_id: lane.tenant_id().to_owned(),
        };
        let intent = ProcessInstanceBatchIntent::Enqueued;
        self.new_event(Payload::ProcessInstanceBatch(intent, record));
        self.start_step_backlog(process_instance_key, &lane);
    }
}
