//! Tells a bad record from a sink that rejects everything (ADR 24).
//!
//! A rejected record becomes a dead letter only when the sink accepts another record at about the same time:
//!
//! 1. in the same request, or
//! 2. the *canary*, the last accepted record, which is sent again between two rejections, or
//! 3. a later record, when there is no usable canary (*look-ahead*).
//!
//! Without such evidence the rejection is an outage, and the record is retried.

use std::ops::RangeInclusive;
use std::time::Duration;

use tokio::time::timeout;

use super::Run;
use super::request::Outcome;
use crate::batch::{Batch, Delivery};
use crate::dead_letters::DeadLetter;
use crate::limits;
use crate::plan::OnRefusal;
use crate::sink::{Refused, Sink, SinkError};
use skep_feed::News;

/// What is known about the sink since it last accepted a record of the stream.
#[derive(Default)]
pub(super) struct Evidence {
    canary: Option<Batch>,
    /// Dead letters that the canary has justified. A receiver may accept duplicates without looking at them, so the
    /// canary counts only for `rejections-in-a-row` of them.
    canary_uses: usize,
    /// The canary was accepted in the previous request.
    pub(super) is_vouched: bool,
    /// Rejections up to this position are proven; the records are waiting for room in the queue.
    proven_to: u64,
    /// Attempts that found no evidence.
    attempts: u32,
}

impl<S: Sink> Run<S> {
    /// The sink accepted the next part, except for these records.
    pub(super) async fn accepted(&mut self, refused: Vec<Refused>) {
        let records = self.batch.next(self.partition).map_or(0, |part| part.records.len());
        self.status.exported(records - refused.len());
        let last = (0..records).rfind(|index| refused.iter().all(|it| it.index != *index));
        let canary = last.and_then(|index| self.batch.copy_unsent(index));
        self.evidence =
            Evidence { canary, proven_to: self.evidence.proven_to, ..Evidence::default() };
        let (mut left, mut obstacle) = (Vec::new(), None);
        for Refused { index, reason } in refused {
            let Some(letter) = self.dead_letter(index, &reason) else { continue };
            if let Err(reason) = self.enqueue(letter) {
                left.push(index);
                obstacle.get_or_insert(reason);
            }
        }
        self.batch.sent_but(&left);
        match obstacle {
            Some(reason) => self.failed(&reason).await,
            None => self.succeeded(),
        }
    }

    /// The sink rejected the next record, which was alone in its request.
    pub(super) async fn rejected(&mut self, reason: String, is_vouched_for: bool) {
        let Some(letter) = self.dead_letter(0, &reason) else { return };
        let position = letter.position;
        let is_proven =
            position <= self.evidence.proven_to || self.dead_letters.lock().contains(position);
        if is_proven || is_vouched_for || self.plan.on_refusal == OnRefusal::Stop {
            self.evidence.canary_uses += usize::from(is_vouched_for);
            return self.enqueue_next(vec![letter]).await;
        }
        if self.is_over {
            self.failures += 1;
            return;
        }
        let attempts = self.evidence.attempts;
        let looks_far = attempts.is_multiple_of(limits::LOOK_AHEAD_ATTEMPTS);
        let is_usable = self.evidence.canary_uses < self.plan.rejections_in_a_row;
        if let Some(canary) = self.evidence.canary.take().filter(|_| is_usable) {
            let outcome = self.request(Some(&canary), Delivery::Probe).await;
            self.evidence.canary = Some(canary);
            match outcome {
                Outcome::Accepted(_) => return self.evidence.is_vouched = true,
                Outcome::Interrupted => return,
                // The sink may have begun to reject records like the canary, and no others.
                Outcome::Failed(_) if looks_far && attempts > 0 => {}
                Outcome::Failed(_) => return self.outage(position, &reason).await,
            }
        }
        let distance = if looks_far { self.plan.rejections_in_a_row } else { 1 };
        self.look_ahead(letter, distance).await;
    }

    /// Probes with the following records, one by one. When one is accepted, those before it become dead letters without
    /// another attempt: a receiver that remembers only its highest position would now ignore them and report success.
    async fn look_ahead(&mut self, first: DeadLetter, distance: usize) {
        let (position, reason) = (first.position, first.reason.clone());
        let mut letters = vec![first];
        for index in 1..=distance {
            if let Err(full) = self.check_room(letters.iter().map(DeadLetter::bytes).sum()) {
                return self
                    .failed(&format!("record {position} is rejected, and {full}: {reason}"))
                    .await;
            }
            self.read_ahead(index).await;
            let Some(probe) = self.batch.copy_unsent(index).filter(|_| !self.is_over) else {
                break;
            };
            let overtaken = letters.last().map(|last| position..=last.position);
            if let Err(reason) = self.store_overtaken(overtaken).await {
                self.dead_letters.lock().set_overtaken(None);
                return self.failed(&reason).await;
            }
            match self.request(Some(&probe), Delivery::Probe).await {
                Outcome::Accepted(_) => return self.enqueue_next(letters).await,
                Outcome::Failed(SinkError::Rejected(reason)) => {
                    letters.extend(self.dead_letter(index, &reason));
                }
                // Without a clear response the probe may have been accepted.
                _ if S::IGNORES_EARLIER_RECORDS => return self.enqueue_next(letters).await,
                Outcome::Failed(_) => break,
                Outcome::Interrupted => return,
            }
        }
        match self.store_overtaken(None).await {
            Ok(()) => self.outage(position, &reason).await,
            Err(reason) => self.failed(&reason).await,
        }
    }

    /// Commits the records that the next probe overtakes, or that none is in flight.
    async fn store_overtaken(&mut self, range: Option<RangeInclusive<u64>>) -> Result<(), String> {
        if !S::IGNORES_EARLIER_RECORDS {
            return Ok(());
        }
        self.dead_letters.lock().set_overtaken(range);
        self.commit_dead_letters().await
    }

    /// Makes a dead letter of a record that an earlier leader's probe may have overtaken; false for all others.
    pub(super) fn keep_if_overtaken(&mut self, position: u64, json: &str) -> bool {
        let mut queue = self.dead_letters.lock();
        if !queue.overtaken().is_some_and(|range| range.contains(&position)) {
            return false;
        }
        if !queue.contains(position) {
            let reason = "it was rejected under an earlier leader, and the receiver may have accepted a later record since";
            let rejected_at_ms = self.status.now_ms();
            queue.insert(DeadLetter {
                position,
                rejected_at_ms,
                reason: reason.to_owned(),
                json: json.to_owned(),
            });
            drop(queue);
            self.status.refused(position, reason);
        }
        true
    }

    /// Removes the range of overtaken records once they have all left the stream.
    pub(super) fn forget_overtaken(&mut self) {
        let read = self.timelines.export_position(self.place.position);
        let next = self.batch.first().map_or(read + 1, |record| record.position);
        let mut queue = self.dead_letters.lock();
        if queue.overtaken().is_some_and(|range| *range.end() < next) {
            queue.set_overtaken(None);
        }
    }

    /// Extends the batch from the committed log until it has an unsent record at this index.
    async fn read_ahead(&mut self, index: usize) {
        let end = self.feed.committed();
        while self.batch.unsent() <= index && self.place < end {
            let wait = Duration::from_millis(limits::REPORT_MS);
            let Ok(Some(news)) = timeout(wait, self.feed.next(self.place)).await else { return };
            let News::Entries(entries) = news else { return };
            for entry in entries {
                if self.batch.unsent() <= index {
                    self.add(&entry);
                    self.place = entry.end();
                    self.batch.cut(self.plan.batch);
                }
            }
        }
    }

    async fn outage(&mut self, position: u64, reason: &str) {
        self.evidence.attempts = self.evidence.attempts.saturating_add(1);
        let reason = format!(
            "record {position} is rejected and no other record is accepted, which counts as an outage; \
             check the receiver and the exporter's settings: {reason}"
        );
        self.failed(&reason).await;
    }

    /// The unsent record at this index as a dead letter.
    fn dead_letter(&self, index: usize, reason: &str) -> Option<DeadLetter> {
        let single = self.batch.copy_unsent(index)?;
        Some(DeadLetter {
            position: single.first()?.position,
            rejected_at_ms: self.status.now_ms(),
            reason: reason.chars().take(limits::REASON_CHARS).collect(),
            json: String::from_utf8_lossy(S::decode(single.next(self.partition)?.bytes))
                .into_owned(),
        })
    }

    /// Moves the next records of the batch to the queue, or backs off in front of the first that cannot go there.
    async fn enqueue_next(&mut self, letters: Vec<DeadLetter>) {
        for letter in letters {
            let position = letter.position;
            if let Err(reason) = self.enqueue(letter) {
                return self.failed(&reason).await;
            }
            self.batch.skip_to(position);
        }
        self.succeeded();
    }

    /// Adds a record whose rejection is proven; the error says why the exporter has to wait instead.
    fn enqueue(&mut self, letter: DeadLetter) -> Result<(), String> {
        let DeadLetter { position, reason, .. } = &letter;
        if self.plan.on_refusal == OnRefusal::Stop {
            return Err(format!(
                "a record was rejected and on-refusal is stop; repair the sink, or use `skep exporters skip`: {reason}"
            ));
        }
        // The previous leader committed it, but not its position in the log.
        if self.dead_letters.lock().contains(*position) {
            return Ok(());
        }
        if let Err(full) = self.check_room(letter.bytes()) {
            self.evidence.proven_to = self.evidence.proven_to.max(*position);
            return Err(format!("record {position} is rejected, and {full}: {reason}"));
        }
        self.status.refused(*position, reason);
        self.dead_letters.lock().insert(letter);
        Ok(())
    }

    fn check_room(&self, bytes: u64) -> Result<(), String> {
        let (used, limit) = (self.dead_letters.lock().bytes(), self.plan.dead_letter_bytes);
        if used + bytes <= limit {
            return Ok(());
        }
        Err(format!(
            "the dead-letter queue has no room for it ({used} of {limit} bytes are used); retry or \
             discard dead letters, or raise dead-letter-limit"
        ))
    }
}
