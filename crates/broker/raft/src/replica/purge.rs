//! Log compaction after a checkpoint.
//!
//! A group with several members retains the entries between the last two checkpoints, unless disk
//! space is low. A briefly absent follower can then catch up without a snapshot.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;

use crate::replica::core::Core;
use crate::replica::timing;

impl Core {
    /// Purges the log up to `upto`, once openraft has a snapshot at `checkpoint`: it never purges
    /// beyond its snapshot. It also postpones the purge while it replicates those entries.
    pub(crate) async fn purge(&self, checkpoint: u64, upto: u64) {
        if let Some(standalone) = &self.standalone {
            if let Err(error) = standalone.purge(upto).await {
                tracing::warn!(%error, "the log is not purged; the next checkpoint retries");
            }
            return;
        }
        let known = async {
            let mut metrics = self.raft.metrics();
            loop {
                let snapshot = metrics.borrow_and_update().snapshot;
                let is_known = snapshot.is_some_and(|snapshot| snapshot.index() >= checkpoint);
                if is_known || metrics.changed().await.is_err() {
                    return;
                }
            }
        };
        // On timeout, the next checkpoint purges instead.
        let limit = Duration::from_millis(timing::PURGE_WAIT_MS);
        if tokio::time::timeout(limit, known).await.is_ok()
            && let Err(error) = self.raft.trigger().purge_log(upto).await
        {
            tracing::debug!(%error, "the log is not purged: the replica has stopped");
        }
    }
}
