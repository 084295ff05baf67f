//! The cluster's mode, and online restores.

use http::StatusCode;
use skep_broker_api::{
    Mode, RecoveryCall, RecoveryPlan, RestorePhase, RestoreSelection as Selection,
};
use skep_rest_model::restore::{
    BrokerRestoreStatus, ModeChange, ModeOperation, PartitionRestoreStatus, PlannedModeChange,
    PlannedRestore, RestoreFlags, RestoreOperation, RestoreRequest, RestoreSelection,
    RestoreStatus, TenantModeChange, TenantRestore,
};

use super::default_tenant;
use crate::error::{GatewayError, Result};
use crate::json::{Json, saturate, time};
use crate::service::admin::backup_id;
use crate::service::admin::restore::{BrokerProgress, PartitionProgress};
use crate::service::{Call, Operation as Op, Scope, physical_tenant, validate};
use crate::transport::http::{OptionalBody, Query};

/// The operations that change the mode of a broker.
const MODE_OPERATIONS: [&str; 2] = ["ModeChangeOperation", "AwaitModeChangeOperation"];

fn change_id(plan: &RecoveryPlan) -> String {
    plan.change_id.map_or_else(|| "-1".to_owned(), |id| id.to_string())
}

fn mode_of(name: &str) -> Result<Mode> {
    let mut modes = [Mode::Processing, Mode::Recovering].into_iter();
    let mode = modes.find(|it| it.name().eq_ignore_ascii_case(name));
    mode.ok_or_else(|| validate::mismatch("the mode PROCESSING or RECOVERING", name))
}

pub(super) async fn change_mode(call: Call, Query(change): Query<ModeChange>) -> Result<Json> {
    let dry_run = change.dry_run.unwrap_or_default();
    let operation = if dry_run { Op::PlanModeChange } else { Op::ChangeMode };
    call.run(operation, async |scope| {
        physical_tenant::check(change.physical_tenant_id.as_deref())?;
        let mode = mode_of(&change.mode)?;
        let plan = scope.recover(RecoveryCall::ChangeMode { mode, dry_run }).await?;
        Ok(Json::of(&planned_mode_change(&plan, mode)))
    })
    .await
}

fn planned_mode_change(plan: &RecoveryPlan, mode: Mode) -> PlannedModeChange {
    let mut operations = Vec::new();
    for name in MODE_OPERATIONS {
        let operation = ModeOperation { operation: name.to_owned(), mode: mode.name().to_owned() };
        operations.extend(std::iter::repeat_n(operation, plan.brokers.len()));
    }
    let change = (!operations.is_empty())
        .then(|| TenantModeChange { physical_tenant_id: default_tenant(), operations });
    PlannedModeChange { change_id: change_id(plan), planned_changes: change.into_iter().collect() }
}

pub(super) async fn status(scope: Scope) -> Result<Json> {
    let progress = scope.restore_progress().await?;
    let restore = &progress.restore;
    let (status, failure_reason) = match &restore.phase {
        RestorePhase::Staging | RestorePhase::Committed | RestorePhase::Starting => {
            ("IN_PROGRESS", None)
        }
        RestorePhase::Failed { reason } => ("FAILED", Some(reason.clone())),
        RestorePhase::Cancelled => ("CANCELLED", None),
    };
    let brokers = progress.brokers.iter();
    Ok(Json::of(&RestoreStatus {
        status: status.to_owned(),
        change_id: restore.change.id.to_string(),
        started_at: time(restore.change.started_ms),
        brokers: brokers.map(|(id, it)| broker_status(*id, it, &restore.source.backups)).collect(),
        restore_point: time(restore.source.at_ms),
        is_committed: progress.is_committed(),
        failure_reason,
    }))
}

fn broker_status(id: u32, broker: &BrokerProgress, backups: &[u64]) -> BrokerRestoreStatus {
    let partition = |(id, progress): (&u32, &PartitionProgress)| {
        let (state, completed_ms) = match *progress {
            PartitionProgress::Pending => ("PENDING", None),
            PartitionProgress::Restoring => ("RESTORING", None),
            PartitionProgress::Restored(at_ms) => ("RESTORED", at_ms),
        };
        PartitionRestoreStatus {
            partition_id: (*id).into(),
            state: state.to_owned(),
            backup_ids: backups.to_vec(),
            completed_at: completed_ms.map(time),
        }
    };
    let all = broker.partitions.values();
    let restored = all.filter(|it| matches!(it, PartitionProgress::Restored(_)));
    BrokerRestoreStatus {
        broker_id: id.to_string(),
        partitions_restored: saturate(restored.count()),
        partitions_to_restore: saturate(broker.partitions.len()),
        partitions: broker.partitions.iter().map(partition).collect(),
        problem: broker.problem.clone(),
    }
}

pub(super) async fn start(
    call: Call,
    Query(flags): Query<RestoreFlags>,
    OptionalBody(request): OptionalBody<RestoreRequest>,
) -> Result<(StatusCode, Json)> {
    let dry_run = flags.dry_run.unwrap_or_default();
    call.run(if dry_run { Op::PlanRestore } else { Op::Restore }, async |scope| {
        let selection = select(request, flags.physical_tenant_id.as_deref())?;
        let plan = scope.recover(RecoveryCall::Restore { selection, dry_run }).await?;
        Ok((StatusCode::ACCEPTED, Json::of(&planned_restore(&plan))))
    })
    .await
}

fn planned_restore(plan: &RecoveryPlan) -> PlannedRestore {
    let step = |name: &str, broker: &u32| RestoreOperation {
        operation: name.to_owned(),
        broker_id: broker.to_string(),
        ..RestoreOperation::default()
    };
    let mut operations = Vec::new();
    for (broker, partitions) in &plan.brokers {
        operations.extend(partitions.iter().map(|partition| RestoreOperation {
            partition_id: Some((*partition).into()),
            backup_ids: Some(plan.source.backups.clone()),
            ..step("PartitionRestoreOperation", broker)
        }));
    }
    for name in MODE_OPERATIONS {
        operations.extend(plan.brokers.keys().map(|broker| RestoreOperation {
            mode: Some(Mode::Processing.name().to_owned()),
            ..step(name, broker)
        }));
    }
    PlannedRestore {
        change_id: change_id(plan),
        planned_changes: vec![TenantRestore { physical_tenant_id: default_tenant(), operations }],
        restore_point: time(plan.source.at_ms),
    }
}

fn select(request: RestoreRequest, tenant: Option<&str>) -> Result<Selection> {
    let RestoreRequest { from, to, backup_ids, overrides } = request;
    physical_tenant::check(tenant)?;
    let mut selection = RestoreSelection { from, to, backup_ids };
    for (id, own) in overrides.unwrap_or_default() {
        if tenant.is_some_and(|it| !it.is_empty()) {
            return Err(GatewayError::invalid(
                "Expected overrides or physicalTenantId, but found both",
            ));
        }
        physical_tenant::check(Some(&id))?;
        selection = own;
    }
    let (from_ms, to_ms) = (instant("from", selection.from)?, instant("to", selection.to)?);
    let (names_ids, ids) =
        (selection.backup_ids.is_some(), selection.backup_ids.unwrap_or_default());
    let problem = match (ids.first(), from_ms.or(to_ms)) {
        (Some(_), Some(_)) => "Expected backupIds or a time range, but found both",
        // More likely a script's empty variable than a wish for the latest point.
        (None, None) if names_ids => {
            "Expected a backup in backupIds; omit it for the latest restore point"
        }
        (Some(id), None) if ids.iter().all(|it| it == id) => {
            return backup_id(*id).map(Selection::Backup);
        }
        (Some(_), None) => {
            "Expected one backup for all partitions: different ones are not consistent"
        }
        (None, Some(_)) if to_ms.is_some() && from_ms > to_ms => "Expected from to be before to",
        (None, _) => return Ok(Selection::Period { from_ms, to_ms }),
    };
    Err(GatewayError::invalid(problem))
}

fn instant(name: &str, text: Option<String>) -> Result<Option<i64>> {
    let expected = format!("an RFC 3339 timestamp like 2026-01-31T12:00:00Z for {name}");
    text.map(|text| validate::timestamp_ms(expected, &text)).transpose()
}
