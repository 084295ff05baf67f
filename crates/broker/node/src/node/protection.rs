//! Reads and raises the access control that the cluster has run with.

use skep_broker_api::{BrokerError, Protection};

use crate::node::RunningNode;

impl RunningNode {
    /// The access control that the cluster has run with, as this node knows it.
    #[must_use]
    pub fn protection(&self) -> Protection {
        self.0.protection.current()
    }

    /// Records, in the data folder and on the other nodes, that the cluster runs with this access control.
    ///
    /// # Errors
    /// When the data folder cannot be written. The node announces it all the same.
    pub fn record_protection(&self, level: Protection) -> Result<(), BrokerError> {
        let stored = self.0.protection.record(level);
        self.0.registry.notify_changed();
        stored.map_err(|error| {
            BrokerError::internal(format!(
                "cannot record in the data folder that it is protected: {error}; check the disk"
            ))
        })
    }
}
