//! The coordinated rebalance of partition leaders.

use http::StatusCode;
use skep_broker_api::{
    Balance, Leadership, Rebalance, RebalanceCall, RebalanceSettings, TransferProgress,
    TransferResult,
};
use skep_rest_model::cluster_admin::{
    ClusterBalance, CompletedRebalance, LeaderTransfer, PartitionBalance, RebalanceCancellation,
    RebalanceFlags, RebalanceRequest, RunningRebalance,
};

use super::default_tenant;
use crate::error::{GatewayError, Result};
use crate::json::{Json, time};
use crate::service::{Call, Operation as Op, Scope, validate};
use crate::transport::http::{OptionalBody, Query};

pub(super) async fn status(scope: Scope) -> Result<Json> {
    Ok(response(&scope.rebalance(RebalanceCall::Status).await?, false))
}

pub(super) async fn start(
    call: Call,
    Query(flags): Query<RebalanceFlags>,
    OptionalBody(request): OptionalBody<RebalanceRequest>,
) -> Result<(StatusCode, Json)> {
    let dry_run = flags.dry_run.unwrap_or_default();
    let operation = if dry_run { Op::PlanRebalance } else { Op::ChangeCluster };
    call.run(operation, async |scope| {
        let start = RebalanceCall::Start { dry_run, settings: settings(&request)? };
        Ok((StatusCode::ACCEPTED, response(&scope.rebalance(start).await?, dry_run)))
    })
    .await
}

pub(super) async fn cancel(scope: Scope) -> Result<Json> {
    let was_running = scope.rebalance(RebalanceCall::Cancel).await?;
    Ok(Json::of(&RebalanceCancellation { was_running }))
}

fn settings(request: &RebalanceRequest) -> Result<RebalanceSettings> {
    let timeout = |name: &str, text: &Option<String>| {
        let Some(text) = text else { return Ok(None) };
        match u64::try_from(validate::duration_ms(name, text)?) {
            Ok(ms) if ms > 0 => Ok(Some(ms)),
            _ => Err(GatewayError::invalid(format!("Expected a {name} of a millisecond or more"))),
        }
    };
    if request.max_transfer_attempts == Some(0) {
        return Err(GatewayError::invalid("Expected maxTransferAttempts to be 1 or more"));
    }
    Ok(RebalanceSettings {
        lag_max: request.replication_lag_threshold,
        catch_up_ms: timeout("replicationTimeout", &request.replication_timeout)?,
        attempts_max: request.max_transfer_attempts,
        leader_wait_ms: timeout("leaderWaitTimeout", &request.leader_wait_timeout)?,
    })
}

fn response(balance: &Balance, dry_run: bool) -> Json {
    let running = balance.running.iter().filter(|_| !dry_run).flat_map(|it| &it.transfers);
    let has_work = running.clone().any(|it| !matches!(it.1, TransferProgress::Ended(_)));
    let moving = running.clone().find(|it| it.1 == TransferProgress::Transferring);
    let partition = |it: &Leadership| {
        let state = match moving {
            Some((moving, _)) if moving.partition == it.partition => "TRANSFERRING",
            _ if it.is_balanced() => "BALANCED",
            _ => "UNBALANCED",
        };
        PartitionBalance {
            partition_id: it.partition.into(),
            physical_tenant_id: default_tenant(),
            current_leader: it.leader.map(|it| it.to_string()),
            desired_leader: it.desired.to_string(),
            state: state.to_owned(),
        }
    };
    let state = match balance.partitions.iter().all(Leadership::is_balanced) {
        _ if has_work => "BALANCING",
        true => "BALANCED",
        false => "UNBALANCED",
    };
    Json::of(&ClusterBalance {
        state: state.to_owned(),
        partitions: balance.partitions.iter().map(partition).collect(),
        running_rebalance: balance.running.as_ref().map(|it| RunningRebalance {
            rebalance_id: it.id,
            partitions: it.transfers.iter().map(transfer).collect(),
            started_at: time(it.started_ms),
            dry_run,
            cancel_requested: it.is_cancel_requested,
        }),
        last_completed_rebalance: balance.last.as_ref().map(completed),
    })
}

fn completed(rebalance: &Rebalance) -> CompletedRebalance {
    let has = |result| rebalance.transfers.iter().any(|it| it.1 == TransferProgress::Ended(result));
    let result = if has(TransferResult::NotCoordinator) {
        "FAILED"
    } else if has(TransferResult::Cancelled) {
        "CANCELLED"
    } else {
        "COMPLETED"
    };
    CompletedRebalance {
        rebalance_id: rebalance.id,
        partitions: rebalance.transfers.iter().map(transfer).collect(),
        started_at: time(rebalance.started_ms),
        finished_at: time(rebalance.finished_ms.unwrap_or(rebalance.started_ms)),
        result: result.to_owned(),
    }
}

fn transfer((leadership, progress): &(Leadership, TransferProgress)) -> LeaderTransfer {
    let (progress, result) = match *progress {
        TransferProgress::Pending => ("PENDING", None),
        TransferProgress::Transferring => ("TRANSFERRING", None),
        TransferProgress::Ended(result) => ("COMPLETED", Some(result_name(result).to_owned())),
    };
    LeaderTransfer {
        partition_id: leadership.partition.into(),
        physical_tenant_id: default_tenant(),
        current_leader: leadership.leader.map(|it| it.to_string()),
        desired_leader: leadership.desired.to_string(),
        progress: progress.to_owned(),
        result,
    }
}

fn result_name(result: TransferResult) -> &'static str {
    match result {
        TransferResult::Transferred => "TRANSFERRED",
        TransferResult::AlreadyLeader => "ALREADY_LEADER",
        TransferResult::NotMember => "NOT_MEMBER",
        TransferResult::Unreachable => "UNREACHABLE",
        TransferResult::LagTooHigh => "LAG_TOO_HIGH",
        TransferResult::CatchUpTimedOut => "REPLICATION_TIMED_OUT",
        TransferResult::AttemptsExhausted => "TIMEOUT_NOW_EXHAUSTED",
        TransferResult::NoLeader => "NO_LEADER",
        TransferResult::NoResponse => "NO_RESPONSE",
        TransferResult::ChangeInProgress => "CONFIGURATION_CHANGE_IN_PROGRESS",
        TransferResult::NotCoordinator => "NOT_COORDINATOR",
        TransferResult::Cancelled => "CANCELLED",
    }
}
