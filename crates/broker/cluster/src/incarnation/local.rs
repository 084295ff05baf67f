//! This node's incarnation: `incarnation.json` in a broker's data folder, or the memory of a gateway.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use skep_broker_api::{ClusterConfig, Identity, read_json};
use skep_env::{BlockingMutex, Disk, Random, blocking, read_file, replace_file, watch};
use skep_protocol::{EntryId, PartitionId};

use crate::incarnation::{BackupRef, Claim, ClaimStatus, Incarnation, LEGACY_FOLDER, new_id};

const FILE_NAME: &str = "incarnation.json";

/// The marker file of a broker that a forced reconfiguration has removed. It holds the reason.
pub const FENCE_NAME: &str = "fenced.txt";

/// How one partition continues after a forced reconfiguration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Takeover {
    /// The broker whose log is kept.
    pub source: u32,
    /// The new term, above those of all survivors.
    pub term: u64,
    /// The voters from then on.
    pub voters: BTreeSet<u32>,
    /// The last entry of that log to keep. Later ones were never acknowledged, and are truncated.
    pub keep: Option<EntryId>,
    /// Position of the last record that is kept.
    pub position: u64,
    /// Lost replicas may have committed other entries in place of the last ones that are kept.
    #[serde(default)]
    pub may_be_superseded: bool,
}

/// The takeover of each partition.
pub type TakeoverPlan = BTreeMap<PartitionId, Takeover>;

/// The content of the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StoredIncarnation {
    /// What this node announces in its handshake.
    pub claim: Claim,
    /// Only on the broker that began a forced reconfiguration: the new configuration, stored atomically with the
    /// incarnation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config: Option<ClusterConfig>,
    /// Set on the survivors of a forced reconfiguration, once they have compared their logs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<TakeoverPlan>,
    /// The slots of the replicas that the plan applies to; a later replica of the same partition has another.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub slots: BTreeSet<u32>,
}

impl StoredIncarnation {
    /// A state with this claim and no forced reconfiguration.
    pub fn of(claim: Claim) -> Self {
        Self { claim, config: None, plan: None, slots: BTreeSet::new() }
    }

    /// Whether this broker survives a forced reconfiguration whose plan it does not have yet.
    pub fn awaits_plan(&self, node: u32) -> bool {
        let is_survivor = |it: &Incarnation| {
            it.generation > 0 && it.founders.get(&node) == Some(&self.claim.folder)
        };
        self.plan.is_none() && self.claim.incarnation().is_some_and(is_survivor)
    }

    /// Whether this broker's replicas may run.
    pub fn is_active(&self, node: u32) -> bool {
        self.claim.incarnation().is_some() && !self.awaits_plan(node)
    }

    fn write(&self, disk: &dyn Disk, folder: &Path) -> io::Result<()> {
        replace_file(disk, folder, FILE_NAME, &serde_json::to_vec(self)?)
    }
}

/// Marks a data folder as restored from this backup.
pub fn mark_restored(
    disk: &dyn Disk,
    folder: &Path,
    backup: BackupRef,
    random: &dyn Random,
) -> io::Result<()> {
    StoredIncarnation::of(Claim { folder: new_id(random), status: ClaimStatus::Restored(backup) })
        .write(disk, folder)
}

/// Owns this node's claim, and publishes it once it is durable.
pub struct LocalIncarnation {
    /// `None` on a gateway.
    folder: Option<(Arc<dyn Disk>, PathBuf)>,
    stored: watch::Sender<Arc<StoredIncarnation>>,
    changing: BlockingMutex<()>,
}

impl LocalIncarnation {
    fn new(folder: Option<(Arc<dyn Disk>, PathBuf)>, stored: StoredIncarnation) -> Arc<Self> {
        let stored = watch::Sender::new(Arc::new(stored));
        Arc::new(Self { folder, stored, changing: BlockingMutex::default() })
    }

    /// An incarnation that is kept only in memory, for a gateway.
    pub fn of_gateway() -> Arc<Self> {
        Self::new(
            None,
            StoredIncarnation::of(Claim { folder: LEGACY_FOLDER, status: ClaimStatus::Empty }),
        )
    }

    /// Reads a broker's folder, before anything else marks it as used.
    ///
    /// # Errors
    /// When the broker is fenced, or the file cannot be read or written.
    pub fn open(
        disk: &Arc<dyn Disk>,
        folder: &Path,
        has_partitions: bool,
        random: &dyn Random,
    ) -> io::Result<Arc<Self>> {
        if let Some(reason) = read_file(&**disk, &folder.join(FENCE_NAME))? {
            return Err(io::Error::other(format!(
                "{}. Only if the survivors are lost in turn, delete {} to run this broker's data again",
                String::from_utf8_lossy(&reason).trim(),
                folder.join(FENCE_NAME).display()
            )));
        }
        let path = folder.join(FILE_NAME);
        let failed = |error: io::Error| {
            io::Error::other(format!("cannot use {}: {error}; check the disk", path.display()))
        };
        let stored = match read_json::<StoredIncarnation>(&**disk, &path).map_err(failed)? {
            // An earlier release has filled the folder meanwhile.
            Some(it) if it.claim.status == ClaimStatus::Empty && has_partitions => {
                StoredIncarnation::of(Claim::legacy())
            }
            Some(stored) => stored,
            None if has_partitions || !matches!(Identity::of(&**disk, folder), Ok(None)) => {
                StoredIncarnation::of(Claim::legacy())
            }
            None => {
                let stored = StoredIncarnation::of(Claim {
                    folder: new_id(random),
                    status: ClaimStatus::Empty,
                });
                stored.write(&**disk, folder).map_err(failed)?;
                stored
            }
        };
        Ok(Self::new(Some((disk.clone(), folder.to_owned())), stored))
    }

    /// The last durable state.
    pub fn stored(&self) -> Arc<StoredIncarnation> {
        self.stored.borrow().clone()
    }

    /// The incarnation that this node belongs to, once it has one.
    pub fn current(&self) -> Option<Incarnation> {
        self.stored.borrow().claim.incarnation().cloned()
    }

    /// The id of the current incarnation.
    pub fn id(&self) -> Option<u64> {
        self.stored.borrow().claim.id()
    }

    /// Watches the durable state.
    pub fn subscribe(&self) -> watch::Receiver<Arc<StoredIncarnation>> {
        self.stored.subscribe()
    }

    /// Durably replaces the state if it is still `before` (compare-and-swap). Returns whether it was.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn replace(
        &self,
        before: &Arc<StoredIncarnation>,
        next: StoredIncarnation,
    ) -> io::Result<bool> {
        let _changing = self.changing.lock();
        if !Arc::ptr_eq(before, &self.stored()) {
            return Ok(false);
        }
        if let Some((disk, folder)) = &self.folder {
            blocking(|| next.write(&**disk, folder))?;
        }
        self.stored.send_replace(Arc::new(next));
        Ok(true)
    }

    /// Joins another incarnation, through [`LocalIncarnation::replace`].
    pub fn enter(
        &self,
        before: &Arc<StoredIncarnation>,
        incarnation: Incarnation,
    ) -> io::Result<bool> {
        let claim = Claim { folder: before.claim.folder, status: ClaimStatus::Member(incarnation) };
        self.replace(before, StoredIncarnation::of(claim))
    }

    /// Makes every later start fail with this reason.
    pub(crate) fn fence(&self, reason: &str) -> io::Result<()> {
        let Some((disk, folder)) = &self.folder else { return Ok(()) };
        blocking(|| replace_file(&**disk, folder, FENCE_NAME, format!("{reason}\n").as_bytes()))
    }
}
