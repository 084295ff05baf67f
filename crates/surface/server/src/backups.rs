//! Opens the backup store of a broker.

use std::path::PathBuf;
use std::sync::Arc;

use skep_config::{BackupConfig, BackupLocation, check_writable};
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
            if let Err(problem) = check_writable(&folder) {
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
