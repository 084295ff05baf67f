//! Probes: named points in production code that the simulator observes and aims faults at.

use serde::{Deserialize, Serialize};

use crate::node_id::NodeId;

/// A point that production code reports with `skep_env::simulation::probe` or `crash_point!`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Probe {
    /// A leader's uncommitted rounds have changed; the value is their size in bytes.
    RoundsInFlight,
    /// The store has a checkpoint, and its partition does not know yet.
    CheckpointWritten,
    /// The partition knows it, and is about to purge its log.
    CheckpointStored,
    /// A leader is asked to change its Raft group.
    Reconfiguring,
    /// Any replica has applied a membership entry, also one of the metadata group.
    MembershipApplied,
    /// A partition's leader has committed a membership entry.
    MembershipCommitted,
    /// A leader sends a piece of a snapshot; the value is 1 for the last piece.
    SnapshotSending,
    /// A follower has a whole snapshot on its disk, and has not installed it.
    SnapshotReceived,
    /// A follower has installed a snapshot.
    SnapshotInstalled,
    /// A leader has committed the cut of a backup.
    BackupCut,
    /// A leader begins a leadership transfer.
    Handover,
    /// A replica has become the leader.
    Elected,
    /// An idle leader has left its heartbeats to its node.
    Quiesced,
    /// Such a leader has work again.
    Woken,
    /// A view has caught up from another replica, or is about to replace its database with that one's.
    HistoryFetched,
    /// A view has written a chunk of another replica's rows, and more follow.
    HistoryChunk,
    /// A comparison of state digests has raised an alarm; the value is the log entry.
    Diverged,
    /// The journal has rejected an entry that is larger than half a segment.
    OversizedEntry,
    /// A broker learns that a forced reconfiguration has removed it; the value is 1 if it has had a link since its start.
    Fenced,
}

impl Probe {
    /// The probe that production code reports under this name.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "rounds.in-flight" => Self::RoundsInFlight,
            "checkpoint.written" => Self::CheckpointWritten,
            "checkpoint.stored" => Self::CheckpointStored,
            "group.reconfiguring" => Self::Reconfiguring,
            "membership.applied" => Self::MembershipApplied,
            "membership.committed" => Self::MembershipCommitted,
            "snapshot.sending" => Self::SnapshotSending,
            "snapshot.received" => Self::SnapshotReceived,
            "snapshot.installed" => Self::SnapshotInstalled,
            "backup.cut" => Self::BackupCut,
            "leader.handover" => Self::Handover,
            "leader.elected" => Self::Elected,
            "group.quiesced" => Self::Quiesced,
            "group.woken" => Self::Woken,
            "history.fetched" => Self::HistoryFetched,
            "history.delta" => Self::HistoryChunk,
            "replica.diverged" => Self::Diverged,
            "journal.oversized" => Self::OversizedEntry,
            "broker.fenced" => Self::Fenced,
            _ => return None,
        })
    }
}

/// A node has reached a probe.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hit {
    pub(crate) probe: Probe,
    pub(crate) node: NodeId,
    /// 0 for the metadata group, and where the code does not know its partition.
    pub(crate) partition: u32,
    pub(crate) value: u64,
}
