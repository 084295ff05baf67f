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
use skep_protocol::{Command, EntryId, Key, PartitionId, ReaderRecord};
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
use crate::feed::shared::Shared;
use crate::feed::status::{BacklogState, FeedStatus};
use crate::feed::timelines::{Epoch, after_restart};
use crate::feed::values::{ReaderValues, command};
use crate::handle::Inbox;
use crate::limits;
use crate::state::{CheckpointedPositions, Committed, Store};

/// The dependencies of a replica's log readers.
pub struct FeedParts<'a> {
    /// The partition.
    pub partition: PartitionId,
    /// The readers to start.
    pub readers: &'a Readers,
    /// The state store. The file of reader positions is next to it.
    pub store: &'a Store,
    /// The replica's log.
    pub raft: Arc<RaftReplication>,
    /// The backfilled log; `None` on a standalone broker, which has no peers.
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

/// The log readers cannot start. The replica must not run without them, or it would compact the log that they need.
#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// The file of reader positions is unreadable.
    #[error("cannot read the log reader positions in {}: {reason}; remove the file to reset them", .path.display())]
    Positions {
        /// The file.
        path: PathBuf,
        /// The cause.
        reason: String,
    },
    /// The backfilled log cannot be opened, so the replica cannot tell which part of the export backlog it has.
    #[error("cannot open the copy of the unexported log in {}: {source}; check the disk", .path.display())]
    Copy {
        /// The folder of the replica.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// A thread cannot be spawned.
    #[error("cannot start {name}: {source}")]
    Thread {
        /// Its name.
        name: String,
        /// The I/O error.
        source: io::Error,
    },
}

/// The partition's handle to the log readers of its replica.
pub struct Feeds(Option<Running>);

struct Running {
    shared: Shared,
    values: Arc<Mutex<ReaderValues>>,
    epoch: Option<Epoch>,
    has_exporters: bool,
    /// Closed when all readers have ended.
    ended: mpsc::Receiver<()>,
}

impl Drop for Running {
    /// Stops the readers on every exit path of the partition.
    fn drop(&mut self) {
        self.shared.log.end();
    }
}

impl Feeds {
    /// No readers.
    pub(crate) fn none() -> Self {
        Self(None)
    }

    /// Opens the backfilled log and serves it to other replicas. Without exporters, it is emptied.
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
    /// When the reader positions cannot be read, or a thread cannot be spawned.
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
        let positions = Arc::new(ReaderPositions::open(partition, readers, store)?);
        let values = Arc::<Mutex<ReaderValues>>::default();
        let status = Arc::new(FeedStatus::new(log.clone(), stream.clone()));
        let (store, replicas) = (store.clone(), Arc::default());
        let shared =
            Shared { partition, log, positions, replicas, journal, stream, status, store, inbox };
        let (alive, ended) = mpsc::channel(1);
        for reader in readers {
            let handle = LogReaderHandle {
                shared: shared.clone(),
                reader: reader.clone(),
                values: values.clone(),
                clock: clock.clone(),
                outage: Outage::of(&**reader, faults.as_ref()),
                epoch,
                _alive: alive.clone(),
            };
            let name = format!("skep-read-{partition}");
            let body = tasks.dedicated(&name, Box::new(move || Box::pin(handle.run())));
            body.map_err(|source| FeedError::Thread { name, source })?;
        }
        let running =
            Running { shared, values, epoch, has_exporters: has_exporters(readers), ended };
        if let Some(copy) = copy.filter(|_| has_exporters(readers)) {
            running.shared.status.set_backlog(BacklogState::Fetching, 0);
            let backfill = Backfill { shared: running.shared.clone(), raft, copy };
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
        self.0.as_ref().map(|running| running.shared.status.clone())
    }

    /// Publishes a committed entry, whose last record is at `position`.
    pub(crate) fn committed(&self, entry: EntryId, batch: Bytes, position: Committed) {
        let (EntryId { term, index }, position) = (entry, position.get());
        if let Some(running) = &self.0 {
            running.shared.log.push(Entry { term, index, position, batch });
        }
    }

    /// Sets the checkpoint that the replica starts from.
    pub(crate) fn begin(&self, entry: Option<EntryId>, position: Committed) {
        let position = position.get();
        if let (Some(running), Some(entry)) = (&self.0, entry) {
            running.shared.log.begin(Place { next: entry.index + 1, position });
        }
    }

    /// Records that the store holds the state as of this entry and position.
    pub(crate) fn stored(&self, entry: Option<EntryId>, position: Committed) {
        let position = position.get();
        if let (Some(running), Some(entry)) = (&self.0, entry) {
            running.shared.log.stored(Place { next: entry.index + 1, position });
        }
    }

    /// Starts the leader-only readers with their replicated positions and values. `key_floor` is the partition's in this
    /// incarnation. `restart` is its highest key and the time of this broker's restart. Returns the command that has to
    /// precede all others of the term.
    pub(crate) fn lead(
        &self,
        (positions, rows): (Vec<ReaderRecord>, Vec<ReaderRecord>),
        key_floor: u64,
        restart: Option<(Key, i64)>,
    ) -> Option<Command> {
        let running = self.0.as_ref()?;
        running.shared.positions.take_over(&positions);
        let as_of = running.shared.log.head().borrow().end;
        let exported = positions.iter().map(|it| it.position).max().unwrap_or(0);
        // An exporter may return after this start.
        let is_exported = running.has_exporters || !positions.is_empty() || !rows.is_empty();
        let mut values = ReaderValues { as_of, rows, exported, key_floor, proposed: None };
        if let Some(restart) = restart.filter(|_| is_exported) {
            // The readers meet the same error, and do not start.
            values.proposed = after_restart(&values, &running.shared.store, running.epoch, restart)
                .unwrap_or_default();
        }
        let first = values.proposed.clone().map(command);
        *running.values.lock() = values;
        running.shared.log.set_leading(true);
        first
    }

    /// Stops the leader-only readers.
    pub(crate) fn follow(&self) {
        if let Some(running) = &self.0 {
            running.shared.log.set_leading(false);
        }
    }

    /// The reader positions to store with a checkpoint. `leader_rows` returns the READER rows of its state.
    pub(crate) fn for_checkpoint(
        &self,
        leader_rows: impl FnOnce() -> Vec<ReaderRecord>,
    ) -> CheckpointedPositions {
        let positions =
            self.0.as_ref().map(|running| running.shared.positions.for_checkpoint(&leader_rows()));
        positions.unwrap_or_else(CheckpointedPositions::none)
    }

    /// The first entry from which another replica can still catch up, at or after `floor` and within `bytes_max` of journal.
    pub(crate) fn needed_by_replicas(&self, floor: u64, bytes_max: u64) -> Option<u64> {
        let Shared { replicas, stream, status, .. } = &self.0.as_ref()?.shared;
        let start = status.log_start().max(floor);
        let fits = |next: u64| stream.bytes_from(next).max(stream.pinned_bytes(next)) <= bytes_max;
        let replicas = replicas.lock().clone();
        let next_entries = replicas.into_iter().map(|next| if next == 0 { start } else { next });
        next_entries.filter(|next| *next >= start && fits(*next)).min()
    }

    /// The log that leader-only readers still need, according to these READER rows.
    pub(crate) fn backlog(&self, leader_rows: &[ReaderRecord]) -> Option<Backlog> {
        let Shared { log, positions, journal, stream, .. } = &self.0.as_ref()?.shared;
        let place = positions.leader_only(leader_rows).first()?.0;
        Some(Backlog {
            journal: journal.clone(),
            begins: log.begins(),
            stream: stream.clone(),
            place,
            stored: log.last_stored(),
        })
    }

    /// Ends the feed, and waits with a timeout for the readers to stop.
    pub(crate) async fn end(&mut self) {
        let Some(mut running) = self.0.take() else { return };
        running.shared.log.end();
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
    shared: Shared,
    reader: Arc<dyn Reader>,
    outage: Outage,
    values: Arc<Mutex<ReaderValues>>,
    clock: Arc<dyn Clock>,
    epoch: Option<Epoch>,
    _alive: mpsc::Sender<()>,
}

impl LogReaderHandle {
    async fn run(self) {
        while let Some(leadership) = self.wait_until_runnable().await {
            let start = self.shared.positions.of(self.reader.name());
            let delivered = Arc::new(Delivered::starting_at(start));
            let values = self.values.lock().clone();
            let mut feed = Box::new(Cursor {
                shared: self.shared.clone(),
                name: self.reader.name().to_owned(),
                runs_on: self.reader.runs_on(),
                head: self.shared.log.head(),
                delivered: delivered.clone(),
                outage: self.outage.clone(),
                leadership,
                values,
                timelines: Timelines::default(),
            });
            let (partition, reader) = (self.shared.partition, self.reader.name());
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
                () = self.replicate_position(&delivered) => {}
            }
            if !delivered.is_stopped.load(Ordering::Relaxed) {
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

    /// Waits until this reader may run, and returns `Head::leadership`; `None` when the replica has
    /// stopped.
    async fn wait_until_runnable(&self) -> Option<u64> {
        let mut head = self.shared.log.head();
        // Remove the dead-letter file, which would miss another leader's retries and discards. A stopping node keeps
        // it.
        if self.reader.runs_on() == RunsOn::Leaders && !head.borrow().has_ended {
            let (partition, reader) = (self.shared.partition, self.reader.name());
            if let Err(reason) = dead_letter_file::replace(&self.shared.store, reader, &[]) {
                tracing::warn!(partition, reader, %reason, "an outdated dead-letter file cannot be removed");
            }
        }
        loop {
            let now = *head.borrow_and_update();
            let may_run = self.reader.runs_on() == RunsOn::Replicas || now.leads;
            if now.has_ended || may_run {
                return (!now.has_ended).then_some(now.leadership);
            }
            head.changed().await.ok()?;
        }
    }

    /// Periodically replicates the acknowledged position of a leader-only reader.
    async fn replicate_position(&self, delivered: &Delivered) {
        if self.reader.runs_on() == RunsOn::Replicas {
            return std::future::pending().await;
        }
        let name = self.reader.name();
        let (mut replicated, mut replicated_note) = self.shared.positions.taken_over(name);
        loop {
            tokio::time::sleep(Duration::from_millis(skep_env::knob!(limits::FEED_TELL_MS))).await;
            let (place, note) =
                (self.shared.positions.of(name), self.shared.positions.note_of(name));
            // Positions are log entries too. Replicating a position for having read only those would never end.
            let has_read_relevant =
                delivered.relevant_until.load(Ordering::Relaxed) > replicated.next;
            if place > replicated && (has_read_relevant || note != replicated_note) {
                let value = ReaderRecord {
                    name: name.to_owned(),
                    next_entry: place.next,
                    position: place.position,
                    note: note.clone(),
                };
                if self.shared.inbox.try_command(command(value)) {
                    (replicated, replicated_note) = (place, note);
                }
            }
        }
    }
}
