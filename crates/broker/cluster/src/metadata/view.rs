//! The cluster configuration as the JSON of the cluster API.

use serde_json::{Value, json};
use skep_broker_api::{Change, ClusterConfig, CompletedOperation, FinishedChange, RecoveryChange};
use skep_env::rfc3339;

use crate::metadata::planner::ChangePlan;

/// The configuration and the progress of its change.
pub fn cluster_view(config: &ClusterConfig, waiting_for: Option<&str>) -> Value {
    let mut view = json!({
        "version": config.version,
        "clusterId": config.cluster_id,
        "replicationFactor": config.replication_factor,
        "brokers": brokers(config),
        "routing": {
            "version": config.version,
            "requestHandling": {
                "strategy": "AllPartitions",
                "partitionCount": config.partition_count,
            },
            "messageCorrelation": {
                "strategy": "HashMod",
                "partitionCount": config.message_partitions,
            },
        },
        "exporting": config.exporting,
    });
    if !config.given_up.is_empty() {
        view["givenUp"] = json!(config.given_up);
    }
    if let Some(change) = &config.last {
        view["lastChange"] = finished(change);
    }
    if let Some(change) = &config.pending {
        view["pendingChange"] = pending(change, config.version, waiting_for);
    }
    if let Some(change) = config.recovery.pending() {
        view["pendingChange"] = pending_recovery(config, change, waiting_for);
    }
    if config.recovery.is_recovering() {
        view["mode"] = json!(config.recovery.mode);
    }
    view
}

/// The brokers and their replicas.
fn brokers(config: &ClusterConfig) -> Value {
    let is_recovering = config.recovery.is_recovering() && config.recovery.transition.is_none();
    let of = |(&node, entry): (&u32, &skep_broker_api::BrokerEntry)| {
        let partitions: Vec<Value> = config
            .partitions_of(node)
            .map(|(id, member)| {
                let state = if is_recovering { json!("RECOVERING") } else { json!(member.state) };
                json!({ "id": id, "state": state, "priority": member.priority })
            })
            .collect();
        json!({
            "id": node,
            "state": "ACTIVE",
            "address": entry.address,
            "version": config.version,
            "partitions": partitions,
        })
    };
    config.brokers.iter().map(of).collect()
}

fn finished(change: &FinishedChange) -> Value {
    json!({
        "id": change.id,
        "status": change.status,
        "startedAt": rfc3339(change.started_ms),
        "completedAt": rfc3339(change.completed_ms),
    })
}

fn pending(change: &Change, version: u64, waiting_for: Option<&str>) -> Value {
    let completed: Vec<Value> = change.completed.iter().map(completed_operation).collect();
    let mut view = json!({
        "id": change.id,
        "status": change.status,
        "startedAt": rfc3339(change.started_ms),
        "internalVersion": version,
        "completed": completed,
        "pending": change.pending,
    });
    if change.force {
        view["force"] = json!(true);
    }
    if let Some(reason) = waiting_for {
        view["waitingFor"] = json!(reason);
    }
    view
}

/// A mode change or a restore, as a change of one operation.
fn pending_recovery(
    config: &ClusterConfig,
    change: RecoveryChange,
    waiting_for: Option<&str>,
) -> Value {
    let operation = match config.recovery.transition {
        Some(_) => json!({ "operation": "MODE_CHANGE", "mode": config.recovery.mode }),
        None => json!({ "operation": "RESTORE" }),
    };
    let mut view = json!({
        "id": change.id,
        "status": "IN_PROGRESS",
        "startedAt": rfc3339(change.started_ms),
        "internalVersion": config.version,
        "completed": [],
        "pending": [operation],
    });
    if let Some(reason) = waiting_for {
        view["waitingFor"] = json!(reason);
    }
    view
}

fn completed_operation(done: &CompletedOperation) -> Value {
    let mut view = json!(done.operation);
    view["completedAt"] = json!(rfc3339(done.completed_ms));
    view
}

/// The response to a change request: the planned operations, and the topology before and after.
pub fn planned_view(config: &ClusterConfig, plan: &ChangePlan, change_id: u64) -> Value {
    json!({
        "changeId": change_id,
        "currentTopology": brokers(config),
        "plannedChanges": plan.operations,
        "expectedTopology": brokers(&plan.expected),
    })
}

/// The progress of a change; `None` if it never existed.
pub fn change_view(config: &ClusterConfig, id: u64, waiting_for: Option<&str>) -> Option<Value> {
    let mut view = progress(config, id, waiting_for)?;
    let given_up: Vec<_> = config.given_up.iter().filter(|it| it.change_id == id).collect();
    if !given_up.is_empty() {
        view["givenUp"] = json!(given_up);
    }
    Some(view)
}

fn progress(config: &ClusterConfig, id: u64, waiting_for: Option<&str>) -> Option<Value> {
    if let Some(change) = config.pending.as_ref().filter(|change| change.id == id) {
        return Some(pending(change, config.version, waiting_for));
    }
    if let Some(change) = config.recovery.pending().filter(|change| change.id == id) {
        return Some(pending_recovery(config, change, waiting_for));
    }
    let last = config.last.as_ref()?;
    match last.id {
        last_id if last_id == id => Some(finished(last)),
        last_id if last_id > id && id > 0 => Some(json!({ "id": id, "status": "OUTDATED" })),
        _ => None,
    }
}
