//! What a data folder knows of its node, so that a start need not say it again.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use skep_env::Disk;

use crate::metadata::{Identity, learned};
use crate::node::data::{CLUSTER_FOLDER, read_partitions};

/// The node that a data folder belongs to, and the cluster as that node knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remembered {
    /// The cluster.
    pub cluster_id: String,
    /// The node.
    pub node_id: u32,
    /// Partitions that requests go to.
    pub partitions: u32,
    /// Copies of each partition.
    pub replication_factor: u32,
    /// The brokers of the cluster and where they are dialled; none of a node that is alone.
    pub brokers: BTreeMap<u32, String>,
}

impl Remembered {
    /// Reads it, also while another process uses the folder. None of a folder that is new, or whose node was
    /// never part of a cluster that works.
    ///
    /// # Errors
    /// When the disk fails, or a file is damaged: a start on this folder says so too.
    pub fn read(disk: &dyn Disk, folder: &Path) -> io::Result<Option<Self>> {
        let Some(Identity { cluster_id, node_id }) = Identity::of(disk, folder)? else {
            return Ok(None);
        };
        if let Some(config) = learned(disk, &folder.join(CLUSTER_FOLDER))? {
            let dialled = config.brokers.into_iter().map(|(id, broker)| (id, broker.address));
            return Ok(Some(Self {
                cluster_id,
                node_id,
                partitions: config.partition_count,
                replication_factor: config.replication_factor,
                brokers: dialled.filter(|(_, address)| !address.is_empty()).collect(),
            }));
        }
        let partitions = read_partitions(disk, folder)?;
        Ok(partitions.map(|partitions| Self {
            cluster_id,
            node_id,
            partitions,
            replication_factor: 1,
            brokers: BTreeMap::new(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use skep_env::MemoryDisk;

    use super::*;
    use crate::metadata::{ClusterConfig, MetadataStore};
    use crate::node::data::write_partitions;

    #[test]
    fn a_folder_knows_its_node_and_its_cluster() {
        let disk = MemoryDisk::new();
        let folder = Path::new("/data");
        disk.create_dir(folder).unwrap();
        assert_eq!(Remembered::read(&disk, folder).unwrap(), None);

        let identity = Identity { cluster_id: "bees".to_owned(), node_id: 1 };
        identity.claim(&disk, folder).unwrap();
        assert_eq!(Remembered::read(&disk, folder).unwrap(), None, "it may still wait to be added");

        write_partitions(&disk, folder, 2).unwrap();
        let alone = Remembered::read(&disk, folder).unwrap().unwrap();
        assert_eq!((alone.node_id, alone.partitions, alone.brokers.len()), (1, 2, 0));

        let brokers = BTreeMap::from([(0, "a:1".to_owned()), (1, "b:1".to_owned())]);
        let config = ClusterConfig::initial("bees", &brokers, 4, 2).unwrap();
        let disk: std::sync::Arc<dyn Disk> = std::sync::Arc::new(disk);
        let store = MetadataStore::open(disk.clone(), folder.join(CLUSTER_FOLDER), 0).unwrap();
        store.remember(&config).unwrap();
        let member = Remembered::read(&*disk, folder).unwrap().unwrap();
        assert_eq!((member.partitions, member.replication_factor), (4, 2));
        assert_eq!(member.brokers, brokers);
    }
}
