//! Outages, rejected records, and the dead-letter queue.

use skep_feed::DeadLetterAction;

use super::*;

const DAY: Duration = Duration::from_secs(24 * 3_600);

impl Stand {
    fn rejects(&self, rejects: fn(u64) -> bool) {
        self.system.0.lock().rejects = Some(rejects);
    }

    fn serve(&self, action: DeadLetterAction, position: Option<u64>) -> Value {
        let request =
            DeadLetterRequest { exporter: "test".to_owned(), partition: None, position, action };
        self.control.serve(&request)[0].take()
    }

    fn list(&self, position: Option<u64>) -> Vec<Value> {
        let listed = self.serve(DeadLetterAction::List { after: 0, limit: usize::MAX }, position);
        listed["items"].as_array().expect("a leader").clone()
    }

    fn dead_letters(&self) -> Vec<u64> {
        self.list(None).iter().map(|it| it["position"].as_u64().expect("a position")).collect()
    }

    /// The positions that a receiver keeps when it remembers only the highest one.
    fn consumed(&self) -> Vec<u64> {
        let mut highest = 0;
        let mut arrived = self.system.arrived();
        arrived.retain(|position| {
            *position > highest && {
                highest = *position;
                true
            }
        });
        arrived
    }

    async fn error(&self, text: &str) {
        self.reports(|it| it.last_error.as_ref().is_some_and(|it| it.reason.contains(text))).await;
    }

    /// Ends the leadership without warning, and begins the next one.
    async fn fail_over(&self, run: tokio::task::JoinHandle<()>) -> tokio::task::JoinHandle<()> {
        run.abort();
        let _ = run.await;
        let run = self.start();
        self.reports(|_| true).await;
        run
    }
}

#[tokio::test(start_paused = true)]
async fn a_sink_that_rejects_everything_is_an_outage() {
    for before in [0, 5] {
        let stand = Stand::new(&[]);
        let run = stand.start();
        if before > 0 {
            stand.log.add(before);
            stand.acknowledged(before).await;
        }
        stand.rejects(|_| true);
        (0..10).for_each(|_| stand.log.add(10));
        stand.error("counts as an outage").await;
        sleep(DAY / 24).await;
        assert_eq!((stand.log.acknowledged(), stand.dead_letters()), (before, vec![]));
        stand.rejects(|_| false);
        stand.acknowledged(before + 100).await;
        assert_eq!(stand.system.arrived(), (1..=before + 100).collect::<Vec<_>>());
        assert_eq!(stand.control.reports()[&1].skipped, 0);
        stand.end(run).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_bulk_response_that_rejects_every_item_is_an_outage() {
    let stand = Stand::new(&[("bulk.size", "1")]);
    let all = || Ok(vec![Refused { index: 0, reason: "mapping".to_owned() }]);
    stand.system.0.lock().next.extend((0..5).map(|_| all()));
    stand.log.add(3);
    let run = stand.start();
    stand.acknowledged(3).await;
    assert_eq!((stand.system.arrived(), stand.dead_letters()), (vec![1, 2, 3], vec![]));
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn an_outage_that_ends_before_the_canary_leaves_no_dead_letter() {
    let stand = Stand::new(&[]);
    stand.log.add(1);
    let run = stand.start();
    stand.acknowledged(1).await;
    stand.system.0.lock().next.push_back(Err(SinkError::Rejected("400".to_owned())));
    stand.log.add(1);
    stand.acknowledged(2).await;
    assert_eq!((stand.consumed(), stand.dead_letters()), (vec![1, 2], vec![]));
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn every_pattern_of_bad_records_ends_in_the_sink_or_in_the_queue() {
    let patterns: [fn(u64) -> bool; 6] = [
        |position| position == 1,
        |position| position == 100,
        |position| position <= 32,
        |position| position % 2 == 0,
        |position| (20..60).contains(&position),
        |position| position % 10 != 0,
    ];
    for (rejects, size) in patterns.iter().flat_map(|it| [(*it, "1"), (*it, "1000")]) {
        let stand = Stand::new(&[("bulk.size", size)]);
        stand.rejects(rejects);
        (0..25).for_each(|_| stand.log.add(4));
        let run = stand.start();
        stand.acknowledged(100).await;
        let (bad, good): (Vec<u64>, Vec<u64>) = (1..=100).partition(|it| rejects(*it));
        assert_eq!((stand.consumed(), &stand.dead_letters()), (good, &bad));
        let count = bad.len() as u64;
        stand.reports(|it| it.dead_letters == count && it.skipped == count).await;
        stand.end(run).await;
    }
}

#[tokio::test(start_paused = true)]
async fn records_that_a_look_ahead_overtook_are_kept_when_its_response_is_lost() {
    for lost in [LostResponse::Timeout, LostResponse::Silence] {
        let stand = Stand::new(&[]);
        stand.rejects(|position| position <= 2);
        stand.system.0.lock().loses_response = Some(lost);
        stand.log.add(4);
        let mut run = stand.start();
        while stand.system.arrived().is_empty() {
            sleep(Duration::from_millis(1)).await;
        }
        // The receiver has position 3, and takes what is before it for duplicates.
        stand.rejects(|_| false);
        if matches!(lost, LostResponse::Silence) {
            run = stand.fail_over(run).await;
        }
        stand.acknowledged(4).await;
        assert_eq!((stand.consumed(), stand.dead_letters()), (vec![3, 4], vec![1, 2]));
        assert_eq!(stand.log.stored().len(), 2, "the range of overtaken records is removed");
        stand.end(run).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_lone_first_record_waits_for_a_later_one() {
    let stand = Stand::new(&[]);
    stand.rejects(|position| position == 1);
    stand.log.add(1);
    let run = stand.start();
    stand.error("counts as an outage").await;
    stand.log.add(1);
    stand.acknowledged(2).await;
    assert_eq!((stand.consumed(), stand.dead_letters()), (vec![2], vec![1]));
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_sink_that_rejects_the_canary_too_is_probed_with_later_records() {
    let stand = Stand::new(&[]);
    stand.log.add(1);
    let run = stand.start();
    stand.acknowledged(1).await;
    stand.rejects(|position| position <= 2);
    stand.log.add(2);
    stand.acknowledged(3).await;
    assert_eq!(stand.dead_letters(), [2]);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_sink_that_accepts_only_duplicates_gets_few_dead_letters() {
    let stand = Stand::new(&[("rejections-in-a-row", "3")]);
    stand.log.add(1);
    let run = stand.start();
    stand.acknowledged(1).await;
    stand.rejects(|position| position > 1);
    stand.log.add(50);
    stand.error("counts as an outage").await;
    sleep(DAY / 24).await;
    assert_eq!(stand.dead_letters(), [2, 3, 4]);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn dead_letters_outlive_leaders_until_they_are_delivered_or_discarded() {
    let stand = Stand::new(&[]);
    let refused = |index| Refused { index, reason: "mapping".to_owned() };
    stand.system.0.lock().next.push_back(Ok(vec![refused(1), refused(2), refused(3)]));
    stand.log.add(5);
    let run = stand.start();
    stand.acknowledged(5).await;
    let run = stand.fail_over(run).await;
    assert_eq!(stand.dead_letters(), [2, 3, 4]);
    let letter = stand.list(Some(3)).remove(0);
    assert_eq!((&letter["reason"], &letter["valueType"]), (&"mapping".into(), &"JOB".into()));
    let line: Value =
        serde_json::from_str(stand.log.0.file.lock().lines().nth(1).unwrap()).unwrap();
    assert_eq!((&line["record"], &line["record"]["position"]), (&letter["record"], &3.into()));

    stand.system.0.lock().is_away = true;
    assert_eq!(stand.serve(DeadLetterAction::Retry, None)["count"], 3);
    stand.error("was not delivered: nobody").await;
    assert!(stand.list(None).iter().all(|it| it["retryError"] == "nobody"));

    stand.system.0.lock().is_away = false;
    stand.rejects(|position| position == 3);
    stand.serve(DeadLetterAction::Retry, None);
    stand.reports(|report| report.dead_letters == 1).await;
    assert_eq!(stand.system.0.lock().retried, [2, 4]);
    let run = stand.fail_over(run).await;
    assert_eq!(stand.dead_letters(), [3]);

    stand.control.want(Wish { paused: true, ..Wish::default() });
    assert_eq!(stand.serve(DeadLetterAction::Discard, Some(3))["count"], 1);
    while !stand.log.0.file.lock().is_empty() {
        sleep(Duration::from_millis(10)).await;
    }
    assert!(stand.log.stored().is_empty());
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn the_log_is_not_acknowledged_before_its_dead_letters_are_committed() {
    let stand = Stand::new(&[]);
    *stand.log.0.is_full.lock() = true;
    stand.rejects(|position| position == 2);
    stand.log.add(2);
    let run = stand.start();
    stand.error("dead letters cannot be stored").await;
    let run = stand.fail_over(run).await;
    stand.error("dead letters cannot be stored").await;
    assert_eq!(stand.log.acknowledged(), 0);
    *stand.log.0.is_full.lock() = false;
    stand.acknowledged(2).await;

    // The dead letter is committed, but the position in the log is not.
    *stand.log.0.acknowledged.lock() = Default::default();
    let run = stand.fail_over(run).await;
    stand.acknowledged(2).await;
    assert_eq!((stand.dead_letters(), stand.log.stored().len()), (vec![2], 1));
    assert_eq!(stand.control.reports()[&1].skipped, 0);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_full_queue_blocks_the_exporter_until_there_is_room() {
    let stand = Stand::new(&[("dead-letter-limit", "1500")]);
    stand.rejects(|position| position == 2 || position == 4);
    stand.log.add(5);
    let run = stand.start();
    stand.error("raise dead-letter-limit").await;
    sleep(DAY / 24).await;
    assert_eq!((stand.consumed(), stand.dead_letters()), (vec![1, 3], vec![2]));
    stand.serve(DeadLetterAction::Discard, None);
    stand.acknowledged(5).await;
    assert_eq!((stand.consumed(), stand.dead_letters()), (vec![1, 3, 5], vec![4]));
    stand.end(run).await;
}

#[test]
fn a_mask_that_is_added_later_hides_the_values_in_dead_letters() {
    let json = r#"{"value":{"variables":{"card":"4111"}}}"#.to_owned();
    let before = DeadLetters::load(BTreeMap::new(), &crate::masks::Masks::default());
    before.lock().insert(crate::dead_letters::DeadLetter { json, ..Default::default() });
    let mut arguments = Arguments::default();
    arguments.add("mask", Argument { place: "mask".to_owned(), value: "card".to_owned() });
    let stored = before.lock().uncommitted().into_iter().collect();
    let after = DeadLetters::load(stored, &crate::masks::Masks::take(&mut arguments));
    let file = String::from_utf8(after.take_file(1)).unwrap();
    assert!(file.contains(r#""card":"***""#), "{file}");
}
