//! Dead letters for operators: management requests and the dead-letter file.

use std::io::Write;

use serde_json::{Value, json};
use skep_feed::{DeadLetterAction, DeadLetterRequest};
use skep_protocol::PartitionId;

use super::{DeadLetter, DeadLetters};
use crate::json::parse;
use crate::limits::SHOWN_DEPTH_MAX;

impl DeadLetters {
    /// Serves a request. The runner sends the retries and commits the removals afterwards.
    pub(crate) fn serve(&self, partition: PartitionId, request: &DeadLetterRequest) -> Value {
        let mut queue = self.lock();
        let range = request.position.map_or(0..=u64::MAX, |position| position..=position);
        let mut selected: Vec<u64> = queue.letters.range(range).map(|(at, _)| *at).collect();
        let mut items = Vec::new();
        match request.action {
            DeadLetterAction::List { after, limit } => {
                selected.retain(|position| *position > after);
                for held in selected.iter().take(limit).filter_map(|at| queue.letters.get(at)) {
                    let mut item = describe(partition, &held.letter);
                    item["retrying"] = json!(queue.retries.contains(&held.letter.position));
                    item["retryError"] = json!(held.retry_error);
                    if request.position.is_some() {
                        let json = &held.letter.json;
                        item["record"] =
                            parse(json, SHOWN_DEPTH_MAX).unwrap_or_else(|| json!(json));
                    }
                    items.push(item);
                }
            }
            DeadLetterAction::Retry => {
                queue.retries.extend(&selected);
                self.requested.notify_one();
            }
            DeadLetterAction::Discard => {
                selected.iter().for_each(|position| queue.remove(*position));
                if !selected.is_empty() {
                    let (exporter, count) = (&request.exporter, selected.len());
                    tracing::warn!(
                        exporter,
                        partition,
                        count,
                        "an operator discarded dead letters"
                    );
                }
                self.requested.notify_one();
            }
        }
        json!({ "partitionId": partition, "count": selected.len(), "items": items })
    }

    /// The content of the dead-letter file, one dead letter a line. The file counts as current afterwards.
    pub(crate) fn take_file(&self, partition: PartitionId) -> Vec<u8> {
        let letters: Vec<_> = {
            let mut queue = self.lock();
            queue.is_file_stale = false;
            queue.letters.values().map(|held| held.letter.clone()).collect()
        };
        let mut lines = Vec::new();
        for letter in letters {
            let described = describe(partition, &letter).to_string();
            let fields = described.strip_suffix('}').unwrap_or(&described);
            // Writing to memory cannot fail.
            let _ = writeln!(lines, "{fields},\"record\":{}}}", letter.json);
        }
        lines
    }
}

fn describe(partition: PartitionId, letter: &DeadLetter) -> Value {
    let envelope = letter.envelope();
    json!({
        "partitionId": partition,
        "position": letter.position,
        "valueType": envelope.value_type,
        "intent": envelope.intent,
        "key": envelope.key,
        "rejectedAt": letter.rejected_at_ms,
        "reason": letter.reason,
    })
}
