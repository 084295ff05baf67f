//! Releases the effects of committed rounds: responses, job pushes and commands for other partitions.

use std::time::Duration;

use skep_engine::{Effect, Response};
use skep_protocol::{Command, EntryId, Payload};
use skep_raft::Replication;

use crate::jobs::{ActivatedJobs, CommandResult};
use crate::limits;
use crate::metrics::seconds;
use crate::processor::captures::PartRequest;
use crate::processor::event_loop::{Partition, PendingResponse, ProcessedRequest, Round};
use crate::state::{Committed, StateMachine};
use crate::wake_batch::WakeBatch;

/// The crash points before a command is sent to another partition.
fn pass_crash_points(command: &Command) {
    match command.payload {
        Payload::Deployment(..) | Payload::ResourceDeletion(..) => {
            skep_env::crash_point!("distribution.before-send");
        }
        Payload::CommandDistribution(..) => {
            skep_env::crash_point!("distribution.before-acknowledge");
        }
        _ => {}
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Handles the commit of this leader's own entry: releases the oldest round, and the rounds without records that
    /// follow it.
    pub(super) fn committed(&mut self, entry: EntryId, bytes: usize) {
        let now_us = self.parts.clock.monotonic_us();
        self.applied.entry = Some(entry);
        if bytes == 0 {
            return;
        }
        let Some(round) = self.in_flight.pop_front() else {
            panic!("the own {entry:?} is committed, but no round is in flight");
        };
        assert!(
            round.proposed && round.bytes == bytes,
            "{entry:?} has {bytes} bytes, but the oldest round in flight has {}",
            round.bytes
        );
        self.in_flight_bytes -= round.bytes;
        skep_env::simulation::probe("rounds.in-flight", self.parts.id, self.in_flight_bytes as u64);
        let (before, position) =
            (self.applied.position, Committed::after_round(round.last_position));
        assert!(before < position, "{entry:?} moves the position from {before:?} to {position:?}");
        self.applied.position = position;
        self.parts.status.set_position(position);
        let latency_us = now_us.saturating_sub(round.proposed_us);
        self.metrics.commit.record(seconds(latency_us));
        if self.in_flight_bytes == 0 {
            self.batching.committed(Duration::from_micros(latency_us));
        }
        self.release(round, now_us);
        while let Some(round) = self.in_flight.pop_front_if(|round| !round.proposed) {
            self.release(round, now_us);
        }
        assert_eq!(
            self.in_flight.is_empty(),
            self.in_flight_bytes == 0,
            "bytes are in flight without a round"
        );
        self.checkpoints.committed(entry, self.applied.position, bytes);
    }

    /// Releases the effects of a round. It and all earlier rounds must be committed.
    pub(super) fn release(&mut self, round: Round, now_us: u64) {
        let (committed, processed) = (self.applied.position, round.last_position);
        assert!(
            committed.covers(processed),
            "effects of {processed:?} are released at {committed:?}"
        );
        skep_env::crash_point!("partition.committed");
        for ProcessedRequest { bytes, accepted_us } in round.requests {
            let latency_us = now_us.saturating_sub(accepted_us);
            self.metrics.request.record(seconds(latency_us));
            let was_delayed = self.scheduler.was_delayed(accepted_us)
                || self.write_stall.was_delayed(accepted_us);
            let judged_us = (!was_delayed).then_some(latency_us);
            self.parts.limiter.done(bytes, judged_us, now_us);
        }
        for (key, incident) in &round.incidents {
            self.incident_log.raised(self.parts.id, *key, incident, now_us);
        }
        let wakes = WakeBatch::begin();
        for effect in round.effects {
            match effect {
                Effect::Respond { request, response } => self.respond(request.0, response),
                Effect::Send { partition, command } => {
                    let command = *command;
                    pass_crash_points(&command);
                    #[cfg(feature = "mutation")]
                    let command = if skep_engine::mutation::is("sends do not carry the checkpoint")
                    {
                        Command { checkpoint_id: 0, ..command }
                    } else {
                        command
                    };
                    self.parts.transport.send(partition, command);
                }
                Effect::JobsAvailable { job_type } => {
                    self.parts.hub.announcements.announce(&job_type);
                }
                Effect::DistributionRetried { partition, key, attempts }
                    if attempts.is_power_of_two()
                        || attempts.is_multiple_of(limits::RETRIES_PER_WARNING) =>
                {
                    // Keep this wording: operators of Zeebe search their logs for it.
                    tracing::warn!(
                        partition = self.parts.id,
                        attempts,
                        "Failed to receive deployment response for partition {partition} \
                         (on topic 'deployment-response-{key}-{partition}'). Retrying"
                    );
                }
                Effect::DistributionRetried { .. } => {}
                Effect::CheckpointCreated { id, position } => {
                    tracing::debug!(partition = self.parts.id, id, position, "checkpoint created");
                    skep_env::simulation::probe("backup.cut", self.parts.id, position);
                    let checkpoint = Some((id, position));
                    let is_repeated = self.parts.status.backup_checkpoint() == checkpoint;
                    self.parts.status.set_backup_checkpoint(checkpoint);
                    self.request_part(PartRequest { id, position, is_repeated });
                }
            }
        }
        drop(wakes);
        skep_env::crash_point!("partition.answered");
    }

    fn respond(&mut self, request: u64, response: Response) {
        match (self.slots.remove(&request), response) {
            (Some(PendingResponse::Caller(reply)), Response::Jobs { jobs, truncated }) => {
                let transport = self.parts.transport.clone();
                let jobs = ActivatedJobs::new(jobs, truncated, transport, None);
                // If the caller is gone, the jobs are dropped and so yielded.
                reply.send(Ok(CommandResult::Jobs(jobs)));
            }
            (Some(PendingResponse::Caller(reply)), response) => {
                reply.send(Ok(CommandResult::Response(response)));
            }
            (
                Some(PendingResponse::Push { stream, granted }),
                Response::Jobs { jobs, truncated },
            ) => {
                let count = u32::try_from(jobs.len()).unwrap_or(granted).min(granted);
                let credit = self.parts.hub.credit(&stream, count);
                let transport = self.parts.transport.clone();
                self.metrics.jobs_pushed.increment(u64::from(count));
                stream.push(ActivatedJobs::new(jobs, truncated, transport, Some(credit)));
            }
            (Some(PendingResponse::Push { stream, granted }), _) => {
                self.parts.hub.release_credit(&stream, granted);
            }
            (None, Response::Jobs { jobs, truncated }) => {
                // There is no recipient, so yield the jobs.
                let transport = self.parts.transport.clone();
                drop(ActivatedJobs::new(jobs, truncated, transport, None));
            }
            (None, _) => {}
        }
    }
}
