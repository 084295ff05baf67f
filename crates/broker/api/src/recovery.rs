//! Recovery mode and the online restore: their state in the cluster configuration, their requests, and the brokers'
//! progress (ADR 59).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;

use crate::backup::BackupId;

/// Whether a cluster processes and exports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Mode {
    /// It does.
    #[default]
    Processing,
    /// It only replicates and serves reads, and accepts a restore.
    Recovering,
}

impl Mode {
    /// Its name in requests and responses.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Processing => "PROCESSING",
            Self::Recovering => "RECOVERING",
        }
    }
}

/// A cluster's mode, and the change of it or the restore that is in progress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recovery {
    /// The desired mode.
    pub mode: Mode,
    /// The change to that mode, until the brokers have confirmed it.
    pub transition: Option<RecoveryChange>,
    /// The restore in progress, or the last one if it has not completed.
    pub restore: Option<Restore>,
}

impl Recovery {
    /// Whether it has nothing that an earlier release would miss.
    #[must_use]
    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// Whether the desired mode is [`Mode::Recovering`].
    #[must_use]
    pub fn is_recovering(&self) -> bool {
        self.mode == Mode::Recovering
    }

    /// The restore that has not ended.
    #[must_use]
    pub fn running_restore(&self) -> Option<&Restore> {
        let has_ended = |it: &Restore| {
            matches!(it.phase, RestorePhase::Failed { .. } | RestorePhase::Cancelled)
        };
        self.restore.as_ref().filter(|it| !has_ended(it))
    }

    /// The restore that is about to replace the brokers' present data.
    #[must_use]
    pub fn incoming_restore(&self) -> Option<&Restore> {
        self.running_restore().filter(|it| it.phase != RestorePhase::Starting)
    }

    /// The mode change or the restore that is in progress.
    #[must_use]
    pub fn pending(&self) -> Option<RecoveryChange> {
        self.transition.or_else(|| self.running_restore().map(|it| it.change))
    }
}

/// The identity of a mode change or a restore among the cluster's changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecoveryChange {
    /// The change id.
    pub id: u64,
    /// When it began, epoch milliseconds.
    pub started_ms: i64,
}

/// An online restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Restore {
    /// Its change.
    pub change: RecoveryChange,
    /// A random id. Restored folders announce it as their backup's fingerprint, so only those of this restore form a
    /// cluster.
    pub token: u64,
    /// What is restored.
    pub source: RestoreSource,
    /// How far it has come.
    pub phase: RestorePhase,
}

/// The phases of a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RestorePhase {
    /// Each broker restores into a staging folder. The present data is unchanged.
    Staging,
    /// Every broker has verified data, and switches to it. There is no way back.
    Committed,
    /// The restored cluster is forming. Only its own configuration has this phase.
    Starting,
    /// It has ended before the commit.
    Failed {
        /// The broker and the cause.
        reason: String,
    },
    /// An operator has ended it before the commit.
    Cancelled,
}

/// The backup or restore point that a selection has resolved to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RestoreSource {
    /// The full backup, and the incremental one that builds on it, if any.
    pub backups: Vec<BackupId>,
    /// If it was selected by time: that time in epoch milliseconds, and the start of the incarnation that covers it.
    pub point: Option<(i64, u64)>,
    /// The time of its state, epoch milliseconds.
    pub at_ms: i64,
    /// Distinguishes it from what another store has under the same name.
    pub fingerprint: u64,
}

/// What a client wants to restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RestoreSelection {
    /// This backup.
    Backup(BackupId),
    /// The latest restore point between two times, in epoch milliseconds.
    Period {
        /// The earliest time.
        from_ms: Option<i64>,
        /// The latest time.
        to_ms: Option<i64>,
    },
}

/// A request for the coordinator. It returns a [`RecoveryPlan`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RecoveryCall {
    /// Enters or leaves recovery mode.
    ChangeMode {
        /// The desired mode.
        mode: Mode,
        /// Only plan it.
        dry_run: bool,
    },
    /// Starts a restore.
    Restore {
        /// What to restore.
        selection: RestoreSelection,
        /// Only plan it, which works in either mode.
        dry_run: bool,
    },
}

/// The change that a [`RecoveryCall`] has started, or would start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecoveryPlan {
    /// Its id; that of the last change if there is nothing to do.
    pub change_id: Option<u64>,
    /// The brokers that it affects, each with its partitions.
    pub brokers: BTreeMap<u32, Vec<PartitionId>>,
    /// What a restore reads.
    pub source: RestoreSource,
}

/// A broker's part in recovery mode and restores.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecoveryReport {
    /// The version of its newest cluster configuration.
    pub config_version: u64,
    /// The state in that configuration.
    pub state: Recovery,
    /// The mode that its replicas are in.
    pub mode: Mode,
    /// Whether it has a data folder and a backup store.
    pub can_restore: bool,
    /// Its progress in the last restore that it has taken part in.
    pub staging: Option<Staging>,
}

/// One broker's progress in a restore.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Staging {
    /// The restore's token.
    pub token: u64,
    /// The partitions that it has begun, with the time at which each was restored and verified, in epoch milliseconds.
    pub partitions: BTreeMap<PartitionId, Option<i64>>,
    /// The whole staging folder is durable.
    pub is_complete: bool,
    /// Why the last attempt failed.
    pub error: Option<String>,
    /// Another attempt would fail too, so there is none.
    pub has_failed: bool,
}
