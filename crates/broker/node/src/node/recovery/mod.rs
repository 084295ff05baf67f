//! Recovery mode and the online restore (`docs/adr/0059-online-restore.md`).
//!
//! Both are state in the cluster configuration. A standalone broker keeps a configuration of its own for them.
//!
//! - This module: that configuration, and the task with which every broker follows it.
//! - `coordinator`: serves the requests, and advances a change when the brokers' reports allow it.
//! - `steps`: the transitions. Pure.
//! - `staging`: restores into the staging folder, on a thread of its own.
//!
//! A node never replaces its own data. [`RunningNode::restored`] tells its owner to stop it, to call
//! [`crate::finish_switch`], and to start another.

mod coordinator;
mod staging;
mod steps;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use skep_backup::RestoreTarget;
use skep_broker_api::{
    BackupStore, BrokerError, CLUSTER_ID_DEFAULT, ClusterConfig, Environment, Mode, RECOVERY_FILE,
    RecoveryReport, Refusal, Restore, RestorePhase, StandaloneConfig,
};
use skep_cluster::{KnownConfig, assert_step};
use skep_data_folder::{DataFolder, begin_switch};
use skep_env::{blocking, task, watch};
use tokio::task::AbortHandle;

use crate::limits::RECOVERY_POLL;
use crate::node::recovery::staging::Stager;
use crate::node::{NodeState, RunningNode};
use crate::replica::Replicas;

/// A node's part in recovery mode and restores.
pub(super) struct RecoveryState {
    env: Environment,
    /// The configuration of a standalone broker.
    standalone: KnownConfig,
    stager: Stager,
    /// The switch to the restored data has begun.
    is_restored: watch::Sender<bool>,
    /// On the coordinator: what the pending change waits for.
    waiting_for: Mutex<Option<String>>,
    task: Mutex<Option<AbortHandle>>,
}

impl RecoveryState {
    pub(super) fn new(env: &Environment) -> Self {
        Self {
            env: env.clone(),
            standalone: KnownConfig::new(None),
            stager: Stager::default(),
            is_restored: watch::Sender::default(),
            waiting_for: Mutex::default(),
            task: Mutex::default(),
        }
    }

    /// Ends the background work. Staged data stays for the next start.
    pub(super) fn stop(&self) {
        if let Some(task) = self.task.lock().take() {
            task.abort();
        }
        self.stager.stop();
    }

    /// Whether the node is about to be replaced by one with the restored data.
    pub(super) fn is_restored(&self) -> bool {
        *self.is_restored.borrow()
    }

    /// On the coordinator: what the pending mode change or restore waits for.
    pub(super) fn waiting_for(&self) -> Option<String> {
        self.waiting_for.lock().clone()
    }
}

/// What a standalone broker has stored of its configuration.
pub(super) fn stored_config(data: &DataFolder) -> Result<StandaloneConfig, BrokerError> {
    StandaloneConfig::read(&*data.disk, &data.folder).map_err(|error| {
        let path = data.folder.join(RECOVERY_FILE);
        BrokerError::internal(format!("cannot read {}: {error}; check the disk", path.display()))
    })
}

impl RunningNode {
    /// Resolves when an online restore has been committed, and this broker has its data. Then shut the node down, call
    /// [`crate::finish_switch`] on its data folder, and start it again.
    pub async fn restored(&self) {
        let mut is_restored = self.0.recovery.is_restored.subscribe();
        // The sender lives as long as `self`.
        let _ = is_restored.wait_for(|it| *it).await.map(drop);
    }
}

/// Starts to follow the configuration, and to coordinate.
pub(super) fn start(inner: &Arc<NodeState>) {
    let (node, configs) = (Arc::downgrade(inner), inner.known().subscribe());
    let running = task::spawn(async move {
        let (following, coordinating) =
            (follow(node.clone(), configs.clone()), coordinator::run(node, configs));
        futures::future::join(following, coordinating).await;
    });
    *inner.recovery.task.lock() = Some(running.abort_handle());
}

type Configs = watch::Receiver<Option<Arc<ClusterConfig>>>;

/// Waits for a newer configuration, or for the next poll if `polls`. Returns false when the node has ended.
async fn next_turn(configs: &mut Configs, polls: bool) -> bool {
    tokio::select! {
        biased;
        changed = configs.changed() => changed.is_ok(),
        () = tokio::time::sleep(RECOVERY_POLL), if polls => true,
    }
}

async fn follow(node: Weak<NodeState>, mut configs: Configs) {
    loop {
        configs.borrow_and_update();
        let Some(polls) = node.upgrade().map(|node| node.follow_recovery()) else { return };
        if !next_turn(&mut configs, polls).await {
            return;
        }
    }
}

impl NodeState {
    /// The source of this node's configuration.
    pub(super) fn known(&self) -> &KnownConfig {
        self.cluster.as_ref().map_or(&self.recovery.standalone, |cluster| &cluster.parts.known)
    }

    /// The newest configuration, also of a standalone broker. Its purges are changes too.
    pub(super) fn current_config(&self) -> Option<Arc<ClusterConfig>> {
        let config = self.known().current()?;
        let last_id = config.last.as_ref().map(|change| change.id);
        Some(match self.purges.last().filter(|purge| Some(purge.id) > last_id) {
            None => config,
            last => Arc::new(ClusterConfig { last, ..(*config).clone() }),
        })
    }

    /// Loads the mode. Call it before the first replica starts.
    pub(super) fn load_recovery(&self, data: &DataFolder) -> Result<(), BrokerError> {
        if self.cluster.is_none() {
            let StandaloneConfig { recovery, last, settings } = stored_config(data)?;
            let brokers = BTreeMap::from([(self.layout.node_id.unwrap_or(0), String::new())]);
            let first =
                ClusterConfig::initial(CLUSTER_ID_DEFAULT, &brokers, self.layout.partitions, 1);
            let first = first.map_err(|refusal| BrokerError::internal(refusal.reason))?;
            self.recovery.standalone.learn(Arc::new(ClusterConfig {
                recovery,
                settings,
                last,
                ..first
            }));
        }
        let Some(config) = self.current_config() else { return Ok(()) };
        self.apply_mode(&config);
        self.recovery.stager.load(data, &config.recovery);
        Ok(())
    }

    /// Durably replaces a standalone broker's configuration, unless it has changed since `next` was derived from it.
    fn store_standalone(&self, next: ClusterConfig) -> Result<(), Refusal> {
        // The lock makes this a compare-and-swap.
        let parts = self.parts()?;
        let data = &parts.data;
        let Some(before) = self.known().current().filter(|it| it.version + 1 == next.version)
        else {
            return Err(Refusal::conflict("another change was made at the same time; try again"));
        };
        let checked = self.invariants.check(|| assert_step(&before, &next));
        checked.map_err(|violation| Refusal::unavailable(violation.to_string()))?;
        blocking(|| StandaloneConfig::of(&next).write(&*data.disk, &data.folder)).map_err(
            |error| {
                let path = data.folder.join(RECOVERY_FILE);
                Refusal::unavailable(format!(
                    "cannot write {}: {error}; check the disk",
                    path.display()
                ))
            },
        )?;
        self.known().learn(Arc::new(next));
        Ok(())
    }

    fn apply_mode(&self, config: &ClusterConfig) {
        let is_recovering = config.recovery.is_recovering();
        if self.registry.is_recovering() == is_recovering {
            return;
        }
        self.registry.set_recovering(is_recovering);
        if is_recovering {
            tracing::warn!(
                "the cluster is in recovery mode, also across restarts: nothing is processed or exported; restore with \
                 POST /v2/restore, or leave the mode with PATCH /v2/mode?mode=PROCESSING"
            );
        } else {
            tracing::info!("the cluster has left recovery mode with its data unchanged");
        }
    }

    /// Applies the newest configuration. Returns whether this broker has to look again without a newer one.
    fn follow_recovery(&self) -> bool {
        let (Some(config), Some(node)) = (self.current_config(), self.layout.node_id) else {
            return false;
        };
        if self.recovery.is_restored() {
            return false;
        }
        self.apply_mode(&config);
        let restore = config.recovery.incoming_restore();
        let Some(restore) = restore.filter(|_| config.brokers.contains_key(&node)) else {
            self.recovery.stager.discard();
            return false;
        };
        self.stage(&config, restore);
        let is_committed = restore.phase == RestorePhase::Committed
            || self.cluster.as_ref().is_some_and(|it| it.has_peer_switched(restore.token));
        if is_committed && self.recovery.stager.commit(restore.token) {
            self.begin_switch(restore);
        }
        true
    }

    fn begin_switch(&self, restore: &Restore) {
        let replicas = self.replicas.lock();
        let Some(data) = replicas.as_ref().map(|replicas| &replicas.parts.data) else { return };
        match blocking(|| begin_switch(&*data.disk, &data.folder)) {
            Ok(()) => {
                let change = restore.change.id;
                tracing::warn!(change, "the restore is committed; switching to the restored data");
                self.recovery.is_restored.send_replace(true);
            }
            Err(error) => self.recovery.stager.report_error(
                restore.token,
                format!("cannot switch to the restored data: {error}; check the disk"),
            ),
        }
    }

    /// This broker's backup store, and what a backup has to fit.
    fn restore_target(&self) -> Result<(Arc<dyn BackupStore>, RestoreTarget), Refusal> {
        let forming = || Refusal::unavailable("the cluster has not formed yet; try again");
        let facts = self.facts().ok_or_else(forming)?;
        let parts = self.parts()?;
        let store = parts.config.backups.store.clone();
        let store = store.ok_or_else(|| steps::no_store(parts.config.node_id))?;
        let has_documents = parts.config.backups.documents.is_some();
        Ok((store, RestoreTarget { facts, is_standalone: self.cluster.is_none(), has_documents }))
    }

    /// This broker's mode and progress; `None` until it knows its cluster.
    pub(super) fn recovery_report(&self) -> Option<RecoveryReport> {
        let config = self.known().current()?;
        let has_store = |it: &Replicas| it.parts.config.backups.store.is_some();
        let can_restore = self.replicas.lock().as_ref().is_none_or(has_store);
        Some(RecoveryReport {
            config_version: config.version,
            state: config.recovery.clone(),
            mode: if self.registry.is_recovering() { Mode::Recovering } else { Mode::Processing },
            can_restore,
            staging: self.recovery.stager.progress(),
        })
    }
}

#[cfg(test)]
mod tests {
    use skep_broker_api::Backend;

    use super::*;

    #[tokio::test]
    async fn a_change_that_violates_an_invariant_is_refused_and_fails_the_health_check() {
        let config = crate::BrokerConfig { partitions: 2, ..Default::default() };
        let node = RunningNode::start(config, Environment::system()).await.unwrap();
        let first = node.cluster_config().unwrap();
        node.0.store_standalone(first.next()).unwrap();
        assert_eq!(node.fatal_error(), None);

        let second = node.cluster_config().unwrap();
        let wrong = ClusterConfig { message_partitions: 1, ..second.next() };
        let refusal = node.0.store_standalone(wrong).unwrap_err();
        assert!(refusal.reason.contains("correlation keys"), "{refusal}");
        assert_eq!(node.fatal_error(), Some(refusal.reason));
        assert_eq!(node.cluster_config(), Some(second));
        node.shutdown().await;
    }
}
