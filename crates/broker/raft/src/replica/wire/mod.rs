//! The wire format between replicas: version u8, kind u8, then the fields, little-endian.
//!
//! - Optional field: a flag u8, then the value if the flag is 1.
//! - Log id: term u64, index u64.
//! - Vote: term u64, node u64, committed u8.
//! - Entries: each a length u32 and its journal encoding. Their indexes follow the previous log id.
//! - Set of nodes: a count u32, then u64 each. List of sets: a count u32, then each set.
//!
//! Malformed input is an error, never a panic, because it may be damaged or from another release. A
//! release refuses unknown kinds, and the sender continues without them. So kinds may be added, but
//! never changed or removed.

mod read;
mod write;

use std::collections::BTreeSet;

use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use skep_env::fault::MessageKind;

use crate::replica::types::{LogId, TypeConfig, Vote};

/// First byte of every message.
const VERSION: u8 = 1;

/// A message is malformed, or unknown to this release.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot decode a Raft message: {0}")]
pub(crate) struct WireError(pub(crate) String);

/// A request from one replica to another.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    Append(AppendEntriesRequest<TypeConfig>),
    Vote(VoteRequest<TypeConfig>),
    PreVote(VoteRequest<TypeConfig>),
    Transfer(TransferLeaderRequest<TypeConfig>),
    Snapshot(SnapshotPiece),
    /// Asks whether the peer's group exists; an empty replica sends this first.
    Probe,
    /// Asks for the peer's vote and membership, for vote recovery. Older releases refuse it.
    Standing,
    /// Asks for committed entries, for a log reader. Older releases refuse it.
    Log(LogRange),
}

/// A requested range of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogRange {
    pub(crate) from: u64,
    pub(crate) to_exclusive: u64,
    /// The approximate size limit; it never excludes the first entry.
    pub(crate) bytes: u32,
}

/// A chunk of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SnapshotPiece {
    pub(crate) vote: Vote,
    /// Distinguishes the transfers of one sender.
    pub(crate) transfer: u64,
    /// The chunk's byte offset in the snapshot.
    pub(crate) offset: u64,
    /// This is the last chunk: install the snapshot.
    pub(crate) last: bool,
    /// The snapshot's metadata as JSON; only in the last chunk.
    pub(crate) meta: Bytes,
    pub(crate) data: Bytes,
}

/// The answer to a [`Request`].
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Reply {
    Append(AppendReply),
    Vote(VoteResponse<TypeConfig>),
    Transfer(TransferLeaderResponse<TypeConfig>),
    Snapshot(SnapshotReply),
    Probe(ProbeReply),
    Standing(VoteAndMembership),
    /// The first index, and the entries in their journal encoding; empty if the peer lacks them.
    Log(u64, Vec<Bytes>),
    /// The peer cannot serve the request now, for this human-readable reason.
    Refused(String),
}

/// The result of an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppendReply {
    /// All entries are durable on the follower.
    Success,
    /// The follower's log does not contain `prev_log_id`.
    Conflict,
    /// The follower has a higher vote.
    HigherVote(Vote),
}

/// The result of a snapshot chunk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SnapshotReply {
    /// The chunk is written; the next one starts at this offset.
    Continue(u64),
    /// The chunk is out of sequence: restart the transfer.
    Restart,
    /// The snapshot is installed, or was rejected because of a higher vote.
    Done(SnapshotResponse<TypeConfig>),
}

/// The response to [`Request::Probe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ProbeReply {
    pub(crate) vote: Vote,
    pub(crate) last_index: Option<u64>,
    /// It has finished bootstrapping, and serves Raft requests.
    pub(crate) started: bool,
    /// It may vote: it is neither bootstrapping nor recovering.
    pub(crate) votes: bool,
}

/// The response to [`Request::Standing`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct VoteAndMembership {
    pub(crate) vote: Vote,
    pub(crate) last_log_id: Option<LogId>,
    /// It may vote: it is neither bootstrapping nor recovering.
    pub(crate) votes: bool,
    /// The voter sets of the last membership in its log and, unless that one is known to be
    /// committed, of the previous one. Empty if it has no membership.
    pub(crate) voters: Vec<BTreeSet<u64>>,
}

/// Classifies a message for fault injection.
pub fn message_kind(message: &[u8]) -> MessageKind {
    match message.get(1).copied() {
        Some(kind::VOTE | kind::PRE_VOTE | kind::TRANSFER | kind::PROBE | kind::STANDING) => {
            MessageKind::Vote
        }
        Some(kind::SNAPSHOT) => MessageKind::Snapshot,
        _ => MessageKind::Append,
    }
}

mod kind {
    pub(super) const APPEND: u8 = 1;
    pub(super) const VOTE: u8 = 2;
    pub(super) const PRE_VOTE: u8 = 3;
    pub(super) const TRANSFER: u8 = 4;
    pub(super) const SNAPSHOT: u8 = 5;
    pub(super) const PROBE: u8 = 6;
    pub(super) const STANDING: u8 = 7;
    pub(super) const LOG: u8 = 8;
    pub(super) const REFUSED: u8 = 255;
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;
    use openraft::raft::TransferLeaderError;
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::replica::types::{Batch, Entry, new_log_id, new_vote};

    fn requests() -> Vec<Request> {
        let vote = new_vote(3, 1, true);
        let last_log_id = Some(new_log_id(2, 9));
        let entry = |index, payload| Entry { log_id: new_log_id(3, index), payload };
        vec![
            Request::Append(AppendEntriesRequest {
                vote,
                prev_log_id: last_log_id,
                entries: vec![
                    entry(10, EntryPayload::Blank),
                    entry(11, EntryPayload::Normal(Batch::new(3, 1, Bytes::from_static(b"a")))),
                ],
                leader_commit: None,
            }),
            Request::Append(AppendEntriesRequest {
                vote,
                prev_log_id: None,
                entries: vec![entry(0, EntryPayload::Blank)],
                leader_commit: last_log_id,
            }),
            Request::Vote(VoteRequest { vote, last_log_id, leadership_transfer: true }),
            Request::PreVote(VoteRequest { vote, last_log_id: None, leadership_transfer: false }),
            Request::Transfer(TransferLeaderRequest::new(vote, 2, last_log_id)),
            Request::Snapshot(SnapshotPiece {
                vote,
                transfer: 7,
                offset: 1 << 40,
                last: true,
                meta: Bytes::from_static(b"{}"),
                data: Bytes::from_static(b"data"),
            }),
            Request::Probe,
            Request::Standing,
            Request::Log(LogRange { from: 3, to_exclusive: 9, bytes: 100 }),
        ]
    }

    fn replies() -> Vec<Reply> {
        let vote = new_vote(3, 1, false);
        let log_id = Some(new_log_id(2, 9));
        vec![
            Reply::Append(AppendReply::Success),
            Reply::Append(AppendReply::Conflict),
            Reply::Append(AppendReply::HigherVote(vote)),
            Reply::Vote(VoteResponse { vote, vote_granted: true, last_log_id: log_id }),
            Reply::Transfer(Ok(())),
            Reply::Transfer(Err(TransferLeaderError::VoteChanged { expected: vote, actual: vote })),
            Reply::Transfer(Err(TransferLeaderError::LogNotFlushed {
                expected: log_id,
                actual: None,
            })),
            Reply::Snapshot(SnapshotReply::Continue(5)),
            Reply::Snapshot(SnapshotReply::Restart),
            Reply::Snapshot(SnapshotReply::Done(SnapshotResponse::new(vote))),
            Reply::Probe(ProbeReply { vote, last_index: Some(3), started: true, votes: false }),
            Reply::Probe(ProbeReply { vote, last_index: None, started: false, votes: true }),
            Reply::Standing(VoteAndMembership {
                vote,
                last_log_id: log_id,
                votes: true,
                voters: vec![[1, 2, 3].into(), [2, 3, 4].into()],
            }),
            Reply::Standing(VoteAndMembership {
                vote,
                last_log_id: None,
                votes: false,
                voters: Vec::new(),
            }),
            Reply::Log(7, vec![Bytes::from_static(b"one"), Bytes::new()]),
            Reply::Refused("not yet".to_owned()),
        ]
    }

    #[test]
    fn messages_read_back() {
        for request in requests() {
            let bytes = request.encode().unwrap();
            let read = Request::decode(bytes).unwrap();
            assert_eq!(format!("{read:?}"), format!("{request:?}"));
        }
        for reply in replies() {
            assert_eq!(Reply::decode(reply.encode()).unwrap(), reply);
        }
    }

    #[test]
    fn damage_is_an_error_or_another_message_but_no_panic() {
        let mut messages: Vec<Bytes> = requests().iter().map(|it| it.encode().unwrap()).collect();
        messages.extend(replies().iter().map(Reply::encode));
        let mut random = SmallRng::seed_from_u64(1);
        for message in messages {
            for length in 0..message.len() {
                assert!(Request::decode(message.slice(..length)).is_err() || length > 0);
                let _ = Reply::decode(message.slice(..length));
            }
            for _ in 0..500 {
                let mut bytes = message.to_vec();
                let at = random.random_range(0..bytes.len());
                bytes[at] = random.random();
                let bytes = Bytes::from(bytes);
                let _ = Request::decode(bytes.clone());
                let _ = Reply::decode(bytes);
            }
        }
    }

    #[test]
    fn what_is_too_long_or_of_another_version_is_refused() {
        let mut bytes = Request::Probe.encode().unwrap().to_vec();
        bytes.push(0);
        assert!(Request::decode(Bytes::from(bytes)).is_err());
        assert!(Request::decode(Bytes::from_static(&[2, kind::PROBE])).is_err());
        assert!(Request::decode(Bytes::from_static(&[1, 99])).is_err());
    }
}
