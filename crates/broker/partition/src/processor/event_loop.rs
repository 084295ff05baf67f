//! The event loop of a stream processor.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::PartitionHealth;
use skep_engine::{BackingError, Effect, Outcome};
use skep_protocol::{Command, EntryId, IncidentRecord, Key};
use skep_raft::limits::DISK_FULL_PROBE_MS;
use skep_raft::{Replication, ReplicationEvent};
use tokio::sync::oneshot;

use crate::handle::{ControlMessage, Inspector};
use crate::jobs::{ResultSender, StreamSlot};
use crate::limits;
use crate::metrics::PartitionMetrics;
use crate::processor::batch_window::BatchWindow;
use crate::processor::batching::Batching;
use crate::processor::captures::Captures;
use crate::processor::checkpoint::Checkpoints;
use crate::processor::committed_readers::PendingReaders;
use crate::processor::contention::CpuContention;
use crate::processor::distributions::Distributions;
use crate::processor::due_queue::DueQueue;
use crate::processor::failure::ReplicaFailure;
use crate::processor::incident_log::IncidentLog;
use crate::processor::pacing::Pacing;
use crate::processor::parts::PartitionParts;
use crate::processor::push::JobReminder;
use crate::processor::reads::Reads;
use crate::processor::scheduler::FairScheduler;
use crate::processor::space::DiskBudget;
use crate::processor::write_stall::WriteStall;
use crate::state::{Committed, Processed, StateMachine, StoreError};

/// The recipient of a response.
pub(super) enum PendingResponse {
    /// A client's request.
    Caller(ResultSender),
    /// A job stream, with the credit that was reserved for it.
    Push { stream: Arc<StreamSlot>, granted: u32 },
}

/// A batch of commands. Their records are proposed as one entry, and their effects are released together.
#[derive(Default)]
pub(super) struct Round {
    pub(super) effects: Vec<Effect>,
    /// Encoded records; empty once they are proposed.
    pub(super) batch: Vec<u8>,
    /// Bytes of the values in its variable records.
    pub(super) value_bytes: usize,
    /// Whether it has a log entry. A round without records only waits for the rounds before it.
    pub(super) proposed: bool,
    pub(super) bytes: usize,
    pub(super) last_position: Processed,
    pub(super) proposed_us: u64,
    /// When it began, and when its last command finished, in monotonic microseconds.
    pub(super) began_us: u64,
    pub(super) at_us: u64,
    pub(super) requests: Vec<ProcessedRequest>,
    pub(super) commands: usize,
    pub(super) due_commands: usize,
    /// Incidents that it raises.
    pub(super) incidents: Vec<(Key, IncidentRecord)>,
}

/// A request that was processed.
pub(super) struct ProcessedRequest {
    pub(super) bytes: usize,
    pub(super) accepted_us: u64,
}

/// The last committed entry that this replica has applied, and its last position.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Applied {
    pub(super) entry: Option<EntryId>,
    pub(super) position: Committed,
}

/// The stream processor of one replica. It runs on one thread.
pub struct Partition<E, R> {
    pub(super) parts: PartitionParts<E, R>,
    pub(super) engine: E,
    /// The store's generation when the engine was built.
    pub(super) engine_generation: u64,
    /// The buffers for what a command produces; empty between commands.
    pub(super) outcome: Outcome,
    /// An empty buffer for the records of the next round.
    pub(super) spare_batch: Vec<u8>,
    pub(super) metrics: PartitionMetrics,
    /// The term that this replica leads.
    pub(super) leading: Option<u64>,
    /// The key counter above which it issues keys in that term.
    pub(super) key_floor: u64,
    /// They precede all other commands of that term.
    pub(super) first_commands: Vec<Command>,
    pub(super) applied: Applied,
    pub(super) slots: HashMap<u64, PendingResponse>,
    pub(super) next_request: u64,
    pub(super) slots_sweep_at: usize,
    /// Rounds whose effects wait for their commit, in order.
    pub(super) in_flight: VecDeque<Round>,
    pub(super) in_flight_bytes: usize,
    /// Client requests that wait for processing.
    pub(super) scheduler: FairScheduler,
    pub(super) commands: VecDeque<Command>,
    pub(super) due: DueQueue,
    /// The engine had nothing due at this time, and nothing has changed since.
    pub(super) nothing_due_at_ms: Option<i64>,
    pub(super) batching: Batching,
    pub(super) pacing: Pacing,
    pub(super) batch_window: BatchWindow,
    pub(super) contention: CpuContention,
    /// A recent reading of this thread's CPU time, and the monotonic time of it; microseconds.
    pub(super) thread_time: (u64, u64),
    /// Job types whose streams have credit again.
    pub(super) streams_with_credit: Vec<String>,
    pub(super) job_reminder: JobReminder,
    pub(super) checkpoints: Checkpoints,
    pub(super) distributions: Distributions,
    pub(super) captures: Captures,
    pub(super) reads: Reads,
    pub(super) incident_log: IncidentLog,
    /// The engine has finished counting the stored incidents.
    pub(super) incidents_counted: bool,
    /// Why the log cannot be written at present.
    pub(super) stalled: Option<String>,
    /// A leadership transfer is in progress, and processing is paused.
    pub(super) handing_over: bool,
    pub(super) disk_budget: DiskBudget,
    pub(super) write_stall: WriteStall,
    /// The activity counter. Two equal readings of an idle partition mean that nothing happened in between.
    pub(super) activity: u64,
    pub(super) quiesce: Vec<oneshot::Sender<u64>>,
    pub(super) inspections: Vec<Inspector>,
    pub(super) pending_readers: Option<PendingReaders>,
    pub(super) needs_rebuild: bool,
    /// The engine could not read its state, so the partition must stop.
    pub(super) failure: Option<BackingError>,
    stopping: bool,
    pub(super) started_us: u64,
    /// When a partition that never waits next publishes its gauges, in monotonic microseconds.
    metrics_due_us: u64,
}

/// Why the event loop exits.
pub(super) enum Exit {
    /// A graceful stop.
    Stopped,
    /// A fatal failure.
    Failed(ReplicaFailure),
}

impl<E: Into<ReplicaFailure>> From<E> for Exit {
    fn from(failure: E) -> Self {
        Self::Failed(failure.into())
    }
}

pub(super) type Step = Result<(), Exit>;

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Builds the engine from the last checkpoint.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn new(parts: PartitionParts<E, R>) -> Result<Self, BackingError> {
        let engine_generation = (parts.checkpoints.generation)();
        let engine = (parts.factory)()?;
        let applied = Applied { entry: parts.checkpoint, position: Committed::stored(&engine) };
        engine.has_run_protected().then(&parts.on_protected_state);
        // A replica with nothing to replay would otherwise never publish its position.
        parts.status.set_position(applied.position);
        parts.status.watchdog.start(&parts.clock);
        parts.feeds.begin(applied.entry, applied.position);
        let now_us = parts.clock.monotonic_us();
        let checkpoints = Checkpoints::new(parts.checkpoint, now_us);
        Ok(Self {
            metrics: PartitionMetrics::new(parts.id),
            engine,
            engine_generation,
            outcome: Outcome::default(),
            spare_batch: Vec::new(),
            leading: None,
            key_floor: 0,
            first_commands: Vec::new(),
            applied,
            slots: HashMap::new(),
            next_request: 1,
            slots_sweep_at: SLOTS_SWEEP_MIN,
            in_flight: VecDeque::new(),
            in_flight_bytes: 0,
            scheduler: FairScheduler::new(parts.limiter.clone()),
            commands: VecDeque::new(),
            due: DueQueue::default(),
            nothing_due_at_ms: None,
            batching: Batching::Off,
            pacing: Pacing::default(),
            batch_window: BatchWindow::default(),
            contention: CpuContention::default(),
            thread_time: (0, 0),
            streams_with_credit: Vec::new(),
            job_reminder: JobReminder::default(),
            checkpoints,
            distributions: Distributions::default(),
            captures: Captures::default(),
            reads: Reads::default(),
            incident_log: IncidentLog::default(),
            incidents_counted: false,
            stalled: None,
            handing_over: false,
            disk_budget: DiskBudget::default(),
            write_stall: WriteStall::default(),
            activity: 0,
            quiesce: Vec::new(),
            inspections: Vec::new(),
            pending_readers: None,
            needs_rebuild: false,
            failure: None,
            stopping: false,
            started_us: now_us,
            metrics_due_us: now_us,
            parts,
        })
    }

    /// Runs until a stop is requested or a fatal failure occurs.
    pub async fn run(mut self) {
        let end = loop {
            match self.step().await {
                Ok(()) => {}
                Err(end) => break end,
            }
        };
        let reason = match end {
            Exit::Stopped => "the broker has stopped".to_owned(),
            Exit::Failed(failure) => {
                let reason = failure.to_string();
                tracing::error!(partition = self.parts.id, %reason, "the partition has stopped");
                reason
            }
        };
        self.metrics.reset();
        self.parts.status.set_health(PartitionHealth::Dead { reason: reason.clone() });
        self.abandon(&reason);
        for request in self.parts.inbox.close() {
            self.return_request(request);
        }
        self.parts.feeds.end().await;
        self.parts.replication.shutdown().await;
    }

    /// Arms the watchdog for the oldest uncommitted round, or else for work that begins now.
    fn arm_watchdog(&self, is_working: bool) {
        let proposed_us = self.in_flight.front().map(|round| round.proposed_us);
        let now_us = || is_working.then(|| self.parts.clock.monotonic_us());
        self.parts.status.watchdog.set_busy_since(proposed_us.or_else(now_us));
    }

    async fn step(&mut self) -> Step {
        self.arm_watchdog(true);
        if let Some(entry) = self.parts.replication.events().take_replaced() {
            self.state_replaced(entry);
        }
        self.take_controls().await?;
        if self.needs_rebuild {
            self.pending_readers = None;
            self.rebuild()?;
        }
        if !self.needs_rebuild {
            self.take_events()?;
        }
        self.engine.set_model_cache_bytes(self.parts.memory.model_cache_bytes());
        // Work may become due when the level rises.
        self.engine.set_feature_level((self.parts.feature_level)());
        self.follow_up_events();
        if self.may_process() && self.batching_delay().is_none() {
            self.round().await?;
            // After an inline flush, a standalone broker has already committed the round.
            if !self.parts.replication.events().is_empty() {
                self.take_events()?;
                self.follow_up_events();
            }
        }
        self.advance_reads()?;
        let now_us = self.parts.clock.monotonic_us();
        self.incident_log.end_period(self.parts.id, now_us);
        if now_us >= self.job_reminder.due_us {
            self.remind_workers(now_us);
        }
        self.advance_checkpoint().await?;
        if self.stopping && self.has_drained() {
            return Err(Exit::Stopped);
        }
        let delay = self.batching_delay();
        if self.has_work(delay.is_some()) {
            if now_us >= self.metrics_due_us {
                self.metrics_due_us = now_us.saturating_add(limits::BUSY_METRICS_INTERVAL_US);
                self.publish_metrics();
            }
            // Raft runs on this thread too.
            tokio::task::yield_now().await;
        } else {
            // A partition in a batching delay, or that waits for its view, is not idle: requests and due work may be waiting.
            if delay.is_none()
                && self.write_stall.requests.is_empty()
                && self.batch_window.is_open()
            {
                self.answer_quiesce();
            }
            self.answer_inspections();
            self.arm_watchdog(false);
            self.wait(delay).await;
        }
        Ok(())
    }

    /// Updates what depends on the committed state and on the role.
    fn follow_up_events(&mut self) {
        self.answer_readers();
        self.watch_space();
        self.advance_write_stall();
        self.advance_batch_window();
        self.publish_distributions();
        self.return_misrouted();
    }

    async fn take_controls(&mut self) -> Step {
        while let Some(control) = self.parts.inbox.take_control() {
            match control {
                ControlMessage::Quiesce(reply) => self.quiesce.push(reply),
                ControlMessage::Inspect(reply) => self.inspections.push(reply),
                ControlMessage::Reachable { partition, reachable } => {
                    self.engine.set_reachable(partition, reachable);
                    self.nothing_due_at_ms = None;
                }
                ControlMessage::Read(query, reply) => self.start_query(query, reply),
                ControlMessage::StreamCredit(job_type) => self.streams_with_credit.push(job_type),
                ControlMessage::CheckpointEnd(position, reply) => {
                    _ = reply.send(self.checkpoint_end(position))
                }
                ControlMessage::Compact(end) => self.compact(end).await?,
                ControlMessage::CheckpointDone(result) => self.checkpoint_done(result).await?,
                ControlMessage::StateDamaged(damage) => return Err(StoreError::from(damage).into()),
                ControlMessage::Diverged(reason) => {
                    return Err(ReplicaFailure::Stopped(reason).into());
                }
                ControlMessage::Backup(step) => self.captures.step(step),
                ControlMessage::CommittedReaders(reply) => self.request_readers(reply),
                ControlMessage::Stop => self.stopping = true,
            }
        }
        Ok(())
    }

    fn take_events(&mut self) -> Step {
        while let Some(event) = self.parts.replication.events().pop() {
            self.activity += 1;
            match event {
                ReplicationEvent::Committed { entry, batch, own } => {
                    let last = self.applied.entry;
                    assert!(
                        last.is_none_or(|it| it.index + 1 == entry.index && it.term <= entry.term),
                        "the committed {entry:?} does not follow {last:?}"
                    );
                    if own && self.leading == Some(entry.term) {
                        self.committed(entry, batch.len());
                    } else {
                        self.replay(entry, batch.clone())?;
                    }
                    self.parts.feeds.committed(entry, batch, self.applied.position);
                }
                ReplicationEvent::Leading { term } => self.lead(term),
                ReplicationEvent::Following { term } => self.follow(term),
                ReplicationEvent::HandingOver(handing_over) => {
                    if handing_over {
                        skep_env::simulation::probe("leader.handover", self.parts.id, 0);
                    }
                    self.handing_over = handing_over;
                }
                ReplicationEvent::StateReplaced { entry } => self.state_replaced(entry),
                ReplicationEvent::Stalled(reason) => self.set_stalled(reason),
                ReplicationEvent::Failed { reason } => {
                    return Err(ReplicaFailure::Stopped(reason).into());
                }
            }
            if self.needs_rebuild {
                break;
            }
        }
        Ok(())
    }

    /// Asserts that the engine's state is exactly the committed state.
    pub(super) fn assert_at_committed(&self) {
        let (committed, processed) = (self.applied.position, self.engine.last_position());
        assert!(committed.is_at(processed), "the engine is at {processed:?}, not at {committed:?}");
    }

    pub(super) fn may_process(&self) -> bool {
        self.leading.is_some()
            && !self.needs_rebuild
            && self.stalled.is_none()
            && !self.parts.status.is_paused()
            && !self.handing_over
            && self.in_flight.len() < skep_env::knob!(limits::ROUNDS_IN_FLIGHT_MAX)
            && self.in_flight_bytes < limits::ROUNDS_IN_FLIGHT_BYTES_MAX
            && self.parts.keys.has_room(self.engine.last_position().ahead_of(self.applied.position))
    }

    fn has_work(&mut self, is_batching: bool) -> bool {
        self.parts.inbox.has_controls()
            || (self.leading.is_some()
                && !self.needs_rebuild
                && (self.reads.has_work() || !self.incidents_counted))
            || (!self.needs_rebuild && !self.parts.replication.events().is_empty())
            || (self.may_process()
                && !is_batching
                // A heavy command waits until all earlier rounds are committed.
                && (!self.scheduler.is_heavy_next() || self.in_flight.is_empty())
                && (!self.scheduler.is_empty()
                    || !self.first_commands.is_empty()
                    || !self.commands.is_empty()
                    || !self.due.is_empty()
                    || !self.streams_with_credit.is_empty()
                    || !self.parts.inbox.is_empty()
                    || self.is_due()))
    }

    /// Whether the engine may have something that is due now.
    pub(super) fn is_due(&mut self) -> bool {
        let now_ms = self.parts.clock.now_ms();
        self.nothing_due_at_ms.is_none_or(|polled_ms| now_ms > polled_ms)
            && self.engine.next_due_ms().is_some_and(|due_ms| due_ms <= now_ms)
    }

    fn has_drained(&mut self) -> bool {
        let is_queue_empty =
            self.scheduler.is_empty() && self.commands.is_empty() && self.parts.inbox.is_empty();
        // A paused partition returns its queued requests when it stops.
        let idle = self.in_flight.is_empty() && (is_queue_empty || self.parts.status.is_paused());
        // Rounds that a full disk blocks were never acknowledged, so they can be dropped.
        self.stalled.is_some() || self.leading.is_none() || (idle && self.is_checkpointed())
    }

    pub(super) fn is_stopping(&self) -> bool {
        self.stopping
    }

    async fn wait(&mut self, batching_delay: Option<Duration>) {
        self.publish_metrics();
        let mut wait_ms = skep_env::knob!(limits::DUE_SLEEP_MAX_MS);
        if self.leading.is_some()
            && !self.parts.status.is_paused()
            && !(batching_delay.is_some() && self.batching.pauses_due_work())
            && let Some(due_ms) = self.engine.next_due_ms()
        {
            let until_due = due_ms.saturating_sub(self.parts.clock.now_ms());
            wait_ms = wait_ms.min(u64::try_from(until_due).unwrap_or(0).max(1));
        }
        if self.distributions.any() {
            wait_ms = wait_ms.min(limits::DISTRIBUTION_LOOK_US / 1_000);
        }
        if self.job_reminder.has_limits {
            wait_ms = wait_ms.min(limits::JOB_REMINDER_US / 1_000);
        }
        if self.disk_budget.is_view_behind {
            wait_ms = wait_ms.min(limits::VIEW_BACKLOG_POLL_MS);
        }
        if self.checkpoints.is_waiting() && !self.captures.blocks_checkpoints() {
            wait_ms = wait_ms.min(limits::CHECKPOINT_FLUSH_POLL_MS);
        }
        if self.is_space_low() || self.stalled.is_some() {
            // Work may be due but not admitted, so poll at a fixed interval.
            wait_ms = DISK_FULL_PROBE_MS;
        }
        if !self.batch_window.is_open() && self.stalled.is_none() {
            wait_ms = wait_ms.min(limits::BATCH_WINDOW_POLL_MS);
        }
        let (inbox, timeout) = (self.parts.inbox.clone(), Duration::from_millis(wait_ms));
        if let Some(delay) = batching_delay {
            inbox.set_wake_threshold(self.batching.requests());
            let _ = tokio::time::timeout(timeout.min(delay), inbox.wake.notified()).await;
            inbox.set_wake_threshold(0);
        } else {
            let _ = tokio::time::timeout(timeout, inbox.wake.notified()).await;
        }
    }
}

/// The number of pending responses at which those of departed callers are first swept.
pub(super) const SLOTS_SWEEP_MIN: usize = 1_000;
