//! Nodes measure the brokers' clocks.

use std::sync::Arc;

use skep_broker_api::{Backend, ClockOffset, Environment, NodeClock};
use skep_env::{ControlledClock, SystemClock};
use skep_node::RunningNode;

use crate::support::*;

const HOUR_MS: i64 = 3_600_000;

/// Waits until a node has measured so many brokers, and exactly these are skewed. Returns their offsets.
async fn until_skewed(node: &RunningNode, measured: usize, brokers: &[u32]) -> Vec<ClockOffset> {
    let skewed = || node.clock_offsets().into_iter().filter(ClockOffset::is_skewed);
    until(node, |_| {
        node.clock_offsets().len() == measured
            && skewed().map(|it| it.node_id).eq(brokers.iter().copied())
    })
    .await;
    skewed().collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn both_brokers_and_a_gateway_see_a_jump_and_its_correction() {
    let peers = free_addresses(2);
    let clock = Arc::new(ControlledClock::new(Arc::new(SystemClock)));
    let env = Environment { clock: NodeClock::Free(clock.clone()), ..Environment::system() };
    let right = RunningNode::start(config(0, &peers, 1), Environment::system()).await.unwrap();
    let wrong = RunningNode::start(config(1, &peers, 1), env).await.unwrap();
    let gateway = start_gateway(&peers[&0]).await;
    until_skewed(&gateway, 2, &[]).await;

    clock.advance(-HOUR_MS);
    for (node, measured, broker, offset_ms) in
        [(&right, 1, 1, -HOUR_MS), (&wrong, 1, 0, HOUR_MS), (&gateway, 2, 1, -HOUR_MS)]
    {
        let offset = until_skewed(node, measured, &[broker]).await[0];
        assert!(offset.offset_ms.abs_diff(offset_ms) <= offset.uncertainty_ms, "{offset}");
    }
    clock.reset();
    until_skewed(&right, 1, &[]).await;
    for node in [gateway, wrong, right] {
        node.shutdown().await;
    }
}
