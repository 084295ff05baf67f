//! Overload does not cost a leadership, and does not hide a failure for long (ADR 76).

use std::time::Duration;

use tokio::time::Instant;

use crate::processor::tests::group::{Group, TIMEOUTS, with_local};

/// A group of three, and its leader.
async fn start(is_overloaded: bool) -> (Group, u64) {
    let group = Group::start(3).await;
    group.publish("before").await;
    group.until_all_vote().await;
    if is_overloaded {
        group.network.overload();
    }
    let leader = group.until_led().await;
    (group, leader)
}

#[tokio::test(start_paused = true)]
async fn late_messages_cost_a_leadership_only_without_overload() {
    with_local(async {
        let election = TIMEOUTS.election;
        for is_overloaded in [false, true] {
            let (group, leader) = start(is_overloaded).await;
            let term = group.node(leader).look().term;
            for other in group.ids() {
                group.network.delay(leader, other, 3 * election);
                group.network.delay(other, leader, election);
            }
            let mut answers = Vec::new();
            for _ in 0..20 {
                answers.push(group.node(leader).submit("late"));
                tokio::time::sleep(election / 4).await;
            }
            group.network.heal_all();
            group.publish("after").await;
            let now = (group.until_led().await, group.node(leader).look().term);
            assert_eq!(now == (leader, term), is_overloaded);
            if is_overloaded {
                for answer in answers {
                    assert!(answer.await.unwrap().is_ok());
                }
                assert_eq!(group.until_equal().await.0["late"], 20);
            }
            group.kill_all().await;
        }
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn an_overloaded_group_replaces_a_disconnected_leader_at_once_and_a_silent_one_later() {
    with_local(async {
        let election = TIMEOUTS.election;
        for (is_silent, expected) in
            [(false, Duration::ZERO..3 * election), (true, 9 * election..14 * election)]
        {
            let (group, leader) = start(true).await;
            for other in group.ids().into_iter().filter(|it| *it != leader) {
                if is_silent {
                    group.network.silence(leader, other, true);
                    group.network.silence(other, leader, true);
                } else {
                    group.network.cut(leader, other);
                }
            }
            // Virtual time.
            let since = Instant::now();
            group.until_led_without(leader).await;
            assert!(expected.contains(&since.elapsed()), "{is_silent}: {:?}", since.elapsed());
            group.until("a step-down", |it| !it.node(leader).look().is_leader).await;
            group.kill_all().await;
        }
    })
    .await;
}
