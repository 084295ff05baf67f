//! Serves the requests of other replicas, in arrival order.
//!
//! [`crate::replica::RaftReplication::receive`] may be called from any thread. One task submits the
//! requests to openraft in order, without awaiting the responses, so that pipelined appends share a
//! flush.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::{BoxFuture, OptionFuture};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use openraft::Raft;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::limits;
use crate::replica::admission::Admission;
use crate::replica::applied::Applied;
use crate::replica::election_hold::ElectionHold;
use crate::replica::hard_state::HardStateStore;
use crate::replica::heartbeats::Acknowledged;
use crate::replica::log_storage::LogReader;
use crate::replica::quiescence::Quiescence;
use crate::replica::snapshot_receive::{PieceAction, SnapshotReceive};
use crate::replica::state_machine::StateMachine;
use crate::replica::ticks::LeaderContact;
use crate::replica::types;
use crate::replica::types::TypeConfig;
use crate::replica::wire::{
    AppendReply, LogRange, ProbeReply, Reply, Request, SnapshotPiece, SnapshotReply,
    VoteAndMembership,
};

type Replica = Raft<TypeConfig, StateMachine>;

/// A queued request.
pub(crate) struct Incoming {
    pub(crate) from: u64,
    pub(crate) request: Bytes,
    pub(crate) reply: oneshot::Sender<Bytes>,
}

/// Serves requests until the channel closes.
pub(crate) struct RaftInbox {
    pub(crate) raft: Replica,
    pub(crate) admission: Arc<Admission>,
    pub(crate) snapshots: SnapshotReceive,
    pub(crate) log: LogReader,
    pub(crate) acknowledged: Acknowledged,
    pub(crate) hard: HardStateStore,
    pub(crate) quiescence: Arc<Quiescence>,
    pub(crate) hold: ElectionHold,
    pub(crate) contact: Arc<LeaderContact>,
    pub(crate) applied: Arc<Mutex<Applied>>,
}

type PendingReply = BoxFuture<'static, ()>;

impl RaftInbox {
    pub(crate) async fn run(mut self, mut incoming: mpsc::Receiver<Incoming>) {
        let mut answering: FuturesUnordered<PendingReply> = FuturesUnordered::new();
        loop {
            let abandoned = self.snapshots.abandoned_at().map(tokio::time::sleep_until);
            tokio::select! {
                biased;
                Some(()) = OptionFuture::from(abandoned) => self.snapshots.abandon(),
                Some(()) = answering.next(), if !answering.is_empty() => {}
                next = incoming.recv() => {
                    let Some(next) = next else { return };
                    self.take(next, &answering);
                }
            }
        }
    }

    fn take(&mut self, incoming: Incoming, answering: &FuturesUnordered<PendingReply>) {
        let Incoming { from, request, reply } = incoming;
        let request = Request::decode(request);
        // No early response while appends are stalled: this follower cannot help to commit.
        let is_confirmed = matches!(&request, Ok(Request::Append(append)) if self.acknowledged.confirms(append))
            && !self.log.is_stalled();
        let mut answer = match request {
            Ok(request) => self.answer(from, request),
            Err(error) => {
                tracing::warn!(from, %error, "cannot decode a Raft request");
                refuse(error)
            }
        };
        // The first poll submits the request to openraft, so polling here preserves arrival order.
        match (&mut answer).now_or_never() {
            Some(answer) => drop(reply.send(answer.encode())),
            None if is_confirmed => {
                drop(reply.send(Reply::Append(AppendReply::Success).encode()));
                answering.push(answer.map(drop).boxed());
            }
            None => answering.push(answer.map(|answer| drop(reply.send(answer.encode()))).boxed()),
        }
    }

    fn answer(&mut self, from: u64, request: Request) -> BoxFuture<'static, Reply> {
        let raft = self.raft.clone();
        match request {
            Request::Probe => self.probe(),
            Request::Standing => standing(raft, self.admission.may_vote()).boxed(),
            Request::Log(range) => std::future::ready(self.log(range)).boxed(),
            _ if !self.admission.is_started() => refuse("the replica is still bootstrapping"),
            Request::Append(request) => {
                let (contact, arrived) = (self.contact.clone(), Instant::now());
                let reply =
                    append(raft, self.admission.clone(), self.acknowledged.clone(), request);
                let record = move |reply: &Reply| {
                    if matches!(reply, Reply::Append(AppendReply::Success)) {
                        contact.record(arrived);
                    }
                };
                reply.inspect(record).boxed()
            }
            Request::Vote(request) | Request::PreVote(request) if !self.may_grant(&request) => {
                let (vote, last_log_id) = (self.raft.metrics().borrow_watched().vote, None);
                let reply = Reply::Vote(VoteResponse { vote, vote_granted: false, last_log_id });
                std::future::ready(reply).boxed()
            }
            Request::Vote(request) => {
                async move { raft.vote(request).await.map_or_else(stopped, Reply::Vote) }.boxed()
            }
            Request::PreVote(request) => pre_vote(raft, self.hold.clone(), request).boxed(),
            Request::Transfer(_) if !self.admission.may_vote() => {
                refuse("the replica has not caught up since it lost its data")
            }
            Request::Transfer(request) => {
                if self.hard.newest_vote().as_ref() == Some(request.from_leader()) {
                    self.contact.revoke();
                }
                async move {
                    raft.handle_transfer_leader(request).await.map_or_else(stopped, Reply::Transfer)
                }
                .boxed()
            }
            Request::Snapshot(piece) => self.snapshot(from, piece),
        }
    }

    /// Whether openraft may decide on a vote. It does not know the lease that coalesced heartbeats uphold.
    fn may_grant(&self, request: &VoteRequest<TypeConfig>) -> bool {
        let is_leased = self.hard.newest_vote().is_some_and(|vote| {
            self.contact.has_lease(vote) || self.quiescence.has_lease(vote.leader_id.term)
        });
        self.admission.may_vote_for(request.last_log_id)
            && (request.leadership_transfer || !is_leased)
    }

    fn probe(&self) -> BoxFuture<'static, Reply> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let (vote, last_index) = (metrics.vote, metrics.last_log_index);
        let (started, votes) = (self.admission.is_started(), self.admission.may_vote());
        std::future::ready(Reply::Probe(ProbeReply { vote, last_index, started, votes })).boxed()
    }

    /// Serves only applied entries, because later ones may still be truncated.
    fn log(&self, range: LogRange) -> Reply {
        let applied = self.applied.lock().last.map_or(0, |last| last.index() + 1);
        let end = range.to_exclusive.min(applied);
        let bytes = (range.bytes as usize).min(limits::FEED_READ_BYTES);
        let read = self.log.read(range.from, end, bytes);
        if range.from < self.log.first_index() {
            let copied = self.log.read_copy(range.from, end, bytes);
            return copied.map_or_else(stopped, |entries| Reply::Log(range.from, entries));
        }
        if range.from >= applied {
            // An empty response would mean "purged", but after a restart this replica may only be
            // waiting for the leader's commit index.
            return stopped("the replica has not applied that entry yet");
        }
        let entries = read.and_then(|entries| entries.iter().map(types::encode).collect());
        entries.map_or_else(stopped, |entries| Reply::Log(range.from, entries))
    }

    fn snapshot(&mut self, from: u64, piece: SnapshotPiece) -> BoxFuture<'static, Reply> {
        let own = self.raft.metrics().borrow_watched().vote;
        if own > piece.vote {
            let overruled = SnapshotReply::Done(SnapshotResponse::new(own));
            return std::future::ready(Reply::Snapshot(overruled)).boxed();
        }
        match self.snapshots.take(from, &piece) {
            Err(error) => {
                tracing::warn!(from, %error, "a snapshot could not be received");
                refuse(error)
            }
            Ok(PieceAction::Reply(reply)) => std::future::ready(Reply::Snapshot(reply)).boxed(),
            Ok(PieceAction::Complete(snapshot)) => {
                let raft = self.raft.clone();
                async move {
                    let installed = raft.install_full_snapshot(piece.vote, snapshot).await;
                    let done = |response| Reply::Snapshot(SnapshotReply::Done(response));
                    installed.map_or_else(stopped, done)
                }
                .boxed()
            }
        }
    }
}

async fn standing(raft: Replica, votes: bool) -> Reply {
    let look = move |state: &openraft::RaftState<TypeConfig>| {
        let memberships = &state.membership_state;
        let mut voters = Vec::new();
        for membership in [memberships.committed(), memberships.effective()] {
            let new = membership.get_joint_config().iter().filter(|set| !voters.contains(*set));
            let new: Vec<_> = new.cloned().collect();
            voters.extend(new);
        }
        let (vote, last_log_id) = (*state.vote_ref(), state.log_ids.last().copied());
        VoteAndMembership { vote, last_log_id, votes, voters }
    };
    raft.with_raft_state(look).await.map_or_else(stopped, Reply::Standing)
}

async fn pre_vote(raft: Replica, hold: ElectionHold, request: VoteRequest<TypeConfig>) -> Reply {
    // The hold is read afterwards: a vote that was queued before this request may start it.
    let unless_held = |response: VoteResponse<TypeConfig>| {
        let vote_granted = response.vote_granted && !hold.is_active();
        Reply::Vote(VoteResponse { vote_granted, ..response })
    };
    raft.pre_vote(request).await.map_or_else(stopped, unless_held)
}

async fn append(
    raft: Replica,
    admission: Arc<Admission>,
    acknowledged: Acknowledged,
    request: AppendEntriesRequest<TypeConfig>,
) -> Reply {
    let progress = admission.progress(&request);
    let leader = request.vote;
    let last = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id);
    let response = raft.append_entries(request).await;
    let reply = match response {
        Ok(AppendEntriesResponse::Success | AppendEntriesResponse::PartialSuccess(_)) => {
            if let Some(last) = last {
                acknowledged.record(leader, last);
            }
            if let Some(progress) = progress {
                admission.finish_recovery(progress).await;
            }
            AppendReply::Success
        }
        Ok(AppendEntriesResponse::Conflict) => AppendReply::Conflict,
        Ok(AppendEntriesResponse::HigherVote(vote)) => AppendReply::HigherVote(vote),
        Err(error) => return stopped(error),
    };
    Reply::Append(reply)
}

fn stopped(error: impl std::fmt::Display) -> Reply {
    Reply::Refused(error.to_string())
}

fn refuse(reason: impl std::fmt::Display) -> BoxFuture<'static, Reply> {
    std::future::ready(stopped(reason)).boxed()
}
