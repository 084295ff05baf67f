//! `skep backup verify`: a trial restore, without a running cluster.

use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use serde_json::{Value, json};
use skep_broker::Environment;
use skep_broker::backup::{BackupError, FolderStore, Restored, verify};
use skep_env::OsDisk;

use super::backup::TargetArgs;
use crate::failure::Failure;
use crate::output::Format;
use skep_server as server;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct VerifyArgs {
    /// ID of the backup
    #[arg(value_name = "ID")]
    id: u64,

    /// Backup folder [default: the --backup-dir of the node at --management]
    #[arg(long, env = "SKEP_BACKUP_DIR", value_name = "FOLDER")]
    backup_dir: Option<PathBuf>,

    #[command(flatten)]
    target: TargetArgs,

    /// Folder for the trial restore; needs as much space as the backup [default: the system's temporary folder, or else SKEP_DATA_DIR]
    #[arg(long, value_name = "FOLDER")]
    scratch_dir: Option<PathBuf>,

    /// Accept partitions without history, as brokers with --view off write them
    #[arg(long)]
    allow_missing_history: bool,
}

const AFTER_HELP: &str = "\
Restores every partition into a local scratch folder, which is then deleted. Verifies all checksums,
replays the log up to the backup's checkpoint, and reads every page of the history.

Examples:
  skep backup verify 42
  skep backup verify 42 --backup-dir /share --scratch-dir /var/tmp";

impl VerifyArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let store = FolderStore::new(Arc::new(OsDisk), self.folder()?);
        let scratch = self.scratch()?;
        server::provide_temporary_folder(scratch.path());
        let (id, machine) = (self.id, Environment::system());
        let verifying = verify(&store, id, scratch.path(), &machine);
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
        format.done(&sentence, &outcome(&restored))
    }

    fn scratch(&self) -> Result<tempfile::TempDir, Failure> {
        let create =
            |parent: &PathBuf| tempfile::Builder::new().prefix("skep-verify-").tempdir_in(parent);
        let parent = self.scratch_dir.clone().unwrap_or_else(std::env::temp_dir);
        // In a container with a read-only root, only the data folder is writable.
        let data = std::env::var_os("SKEP_DATA_DIR").filter(|_| self.scratch_dir.is_none());
        let in_data = || create(&PathBuf::from(data?)).ok();
        create(&parent).or_else(|error| in_data().ok_or(error)).map_err(|error| {
            let reason =
                format!("cannot create a folder in {}: {}", parent.display(), error.kind());
            Failure::guided(2, reason, "Name an existing, writable folder with --scratch-dir.")
        })
    }

    fn folder(&self) -> Result<PathBuf, Failure> {
        if let Some(folder) = &self.backup_dir {
            return Ok(folder.clone());
        }
        let reported = self.target.show(self.id)?["backupDir"].as_str().map(PathBuf::from);
        reported.filter(|folder| folder.join(self.id.to_string()).is_dir()).ok_or_else(|| {
            Failure::guided(
                2,
                format!("the folder of backup {} was not found on this machine", self.id),
                "Run the command where the backups are mounted, with --backup-dir FOLDER.",
            )
        })
    }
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
    json!({ "backupId": restored.manifest.backup_id, "partitions": partitions.collect::<Value>() })
}

fn failed(error: BackupError) -> Failure {
    let (code, advice) = match &error {
        BackupError::NotFound { .. } => (4, "Check the ID and --backup-dir."),
        BackupError::Unusable { .. } => (3, "Take another backup."),
        _ => (
            1,
            "The backup was not verified. Check --backup-dir, and that --scratch-dir has enough space.",
        ),
    };
    Failure::guided(code, error.to_string(), advice)
}
