//! The way of the log to another system, on the leader of a partition. What goes wrong there is answered here, once for
//! all systems.

mod redelivery;
mod rejection;
mod request;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use crate::repeat::read_batch;
use skep_env::watch;
use skep_feed::{
    DeadLetterRequest, EXPORTER_PREFIX, Entry, Feed, News, Place, Reader, Reading, RunsOn,
    Timelines,
};
use skep_protocol::{
    Caller, ErrorIntent, ErrorRecord, NO_KEY, PartitionId, Payload, Record, RecordType,
};
use tokio::time::{Instant, sleep, sleep_until};

use crate::batch::Batch;
use crate::control::{Control, Phase, Wish};
use crate::dead_letters::DeadLetters;
use crate::limits;
use crate::plan::{Plan, WhenFull};
use crate::progress::{Missing, Progress, sequence_offset};
use crate::record::RecordWriter;
use crate::sink::{Exported, Sink, Source, Target};
use crate::status::StatusReporter;
use rejection::Evidence;

/// An exporter as a reader of the log.
pub(crate) struct Exporter<T> {
    /// What it is called among the readers of the log.
    reader: String,
    plan: Arc<Plan>,
    target: T,
    control: Arc<Control>,
}

impl<T: Target> Exporter<T> {
    pub(crate) fn new(plan: Plan, target: T, control: Arc<Control>) -> Self {
        let reader = format!("{EXPORTER_PREFIX}{}", plan.name);
        Self { reader, plan: Arc::new(plan), target, control }
    }
}

impl<T> std::fmt::Debug for Exporter<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Exporter").field("name", &self.plan.name).finish_non_exhaustive()
    }
}

impl<T: Target> Reader for Exporter<T> {
    fn name(&self) -> &str {
        &self.reader
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Leaders
    }

    fn report(&self) -> Option<String> {
        Some(self.control.to_json(&self.plan.name).to_string())
    }

    fn dead_letters(&self, request: &DeadLetterRequest) -> Option<String> {
        (request.exporter == self.plan.name).then(|| self.control.serve(request).to_string())
    }

    fn read(&self, feed: Box<dyn Feed>) -> Reading {
        let timelines = feed.timelines();
        let end = timelines.export_position(feed.committed().position);
        let is_new = Progress::read(&feed.noted()).has_exported_nothing();
        let sink =
            self.target.open(&Source { partition: feed.partition(), timelines, end, is_new });
        Box::pin(Run::new(self.plan.clone(), self.control.clone(), feed, sink).run())
    }
}

/// A place that is acknowledged, with its note, once the sink has confirmed an export position.
struct Deferred {
    position: u64,
    place: Place,
    note: bytes::Bytes,
}

/// One partition's records on their way out.
struct Run<S> {
    plan: Arc<Plan>,
    wishes: watch::Receiver<Wish>,
    status: StatusReporter,
    partition: PartitionId,
    feed: Box<dyn Feed>,
    timelines: Timelines,
    sink: S,
    /// What is before it is in the batch, or needs nothing more.
    place: Place,
    progress: Progress,
    /// Acknowledgements that wait for the sink's confirmation, in order.
    deferred: VecDeque<Deferred>,
    batch: Batch,
    /// When the batch is sent, full or not.
    due: Option<Instant>,
    /// The gap that an ERROR record in the batch reports.
    reported_gap: Option<Missing>,
    evidence: Evidence,
    dead_letters: Arc<DeadLetters>,
    /// The dead-letter file is not rewritten before this time.
    file_due: Instant,
    /// Attempts in a row that failed.
    failures: u32,
    /// Records up to here are left out because an operator wants it.
    skip_to: u64,
    /// After a reset nothing is acknowledged before this place: a new leader begins the reset anew.
    again_to: Place,
    /// The replica does not lead any more, or ends.
    is_over: bool,
}

impl<S: Sink> Run<S> {
    fn new(plan: Arc<Plan>, control: Arc<Control>, feed: Box<dyn Feed>, sink: S) -> Self {
        let partition = feed.partition();
        let dead_letters = DeadLetters::load(feed.stored(), &plan.masks);
        Self {
            wishes: control.wishes(),
            status: StatusReporter::new(&plan.name, partition, control, dead_letters.clone()),
            partition,
            sink,
            place: feed.acknowledged(),
            progress: Progress::read(&feed.noted()),
            timelines: feed.timelines(),
            feed,
            plan,
            deferred: VecDeque::new(),
            batch: Batch::default(),
            due: None,
            reported_gap: None,
            evidence: Evidence::default(),
            dead_letters,
            file_due: Instant::now(),
            failures: 0,
            skip_to: 0,
            again_to: Place::default(),
            is_over: false,
        }
    }

    async fn run(mut self) {
        while !self.is_over {
            let wish = self.wishes.borrow_and_update().clone();
            self.obey(&wish);
            if let Err(reason) = self.commit_dead_letters().await {
                self.failed(&reason).await;
                continue;
            }
            let wait_ms = wish.paused_until_ms.map_or(0, |until| until - self.status.now_ms());
            if wish.disabled {
                self.let_go().await;
            } else if wish.paused || wait_ms > 0 {
                let wait_ms = u64::try_from(wait_ms).ok().filter(|_| !wish.paused);
                self.stand(wait_ms.unwrap_or(u64::MAX)).await;
            } else if self.has_retries() {
                self.retry_dead_letters().await;
            } else {
                if !wish.keeps_log && self.batch.is_empty() {
                    self.acknowledge();
                }
                // During a soft pause the log grows although everything is exported.
                if !wish.keeps_log || self.batch.has_unsent() {
                    self.enforce_log_limit();
                }
                self.export(!wish.keeps_log).await;
            }
        }
        self.write_dead_letter_file();
    }

    /// What an operator wants once.
    fn obey(&mut self, wish: &Wish) {
        if wish.resets > self.progress.resets {
            self.progress.resets = wish.resets;
            self.deferred.clear();
            self.again_to = self.again_to.max(self.feed.acknowledged());
            self.begin_at(Place::default());
        }
        let skip_to = wish.skip_to.get(&self.partition).copied().unwrap_or(0);
        if skip_to > self.skip_to {
            self.skip_to = skip_to;
            self.sink.discard(skip_to);
            self.batch.cut(self.plan.batch);
            let skipped = self.batch.skip_to(skip_to);
            self.status.skipped(skipped);
            self.failures = 0;
            if !self.batch.has_unsent() {
                self.begin_at(self.place);
            }
        }
    }

    fn begin_at(&mut self, place: Place) {
        self.batch.clear();
        self.due = None;
        self.reported_gap = None;
        self.place = place;
    }

    /// Everything before the place has arrived, is a committed dead letter, or is not wanted.
    fn acknowledge(&mut self) {
        let Some(unconfirmed) = self.sink.unconfirmed() else { return self.release() };
        let is_confirmed = |it: &mut Deferred| it.position < *unconfirmed.start();
        if let Some(it) = std::iter::from_fn(|| self.deferred.pop_front_if(is_confirmed)).last() {
            self.feed.acknowledge_noting(it.place, it.note);
        }
        if self.may_acknowledge() {
            let (position, note) = (*unconfirmed.end(), self.progress.to_note());
            self.deferred.pop_back_if(|it| it.position == position);
            self.deferred.push_back(Deferred { position, place: self.place, note });
        }
    }

    /// Acknowledges the place without waiting for the sink.
    fn release(&mut self) {
        self.deferred.clear();
        if self.sink.unconfirmed().is_some() {
            self.sink.discard(u64::MAX);
        }
        if self.may_acknowledge() {
            self.feed.acknowledge_noting(self.place, self.progress.to_note());
        }
    }

    fn may_acknowledge(&self) -> bool {
        let is_safe = self.dead_letters.lock().is_committed();
        is_safe && self.place >= self.again_to && self.place > self.feed.acknowledged()
    }

    fn report(&mut self, phase: Phase) {
        self.status.report(phase, &*self.feed, self.batch.first());
    }

    /// A disabled exporter needs no log.
    async fn let_go(&mut self) {
        self.begin_at(self.place.max(self.feed.committed()));
        self.release();
        self.report(Phase::Disabled);
        let file_due = self.file_due();
        tokio::select! {
            () = self.dead_letters.requested.notified() => {}
            () = when_due(file_due) => {}
            news = self.feed.next(self.place) => self.is_over = news.is_none(),
            _ = self.wishes.changed() => {}
        }
    }

    /// Stands still, at most so long, while the log is kept.
    async fn stand(&mut self, wait_ms: u64) {
        self.report(Phase::Paused);
        self.enforce_log_limit();
        tokio::select! {
            () = self.dead_letters.requested.notified() => {}
            () = self.feed.ended() => self.is_over = true,
            _ = self.wishes.changed() => {}
            () = sleep(Duration::from_millis(wait_ms.min(limits::REPORT_MS))) => {}
        }
    }

    /// Drops the backlog when it exceeds `log-limit`, if the settings allow that.
    fn enforce_log_limit(&mut self) {
        if !exceeds_log_limit(&self.plan, &self.status, &*self.feed) {
            return;
        }
        let end = self.feed.committed();
        let mut first = self
            .batch
            .first()
            .map_or(self.place.position + 1, |it| self.timelines.log_position(it.position));
        if !self.deferred.is_empty() {
            first = self.feed.acknowledged().position + 1;
        }
        // The report of an earlier gap has not arrived either.
        if let Some(gap) = self.reported_gap.take().filter(|gap| gap.last >= first) {
            self.progress.miss(gap.first, gap.last);
            first = if gap.last == first { first + 1 } else { first };
        }
        self.status.missing(first, end.position, "the log retained for them exceeded log-limit");
        self.progress.miss(first, end.position);
        self.again_to = Place::default();
        self.begin_at(end);
        self.release();
    }

    async fn export(&mut self, acknowledges: bool) {
        if !self.batch.has_unsent() {
            let is_steered = self.gather(acknowledges).await;
            if is_steered {
                return;
            }
            self.batch.cut(self.plan.batch);
        }
        while self.batch.has_unsent() {
            self.send().await;
            // What is gathered when a replica ends is sent as long as that is easy.
            if !self.is_over || self.failures > 0 {
                break;
            }
        }
        if !self.batch.has_unsent() {
            self.begin_at(self.place);
            if acknowledges {
                self.acknowledge();
            }
        }
    }

    /// Fills the batch until it is full or due, and until there is something that can be acknowledged; true when an
    /// operator wants something else meanwhile.
    async fn gather(&mut self, acknowledges: bool) -> bool {
        self.report(Phase::Exporting);
        self.add_missing();
        if !self.batch.is_empty() {
            self.due.get_or_insert_with(|| Instant::now() + self.plan.delay);
        }
        while !self.batch.is_full(self.plan.batch) {
            let (due, file_due) = (self.due, self.file_due());
            let awaited = self.deferred.front().filter(|_| acknowledges && self.batch.is_empty());
            let confirmed = self.sink.confirmed(awaited.map_or(0, |it| it.position));
            let news = tokio::select! {
                biased;
                () = self.dead_letters.requested.notified() => return true,
                news = self.feed.next(self.place) => news,
                () = when_due(due) => return false,
                () = confirmed, if awaited.is_some() => return true,
                _ = self.wishes.changed() => return true,
                () = when_due(file_due) => return true,
            };
            match news {
                Some(news) => self.take(news),
                None => {
                    self.is_over = true;
                    return false;
                }
            }
            if self.batch.is_empty() {
                return false;
            }
            let due = *self.due.get_or_insert_with(|| Instant::now() + self.plan.delay);
            if due <= Instant::now() && !self.plan.delay.is_zero() {
                return false;
            }
        }
        false
    }

    fn take(&mut self, news: News) {
        match news {
            News::Gap(place) => {
                // A new exporter begins where the log does; after a reset only what is there is wanted.
                if (1..place.position).contains(&self.place.position) && self.place >= self.again_to
                {
                    let first = self.place.position + 1;
                    self.status.missing(first, place.position, "the log no longer contains them");
                    self.progress.miss(first, place.position);
                }
                self.place = place;
                self.add_missing();
            }
            News::Entries(entries) => {
                for entry in entries {
                    if self.batch.is_full(self.plan.batch) {
                        break;
                    }
                    self.add(&entry);
                    self.place = entry.end();
                }
            }
        }
    }

    fn add(&mut self, entry: &Entry) {
        let records = match read_batch(entry.batch.clone()) {
            Ok(records) => records,
            Err(error) => {
                let first = self.place.position + 1;
                self.status.missing(first, entry.position, &error.to_string());
                self.progress.miss(first, entry.position);
                return self.add_missing();
            }
        };
        let plan = self.plan.clone();
        for mut record in records.into_iter().filter(|record| plan.filter.lets(record)) {
            record.position = self.timelines.export_position(record.position);
            record.source_position = self.timelines.export_position(record.source_position);
            if record.position > self.skip_to {
                self.push(&record);
            } else {
                self.status.skipped(1);
            }
        }
    }

    fn push(&mut self, record: &Record) {
        let writer = RecordWriter { partition: self.partition, version: &self.plan.version };
        let mut json = String::new();
        writer.append(record, &mut json);
        if !self.plan.masks.is_empty() {
            self.plan.masks.apply(&mut json);
        }
        let value_type = record.payload.value_type();
        let sequence = self.progress.next_sequence(self.partition, value_type)
            + sequence_offset(self.timelines.containing(record.position));
        if S::IGNORES_EARLIER_RECORDS && self.keep_if_overtaken(record.position, &json) {
            return;
        }
        let exported = Exported {
            position: record.position,
            timestamp_ms: record.timestamp_ms,
            value_type,
            partition: self.partition,
            json: &json,
            sequence: Some(sequence),
        };
        let sink = &mut self.sink;
        self.batch.push(record.position, record.timestamp_ms, |out| sink.encode(&exported, out));
    }

    /// Lets readers know what is missing, by an ERROR at the position of the last missing record.
    fn add_missing(&mut self) {
        let Some(missing) = self.progress.missing.take() else { return };
        let [first, last] =
            [missing.first, missing.last].map(|it| self.timelines.export_position(it));
        let value = ErrorRecord {
            exception_message: format!(
                "records {first} to {last} are missing: they were not exported"
            ),
            error_event_position: first,
            process_instance_key: NO_KEY,
        };
        let record = Record {
            position: last,
            source_position: NO_KEY,
            key: NO_KEY,
            timestamp_ms: self.status.now_ms(),
            record_type: RecordType::Event,
            operation_reference: NO_KEY,
            caller: Caller::default(),
            rejection: None,
            payload: Payload::Error(ErrorIntent::Created, value),
        };
        self.push(&record);
        self.reported_gap.get_or_insert(missing);
    }

    /// The sink works.
    fn succeeded(&mut self) {
        if self.failures > 0 {
            self.status.recovered(self.failures);
            self.failures = 0;
        }
    }

    /// Backs off exponentially before the next attempt, or longer if the sink asks for that.
    async fn failed(&mut self, reason: &str) {
        self.failures = self.failures.saturating_add(1);
        self.status.failed(reason, self.failures);
        let doubled = limits::PAUSE_MIN_MS << (self.failures - 1).min(16);
        let end = Instant::now() + Duration::from_millis(doubled.min(limits::PAUSE_MAX_MS));
        let end = self.sink.retry_at().map_or(end, |requested| requested.max(end));
        while Instant::now() < end {
            self.report(Phase::Retrying);
            let may_drop = self.batch.has_unsent() && self.dead_letters.lock().is_committed();
            if may_drop && exceeds_log_limit(&self.plan, &self.status, &*self.feed) {
                return;
            }
            let tick = Instant::now() + Duration::from_millis(limits::REPORT_MS);
            tokio::select! {
                () = self.feed.ended() => return self.is_over = true,
                _ = self.wishes.changed() => return,
                () = self.dead_letters.requested.notified() => return,
                () = sleep_until(end.min(tick)) => {}
            }
        }
    }
}

/// Whether the backlog may be dropped. The last report is checked first, because a measurement is expensive.
fn exceeds_log_limit(plan: &Plan, status: &StatusReporter, feed: &dyn Feed) -> bool {
    let WhenFull::Drop(limit) = plan.when_full else { return false };
    let is_behind = feed.acknowledged() < feed.committed();
    is_behind && status.held_bytes() > limit && feed.retained_bytes() > limit
}

async fn when_due(due: Option<Instant>) {
    match due {
        Some(due) => sleep_until(due).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests;
