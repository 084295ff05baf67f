//! Everything that a node stores, as a value that an operator can copy, take away and mount.

use skep_env::MemoryDisk;

use crate::life::Crash;
use crate::node::Node;
use crate::store::SimStores;
use crate::view_folder::Files;

/// The content of a data volume. The default is empty.
#[derive(Default)]
pub(crate) struct Volume {
    pub(crate) disk: MemoryDisk,
    stores: SimStores,
    view: Files,
}

impl Node {
    /// An atomic snapshot of its volume.
    pub(crate) fn snapshot(&self) -> Volume {
        Volume { disk: self.disk.copy(), stores: self.stores.fork(), view: self.view.copy() }
    }

    /// Kills it and mounts another volume. Returns the one that it had.
    pub(crate) fn replace_volume(&self, volume: Volume) -> Volume {
        self.end(Some(Crash::Kill));
        let previous = self.snapshot();
        self.disk.put_back(volume.disk);
        self.stores.put_back(&volume.stores);
        self.view.put_back(volume.view);
        previous
    }

    /// The same until [`Node::mount_own_volume`].
    pub(crate) fn mount_wrong_volume(&self, volume: Volume) {
        let own = self.replace_volume(volume);
        self.own_volume.borrow_mut().get_or_insert(own);
    }

    /// Undoes [`Node::mount_wrong_volume`].
    pub(crate) fn mount_own_volume(&self) {
        if let Some(own) = self.own_volume.take() {
            self.replace_volume(own);
        }
    }
}
