//! Timers never fire before their due date by the firing leader's clock, and none is long overdue at the end of a run.

use std::collections::BTreeMap;

use skep_protocol::{Key, PartitionId, Payload, Record, TimerIntent};

use super::folds::Fold;
use crate::evidence::Evidence;

/// A timer that is overdue by this much at the end of a run is lost, milliseconds: every leader has checked many times
/// since, even with the largest injected clock skew.
const LATE_MS: i64 = 10_000;

pub(super) fn check(evidence: &Evidence) -> Result<(), String> {
    let waiting = &evidence.recorded.folds.timers.state()?.0;
    let lost = |(_, (_, due_ms)): &(&u64, &(u32, i64))| {
        due_ms.saturating_add(LATE_MS) < evidence.end.now_ms
    };
    match waiting.iter().find(lost) {
        Some((key, (partition, due_ms))) => Err(format!(
            "timer {key} of partition {partition} was due {} ms before the end and never fired",
            evidence.end.now_ms - due_ms
        )),
        None => Ok(()),
    }
}

/// Pending timers, with partition and due date.
#[derive(Default)]
pub(crate) struct Timers(BTreeMap<Key, (PartitionId, i64)>);

impl Fold for Timers {
    fn note(&mut self, partition: PartitionId, record: &Record) -> Result<(), String> {
        let Payload::Timer(intent, value) = &record.payload else { return Ok(()) };
        match intent {
            TimerIntent::Created | TimerIntent::Updated => {
                self.0.insert(record.key, (partition, value.due_date_ms));
            }
            TimerIntent::Triggered => {
                let Some((_, due_ms)) = self.0.remove(&record.key) else {
                    return Err(format!("timer {} fires without waiting", record.key));
                };
                if record.timestamp_ms < due_ms {
                    return Err(format!(
                        "timer {} of {} fires {} ms early, at position {} of partition {partition}",
                        record.key,
                        value.target_element_id,
                        due_ms - record.timestamp_ms,
                        record.position
                    ));
                }
            }
            _ => _ = self.0.remove(&record.key),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Made, event};
    use skep_protocol::TimerRecord;

    fn timer(intent: TimerIntent, timestamp_ms: i64) -> Record {
        let value = TimerRecord { due_date_ms: 1_000, ..TimerRecord::default() };
        Record { timestamp_ms, ..event(5, Payload::Timer(intent, value)) }
    }

    #[test]
    fn on_time_is_fine() {
        let mut made = Made::new(1);
        made.evidence.end.now_ms = 1_000_000;
        made.entry(1, vec![timer(TimerIntent::Created, 0), timer(TimerIntent::Triggered, 1_000)]);
        assert_eq!(check(&made.evidence), Ok(()));
        let mut made = Made::new(1);
        made.entry(1, vec![timer(TimerIntent::Created, 0), timer(TimerIntent::Canceled, 10)]);
        assert_eq!(check(&made.evidence), Ok(()));
    }

    #[test]
    fn early_is_not() {
        let mut made = Made::new(1);
        made.entry(1, vec![timer(TimerIntent::Created, 0), timer(TimerIntent::Triggered, 999)]);
        assert!(check(&made.evidence).unwrap_err().contains("1 ms early"));
    }

    #[test]
    fn a_changed_due_date_counts() {
        let mut made = Made::new(1);
        let value = TimerRecord { due_date_ms: 2_000, ..TimerRecord::default() };
        let postponed = event(5, Payload::Timer(TimerIntent::Updated, value));
        made.entry(
            1,
            vec![timer(TimerIntent::Created, 0), postponed, timer(TimerIntent::Triggered, 1_000)],
        );
        assert!(check(&made.evidence).unwrap_err().contains("1000 ms early"));
    }

    #[test]
    fn never_is_not() {
        let mut made = Made::new(1);
        made.entry(1, vec![timer(TimerIntent::Created, 0)]);
        made.evidence.end.now_ms = 1_000 + LATE_MS;
        assert_eq!(check(&made.evidence), Ok(()));
        made.evidence.end.now_ms += 1;
        assert!(check(&made.evidence).is_err());
    }
}
