//! Queries to the replica that history is fetched from.

use std::sync::Arc;
use std::time::Duration;

use skep_env::knob;
use skep_protocol::PartitionId;
use tokio::time::{Instant, sleep};

use crate::error::ViewError;
use crate::limits::{COPY_PATIENCE, COPY_PAUSE, COPY_RESPONSE_TIMEOUT, REPAIR_QUERY_TIMEOUT};
use crate::request::{ProblemKind, ViewQuery, ViewRequest, ViewResponse};
use crate::view::peers::PeerViews;

/// Why the fetch from one replica failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FetchError {
    #[error("{0}")]
    Failed(String),
    #[error("it lacks history that this replica has")]
    Lacking,
    #[error("the local disk has no room for its snapshot together with the history that it lacks")]
    NoRoom,
    #[error("it is not reachable, or not ready")]
    Unavailable,
    /// The local database cannot be written. No other replica can help.
    #[error(transparent)]
    Local(ViewError),
}

impl From<ViewError> for FetchError {
    fn from(error: ViewError) -> Self {
        Self::Failed(format!("its snapshot cannot be used here: {error}"))
    }
}

impl FetchError {
    /// The error for a response without a chunk.
    pub(super) fn of(response: ViewResponse) -> Self {
        Self::Failed(
            response.problem.map_or_else(|| "its response is empty".to_owned(), |it| it.reason),
        )
    }
}

/// The view of a partition on another node.
pub(crate) struct Peer {
    pub(crate) peers: Arc<dyn PeerViews>,
    pub(crate) node: u32,
    pub(crate) partition: PartitionId,
    /// Its snapshot has to reach this position.
    pub(crate) position: u64,
}

impl Peer {
    pub(super) async fn query(&self, query: ViewQuery) -> Result<ViewResponse, FetchError> {
        self.query_within(query, COPY_RESPONSE_TIMEOUT).await
    }

    /// Its inventory, with a short timeout because other replicas may be ready.
    pub(super) async fn inventory(&self) -> Option<ViewResponse> {
        self.query_within(ViewQuery::Inventory(()), REPAIR_QUERY_TIMEOUT).await.ok()
    }

    async fn query_within(
        &self,
        query: ViewQuery,
        timeout: Duration,
    ) -> Result<ViewResponse, FetchError> {
        let request = ViewRequest { position: self.position, question: Some(query) };
        let response = self.peers.ask(self.node, self.partition, request, timeout).await;
        let is_ready = |it: &ViewResponse| {
            it.problem.as_ref().is_none_or(|it| it.kind() != ProblemKind::Unavailable)
        };
        response.filter(is_ready).ok_or(FetchError::Unavailable)
    }

    /// Waits a while for it to reach the position, and returns its inventory.
    pub(crate) async fn until_ready(&self) -> Result<ViewResponse, FetchError> {
        if skep_env::simulation::fails("view.repair") {
            return Err(FetchError::Unavailable);
        }
        let begun = Instant::now();
        loop {
            let response = self.query(ViewQuery::Inventory(())).await?;
            if response.position >= self.position || begun.elapsed() >= knob!(COPY_PATIENCE) {
                return Ok(response);
            }
            sleep(knob!(COPY_PAUSE)).await;
        }
    }
}
