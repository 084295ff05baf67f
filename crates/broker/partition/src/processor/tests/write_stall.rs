//! New work waits for a view that is behind. Time is virtual.

use std::time::Duration;

use skep_broker_api::BrokerError;
use skep_raft::Replication;
use tokio::sync::oneshot::Receiver;

use crate::handle::{AdmissionLevel, ControlMessage};
use crate::jobs::CommandResult;
use crate::limits::{LATENCY_TARGET_US, REQUESTS_INITIAL, WRITE_STALL_US_MAX};
use crate::processor::tests::group::{Answered, Group, with_local};

/// A group, its leader, and a request that has waited there for longer than the latency target.
async fn stalled(size: u64) -> (Group, u64, Receiver<Answered>) {
    let group = Group::start(size).await;
    let leader = group.until_led().await;
    group.until_all_vote().await;
    group.node(leader).budget.lock().is_view_behind = true;
    let mut answer = group.node(leader).submit("m");
    tokio::time::sleep(Duration::from_micros(2 * LATENCY_TARGET_US)).await;
    assert!(answer.try_recv().is_err());
    (group, leader, answer)
}

#[tokio::test(start_paused = true)]
async fn a_request_runs_when_the_view_has_caught_up_and_leaves_the_limit_alone() {
    with_local(async {
        let (group, leader, answer) = stalled(1).await;
        let node = group.node(leader);
        let catch_up = async {
            group.sleep_ms(100).await;
            node.budget.lock().is_view_behind = false;
        };
        let (state, ()) = futures::join!(node.state(), catch_up);
        assert_eq!(state.0["m"], 1, "a quiesce waits for it");
        assert!(matches!(answer.await.unwrap(), Ok(CommandResult::Response(_))));
        assert_eq!(node.limiter.usage(), (0, REQUESTS_INITIAL));
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_long_stall_rejects_until_the_view_has_caught_up() {
    with_local(async {
        let (group, leader, mut answer) = stalled(1).await;
        let node = group.node(leader);
        tokio::time::sleep(Duration::from_micros(WRITE_STALL_US_MAX)).await;
        for answer in [answer.try_recv(), node.submit("m").try_recv()] {
            assert!(matches!(answer, Ok(Err(BrokerError::Exhausted { .. }))));
        }
        node.budget.lock().is_view_behind = false;
        group.sleep_ms(100).await;
        assert!(node.publish("m").await.is_ok());
        assert_eq!((node.state().await.0["m"], node.limiter.usage().0), (1, 0));
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_transfer_returns_the_request() {
    with_local(async {
        let (group, leader, answer) = stalled(3).await;
        group.node(leader).replica.transfer_leader(leader % 3 + 1).await.unwrap();
        assert!(matches!(answer.await.unwrap(), Ok(CommandResult::Returned(_))));
        assert_eq!(group.node(leader).limiter.usage().0, 0);
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_stop_runs_the_request() {
    with_local(async {
        let (group, leader, answer) = stalled(1).await;
        group.node(leader).inbox.control(ControlMessage::Stop);
        assert!(matches!(answer.await.unwrap(), Ok(CommandResult::Response(_))));
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_disk_that_fills_during_the_stall_rejects_the_request() {
    with_local(async {
        let (group, leader, answer) = stalled(1).await;
        let budget = &group.node(leader).budget;
        budget.lock().admits = AdmissionLevel::Finishing;
        budget.lock().is_view_behind = false;
        assert!(matches!(answer.await.unwrap(), Err(BrokerError::Exhausted { .. })));
    })
    .await;
}
