//! Pending command distributions between partitions: deployments, deletions and new partitions.

use axum::extract::State;
use axum::response::{IntoResponse, Response};

use super::Management;
use crate::json::Json;
use crate::service::distributions::{age_ms, is_late};

/// `GET /actuator/distributions`: empty when all is well.
pub(super) async fn pending(State(management): State<Management>) -> Response {
    let backend = management.gateway().node();
    let now_ms = backend.now_ms();
    let distributions = backend.distributions();
    let entries = distributions.iter().map(|one| {
        let mut entry = Json::object();
        entry.integer("partitionId", i64::from(one.partition));
        entry.integer("receiver", i64::from(one.receiver));
        entry.integer("pending", i64::try_from(one.count).unwrap_or(i64::MAX));
        entry.string("valueType", &one.value_type);
        entry.string("intent", &one.intent);
        entry.string("oldestKey", &one.oldest_key.to_string());
        entry.integer("oldestSince", one.oldest_since_ms);
        entry.integer("oldestAgeMs", age_ms(one, now_ms));
        entry.integer("attempts", i64::from(one.attempts));
        entry.boolean("away", one.away);
        entry.boolean("late", is_late(one, now_ms));
        entry.end()
    });
    let mut json = Json::object();
    json.list("distributions", entries);
    json.into_response()
}
