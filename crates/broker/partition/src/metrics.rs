//! Partition metrics.
//!
//! Each has a row in `docs/reference/metrics.md`. The gauges of the whole node are sampled by
//! `RunningNode::publish_metrics`.

use std::collections::{BTreeMap, HashMap};

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use skep_protocol::{ElementType, ErrorType, PartitionId, Payload, ProcessInstanceIntent};

/// Commands processed, by value type and intent.
pub(crate) const COMMANDS: &str = "skep_commands_total";

/// Commands that the engine rejected.
pub(crate) const REJECTIONS: &str = "skep_rejections_total";

/// Requests refused before processing, by reason.
pub const COMMANDS_REFUSED: &str = "skep_commands_refused_total";

/// Internal commands dropped by a full inbox.
pub(crate) const COMMANDS_DROPPED: &str = "skep_commands_dropped_total";

/// Open job streams.
pub(crate) const JOB_STREAMS: &str = "skep_job_streams";

/// Activated jobs that were yielded because they were not delivered.
pub(crate) const JOBS_YIELDED: &str = "skep_jobs_yielded_total";

/// The metric handles of one partition. A look-up by name would cost more than most commands do.
pub(crate) struct PartitionMetrics {
    partition: String,
    commands: BTreeMap<(u8, u8), Counter>,
    pub(crate) records: Counter,
    pub(crate) processing: Histogram,
    pub(crate) round_commands: Histogram,
    pub(crate) commit: Histogram,
    pub(crate) request: Histogram,
    pub(crate) append_bytes: Histogram,
    pub(crate) requests_queued: Gauge,
    pub(crate) requests_in_flight: Gauge,
    pub(crate) requests_limit: Gauge,
    pub(crate) rounds_in_flight: Gauge,
    pub(crate) last_position: Gauge,
    pub(crate) leader: Gauge,
    pub(crate) dirty_bytes: Gauge,
    pub(crate) checkpoints: Counter,
    pub(crate) checkpoint_failures: Counter,
    pub(crate) checkpoint_time: Histogram,
    pub(crate) replayed: Counter,
    pub(crate) replay_time: Gauge,
    pub(crate) jobs_pushed: Counter,
    instances_started: Counter,
    instances_completed: Counter,
    instances_terminated: Counter,
    /// One gauge for each error type that has had an incident.
    incidents: HashMap<ErrorType, Gauge>,
}

impl PartitionMetrics {
    pub(crate) fn new(partition: PartitionId) -> Self {
        let partition = partition.to_string();
        let label = || [("partition", partition.clone())];
        let instances = |event: &'static str| counter!("skep_process_instances_total", "partition" => partition.clone(), "event" => event);
        Self {
            instances_started: instances("started"),
            instances_completed: instances("completed"),
            instances_terminated: instances("terminated"),
            commands: BTreeMap::new(),
            records: counter!("skep_records_total", &label()),
            processing: histogram!("skep_processing_seconds", &label()),
            round_commands: histogram!("skep_round_commands", &label()),
            commit: histogram!("skep_commit_seconds", &label()),
            request: histogram!("skep_request_seconds", &label()),
            append_bytes: histogram!("skep_append_bytes", &label()),
            requests_queued: gauge!("skep_requests_queued", &label()),
            requests_in_flight: gauge!("skep_requests_in_flight", &label()),
            requests_limit: gauge!("skep_requests_limit", &label()),
            rounds_in_flight: gauge!("skep_rounds_in_flight", &label()),
            last_position: gauge!("skep_last_position", &label()),
            leader: gauge!("skep_partition_leader", &label()),
            dirty_bytes: gauge!("skep_state_dirty_bytes", &label()),
            checkpoints: counter!("skep_checkpoints_total", &label()),
            checkpoint_failures: counter!("skep_checkpoint_failures_total", &label()),
            checkpoint_time: histogram!("skep_checkpoint_seconds", &label()),
            replayed: counter!("skep_replayed_records_total", &label()),
            replay_time: gauge!("skep_replay_seconds", &label()),
            jobs_pushed: counter!("skep_jobs_pushed_total", &label()),
            incidents: HashMap::new(),
            partition,
        }
    }

    /// Counts a command.
    pub(crate) fn command(&mut self, payload: &Payload) {
        let key = (payload.value_type() as u8, payload.intent_number());
        let partition = &self.partition;
        let counter = self.commands.entry(key).or_insert_with(|| {
            let value_type = payload.value_type().name();
            let intent = payload.intent_name();
            counter!(COMMANDS, "partition" => partition.clone(), "value_type" => value_type, "intent" => intent)
        });
        counter.increment(1);
    }

    /// Sets the incident gauges. Types that are not listed become zero: they have no incidents, or another node counts
    /// them.
    pub(crate) fn incidents(&mut self, by_type: &[(ErrorType, u64)]) {
        for (error_type, _) in by_type.iter().filter(|(_, count)| *count > 0) {
            let partition = &self.partition;
            self.incidents.entry(*error_type).or_insert_with(|| {
                gauge!("skep_incidents", "partition" => partition.clone(), "error_type" => error_type.name())
            });
        }
        for (error_type, gauge) in &self.incidents {
            let count =
                by_type.iter().find(|(of, _)| of == error_type).map_or(0, |(_, count)| *count);
            gauge.set(metric_value(count));
        }
    }

    /// Counts the event if it starts or ends a process instance.
    pub(crate) fn element_event(&self, intent: ProcessInstanceIntent, element: ElementType) {
        let counter = match (element, intent) {
            (ElementType::Process, ProcessInstanceIntent::ElementActivated) => {
                &self.instances_started
            }
            (ElementType::Process, ProcessInstanceIntent::ElementCompleted) => {
                &self.instances_completed
            }
            (ElementType::Process, ProcessInstanceIntent::ElementTerminated) => {
                &self.instances_terminated
            }
            _ => return,
        };
        counter.increment(1);
    }

    /// Zeroes the gauges of a replica that has stopped. Its series remain until the process exits.
    pub(crate) fn reset(&mut self) {
        self.incidents(&[]);
        for gauge in [
            &self.leader,
            &self.requests_queued,
            &self.requests_in_flight,
            &self.requests_limit,
            &self.rounds_in_flight,
            &self.dirty_bytes,
        ] {
            gauge.set(0.0);
        }
    }

    /// Counts a rejection. They are rare, so their handles are not cached.
    #[cold]
    pub(crate) fn rejection(&self, payload: &Payload) {
        let (value_type, intent) = (payload.value_type().name(), payload.intent_name());
        let partition = self.partition.clone();
        counter!(REJECTIONS, "partition" => partition, "value_type" => value_type, "intent" => intent)
            .increment(1);
    }
}

/// Seconds from microseconds.
#[expect(clippy::cast_precision_loss, reason = "durations are far below 2^52 microseconds")]
pub fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

/// Converts a count to a metric value.
#[expect(clippy::cast_precision_loss, reason = "figures for people")]
pub fn metric_value(number: u64) -> f64 {
    number as f64
}
