//! openraft's network over [`Peers`].

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, Stream, StreamExt};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use skep_env::{Random, Tasks};

use crate::limits;
use crate::peers::{PeerError, Peers};
use crate::replica::election_hold::ElectionHold;
use crate::replica::quiescence::Quiescence;
use crate::replica::state_machine::StateSnapshot;
use crate::replica::timing::RaftTimeouts;
use crate::replica::types::{TypeConfig, Vote};
use crate::replica::wire::{AppendReply, Reply, Request};
use crate::replica::{append_stream, deadline, snapshot_send};

type Snapshot = openraft::type_config::alias::SnapshotOf<TypeConfig, StateSnapshot>;

/// Makes the ways to other nodes.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) tasks: Arc<dyn Tasks>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) timeouts: RaftTimeouts,
    pub(crate) hold: ElectionHold,
    pub(crate) quiescence: Arc<Quiescence>,
    /// The index of the first entry of this replica's log.
    pub(crate) first_index: Arc<dyn Fn() -> u64 + Send + Sync>,
}

/// The way to one node.
#[derive(Clone)]
pub(crate) struct Target {
    pub(crate) node_id: u64,
    pub(crate) network: Network,
    /// openraft sends only heartbeats through it.
    pub(crate) sends_heartbeats: bool,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Target;

    async fn new_client(&mut self, node_id: u64, _: &BasicNode) -> Target {
        Target { node_id, network: self.clone(), sends_heartbeats: false }
    }

    async fn new_heartbeat_client(&mut self, node_id: u64, _: &BasicNode) -> Target {
        Target { node_id, network: self.clone(), sends_heartbeats: true }
    }
}

/// Maps a transport error to openraft's error.
pub(crate) fn no_reply(error: &PeerError) -> RPCError<TypeConfig> {
    match error {
        // `Unreachable` makes openraft back off at once.
        PeerError::NotConnected(_) | PeerError::NoReplica(_) => {
            RPCError::Unreachable(Unreachable::new(error))
        }
        PeerError::Lost(_) | PeerError::TimedOut(_) => RPCError::Network(NetworkError::new(error)),
    }
}

/// Maps a refusal or an unexpected response to `Unreachable`, so that openraft backs off.
pub(crate) fn unusable(node_id: u64, reply: &Reply) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::from_string(match reply {
        Reply::Refused(reason) => format!("node {node_id} refused: {reason}"),
        _ => format!("unexpected response from node {node_id}"),
    }))
}

impl Target {
    /// Queues a request immediately; the future yields its response.
    pub(crate) fn send(
        &self,
        request: bytes::Bytes,
        timeout: Duration,
    ) -> impl Future<Output = Result<Reply, RPCError<TypeConfig>>> + Send + 'static {
        let reply = self.network.peers.request(self.node_id, request, timeout);
        async move {
            let bytes = reply.await.map_err(|error| no_reply(&error))?;
            Reply::decode(bytes).map_err(|error| RPCError::Unreachable(Unreachable::new(&error)))
        }
    }

    async fn ask(
        &self,
        request: &Request,
        timeout: Duration,
    ) -> Result<Reply, RPCError<TypeConfig>> {
        let bytes =
            request.encode().map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
        self.send(bytes, timeout).await
    }

    async fn ask_for_vote(
        &self,
        request: Request,
        timeout: Duration,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        match self.ask(&request, timeout).await? {
            Reply::Vote(response) => Ok(response),
            other => Err(unusable(self.node_id, &other)),
        }
    }
}

/// Mutation testing: counts a rejected vote as granted, which the simulator must detect.
#[cfg(feature = "mutation")]
fn granted_by_mistake(asked: Vote, response: VoteResponse<TypeConfig>) -> VoteResponse<TypeConfig> {
    if skep_engine::mutation::is("refused votes are counted") {
        VoteResponse { vote: asked, vote_granted: true, last_log_id: None }
    } else {
        response
    }
}

impl RaftNetworkV2<TypeConfig> for Target {
    type SnapshotData = StateSnapshot;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<TypeConfig>, RPCError<TypeConfig>> {
        let timeout = self.network.timeouts.flush;
        match self.ask(&Request::Append(request), timeout).await? {
            Reply::Append(AppendReply::Success) => Ok(AppendEntriesResponse::Success),
            Reply::Append(AppendReply::Conflict) => Ok(AppendEntriesResponse::Conflict),
            Reply::Append(AppendReply::HigherVote(vote)) => {
                Ok(AppendEntriesResponse::HigherVote(vote))
            }
            other => Err(unusable(self.node_id, &other)),
        }
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<
        's,
        Result<
            BoxStream<'s, Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>>,
            RPCError<TypeConfig>,
        >,
    >
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let replies = if self.sends_heartbeats && self.network.quiescence.renews(self.node_id) {
            input.map(|heartbeat| Ok(Ok(heartbeat.prev_log_id))).boxed()
        } else if self.sends_heartbeats {
            let (peers, node_id) = (self.network.peers.clone(), self.node_id);
            let replies = append_stream::pipeline(self.clone(), input).boxed();
            deadline::exempt_while(replies, move || peers.may_be_late(node_id)).boxed()
        } else {
            append_stream::pipeline(self.clone(), input).boxed()
        };
        async move { Ok(replies) }.boxed()
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        #[cfg(feature = "mutation")]
        let asked = request.vote;
        let response = self.ask_for_vote(Request::Vote(request), self.network.timeouts.vote());
        let response = deadline::exempt(response).await;
        #[cfg(feature = "mutation")]
        let response = response.map(|response| granted_by_mistake(asked, response));
        response
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        if self.network.hold.is_active() {
            return Err(RPCError::Network(NetworkError::from_string("an election is in progress")));
        }
        #[cfg(feature = "mutation")]
        let asked = request.vote;
        let response = self.ask_for_vote(Request::PreVote(request), option.hard_ttl()).await;
        #[cfg(feature = "mutation")]
        let response = response.map(|response| granted_by_mistake(asked, response));
        response
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let sending = snapshot_send::send(self, vote, snapshot);
        tokio::select! {
            biased;
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = sending => sent,
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        match self.ask(&Request::Transfer(request), option.hard_ttl()).await? {
            Reply::Transfer(response) => Ok(response),
            other => Err(unusable(self.node_id, &other)),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        let (first, longest) =
            (limits::RAFT_BACKOFF_MIN_MS, skep_env::knob!(limits::RAFT_BACKOFF_MAX_MS));
        let pauses = std::iter::successors(Some(first), move |pause| {
            Some(pause.saturating_mul(2).min(longest))
        });
        Some(Backoff::new(pauses.map(Duration::from_millis)))
    }
}
