//! The cluster API: current topology, requested changes and their progress.
//!
//! Paths and shapes match the Zeebe management API. Any node accepts a request and forwards it to
//! the coordinator.

use std::collections::BTreeSet;

use axum::extract::Path;
use http::StatusCode;
use skep_broker_api::{
    BrokerSelection, ExportingState, ManageRequest, Refusal, RefusalKind, TopologyChange,
};
use skep_rest_model::management::cluster::{
    BrokerIds, BrokersChange, ClusterChange, Flags, Join, PurgeFlags,
};
use skep_rest_model::management::exporters::Pause;

use super::route::{READ, Route, Rule, route};
use super::{Management, Reply, forward, forwarding, number};
use crate::service::Operation;
use crate::transport::http::{Body, OptionalBody, Problem, Query};

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let (status, title) = match refusal.kind {
            RefusalKind::Invalid => (StatusCode::BAD_REQUEST, "Bad Request"),
            RefusalKind::NotFound => (StatusCode::NOT_FOUND, "NOT_FOUND"),
            RefusalKind::Conflict => (StatusCode::CONFLICT, "CONFLICT"),
            RefusalKind::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE"),
            RefusalKind::Forbidden => (StatusCode::FORBIDDEN, "FORBIDDEN"),
            RefusalKind::Unsupported => (StatusCode::NOT_IMPLEMENTED, "Not Implemented"),
        };
        Self::new(status, title, refusal.reason)
    }
}

async fn change(management: Management, wanted: TopologyChange, flags: &Flags) -> Reply {
    let Flags { dry_run, force, .. } = *flags;
    let request = ManageRequest::Change { wanted, dry_run, force };
    forward(management, StatusCode::ACCEPTED, request).await
}

fn refuse_factor(flags: &Flags) -> Result<(), Problem> {
    match flags.replication_factor {
        None => Ok(()),
        Some(_) => Err(Problem::bad_request(
            "replicationFactor requires a broker change: use PATCH /actuator/cluster or POST \
             /actuator/cluster/brokers",
        )),
    }
}

fn selection(change: BrokersChange) -> Result<Option<BrokerSelection>, Problem> {
    match (change.count, change.add, change.remove) {
        (None, None, None) => Ok(None),
        (Some(count), None, None) => Ok(Some(BrokerSelection::Count(count))),
        (None, add, remove) => Ok(Some(BrokerSelection::Other {
            add: add.unwrap_or_default().0,
            remove: remove.unwrap_or_default().0,
        })),
        (Some(_), _, _) => Err(Problem::bad_request(
            "Expected either a count of brokers or brokers to add and remove, but found both",
        )),
    }
}

async fn patch(
    management: Management,
    Query(flags): Query<Flags>,
    Body(asked): Body<ClusterChange>,
) -> Reply {
    let partitions = asked.partitions.unwrap_or_default();
    let wanted = TopologyChange::Shape {
        brokers: selection(asked.brokers.unwrap_or_default())?,
        partition_count: partitions.count,
        replication_factor: partitions.replication_factor.or(flags.replication_factor),
    };
    change(management, wanted, &flags).await
}

async fn set_brokers(
    management: Management,
    Query(flags): Query<Flags>,
    Body(BrokerIds(brokers)): Body<BrokerIds>,
) -> Reply {
    let wanted = TopologyChange::Shape {
        brokers: Some(BrokerSelection::Exactly(brokers)),
        partition_count: None,
        replication_factor: flags.replication_factor,
    };
    change(management, wanted, &flags).await
}

async fn add_broker(
    management: Management,
    Path(broker): Path<String>,
    Query(flags): Query<Flags>,
) -> Reply {
    refuse_factor(&flags)?;
    let broker = number("number of a broker", &broker)?;
    change(management, TopologyChange::AddBroker(broker), &flags).await
}

async fn remove_broker(
    management: Management,
    Path(broker): Path<String>,
    Query(flags): Query<Flags>,
) -> Reply {
    let broker = number("number of a broker", &broker)?;
    let wanted = match flags.replication_factor {
        None => TopologyChange::RemoveBroker(broker),
        factor => TopologyChange::Shape {
            brokers: Some(BrokerSelection::Other {
                add: BTreeSet::new(),
                remove: BTreeSet::from([broker]),
            }),
            partition_count: None,
            replication_factor: factor,
        },
    };
    change(management, wanted, &flags).await
}

async fn join(
    management: Management,
    Path((broker, partition)): Path<(String, String)>,
    Query(flags): Query<Flags>,
    OptionalBody(asked): OptionalBody<Join>,
) -> Reply {
    refuse_factor(&flags)?;
    let wanted = TopologyChange::Join {
        broker: number("number of a broker", &broker)?,
        partition: number("number of a partition", &partition)?,
        priority: asked.priority.unwrap_or(1),
    };
    change(management, wanted, &flags).await
}

async fn leave(
    management: Management,
    Path((broker, partition)): Path<(String, String)>,
    Query(flags): Query<Flags>,
) -> Reply {
    refuse_factor(&flags)?;
    let wanted = TopologyChange::Leave {
        broker: number("number of a broker", &broker)?,
        partition: number("number of a partition", &partition)?,
    };
    change(management, wanted, &flags).await
}

async fn show_change(management: Management, Path(id): Path<String>) -> Reply {
    let id = number("number of a change", &id)?;
    forward(management, StatusCode::OK, ManageRequest::ShowChange { id }).await
}

async fn cancel_change(management: Management, Path(id): Path<String>) -> Reply {
    let id = number("number of a change", &id)?;
    forward(management, StatusCode::OK, ManageRequest::CancelChange { id }).await
}

async fn purge(management: Management, Query(PurgeFlags { dry_run }): Query<PurgeFlags>) -> Reply {
    let purge =
        || forward(management.clone(), StatusCode::ACCEPTED, ManageRequest::Purge { dry_run });
    let response = purge().await?;
    // Only a purged tenant can be deleted, and its deletion is in the audit log.
    if !dry_run && management.gateway().reset_after_purge().await? {
        return purge().await;
    }
    Ok(response)
}

async fn pause_exporting(management: Management, Query(pause): Query<Pause>) -> Reply {
    let state = Some(if pause.soft { ExportingState::SoftPaused } else { ExportingState::Paused });
    forward(management, StatusCode::OK, ManageRequest::Exporting { state }).await
}

/// Zeebe bans instances; Skep does not.
async fn ban() -> Problem {
    Problem::of_status(
        StatusCode::NOT_IMPLEMENTED,
        "Skep has no banned instances: an internal error raises an incident on the instance, and the partition \
         keeps processing. Cancel the instance to stop it",
    )
}

/// The routes.
#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let [change, pause] = [Operation::ChangeCluster, Operation::PauseExporting].map(Rule::Needs);
    vec![
        forwarding("GET /actuator/cluster", READ, ManageRequest::Cluster),
        route("PATCH /actuator/cluster", change, patch),
        route("POST /actuator/cluster/brokers", change, set_brokers),
        route("POST /actuator/cluster/brokers/{broker}", change, add_broker),
        route("DELETE /actuator/cluster/brokers/{broker}", change, remove_broker),
        route("POST /actuator/cluster/brokers/{broker}/partitions/{partition}", change, join),
        route("DELETE /actuator/cluster/brokers/{broker}/partitions/{partition}", change, leave),
        route("GET /actuator/cluster/changes/{id}", READ, show_change),
        route("DELETE /actuator/cluster/changes/{id}", change, cancel_change),
        route("POST /actuator/cluster/purge", Rule::Needs(Operation::PurgeCluster), purge),
        forwarding("POST /actuator/rebalance", change, ManageRequest::Rebalance),
        forwarding("GET /actuator/zones", READ, ManageRequest::Zones),
        forwarding("GET /actuator/exporting", READ, ManageRequest::Exporting { state: None }),
        route("POST /actuator/exporting/pause", pause, pause_exporting),
        forwarding("POST /actuator/exporting/resume", pause, ManageRequest::Exporting { state: Some(ExportingState::Exporting) }),
        route("POST /actuator/banning/{key}", Rule::Needs(Operation::BanInstance), ban),
    ]
}

#[cfg(test)]
mod tests;
