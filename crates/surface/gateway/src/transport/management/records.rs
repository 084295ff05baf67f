//! The pull API for committed records.

use std::time::Duration;

use async_trait::async_trait;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::{StatusCode, header};
use skep_broker_api::PartitionRole;
use skep_protocol::PartitionId;
use skep_rest_model::management::exporters::PullQuery;

use super::Management;
use crate::transport::http::{Problem, Query};

/// The longest long poll, in milliseconds. Proxies may close a connection that is idle for a
/// minute.
const WAIT_MS_MAX: u64 = 55_000;

/// The result of a pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pulled {
    /// Lines of JSON, none when nothing came in time.
    Lines(Bytes),
    /// The position is beyond this one, the export position of the last record.
    BeyondEnd(u64),
    /// Another node leads the partition.
    LedElsewhere,
    /// No pull exporter is configured; the reason and the remedy.
    NoExporter(String),
}

/// The source of pulled records.
#[async_trait]
pub trait PullRecords: Send + Sync {
    /// The records after the second position. This acknowledges the log up to the first, which is not greater.
    async fn after(
        &self,
        exporter: Option<&str>,
        partition: PartitionId,
        positions: (u64, u64),
        log_end: u64,
        wait: Duration,
    ) -> Pulled;
}

/// `GET /actuator/records?partition=1&after=4711`.
pub(super) async fn after(
    management: Management,
    Query(asked): Query<PullQuery>,
) -> Result<Response, Problem> {
    let PullQuery { partition, after, read_after, exporter, wait_ms } = asked;
    let read = read_after.max(after);
    let backend = management.node();
    let replicas = backend.replicas();
    let last = replicas.iter().find(|replica| replica.status.id == partition);
    let last = last.map_or(0, |replica| replica.status.last_position);
    let Some(records) = management.records() else { return Err(elsewhere(&management, partition)) };
    let wait = Duration::from_millis(wait_ms.min(WAIT_MS_MAX));
    match records.after(exporter.as_deref(), partition, (after, read), last, wait).await {
        Pulled::BeyondEnd(last) => Err(Problem::bad_request(format!(
            "Expected a position of partition {partition}, which ends at {last}, but found after={read}; \
             that would acknowledge records that do not exist yet"
        ))),
        Pulled::Lines(lines) => {
            Ok(([(header::CONTENT_TYPE, "application/x-ndjson")], lines).into_response())
        }
        Pulled::LedElsewhere => Err(elsewhere(&management, partition)),
        Pulled::NoExporter(reason) => Err(Problem::not_found(reason)),
    }
}

fn elsewhere(management: &Management, partition: PartitionId) -> Problem {
    let topology = management.node().topology();
    let leader = topology.brokers.iter().find(|broker| {
        let leads = |it: &skep_broker_api::PartitionStatus| {
            it.id == partition && it.role == PartitionRole::Leader
        };
        broker.partitions.iter().any(leads)
    });
    let reason = match leader {
        Some(broker) => format!(
            "Partition {partition} is led by broker {} ({}): use its management port",
            broker.node_id, broker.client_address
        ),
        None => format!("Partition {partition} has no known leader; retry with backoff"),
    };
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE", reason)
}
