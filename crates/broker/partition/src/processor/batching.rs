//! Batching: lets requests accumulate behind a round (`docs/adr/0036-fewer-thread-handovers.md`).
//!
//! A round has a fixed cost of a dozen commands or more: a Raft entry, a flush, and the threads that it wakes. A partition
//! that is faster than its clients would pay that for every few requests. A lone request is never delayed.

use std::time::Duration;

use skep_raft::Replication;
use tokio::time::Instant;

use crate::limits;
use crate::processor::event_loop::{Partition, Round};
use crate::state::StateMachine;

/// How the next round waits for more requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Batching {
    /// No delay.
    Off,
    /// Until the rounds in flight are committed, with this deadline.
    BehindCommit(Instant),
    /// Until this deadline, even after that commit. With saturated CPUs, requests would only queue somewhere else.
    Linger(Instant),
    /// Due work waits for that commit, with this deadline; a request does not. See `pacing`.
    Paced(Instant),
    /// Like `Paced`, but even after the commit. With saturated CPUs, followers and views need the time.
    Throttled(Instant),
}

impl Batching {
    /// The number of queued requests that ends the delay.
    pub(super) fn requests(self) -> usize {
        match self {
            Self::Off | Self::BehindCommit(_) => limits::BATCHING_REQUESTS,
            Self::Linger(_) => limits::LINGER_REQUESTS,
            Self::Paced(_) | Self::Throttled(_) => 1,
        }
    }

    /// Whether due work waits.
    pub(super) fn pauses_due_work(self) -> bool {
        matches!(self, Self::Paced(_) | Self::Throttled(_))
    }

    /// Called when the last round in flight commits. The linger scales with the commit latency, so a fast machine does
    /// not idle.
    pub(super) fn committed(&mut self, latency: Duration) {
        *self = match *self {
            Self::Linger(until) if latency >= limits::LINGER_COMMIT_MIN => {
                Self::Linger(until.min(Instant::now() + latency * limits::LINGER_FACTOR))
            }
            Self::Throttled(_) => *self,
            _ => Self::Off,
        };
    }

    fn delay(self, has_round_in_flight: bool, waiting: usize) -> Option<Duration> {
        let until = match self {
            Self::BehindCommit(until) | Self::Paced(until) if has_round_in_flight => until,
            Self::Linger(until) | Self::Throttled(until) => until,
            Self::Off | Self::BehindCommit(_) | Self::Paced(_) => return None,
        };
        let left = until.saturating_duration_since(Instant::now());
        (waiting < self.requests() && !left.is_zero()).then_some(left)
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Starts the delay behind a round that is about to be proposed, unless it was long enough to be worth its cost.
    pub(super) fn begin_batching(&mut self, round: &Round, now_us: u64) {
        let round_us = now_us.saturating_sub(round.began_us);
        let (in_flight, limit) = self.parts.limiter.usage();
        let should_linger = in_flight >= limits::LINGER_IN_FLIGHT_MIN
            // Otherwise backpressure would reject the requests that it waits for.
            && limit >= limits::LINGER_REQUESTS
            && round_us < limits::ROUND_TIME_US
            && self.contention.is_high(&*self.parts.clock, now_us);
        self.batching = if should_linger {
            Batching::Linger(Instant::now() + limits::LINGER_MAX)
        } else if round.due_commands > 0
            && round_us >= limits::PACED_ROUND_US_MIN
            && self.is_due()
            && self.pacing.pauses(now_us)
        {
            if self.contention.is_high(&*self.parts.clock, now_us) {
                Batching::Throttled(Instant::now() + limits::THROTTLE_PAUSE)
            } else {
                Batching::Paced(Instant::now() + limits::PACING_DELAY_MAX)
            }
        } else if round_us < limits::ROUND_SHORT_US {
            Batching::BehindCommit(Instant::now() + limits::BATCHING_DELAY_MAX)
        } else {
            Batching::Off
        };
    }

    /// The remaining delay of the next round, if any.
    pub(super) fn batching_delay(&self) -> Option<Duration> {
        if !(self.scheduler.is_empty() && self.commands.is_empty())
            || self.is_stopping()
            || self.leading.is_none()
        {
            return None;
        }
        let waiting = match self.batching {
            // Commands of other partitions mostly follow from the same burst. A full round of them ends the pause.
            batching
                if batching.pauses_due_work()
                    && self.parts.inbox.len() < limits::ROUND_COMMANDS_MAX =>
            {
                self.parts.inbox.requests()
            }
            _ if self.due.is_empty() => self.parts.inbox.len(),
            _ => return None,
        };
        self.batching.delay(!self.in_flight.is_empty(), waiting)
    }
}
