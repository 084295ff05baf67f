//! The node and cluster settings that a data folder has stored, so that flags can be omitted.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use skep_env::Disk;

use crate::folder::identity::{IDENTITY_NAME, Identity};
use crate::folder::{
    CLUSTER_FOLDER, INCOMING_FOLDER, PARTITIONS_NAME, RESTORE_FOLDER, read_partitions,
    stored_config,
};

/// The node that a data folder belongs to, and the cluster as that node knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredNodeIdentity {
    /// The cluster.
    pub cluster_id: String,
    /// The node.
    pub node_id: u32,
    /// The number of partitions that requests are routed to.
    pub partitions: u32,
    /// The replication factor.
    pub replication_factor: u32,
    /// The brokers of the cluster with their addresses; empty for a standalone broker.
    pub brokers: BTreeMap<u32, String>,
    /// The cluster was changed or restored, so the flags of its first start may no longer describe it.
    pub is_reconfigured: bool,
}

impl StoredNodeIdentity {
    /// Reads it without locking the folder. `None` if the folder is new, or its node has never stored a cluster
    /// configuration or a partition count.
    ///
    /// # Errors
    /// When the disk fails, or a file is damaged.
    pub fn read(disk: &dyn Disk, folder: &Path) -> io::Result<Option<Self>> {
        // A switch to restored data may have been interrupted.
        let incoming = folder.join(RESTORE_FOLDER).join(INCOMING_FOLDER);
        let unmoved = disk.list(&incoming).unwrap_or_default();
        let home =
            |name: &str| if unmoved.iter().any(|it| it == name) { &*incoming } else { folder };
        let Some(Identity { cluster_id, node_id }) = Identity::of(disk, home(IDENTITY_NAME))?
        else {
            return Ok(None);
        };
        if let Some(config) = stored_config(disk, &home(CLUSTER_FOLDER).join(CLUSTER_FOLDER))? {
            let dialled = config.brokers.into_iter().map(|(id, broker)| (id, broker.address));
            return Ok(Some(Self {
                cluster_id,
                node_id,
                partitions: config.partition_count,
                replication_factor: config.replication_factor,
                brokers: dialled.filter(|(_, address)| !address.is_empty()).collect(),
                is_reconfigured: config.version > 1,
            }));
        }
        let partitions = read_partitions(disk, home(PARTITIONS_NAME))?;
        Ok(partitions.map(|partitions| Self {
            cluster_id,
            node_id,
            partitions,
            replication_factor: 1,
            brokers: BTreeMap::new(),
            is_reconfigured: false,
        }))
    }
}
