//! ReadIndex: before a read, a leader confirms that no other has been elected (Raft, section 8).
//!
//! A lease would not do: it ends early when a connection breaks, and a paused machine's clock stops. The confirmation is a
//! round of probes, which neither wakes an idle group nor waits for a disk, and which every release responds to.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;

use crate::replica::bootstrap::quorum;
use crate::replica::core::Core;
use crate::replica::wire::{Reply, Request};

/// Lets concurrent reads share a round of probes.
#[derive(Default)]
pub(crate) struct ReadIndex {
    begun: AtomicU64,
    /// The number and the term of the last round that succeeded. It is locked during a round.
    confirmed: tokio::sync::Mutex<(u64, u64)>,
}

impl Core {
    /// Whether this node was still the leader of `term` at some time after the call.
    pub(crate) async fn confirm_leadership(&self, term: u64) -> bool {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("reads trust a deposed leader") {
            return true;
        }
        let before = self.read_index.begun.load(Ordering::SeqCst);
        let mut confirmed = self.read_index.confirmed.lock().await;
        if confirmed.0 > before && confirmed.1 == term {
            return true;
        }
        let round = self.read_index.begun.fetch_add(1, Ordering::SeqCst) + 1;
        let is_confirmed = self.has_quorum_in(term).await;
        if is_confirmed {
            *confirmed = (round, term);
        }
        is_confirmed
    }

    /// The voter sets of the membership, while this node leads `term`.
    fn voter_sets(&self, term: u64) -> Option<Vec<BTreeSet<u64>>> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let leads = metrics.state == ServerState::Leader && metrics.current_term == term;
        leads.then(|| metrics.membership_config.membership().get_joint_config().clone())
    }

    /// Whether a majority of each voter set has seen no later term.
    async fn has_quorum_in(&self, term: u64) -> bool {
        let (Some(sets), Ok(probe)) = (self.voter_sets(term), Request::Probe.encode()) else {
            return false;
        };
        let mut agreeing = BTreeSet::from([self.node_id]);
        let others: BTreeSet<u64> =
            sets.iter().flatten().copied().filter(|it| *it != self.node_id).collect();
        let request = |node| {
            let reply = self.peers.request(node, probe.clone(), self.timeouts.quorum_lost());
            async move { (node, reply.await.ok().and_then(|bytes| Reply::decode(bytes).ok())) }
        };
        let mut replies: FuturesUnordered<_> = others.into_iter().map(request).collect();
        while !sets.iter().all(|set| set.intersection(&agreeing).count() >= quorum(set.len())) {
            match replies.next().await {
                // A replica that has lost its data has recovered its vote once it has started.
                Some((node, Some(Reply::Probe(it))))
                    if it.started && it.vote.leader_id.term <= term =>
                {
                    agreeing.insert(node);
                }
                Some(_) => {}
                None => return false,
            }
        }
        self.voter_sets(term).is_some()
    }
}
