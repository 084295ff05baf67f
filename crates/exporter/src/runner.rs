//! The way of the log to another system, on the leader of a partition. What goes wrong there is answered here, once for
//! all systems.

use std::sync::Arc;
use std::time::Duration;

use crate::repeat::read_batch;
use skep_env::watch;
use skep_feed::{Entry, Feed, News, Place, Reader, Reading, RunsOn, Timelines};
use skep_protocol::{
    Caller, ErrorIntent, ErrorRecord, NO_KEY, PartitionId, Payload, Record, RecordType,
};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::batch::Batch;
use crate::control::{Control, Phase, Wish};
use crate::limits;
use crate::plan::{OnRefusal, Plan, WhenFull};
use crate::progress::Progress;
use crate::record::RecordWriter;
use crate::sink::{Exported, Refused, Sink, Target, Trouble};
use crate::teller::Teller;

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
        let reader = format!("exporter-{}", plan.name);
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

    fn read(&self, feed: Box<dyn Feed>) -> Reading {
        let sink = self.target.open(feed.partition(), &feed.timelines());
        Box::pin(Run::new(self.plan.clone(), self.control.clone(), feed, sink).run())
    }
}

/// One partition's records on their way out.
struct Run<S> {
    plan: Arc<Plan>,
    wishes: watch::Receiver<Wish>,
    teller: Teller,
    partition: PartitionId,
    feed: Box<dyn Feed>,
    timelines: Timelines,
    sink: S,
    /// What is before it is in the batch, or needs nothing more.
    place: Place,
    progress: Progress,
    batch: Batch,
    /// When the batch is sent, full or not.
    due: Option<Instant>,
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
        Self {
            wishes: control.wishes(),
            teller: Teller::new(&plan.name, partition, control),
            partition,
            sink,
            place: feed.acknowledged(),
            progress: Progress::read(&feed.noted()),
            timelines: feed.timelines(),
            feed,
            plan,
            batch: Batch::default(),
            due: None,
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
            let wait_ms = wish.paused_until_ms.map_or(0, |until| until - self.teller.now_ms());
            if wish.disabled {
                self.let_go().await;
            } else if wish.paused || wait_ms > 0 {
                let wait_ms = u64::try_from(wait_ms).ok().filter(|_| !wish.paused);
                self.stand(wait_ms.unwrap_or(u64::MAX)).await;
            } else {
                if !wish.keeps_log && self.batch.is_empty() {
                    self.acknowledge();
                }
                self.export(!wish.keeps_log).await;
            }
        }
    }

    /// What an operator wants once.
    fn obey(&mut self, wish: &Wish) {
        if wish.resets > self.progress.resets {
            self.progress.resets = wish.resets;
            self.again_to = self.again_to.max(self.feed.acknowledged());
            self.begin_at(Place::default());
        }
        let skip_to = wish.skip_to.get(&self.partition).copied().unwrap_or(0);
        if skip_to > self.skip_to {
            self.skip_to = skip_to;
            self.cut();
            let skipped = self.batch.skip_to(skip_to);
            self.teller.skipped(skipped);
            self.failures = 0;
            if !self.batch.has_unsent() {
                self.begin_at(self.place);
            }
        }
    }

    fn begin_at(&mut self, place: Place) {
        self.batch.clear();
        self.due = None;
        self.place = place;
    }

    /// Everything before the place has arrived or is not wanted.
    fn acknowledge(&mut self) {
        if self.place >= self.again_to && self.place > self.feed.acknowledged() {
            self.feed.acknowledge_noting(self.place, self.progress.to_note());
        }
    }

    fn tell(&mut self, phase: Phase) {
        self.teller.tell(phase, &*self.feed, self.batch.first());
    }

    /// A disabled exporter needs no log.
    async fn let_go(&mut self) {
        self.begin_at(self.place.max(self.feed.committed()));
        self.acknowledge();
        self.tell(Phase::Disabled);
        tokio::select! {
            news = self.feed.next(self.place) => self.is_over = news.is_none(),
            _ = self.wishes.changed() => {}
        }
    }

    /// Stands still, at most so long, while the log is kept.
    async fn stand(&mut self, wait_ms: u64) {
        self.tell(Phase::Paused);
        self.look_at_log();
        tokio::select! {
            () = self.feed.ended() => self.is_over = true,
            _ = self.wishes.changed() => {}
            () = sleep(Duration::from_millis(wait_ms.min(limits::REPORT_MS))) => {}
        }
    }

    /// Gives up what is not exported when the log has become too long for it, and that is allowed.
    fn look_at_log(&mut self) {
        let WhenFull::Drop(limit) = self.plan.when_full else { return };
        if self.teller.held_bytes() <= limit {
            return;
        }
        let end = self.feed.committed();
        let first = self
            .batch
            .first()
            .map_or(self.place.position + 1, |it| self.timelines.log_position(it.position));
        self.teller.missing(
            first,
            end.position,
            "the log became too long while nothing was exported",
        );
        self.progress.miss(first, end.position);
        self.again_to = Place::default();
        self.begin_at(end);
        self.acknowledge();
    }

    async fn export(&mut self, acknowledges: bool) {
        if !self.batch.has_unsent() {
            let is_steered = self.gather().await;
            if is_steered {
                return;
            }
            self.cut();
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

    fn cut(&mut self) {
        if !self.batch.has_unsent() {
            self.batch.cut(self.plan.batch);
        }
    }

    /// Fills the batch until it is full or due, and until there is something that can be acknowledged; true when an
    /// operator wants something else meanwhile.
    async fn gather(&mut self) -> bool {
        self.tell(Phase::Exporting);
        self.add_missing();
        while !self.batch.is_full(self.plan.batch) {
            let due = self.due;
            let news = tokio::select! {
                biased;
                news = self.feed.next(self.place) => news,
                () = when_due(due) => return false,
                _ = self.wishes.changed() => return true,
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
                if self.place.position > 0 && self.place >= self.again_to {
                    let first = self.place.position + 1;
                    self.teller.missing(first, place.position, "the log begins behind them");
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
                self.teller.missing(first, entry.position, &error.to_string());
                self.progress.miss(first, entry.position);
                return self.add_missing();
            }
        };
        self.teller.seen(entry, records.len());
        let plan = self.plan.clone();
        for mut record in records.into_iter().filter(|record| plan.filter.lets(record)) {
            record.position = self.timelines.export_position(record.position);
            record.source_position = self.timelines.export_position(record.source_position);
            if record.position > self.skip_to {
                self.push(&record);
            } else {
                self.teller.skipped(1);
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
        let exported = Exported {
            record,
            partition: self.partition,
            json: &json,
            sequence: self.progress.next_sequence(self.partition, value_type),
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
            timestamp_ms: self.teller.now_ms(),
            record_type: RecordType::Event,
            operation_reference: NO_KEY,
            caller: Caller::default(),
            rejection: None,
            payload: Payload::Error(ErrorIntent::Created, value),
        };
        self.push(&record);
    }

    /// Sends the next part, and waits a little when it does not arrive.
    async fn send(&mut self) {
        let Some(part) = self.batch.next(self.partition) else { return };
        let records = part.records.len();
        let phase = if self.failures > 0 { Phase::Retrying } else { Phase::Exporting };
        let outcome = {
            let (sink, feed, teller) = (&mut self.sink, &mut self.feed, &mut self.teller);
            let mut sending = std::pin::pin!(sink.send(part));
            loop {
                tokio::select! {
                    biased;
                    outcome = &mut sending => break Some(outcome),
                    () = feed.ended() => {
                        self.is_over = true;
                        let last = Duration::from_millis(limits::LAST_REQUEST_MS);
                        break timeout(last, sending).await.ok();
                    }
                    // Whatever is wanted, it is not this request: what it has not sent is sent again.
                    _ = self.wishes.changed() => break None,
                    () = sleep(Duration::from_millis(limits::REPORT_MS)) => {
                        teller.tell(phase, &**feed, part.records.first());
                    }
                }
            }
        };
        match outcome {
            Some(Ok(refused)) => self.arrived(records, refused).await,
            Some(Err(Trouble::TooLarge(_))) if self.batch.halve() => {}
            Some(Err(Trouble::TooLarge(reason))) => {
                self.arrived(1, vec![Refused { index: 0, reason }]).await;
            }
            Some(Err(Trouble::Busy(reason))) => {
                if (self.failures + 1).is_multiple_of(limits::FAILURES_BEFORE_HALF) {
                    self.batch.halve();
                }
                self.failed(&reason).await;
            }
            Some(Err(Trouble::Away(reason))) => self.failed(&reason).await,
            None if self.is_over => self.failures += 1,
            None => {}
        }
    }

    /// A part has arrived, but for what was refused.
    async fn arrived(&mut self, records: usize, refused: Vec<Refused>) {
        self.teller.exported(records.saturating_sub(refused.len()));
        match self.plan.on_refusal {
            OnRefusal::Skip => {
                let part = self.batch.next(self.partition);
                let positions = part.map_or(&[][..], |part| part.records);
                for Refused { index, reason } in &refused {
                    if let Some(record) = positions.get(*index) {
                        self.teller.refused(record.position, reason);
                    }
                }
                self.batch.sent_but(&[]);
            }
            OnRefusal::Stop => {
                let left: Vec<usize> = refused.iter().map(|refused| refused.index).collect();
                self.batch.sent_but(&left);
                if let Some(first) = refused.first() {
                    let reason = format!(
                        "a record is refused, which somebody has to skip: {}",
                        first.reason
                    );
                    return self.failed(&reason).await;
                }
            }
        }
        if self.failures > 0 {
            self.teller.recovered(self.failures);
            self.failures = 0;
        }
    }

    /// Waits before the next attempt, longer each time.
    async fn failed(&mut self, reason: &str) {
        self.failures = self.failures.saturating_add(1);
        self.teller.failed(reason, self.failures);
        self.tell(Phase::Retrying);
        self.look_at_log();
        let doubled = limits::PAUSE_MIN_MS << (self.failures - 1).min(16);
        let pause = Duration::from_millis(doubled.min(limits::PAUSE_MAX_MS));
        tokio::select! {
            () = self.feed.ended() => self.is_over = true,
            _ = self.wishes.changed() => {}
            () = sleep(pause) => {}
        }
    }
}

async fn when_due(due: Option<Instant>) {
    match due {
        Some(due) => sleep_until(due).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests;
