//! Slow flushes make a group slow, and cost it neither its leader nor its ability to elect one.

use std::time::Duration;

use skep_broker_api::PartitionHealth;
use tokio::time::Instant;

use crate::processor::tests::group::{Group, with_local};

fn slow_down(group: &mut Group, node: u64, flush_ms: u64) {
    group.machine(node).disk.faults().sync_latency(Duration::from_millis(flush_ms));
}

#[tokio::test(start_paused = true)]
async fn the_leader_stays_through_appends_checkpoints_and_purges() {
    with_local(async {
        for flush_ms in [600, 2_000] {
            let mut group = Group::with_checkpoints(3, 100).await;
            group.publish("before").await;
            group.until_all_vote().await;
            let leader = group.until_led().await;
            let term = group.node(leader).look().term;
            for node in group.ids() {
                slow_down(&mut group, node, flush_ms);
            }
            let mut answers = Vec::new();
            for _ in 0..60 {
                answers.push(group.node(leader).submit("slow"));
                group.sleep_ms(500).await;
            }
            for answer in answers {
                assert!(answer.await.unwrap().is_ok(), "{flush_ms} ms");
            }
            assert_eq!((group.leader(), group.node(leader).look().term), (Some(leader), term));
            assert!(group.node(leader).first_index() > 3, "the log was purged meanwhile");
            assert_eq!(group.until_equal().await.0["slow"], 60);
            group.kill_all().await;
        }
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_killed_leader_is_replaced_within_some_flushes() {
    with_local(async {
        let flushes = [[600, 600], [2_000, 2_000], [2_000, 1], [1, 2_000], [300, 1_500], [1, 1]];
        for (seed, flush_ms) in (0..3).flat_map(|seed| flushes.map(|it| (seed * 400, it))) {
            let mut group = Group::prepared(3);
            group.seed = seed;
            for node in group.ids() {
                group.boot(node).await;
            }
            group.publish("before").await;
            group.until_all_vote().await;
            let leader = group.until_led().await;
            let others = group.ids().into_iter().filter(|node| *node != leader);
            for (node, flush_ms) in others.zip(flush_ms) {
                slow_down(&mut group, node, flush_ms);
            }
            drop(group.node(leader).submit("in flight"));
            group.sleep_ms(seed / 10).await;
            // Virtual time.
            let killed = Instant::now();
            group.kill(leader).await;
            assert_eq!(group.publish("after").await, 0);
            let limit = Duration::from_millis(100 + 8 * flush_ms[0].max(flush_ms[1]));
            assert!(killed.elapsed() <= limit, "{flush_ms:?}, seed {seed}: {:?}", killed.elapsed());
            group.kill_all().await;
        }
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_cannot_commit_is_unhealthy_until_it_does() {
    with_local(async {
        let mut group = Group::start(1).await;
        let leader = group.until_led().await;
        let is_healthy =
            |group: &Group| group.node(leader).status.read().health == PartitionHealth::Healthy;
        group.publish("before").await;
        group.sleep_ms(20_000).await;
        assert!(is_healthy(&group), "an idle partition is not stalled");
        slow_down(&mut group, leader, 25_000);
        let answer = group.node(leader).submit("slow");
        group.sleep_ms(20_000).await;
        assert!(!is_healthy(&group));
        slow_down(&mut group, leader, 1);
        assert!(answer.await.unwrap().is_ok());
        group.until("healthy", is_healthy).await;
        group.kill_all().await;
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_checkpoint_waits_for_the_local_flush() {
    with_local(async {
        // The leader, and a follower.
        for slow in [1, 3] {
            let mut group = Group::with_checkpoints(3, 1).await;
            group.publish("before").await;
            group.until_all_vote().await;
            let before = group.until_equal().await;
            group.until("a checkpoint", |it| it.node(slow).stored() == before).await;
            slow_down(&mut group, slow, 2_000);
            group.publish("unflushed").await;
            let after = group.until_equal().await;
            assert_eq!(group.node(slow).stored(), before, "node {slow}");
            group.until("the next checkpoint", |it| it.node(slow).stored() == after).await;
            group.kill_all().await;
        }
    })
    .await;
}
