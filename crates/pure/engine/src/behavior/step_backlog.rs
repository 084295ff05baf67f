//! Releases many steps that a suspension has held: in order, and a window per command (ADR 43).

use std::ops::ControlFlow;

use skep_protocol::{
    Feature, Key, NO_KEY, Payload, ProcessInstanceBatchIntent, ProcessInstanceBatchRecord,
};

use crate::context::Context;
use crate::limits::{HELD_WINDOW, HELD_WINDOW_BYTES};
use crate::state::TenantName;
use crate::step::Step;

impl Context<'_> {
    /// Turns the held steps of an instance into a backlog once they exceed a window.
    pub(crate) fn start_step_backlog(&mut self, instance: Key, lane: &TenantName) {
        if self.feature_level < Feature::STEP_BACKLOG.level || self.state.has_step_backlog(instance)
        {
            return;
        }
        let (mut count, mut bytes, mut is_full) = (0, 0, false);
        self.state.batches_held.scan(
            &(instance, NO_KEY),
            Some(&(instance + 1, NO_KEY)),
            &mut |_, batch| {
                (count, bytes) =
                    (count + 1, bytes + batch.steps.iter().map(|it| it.len()).sum::<usize>());
                is_full = count > HELD_WINDOW || bytes > HELD_WINDOW_BYTES;
                if is_full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            },
        );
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
        let mut oldest = None;
        self.state.batches_held.scan(
            &(instance, NO_KEY),
            Some(&(instance + 1, NO_KEY)),
            &mut |(_, key), batch| {
                oldest = Some((*key, batch.steps.clone()));
                ControlFlow::Break(())
            },
        );
        let Some((key, steps)) = oldest else {
            return self.write_held(instance, ProcessInstanceBatchIntent::Drained, instance, &lane);
        };
        self.write_held(key, ProcessInstanceBatchIntent::Released, instance, &lane);
        if self.state.element_instances.contains(&instance) {
            crate::command::batch::queue_steps(self, key, steps);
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
}
