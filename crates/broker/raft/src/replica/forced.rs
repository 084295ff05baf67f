//! Forced reconfiguration of a group that has lost its quorum
//! (`docs/adr/0040-forced-reconfiguration.md`).
//!
//! The survivors stop and report their logs, and one log is chosen. All survivors then adopt a new
//! term, in which a fictitious leader appends the new membership to that log. Until they have this
//! entry they recover like replicas that lost their data, and vote only for a candidate that has
//! it.

use std::collections::BTreeSet;
use std::io;

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};
use openraft::{EntryPayload, Membership, Raft};
use serde::{Deserialize, Serialize};
use skep_protocol::EntryId;
use skep_storage::StreamHandle;

use crate::limits;
use crate::replica::applied::Applied;
use crate::replica::core::NOBODY;
use crate::replica::hard_state::HardStateStore;
use crate::replica::state_machine::StateMachine;
use crate::replica::types;
use crate::replica::types::{Entry, TypeConfig, new_log_id, new_vote};

/// The end of a replica's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogTail {
    /// Its last entry, or that of its checkpoint.
    pub last: Option<EntryId>,
    /// The last entry to keep, if the replica appended the later ones as a leader without a quorum.
    /// Those were never acknowledged to clients, and its successor may have exported other commands
    /// at their positions.
    pub keep: Option<EntryId>,
    /// The replica's role in the term of that entry.
    pub authorship: Authorship,
    /// The first index after the checkpoint that has the term of `last`.
    pub last_term_from: Option<u64>,
    /// The entry of its checkpoint, which is committed.
    pub committed: Option<EntryId>,
    /// The term of its vote.
    pub term: u64,
    /// It has a log and is not recovering, so it has lost no entry that it acknowledged.
    pub is_intact: bool,
}

/// A replica's role in the term of its last entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Authorship {
    /// It received the entry from a leader, which therefore had it too.
    #[default]
    Follower,
    /// It was the leader, and persisted its applied index when it stepped down.
    SteppedDown,
    /// It was the leader, and does not know which of its entries were committed.
    Interrupted,
}

/// Reads a replica's log from its checkpoint on. Also returns the last batch that would be kept and applied.
pub fn read_tail(
    stream: &StreamHandle,
    checkpoint_meta: Option<&[u8]>,
) -> io::Result<(LogTail, Option<Bytes>)> {
    let (hard, mut applied) =
        (HardStateStore::open(stream.clone())?.read(), Applied::load(checkpoint_meta)?);
    let committed = applied.last.as_ref().map(types::entry_id);
    let (mut last_batch, mut last_term_from) = (None, None);
    let end = stream.last_index().map_or(0, |last| last + 1);
    let mut next = committed.map_or(0, |entry| entry.index + 1);
    // Set at the first unacknowledged entry; a later term confirms all before it.
    let mut kept: Option<(Option<EntryId>, Option<Bytes>)> = None;
    while next < end {
        let entries =
            stream.read(next, end, limits::REPLAY_READ_BYTES).map_err(io::Error::other)?;
        if entries.first().is_none_or(|(index, _)| *index != next) {
            return Err(io::Error::other(format!("the log lacks entry {next}")));
        }
        for (index, bytes) in entries {
            let entry = types::decode(index, bytes)?;
            let id = types::entry_id(&entry.log_id);
            if applied.last.as_ref().is_none_or(|last| types::entry_id(last).term != id.term) {
                last_term_from = Some(index);
            }
            match hard.stepped_down {
                Some((term, applied_index)) if id.term == term && index > applied_index => {
                    let before = applied.last.as_ref().map(types::entry_id);
                    kept.get_or_insert_with(|| (before, last_batch.clone()));
                }
                _ => kept = None,
            }
            match entry.payload {
                EntryPayload::Normal(batch) => {
                    if applied.take_batch(id, &batch) && !batch.bytes.is_empty() {
                        last_batch = Some(batch.bytes);
                    }
                }
                EntryPayload::Blank | EntryPayload::Membership(_) => applied.take_other(id),
            }
            applied.advance(entry.log_id);
            next = index + 1;
        }
    }
    let last = applied.last.as_ref().map(types::entry_id);
    let term = hard.vote.map_or(0, |vote| vote.leader_id.term);
    let is_intact = last.is_some() && !hard.recovering;
    let (keep, last_batch) = kept.filter(|(keep, _)| keep.is_some()).unwrap_or((None, last_batch));
    let authorship = match last.map(|it| it.term) {
        None => Authorship::Follower,
        term if term == hard.stepped_down.map(|it| it.0) => Authorship::SteppedDown,
        term if term == hard.led_term => Authorship::Interrupted,
        Some(_) => Authorship::Follower,
    };
    Ok((LogTail { last, keep, authorship, last_term_from, committed, term, is_intact }, last_batch))
}

/// Waits until all appends of a stopped replica are durable.
pub async fn flush(stream: &StreamHandle) -> io::Result<()> {
    HardStateStore::open(stream.clone())?.save(|_| {}).await
}

/// One replica's instructions in a forced reconfiguration. Applying them is idempotent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForcedMembership {
    /// Above the terms of all survivors.
    pub term: u64,
    /// The new voters.
    pub voters: BTreeSet<u64>,
    /// This replica's log is the one that is kept.
    pub is_source: bool,
    /// The entry after which that log is truncated.
    pub keep: Option<EntryId>,
}

impl ForcedMembership {
    /// Persists the new term and starts recovery. Must run before openraft reads the hard state.
    pub(super) async fn adopt_term(&self, hard: &HardStateStore) -> io::Result<()> {
        if hard.read().vote.is_some_and(|vote| vote.leader_id.term >= self.term) {
            return Ok(());
        }
        let vote = new_vote(self.term, NOBODY, false);
        hard.save(|hard| (hard.recovering, hard.helps) = (true, Some(new_log_id(self.term, 0))))
            .await?;
        hard.save_vote(vote, false, std::future::ready(())).await
    }

    /// Appends the new membership on the source replica. Must run before the replica campaigns.
    pub(super) async fn append(&self, raft: &Raft<TypeConfig, StateMachine>) -> io::Result<()> {
        let last = raft.with_raft_state(|state| state.log_ids.last().copied());
        let last = last.await.map_err(io::Error::other)?;
        if !self.is_source || last >= Some(new_log_id(self.term, 0)) {
            return Ok(());
        }
        let last = self.keep.map(types::log_id).min(last).or(last);
        let entry = Entry {
            log_id: new_log_id(self.term, last.map_or(0, |last| last.index() + 1)),
            payload: EntryPayload::Membership(Membership::new_with_defaults(
                vec![self.voters.clone()],
                [],
            )),
        };
        let request = AppendEntriesRequest {
            vote: new_vote(self.term, NOBODY, true),
            prev_log_id: last,
            entries: vec![entry],
            leader_commit: None,
        };
        match raft.append_entries(request).await.map_err(io::Error::other)? {
            AppendEntriesResponse::Success => Ok(()),
            other => Err(io::Error::other(format!("the forced membership was rejected: {other}"))),
        }
    }
}
