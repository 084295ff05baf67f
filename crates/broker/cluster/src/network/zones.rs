//! The zones that brokers name in their handshakes.

use skep_broker_api::Zone;

use crate::metadata::Zones;
use crate::network::frame::Hello;
use crate::network::node::Cluster;

impl Cluster {
    /// Records the zone of a broker that has connected. It wakes watchers even if nothing is new.
    pub(super) fn learn_zone(&self, hello: &Hello) {
        let Some(node) = hello.name.broker() else { return };
        self.zones.send_modify(|zones| {
            if let Some(Some(before)) = zones.0.insert(node, hello.zone.clone())
                && hello.zone.as_ref() != Some(&before)
            {
                let now = hello.zone.as_ref().map(Zone::as_str);
                tracing::warn!(node, %before, now, "a broker has changed its zone; its replicas stay until the next cluster change");
            }
        });
    }

    /// The zones of members and of connected brokers. Any other broker id may be reused in another zone.
    pub fn known_zones(&self) -> Zones {
        let (config, mut zones) = (self.config(), self.zones.borrow().clone());
        zones.0.retain(|node, _| {
            self.parts.name.broker() == Some(*node)
                || config.as_ref().is_some_and(|config| config.brokers.contains_key(node))
                || self.is_linked(*node)
        });
        zones
    }
}
