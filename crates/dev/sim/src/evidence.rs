//! What replicas commit, heard at every node of a simulated cluster.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_feed::{Feed, News, Place, Reader, Reading, RunsOn};
use skep_protocol::PartitionId;

pub use skep_check::evidence::{End, Evidence, FinalState, Recorded, Replica, Told};

/// Hears all replicas of a cluster; clones are the same.
#[derive(Clone, Default)]
pub struct Recorder(pub(crate) Arc<Mutex<Recorded>>);

impl Recorder {
    /// The ear at a node in one of its lives.
    #[must_use]
    pub fn reader(&self, node: u32, life: u32) -> Arc<dyn Reader> {
        Arc::new(Ear { recorder: self.clone(), node, life })
    }

    /// The last position that is known of a partition.
    pub(crate) fn position(&self, partition: PartitionId) -> u64 {
        self.0.lock().logs.get(&partition).map_or(0, |log| log.count())
    }
}

struct Ear {
    recorder: Recorder,
    node: u32,
    life: u32,
}

impl std::fmt::Debug for Ear {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Ear({}, {})", self.node, self.life)
    }
}

impl Reader for Ear {
    fn name(&self) -> &str {
        "recorder"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Replicas
    }

    fn read(&self, mut feed: Box<dyn Feed>) -> Reading {
        let replica = Replica { node: self.node, life: self.life, partition: feed.partition() };
        let recorder = self.recorder.clone();
        Box::pin(async move {
            // Each life tells all that it still has: it has to be what the lives before told.
            let mut place = Place::default();
            recorder.0.lock().replica_started(replica);
            while let Some(news) = feed.next(place).await {
                let mut recorded = recorder.0.lock();
                match news {
                    News::Entries(entries) => {
                        for entry in entries {
                            place = entry.end();
                            recorded.tell(
                                replica,
                                Told::Entry(id(entry.term, entry.index), entry.batch),
                            );
                            recorded.reported_position(replica, entry.index, entry.position);
                        }
                    }
                    News::Gap(end) => {
                        // Entries that were checkpointed and not read before a crash are retained.
                        let is_unread = recorded
                            .logs
                            .get(&replica.partition)
                            .is_some_and(|log| log.entries() < end.next);
                        let retained =
                            Some(feed.acknowledged()).filter(|it| is_unread && *it > place);
                        let end = retained.unwrap_or(end);
                        place = end;
                        recorded.tell(replica, Told::Replaced(id(0, end.next.saturating_sub(1))));
                        recorded.reported_position(
                            replica,
                            end.next.saturating_sub(1),
                            end.position,
                        );
                    }
                }
                drop(recorded);
                feed.acknowledge(place);
            }
        })
    }
}

fn id(term: u64, index: u64) -> skep_check::evidence::EntryId {
    skep_check::evidence::EntryId { term, index }
}
