//! Opens the backup store of a broker.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use skep_config::{BackupConfig, BackupLocation, check_writable};
use skep_env::{Deadline, blocking};
use skep_node::BackupSettings;
use skep_object_storage::Bucket;
use skep_terminal::failure::Failure;

/// The broker's backup folder and its other backup settings.
pub(crate) fn open(config: &BackupConfig) -> Result<(Option<PathBuf>, BackupSettings), Failure> {
    let BackupConfig { location, schedule, retention, archiving } = config.clone();
    let settings = BackupSettings { schedule, retention, archiving, ..BackupSettings::default() };
    Ok(match location {
        None => (None, settings),
        Some(BackupLocation::Folder(folder)) => {
            // It is enough for a restore, so the broker starts.
            let checked = folder.clone();
            let check =
                move || check_writable(&checked).map_err(|it| io::Error::other(it.to_string()));
            if let Err(problem) = blocking(|| Deadline::of_share(&folder).run(check)) {
                tracing::error!("backups will fail: {problem}");
            }
            (Some(folder), settings)
        }
        Some(BackupLocation::Bucket(config)) => {
            let bucket = Bucket::new(&config).map_err(Failure::Start)?;
            (None, BackupSettings { store: Some(Arc::new(bucket)), ..settings })
        }
    })
}
