//! Requests share a round while another is in flight, within limits. Time is virtual.

use std::time::Duration;

use super::group::{Group, with_local};
use crate::limits::{BATCHING_DELAY_MAX, BATCHING_REQUESTS};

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
