//! The runner's work on the dead-letter queue: committing it, writing its file, and sending dead letters again.

use std::time::Duration;

use tokio::time::Instant;

use super::Run;
use super::request::Outcome;
use crate::batch::{Batch, Delivery};
use crate::dead_letters::DeadLetter;
use crate::filter::EXAMPLES;
use crate::limits;
use crate::sink::{Exported, Sink, SinkError};

impl<S: Sink> Run<S> {
    /// Commits the queue's changes. Nothing is sent or acknowledged until that has succeeded.
    pub(super) async fn commit_dead_letters(&mut self) -> Result<(), String> {
        self.store_changes().await?;
        // In a commit of its own, after the dead letters that replace it.
        self.forget_overtaken();
        self.store_changes().await?;
        if self.file_due().is_some_and(|due| due <= Instant::now()) {
            self.write_dead_letter_file();
        }
        Ok(())
    }

    async fn store_changes(&mut self) -> Result<(), String> {
        let writes = self.dead_letters.lock().uncommitted();
        if !writes.is_empty() {
            let stored = self.feed.store(&writes).await;
            stored.map_err(|error| format!("dead letters cannot be stored: {error}"))?;
            self.dead_letters.lock().committed(&writes);
        }
        Ok(())
    }

    /// When the dead-letter file is rewritten; `None` while it is current.
    pub(super) fn file_due(&self) -> Option<Instant> {
        self.dead_letters.lock().is_file_stale.then_some(self.file_due)
    }

    /// The file is only a copy, so a failure does not stop the exporter.
    pub(super) fn write_dead_letter_file(&mut self) {
        if self.file_due().is_none() {
            return;
        }
        let mut pause_ms = limits::DEAD_LETTER_FILE_MS;
        let content = self.dead_letters.take_file(self.partition);
        if let Err(reason) = self.feed.publish_dead_letters(&content) {
            let (exporter, partition) = (&self.plan.name, self.partition);
            tracing::warn!(
                exporter, partition, %reason,
                "the dead-letter file is out of date; check the data disk, and use `skep exporters dead-letters`"
            );
            self.dead_letters.lock().is_file_stale = true;
            pause_ms = limits::PAUSE_MAX_MS;
        }
        self.file_due = Instant::now() + Duration::from_millis(pause_ms);
    }

    pub(super) fn has_retries(&self) -> bool {
        self.dead_letters.lock().next_retry().is_some()
    }

    /// Sends some of the dead letters that an operator selected, oldest first and once each.
    pub(super) async fn retry_dead_letters(&mut self) {
        for _ in 0..limits::DEAD_LETTER_RETRIES_PER_COMMIT {
            let next = self.dead_letters.lock().next_retry();
            let Some(letter) = next.filter(|_| !self.is_over) else { return };
            let outcome = match self.encode_again(&letter) {
                Some(single) => self.request(Some(&single), Delivery::Retry).await,
                None => Outcome::Failed(SinkError::Rejected(
                    "this release does not know the record's value type; upgrade the broker"
                        .to_owned(),
                )),
            };
            match outcome {
                Outcome::Accepted(_) => {
                    self.status.exported(1);
                    self.dead_letters.lock().remove(letter.position);
                }
                Outcome::Failed(SinkError::Rejected(reason)) => {
                    self.status.retry_failed(letter.position, &reason);
                    self.dead_letters.lock().fail_retry(letter.position, &reason);
                }
                Outcome::Failed(SinkError::Unavailable(reason) | SinkError::Overloaded(reason)) => {
                    self.status.retry_failed(letter.position, &reason);
                    self.dead_letters.lock().fail_retries(&reason);
                }
                Outcome::Interrupted => return,
            }
        }
    }

    /// Encodes a dead letter with the current settings, such as the index prefix.
    fn encode_again(&mut self, letter: &DeadLetter) -> Option<Batch> {
        let envelope = letter.envelope();
        let mut value_types = EXAMPLES.iter().map(skep_protocol::Payload::value_type);
        let exported = Exported {
            position: letter.position,
            timestamp_ms: envelope.timestamp,
            value_type: value_types.find(|it| it.name() == envelope.value_type)?,
            partition: self.partition,
            json: &letter.json,
            sequence: None,
        };
        let mut bytes = Vec::new();
        self.sink.encode(&exported, &mut bytes);
        Some(Batch::of_one(letter.position, envelope.timestamp, bytes))
    }
}
