//! Recovery mode and the online restore in a cluster. The tests restart a restored broker, as its server would.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use skep_backup::FolderStore;
use skep_broker_api::{
    Backend, BackupCall, BackupId, BackupState, BackupStore, Environment, ManageRequest,
    ManageResult, Mode, NewFile, Recovery, RecoveryCall, RefusalKind, Restore, RestorePhase,
    RestoreSelection, Staging, Topology,
};
use skep_data_folder::staged_folder;
use skep_env::OsDisk;
use skep_node::{RunningNode, finish_switch};
use skep_protocol::Key;

use crate::backup::{create_many, ended, open_instances, stored_config};
use crate::support::*;

/// A store whose partition files can become unreadable for a while.
#[derive(Debug)]
struct Flaky {
    files: FolderStore,
    is_down: AtomicBool,
}

impl BackupStore for Flaky {
    fn list(&self) -> io::Result<Vec<BackupId>> {
        self.files.list()
    }

    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>> {
        self.files.files(id, folder)
    }

    fn create(&self, id: BackupId, name: &str) -> io::Result<Box<dyn NewFile>> {
        self.files.create(id, name)
    }

    fn open(&self, id: BackupId, name: &str) -> io::Result<Box<dyn Read + Send>> {
        if name.starts_with("partition-") && self.is_down.load(Ordering::SeqCst) {
            return Err(io::Error::other("the share is away"));
        }
        self.files.open(id, name)
    }

    fn delete(&self, id: BackupId, first: &str) -> io::Result<()> {
        self.files.delete(id, first)
    }

    fn location(&self) -> Option<String> {
        self.files.location()
    }
}

async fn change_mode(node: &RunningNode, mode: Mode) -> ManageResult {
    node.manage(ManageRequest::Recovery(RecoveryCall::ChangeMode { mode, dry_run: false })).await
}

async fn restore(node: &RunningNode, dry_run: bool) -> ManageResult {
    let call = RecoveryCall::Restore { selection: RestoreSelection::Backup(1), dry_run };
    node.manage(ManageRequest::Recovery(call)).await
}

/// Waits until a node's recovery state is as expected.
async fn until_state(node: &RunningNode, is_expected: impl Fn(&Recovery) -> bool) {
    let state = async || node.cluster_config().map(|it| it.recovery.clone());
    eventually(state, |it| it.as_ref().is_some_and(&is_expected)).await;
}

/// Changes the mode, and waits until the brokers have confirmed it.
async fn enter(node: &RunningNode, mode: Mode) {
    eventually(async || change_mode(node, mode).await, Result::is_ok).await.unwrap();
    until_state(node, |it| it.mode == mode && it.transition.is_none()).await;
}

/// Waits until a restore is refused in this way. A new coordinator may have to be elected first.
async fn until_refused(node: &RunningNode, dry_run: bool, kind: RefusalKind, text: &str) {
    let is_refused = |it: &ManageResult| {
        it.as_ref().is_err_and(|it| it.kind == kind && it.reason.contains(text))
    };
    eventually(async || restore(node, dry_run).await, is_refused).await.unwrap_err();
}

fn copy_tree(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_tree(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// Three brokers with all partitions, in recovery mode. Broker 1 cannot read backup 1, so a restore stays uncommitted.
struct Recovering {
    folder: tempfile::TempDir,
    peers: BTreeMap<u32, String>,
    store: Arc<Flaky>,
    brokers: BTreeMap<u32, RunningNode>,
    gateway: RunningNode,
    /// The instances in the backup.
    saved: BTreeSet<Key>,
    /// Those that were created after it.
    later: BTreeSet<Key>,
}

impl Recovering {
    async fn start() -> Self {
        let (folder, peers) = (tempfile::tempdir().unwrap(), free_addresses(3));
        let files = FolderStore::new(Arc::new(OsDisk), folder.path().join("share"));
        let store = Arc::new(Flaky { files, is_down: false.into() });
        let gateway = start_gateway(&peers[&0]).await;
        let (brokers, saved, later) = Default::default();
        let mut cluster = Self { folder, peers, store, brokers, gateway, saved, later };
        for id in 0..3 {
            cluster.start_broker(id).await;
        }
        until_ready(cluster.brokers.values()).await;
        let gateway = cluster.gateway.clone();
        until(&gateway, Topology::is_led).await;
        deploy_to(&gateway).await;
        cluster.saved = create_many(&gateway, 9).await;
        gateway.manage(ManageRequest::Backups(BackupCall::Take { id: 1 })).await.unwrap();
        assert_eq!(ended(&gateway, 1).await.state, BackupState::Completed);
        cluster.later = create_many(&gateway, 6).await;
        enter(&gateway, Mode::Recovering).await;
        cluster.store.is_down.store(true, Ordering::SeqCst);
        cluster
    }

    fn data(&self, id: u32) -> PathBuf {
        self.folder.path().join(format!("node-{id}"))
    }

    async fn start_broker(&mut self, id: u32) {
        finish_switch(&OsDisk, &self.data(id)).unwrap();
        let share = self.folder.path().join("share");
        let mut config = stored_config(self.folder.path(), id, &self.peers, 3, Some(&share));
        if id == 1 {
            config.backups.store = Some(self.store.clone());
        }
        self.brokers.insert(id, RunningNode::start(config, Environment::system()).await.unwrap());
    }

    async fn stop_broker(&mut self, id: u32) {
        self.brokers.remove(&id).unwrap().shutdown().await;
    }

    async fn until_restored(&self, id: u32) {
        let broker = &self.brokers[&id];
        tokio::select! {
            restored = tokio::time::timeout(TIMEOUT, broker.restored()) => restored.unwrap(),
            failure = broker.failure() => panic!("{failure}"),
        }
    }

    async fn switch(&mut self, id: u32) {
        self.until_restored(id).await;
        self.stop_broker(id).await;
        self.start_broker(id).await;
    }

    /// Starts a restore, and returns it when only broker 1 has not staged it.
    async fn stage(&self) -> Restore {
        let running = async || {
            // A request whose response was lost has started it too.
            let response = restore(&self.gateway, false).await;
            let config = self.gateway.cluster_config();
            config.and_then(|it| it.recovery.running_restore().cloned()).ok_or(response)
        };
        let restore = eventually(running, Result::is_ok).await.unwrap();
        let stagings = async || {
            let reports = self.gateway.broker_reports(TIMEOUT).await.into_values();
            reports.filter_map(|it| it?.recovery?.staging).collect::<Vec<_>>()
        };
        let is_stuck = |all: &Vec<Staging>| {
            let states = all.iter().map(|it| (it.is_complete, it.error.is_some()));
            states.eq([(true, false), (false, true), (true, false)])
        };
        let all = eventually(stagings, is_stuck).await;
        assert!(all[1].error.as_ref().unwrap().contains("the share is away") && !all[1].has_failed);
        assert_eq!(restore.phase, RestorePhase::Staging);
        restore
    }

    async fn stop(self) {
        self.gateway.shutdown().await;
        for broker in self.brokers.values() {
            broker.shutdown().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_that_misses_the_commit_switches_instead_of_bringing_old_data_back() {
    let mut cluster = Recovering::start().await;
    let restore = cluster.stage().await;
    // The folder of a broker that is killed after its last report.
    let before_commit = cluster.folder.path().join("before-commit");
    cluster.stop_broker(2).await;
    copy_tree(&cluster.data(2), &before_commit);
    cluster.start_broker(2).await;
    cluster.store.is_down.store(false, Ordering::SeqCst);
    for id in 0..3 {
        cluster.until_restored(id).await;
    }
    cluster.stop_broker(2).await;
    fs::remove_dir_all(cluster.data(2)).unwrap();
    fs::rename(&before_commit, cluster.data(2)).unwrap();

    cluster.switch(0).await;
    cluster.switch(1).await;
    until_state(&cluster.gateway, Recovery::is_unused).await;
    let change = Some(restore.change.id);
    until(&cluster.gateway, |it| it.is_led() && it.last_completed_change == change).await;
    assert_eq!(open_instances(&cluster.gateway).await, cluster.saved);

    cluster.start_broker(2).await;
    cluster.switch(2).await;
    until_state(&cluster.brokers[&2], Recovery::is_unused).await;
    eventually(async || cluster.brokers[&2].not_ready_reasons(), Vec::is_empty).await;
    // From here on, every quorum includes the latecomer.
    cluster.stop_broker(0).await;
    until(&cluster.gateway, |it| it.is_led() && it.brokers.len() == 2).await;
    let new = create_many(&cluster.gateway, 6).await;
    assert!(new.is_disjoint(&cluster.later), "a key is issued once");
    assert_eq!(open_instances(&cluster.gateway).await, new);
    assert!((0..3).all(|id| cluster.data(id).join("restore/previous-1/skep.version").exists()));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_needs_every_broker_and_a_cancelled_one_leaves_the_data() {
    let mut cluster = Recovering::start().await;
    cluster.stop_broker(2).await;
    until_refused(&cluster.gateway, false, RefusalKind::Conflict, "broker 2 does not respond")
        .await;
    cluster.start_broker(2).await;
    assert!(cluster.brokers[&2].cluster_config().unwrap().recovery.is_recovering());

    let id = cluster.stage().await.change.id;
    let refusal = change_mode(&cluster.gateway, Mode::Processing).await.unwrap_err();
    assert!(refusal.reason.contains(&format!("restore {id} is in progress")), "{refusal}");
    cluster.gateway.manage(ManageRequest::CancelChange { id }).await.unwrap();
    let staged = async || (0..3).filter(|id| staged_folder(&cluster.data(*id)).exists()).count();
    eventually(staged, |count| *count == 0).await;

    enter(&cluster.gateway, Mode::Processing).await;
    for broker in cluster.brokers.values() {
        until_state(broker, Recovery::is_unused).await;
    }
    let mut all = create_many(&cluster.gateway, 3).await;
    all.extend(cluster.saved.iter().chain(&cluster.later));
    assert_eq!(open_instances(&cluster.gateway).await, all);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recovery_mode_refuses_commands_and_can_be_left_without_a_broker() {
    let mut cluster = TestCluster::start_with(3).await;
    cluster.deploy().await;
    enter(&cluster.gateway, Mode::Recovering).await;
    for partition in 1..=3 {
        let error = create(&cluster.gateway, partition).await.unwrap_err();
        assert!(error.not_accepted() && error.to_string().contains("recovery mode"), "{error}");
    }
    until_refused(&cluster.gateway, true, RefusalKind::Unsupported, "no backup store").await;

    cluster.stop_broker(2).await;
    enter(&cluster.gateway, Mode::Processing).await;
    create_many(&cluster.gateway, 3).await;
    cluster.start_broker(2).await;
    until_state(&cluster.brokers[&2], Recovery::is_unused).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_below_feature_level_3_refuses_both() {
    let cluster = TestCluster::start_held().await;
    for node in [&cluster.gateway, &cluster.brokers[&0]] {
        until_refused(node, true, RefusalKind::Conflict, "feature level 3").await;
        let refusal = change_mode(node, Mode::Recovering).await.unwrap_err();
        assert!(refusal.reason.contains("feature level 3"), "{refusal}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_backup_is_deleted_in_recovery_mode() {
    let cluster = Recovering::start().await;
    for call in [BackupCall::Delete { id: 1 }, BackupCall::Reset] {
        let refusal = cluster.gateway.manage(ManageRequest::Backups(call)).await.unwrap_err();
        assert!(refusal.kind == RefusalKind::Conflict && refusal.reason.contains("recovery mode"));
    }
    // The retention uses this handle.
    let error = cluster.brokers[&0].backups().unwrap().delete(1).await.unwrap_err();
    assert!(error.to_string().contains("recovery mode"), "{error}");
    assert!(cluster.store.list().unwrap().contains(&1));
    cluster.stop().await;
}
