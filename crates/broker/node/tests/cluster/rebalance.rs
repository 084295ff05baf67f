//! The coordinated rebalance and the exporting state, as a gateway sees them.

use skep_broker_api::{
    Balance, ExportingState, FeatureLevel, ManageRequest, RebalanceCall, RebalanceSettings,
    Topology, TransferProgress, TransferResult,
};
use skep_node::RunningNode;

use crate::support::*;

async fn call(node: &RunningNode, call: RebalanceCall) -> Option<Balance> {
    let response = node.manage(ManageRequest::CoordinatedRebalance(call)).await.ok()?;
    Some(serde_json::from_value(response).unwrap())
}

async fn start(node: &RunningNode, dry_run: bool) -> Balance {
    let start = RebalanceCall::Start { dry_run, settings: RebalanceSettings::default() };
    let request = async || node.manage(ManageRequest::CoordinatedRebalance(start)).await;
    serde_json::from_value(eventually(request, Result::is_ok).await.unwrap()).unwrap()
}

/// Runs a rebalance to its end, and returns how it ended for partition 1.
async fn rebalance(node: &RunningNode) -> Option<TransferProgress> {
    let id = start(node, false).await.running.unwrap().id;
    let is_idle = |it: &Option<Balance>| it.as_ref().is_some_and(|it| it.running.is_none());
    let balance = eventually(async || call(node, RebalanceCall::Status).await, is_idle).await;
    // Another coordinator does not know it.
    balance.unwrap().last.filter(|it| it.id == id).map(|it| it.transfers[0].1)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rebalance_skips_a_stopped_broker_and_returns_its_partition_later() {
    let mut cluster = TestCluster::start_with(3).await;
    let gateway = cluster.gateway.clone();
    let ends_with = async |result| {
        let is_expected = |it: &Option<_>| *it == Some(TransferProgress::Ended(result));
        eventually(async || rebalance(&gateway).await, is_expected).await;
    };
    cluster.stop_broker(0).await;
    until(&gateway, Topology::is_led).await;
    ends_with(TransferResult::Unreachable).await;

    let plan = start(&gateway, true).await;
    assert_eq!(plan.running.unwrap().transfers[0], (plan.partitions[0], TransferProgress::Pending));
    let cancel = ManageRequest::CoordinatedRebalance(RebalanceCall::Cancel);
    let was_running =
        eventually(async || gateway.manage(cancel.clone()).await, Result::is_ok).await;
    assert_eq!(was_running.unwrap(), false, "a dry run starts nothing");

    cluster.start_broker(0).await;
    let has_moved = |it: &Option<_>| {
        use TransferResult::{AlreadyLeader, Transferred};
        matches!(it, Some(TransferProgress::Ended(Transferred | AlreadyLeader)))
    };
    eventually(async || rebalance(&gateway).await, has_moved).await;
    assert!(start(&gateway, true).await.partitions[0].is_balanced());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn brokers_report_the_exporting_state_and_earlier_levels_get_no_new_request() {
    let cluster = TestCluster::start_held().await;
    let status = ManageRequest::CoordinatedRebalance(RebalanceCall::Status);
    let refusal = cluster.gateway.manage(status).await.unwrap_err();
    assert!(refusal.reason.contains(&format!("feature level {}", FeatureLevel::V3)), "{refusal}");

    let state = Some(ExportingState::SoftPaused);
    let pause = async || cluster.gateway.manage(ManageRequest::Exporting { state }).await;
    eventually(pause, Result::is_ok).await.unwrap();
    let states = async || {
        let reports = cluster.gateway.broker_reports(TIMEOUT).await;
        reports.into_values().map(|it| it?.exporting).collect::<Vec<_>>()
    };
    eventually(states, |it| *it == [state; 3]).await;
    cluster.stop().await;
}
