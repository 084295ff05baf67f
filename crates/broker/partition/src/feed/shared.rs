//! The parts of a replica that its log readers, their cursors and the backfill share.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_protocol::PartitionId;
use skep_storage::StreamHandle;

use crate::feed::cursor::OlderLog;
use crate::feed::log::CommittedLog;
use crate::feed::positions::ReaderPositions;
use crate::feed::status::FeedStatus;
use crate::handle::Inbox;
use crate::state::Store;

/// Handles to one replica's log, state and reader positions.
#[derive(Clone)]
pub(super) struct Shared {
    pub(super) partition: PartitionId,
    pub(super) log: Arc<CommittedLog>,
    pub(super) positions: Arc<ReaderPositions>,
    /// See [`skep_feed::Feed::retain_for_replicas`].
    pub(super) replicas: Arc<Mutex<Vec<u64>>>,
    pub(super) journal: Arc<dyn OlderLog>,
    pub(super) stream: StreamHandle,
    pub(super) status: Arc<FeedStatus>,
    pub(super) store: Store,
    pub(super) inbox: Arc<Inbox>,
}
