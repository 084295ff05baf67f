//! Serves mode changes and restores, and advances them. It keeps no state, so any new coordinator continues.

use std::sync::{Arc, Weak};

use serde_json::json;
use skep_backup::select_source;
use skep_broker_api::{
    ClusterConfig, ManageResult, Mode, RecoveryCall, RecoveryPlan, Refusal, RestoreSelection,
    RestoreSource,
};
use skep_protocol::FeatureLevel;
use tokio::sync::oneshot;

use crate::limits::{MODE_CHANGE_WAIT, RECOVERY_REPORT_TIMEOUT};
use crate::node::recovery::{Configs, next_turn, steps};
use crate::node::{NodeState, RunningNode};

/// Advances the pending change while this node is the coordinator.
pub(super) async fn run(node: Weak<NodeState>, mut configs: Configs) {
    loop {
        let config = configs.borrow_and_update().clone();
        let is_pending = config.is_some_and(|it| it.recovery.pending().is_some());
        let Some(inner) = node.upgrade() else { return };
        let waiting_for = if is_pending { inner.advance().await.err() } else { None };
        let before =
            std::mem::replace(&mut *inner.recovery.waiting_for.lock(), waiting_for.clone());
        if let Some(reason) = waiting_for.filter(|it| before.as_ref() != Some(it)) {
            tracing::info!(reason, "the mode change or restore is waiting");
        }
        drop(inner);
        if !next_turn(&mut configs, is_pending).await {
            return;
        }
    }
}

fn plan(config: &ClusterConfig, change_id: Option<u64>, source: RestoreSource) -> RecoveryPlan {
    let replicas = |node: &u32| {
        (*node, config.partitions_of(*node).map(|(partition, _)| partition).collect::<Vec<_>>())
    };
    RecoveryPlan { change_id, brokers: config.brokers.keys().map(replicas).collect(), source }
}

impl NodeState {
    /// Fails while a node may not know recovery mode, or a rollback is possible.
    pub(in crate::node) fn check_recovery_level(&self) -> Result<(), Refusal> {
        let level = self.features.effective();
        if level >= FeatureLevel::V3 {
            return Ok(());
        }
        Err(Refusal::conflict(format!(
            "recovery mode and the online restore need feature level 3, and the cluster is at {level}; finish the \
             upgrade (see /actuator/upgrade), or restore offline with `skep restore`"
        )))
    }

    /// The configuration, if this node may change it.
    pub(in crate::node) fn config_to_change(&self) -> Result<Arc<ClusterConfig>, Refusal> {
        let leads =
            self.cluster.is_none() || self.control.group().is_some_and(|it| it.is_leading());
        self.current_config().filter(|_| leads).ok_or_else(not_coordinator)
    }

    pub(in crate::node) async fn propose(&self, next: ClusterConfig) -> Result<(), Refusal> {
        if self.cluster.is_none() {
            return self.store_standalone(next);
        }
        let group = self.control.group().ok_or_else(not_coordinator)?;
        let proposed = group.propose(next).await;
        proposed.map_err(|error| Refusal::unavailable(format!("{error}; try again")))
    }

    fn now_ms(&self) -> i64 {
        self.clock.clock().now_ms()
    }

    /// Takes the next step of the pending change on the coordinator, or says what it waits for.
    async fn advance(self: &Arc<Self>) -> Result<(), String> {
        let Ok(config) = self.config_to_change() else { return Ok(()) };
        let node = RunningNode(self.clone());
        let reports = node.broker_reports(RECOVERY_REPORT_TIMEOUT).await;
        let is_led = node.topology().is_led();
        let Some(next) = steps::advance(&config, &reports, is_led, self.now_ms())? else {
            return Ok(());
        };
        let (last, restore) = (next.last.clone(), next.recovery.restore.clone());
        self.propose(next).await.map_err(|refusal| refusal.reason)?;
        if let Some(last) = last.filter(|it| config.last.as_ref() != Some(it)) {
            let phase = restore.map(|it| tracing::field::debug(it.phase));
            tracing::info!(change = last.id, status = ?last.status, phase, "the mode change or restore has ended");
        }
        Ok(())
    }

    /// Handles a request on the coordinator, or on a standalone broker.
    pub(in crate::node) async fn recover(self: &Arc<Self>, call: RecoveryCall) -> ManageResult {
        self.check_recovery_level()?;
        let plan = match call {
            RecoveryCall::ChangeMode { mode, dry_run } => {
                let version = || self.known().current().map(|it| it.version);
                let before = version();
                match self.change_mode(mode, dry_run).await {
                    // A broker that has just started may have recorded a setting meanwhile.
                    Err(_) if version() != before => self.change_mode(mode, dry_run).await?,
                    result => result?,
                }
            }
            RecoveryCall::Restore { selection, dry_run } => {
                self.restore(selection, dry_run).await?
            }
        };
        Ok(json!(plan))
    }

    async fn change_mode(&self, mode: Mode, dry_run: bool) -> Result<RecoveryPlan, Refusal> {
        let config = self.config_to_change()?;
        let Some(next) = steps::change_mode(&config, mode, self.now_ms())? else {
            let pending = config.recovery.transition.map(|change| change.id);
            let change_id = pending.or_else(|| config.last.as_ref().map(|change| change.id));
            return Ok(RecoveryPlan { change_id, ..RecoveryPlan::default() });
        };
        let transition = next.recovery.transition;
        if !dry_run {
            self.propose(next).await?;
            // Scripts send their next request at once, and the brokers usually confirm at once.
            let mut configs = self.known().subscribe();
            let confirmed = configs.wait_for(|config| {
                config.as_ref().is_none_or(|it| it.recovery.transition != transition)
            });
            let _ = tokio::time::timeout(MODE_CHANGE_WAIT, confirmed).await.map(drop);
        }
        Ok(plan(&config, transition.map(|change| change.id), RestoreSource::default()))
    }

    async fn restore(
        self: &Arc<Self>,
        selection: RestoreSelection,
        dry_run: bool,
    ) -> Result<RecoveryPlan, Refusal> {
        let config = self.config_to_change()?;
        let reports = RunningNode(self.clone()).broker_reports(RECOVERY_REPORT_TIMEOUT).await;
        if !dry_run {
            steps::check_recovering(&config, &reports)?;
        }
        steps::check_stores(&reports)?;
        let source = self.select(selection).await?;
        if !dry_run {
            let token = self.recovery.env.random.next_u64();
            self.propose(steps::start_restore(&config, source.clone(), token, self.now_ms()))
                .await?;
        }
        Ok(plan(&config, Some(config.next_change_id()), source))
    }

    /// Resolves a selection on a thread of its own, because the store blocks.
    async fn select(&self, selection: RestoreSelection) -> Result<RestoreSource, Refusal> {
        let (store, target) = self.restore_target()?;
        let (reply, selected) = oneshot::channel();
        let run =
            move || async move { drop(reply.send(select_source(&*store, selection, &target))) };
        let body = Box::new(move || Box::pin(run()) as _);
        let failed = |error: &dyn std::fmt::Display| {
            Refusal::unavailable(format!("cannot read the backup store: {error}"))
        };
        let started = self.recovery.env.tasks.dedicated("skep-select", body);
        started.map_err(|error| failed(&error))?;
        selected.await.map_err(|error| failed(&error))?
    }

    /// Whether a change is the pending mode change or restore.
    pub(in crate::node) fn is_recovery_change(&self, id: u64) -> bool {
        self.current_config().and_then(|it| it.recovery.pending()).is_some_and(|it| it.id == id)
    }

    /// Cancels a restore, on the coordinator or on a standalone broker.
    pub(in crate::node) async fn cancel_recovery(&self) -> ManageResult {
        let config = self.config_to_change()?;
        let next = steps::cancel(&config, self.now_ms())?;
        let view = skep_cluster::cluster_view(&next, None);
        self.propose(next).await?;
        tracing::warn!("the restore is cancelled; the data is unchanged");
        Ok(view)
    }
}

fn not_coordinator() -> Refusal {
    Refusal::unavailable("this node is not the coordinator of the cluster; try again")
}
