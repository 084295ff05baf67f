//! `skep backup create --data-dir`: a backup of stopped brokers.

use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;
use skep_backup::{OfflineStore, StoppedSettings, back_up_stopped};
use skep_broker_api::{BackupError, Environment};
use skep_config::DocumentOptions;
use skep_gateway::management::backup_response;
use skep_server as server;

use super::bytes_of;
use super::store::{StoreArgs, refused};
use super::verify::scratch_in;
use crate::failure::Failure;
use crate::output::Format;
use crate::ownership::warn_of_root_files;

#[derive(Debug, Args)]
pub(super) struct StoppedArgs {
    /// Back up this data folder of a stopped broker, without a running node; repeat it for each broker of a cluster
    #[arg(long, value_name = "FOLDER", conflicts_with = "no_wait")]
    data_dir: Vec<PathBuf>,

    /// Folder for temporary copies of the data folders [default: the system's temporary folder]
    #[arg(long, value_name = "FOLDER", requires = "data_dir")]
    scratch_dir: Option<PathBuf>,

    /// Leave the history of the data folders out
    #[arg(long, requires = "data_dir")]
    without_history: bool,

    #[command(flatten)]
    store: StoreArgs,

    #[command(flatten)]
    documents: DocumentOptions,
}

impl StoppedArgs {
    /// Whether the command is about stopped folders.
    pub(super) fn is_given(&self) -> Result<bool, Failure> {
        if self.data_dir.is_empty() && self.store.has_flag() {
            return Err(Failure::Usage(
                "a running cluster writes to its own backup store; a store on the command line needs --data-dir"
                    .to_owned(),
            ));
        }
        Ok(!self.data_dir.is_empty())
    }

    pub(super) fn run(self, backup_id: Option<u64>, format: Format) -> Result<(), Failure> {
        if backup_id == Some(0) {
            return Err(Failure::Usage("the id of a backup must be 1 or more".to_owned()));
        }
        let (store, scratch) = (self.store.open()?, scratch_in(self.scratch_dir.as_ref())?);
        server::provide_temporary_folder(scratch.path());
        let location = self.store.documents(&self.documents)?;
        let absolute = |path: &PathBuf| path.canonicalize().unwrap_or_else(|_| path.clone());
        let settings = StoppedSettings {
            backup_id,
            data_dirs: self.data_dir.iter().map(absolute).collect(),
            scratch: absolute(&scratch.path().to_owned()),
            documents: location.map(|it| server::open_documents(&it)).transpose()?,
            without_history: self.without_history,
        };
        let taken = server::runtime()?
            .block_on(async { back_up_stopped(&*store, &settings, &Environment::system()) });
        let taken = taken.map_err(|error| {
            let code = match error {
                BackupError::Target { .. } => 3,
                BackupError::Conflict { .. } => 5,
                _ => 1,
            };
            Failure::guided(
                code,
                error.to_string(),
                "No backup was taken, and the data folders are unchanged.",
            )
        })?;
        let (id, partitions) = (taken.manifest.backup_id, taken.manifest.partition_count);
        let shown =
            backup_response(&OfflineStore { store: &*store, now_ms: 0 }.get(id).map_err(refused)?);
        if !taken.lacking_history.is_empty() && !self.without_history {
            eprintln!(
                "warning: the history of partition(s) {:?} is missing or has gaps",
                taken.lacking_history
            );
        }
        if taken.lacks_documents {
            eprintln!(
                "warning: the backup has no documents from a shared store; name the cluster's store with --documents-url or --documents-dir"
            );
        }
        if let Some(folder) = store.location() {
            warn_of_root_files(Path::new(&folder));
        }
        let sentence = format!(
            "Backup {id} is complete: {partitions} partition(s), {} bytes.",
            bytes_of(&shown)
        );
        format.done(&sentence, &json!(shown))
    }
}
