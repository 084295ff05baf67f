//! Requests share a round while another is in flight, within limits. Time is virtual.

use std::time::Duration;

use skep_raft::Replication;

use crate::jobs::CommandResult;
use crate::limits::{BATCHING_DELAY_MAX, BATCHING_REQUESTS, LINGER_IN_FLIGHT_MIN, LINGER_REQUESTS};
use crate::processor::tests::group::{Group, with_local};

#[tokio::test(start_paused = true)]
async fn few_requests_wait_behind_a_slow_commit_for_a_limited_time_and_many_do_not() {
    with_local(async {
        let mut group = Group::start(1).await;
        group.publish("before").await;
        group.machine(1).disk.faults().sync_latency(Duration::from_secs(1));
        let node = group.node(1);
        let before = node.look().last_index.unwrap();
        let entries = || node.look().last_index.unwrap() - before;

        let mut answers = vec![node.submit("m")];
        group.sleep_ms(1).await;
        assert_eq!(entries(), 1, "a lone request does not wait");
        for _ in 0..2 {
            answers.push(node.submit("m"));
            group.sleep_ms(1).await;
            assert_eq!(entries(), 1);
        }
        tokio::time::sleep(BATCHING_DELAY_MAX / 2).await;
        assert_eq!(entries(), 2, "both are in one entry");
        answers.extend((0..BATCHING_REQUESTS).map(|_| node.submit("m")));
        group.sleep_ms(1).await;
        assert_eq!(entries(), 3);

        for answer in answers {
            assert!(answer.await.unwrap().is_ok());
        }
        group.kill(1).await;
    })
    .await;
}

/// Commits `first` requests, then submits `next`. Returns the milliseconds after which those are appended, rounded up.
async fn delay_ms(is_saturated: bool, flush_ms: u64, first: usize, next: usize) -> u64 {
    let mut group = Group::start(1).await;
    group.publish("before").await;
    group.machine(1).clock.set_saturated(is_saturated);
    group.machine(1).disk.faults().sync_latency(Duration::from_millis(flush_ms));
    group.sleep_ms(1_000).await;
    let node = group.node(1);
    let submit = |count| (0..count).map(|_| node.submit("m")).collect::<Vec<_>>();
    for answer in submit(first) {
        assert!(answer.await.unwrap().is_ok());
    }
    let (before, answers) = (node.look().last_index, submit(next));
    let mut delay_ms = 0;
    while node.look().last_index == before && delay_ms < 1_000 {
        group.sleep_ms(1).await;
        delay_ms += 1;
    }
    for answer in answers {
        assert!(answer.await.unwrap().is_ok());
    }
    group.kill(1).await;
    delay_ms
}

#[tokio::test(start_paused = true)]
async fn a_busy_partition_lingers_after_a_slow_commit_only_while_the_cpus_are_saturated() {
    with_local(async {
        let busy = LINGER_IN_FLIGHT_MIN;
        for (case, is_saturated, flush_ms, first, next, expected) in [
            ("three times the commit", true, 5, busy, 1, 15..=16),
            ("30 ms after the proposal", true, 20, busy, 1, 10..=11),
            ("idle CPUs", false, 5, busy, 1, 1..=1),
            ("a fast commit", true, 1, busy, 1, 1..=1),
            ("few clients", true, 5, busy - 1, 1, 1..=1),
            ("a full batch", true, 5, busy, LINGER_REQUESTS, 1..=1),
        ] {
            let delay_ms = delay_ms(is_saturated, flush_ms, first, next).await;
            assert!(expected.contains(&delay_ms), "{case}: {delay_ms} ms");
        }
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_request_in_a_linger_is_awaited_by_a_quiesce_and_returned_by_a_transfer() {
    with_local(async {
        let mut group = Group::start(3).await;
        let (leader, other) = group.until_one_of_two_leads().await;
        group.until_all_vote().await;
        for id in group.ids() {
            group.machine(id).clock.set_saturated(true);
            group.machine(id).disk.faults().sync_latency(Duration::from_millis(5));
        }
        let node = group.node(leader);
        #[expect(clippy::async_yields_async, reason = "the request has to stay pending")]
        let submit_in_linger = async || {
            group.sleep_ms(1_000).await;
            let busy = (0..LINGER_IN_FLIGHT_MIN).map(|_| node.submit("busy"));
            futures::future::try_join_all(busy).await.unwrap();
            let (before, answer) = (node.look().last_index, node.submit("m"));
            group.sleep_ms(1).await;
            assert_eq!(node.look().last_index, before, "it lingers");
            answer
        };

        let _answer = submit_in_linger().await;
        assert_eq!(node.state().await.0["m"], 1);

        let answer = submit_in_linger().await;
        node.replica.transfer_leader(other).await.unwrap();
        assert!(matches!(answer.await.unwrap(), Ok(CommandResult::Returned(_))));
        assert_eq!(group.until_equal().await.0["m"], 1);
    })
    .await;
}
