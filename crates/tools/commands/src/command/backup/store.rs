//! The flags that name a backup store, for commands that use it without a node.

use std::sync::Arc;

use clap::Args;
use skep_backup::FolderStore;
use skep_broker_api::{BackupError, BackupStore};
use skep_config::settings::BACKUP_URL;
use skep_config::{BackupLocation, DocumentLocation, DocumentOptions, StoreOptions};
use skep_env::OsDisk;
use skep_object_storage::Bucket;

use crate::command::serve::{ConfigFile, environment};
use crate::failure::Failure;

#[derive(Debug, Args)]
pub(crate) struct StoreArgs {
    #[command(flatten)]
    file: ConfigFile,

    #[command(flatten)]
    options: StoreOptions,
}

impl StoreArgs {
    /// Whether the command line describes a store, with flags or with a file.
    pub(crate) fn has_flag(&self) -> bool {
        !self.options.is_empty() || self.file.is_flag()
    }

    /// The store of the flags, the environment or the file. `url` stands in for a missing `--backup-url`.
    pub(crate) fn find(&self, url: Option<&str>) -> Result<Option<Box<dyn BackupStore>>, Failure> {
        let options =
            url.into_iter().fold(self.options.clone(), |options, url| options.or(&BACKUP_URL, url));
        Ok(match BackupLocation::resolve(&options, &environment(), self.file.path())? {
            Some(BackupLocation::Folder(folder)) => {
                Some(Box::new(FolderStore::new(Arc::new(OsDisk), folder)))
            }
            Some(BackupLocation::Bucket(config)) => {
                Some(Box::new(Bucket::new(&config).map_err(Failure::Local)?))
            }
            None => None,
        })
    }

    /// The document store of these flags, the environment or the file; `None` for the default.
    pub(crate) fn documents(
        &self,
        options: &DocumentOptions,
    ) -> Result<Option<DocumentLocation>, Failure> {
        DocumentLocation::resolve(options, &environment(), self.file.path())
    }

    pub(crate) fn open(&self) -> Result<Box<dyn BackupStore>, Failure> {
        self.find(None)?.ok_or_else(|| {
            Failure::guided(
                2,
                "no backup store is set".to_owned(),
                "Name it with --backup-dir or --backup-url.",
            )
        })
    }
}

/// The failure of a direct request to the store, with the exit code that a node's response would give.
pub(crate) fn refused(error: BackupError) -> Failure {
    let (code, advice) = match error {
        BackupError::NotFound { .. } => (4, "Check the ID and the store."),
        BackupError::Conflict { .. } => (5, "See `skep backup list`."),
        _ => (7, "Check the store's settings, and retry."),
    };
    Failure::guided(code, error.to_string(), advice)
}
