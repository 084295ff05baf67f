//! Pending command distributions between partitions: deployments, deletions and new partitions.

use skep_rest_model::Key;
use skep_rest_model::management::{Distribution, Distributions};

use super::Management;
use crate::json::{Json, saturate};
use crate::service::distributions::{age_ms, is_late};

/// `GET /actuator/distributions`: empty when all is well.
pub(super) async fn pending(management: Management) -> Json {
    let backend = management.node();
    let now_ms = backend.now_ms();
    let distributions = backend.distributions();
    let entries = distributions.iter().map(|one| Distribution {
        partition_id: one.partition.into(),
        receiver: one.receiver.into(),
        pending: saturate(one.count),
        value_type: one.value_type.clone(),
        intent: one.intent.clone(),
        oldest_key: Key(one.oldest_key.cast_signed()),
        oldest_since: one.oldest_since_ms,
        oldest_age_ms: age_ms(one, now_ms),
        attempts: one.attempts.into(),
        away: one.away,
        late: is_late(one, now_ms),
    });
    Json::of(&Distributions { distributions: entries.collect() })
}
