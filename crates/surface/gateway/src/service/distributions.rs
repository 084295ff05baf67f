//! Which distributions between partitions are overdue.

use skep_broker_api::DistributionStatus;
use skep_broker_api::limits::DISTRIBUTION_LATE_MS;

use crate::service::Gateway;

pub(crate) fn age_ms(one: &DistributionStatus, now_ms: i64) -> i64 {
    now_ms.saturating_sub(one.oldest_since_ms).max(0)
}

pub(crate) fn is_late(one: &DistributionStatus, now_ms: i64) -> bool {
    u64::try_from(age_ms(one, now_ms)).is_ok_and(|age_ms| age_ms >= DISTRIBUTION_LATE_MS)
}

/// A description of overdue distributions for the health report and the console, if there are any.
pub(crate) fn late(gateway: &Gateway) -> Option<String> {
    let backend = gateway.node();
    let now_ms = backend.now_ms();
    let distributions = backend.distributions();
    let late = distributions.iter().filter(|one| is_late(one, now_ms)).map(|one| {
        format!(
            "partition {} has not acknowledged {} of partition {} for {} s",
            one.receiver,
            one.count,
            one.partition,
            age_ms(one, now_ms) / 1_000
        )
    });
    let text = late.collect::<Vec<_>>().join("; ");
    (!text.is_empty()).then_some(text)
}
