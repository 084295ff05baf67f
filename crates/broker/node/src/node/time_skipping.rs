//! Time skipping: a virtual clock that stops at each due date, and does not move while a job worker is busy.
//!
//! A test may hold a job on purpose, to see it time out. So each wait has a limit in real time.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use skep_broker_api::BrokerError;
use skep_engine::read::{Agenda, AgendaQuery, OpenJob, StateQuery, StateResult};
use skep_protocol::Key;
use tokio::time::Instant;

use crate::limits::{
    SKIP_CONNECTED_WORKER_WAIT, SKIP_JOB_WAIT, SKIP_POLL_GAP, SKIP_POLL_INTERVAL, SKIP_STOP_WAIT,
    SKIP_STOPS_MAX,
};
use crate::node::RunningNode;

/// The jobs that the clock has waited for in vain. A later skip does not wait for them again.
#[derive(Default)]
pub(super) struct HeldJobs(Mutex<BTreeSet<Key>>);

/// One skip in progress.
struct Skip<'a> {
    node: &'a RunningNode,
    /// The types of the held jobs. Their worker would hold the next ones too.
    held_types: BTreeSet<String>,
    waits_for_workers: bool,
    warnings: Vec<String>,
}

impl RunningNode {
    /// Moves the clock through the due dates on the way, in their order. Returns warnings.
    ///
    /// # Errors
    /// Unavailable when this node runs by the wall clock, or a partition has stopped.
    pub async fn skip_time(&self, offset_ms: i64) -> Result<Vec<String>, BrokerError> {
        if offset_ms < 0 {
            return self.advance_clock(offset_ms).await.map(|_| Vec::new());
        }
        let clock = self.controlled()?;
        let (held_types, warnings) = Default::default();
        let mut skip = Skip { node: self, held_types, waits_for_workers: true, warnings };
        let (mut left_ms, mut stops) = (offset_ms, 0);
        loop {
            let next_due_ms = skip.settle().await?;
            if left_ms == 0 {
                return Ok(skip.warnings);
            }
            let mut step_ms = next_due_ms.saturating_sub(self.clock().now_ms()).clamp(0, left_ms);
            if stops == SKIP_STOPS_MAX && step_ms < left_ms {
                skip.warn(format!(
                    "the clock stopped at {SKIP_STOPS_MAX} due dates and jumped over the remaining {left_ms} ms, \
                     so repetitions were left out; advance it in smaller steps"
                ));
                step_ms = left_ms;
            }
            clock.advance(step_ms);
            (left_ms, stops) = (left_ms - step_ms, stops + 1);
        }
    }

    /// The job types with an open stream or long poll.
    fn connected_job_types(&self) -> BTreeSet<String> {
        let streams = self.0.hub.status().into_iter().map(|it| it.spec.job_type);
        streams.chain(self.0.hub.announcements.awaited()).collect()
    }

    /// The agenda of all partitions.
    async fn agenda(&self, query: AgendaQuery) -> Result<Agenda, BrokerError> {
        let mut all = Agenda { next_due_ms: i64::MAX, jobs: Vec::new() };
        for partition in 1..=skep_broker_api::Backend::partitions(self) {
            let query = StateQuery::Agenda(query.clone());
            let StateResult::Agenda(agenda) = self.read(partition, query, SKIP_STOP_WAIT).await?
            else {
                return Err(BrokerError::internal("unexpected result of an agenda query"));
            };
            all.next_due_ms = all.next_due_ms.min(agenda.next_due_ms);
            all.jobs.extend(agenda.jobs);
        }
        Ok(all)
    }
}

impl Skip<'_> {
    /// Waits until the partitions and the job workers are idle. Returns the next due date.
    async fn settle(&mut self) -> Result<i64, BrokerError> {
        let (node, started) = (self.node, Instant::now());
        let mut first_seen = BTreeMap::new();
        loop {
            let after_ms = node.clock().now_ms();
            let activity = node.idle_activity().await;
            let connected = node.connected_job_types();
            let mut job_types = connected.clone();
            job_types.extend(node.0.registry.workers.polled_within(SKIP_POLL_GAP));
            let job_types = job_types.into_iter().collect();
            let agenda = node.agenda(AgendaQuery { after_ms, job_types }).await?;
            if !self.waits_for_workers {
                return Ok(agenda.next_due_ms);
            }
            let is_busy = self.has_busy_worker(&agenda.jobs, &connected, &mut first_seen);
            // A job may have ended between the two, and its instance may not have reached the next wait state.
            if !is_busy && node.idle_activity().await == activity {
                return Ok(agenda.next_due_ms);
            }
            if started.elapsed() >= SKIP_STOP_WAIT {
                self.waits_for_workers = false;
                self.warn(format!(
                    "job workers or clients were still busy after {} s, so the clock went on without them",
                    SKIP_STOP_WAIT.as_secs()
                ));
            } else if is_busy {
                tokio::time::sleep(SKIP_POLL_INTERVAL).await;
            }
        }
    }

    /// Whether the clock still waits for one of these jobs. Marks those as held whose time is up.
    fn has_busy_worker(
        &mut self,
        jobs: &[OpenJob],
        connected: &BTreeSet<String>,
        first_seen: &mut BTreeMap<Key, (Instant, bool)>,
    ) -> bool {
        let node = self.node;
        let mut held = node.0.held_jobs.0.lock();
        let open: BTreeSet<Key> = jobs.iter().map(|job| job.key).collect();
        held.retain(|key| open.contains(key));
        let mut is_busy = false;
        for OpenJob { key, job_type, is_activated } in jobs {
            if held.contains(key) || self.held_types.contains(job_type) {
                held.insert(*key);
                continue;
            }
            let (since, had_worker) = first_seen.entry(*key).or_insert((Instant::now(), false));
            *had_worker |= *is_activated && connected.contains(job_type);
            let limit = if *had_worker { SKIP_CONNECTED_WORKER_WAIT } else { SKIP_JOB_WAIT };
            if since.elapsed() < limit {
                is_busy = true;
                continue;
            }
            held.insert(*key);
            self.held_types.insert(job_type.clone());
            // A worker of another tenant never takes an activatable job, which is no fault.
            if *is_activated {
                self.warn(format!(
                    "job {key} of type '{job_type}' was still activated after {} s, so the clock went on and the \
                     job may time out; end it first, or let the clock jump if you want the timeout",
                    limit.as_secs()
                ));
            }
        }
        is_busy
    }

    fn warn(&mut self, warning: String) {
        tracing::warn!("{warning}");
        self.warnings.push(warning);
    }
}
