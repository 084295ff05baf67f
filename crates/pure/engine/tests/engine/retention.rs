//! The engine keeps the last retention rules for the views.

use std::sync::Arc;

use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, RequestId, Settings};
use skep_protocol::*;

/// The last record of a command.
fn run(engine: &mut Engine, payload: Payload) -> Record {
    let mut outcome = Outcome::default();
    engine.process(Command::new(NO_KEY, payload), Some(RequestId(1)), 1_000, &mut outcome);
    outcome.records.pop().unwrap()
}

fn retention(intent: RetentionIntent, sequence: u64, periods_ms: &[i64]) -> Payload {
    let rule = |ms: &i64| RetentionRule { default_ms: *ms, ..RetentionRule::default() };
    let rules = periods_ms.iter().map(rule).collect();
    Payload::Retention(intent, RetentionRecord { sequence, rules })
}

#[test]
fn a_stale_or_invalid_update_and_a_purge_change_nothing() {
    use RetentionIntent::{Update, Updated};
    let settings = Settings { partition_id: 1, partitions: 1 };
    let engine = &mut Engine::new(settings, Arc::new(NoBacking)).unwrap();
    assert_eq!(run(engine, retention(Update, 1, &[5])).payload, retention(Updated, 1, &[5]));
    for periods_ms in [&[][..], &[-1], &[1, 2]] {
        assert!(run(engine, retention(Update, 2, periods_ms)).rejection.is_some());
    }
    let purge = PurgeRecord { purge_id: 1, ..PurgeRecord::default() };
    assert!(run(engine, Payload::Purge(PurgeIntent::Purge, purge)).rejection.is_none());
    for sequence in [1, 3] {
        let repeated = run(engine, retention(Update, sequence, &[0]));
        assert_eq!(repeated.payload, retention(Updated, 1, &[5]));
    }
    assert_eq!(run(engine, retention(Update, 2, &[9])).payload, retention(Updated, 2, &[5, 9]));
}
