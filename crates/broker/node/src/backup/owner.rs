//! Which cluster a backup belongs to. Clusters may share a store, and a restored copy may have the original's cluster id.

use std::fmt;
use std::sync::{Arc, OnceLock};

use crate::incarnation::Lineage;
use crate::{FeatureLevel, Protection};

/// A cluster id and a lineage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    pub(crate) cluster_id: String,
    pub(crate) lineage: Lineage,
}

impl Owner {
    /// Whether a backup with these marks is its own. Earlier releases wrote no lineage, and a cluster id only on completion.
    pub(crate) fn owns(&self, cluster_id: Option<&str>, lineage: Option<Lineage>) -> bool {
        cluster_id.is_none_or(|it| it == self.cluster_id)
            && lineage.unwrap_or_default().id == self.lineage.id
    }
}

/// What backups need to know of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClusterFacts {
    pub(crate) owner: Owner,
    /// It was restored or reconfigured by force.
    pub(crate) follows_loss: bool,
    pub(crate) level: FeatureLevel,
    pub(crate) protection: Protection,
    pub(crate) partition_count: u32,
    pub(crate) message_partitions: u32,
    pub(crate) replication_factor: u32,
}

type Read = Box<dyn Fn() -> Option<ClusterFacts> + Send + Sync>;

/// The running node, for the parts of it that start earlier than it does. Leave it at its default.
#[derive(Clone, Default)]
pub struct ClusterSource(Arc<OnceLock<Read>>);

impl ClusterSource {
    pub(crate) fn connect(&self, read: Read) {
        self.0.get_or_init(|| read);
    }

    /// `None` until the cluster has formed.
    pub(crate) fn facts(&self) -> Option<ClusterFacts> {
        self.0.get()?()
    }
}

impl fmt::Debug for ClusterSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterSource")
    }
}
