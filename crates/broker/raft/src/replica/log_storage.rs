//! openraft's log over a stream of the journal.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures::Stream;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, OptionalSend, RaftLogReader};
use skep_storage::StreamHandle;
use skep_storage::journal::{Done, JournalHealth, is_passing};
use tokio::sync::oneshot;

use crate::events::{EventQueue, ReplicationEvent};
use crate::limits;
use crate::replica::appender::{Appender, Flushed};
use crate::replica::election_hold::ElectionHold;
use crate::replica::hard_state::HardStateStore;
use crate::replica::log_copy::LogCopy;
use crate::replica::types;
use crate::replica::types::{Entry, LogId, TypeConfig, Vote};
use crate::replica::write_fence::WriteFence;

/// The log of one replica.
pub(crate) struct LogStorage {
    node_id: u64,
    stream: StreamHandle,
    appender: Appender,
    events: Arc<EventQueue>,
    hard: HardStateStore,
    hold: ElectionHold,
}

/// Reads the log; shares the stream with [`LogStorage`].
#[derive(Clone)]
pub(crate) struct LogReader {
    stream: StreamHandle,
    appender: Appender,
    hard: HardStateStore,
    /// Entries from before the stream; shared by the clones of this reader.
    pub(super) copy: Arc<OnceLock<Arc<LogCopy>>>,
}

impl LogStorage {
    /// Opens the log in this stream. Must be called inside the replica's runtime.
    pub(crate) fn open(
        node_id: u64,
        stream: StreamHandle,
        events: Arc<EventQueue>,
        hold: ElectionHold,
    ) -> io::Result<Self> {
        let hard = HardStateStore::open(stream.clone())?;
        if let Some(purged) = hard.read().purged {
            // Completes a purge that a crash interrupted after the hard state was written.
            stream.purge_to(purged.index());
        }
        let appender = Appender::new(stream.clone(), hard.fence().clone(), events.clone());
        Ok(Self { node_id, stream, appender, events, hard, hold })
    }

    pub(crate) fn hard(&self) -> HardStateStore {
        self.hard.clone()
    }

    pub(crate) fn appender(&self) -> Appender {
        self.appender.clone()
    }

    pub(crate) fn reader(&self) -> LogReader {
        let (stream, appender) = (self.stream.clone(), self.appender.clone());
        LogReader { stream, appender, hard: self.hard.clone(), copy: Arc::default() }
    }
}

/// Awaits a journal write, and retries it on transient errors: openraft treats every storage error
/// as fatal.
pub(super) async fn durable(fence: &WriteFence, change: impl Fn(Done)) -> io::Result<()> {
    loop {
        let (sender, receiver) = oneshot::channel();
        fence.submit(Box::new(move |result| _ = sender.send(result)), &change);
        match receiver.await.map_err(|_| io::Error::other("the journal is closed"))? {
            Err(error) if is_passing(&error) => {
                tracing::warn!(%error, "the log cannot be written; retrying");
                tokio::time::sleep(Duration::from_millis(limits::DISK_FULL_PROBE_MS)).await;
            }
            result => return result,
        }
    }
}

/// Purges the log up to and including this entry. The hard state comes first, because it keeps the entry's term.
pub(super) async fn purge_to(
    hard: HardStateStore,
    stream: StreamHandle,
    log_id: LogId,
) -> io::Result<()> {
    hard.save(|hard| hard.purged = hard.purged.max(Some(log_id))).await?;
    stream.purge_to(log_id.index());
    Ok(())
}

impl LogReader {
    /// The disk has no room for the next segment.
    pub(crate) fn needs_space(&self) -> bool {
        matches!(self.stream.health(), JournalHealth::SpaceLow | JournalHealth::Stalled)
    }

    /// Appends fail until space is freed.
    pub(crate) fn is_stalled(&self) -> bool {
        self.appender.is_stalled()
    }

    /// See [`Appender::is_flushed`].
    pub(crate) fn is_flushed(&self, index: u64) -> bool {
        self.appender.is_flushed(index)
    }

    /// See [`Appender::set_inline`].
    pub(crate) fn set_inline(&self, is_inline: bool) {
        self.appender.set_inline(is_inline);
    }

    /// The index of the first entry, or of the next append if the log is empty.
    pub(crate) fn first_index(&self) -> u64 {
        self.stream.first_index()
    }

    /// See [`LogCopy::read`].
    pub(super) fn read_copy(
        &self,
        from: u64,
        to_exclusive: u64,
        max_bytes: usize,
    ) -> io::Result<Vec<Bytes>> {
        self.copy.get().map_or(Ok(Vec::new()), |copy| copy.read(from, to_exclusive, max_bytes))
    }

    /// Entries of `[from, to_exclusive)`, at least one if there is one, of about `max_bytes`.
    pub(crate) fn read(
        &self,
        from: u64,
        to_exclusive: u64,
        max_bytes: usize,
    ) -> io::Result<Vec<Entry>> {
        if from >= to_exclusive {
            return Ok(Vec::new());
        }
        let mut entries =
            self.stream.read(from, to_exclusive, max_bytes).map_err(io::Error::other)?;
        if entries.is_empty() {
            // A quorum may have committed entries that are still stalled on this node's full disk.
            entries = self.appender.read(from, to_exclusive);
        }
        entries.into_iter().map(|(index, bytes)| types::decode(index, bytes)).collect()
    }
}

/// Asserts Raft's rules for successive votes of a replica.
fn assert_follows(before: &Vote, next: &Vote) {
    let (term, next_term) = (before.leader_id.term, next.leader_id.term);
    assert!(term <= next_term, "the term goes back from {before} to {next}");
    if term == next_term && before.leader_id != next.leader_id {
        // The candidate that it voted for has lost, and it follows the winner.
        assert!(next.committed, "two votes in one term: {before} and {next}");
        assert!(!before.committed, "two leaders in one term: {before} and {next}");
    }
}

fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(from) => *from,
        Bound::Excluded(before) => before + 1,
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(last) => last + 1,
        Bound::Excluded(to) => *to,
        Bound::Unbounded => u64::MAX,
    };
    (from, to)
}

impl RaftLogReader<TypeConfig> for LogReader {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        let (from, to) = bounds(&range);
        self.read(from, to, usize::MAX)
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<Entry>, io::Error> {
        match self.read(start, end, skep_env::knob!(limits::RAFT_APPEND_BYTES)) {
            // Only a stale replication stream asks for purged entries, and an error would stop the replica (ADR 7).
            // openraft now sends an append without entries, at which `append_stream` ends the stream.
            Err(_) if start < self.first_index() => Ok(Vec::new()),
            result => result,
        }
    }

    async fn entries_stream<RB>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = Result<Entry, io::Error>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let (from, to) = bounds(&range);
        let reader = self.clone();
        let state = (from, Vec::new().into_iter());
        futures::stream::unfold(
            state,
            move |(mut next, mut chunk): (u64, std::vec::IntoIter<Entry>)| {
                let reader = reader.clone();
                async move {
                    if chunk.len() == 0 {
                        if next >= to {
                            return None;
                        }
                        match reader.read(next, to, skep_env::knob!(limits::REPLAY_READ_BYTES)) {
                            Ok(entries) if entries.is_empty() => {
                                let text = format!("the log ends before entry {next}");
                                return Some((Err(io::Error::other(text)), (to, chunk)));
                            }
                            Ok(entries) => chunk = entries.into_iter(),
                            Err(error) => return Some((Err(error), (to, chunk))),
                        }
                    }
                    let entry = chunk.next()?;
                    next += 1;
                    Some((Ok(entry), (next, chunk)))
                }
            },
        )
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.hard.read().vote)
    }
}

impl RaftLogStorage<TypeConfig> for LogStorage {
    type LogReader = LogReader;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let last_purged_log_id = self.hard.read().purged;
        let last_log_id = match self.stream.last_index() {
            Some(index) => {
                let entries =
                    self.stream.read(index, index + 1, usize::MAX).map_err(io::Error::other)?;
                let term = entries.first().and_then(|(_, bytes)| types::term_of(bytes));
                let term = term.ok_or_else(|| {
                    io::Error::new(
                        io::ErrorKind::InvalidData,
                        format!("entry {index} of the replicated log is damaged"),
                    )
                })?;
                Some(types::new_log_id(term, index))
            }
            None => last_purged_log_id,
        };
        Ok(LogState { last_purged_log_id, last_log_id })
    }

    async fn get_log_reader(&mut self) -> LogReader {
        self.reader()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        let _guard = self.events.fail_on_panic();
        let before = self.hard.read().vote;
        if let Some(before) = &before {
            assert_follows(before, vote);
        }
        let is_own = vote.leader_id.voted_for == self.node_id;
        self.hold.during(self.hard.save_vote(*vote, is_own, self.appender.settled())).await?;
        let led = before.filter(|it| it.committed && it.leader_id.voted_for == self.node_id);
        if let Some(led) = led.filter(|led| led.leader_id != vote.leader_id) {
            self.events.push(ReplicationEvent::Following { term: led.leader_id.term });
        }
        Ok(())
    }

    async fn append<I>(
        &mut self,
        entries: I,
        callback: IOFlushed<TypeConfig>,
    ) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let _guard = self.events.fail_on_panic();
        let mut first_index = None;
        let mut encoded = Vec::new();
        let mut previous = self.events.last_committed();
        for entry in entries {
            let id = types::entry_id(&entry.log_id);
            let first = *first_index.get_or_insert(id.index);
            assert_eq!(id.index, first + encoded.len() as u64, "an append has no gap");
            assert!(
                previous.is_none_or(|it| it.index < id.index && it.term <= id.term),
                "{id:?} does not follow the committed or appended {previous:?}"
            );
            previous = Some(id);
            encoded.push(types::encode(&entry)?);
        }
        match first_index {
            Some(first_index) => {
                self.appender.append(first_index, encoded, Flushed::Raft(callback))
            }
            None => callback.io_completed(Ok(())),
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> Result<(), io::Error> {
        let _guard = self.events.fail_on_panic();
        let from = last_log_id.map_or(0, |last| last.index() + 1);
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("entries of a deposed leader are not truncated") {
            return Ok(());
        }
        let committed = self.events.last_committed();
        assert!(
            committed.is_none_or(|it| it.index < from),
            "a truncation from entry {from} would remove the committed {committed:?}"
        );
        self.appender.forget_from(from);
        let truncate = durable(self.hard.fence(), |done| self.stream.truncate_from(from, done));
        self.hold.during(truncate).await
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), io::Error> {
        let purge = purge_to(self.hard.clone(), self.stream.clone(), log_id);
        if self.stream.last_index() < Some(log_id.index()) {
            // After a snapshot, the next append directly follows the purged entry, so the purge
            // must finish first.
            return self.hold.during(purge).await;
        }
        // In the background, because openraft sends no heartbeats until this method returns.
        drop(skep_env::task::spawn(async move {
            if let Err(error) = purge.await {
                tracing::debug!(%error, "the log is not purged");
            }
        }));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use super::*;
    use crate::replica::types::new_vote;

    fn stops_replica(before: Vote, next: Vote) -> bool {
        let events = EventQueue::new(Arc::default());
        drop(catch_unwind(AssertUnwindSafe(|| {
            let _guard = events.fail_on_panic();
            assert_follows(&before, &next);
        })));
        matches!(events.pop(), Some(ReplicationEvent::Failed { .. }))
    }

    #[test]
    fn a_vote_that_breaks_election_safety_stops_the_replica() {
        assert!(!stops_replica(new_vote(1, 0, true), new_vote(2, 1, false)));
        assert!(!stops_replica(new_vote(2, 0, false), new_vote(2, 1, true)));
        assert!(stops_replica(new_vote(2, 0, false), new_vote(1, 0, true)));
        assert!(stops_replica(new_vote(2, 0, false), new_vote(2, 1, false)));
        assert!(stops_replica(new_vote(2, 0, true), new_vote(2, 1, true)));
    }
}
