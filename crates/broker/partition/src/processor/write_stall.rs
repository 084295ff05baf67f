//! Write stalls: new work waits while the view's backlog is at its limit (`docs/adr/0078-the-history.md`).
//!
//! Clients retry a rejection, and their retries take the CPU time that the view needs. So only a long stall rejects.

use std::collections::VecDeque;

use skep_raft::Replication;

use crate::handle::{ClientRequest, ViewPressure, is_new_work, view_behind};
use crate::limits;
use crate::processor::event_loop::Partition;
use crate::state::StateMachine;

/// The requests that wait for the view. The limiter counts them, which bounds their number and size.
#[derive(Default)]
pub(super) struct WriteStall {
    pressure: ViewPressure,
    /// When `pressure` last changed, in monotonic microseconds.
    changed_us: u64,
    pub(super) requests: VecDeque<Box<ClientRequest>>,
}

impl WriteStall {
    /// Whether this request has to wait.
    pub(super) fn delays(&self, request: &ClientRequest) -> bool {
        self.pressure != ViewPressure::None && is_new_work(&request.command.payload)
    }

    /// Whether a request may have waited here. If so, its latency must not adjust the backpressure limit.
    pub(super) fn was_delayed(&self, accepted_us: u64) -> bool {
        accepted_us < self.changed_us
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Begins or ends a stall, and schedules or rejects the requests that have waited.
    pub(super) fn advance_write_stall(&mut self) {
        let is_behind = self.disk_budget.is_view_behind && !self.is_stopping();
        let stall = &mut self.write_stall;
        if !is_behind && stall.pressure == ViewPressure::None {
            return;
        }
        let now_us = self.parts.clock.monotonic_us();
        let is_long = now_us.saturating_sub(stall.changed_us) >= limits::WRITE_STALL_US_MAX;
        let pressure = match stall.pressure {
            _ if !is_behind => ViewPressure::None,
            ViewPressure::None => ViewPressure::Delaying,
            ViewPressure::Delaying if !is_long => return,
            ViewPressure::Delaying | ViewPressure::Rejecting => ViewPressure::Rejecting,
        };
        if pressure != stall.pressure {
            (stall.pressure, stall.changed_us) = (pressure, now_us);
            self.parts.limiter.set_view_pressure(pressure);
        }
        for request in std::mem::take(&mut stall.requests) {
            if pressure == ViewPressure::Rejecting {
                self.refuse(request, view_behind());
            } else {
                self.add_request(request);
            }
        }
    }
}
