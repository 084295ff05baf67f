//! Restores this broker's replicas into its staging folder, while the node keeps running on the present data.
//!
//! The last file of a staging folder is its [`Staging`] report. A folder without it is restored again from the start.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use skep_backup::{
    DocumentTarget, OnlineRestore, RestoreSettings, RestoreTarget, restore_documents, stage,
};
use skep_broker_api::{
    BackupError, BackupStore, ClusterConfig, Environment, Recovery, Refusal, Restore, RestorePhase,
    Staging, StandaloneConfig, read_json,
};
use skep_data_folder::{DataFolder, discard_staged, staged_folder};
use skep_env::{Disk, read_file, replace_file};
use skep_protocol::PartitionId;
use tokio::sync::oneshot;

use crate::limits::{RECOVERY_POLL, RESTORE_RETRY_PAUSE};
use crate::node::NodeState;
use crate::node::recovery::steps;

const REPORT_FILE: &str = "restore.json";

/// Exists in the staging folder until the documents have been restored.
const DOCUMENTS_PENDING: &str = "documents.pending";

/// The last step of a restore, by its token. The document store is not staged, so it is changed only after the commit.
#[derive(Default)]
struct Commit {
    committed: Option<u64>,
    has_documents: Option<u64>,
}

/// The progress of the newest restore. The thread of an earlier one may still run, so every change names its token.
#[derive(Clone, Default)]
struct Progress(Arc<Mutex<Option<Staging>>>);

impl Progress {
    fn update(&self, token: u64, change: impl FnOnce(&mut Staging)) {
        if let Some(staging) = self.0.lock().as_mut().filter(|it| it.token == token) {
            change(staging);
        }
    }

    /// Records an error, and logs it unless it repeats the last one.
    fn fail(&self, token: u64, error: String, is_final: bool) {
        self.update(token, |staging| {
            if staging.error.as_ref() != Some(&error) {
                let sequel = if is_final { "the restore fails" } else { "retrying" };
                tracing::error!(error, "this broker cannot restore; {sequel}");
            }
            (staging.error, staging.has_failed) = (Some(error), is_final);
        });
    }
}

/// Runs one restore at a time.
#[derive(Default)]
pub(super) struct Stager {
    progress: Progress,
    /// The token of the running restore. Sending makes its thread delete the staged data; dropping only ends it.
    running: Mutex<Option<(u64, oneshot::Sender<()>)>>,
    commit: Arc<Mutex<Commit>>,
    /// Held by the thread that uses the staging folder.
    turn: Arc<tokio::sync::Mutex<()>>,
}

fn read_report(disk: &dyn Disk, folder: &Path, token: u64) -> Option<Staging> {
    read_json::<Staging>(disk, &folder.join(REPORT_FILE)).ok()?.filter(|it| it.token == token)
}

fn discard_or_warn(disk: &dyn Disk, data: &Path) {
    if let Err(error) = discard_staged(disk, data) {
        let folder = staged_folder(data);
        tracing::warn!(%error, folder = %folder.display(), "cannot delete the data of an abandoned restore");
    }
}

impl Stager {
    /// At the start: says what has become of a restore, and deletes the data of one that has ended meanwhile.
    pub(super) fn load(&self, data: &DataFolder, recovery: &Recovery) {
        let Some(restore) = &recovery.restore else {
            return discard_or_warn(&*data.disk, &data.folder);
        };
        let change = restore.change.id;
        match &restore.phase {
            RestorePhase::Staging | RestorePhase::Committed => {
                tracing::warn!(
                    change,
                    "resuming the restore; this broker still has its earlier data"
                );
            }
            RestorePhase::Starting => {
                tracing::warn!(change, "starting with the restored data");
                *self.progress.0.lock() = read_report(&*data.disk, &data.folder, restore.token);
            }
            RestorePhase::Failed { .. } | RestorePhase::Cancelled => {
                tracing::warn!(change, "the last restore has not completed; the data is unchanged");
                discard_or_warn(&*data.disk, &data.folder);
            }
        }
    }

    pub(super) fn progress(&self) -> Option<Staging> {
        self.progress.0.lock().clone()
    }

    /// Reports that a restore is committed, and returns whether this broker is ready to switch.
    pub(super) fn commit(&self, token: u64) -> bool {
        let mut commit = self.commit.lock();
        commit.committed = Some(token);
        commit.has_documents == Some(token)
    }

    /// Reports an error that a later attempt may not have.
    pub(super) fn report_error(&self, token: u64, error: String) {
        self.progress.fail(token, error, false);
    }

    /// Abandons the running restore, and deletes its data in the background.
    pub(super) fn discard(&self) {
        if let Some((_, discard)) = self.running.lock().take() {
            let _ = discard.send(());
        }
    }

    /// Ends the running restore, and keeps its data. Its thread is not awaited: a download may take long, and it only
    /// writes to the staging folder.
    pub(super) fn stop(&self) {
        drop(self.running.lock().take());
    }
}

impl NodeState {
    /// Starts to stage a restore, unless that has been done.
    pub(super) fn stage(&self, config: &ClusterConfig, restore: &Restore) {
        let (stager, token) = (&self.recovery.stager, restore.token);
        if stager.running.lock().as_ref().is_some_and(|(running, _)| *running == token) {
            return;
        }
        stager.discard();
        if stager.progress().is_none_or(|it| it.token != token) {
            *stager.progress.0.lock() = Some(Staging { token, ..Staging::default() });
        }
        let (discard, ended) = oneshot::channel();
        let started = self.staging_job(config, restore).and_then(|job| {
            let run = move || job.run(ended);
            let body = Box::new(move || Box::pin(run()) as _);
            let thread = self.recovery.env.tasks.dedicated("skep-restore", body);
            thread.map_err(|error| Refusal::unavailable(format!("cannot start a thread: {error}")))
        });
        match started {
            Ok(_) => *stager.running.lock() = Some((token, discard)),
            Err(refusal) => stager.report_error(token, refusal.reason),
        }
    }

    fn staging_job(&self, config: &ClusterConfig, restore: &Restore) -> Result<Job, Refusal> {
        let (store, target) = self.restore_target()?;
        let parts = self.parts()?;
        let node_id = parts.config.node_id;
        // The brokers share the document store, and a restore only adds to it.
        let documents = parts.config.backups.documents.clone();
        let documents = documents.filter(|_| config.brokers.keys().next() == Some(&node_id));
        let settings = RestoreSettings {
            backup_id: restore.source.backups.last().copied().unwrap_or(0),
            data_dir: staged_folder(&parts.data.folder),
            node_id,
            // In a cluster the restored configuration takes the place of these.
            brokers: BTreeMap::new(),
            replication_factor: None,
            partitions: None,
            cluster_id: None,
            rename_cluster: false,
            journal_segment_bytes: parts.config.journal_segment_bytes,
            state: None,
            without_history: false,
            documents: documents.map_or(DocumentTarget::Skip, DocumentTarget::Check),
        };
        Ok(Job {
            store,
            target,
            settings,
            restore: restore.clone(),
            config: steps::restored_config(config, restore),
            data: parts.data.folder.clone(),
            env: self.recovery.env.clone(),
            progress: self.recovery.stager.progress.clone(),
            commit: self.recovery.stager.commit.clone(),
            turn: self.recovery.stager.turn.clone(),
        })
    }
}

/// The work of a staging thread.
struct Job {
    store: Arc<dyn BackupStore>,
    target: RestoreTarget,
    settings: RestoreSettings,
    restore: Restore,
    /// The configuration of the restored cluster.
    config: ClusterConfig,
    /// The data folder.
    data: PathBuf,
    env: Environment,
    progress: Progress,
    commit: Arc<Mutex<Commit>>,
    turn: Arc<tokio::sync::Mutex<()>>,
}

impl Job {
    async fn run(self, ended: oneshot::Receiver<()>) {
        let _turn = self.turn.lock().await;
        let working = async {
            self.attempt_until_decided().await;
            std::future::pending::<()>().await;
        };
        let is_discarded = tokio::select! {
            biased;
            ended = ended => ended.is_ok(),
            () = working => false,
        };
        if is_discarded {
            discard_or_warn(&*self.env.disk, &self.data);
        }
    }

    /// An outage of the store is waited out. Any other error would recur.
    async fn attempt_until_decided(&self) {
        let token = self.restore.token;
        loop {
            match self.attempt().await {
                Ok(report) => {
                    tracing::info!(
                        change = self.restore.change.id,
                        "the restored data is staged and verified"
                    );
                    self.progress.update(token, |staging| *staging = report);
                    return self.add_documents().await;
                }
                Err(error) => {
                    let is_final = !matches!(error, BackupError::Store { .. });
                    // The failed attempt has removed them.
                    self.progress.update(token, |staging| staging.partitions.clear());
                    self.progress.fail(token, error.to_string(), is_final);
                    if is_final {
                        return;
                    }
                }
            }
            tokio::time::sleep(RESTORE_RETRY_PAUSE).await;
        }
    }

    /// Waits for the commit if there are documents. After it the restore cannot fail, so every error is retried.
    async fn add_documents(&self) {
        let (disk, token) = (&*self.env.disk, self.restore.token);
        let marker = self.settings.data_dir.join(DOCUMENTS_PENDING);
        while !matches!(read_file(disk, &marker), Ok(None)) {
            if self.commit.lock().committed != Some(token) {
                tokio::time::sleep(RECOVERY_POLL).await;
                continue;
            }
            let added =
                restore_documents(&*self.store, &self.target, &self.settings, &self.restore.source);
            if let Err(error) =
                added.and_then(|()| disk.remove(&marker).map_err(BackupError::target))
            {
                self.progress.fail(token, error.to_string(), false);
                tokio::time::sleep(RESTORE_RETRY_PAUSE).await;
            }
        }
        self.commit.lock().has_documents = Some(token);
    }

    async fn attempt(&self) -> Result<Staging, BackupError> {
        let (disk, folder, token) = (&*self.env.disk, &*self.settings.data_dir, self.restore.token);
        if let Some(report) = read_report(disk, folder, token) {
            return Ok(report);
        }
        let failed = |error: io::Error| {
            BackupError::target(format!(
                "cannot write to {}: {error}; check the disk",
                folder.display()
            ))
        };
        discard_staged(disk, &self.data).map_err(failed)?;
        let (clock, progress, times) =
            (self.env.clock.clock(), &self.progress, Mutex::new(BTreeMap::new()));
        let on_partition = |partition: PartitionId, is_restored: bool| {
            let time = is_restored.then(|| clock.now_ms());
            times.lock().insert(partition, time);
            progress.update(token, |staging| {
                staging.partitions.insert(partition, time);
                staging.error = None;
            });
        };
        let online = OnlineRestore {
            restore: &self.restore,
            config: (!self.target.is_standalone).then(|| self.config.clone()),
            replaced_ms: self.target.facts.owner.lineage.started_ms,
            on_partition: &on_partition,
        };
        let staged = stage(&*self.store, &self.target, &self.settings, &online, &self.env).await?;
        if staged.manifest.has_documents()
            && matches!(self.settings.documents, DocumentTarget::Check(_))
        {
            replace_file(disk, folder, DOCUMENTS_PENDING, b"").map_err(failed)?;
        }
        if self.target.is_standalone {
            StandaloneConfig::of(&self.config).write(disk, folder).map_err(failed)?;
        }
        let partitions = times.lock().clone();
        let report = Staging { token, partitions, is_complete: true, ..Staging::default() };
        let bytes = serde_json::to_vec(&report).map_err(BackupError::target)?;
        replace_file(disk, folder, REPORT_FILE, &bytes).map_err(failed)?;
        Ok(report)
    }
}
