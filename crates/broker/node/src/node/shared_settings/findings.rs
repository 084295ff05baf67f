//! How a node differs from the cluster, as of its last comparison.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;
use skep_backup::StoreMismatches;
use skep_broker_api::SharedSettings;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::OwnSettings;
use crate::limits::RIVAL_WRITER_DELAY;
use crate::node::NodeState;

const NO_DOCUMENT_STORE: &str = "this node has no document store, but the cluster has one; set --documents-url or \
                                 --documents-dir as on the other nodes";

const SPLIT_DOCUMENTS: &str = "the nodes use different copies of the document store, so no backup is taken or deleted. \
                               Copy all files of each to the one that stays, and restart the other nodes with it. If \
                               those nodes are gone, restart any node";

/// Why a store is not the one with some id. It is void once the cluster has another.
pub(super) struct Mismatch {
    pub(super) id: Option<String>,
    pub(super) reason: String,
}

/// The results of the comparisons.
#[derive(Default)]
pub(in crate::node) struct Findings(Mutex<State>);

#[derive(Default)]
struct State {
    /// Dropped to stop the comparisons.
    alive: Option<oneshot::Sender<()>>,
    exporters: BTreeSet<String>,
    lacks_document_store: bool,
    backs_up_documents: bool,
    documents: Option<Mismatch>,
    backups: Option<Mismatch>,
    backup_store_ids: Option<Vec<String>>,
    /// That another copy of the cluster writes to the backup store, and since when.
    rival: Option<(String, Instant)>,
    /// The errors of the stores.
    failures: Vec<String>,
}

fn reason_for(mismatch: Option<&Mismatch>, id: Option<&String>) -> Option<String> {
    mismatch.filter(|it| it.id.as_ref() == id).map(|it| it.reason.clone())
}

impl Findings {
    pub(super) fn begin(&self, own: &OwnSettings, alive: oneshot::Sender<()>) {
        *self.0.lock() = State {
            alive: Some(alive),
            exporters: own.exporters.clone(),
            lacks_document_store: own.documents.is_none(),
            backs_up_documents: own.backs_up_documents,
            ..State::default()
        };
    }

    pub(in crate::node) fn stop(&self) {
        self.0.lock().alive.take();
    }

    pub(super) fn set_document_mismatch(&self, mismatch: Option<Mismatch>) {
        self.0.lock().documents = mismatch;
    }

    pub(super) fn set_backup_store(&self, ids: Option<Vec<String>>, mismatch: Option<Mismatch>) {
        let mut state = self.0.lock();
        (state.backup_store_ids, state.backups) = (ids, mismatch);
    }

    pub(super) fn set_rival(&self, reason: Option<String>) {
        let mut state = self.0.lock();
        let since = state.rival.as_ref().map_or_else(Instant::now, |it| it.1);
        state.rival = reason.map(|it| (it, since));
    }

    /// Returns whether there are any.
    pub(super) fn set_failures(&self, failures: Vec<String>) -> bool {
        let mut state = self.0.lock();
        state.failures = failures;
        !state.failures.is_empty()
    }

    /// The ids that this broker's backup store has; none without a store. `None` if it agrees to no other store.
    pub(in crate::node) fn backup_store_ids(&self) -> Option<Vec<String>> {
        self.0.lock().backup_store_ids.clone()
    }

    pub(in crate::node) fn store_mismatches(&self, cluster: &SharedSettings) -> StoreMismatches {
        let state = self.0.lock();
        let lacks_store = state.lacks_document_store && cluster.document_store.is_some();
        let documents = reason_for(state.documents.as_ref(), cluster.document_store.as_ref())
            .or_else(|| lacks_store.then(|| NO_DOCUMENT_STORE.to_owned()))
            .or_else(|| cluster.has_split_documents.then(|| SPLIT_DOCUMENTS.to_owned()));
        StoreMismatches {
            backups: reason_for(state.backups.as_ref(), cluster.backup_store.as_ref()),
            documents: documents.filter(|_| state.backs_up_documents),
        }
    }
}

impl NodeState {
    /// Why this node serves no documents, and why the backups in its store are not this cluster's.
    pub(in crate::node) fn store_outages(&self) -> Vec<String> {
        let Some(config) = self.known().current() else { return Vec::new() };
        let state = self.settings.0.lock();
        // In a cluster the newest token may still be on its way.
        let delay = if self.cluster.is_some() { RIVAL_WRITER_DELAY } else { Duration::ZERO };
        let rival = state.rival.clone().filter(|(_, since)| since.elapsed() >= delay);
        let documents =
            reason_for(state.documents.as_ref(), config.settings.document_store.as_ref());
        documents.into_iter().chain(rival.map(|it| it.0)).collect()
    }

    /// The other differences, and the errors of the stores.
    pub(in crate::node) fn settings_warnings(&self) -> Vec<String> {
        let Some(config) = self.known().current() else { return Vec::new() };
        let StoreMismatches { backups, documents } =
            self.settings.store_mismatches(&config.settings);
        let state = self.settings.0.lock();
        let absent = config.settings.exporters.difference(&state.exporters);
        let absent = absent.filter(|_| self.layout.node_id.is_some()).map(|name| {
            format!(
                "the exporter {name} is missing from this broker's settings, so its log is retained and fills the disk; \
                 add it and restart, or give up its records with `skep exporters disable {name}`"
            )
        });
        let split = config.settings.has_split_documents.then(|| SPLIT_DOCUMENTS.to_owned());
        let documents = documents.filter(|_| state.lacks_document_store).or(split);
        absent.chain(backups).chain(documents).chain(state.failures.iter().cloned()).collect()
    }
}
