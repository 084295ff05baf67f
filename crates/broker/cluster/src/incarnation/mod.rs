//! Cluster incarnations (`docs/adr/0039-cluster-incarnations.md`).
//!
//! An incarnation begins when a cluster is created, restored, or reconfigured by force. Each data folder belongs to one,
//! and nodes connect only within the same. A new or restored folder has none until its cluster forms.
//!
//! - `local`: this node's durable state.
//! - `fencing`: what a broker does about a peer's claim.
//! - `formation`: when brokers without an incarnation begin one.

mod fencing;
mod formation;
mod local;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use skep_broker_api::{ClusterConfig, Lineage, RESTORED_CONFIG_VERSION};
use skep_env::{Random, rfc3339};
use skep_partition::Restart;
use skep_protocol::{FeatureLevel, PartitionId};

use crate::limits::{CLOCK_MS_MAX, INCARNATION_FALLBACK_JUMP_MS, KEYS_PER_MS};

pub(crate) use fencing::{FencingDecision, judge};
pub(crate) use formation::{Formation, formation};
pub use local::{
    FENCE_NAME, LocalIncarnation, StoredIncarnation, Takeover, TakeoverPlan, mark_restored,
};

/// Key floors count from the beginning of 2020, in epoch milliseconds.
const KEY_EPOCH_MS: i64 = 1_577_836_800_000;

/// The random id of a data folder. An emptied or restored folder gets a new one.
pub type FolderId = u64;

/// The id of every folder that an earlier release has created.
const LEGACY_FOLDER: FolderId = 0;

/// The backup that a data folder was restored from.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupRef {
    /// Its id.
    pub id: u64,
    /// Distinguishes backups with the same id in different stores, and the restore points of one backup.
    pub fingerprint: u64,
    /// The time of its state, epoch milliseconds.
    #[serde(default)]
    pub at_ms: i64,
    /// The start of the latest incarnation that the backup store knew of.
    pub started_ms: i64,
}

impl fmt::Display for BackupRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "backup {} as of {}", self.id, rfc3339(self.at_ms))
    }
}

/// Ignores `started_ms`: brokers that are restored at different times may find different incarnations in the store.
impl PartialEq for BackupRef {
    fn eq(&self, other: &Self) -> bool {
        (self.id, self.fingerprint) == (other.id, other.fingerprint)
    }
}

/// One incarnation. The default is that of all clusters which were created below feature level 3.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Incarnation {
    /// Its id.
    pub id: u64,
    /// The lineage that it belongs to.
    pub lineage: Lineage,
    /// Forced reconfigurations since the lineage began.
    pub generation: u32,
    /// What the lineage was restored from; none if it began empty.
    pub backup: Option<BackupRef>,
    /// The data folder of each founding broker.
    pub founders: BTreeMap<u32, FolderId>,
    /// After a restore: the first folder with which each other broker has appeared.
    pub latecomers: BTreeMap<u32, FolderId>,
    /// The number of partitions over which correlation keys are hashed. After a restore it may differ from what the
    /// flags imply; 0 if it is unknown.
    pub message_partitions: u32,
    /// The configuration version that a forced reconfiguration began with.
    pub config_version: u64,
    /// The partitions of which a forced reconfiguration may have lost committed entries.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub possible_losses: Vec<PossibleLoss>,
}

/// A partition whose survivors did not intersect every quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PossibleLoss {
    /// The partition.
    pub partition: PartitionId,
    /// Its voters before the reconfiguration.
    pub voters: usize,
}

/// A random id that is not 0, and exact in every JSON parser.
pub(crate) fn new_id(random: &dyn Random) -> u64 {
    (random.next_u64() >> 11).max(1)
}

/// The start time of an incarnation whose predecessor started at `previous_ms`. An implausible clock does not tell how
/// long the predecessor ran, so the start then jumps ahead. The jump is random, so that two restores of one backup
/// differ.
fn start_after(previous_ms: i64, now_ms: i64, random: &dyn Random) -> i64 {
    if (previous_ms.max(KEY_EPOCH_MS) + 1..CLOCK_MS_MAX).contains(&now_ms) {
        return now_ms;
    }
    let jump = INCARNATION_FALLBACK_JUMP_MS + random.below(INCARNATION_FALLBACK_JUMP_MS);
    previous_ms.max(KEY_EPOCH_MS).saturating_add_unsigned(jump)
}

fn key_floor_at(epoch_ms: i64) -> u64 {
    let elapsed_ms = u64::try_from(epoch_ms.saturating_sub(KEY_EPOCH_MS));
    // Whatever the clock says, a sixteenth of the counter's range stays free.
    let highest = skep_protocol::key::counter_of(u64::MAX) / 16 * 15;
    elapsed_ms.unwrap_or(0).saturating_mul(KEYS_PER_MS).min(highest)
}

/// Where keys and export positions continue after a restart at this time; `None` if the clock is implausible.
pub fn restart_at(now_ms: i64) -> Option<Restart> {
    (now_ms < CLOCK_MS_MAX).then(|| Restart { at_ms: now_ms, key_floor: key_floor_at(now_ms) })
}

impl Incarnation {
    /// Founds the first incarnation of a new lineage, on the broker with this claim.
    pub fn found(
        claim: &Claim,
        founders: BTreeMap<u32, FolderId>,
        level: FeatureLevel,
        now_ms: i64,
        random: &dyn Random,
    ) -> Self {
        let (backup, started_ms) = match &claim.status {
            ClaimStatus::Restored(it) => {
                (Some(it.clone()), start_after(it.started_ms, now_ms, random))
            }
            // Earlier releases may join such a cluster, and they only know the default incarnation.
            _ if level < FeatureLevel::V3 => return Self { founders, ..Self::default() },
            _ => (None, if now_ms < CLOCK_MS_MAX { now_ms } else { KEY_EPOCH_MS }),
        };
        let id = new_id(random);
        Self { id, lineage: Lineage { id, started_ms }, backup, founders, ..Self::default() }
    }

    /// The successor of this incarnation after a forced reconfiguration to these survivors.
    pub fn forced(
        &self,
        survivors: BTreeMap<u32, FolderId>,
        config_version: u64,
        now_ms: i64,
        random: &dyn Random,
    ) -> Self {
        let started_ms = start_after(self.lineage.started_ms, now_ms, random);
        Self {
            id: new_id(random),
            lineage: Lineage { started_ms, ..self.lineage },
            generation: self.generation + 1,
            founders: survivors,
            latecomers: BTreeMap::new(),
            config_version,
            possible_losses: Vec::new(),
            ..self.clone()
        }
    }

    /// Whether an earlier incarnation may have issued keys and export positions that this one's state does not know.
    pub fn follows_loss(&self) -> bool {
        self.backup.is_some() || self.generation > 0
    }

    /// The counter above which every partition issues its keys.
    pub fn key_floor(&self) -> u64 {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("restore reuses keys") {
            return 0;
        }
        if !self.follows_loss() {
            return 0;
        }
        key_floor_at(self.lineage.started_ms)
    }

    /// Whether a broker still has the folder with which it entered this incarnation.
    pub(crate) fn has_original_folder(&self, node: u32, folder: FolderId) -> bool {
        let original = self.founders.get(&node).or_else(|| self.latecomers.get(&node));
        original.map_or(self.id == 0 && folder == LEGACY_FOLDER, |it| *it == folder)
    }

    /// Whether brokers that were restored from this backup may still enter.
    fn admits(&self, backup: &BackupRef) -> bool {
        self.generation == 0 && self.backup.as_ref() == Some(backup)
    }

    /// This incarnation with the first folders of the brokers that a claim reveals. `None` if it was not restored, or
    /// knows them all.
    pub(crate) fn with_latecomer(&self, node: u32, claim: &Claim) -> Option<Self> {
        let backup = self.backup.as_ref().filter(|it| self.admits(it))?;
        let mut next = self.clone();
        let mut note = |node: u32, folder: FolderId| {
            if !self.founders.contains_key(&node) {
                next.latecomers.entry(node).or_insert(folder);
            }
        };
        match &claim.status {
            ClaimStatus::Restored(theirs) if theirs == backup => note(node, claim.folder),
            ClaimStatus::Member(theirs) if theirs.id == self.id => {
                theirs.latecomers.iter().for_each(|(node, folder)| note(*node, *folder));
                // A broker that has entered empty has no original folder.
                note(node, LEGACY_FOLDER);
            }
            _ => {}
        }
        (next != *self).then_some(next)
    }

    /// As `GET /actuator/cluster` shows it.
    pub fn view(&self) -> serde_json::Value {
        serde_json::json!({
            "id": self.id,
            "lineage": self.lineage.id,
            "startedAt": (self.id != 0).then(|| rfc3339(self.lineage.started_ms)),
            "restoredFromBackup": self.backup.as_ref().map(|backup| backup.id),
            "forcedReconfigurations": self.generation,
        })
    }

    /// Orders the incarnations of one lineage, and those that were founded concurrently.
    pub(crate) fn rank(&self) -> (u32, i64, u64) {
        (self.generation, self.lineage.started_ms, self.id)
    }
}

impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (id, at) = (self.id, rfc3339(self.lineage.started_ms));
        match &self.backup {
            _ if id == 0 => write!(f, "the cluster's first incarnation"),
            _ if self.generation > 0 => {
                write!(f, "incarnation {id} (reconfigured by force at {at})")
            }
            Some(backup) => {
                write!(f, "incarnation {id} (restored from backup {} at {at})", backup.id)
            }
            None => write!(f, "incarnation {id} (created empty at {at})"),
        }
    }
}

/// A node's membership of an incarnation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ClaimStatus {
    /// It has no data and no incarnation yet.
    Empty,
    /// It was restored, and has no incarnation yet.
    Restored(BackupRef),
    /// It belongs to this one.
    Member(Incarnation),
}

/// The data folder and the incarnation that a node announces in its handshake.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The id of its data folder.
    pub folder: FolderId,
    /// Its incarnation, if it has one.
    pub status: ClaimStatus,
}

impl Claim {
    /// The implied claim of a node or a folder of an earlier release.
    pub(crate) fn legacy() -> Self {
        Self { folder: LEGACY_FOLDER, status: ClaimStatus::Member(Incarnation::default()) }
    }

    /// The incarnation that it belongs to.
    pub fn incarnation(&self) -> Option<&Incarnation> {
        match &self.status {
            ClaimStatus::Member(incarnation) => Some(incarnation),
            ClaimStatus::Empty | ClaimStatus::Restored(_) => None,
        }
    }

    /// The backup that its data descends from.
    pub(crate) fn backup(&self) -> Option<&BackupRef> {
        match &self.status {
            ClaimStatus::Empty => None,
            ClaimStatus::Restored(backup) => Some(backup),
            ClaimStatus::Member(incarnation) => incarnation.backup.as_ref(),
        }
    }

    /// Whether this broker's configuration is still the one that an offline restore has written.
    pub fn is_as_restored(&self, config: &ClusterConfig) -> bool {
        self.backup().is_some()
            && config.version == RESTORED_CONFIG_VERSION
            && config.recovery.is_unused()
    }

    /// The id of its incarnation.
    pub fn id(&self) -> Option<u64> {
        self.incarnation().map(|it| it.id)
    }

    /// Whether the broker still has the folder with which it entered its incarnation.
    pub fn is_original(&self, node: u32) -> bool {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("empty replicas found their partition again") {
            return true;
        }
        self.incarnation().is_some_and(|it| it.has_original_folder(node, self.folder))
    }

    /// Whether two nodes have or may get the same incarnation, so that their configurations are comparable.
    pub(crate) fn is_comparable(&self, other: &Self) -> bool {
        match (&self.status, &other.status) {
            (ClaimStatus::Member(mine), ClaimStatus::Member(theirs)) => mine.id == theirs.id,
            (ClaimStatus::Restored(mine), ClaimStatus::Restored(theirs)) => mine == theirs,
            (ClaimStatus::Empty, _) | (_, ClaimStatus::Empty) => true,
            _ => false,
        }
    }
}
