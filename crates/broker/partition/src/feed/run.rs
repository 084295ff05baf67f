//! Starts and runs the log readers of a replica.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_env::fault::FaultPoints;
use skep_env::{Clock, Tasks};
use skep_feed::{Entry, Place, Reader, Readers, RunsOn, StoreError, Timelines};
use skep_protocol::{Command, EntryId, NO_KEY, PartitionId, Payload, ReaderIntent, ReaderRecord};
use skep_raft::{LogCopy, RaftReplication};
use skep_storage::StreamHandle;
use tokio::sync::mpsc;

use crate::feed::backfill::Backfill;
use crate::feed::backlog::Backlog;
use crate::feed::cursor::{Cursor, Delivered, OlderLog};
use crate::feed::dead_letter_file;
use crate::feed::log::CommittedLog;
use crate::feed::outage::Outage;
use crate::feed::positions::ReaderPositions;
use crate::feed::status::{BacklogState, FeedStatus};
use crate::feed::timelines::Epoch;
use crate::feed::values::ReaderValues;
use crate::handle::Inbox;
use crate::limits;
use crate::state::{CheckpointedPositions, Committed, Store};

/// What the readers of one replica are started with.
pub struct FeedParts<'a> {
    /// The partition.
    pub partition: PartitionId,
    /// The readers to start.
    pub readers: &'a Readers,
    /// Beside it their places are kept.
    pub store: &'a Store,
    /// The replica's log.
    pub raft: Arc<RaftReplication>,
    /// `None` on a standalone broker, which has nobody to copy from.
    pub copy: Option<Arc<LogCopy>>,
    /// Its stream in the journal.
    pub stream: StreamHandle,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// The replica's inbox.
    pub inbox: Arc<Inbox>,
    /// Starts tasks and threads.
    pub tasks: &'a dyn Tasks,
    /// Fault points, when the node was started for chaos.
    pub faults: Option<Arc<FaultPoints>>,
    /// Set after a restore or a forced reconfiguration.
    pub epoch: Option<Epoch>,
}

/// The readers of a replica cannot begin, and without them it must not go on: the log that they need would be lost.
#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// Nobody knows how far they had come.
    #[error("cannot read the log reader positions in {}: {reason}; remove the file to reset them", .path.display())]
    Places {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// The replica would not know which part of the export backlog it has.
    #[error("cannot open the copy of the unexported log in {}: {source}; check the disk", .path.display())]
    Copy {
        /// The folder of the replica.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// The system has no room for another thread.
    #[error("cannot start {name}: {source}")]
    Thread {
        /// Its name.
        name: String,
        /// What the system said.
        source: io::Error,
    },
}

/// The readers of one replica, as its partition sees them.
pub struct Feeds(Option<Running>);

struct Running {
    log: Arc<CommittedLog>,
    places: Arc<ReaderPositions>,
    values: Arc<Mutex<ReaderValues>>,
    journal: Arc<dyn OlderLog>,
    stream: StreamHandle,
    status: Arc<FeedStatus>,
    /// Closed when all readers have ended.
    ended: mpsc::Receiver<()>,
}

impl Drop for Running {
    /// However the partition ends, its readers do not wait for more.
    fn drop(&mut self) {
        self.log.end();
    }
}

impl Feeds {
    /// Nobody reads.
    pub(crate) fn none() -> Self {
        Self(None)
    }

    /// Opens the unexported log that a replica has copied, and lets it serve that. Without exporters it is removed.
    pub fn open_copy(
        readers: &Readers,
        store: &Store,
        raft: &RaftReplication,
    ) -> Result<Arc<LogCopy>, FeedError> {
        let failed = |source| FeedError::Copy { path: store.home().to_owned(), source };
        let copy = Arc::new(store.log_copy().map_err(failed)?);
        if !has_exporters(readers) {
            copy.remove_before(u64::MAX).map_err(failed)?;
        }
        raft.serve_copy(copy.clone());
        Ok(copy)
    }

    /// Starts each reader on a thread of its own.
    ///
    /// # Errors
    /// When their places cannot be read, or there is no thread to be had.
    pub fn start(parts: FeedParts<'_>) -> Result<Self, FeedError> {
        let FeedParts {
            partition, readers, store, raft, copy, stream, clock, inbox, tasks, ..
        } = parts;
        let (faults, epoch) = (parts.faults, parts.epoch);
        let journal: Arc<dyn OlderLog> = raft.clone();
        if readers.is_empty() {
            return Ok(Self::none());
        }
        let log = Arc::new(CommittedLog::new());
        let places = Arc::new(ReaderPositions::open(partition, readers, store)?);
        let values = Arc::<Mutex<ReaderValues>>::default();
        let status = Arc::new(FeedStatus::new(log.clone(), stream.clone()));
        let (alive, ended) = mpsc::channel(1);
        for reader in readers {
            let seat = LogReaderHandle {
                partition,
                reader: reader.clone(),
                log: log.clone(),
                places: places.clone(),
                journal: journal.clone(),
                values: values.clone(),
                status: status.clone(),
                stream: stream.clone(),
                clock: clock.clone(),
                store: store.clone(),
                inbox: inbox.clone(),
                outage: Outage::of(&**reader, faults.as_ref()),
                epoch,
                _alive: alive.clone(),
            };
            let name = format!("skep-read-{partition}");
            let body = tasks.dedicated(&name, Box::new(move || Box::pin(seat.run())));
            body.map_err(|source| FeedError::Thread { name, source })?;
        }
        let running = Running { log, places, values, journal, stream, status, ended };
        if let Some(copy) = copy.filter(|_| has_exporters(readers)) {
            running.status.set_backlog(BacklogState::Fetching, 0);
            let (log, places, status) =
                (running.log.clone(), running.places.clone(), running.status.clone());
            let store = store.clone();
            let backfill = Backfill { partition, raft, copy, log, places, status, inbox, store };
            let run = async move {
                backfill.run().await;
                drop(alive);
            };
            let name = format!("skep-fill-{partition}");
            let body = tasks.dedicated(&name, Box::new(move || Box::pin(run)));
            body.map_err(|source| FeedError::Thread { name, source })?;
        }
        Ok(Self(Some(running)))
    }

    /// `None` without readers.
    pub fn status(&self) -> Option<Arc<FeedStatus>> {
        self.0.as_ref().map(|running| running.status.clone())
    }

    /// An entry is committed, and its last record is at this position.
    pub(crate) fn committed(&self, entry: EntryId, batch: Bytes, position: Committed) {
        let position = position.get();
        if let Some(running) = &self.0 {
            running.log.push(Entry { term: entry.term, index: entry.index, position, batch });
        }
    }

    /// The replica begins with the state as of this entry and position.
    pub(crate) fn begin(&self, entry: Option<EntryId>, position: Committed) {
        let position = position.get();
        if let (Some(running), Some(entry)) = (&self.0, entry) {
            running.log.begin(Place { next: entry.index + 1, position });
        }
    }

    /// The store holds the state as of this entry and position.
    pub(crate) fn stored(&self, entry: Option<EntryId>, position: Committed) {
        let position = position.get();
        if let (Some(running), Some(entry)) = (&self.0, entry) {
            running.log.stored(Place { next: entry.index + 1, position });
        }
    }

    /// This replica leads, and its state has these places and these values.
    pub(crate) fn lead(&self, state: impl FnOnce() -> (Vec<ReaderRecord>, Vec<ReaderRecord>)) {
        if let Some(running) = &self.0 {
            let (places, rows) = state();
            running.places.take_over(&places);
            let as_of = running.log.head().borrow().end;
            let exported = places.iter().map(|it| it.position).max().unwrap_or(0);
            *running.values.lock() = ReaderValues { as_of, rows, exported };
            running.log.set_leading(true);
        }
    }

    /// It does not lead any more.
    pub(crate) fn follow(&self) {
        if let Some(running) = &self.0 {
            running.log.set_leading(false);
        }
    }

    /// What to keep of the places with a checkpoint whose state has these of readers on leaders.
    pub(crate) fn keep(
        &self,
        on_leaders: impl FnOnce() -> Vec<ReaderRecord>,
    ) -> CheckpointedPositions {
        let places = self.0.as_ref().map(|running| running.places.keep(&on_leaders()));
        places.unwrap_or_else(CheckpointedPositions::none)
    }

    /// The log that readers on leaders need when they are at these places.
    pub(crate) fn backlog(&self, on_leaders: &[ReaderRecord]) -> Option<Backlog> {
        let Running { log, places, journal, stream, .. } = self.0.as_ref()?;
        let place = places.on_leaders(on_leaders).first()?.0;
        Some(Backlog {
            journal: journal.clone(),
            begins: log.begins(),
            stream: stream.clone(),
            place,
            stored: log.last_stored(),
        })
    }

    /// No entry follows: waits until readers have what there is, but not for one that stands still.
    pub(crate) async fn end(&mut self) {
        let Some(mut running) = self.0.take() else { return };
        running.log.end();
        let limit = Duration::from_millis(limits::FEED_END_MS);
        if tokio::time::timeout(limit, running.ended.recv()).await.is_err() {
            tracing::warn!("a log reader did not stop in time; it resumes after the next start");
        }
    }
}

fn has_exporters(readers: &Readers) -> bool {
    readers.iter().any(|reader| reader.runs_on() == RunsOn::Leaders)
}

/// One reader of one replica.
struct LogReaderHandle {
    partition: PartitionId,
    reader: Arc<dyn Reader>,
    log: Arc<CommittedLog>,
    places: Arc<ReaderPositions>,
    journal: Arc<dyn OlderLog>,
    store: Store,
    inbox: Arc<Inbox>,
    outage: Outage,
    values: Arc<Mutex<ReaderValues>>,
    status: Arc<FeedStatus>,
    stream: StreamHandle,
    clock: Arc<dyn Clock>,
    epoch: Option<Epoch>,
    _alive: mpsc::Sender<()>,
}

impl LogReaderHandle {
    async fn run(self) {
        while let Some(leadership) = self.may_read().await {
            let given = Arc::new(Delivered::default());
            let values = self.values.lock().clone();
            let mut feed = Box::new(Cursor {
                partition: self.partition,
                name: self.reader.name().to_owned(),
                runs_on: self.reader.runs_on(),
                log: self.log.clone(),
                head: self.log.head(),
                journal: self.journal.clone(),
                store: self.store.clone(),
                places: self.places.clone(),
                given: given.clone(),
                status: self.status.clone(),
                outage: self.outage.clone(),
                stream: self.stream.clone(),
                inbox: self.inbox.clone(),
                leadership,
                values,
                timelines: Timelines::default(),
            });
            let (partition, reader) = (self.partition, self.reader.name());
            if self.reader.runs_on() == RunsOn::Leaders {
                match feed.agree_on_timelines(&*self.clock, self.epoch).await {
                    Ok(()) => {}
                    Err(StoreError::NotLeader) => continue,
                    Err(reason) => {
                        tracing::error!(partition, reader, %reason, "a log reader cannot start; restart this node");
                        return;
                    }
                }
            }
            tokio::select! {
                biased;
                () = self.reader.read(feed) => {}
                () = self.tell(&given) => {}
            }
            if !given.is_over.load(Ordering::Relaxed) {
                tracing::warn!(
                    partition,
                    reader,
                    "a log reader stopped unexpectedly; the log is retained for it until this \
                     node restarts"
                );
                return;
            }
        }
    }

    /// Waits until it is this reader's turn, and returns the leadership; `None` when the replica has ended.
    async fn may_read(&self) -> Option<u64> {
        let mut head = self.log.head();
        // Another leader's retries and discards would not reach the file. It stays when the node stops.
        if self.reader.runs_on() == RunsOn::Leaders && !head.borrow().has_ended {
            let (partition, reader) = (self.partition, self.reader.name());
            if let Err(reason) = dead_letter_file::replace(&self.store, reader, &[]) {
                tracing::warn!(partition, reader, %reason, "an outdated dead-letter file cannot be removed");
            }
        }
        loop {
            let now = *head.borrow_and_update();
            let turn = self.reader.runs_on() == RunsOn::Replicas || now.leads;
            if now.has_ended || turn {
                return (!now.has_ended).then_some(now.leadership);
            }
            head.changed().await.ok()?;
        }
    }

    /// Makes the place of a reader on the leader known to the partition, now and then.
    async fn tell(&self, given: &Delivered) {
        if self.reader.runs_on() == RunsOn::Replicas {
            return std::future::pending().await;
        }
        let name = self.reader.name();
        let (mut told, mut told_note) = (self.places.of(name), self.places.note_of(name));
        loop {
            tokio::time::sleep(Duration::from_millis(skep_env::knob!(limits::FEED_TELL_MS))).await;
            let (place, note) = (self.places.of(name), self.places.note_of(name));
            // What readers told is in the log, too: telling that they have read it would never end.
            let has_read_news = given.news_to.load(Ordering::Relaxed) > told.next;
            // A reader that drops its backlog reads nothing, but notes the gap.
            if place > told && (has_read_news || note != told_note) {
                let value = ReaderRecord {
                    name: name.to_owned(),
                    next_entry: place.next,
                    position: place.position,
                    note: note.clone(),
                };
                let payload = Payload::Reader(ReaderIntent::Acknowledge, value);
                self.inbox.command(Command::new(NO_KEY, payload));
                (told, told_note) = (place, note);
            }
        }
    }
}
