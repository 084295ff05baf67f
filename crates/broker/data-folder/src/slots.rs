//! Replica slots: a removed replica leaves no data that a later one of the same partition could take for its own.
//!
//! A journal stream cannot be reset, so each generation of a replica has its own *slot*: the id of its stream, which
//! also names its folder. The slot of the first generation is the partition id.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_broker_api::read_json;
use skep_env::{Disk, replace_file};
use skep_protocol::PartitionId;

/// The file with the current generation of each replica.
const SLOTS_NAME: &str = "replicas.json";

/// The generation is in the bits above the partition id, which is below 2^13.
const GENERATION_SHIFT: u32 = 16;

/// The partition of a slot.
pub(crate) fn partition_of(slot: u32) -> PartitionId {
    slot & ((1 << GENERATION_SHIFT) - 1)
}

/// The slots of a node's replicas.
pub(crate) struct Slots {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    generations: Mutex<BTreeMap<PartitionId, u32>>,
}

impl Slots {
    /// Loads the generations from the data folder.
    pub(crate) fn open(disk: Arc<dyn Disk>, folder: PathBuf) -> io::Result<Self> {
        let generations = read_json(&*disk, &folder.join(SLOTS_NAME))?.unwrap_or_default();
        Ok(Self { disk, folder, generations: Mutex::new(generations) })
    }

    /// The slot of a replica.
    pub(crate) fn slot(&self, partition: PartitionId) -> u32 {
        let generation = self.generations.lock().get(&partition).copied().unwrap_or(0);
        partition | generation << GENERATION_SHIFT
    }

    /// The folder of a slot's state and snapshots; `None` for a first generation, which uses the partition's default
    /// folder.
    pub(crate) fn folder(&self, slot: u32) -> Option<PathBuf> {
        let (partition, generation) = (partition_of(slot), slot >> GENERATION_SHIFT);
        (generation > 0)
            .then(|| self.folder.join(format!("partition-{partition}-life-{generation}")))
    }

    /// The slots of all earlier generations.
    pub(crate) fn retired(&self) -> Vec<u32> {
        let earlier = |(&partition, &current): (&PartitionId, &u32)| {
            (0..current).map(move |generation| partition | generation << GENERATION_SHIFT)
        };
        self.generations.lock().iter().flat_map(earlier).collect()
    }

    /// Durably starts the next generation of a replica, which has no data.
    pub(crate) fn next_generation(&self, partition: PartitionId) -> io::Result<()> {
        let mut generations = self.generations.lock();
        let mut next = generations.clone();
        *next.entry(partition).or_default() += 1;
        let bytes = serde_json::to_vec(&next)?;
        replace_file(&*self.disk, &self.folder, SLOTS_NAME, &bytes)?;
        *generations = next;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    use skep_env::MemoryDisk;

    #[test]
    fn a_new_life_has_a_new_slot_that_survives() {
        let disk = MemoryDisk::new();
        disk.create_dir(Path::new("/data")).unwrap();
        let open = |disk: &MemoryDisk| Slots::open(Arc::new(disk.clone()), "/data".into()).unwrap();
        let slots = open(&disk);
        assert_eq!(slots.slot(3), 3);
        assert_eq!(slots.folder(3), None);
        slots.next_generation(3).unwrap();
        let slots = open(&disk.crash(1));
        assert_eq!(slots.slot(3), 3 + (1 << 16));
        assert_eq!(slots.folder(slots.slot(3)), Some("/data/partition-3-life-1".into()));
        assert_eq!(slots.slot(4), 4);
    }
}
