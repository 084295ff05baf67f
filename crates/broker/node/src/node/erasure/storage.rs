//! Erases the state stores and the journal. An instance leaves both when it ends, so it is enough to take a checkpoint, to
//! compact the log up to it, and to remove what they have replaced.

use std::collections::BTreeMap;

use skep_env::blocking;
use skep_partition::{ControlMessage, is_relevant};
use skep_protocol::PartitionId;
use skep_storage::{ErasureProgress, ErasureStep};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use super::{Obstacle, Pass, stopping};
use crate::limits::ERASURE_WAIT_POLLS;
use crate::node::NodeState;
use crate::remote_views::remote_replicas;

/// Positions or log indexes, by partition.
type Marks = BTreeMap<PartitionId, u64>;

impl Pass {
    pub(super) async fn erase_storage(
        &mut self,
        positions: &[(PartitionId, u64)],
    ) -> Result<(), Obstacle> {
        self.await_absent_brokers().await?;
        let ends = self.checkpoint(positions.iter().copied().collect()).await?;
        for id in ends.keys() {
            let erased = self.erase_state(*id).await;
            self.note(format_args!("the state of partition {id}"), erased);
        }
        self.compact(ends).await?;
        if self.erase_journal(ErasureStep::Begin).await? {
            return Ok(());
        }
        // The old segments also have entries from after the checkpoints, too many to relocate.
        for _ in 0..2 {
            let replicas = self.node()?.registry.all();
            let positions = replicas.iter().map(|it| (it.id, it.status.read().last_position));
            if self.obstacles.is_empty() {
                let ends = self.checkpoint(positions.collect()).await?;
                self.compact(ends).await?;
            }
            if self.erase_journal(ErasureStep::Continue).await? {
                return Ok(());
            }
        }
        Err("the journal has old segments that a partition still needs".to_owned())
    }

    /// Gives a rebooting broker time to catch up from the log. A snapshot would cost as much as the whole state.
    async fn await_absent_brokers(&self) -> Result<(), Obstacle> {
        let is_any_absent = |node: &NodeState| {
            let Some(cluster) = &node.cluster else { return false };
            let replicas = node.registry.all();
            replicas
                .iter()
                .flat_map(|it| remote_replicas(cluster, it.id))
                .any(|it| !cluster.is_linked(it))
        };
        let began = Instant::now();
        while began.elapsed() < self.absence_wait && is_any_absent(&*self.node()?) {
            sleep(self.poll).await;
        }
        Ok(())
    }

    /// Waits for checkpoints that include these positions. Returns the indexes after them.
    async fn checkpoint(&mut self, mut positions: Marks) -> Result<Marks, Obstacle> {
        let mut ends = Marks::new();
        for _ in 0..ERASURE_WAIT_POLLS {
            let mut replies = Vec::new();
            for replica in self.node()?.registry.all() {
                let Some(position) = positions.get(&replica.id) else { continue };
                let (reply, end) = oneshot::channel();
                replica.inbox.control(ControlMessage::CheckpointEnd(*position, reply));
                replies.push(async move { Some((replica.id, end.await.ok()??)) });
            }
            let replies = replies.into_iter().map(|it| timeout(self.poll, it));
            ends.extend(futures::future::join_all(replies).await.into_iter().flatten().flatten());
            positions.retain(|id, _| !ends.contains_key(id));
            // Also after the last one: a follower that lacks the compacted log would need a snapshot.
            sleep(self.poll).await;
            if positions.is_empty() {
                break;
            }
        }
        for id in positions.keys() {
            self.obstacles.push(format!("partition {id}: it is behind, or takes no checkpoint"));
        }
        Ok(ends)
    }

    /// Waits until the logs have no data before these indexes. An exporter's last position stays, because it is an entry
    /// after that position.
    async fn compact(&mut self, mut ends: Marks) -> Result<(), Obstacle> {
        for _ in 0..ERASURE_WAIT_POLLS {
            let (registry, view) = self.node().map(|it| (it.registry.clone(), it.view.clone()))?;
            ends.retain(|id, end| {
                let Some(replica) = registry.get(*id) else { return false };
                let is_done = replica.raft().is_some_and(|it| {
                    matches!(blocking(|| it.has_batch_before(*end, is_relevant)), Ok(false))
                });
                if !is_done {
                    view.iter().for_each(|it| it.request_flush(*id));
                    replica.inbox.control(ControlMessage::Compact(*end));
                }
                !is_done
            });
            if ends.is_empty() {
                return Ok(());
            }
            sleep(self.poll).await;
        }
        for id in ends.keys() {
            self.obstacles.push(format!(
                "the log of partition {id}: an exporter, a backup or the views of a quorum have not read it"
            ));
        }
        Ok(())
    }

    async fn erase_state(&self, id: PartitionId) -> Result<(), Obstacle> {
        let mut step = ErasureStep::Begin;
        loop {
            let result = {
                let node = self.node()?;
                let (_, store) = node
                    .registry
                    .get(id)
                    .and_then(|it| it.parts())
                    .ok_or("its replica has stopped")?;
                let queued = node.replicas.lock().as_ref().map(|it| it.erase_state(store, step));
                queued.ok_or(()).map_err(stopping)?
            };
            match result.await.map_err(stopping)?.map_err(|error| error.to_string())? {
                ErasureProgress::Done => return Ok(()),
                ErasureProgress::More => step = ErasureStep::Continue,
                ErasureProgress::Blocked => {
                    return Err(
                        "a backup, a snapshot or a comparison is reading an older one".to_owned()
                    );
                }
            }
        }
    }

    /// Whether the journal is erased.
    async fn erase_journal(&self, step: ErasureStep) -> Result<bool, Obstacle> {
        let result = self.node()?.parts().map_err(stopping)?.data.journal.erase(step);
        let progress = result.await.map_err(stopping)?;
        Ok(progress.map_err(|error| format!("the journal: {error}"))? == ErasureProgress::Done)
    }
}
