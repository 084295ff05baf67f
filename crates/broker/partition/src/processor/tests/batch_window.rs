//! Batch operations wait for the view. Time is virtual.

use std::time::Duration;

use crate::handle::AdmissionLevel;
use crate::limits::{BATCH_WINDOW_STEPS_MIN, BATCH_WINDOW_WAIT_US_MAX};
use crate::processor::tests::counter::{STEP, STEPS};
use crate::processor::tests::group::{Group, with_local};

#[tokio::test(start_paused = true)]
async fn steps_wait_for_the_view_and_requests_do_not() {
    for (size, admits) in [(1, AdmissionLevel::Everything), (3, AdmissionLevel::Freeing)] {
        with_local(async {
            let group = Group::start(size).await;
            let node = group.node(group.until_led().await);
            group.until_all_vote().await;
            *node.view_hangs.lock() = true;
            node.publish(STEP).await.unwrap();
            for windows in 1..=2 {
                group.sleep_ms(100).await;
                node.publish("m").await.unwrap();
                assert_eq!(node.state.lock().0[STEP], 1 + windows * BATCH_WINDOW_STEPS_MIN);
                tokio::time::sleep(Duration::from_micros(BATCH_WINDOW_WAIT_US_MAX)).await;
            }
            node.budget.lock().admits = admits;
            *node.view_hangs.lock() = false;
            assert_eq!(node.state().await.0[STEP], STEPS, "a quiesce waits for all windows");
        })
        .await;
    }
}
