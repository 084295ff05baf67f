//! Job push.
//!
//! Jobs that became available in a round are activated for waiting streams and polls in the same round, so
//! that creating and pushing a job share one entry and one flush.

use std::collections::BTreeSet;

use skep_engine::{Effect, RequestId, Response};
use skep_protocol::{Caller, Command, JobBatchIntent, JobBatchRecord, NO_KEY, Payload};
use skep_raft::Replication;

use crate::handle::AdmissionLevel;
use crate::jobs::{Parked, StreamSlot};
use crate::limits::JOB_REMINDER_US;
use crate::processor::event_loop::{Partition, PendingResponse, Round};
use crate::state::StateMachine;

/// When workers are next reminded of the jobs that have a permit.
#[derive(Default)]
pub(super) struct JobReminder {
    /// Monotonic microseconds.
    pub(super) due_us: u64,
    /// Whether there was a job limit the last time.
    pub(super) has_limits: bool,
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Offers the jobs that have a permit again. A stream misses jobs that were admitted before it was opened, and under
    /// a limit they would block all later ones.
    pub(super) fn remind_workers(&mut self, now_us: u64) {
        let types = if self.may_process() { self.engine.admitted_job_types() } else { None };
        let due_us = now_us.saturating_add(JOB_REMINDER_US);
        self.job_reminder = JobReminder { due_us, has_limits: types.is_some() };
        for job_type in types.into_iter().flatten() {
            self.parts.hub.announcements.announce(&job_type);
            self.streams_with_credit.push(job_type);
        }
    }

    /// Pushes the jobs that the round made available, and those that waited for stream credit.
    pub(super) fn push_jobs(&mut self, now_ms: i64, round: &mut Round) {
        let mut types: BTreeSet<String> =
            std::mem::take(&mut self.streams_with_credit).into_iter().collect();
        let mut announced = BTreeSet::new();
        round.effects.retain_mut(|effect| match effect {
            Effect::JobsAvailable { job_type } => {
                announced.insert(std::mem::take(job_type));
                false
            }
            _ => true,
        });
        types.extend(announced.iter().cloned());
        for job_type in types {
            let all_pushed = self.push_type(&job_type, now_ms, round);
            if !all_pushed
                && announced.contains(&job_type)
                && !self.serve_polls(&job_type, now_ms, round)
            {
                round.effects.push(Effect::JobsAvailable { job_type });
            }
        }
    }

    /// Activates jobs for the parked polls, oldest first. Returns true if no job of the type is left.
    fn serve_polls(&mut self, job_type: &str, now_ms: i64, round: &mut Round) -> bool {
        while self.failure.is_none()
            && self.disk_budget.admits >= AdmissionLevel::Finishing
            && !self.is_stopping()
            && !self.is_full(round)
        {
            let Some((parked, reply)) = self.parts.hub.announcements.take_parked(job_type) else {
                break;
            };
            let Parked { caller, request, .. } = *parked;
            let is_restricted = caller.rights().is_some() || !request.tenant_ids.is_empty();
            let jobs_max = request.jobs_max;
            let (id, effects_before) =
                (self.add_slot(PendingResponse::Caller(reply)), round.effects.len());
            self.process(activation(caller, request), Some(id), now_ms, round);
            let mut answers = round.effects[effects_before..].iter().filter_map(jobs_in);
            if answers.any(|(count, truncated)| count < jobs_max && !truncated) {
                // A worker without a lease leaves the leased jobs.
                return !is_restricted && !self.engine.has_activatable_job(job_type);
            }
        }
        false
    }

    /// Activates jobs of a type for each group of streams; true when none is left for a poll.
    fn push_type(&mut self, job_type: &str, now_ms: i64, round: &mut Round) -> bool {
        let mut all_pushed = false;
        for group in self.parts.hub.groups(job_type) {
            all_pushed |= self.push_group(job_type, group, now_ms, round);
        }
        all_pushed
    }

    /// Activates jobs for the streams of a group, round-robin. Returns true if no job of the type is left.
    fn push_group(&mut self, job_type: &str, group: u64, now_ms: i64, round: &mut Round) -> bool {
        while self.failure.is_none() && round.batch.len() < self.parts.round_bytes_max {
            let Some((stream, granted)) = self.parts.hub.reserve_credit(job_type, group) else {
                return false;
            };
            let command = activate(&stream, granted);
            let id = self.add_slot(PendingResponse::Push { stream: stream.clone(), granted });
            let effects_before = round.effects.len();
            self.process(command, Some(id), now_ms, round);
            let (count, truncated) = jobs_for(id, &mut round.effects, effects_before);
            let count = count.min(granted);
            if count == 0 {
                self.slots.remove(&id.0);
            } else {
                self.slots
                    .insert(id.0, PendingResponse::Push { stream: stream.clone(), granted: count });
            }
            self.parts.hub.release_credit(&stream, granted - count);
            if count < granted && !truncated {
                return !stream.spec.is_restricted() && !self.engine.has_activatable_job(job_type);
            }
            if count == 0
                && (stream.spec.is_restricted() || self.engine.has_activatable_job(job_type))
            {
                // The engine is still indexing a backlog, which writes nothing that would end this round.
                break;
            }
        }
        // Continue in the next round.
        self.streams_with_credit.push(job_type.to_owned());
        false
    }
}

fn activate(stream: &StreamSlot, jobs_max: u32) -> Command {
    let value = JobBatchRecord {
        job_type: stream.spec.job_type.clone(),
        worker: stream.spec.worker.clone(),
        timeout_ms: stream.spec.timeout_ms,
        jobs_max,
        fetch_variables: stream.spec.fetch_variables.clone(),
        with_lease: stream.spec.with_lease,
        tenant_ids: stream.spec.tenant_ids.clone(),
        ..JobBatchRecord::default()
    };
    activation(stream.spec.caller.clone(), value)
}

fn activation(caller: Caller, request: JobBatchRecord) -> Command {
    let command = Command::new(NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, request));
    Command { caller, ..command }
}

/// How many jobs a response holds, and whether there are more; `None` for any other effect.
fn jobs_in(effect: &Effect) -> Option<(u32, bool)> {
    let Effect::Respond { response: Response::Jobs { jobs, truncated }, .. } = effect else {
        return None;
    };
    Some((u32::try_from(jobs.len()).unwrap_or(u32::MAX), *truncated))
}

/// The number of jobs in the response to `id`, and whether there are more. Removes an empty response from `effects`.
fn jobs_for(id: RequestId, effects: &mut Vec<Effect>, from: usize) -> (u32, bool) {
    let is_answer =
        |effect: &Effect| matches!(effect, Effect::Respond { request, .. } if *request == id);
    let Some(at) = effects.iter().skip(from).position(is_answer) else { return (0, false) };
    let at = from + at;
    let (count, truncated) = jobs_in(&effects[at]).unwrap_or((0, false));
    if count == 0 {
        effects.remove(at);
    }
    (count, truncated)
}
