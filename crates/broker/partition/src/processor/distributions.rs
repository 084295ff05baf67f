//! Reports unacknowledged distributions.
//!
//! The leader periodically samples the commands that other partitions have not acknowledged. It publishes them in its
//! status and as metrics, and logs a warning when they are overdue.

use std::collections::BTreeMap;

use metrics::{Gauge, gauge};
use skep_broker_api::DistributionStatus;
use skep_broker_api::limits::DISTRIBUTION_LATE_MS;
use skep_engine::PendingDistributions;
use skep_protocol::PartitionId;
use skep_raft::Replication;

use crate::limits::DISTRIBUTION_LOOK_US;
use crate::metrics::metric_value;
use crate::processor::event_loop::Partition;
use crate::state::StateMachine;

/// The last sample.
#[derive(Default)]
pub(super) struct Distributions {
    sampled_us: Option<u64>,
    any: bool,
    receivers: BTreeMap<PartitionId, ReceiverStatus>,
}

/// The gauges of one receiving partition.
struct ReceiverStatus {
    pending: Gauge,
    oldest_seconds: Gauge,
    late: Gauge,
    /// The time of the last warning, in monotonic microseconds.
    warned_us: Option<u64>,
}

impl Distributions {
    /// Whether the last sample had pending distributions, so that the next one should follow soon.
    pub(super) fn any(&self) -> bool {
        self.any
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Samples the pending distributions, at most once per interval.
    pub(super) fn publish_distributions(&mut self) {
        let now_us = self.parts.clock.monotonic_us();
        let sampled_us = self.distributions.sampled_us;
        if sampled_us.is_some_and(|at_us| now_us < at_us.saturating_add(DISTRIBUTION_LOOK_US)) {
            return;
        }
        self.distributions.sampled_us = Some(now_us);
        let pending = match self.leading {
            Some(_) => self.engine.pending_distributions(),
            None => Vec::new(),
        };
        if pending.is_empty() && !self.distributions.any {
            return;
        }
        self.distributions.any = !pending.is_empty();
        let now_ms = self.parts.clock.now_ms();
        for (receiver, gauges) in &mut self.distributions.receivers {
            if pending.iter().all(|other| other.receiver != *receiver) {
                gauges.pending.set(0.0);
                gauges.oldest_seconds.set(0.0);
                gauges.late.set(0.0);
                gauges.warned_us = None;
            }
        }
        for one in &pending {
            self.publish_receiver(one, now_ms, now_us);
        }
        let id = self.parts.id;
        let statuses = pending.into_iter().map(|one| status(id, one)).collect();
        self.parts.status.set_distributions(statuses);
    }

    fn publish_receiver(&mut self, one: &PendingDistributions, now_ms: i64, now_us: u64) {
        let (partition, receiver) = (self.parts.id, one.receiver);
        let gauges = self.distributions.receivers.entry(receiver).or_insert_with(|| {
            let labels = [("partition", partition.to_string()), ("receiver", receiver.to_string())];
            ReceiverStatus {
                pending: gauge!("skep_distribution_pending", &labels),
                oldest_seconds: gauge!("skep_distribution_oldest_seconds", &labels),
                late: gauge!("skep_distribution_late", &labels),
                warned_us: None,
            }
        });
        let age_ms = u64::try_from(now_ms.saturating_sub(one.oldest_since_ms)).unwrap_or(0);
        let late = age_ms >= DISTRIBUTION_LATE_MS;
        gauges.pending.set(metric_value(one.count as u64));
        gauges.oldest_seconds.set(metric_value(age_ms / 1_000));
        gauges.late.set(if late { 1.0 } else { 0.0 });
        let is_time = gauges
            .warned_us
            .is_none_or(|at_us| now_us >= at_us.saturating_add(DISTRIBUTION_LATE_MS * 1_000));
        if late && is_time {
            gauges.warned_us = Some(now_us);
            tracing::warn!(
                partition,
                receiver,
                count = one.count,
                oldest_key = one.oldest_key,
                age_ms,
                attempts = one.attempts,
                "a partition has not acknowledged a distributed command, so processes deployed \
                 since then cannot be started there; check its leader and the network between the \
                 leaders"
            );
        }
    }
}

fn status(partition: PartitionId, one: PendingDistributions) -> DistributionStatus {
    DistributionStatus {
        partition,
        receiver: one.receiver,
        count: one.count as u64,
        oldest_key: one.oldest_key,
        oldest_since_ms: one.oldest_since_ms,
        attempts: one.attempts,
        value_type: one.value_type.to_owned(),
        intent: one.intent.to_owned(),
        away: one.away,
    }
}
