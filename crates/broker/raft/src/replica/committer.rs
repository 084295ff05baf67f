//! Turns committed entries into events for the partition.

use std::sync::Arc;

use bytes::Bytes;
use openraft::EntryPayload;
use parking_lot::Mutex;

use crate::events::{EventQueue, ReplicationEvent};
use crate::replica::applied::Applied;
use crate::replica::hard_state::HardStateStore;
use crate::replica::proposals::Refusals;
use crate::replica::types;
use crate::replica::types::{Entry, StoredMembership};

/// Advances the applied index of one replica. It takes the entries in log order, from any thread.
pub(crate) struct Committer {
    pub(crate) node_id: u64,
    pub(crate) events: Arc<EventQueue>,
    pub(crate) hard: HardStateStore,
    pub(crate) refusals: Arc<Refusals>,
    pub(crate) applied: Arc<Mutex<Applied>>,
}

impl Committer {
    /// Delivers a committed entry to the partition; returns whether the partition must replay it.
    pub(crate) fn commit(&self, entry: Entry) -> bool {
        let _guard = self.events.fail_on_panic();
        let id = types::entry_id(&entry.log_id);
        let mut applied = self.applied.lock();
        let last = applied.last.as_ref().map(types::entry_id);
        assert_eq!(
            id.index,
            last.map_or(0, |it| it.index + 1),
            "entries are applied without a gap"
        );
        assert!(last < Some(id), "the term of {id:?} is lower than that of {last:?}");
        let (mut batch, mut own) = (Bytes::new(), false);
        let mut leads = false;
        match entry.payload {
            EntryPayload::Blank => {
                // The no-op that starts a term: all entries of earlier terms have been delivered.
                leads = self.hard.own_term(self.node_id) == Some(id.term);
                applied.take_other(id);
            }
            EntryPayload::Membership(membership) => {
                let voters = membership.get_joint_config();
                assert!(
                    !voters.is_empty() && voters.iter().all(|set| !set.is_empty()),
                    "the membership at {id:?} has no quorum: {voters:?}"
                );
                let stored = StoredMembership::new(Some(entry.log_id), membership);
                applied.take_membership(stored);
                skep_env::simulation::probe("membership.applied", 0, id.index);
                applied.take_other(id);
            }
            EntryPayload::Normal(value) => {
                let proposed_here = applied.leading_term == Some(id.term);
                if applied.take_batch(id, &value) {
                    (batch, own) = (value.bytes, proposed_here);
                } else if proposed_here {
                    self.refusals.add(id.term);
                }
            }
        }
        applied.advance(entry.log_id);
        if leads {
            applied.leading_term = Some(id.term);
        }
        drop(applied);
        let replayed = !own && !batch.is_empty();
        self.events.push(ReplicationEvent::Committed { entry: id, batch, own });
        if leads {
            self.events.push(ReplicationEvent::Leading { term: id.term });
        }
        replayed
    }
}
