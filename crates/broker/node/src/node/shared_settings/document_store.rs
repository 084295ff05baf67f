//! Compares a node's document store with the cluster's, which is recorded while it has documents.

use std::io;

use skep_broker_api::{ClusterConfig, SettingsChange};
use skep_documents::Documents;
use tokio::time::Instant;

use super::{Mismatch, Watcher};
use crate::limits::{DOCUMENT_STORE_RELEASE_PAUSE, STORE_RETRY_PAUSE};

/// How far this process has come with showing the other nodes which copy of the store it uses.
#[derive(Clone, Default)]
pub(super) enum Probe {
    #[default]
    None,
    /// The store has it, and the cluster configuration not yet.
    Added(String),
    /// It was recorded. This is the newest probe that the store was found to have.
    Found(String),
}

impl Watcher {
    pub(super) async fn compare_documents(&self, config: &ClusterConfig) -> io::Result<()> {
        let Some(documents) = self.own.documents.as_ref().filter(|_| self.may_record()) else {
            return Ok(());
        };
        let Some(id) = config.settings.document_store.clone() else {
            self.probe.take();
            if let Some(id) = documents.identify()? {
                self.record(config, SettingsChange::DocumentStore(id)).await;
            }
            return Ok(());
        };
        let mismatch =
            documents.mismatch(&id)?.map(|reason| Mismatch { id: Some(id.clone()), reason });
        let has_marker = mismatch.is_none();
        self.findings.set_document_mismatch(mismatch);
        if has_marker && self.node.upgrade().is_some_and(|it| it.cluster.is_some()) {
            let next = self.compare_probe(documents, config).await?;
            self.probe.replace(next);
        }
        if has_marker && self.next_listing.get() <= Some(Instant::now()) {
            // The node that takes a concurrent upload records the store again.
            let is_released = documents.has_become_empty()?
                && self.record(config, SettingsChange::EmptyDocumentStore(id)).await.is_some();
            let pause = if is_released { DOCUMENT_STORE_RELEASE_PAUSE } else { STORE_RETRY_PAUSE };
            self.next_listing.set(Some(Instant::now() + pause));
        }
        Ok(())
    }

    /// Records a probe of this process, and then reports each later one that its store lacks.
    async fn compare_probe(
        &self,
        documents: &Documents,
        config: &ClusterConfig,
    ) -> io::Result<Probe> {
        let (newest, probe) =
            (config.settings.document_probe.as_ref(), self.probe.borrow().clone());
        let own = match probe {
            Probe::Found(found) => {
                let Some(name) = newest.filter(|it| **it != found).cloned() else {
                    return Ok(Probe::Found(found));
                };
                if documents.has_probe(&name)? {
                    return Ok(Probe::Found(name));
                }
                self.record(config, SettingsChange::MissingDocumentProbe(name)).await;
                return Ok(Probe::Found(found));
            }
            Probe::Added(name) if documents.has_probe(&name)? => name,
            Probe::Added(_) | Probe::None => documents.add_probe()?,
        };
        let is_recorded = newest == Some(&own)
            || self.record(config, SettingsChange::DocumentProbe(own.clone())).await.is_some();
        Ok(if is_recorded { Probe::Found(own) } else { Probe::Added(own) })
    }
}
