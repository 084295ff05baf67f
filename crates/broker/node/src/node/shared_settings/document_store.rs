//! Compares a node's document store with the cluster's, which is recorded while it has documents.

use std::io;

use skep_broker_api::{ClusterConfig, SettingsChange};
use tokio::time::Instant;

use super::{Mismatch, Watcher};
use crate::limits::{DOCUMENT_STORE_RELEASE_PAUSE, STORE_RETRY_PAUSE};

impl Watcher {
    pub(super) async fn compare_documents(&self, config: &ClusterConfig) -> io::Result<()> {
        let Some(documents) = self.own.documents.as_ref().filter(|_| self.may_record()) else {
            return Ok(());
        };
        let Some(id) = config.settings.document_store.clone() else {
            if let Some(id) = documents.identify()? {
                self.record(config, SettingsChange::DocumentStore(id)).await;
            }
            return Ok(());
        };
        let mismatch =
            documents.mismatch(&id)?.map(|reason| Mismatch { id: Some(id.clone()), reason });
        let is_due = mismatch.is_none() && self.next_listing.get() <= Some(Instant::now());
        self.findings.set_document_mismatch(mismatch);
        if is_due {
            // The node that takes a concurrent upload records the store again.
            let is_released = documents.has_become_empty()?
                && self.record(config, SettingsChange::EmptyDocumentStore(id)).await.is_some();
            let pause = if is_released { DOCUMENT_STORE_RELEASE_PAUSE } else { STORE_RETRY_PAUSE };
            self.next_listing.set(Some(Instant::now() + pause));
        }
        Ok(())
    }
}
