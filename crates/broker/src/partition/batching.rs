//! Lets requests accumulate while a round is in flight (`docs/adr/0036-fewer-thread-handovers.md`).
//!
//! A round has a fixed cost of a dozen commands or more: a Raft entry, a flush, and the threads that it wakes. A partition
//! that is faster than its clients would pay that for every few requests. A lone request is never delayed.

use std::time::Duration;

use tokio::time::Instant;

use crate::limits;
use crate::partition::Processing;
use crate::partition::processor::Partition;
use crate::replication::Replication;

impl<E: Processing, R: Replication> Partition<E, R> {
    /// Starts the delay behind a round that is about to be proposed, unless it was long enough to be worth its cost.
    pub(super) fn begin_batching(&mut self, round_us: u64) {
        let is_short = round_us < limits::ROUND_SHORT_US;
        self.batching_until = is_short.then(|| Instant::now() + limits::BATCHING_DELAY_MAX);
    }

    /// How long the next round waits at most, if it does. The commit of the rounds in flight ends the wait too.
    pub(super) fn batching_delay(&self) -> Option<Duration> {
        let until = self.batching_until.filter(|_| !self.held.is_empty() && !self.is_stopping())?;
        let has_backlog =
            !(self.turns.is_empty() && self.due.is_empty() && self.commands.is_empty());
        if has_backlog || self.parts.inbox.len() >= limits::BATCHING_REQUESTS {
            return None;
        }
        until.checked_duration_since(Instant::now()).filter(|left| !left.is_zero())
    }
}
