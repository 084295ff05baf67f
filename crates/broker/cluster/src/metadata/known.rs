//! The newest cluster configuration that a node has received from any source.

use std::sync::Arc;

use skep_broker_api::ClusterConfig;
use skep_env::{BlockingMutex, blocking, watch};

use crate::metadata::store::MetadataStore;

/// Holds the newest configuration, and notifies subscribers of newer ones. Clones share their state.
#[derive(Clone)]
pub struct KnownConfig {
    sender: watch::Sender<Option<Arc<ClusterConfig>>>,
    /// The lock serialises writers: links and the metadata group may learn the same version at once, and would share
    /// one temporary file.
    store: Arc<BlockingMutex<Option<MetadataStore>>>,
}

impl KnownConfig {
    /// Starts without a configuration. A gateway passes no store, and keeps it only in memory.
    #[must_use]
    pub fn new(store: Option<MetadataStore>) -> Self {
        Self { sender: watch::Sender::new(None), store: Arc::new(BlockingMutex::new(store)) }
    }

    /// Adopts a committed configuration if it is newer than the known one, and returns whether it was.
    pub fn learn(&self, config: Arc<ClusterConfig>) -> bool {
        let version = config.version;
        let is_newer = |known: &Option<Arc<ClusterConfig>>| {
            known.as_ref().is_none_or(|known| known.version < version)
        };
        let store = self.store.lock();
        if !is_newer(&self.sender.borrow()) {
            return false;
        }
        if let Some(store) = &*store
            && let Err(error) = blocking(|| store.remember(&config))
        {
            // Not fatal: after a restart, this node learns it from the others again.
            tracing::warn!(%error, version, "the cluster configuration could not be stored");
        }
        self.sender.send_if_modified(|known| {
            let newer = is_newer(known);
            if newer {
                *known = Some(config);
            }
            newer
        })
    }

    /// Replaces the configuration regardless of its version, when the node enters another incarnation.
    pub(crate) fn replace(&self, config: Option<ClusterConfig>) -> std::io::Result<()> {
        let store = self.store.lock();
        if let (Some(store), Some(config)) = (&*store, &config) {
            blocking(|| store.remember(config))?;
        }
        self.sender.send_replace(config.map(Arc::new));
        Ok(())
    }

    /// The newest configuration.
    #[must_use]
    pub fn current(&self) -> Option<Arc<ClusterConfig>> {
        self.sender.borrow().clone()
    }

    /// Watches the newest configuration.
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<Option<Arc<ClusterConfig>>> {
        self.sender.subscribe()
    }
}
