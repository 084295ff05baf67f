//! Backfill: a replica that has installed a snapshot copies the unexported log from the other replicas (ADR 42).
//!
//! Every replica retains its log from the exporters' committed positions on. A snapshot replaces that log, so without
//! this copy, replacing the disks one by one during a sink outage would lose the backlog.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use skep_engine::RestorePoint;
use skep_feed::Place;
use skep_raft::limits::FEED_READ_BYTES;
use skep_raft::{LogCopy, RaftReplication, RemoteLog};
use tokio::sync::oneshot;

use crate::feed::shared::Shared;
use crate::feed::status::{BacklogState, LostRecords};
use crate::handle::ControlMessage;
use crate::limits;
use crate::state::Store;

/// The backfill of one replica. It writes files, so it has a thread of its own.
pub(super) struct Backfill {
    pub(super) shared: Shared,
    pub(super) raft: Arc<RaftReplication>,
    pub(super) copy: Arc<LogCopy>,
}

/// Entries that no replica had when they were requested.
///
/// This is not yet a loss: the exporter may have advanced, and this replica may not have applied its new position. An
/// entry is lost only if it is still needed once this replica has applied the log that the leader had at that time.
#[derive(Default)]
struct MissingEntries {
    /// For each missing entry, the leader's last index when it was found missing.
    suspected: BTreeMap<u64, u64>,
    confirmed: BTreeSet<u64>,
}

impl Backfill {
    /// Runs until the replica stops.
    pub(super) async fn run(self) {
        tokio::select! {
            biased;
            () = self.shared.log.ended() => {}
            () = self.maintain() => {}
        }
    }

    async fn maintain(&self) {
        for first in self.copy.starts() {
            // Reading verifies the checksum.
            if let Err(error) = self.copy.read(first, first + 1, 1) {
                tracing::warn!(partition = self.shared.partition, %error, "cannot read the copy of the unexported log");
            }
            tokio::task::yield_now().await;
        }
        let (mut missing, mut last) = (MissingEntries::default(), BacklogState::Complete);
        loop {
            let begins = self.shared.log.begins();
            let state = self.round(&mut missing).await.unwrap_or_else(|error| {
                BacklogState::Failed(format!("{error}; check the disk, or free space on it"))
            });
            self.shared.status.set_backlog(state.clone(), begins);
            if state != last && state != BacklogState::Fetching {
                tracing::info!(
                    partition = self.shared.partition,
                    ?state,
                    "backfill of the unexported log"
                );
                last = state.clone();
            }
            let pause_ms = match state {
                BacklogState::Fetching => limits::BACKFILL_RETRY_MS,
                // Only a snapshot installation can remove unexported entries from the local log.
                BacklogState::Complete if self.copy.is_empty() => {
                    self.shared.log.replaced().await;
                    continue;
                }
                _ => limits::BACKFILL_POLL_MS,
            };
            let _ =
                tokio::time::timeout(Duration::from_millis(pause_ms), self.shared.log.replaced())
                    .await;
        }
    }

    /// Fetches missing entries, and removes exported ones from the copy.
    async fn round(&self, missing: &mut MissingEntries) -> io::Result<BacklogState> {
        // Read these before the positions: compaction only removes entries before positions that are already committed.
        let (log_start, applied) =
            (self.shared.status.log_start(), self.shared.log.head().borrow().end.next);
        let exporters = self.committed_positions().await;
        let needed = exporters.iter().map(|(place, _)| place.next).min();
        self.copy.remove_before(needed.unwrap_or(u64::MAX))?;
        let mut state = BacklogState::Complete;
        for (place, name) in exporters {
            // Entry 0 has no records.
            while let Some((from, to)) = self.copy.first_missing(place.next.max(1), log_start) {
                if missing.confirmed.contains(&from) {
                    self.report_lost(&name, place);
                    break;
                }
                match self.raft.remote_log(from, to, skep_env::knob!(FEED_READ_BYTES)).await {
                    RemoteLog::Found(entries) => self.add(from, &entries)?,
                    RemoteLog::NotFound { unreachable } if unreachable.is_empty() => {
                        if !self.confirm(missing, from, applied).await {
                            return Ok(BacklogState::Fetching);
                        }
                    }
                    RemoteLog::NotFound { unreachable } => {
                        let nodes = unreachable.into_iter().flat_map(u32::try_from);
                        state = BacklogState::Unreachable(nodes.collect());
                        // The backlog of a faster exporter may still be available.
                        break;
                    }
                }
            }
        }
        Ok(state)
    }

    async fn committed_positions(&self) -> Vec<(Place, String)> {
        loop {
            let (reply, rows) = oneshot::channel();
            self.shared.inbox.control(ControlMessage::CommittedReaders(reply));
            match rows.await {
                Ok(rows) => return self.shared.positions.leader_only(&rows),
                // The state is being rebuilt.
                Err(_) => {
                    tokio::time::sleep(Duration::from_millis(limits::BACKFILL_RETRY_MS)).await
                }
            }
        }
    }

    fn add(&self, first: u64, entries: &[bytes::Bytes]) -> io::Result<()> {
        let bytes: u64 = entries.iter().map(|entry| entry.len() as u64).sum();
        let reserve = limits::SPACE_RESERVE_BYTES + limits::SPACE_MARGIN_BYTES;
        if self.copy.free_bytes() < bytes + reserve {
            return Err(io::Error::new(io::ErrorKind::StorageFull, "the disk is nearly full"));
        }
        self.shared.status.set_backlog(BacklogState::Fetching, self.shared.log.begins());
        self.copy.add(first, entries)
    }

    /// Whether an entry that no replica has is confirmed as lost. `applied` is the end of the log, read before this
    /// round's exporter positions.
    async fn confirm(&self, missing: &mut MissingEntries, index: u64, applied: u64) -> bool {
        if missing.suspected.get(&index).is_some_and(|last| applied > *last) {
            missing.suspected.clear();
            missing.confirmed.insert(index);
            return true;
        }
        if let Some(last) = self.raft.leader_last_index().await {
            // A new leader may have truncated the log.
            let known = missing.suspected.entry(index).or_insert(last);
            *known = last.min(*known);
        }
        false
    }

    fn report_lost(&self, reader: &str, place: Place) {
        // A new exporter starts at the beginning of the log, so it has lost nothing.
        if place.position > 0 {
            let lost = lost_records(&self.shared.store, place);
            self.shared.status.report_lost(reader, lost);
        }
    }
}

/// Describes the loss of the records after a position.
pub(super) fn lost_records(store: &Store, after: Place) -> LostRecords {
    let meta = store.stored_meta().ok().flatten();
    let restored = meta.and_then(|meta| RestorePoint::of_meta(&meta.engine));
    let is_before_restore = restored.is_some_and(|point| after.position < point.position);
    LostRecords { after: after.position, is_before_restore }
}
