//! Flow control of batch operations by the view's lag (ADR 43).
//!
//! A step is a few bytes of log, but may cost the view milliseconds, so the limit on its backlog does not notice. Steps
//! therefore run in windows: after each, they wait until the view has written it. The time that this took sizes the next.

use skep_protocol::{Command, Payload};
use skep_raft::Replication;

use crate::limits::{
    BATCH_WINDOW_AGE_US_MAX, BATCH_WINDOW_STEPS_MAX, BATCH_WINDOW_STEPS_MIN,
    BATCH_WINDOW_TARGET_US, BATCH_WINDOW_WAIT_US_MAX,
};
use crate::processor::event_loop::Partition;
use crate::state::{Committed, Processed, StateMachine};

/// The window of all batch operations of a partition. Times are monotonic microseconds.
#[derive(Debug)]
pub(super) struct BatchWindow {
    size: u64,
    phase: Phase,
}

#[derive(Clone, Copy, Debug)]
enum Phase {
    Open {
        since_us: u64,
        steps: u64,
    },
    /// Full, and not committed up to this position.
    Committing(Processed),
    /// Committed, and not in the view up to this position.
    Writing {
        since_us: u64,
        position: u64,
    },
}

impl Default for BatchWindow {
    fn default() -> Self {
        Self { size: BATCH_WINDOW_STEPS_MIN, phase: Phase::Open { since_us: 0, steps: 0 } }
    }
}

/// Whether a due command is a step of a batch operation.
pub(super) fn is_step(command: &Command) -> bool {
    matches!(command.payload, Payload::BatchOperationExecution(..))
}

impl BatchWindow {
    pub(super) fn is_open(&self) -> bool {
        matches!(self.phase, Phase::Open { .. })
    }

    /// Counts a step whose records end at `position`.
    fn count(&mut self, position: Processed, now_us: u64) {
        let Phase::Open { since_us, steps } = &mut self.phase else { return };
        if now_us.saturating_sub(*since_us) > BATCH_WINDOW_AGE_US_MAX {
            self.size = BATCH_WINDOW_STEPS_MIN;
        }
        *steps += 1;
        if *steps >= self.size {
            self.phase = Phase::Committing(position);
        }
    }

    /// Opens the next window if the view has written the last. Returns whether it did.
    fn poll(
        &mut self,
        committed: Committed,
        now_us: u64,
        has_written: impl Fn(u64) -> bool,
    ) -> bool {
        if matches!(self.phase, Phase::Committing(position) if committed.covers(position)) {
            self.phase = Phase::Writing { since_us: now_us, position: committed.get() };
        }
        let Phase::Writing { since_us, position } = self.phase else { return false };
        let waited_us = now_us.saturating_sub(since_us);
        if waited_us < BATCH_WINDOW_WAIT_US_MAX && !has_written(position) {
            return false;
        }
        let fitting = self.size * BATCH_WINDOW_TARGET_US / waited_us.max(1);
        self.size =
            fitting.min(self.size * 2).clamp(BATCH_WINDOW_STEPS_MIN, BATCH_WINDOW_STEPS_MAX);
        self.phase = Phase::Open { since_us: now_us, steps: 0 };
        true
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Counts a step that was just processed. The engine lists those that do not fit the window again.
    pub(super) fn count_batch_step(&mut self, now_us: u64) {
        self.batch_window.count(self.engine.last_position(), now_us);
        if !self.batch_window.is_open() {
            self.due.retain(|command| !is_step(command));
        }
    }

    /// Lets batch operations continue if the view has caught up with them.
    pub(super) fn advance_batch_window(&mut self) {
        if self.batch_window.is_open() {
            return;
        }
        let now_us = self.parts.clock.monotonic_us();
        if self.batch_window.poll(self.applied.position, now_us, &self.parts.view_has_written) {
            self.nothing_due_at_ms = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs windows against a view that needs so long for a step. Returns their sizes.
    fn run(window: &mut BatchWindow, now_us: &mut u64, step_us: u64, windows: usize) -> Vec<u64> {
        let position = Processed::new(7);
        let one = |_| {
            let mut steps = 0;
            while window.is_open() {
                window.count(position, *now_us);
                steps += 1;
            }
            assert!(!window.poll(Committed::default(), *now_us, |_| true), "it is not committed");
            let (committed, written_us) =
                (Committed::after_round(position), *now_us + steps * step_us);
            while !window.poll(committed, *now_us, |_| *now_us >= written_us) {
                *now_us += 1_000;
            }
            steps
        };
        (0..windows).map(one).collect()
    }

    #[test]
    fn the_window_follows_the_cost_of_a_step() {
        let (window, now_us) = (&mut BatchWindow::default(), &mut 0);
        assert_eq!(run(window, now_us, 0, 8), [5, 10, 20, 40, 80, 160, 200, 200]);
        assert_eq!(run(window, now_us, 5_000, 3), [200, 30, 30]);
        assert_eq!(run(window, now_us, 100_000, 3), [30, 5, 5]);
    }

    #[test]
    fn a_later_operation_begins_with_the_smallest_window() {
        let (window, now_us) = (&mut BatchWindow::default(), &mut 0);
        run(window, now_us, 0, 8);
        *now_us += 2 * BATCH_WINDOW_AGE_US_MAX;
        assert_eq!(run(window, now_us, 0, 2), [5, 10]);
    }

    #[test]
    fn a_view_that_hangs_only_slows_the_steps() {
        let (window, now_us) = (&mut BatchWindow::default(), &mut 0);
        assert_eq!(run(window, now_us, u32::MAX.into(), 3), [5, 5, 5]);
        assert_eq!(*now_us, 3 * BATCH_WINDOW_WAIT_US_MAX);
    }
}
