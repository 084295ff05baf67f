//! Adopts the configurations that peers send. A broker stores each one first, so it does that in a task of its own: the
//! link's Raft messages must not wait for the disk.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_broker_api::ClusterConfig;
use tokio::sync::Notify;

use crate::network::link::Link;
use crate::network::node::Cluster;

struct Received {
    link: Arc<Link>,
    version: u64,
    document: Bytes,
}

/// The newest configuration that waits to be stored. Its sender repeats one that is dropped here.
#[derive(Default)]
pub(super) struct PendingConfig {
    newest: Mutex<Option<Received>>,
    arrived: Notify,
}

/// Runs for as long as the node does.
pub(super) async fn store_configs(cluster: Arc<Cluster>) {
    loop {
        cluster.pending_config.arrived.notified().await;
        let newest = cluster.pending_config.newest.lock().take();
        newest.inspect(|it| cluster.adopt_config(it));
    }
}

impl Cluster {
    /// Handles a configuration frame.
    pub(super) fn receive_config(&self, link: &Arc<Link>, version: u64, document: Bytes) {
        let received = Received { link: link.clone(), version, document };
        if self.parts.name.broker().is_none() {
            return self.adopt_config(&received);
        }
        let mut newest = self.pending_config.newest.lock();
        let is_superseded = |it: &Received| self.is_current(&it.link) && it.version >= version;
        if self.is_newer(link, version) && !newest.as_ref().is_some_and(is_superseded) {
            *newest = Some(received);
            self.pending_config.arrived.notify_one();
        }
    }

    fn is_newer(&self, link: &Link, version: u64) -> bool {
        self.is_current(link) && self.config().is_none_or(|known| known.version < version)
    }

    fn adopt_config(&self, Received { link, version, document }: &Received) {
        let _switching = self.unlinked.switching.lock();
        if !self.is_newer(link, *version) {
            return;
        }
        match ClusterConfig::decode(document) {
            Ok(config) if config.cluster_id == self.parts.cluster_id => {
                self.parts.known.learn(Arc::new(config));
            }
            Ok(config) => {
                tracing::warn!(
                    cluster = config.cluster_id,
                    "ignored the configuration of another cluster"
                );
            }
            Err(refusal) => {
                tracing::warn!(reason = refusal.reason, "ignored an invalid cluster configuration");
            }
        }
    }
}
