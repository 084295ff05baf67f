//! A pull consumer that reads ahead of its acknowledgement.

use super::*;
use crate::{Cursor, Records};

/// The positions of the next records. Time is paused, so the wait ends only when the runner is idle.
async fn pull(records: &Records, acknowledged: u64, read: u64) -> Vec<u64> {
    let lines =
        records.after(1, Cursor { acknowledged, read }, Duration::from_secs(5)).await.unwrap();
    let position = |it: serde_json::Result<Value>| it.unwrap()["position"].as_u64().unwrap();
    serde_json::Deserializer::from_slice(&lines).into_iter().map(position).collect()
}

/// A consumer has read the batches 1-2, 3-4 and 5-6, and acknowledged nothing.
async fn read_ahead(stand: &Stand, records: &Records) -> tokio::task::JoinHandle<()> {
    let run = stand.start_with(records.clone());
    for read in [0, 2, 4] {
        stand.log.add(2);
        assert_eq!(pull(records, 0, read).await, [read + 1, read + 2]);
    }
    assert_eq!(pull(records, 0, 6).await, [0; 0]);
    assert_eq!(stand.log.acknowledged(), 0);
    run
}

#[tokio::test(start_paused = true)]
async fn the_log_is_released_only_as_far_as_it_is_acknowledged() {
    let (stand, records) = (Stand::new(&[]), Records::default());
    let run = read_ahead(&stand, &records).await;
    assert_eq!(pull(&records, 3, 6).await, [0; 0]);
    assert_eq!(stand.log.acknowledged(), 2);
    assert_eq!(pull(&records, 3, 3).await, [4], "a consumer that restarts reads them again");
    run.abort();
    run.await.unwrap_err();

    let _run = stand.start_with(records.clone());
    assert_eq!(pull(&records, 3, 3).await[0], 4, "so does one that moves to the next leader");
    assert_eq!(pull(&records, 6, 6).await, [0; 0]);
    assert_eq!(stand.log.acknowledged(), 6);
}

#[tokio::test(start_paused = true)]
async fn an_operator_releases_the_log_of_a_consumer_that_is_gone() {
    let skip = Wish { skip_to: BTreeMap::from([(1, 6)]), ..Wish::default() };
    for wish in [skip, Wish { disabled: true, ..Wish::default() }] {
        let (stand, records) = (Stand::new(&[]), Records::default());
        let _run = read_ahead(&stand, &records).await;
        stand.control.want(wish);
        stand.acknowledged(6).await;
        assert_eq!(pull(&records, 0, 0).await, [0; 0]);
    }
}
