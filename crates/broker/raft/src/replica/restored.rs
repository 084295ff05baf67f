//! The Raft state of a restored replica, which starts as if it had installed a snapshot.

use std::collections::BTreeSet;
use std::io;

use bytes::Bytes;
use openraft::{EntryPayload, Membership};
use skep_protocol::EntryId;

use crate::replica::applied::CheckpointMeta;
use crate::replica::hard_state::HardState;
use crate::replica::types;
use crate::replica::types::StoredMembership;

/// The initial state that all restored replicas of a group share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoredReplica {
    /// The last entry that the restored state covers.
    pub entry: EntryId,
    /// What a checkpoint stores besides the state: [`crate::replication::Replication::checkpoint_meta`].
    pub checkpoint_meta: Vec<u8>,
    /// The hard state of the stream of the partition.
    pub hard_state: Vec<u8>,
}

/// The state of a replica that is restored at `index` with these members. Its term is 0, so every
/// new leader's entries follow it, whatever the terms in the backup were. The journal holds the
/// entries after `purged`.
///
/// # Errors
/// Never in practice: what is written is small and of fixed shape.
pub fn restored_replica(
    index: u64,
    purged: u64,
    members: &BTreeSet<u64>,
) -> io::Result<RestoredReplica> {
    let entry = EntryId { term: 0, index };
    let log_id = types::log_id(entry);
    let membership = Membership::new_with_defaults(vec![members.clone()], []);
    let membership = StoredMembership::new(Some(log_id), membership);
    Ok(RestoredReplica {
        entry,
        checkpoint_meta: serde_json::to_vec(&CheckpointMeta::new(log_id, membership))?,
        hard_state: serde_json::to_vec(&HardState::behind(types::new_log_id(0, purged)))?,
    })
}

/// The journal's bytes for an entry that the restored state contains already.
///
/// # Errors
/// Never in practice.
pub fn restored_entry(index: u64, batch: Bytes) -> io::Result<Bytes> {
    let payload = EntryPayload::Normal(types::Batch::new(0, 0, batch));
    types::encode(&types::Entry { log_id: types::new_log_id(0, index), payload })
}
