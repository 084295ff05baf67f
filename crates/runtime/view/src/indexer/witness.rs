//! The log reader of a broker without a view: keeps the log until a quorum of the other brokers' views has its history.
//!
//! Such a broker counts for the Raft quorum, so its log may be the second copy of history that only one view has.

use std::sync::Arc;
use std::time::Duration;

use skep_feed::{Feed, Reader, Reading, RunsOn};

use super::quorum::Quorum;
use crate::limits::WITNESS_PAUSE;
use crate::view::peers::PeerViews;

/// Runs in place of the view on a broker of a cluster. It reads no entry.
#[derive(Debug)]
pub struct Witness(pub Arc<dyn PeerViews>);

impl Reader for Witness {
    fn name(&self) -> &str {
        "view-witness"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Replicas
    }

    fn read(&self, mut feed: Box<dyn Feed>) -> Reading {
        let peers = self.0.clone();
        Box::pin(async move {
            let (partition, mut quorum, mut was_alone) =
                (feed.partition(), Quorum::default(), false);
            loop {
                let committed = feed.committed();
                let poll =
                    quorum.poll((peers.clone(), partition), committed, Duration::ZERO, false);
                let round = async {
                    let responses = if let Some(poll) = poll { poll.await } else { Vec::new() };
                    tokio::time::sleep(WITNESS_PAUSE).await;
                    responses
                };
                let responses = tokio::select! {
                    biased;
                    () = feed.ended() => return,
                    responses = round => responses,
                };
                for (node, response) in &responses {
                    quorum.record(*node, response, committed, feed.acknowledged());
                }
                // A starting or stopping node does not know its peers.
                let nodes = peers.nodes(partition);
                if std::mem::replace(&mut was_alone, nodes.is_empty()) || !nodes.is_empty() {
                    feed.acknowledge(quorum.held_by_others(&nodes, committed));
                    feed.retain_for_replicas(quorum.next_entries(&nodes));
                }
            }
        })
    }
}
