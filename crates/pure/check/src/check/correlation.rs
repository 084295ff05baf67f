//! A message is correlated at most once per process, across its versions, instances and partitions.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use skep_protocol::{
    Key, MessageIntent, MessageStartEventSubscriptionIntent, PartitionId, Payload,
    ProcessMessageSubscriptionIntent, Record,
};

use super::folds::Fold;
use crate::evidence::Evidence;

pub(super) fn check(evidence: &Evidence) -> Result<(), String> {
    evidence.recorded.folds.correlations.state().map(drop)
}

/// How long a correlation is retained after its message, milliseconds: longer than a command can be in flight, or wait
/// for a retry while faults keep a partition unavailable.
const RETENTION_MS: i64 = 15 * 60 * 1000;

/// Correlations, retained for as long as they could be repeated.
#[derive(Default)]
pub(crate) struct Correlations {
    /// Partition and position of each correlation, by message and process.
    positions: BTreeMap<(Key, String), (PartitionId, u64)>,
    /// Candidates for eviction once their message has expired, oldest first.
    by_age: VecDeque<(i64, (Key, String))>,
    /// Messages that have not expired.
    messages: BTreeSet<Key>,
}

impl Fold for Correlations {
    fn note(&mut self, partition: PartitionId, record: &Record) -> Result<(), String> {
        match &record.payload {
            Payload::Message(MessageIntent::Published, _) => _ = self.messages.insert(record.key),
            Payload::Message(MessageIntent::Expired | MessageIntent::Deleted, _) => {
                self.messages.remove(&record.key);
            }
            _ => {}
        }
        let Some((message, process)) = correlation(record) else { return Ok(()) };
        self.forget(record.timestamp_ms);
        let (position, timestamp_ms) = (record.position, record.timestamp_ms);
        let id = (message, process.to_owned());
        self.by_age.push_back((timestamp_ms, id.clone()));
        match self.positions.insert(id, (partition, position)) {
            Some(first) => Err(format!(
                "message {message} is correlated to process {process} at position {} of partition {} and at position {position} of partition {partition}",
                first.1, first.0
            )),
            None => Ok(()),
        }
    }
}

impl Correlations {
    /// Evicts correlations that cannot be repeated. Those whose message is still live are rechecked later.
    fn forget(&mut self, now_ms: i64) {
        while let Some((since_ms, _)) = self.by_age.front()
            && since_ms.saturating_add(RETENTION_MS) < now_ms
            && let Some((_, id)) = self.by_age.pop_front()
        {
            if self.messages.contains(&id.0) {
                self.by_age.push_back((now_ms, id));
            } else {
                self.positions.remove(&id);
            }
        }
    }
}

/// The message and process of a correlation.
fn correlation(record: &Record) -> Option<(Key, &str)> {
    match &record.payload {
        Payload::ProcessMessageSubscription(
            ProcessMessageSubscriptionIntent::Correlated,
            value,
        ) => Some((value.message_key, &value.bpmn_process_id)),
        Payload::MessageStartEventSubscription(
            MessageStartEventSubscriptionIntent::Correlated,
            value,
        ) => Some((value.message_key, &value.bpmn_process_id)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Made, event, published};
    use skep_protocol::{MessageStartEventSubscriptionRecord, ProcessMessageSubscriptionRecord};

    fn taken(message_key: Key, process: &str) -> Record {
        let value = ProcessMessageSubscriptionRecord {
            message_key,
            bpmn_process_id: process.to_owned(),
            ..ProcessMessageSubscriptionRecord::default()
        };
        let intent = ProcessMessageSubscriptionIntent::Correlated;
        event(1, Payload::ProcessMessageSubscription(intent, value))
    }

    fn started(message_key: Key, process: &str) -> Record {
        let value = MessageStartEventSubscriptionRecord {
            message_key,
            bpmn_process_id: process.to_owned(),
            ..MessageStartEventSubscriptionRecord::default()
        };
        let intent = MessageStartEventSubscriptionIntent::Correlated;
        event(1, Payload::MessageStartEventSubscription(intent, value))
    }

    #[test]
    fn once_for_each_process() {
        let mut made = Made::new(2);
        made.entry(1, vec![taken(1, "a"), taken(1, "b"), taken(2, "a"), started(2, "b")]);
        assert_eq!(check(&made.evidence), Ok(()));
    }

    #[test]
    fn a_correlation_is_forgotten_after_its_message_only() {
        let later = |record: Record, times: i64| {
            let timestamp_ms = times * (RETENTION_MS + 1);
            Record { timestamp_ms, ..record }
        };
        let mut made = Made::new(1);
        made.entry(1, vec![published(7, ""), taken(7, "a"), later(taken(8, "a"), 1)]);
        let kept = |made: &Made| {
            let fold = made.evidence.recorded.folds.correlations.state();
            fold.map(|it| it.positions.keys().map(|(message, _)| *message).collect::<Vec<_>>())
        };
        assert_eq!(kept(&made), Ok(vec![7, 8]), "the message lives");
        let mut expired = published(7, "");
        if let Payload::Message(intent, _) = &mut expired.payload {
            *intent = MessageIntent::Expired;
        }
        made.entry(1, vec![expired, later(taken(9, "a"), 3)]);
        assert_eq!(kept(&made), Ok(vec![9]));
    }

    #[test]
    fn twice_is_an_offence_even_on_another_partition() {
        for again in [taken(1, "a"), started(1, "a")] {
            let mut made = Made::new(2);
            made.entry(1, vec![taken(1, "a")]).entry(2, vec![again]);
            assert!(check(&made.evidence).is_err());
        }
    }
}
