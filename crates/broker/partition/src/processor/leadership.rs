//! The start and the end of a leadership, and the requests that a replica does not process.

use skep_broker_api::BrokerError;
use skep_protocol::key;
use skep_raft::Replication;

use crate::handle::ClientRequest;
use crate::jobs::CommandResult;
use crate::metrics::seconds;
use crate::processor::batch_window::BatchWindow;
use crate::processor::event_loop::{Partition, PendingResponse};
use crate::state::StateMachine;

impl<E: StateMachine, R: Replication> Partition<E, R> {
    pub(super) fn lead(&mut self, term: u64) {
        assert!(self.leading.is_none(), "term {term} begins while {:?} is led", self.leading);
        assert!(self.in_flight.is_empty(), "term {term} begins with rounds in flight");
        let last = self.applied.entry;
        assert!(
            last.is_none_or(|it| it.term <= term),
            "term {term} is older than the applied {last:?}"
        );
        self.assert_at_committed();
        self.handing_over = false;
        let replay_us = match self.parts.replication.takeover_time() {
            Some(time) => u64::try_from(time.as_micros()).unwrap_or(u64::MAX),
            None => self.parts.clock.monotonic_us().saturating_sub(self.started_us),
        };
        tracing::info!(
            partition = self.parts.id,
            term,
            position = self.applied.position.get(),
            replay_us,
            "leading"
        );
        self.metrics.replay_time.set(seconds(replay_us));
        self.metrics.leader.set(1.0);
        skep_env::simulation::probe("leader.elected", self.parts.id, term);
        self.leading = Some(term);
        let (counter, mut values) = (self.engine.key_counter(), self.engine.reader_values());
        let level = (self.parts.feature_level)();
        let (keys, floor) = self.parts.keys.of_partition(counter, &mut values, level);
        self.key_floor = keys.floor_of_term(counter, term, level);
        self.nothing_due_at_ms = None;
        self.parts.status.set_position(self.applied.position);
        self.parts.status.set_backup_checkpoint(self.engine.last_checkpoint());
        self.engine.has_run_protected().then(&self.parts.on_protected_state);
        self.parts.status.set_leading(Some(term));
        let restart =
            keys.restart_at(level).map(|it| (key::compose(self.parts.id, counter), it.at_ms));
        let timeline = self.parts.feeds.lead((self.engine.readers(), values), keys.floor, restart);
        let first = self.parts.first_command.clone().filter(|_| counter <= keys.floor);
        self.first_commands = [timeline, floor, first].into_iter().flatten().collect();
    }

    /// Steps down as leader of any term up to `term`. The uncommitted state is discarded and its effects are never
    /// released.
    pub(super) fn follow(&mut self, term: u64) {
        if self.leading.is_some_and(|leading| leading <= term) {
            self.leading = None;
            tracing::info!(partition = self.parts.id, "not leading any more");
            self.handing_over = false;
            self.parts.status.set_leading(None);
            self.parts.feeds.follow();
            self.metrics.leader.set(0.0);
            self.abandon("this node is no longer the leader of the partition");
            #[cfg(feature = "mutation")]
            if skep_engine::mutation::is("lost leadership is not followed by a rebuild") {
                return;
            }
            self.needs_rebuild = true;
        }
    }

    /// Drops all uncommitted work. Processed requests fail with an unknown outcome; unprocessed ones are returned.
    pub(super) fn abandon(&mut self, reason: &str) {
        let now_us = self.parts.clock.monotonic_us();
        for round in self.in_flight.drain(..) {
            for taken in round.requests {
                self.parts.limiter.done(taken.bytes, None, now_us);
            }
        }
        self.in_flight_bytes = 0;
        skep_env::simulation::probe("rounds.in-flight", self.parts.id, 0);
        self.reads.abandon(reason);
        self.incident_log.flush(self.parts.id);
        let mut slots: Vec<_> = self.slots.drain().collect();
        // Sort by request id, to keep the simulation deterministic.
        slots.sort_unstable_by_key(|(request, _)| *request);
        for (_, slot) in slots {
            match slot {
                PendingResponse::Caller(reply) => {
                    reply.send(Err(BrokerError::interrupted(reason)));
                }
                PendingResponse::Push { stream, granted } => {
                    self.parts.hub.release_credit(&stream, granted)
                }
            }
        }
        for request in self.take_queued() {
            self.return_request(request);
        }
        self.commands.clear();
        self.due.clear();
        self.batch_window = BatchWindow::default();
    }

    /// Returns requests to their callers for rerouting: all of them on a follower, and the heavy ones during a
    /// shutdown.
    pub(super) fn return_misrouted(&mut self) {
        if self.leading.is_none() {
            for request in self.parts.inbox.take_requests() {
                self.return_request(request);
            }
        }
        if self.is_stopping() {
            // They would delay the shutdown. The next leader can process them.
            for request in self.scheduler.take_heavy() {
                self.return_request(request);
            }
        }
    }

    /// Returns an unprocessed request to its caller, with the command, so that it can be resent.
    pub(super) fn return_request(&self, request: Box<ClientRequest>) {
        self.parts.limiter.done(request.bytes, None, self.parts.clock.monotonic_us());
        let ClientRequest { command, reply, .. } = *request;
        reply.send(Ok(CommandResult::Returned(Box::new(command))));
    }

    /// Rejects an unprocessed request.
    pub(super) fn refuse(&self, request: Box<ClientRequest>, error: BrokerError) {
        metrics::counter!(crate::metrics::COMMANDS_REFUSED, "reason" => "exhausted").increment(1);
        self.parts.limiter.done(request.bytes, None, self.parts.clock.monotonic_us());
        request.reply.send(Err(error));
    }
}
