//! Compares a node's exporters and stores with those that the cluster has recorded, and records new ones (ADR 79).
//!
//! Store calls block, so it runs on a thread of its own. That holds the node only between them.

mod backup_store;
mod document_store;
mod findings;
mod writer;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use skep_broker_api::{
    BrokerError, ClusterConfig, Environment, METADATA_PARTITION, Refusal, SettingsChange,
};
use skep_documents::Documents;
use skep_env::{Random, watch};
use skep_feed::EXPORTER_PREFIX;
use skep_protocol::FeatureLevel;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

pub(super) use self::backup_store::OwnBackupStore;
pub(super) use self::findings::Findings;
use self::findings::Mismatch;
use crate::config::BrokerConfig;
use crate::limits::{SETTINGS_POLL, SETTINGS_TIMEOUT, STORE_RETRY_PAUSE};
use crate::node::NodeState;
use crate::rpc::{NodeRequest, call};

/// The settings of this node.
pub(super) struct OwnSettings {
    exporters: BTreeSet<String>,
    documents: Option<Documents>,
    /// Whether it takes backups that are meant to have the documents.
    backs_up_documents: bool,
    backups: Option<OwnBackupStore>,
}

impl OwnSettings {
    pub(super) fn of_broker(config: &BrokerConfig, backups: Option<OwnBackupStore>) -> Self {
        let exporters =
            config.readers.iter().filter_map(|it| it.name().strip_prefix(EXPORTER_PREFIX));
        Self {
            exporters: exporters.map(str::to_owned).collect(),
            documents: config.documents.clone().or_else(|| config.backups.documents.clone()),
            backs_up_documents: backups.is_some() && !config.backups.omits_documents,
            backups,
        }
    }

    pub(super) fn of_gateway(documents: Option<Documents>) -> Self {
        Self { exporters: BTreeSet::new(), documents, backs_up_documents: false, backups: None }
    }
}

/// Guards the stores, and starts the comparisons. It has to precede their first use.
pub(super) fn start(
    node: &Arc<NodeState>,
    own: OwnSettings,
    env: &Environment,
) -> Result<(), BrokerError> {
    let configs = node.known().subscribe();
    if let Some(documents) = &own.documents {
        let configs = configs.clone();
        documents.expect(move || configs.borrow().as_ref()?.settings.document_store.clone());
    }
    own.backups.iter().for_each(|it| it.guard(configs.clone()));
    let (alive, stopped) = oneshot::channel::<()>();
    node.settings.begin(&own, alive);
    let (findings, random) = (node.settings.clone(), env.random.clone());
    let watcher = Watcher {
        node: Arc::downgrade(node),
        own,
        findings,
        random,
        claim: Cell::default(),
        probe: RefCell::default(),
        next_listing: Cell::default(),
    };
    let run = move || async move {
        tokio::select! {
            biased;
            _ = stopped => {}
            _ = watcher.run(configs) => {}
        }
    };
    // It is not joined, so a store that hangs cannot delay a shutdown.
    let started = env.tasks.dedicated("skep-settings", Box::new(move || Box::pin(run()) as _));
    started
        .map(drop)
        .map_err(|error| BrokerError::internal(format!("cannot start skep-settings: {error}")))
}

struct Watcher {
    node: Weak<NodeState>,
    own: OwnSettings,
    findings: Arc<Findings>,
    random: Arc<dyn Random>,
    claim: Cell<writer::Claim>,
    probe: RefCell<document_store::Probe>,
    /// The earliest time at which it looks whether the document store is empty.
    next_listing: Cell<Option<Instant>>,
}

impl Watcher {
    /// Returns when the node has stopped.
    async fn run(self, mut configs: watch::Receiver<Option<Arc<ClusterConfig>>>) -> Option<()> {
        let mut logged = Vec::new();
        loop {
            configs.borrow_and_update();
            let config = self.node.upgrade()?.config_with_exporters();
            let mut failures = Vec::new();
            if let Some(config) = &config {
                self.record(config, SettingsChange::Exporters(self.own.exporters.clone())).await;
                let failed = |store, error| format!("the {store} store cannot be used: {error}");
                failures.extend(
                    self.compare_documents(config).await.err().map(|it| failed("document", it)),
                );
                failures.extend(
                    self.compare_backups(config).await.err().map(|it| failed("backup", it)),
                );
            }
            let has_failed = self.findings.set_failures(failures);
            self.log(&mut logged)?;
            if has_failed {
                sleep(STORE_RETRY_PAUSE).await;
            } else if let Ok(changed) = timeout(SETTINGS_POLL, configs.changed()).await {
                changed.ok()?;
            }
        }
    }

    /// Logs the problems that are new, and the end of the last one.
    fn log(&self, logged: &mut Vec<String>) -> Option<()> {
        let node = self.node.upgrade()?;
        let mut problems = node.settings_warnings();
        problems.extend(node.store_outages());
        problems.iter().filter(|it| !logged.contains(it)).for_each(|it| tracing::warn!("{it}"));
        if problems.is_empty() && !logged.is_empty() {
            tracing::info!("the exporters and stores need no attention any more");
        }
        *logged = problems;
        Some(())
    }

    fn may_record(&self) -> bool {
        self.node.upgrade().is_some_and(|it| it.features.effective() >= FeatureLevel::V5)
    }

    /// The version of the coordinator's configuration, if there is a coordinator.
    async fn newest_version(&self) -> Option<u64> {
        let node = self.node.upgrade()?;
        if let Ok(config) = node.config_to_change() {
            return Some(config.version);
        }
        let cluster = node.cluster.clone()?;
        drop(node);
        let leader = cluster.view.leader(METADATA_PARTITION)?;
        call(&cluster, leader, &NodeRequest::ConfigVersion, SETTINGS_TIMEOUT).await.ok()
    }

    /// Sends a change to the coordinator, if it has an effect. After a failure, the next comparison repeats it.
    async fn record(&self, config: &ClusterConfig, change: SettingsChange) -> Option<()> {
        config.with_settings(&change).filter(|_| self.may_record())?;
        let node = self.node.upgrade()?;
        let result = match node.cluster.clone() {
            Some(cluster) if node.config_to_change().is_err() => {
                drop(node);
                let leader = cluster.view.leader(METADATA_PARTITION)?;
                let request = NodeRequest::ChangeSettings(change);
                call(&cluster, leader, &request, SETTINGS_TIMEOUT).await.map_err(Refusal::from)
            }
            _ => node.change_settings(&change).await,
        };
        result
            .inspect_err(|refusal| tracing::debug!(%refusal, "a setting is not recorded yet"))
            .ok()
    }
}

impl NodeState {
    /// The configuration. That of a standalone broker gets the desired state of its exporters.
    fn config_with_exporters(&self) -> Option<Arc<ClusterConfig>> {
        let config = self.current_config()?;
        if self.cluster.is_some() {
            return Some(config);
        }
        let exporters = self.standalone_exporting().exporters;
        Some(Arc::new(ClusterConfig { exporters, ..(*config).clone() }))
    }

    /// On the coordinator: commits a change.
    pub(super) async fn change_settings(&self, change: &SettingsChange) -> Result<(), Refusal> {
        let mut config = (*self.config_to_change()?).clone();
        // Every broker derives the restored configuration from its own copy of this one.
        if config.recovery.is_recovering() || self.recovery.is_restored() {
            return Err(Refusal::conflict("the cluster is in recovery mode"));
        }
        let exporters = config.exporters.clone();
        if self.cluster.is_none() {
            config.exporters = self.standalone_exporting().exporters;
        }
        let next = config
            .with_settings(change)
            .ok_or_else(|| Refusal::conflict("the change is outdated"))?;
        self.propose(ClusterConfig { exporters, ..next }).await?;
        tracing::debug!(?change, "recorded a setting of the cluster");
        Ok(())
    }
}
