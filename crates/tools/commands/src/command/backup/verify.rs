//! `skep backup verify`: a trial restore, without a running cluster.

use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use serde_json::{Value, json};
use skep_backup::{FolderStore, Restored, verify};
use skep_broker_api::{BackupError, BackupStore, Environment};
use skep_env::OsDisk;
use skep_rest_model::management::Backup;
use skep_server as server;
use skep_terminal::http::typed;

use super::get_backup;
use super::store::StoreArgs;
use crate::command::restore::documents_of;
use crate::connection::ManagementArgs;
use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct VerifyArgs {
    /// ID of the backup
    #[arg(value_name = "ID")]
    id: u64,

    #[command(flatten)]
    target: ManagementArgs,

    /// Folder for the trial restore; needs as much space as the backup [default: the system's temporary folder, or else SKEP_DATA_DIR]
    #[arg(long, value_name = "FOLDER")]
    scratch_dir: Option<PathBuf>,

    /// Accept partitions without history, as brokers with --view off write them
    #[arg(long)]
    allow_missing_history: bool,

    #[command(flatten)]
    store: StoreArgs,
}

const AFTER_HELP: &str = "\
Restores every partition into a local scratch folder, which is then deleted. Verifies all checksums,
replays the log up to the backup's checkpoint, and reads every page of the history. Without a backup store
in the flags, the environment or --config, it uses that of the node at --management, with local credentials.

Examples:
  skep backup verify 42
  skep backup verify 42 --backup-dir /share --scratch-dir /var/tmp
  skep backup verify 42 --backup-url s3://backups/prod";

impl VerifyArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let store = self.store()?;
        let scratch = scratch_in(self.scratch_dir.as_ref())?;
        server::provide_temporary_folder(scratch.path());
        let (id, machine) = (self.id, Environment::system());
        let verifying = verify(&*store, id, scratch.path(), &machine);
        let restored = server::runtime()?.block_on(verifying).map_err(failed)?;
        let Restored { partitions, histories, .. } = &restored;
        let missing: Vec<_> = partitions.keys().filter(|it| !histories.contains_key(it)).collect();
        if !missing.is_empty() && !self.allow_missing_history {
            return Err(Failure::guided(
                3,
                format!("backup {id} restores, but has no history of partition(s) {missing:?}"),
                "Take another backup. If the brokers run with --view off, add --allow-missing-history.",
            ));
        }
        let instances: u64 = histories.values().map(|it| it.instances).sum();
        let mut sentence = format!(
            "Backup {id} restores: {} partition(s), {instances} process instance(s) in its history.",
            partitions.len()
        );
        for (partition, _) in histories.iter().filter(|(_, it)| !it.is_complete) {
            sentence += &format!(
                " Partition {partition} had lost a part of its history before the backup."
            );
        }
        sentence += &documents_of(&restored);
        format.done(&sentence, &outcome(&restored))
    }

    fn store(&self) -> Result<Box<dyn BackupStore>, Failure> {
        if let Some(store) = self.store.find(None)? {
            return Ok(store);
        }
        let backup: Backup = typed(&get_backup(&self.target, self.id)?)?;
        if let Some(store) = self.store.find(backup.backup_url.as_deref())? {
            return Ok(store);
        }
        let folder = backup.backup_dir.map(PathBuf::from);
        let folder = folder.filter(|folder| folder.join(self.id.to_string()).is_dir());
        folder.map(|it| Box::new(FolderStore::new(Arc::new(OsDisk), it)) as _).ok_or_else(|| {
            Failure::guided(
                2,
                format!("the folder of backup {} was not found on this machine", self.id),
                "Run the command where the backups are mounted, with --backup-dir FOLDER.",
            )
        })
    }
}

/// A temporary folder in the one that `--scratch-dir` names.
pub(super) fn scratch_in(named: Option<&PathBuf>) -> Result<tempfile::TempDir, Failure> {
    crate::scratch::folder("skep-verify-", named.map(PathBuf::as_path)).map_err(|error| {
        let parent = named.cloned().unwrap_or_else(std::env::temp_dir);
        let reason = format!("cannot create a folder in {}: {}", parent.display(), error.kind());
        Failure::guided(2, reason, "Name an existing, writable folder with --scratch-dir.")
    })
}

fn outcome(restored: &Restored) -> Value {
    let partitions = restored.partitions.iter().map(|(id, position)| {
        let history = restored.histories.get(id);
        json!({
            "partitionId": id,
            "position": position,
            "processInstances": history.map(|it| it.instances),
            "historyComplete": history.is_some_and(|it| it.is_complete),
        })
    });
    json!({
        "backupId": restored.manifest.backup_id,
        "partitions": partitions.collect::<Value>(),
        "documents": restored.documents,
    })
}

fn failed(error: BackupError) -> Failure {
    let (code, advice) = match &error {
        BackupError::NotFound { .. } => (4, "Check the ID and the backup store."),
        BackupError::Unusable { .. } => (3, "Take another backup."),
        _ => (
            1,
            "The backup was not verified. Check the backup store, and that --scratch-dir has enough space.",
        ),
    };
    Failure::guided(code, error.to_string(), advice)
}
