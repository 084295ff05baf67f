//! One round: processes queued commands, and proposes their records as one entry.

use std::collections::VecDeque;

use bytes::Bytes;
use skep_broker_api::BrokerError;
use skep_engine::{Outcome, RequestId};
use skep_protocol::{Command, DeploymentIntent, IncidentIntent, Payload, PurgeIntent, codec};
use skep_raft::Replication;

use crate::handle::ClientRequest;
use crate::limits;
use crate::metrics::{metric_value, seconds};
use crate::processor::event_loop::{
    Partition, PendingResponse, ProcessedRequest, Round, SLOTS_SWEEP_MIN, Step,
};
use crate::processor::scheduler::Refused;
use crate::processor::{batch_window, pacing};
use crate::state::StateMachine;

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Processes queued commands up to the limits of a round, and proposes their records.
    pub(super) async fn round(&mut self) -> Step {
        let Some(term) = self.leading else { return Ok(()) };
        let started_us = self.parts.clock.monotonic_us();
        let now_ms = self.parts.clock.now_ms();
        if started_us.saturating_sub(self.thread_time.1) >= limits::THREAD_TIME_AGE_US_MAX {
            self.thread_time = (self.parts.clock.thread_us(), started_us);
        }
        let mut round = Round { began_us: started_us, at_us: started_us, ..Round::default() };
        for command in std::mem::take(&mut self.first_commands) {
            self.process(command, None, now_ms, &mut round);
        }
        self.poll_due_work(now_ms, &mut round);
        self.fill();
        self.process_waiting(now_ms, &mut round);
        self.push_jobs(now_ms, &mut round);
        if let Some(failure) = self.failure.take().or_else(|| self.engine.take_failure()) {
            return Err(failure.into());
        }
        if round.commands == 0 && round.effects.is_empty() && round.requests.is_empty() {
            return Ok(());
        }
        self.activity += 1;
        self.nothing_due_at_ms = None;
        let now_us = self.parts.clock.monotonic_us();
        self.metrics.processing.record(seconds(now_us.saturating_sub(started_us)));
        self.metrics.round_commands.record(metric_value(round.commands as u64));
        self.finish_round(term, round, now_us).await
    }

    /// Due work waits in a queue of its own, so that a burst of it shares rounds with clients.
    fn poll_due_work(&mut self, now_ms: i64, round: &mut Round) {
        if !self.due.is_empty() || !self.is_due() {
            return;
        }
        let effects_before = round.effects.len();
        let mut due = self.engine.due(now_ms, &mut round.effects);
        // The engine lists the commands that are not admitted again next time.
        due.retain(|command| {
            self.disk_budget.admits.allows(&command.payload)
                && (self.batch_window.is_open() || !batch_window::is_step(command))
        });
        self.due.refill(due, &|command| self.engine.subject_of(command));
        if self.due.is_empty() && round.effects.len() == effects_before {
            self.nothing_due_at_ms = Some(now_ms);
        }
    }

    /// Moves requests and commands from the inbox to the scheduler. Heavy requests do not count towards the limit.
    fn fill(&mut self) {
        loop {
            let waiting = self.scheduler.ordinary().max(self.commands.len());
            let max = skep_env::knob!(limits::ROUND_COMMANDS_MAX).saturating_sub(waiting);
            let mut requests = VecDeque::new();
            self.parts.inbox.take(max, &mut requests, &mut self.commands);
            if requests.is_empty() {
                return;
            }
            for request in requests {
                self.add_request(request);
            }
        }
    }

    /// Queues a request, or rejects it if the queues of heavy commands are full.
    pub(super) fn add_request(&mut self, request: Box<ClientRequest>) {
        if self.write_stall.delays(&request) {
            self.write_stall.requests.push_back(request);
            return;
        }
        let engine = &self.engine;
        if let Err(refused) = self.scheduler.add(request, &|command| engine.subject_of(command)) {
            self.refuse_all(vec![refused]);
        }
    }

    /// Removes all requests that [`Self::add_request`] has queued.
    pub(super) fn take_queued(&mut self) -> VecDeque<Box<ClientRequest>> {
        let mut requests = self.scheduler.take_all();
        requests.append(&mut self.write_stall.requests);
        requests
    }

    fn refuse_all(&self, refused: Vec<Refused>) {
        for (request, error) in refused {
            self.refuse(request, error);
        }
    }

    /// Interleaves client requests, commands of other partitions and due work.
    fn process_waiting(&mut self, now_ms: i64, round: &mut Round) {
        let due_max = skep_env::knob!(limits::ROUND_DUE_COMMANDS_MAX);
        self.scheduler.expire_queues(round.at_us);
        while self.failure.is_none() && !self.is_full(round) {
            if self.scheduler.is_heavy_next() {
                if self.scheduler.take_internal_slot() {
                    self.process_internal(now_ms, round);
                }
                if round.commands == 0 && self.in_flight.is_empty() {
                    self.process_next_request(now_ms, round);
                }
                return;
            }
            let may_run_internal = self.scheduler.may_run_internal();
            let any_request = self.process_next_request(now_ms, round);
            let round_us = round.at_us.saturating_sub(round.began_us);
            let is_spent = round.due_commands > 0
                && self.scheduler.is_empty()
                && pacing::is_spent(round_us, round.requests.len());
            let command = if may_run_internal { self.commands.pop_front() } else { None };
            let has_due = may_run_internal
                && round.due_commands < due_max
                && !is_spent
                && !self.due.is_empty();
            if !any_request && command.is_none() && !has_due {
                return;
            }
            if let Some(command) = command {
                self.process(command, None, now_ms, round);
            }
            if has_due && let Some(due) = self.due.pop() {
                round.due_commands += 1;
                self.process_due(due, now_ms, round);
                // The engine lists a backlog in small parts, and it has to keep up with many clients.
                if round.due_commands < due_max && !self.scheduler.is_empty() {
                    self.poll_due_work(now_ms, round);
                }
            }
        }
    }

    /// Fills a round with due work and commands of other partitions, which a queue of expensive requests would starve.
    fn process_internal(&mut self, now_ms: i64, round: &mut Round) {
        while self.failure.is_none()
            && !self.is_full(round)
            && !(self.commands.is_empty() && self.due.is_empty())
        {
            if let Some(command) = self.commands.pop_front() {
                self.process(command, None, now_ms, round);
            }
            if let Some(due) = self.due.pop() {
                self.process_due(due, now_ms, round);
            }
        }
    }

    fn process_due(&mut self, command: Command, now_ms: i64, round: &mut Round) {
        let is_step = batch_window::is_step(&command);
        self.process(command, None, now_ms, round);
        if is_step {
            self.count_batch_step(round.at_us);
        }
    }

    /// Whether a round has reached its limit of commands, bytes or time.
    pub(super) fn is_full(&self, round: &Round) -> bool {
        round.commands >= skep_env::knob!(limits::ROUND_COMMANDS_MAX)
            || round.batch.len() >= self.parts.round_bytes_max
            || round.value_bytes >= limits::ROUND_VALUE_BYTES_MAX
            || round.at_us.saturating_sub(round.began_us) >= limits::ROUND_TIME_US
    }

    /// Processes the next scheduled request. Returns false if there is none.
    fn process_next_request(&mut self, now_ms: i64, round: &mut Round) -> bool {
        let Some(request) = self.scheduler.next() else { return false };
        if request.reply.is_closed() {
            // The caller timed out or disconnected while the request was queued.
            self.parts.limiter.done(request.bytes, None, round.at_us);
            return true;
        }
        self.sweep_slots();
        if self.slots.len() >= limits::ANSWERS_PENDING_MAX {
            let reason = format!(
                "{} requests are awaiting a result, which is the limit; await fewer results",
                limits::ANSWERS_PENDING_MAX
            );
            self.refuse(request, BrokerError::exhausted(reason));
            return true;
        }
        self.pacing.last_request_us = Some(round.at_us);
        let id = self.add_slot(PendingResponse::Caller(request.reply));
        round
            .requests
            .push(ProcessedRequest { bytes: request.bytes, accepted_us: request.accepted_us });
        self.process(request.command, Some(id), now_ms, round);
        true
    }

    pub(super) fn add_slot(&mut self, slot: PendingResponse) -> RequestId {
        let id = self.next_request;
        self.next_request += 1;
        self.slots.insert(id, slot);
        RequestId(id)
    }

    /// Removes the pending responses of callers that are gone.
    fn sweep_slots(&mut self) {
        if self.slots.len() >= self.slots_sweep_at {
            self.slots.retain(|_, slot| match slot {
                PendingResponse::Caller(reply) => !reply.is_closed(),
                PendingResponse::Push { .. } => true,
            });
            self.slots_sweep_at = (self.slots.len() * 2).max(SLOTS_SWEEP_MIN);
        }
    }

    /// Processes a command. If it carries a newer backup checkpoint from its sender, that checkpoint is created first.
    pub(super) fn process(
        &mut self,
        command: Command,
        request: Option<RequestId>,
        now_ms: i64,
        round: &mut Round,
    ) {
        if let Some(first) = self.engine.checkpoint_before(&command) {
            self.process_one(first, None, now_ms, round);
        }
        if self.failure.is_none() {
            self.process_one(command, request, now_ms, round);
        }
    }

    fn process_one(
        &mut self,
        command: Command,
        request: Option<RequestId>,
        now_ms: i64,
        round: &mut Round,
    ) {
        self.metrics.command(&command.payload);
        if let Payload::Deployment(DeploymentIntent::Distribute, _) = &command.payload {
            // Keep this wording: operators of Zeebe search their logs for it.
            tracing::debug!(
                "Deployment DISTRIBUTE command for deployment {} was written on partition {}",
                command.key,
                self.parts.id
            );
        }
        let level = (self.parts.feature_level)();
        self.engine.set_feature_level(level);
        self.engine.set_key_floor(self.key_floor);
        self.engine.process(command, request, now_ms, &mut self.outcome);
        round.commands += 1;
        self.charge_time(round);
        let outcome = &mut self.outcome;
        if let Some(failure) = outcome.failure.take() {
            self.failure = Some(failure);
            *outcome = Outcome::default();
            return;
        }
        if !outcome.records.is_empty() {
            let value_bytes_before = round.value_bytes;
            self.metrics.records.increment(outcome.records.len() as u64);
            for record in &outcome.records {
                if record.rejection.is_some() {
                    self.metrics.rejection(&record.payload);
                }
                match &record.payload {
                    Payload::Incident(IncidentIntent::Created, incident) => {
                        round.incidents.push((record.key, incident.clone()));
                    }
                    Payload::ProcessInstance(intent, element) => {
                        self.metrics.element_event(*intent, element.element_type());
                    }
                    Payload::Variable(_, variable) => round.value_bytes += variable.value.len(),
                    Payload::Purge(PurgeIntent::Purged, purge) => {
                        let (partition, id) = (self.parts.id, purge.purge_id);
                        tracing::info!(partition, id, "purging: all data is deleted");
                    }
                    _ => {}
                }
            }
            if round.batch.is_empty() {
                round.batch = std::mem::take(&mut self.spare_batch);
            }
            // A buffer that grows while it is written is copied several times. Scopes that share a value make the estimate
            // too large, hence its limit.
            let estimate = outcome.records.len() * limits::RECORD_BYTES_USUAL
                + (round.value_bytes - value_bytes_before);
            let usual = limits::ROUND_BYTES_USUAL.saturating_sub(round.batch.len());
            round.batch.reserve(estimate.min(limits::ENTRY_RESERVED_BYTES_MAX).max(usual));
            codec::encode_entry_at(level, &outcome.records, &mut round.batch);
        }
        round.effects.append(&mut outcome.effects);
        outcome.recycle_records();
        outcome.effects.shrink_to(limits::ROUND_COMMANDS_MAX);
    }

    /// Charges the last command's processing time to the schedulers. A heavy command gives its subject a queue of its
    /// own.
    fn charge_time(&mut self, round: &mut Round) {
        let now_us = self.parts.clock.monotonic_us();
        let mut spent_us = now_us.saturating_sub(round.at_us);
        if spent_us >= limits::HEAVY_COMMAND_US {
            // Cap the elapsed time by the thread's CPU time: being preempted does not make a command heavy.
            let (thread_us, read_at_us) = self.thread_time;
            let worked_us = self.parts.clock.thread_us().saturating_sub(thread_us);
            let before_us = round.at_us.saturating_sub(read_at_us);
            spent_us = spent_us.min(worked_us.saturating_sub(before_us));
        }
        round.at_us = now_us;
        self.due.charge(spent_us);
        let is_heavy = spent_us >= limits::HEAVY_COMMAND_US;
        let needs_subject = is_heavy || self.scheduler.has_heavy_queues();
        let subject =
            if needs_subject { skep_engine::subject(&self.outcome.records) } else { None };
        if self.scheduler.charge(spent_us, subject.as_deref(), now_us) {
            let engine = &self.engine;
            let refused = self.scheduler.requeue(&|command| engine.subject_of(command));
            self.refuse_all(refused);
        }
    }

    async fn finish_round(&mut self, term: u64, mut round: Round, now_us: u64) -> Step {
        round.last_position = self.engine.last_position();
        round.proposed_us = now_us;
        if round.batch.is_empty() {
            // The round wrote nothing, but its responses may reveal uncommitted state, so it waits for the earlier
            // rounds.
            if self.in_flight.is_empty() {
                self.release(round, now_us);
            } else {
                self.in_flight.push_back(round);
            }
            return Ok(());
        }
        round.bytes = round.batch.len();
        round.proposed = true;
        self.metrics.append_bytes.record(metric_value(round.bytes as u64));
        let batch = Bytes::from(std::mem::take(&mut round.batch));
        self.begin_batching(&round, now_us);
        self.in_flight_bytes += round.bytes;
        self.in_flight.push_back(round);
        skep_env::simulation::probe("rounds.in-flight", self.parts.id, self.in_flight_bytes as u64);
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("answers come before their commit")
            && let Some(round) = self.in_flight.back_mut()
        {
            let effects = std::mem::take(&mut round.effects);
            self.release(Round { effects, ..Round::default() }, now_us);
        }
        self.parts
            .replication
            .set_idle(self.in_flight.len() == 1 && self.batching_delay().is_some());
        self.parts.replication.propose(term, batch.clone()).await?;
        self.spare_batch = reclaim(batch);
        Ok(())
    }
}

/// The emptied buffer of a proposed batch, unless it is large or the log still holds it. A standalone log has copied it.
fn reclaim(batch: Bytes) -> Vec<u8> {
    match batch.try_into_mut() {
        Ok(mut buffer) if buffer.capacity() <= limits::ROUND_BYTES_MAX => {
            buffer.clear();
            buffer.into()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(capacity: usize) -> Bytes {
        let mut buffer = Vec::with_capacity(capacity);
        buffer.extend_from_slice(b"records");
        buffer.into()
    }

    #[test]
    fn a_buffer_is_reclaimed_empty_unless_it_is_shared_or_large() {
        let buffer = reclaim(batch(100));
        assert_eq!((buffer.len(), buffer.capacity()), (0, 100));
        let shared = batch(100);
        assert_eq!(reclaim(shared.clone()).capacity(), 0);
        assert_eq!(&*shared, b"records");
        assert_eq!(reclaim(batch(limits::ROUND_BYTES_MAX + 1)).capacity(), 0);
    }
}
