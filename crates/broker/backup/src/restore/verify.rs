//! Proves that a backup restores, by restoring all of its partitions into a scratch folder.

use std::collections::BTreeMap;
use std::path::Path;

use skep_broker_api::{BackupError, BackupId, BackupStore, Environment};
use skep_data_folder::limits::SMALL_SEGMENT_BYTES;

use crate::restore::documents::{DocumentTarget, in_data_folder};
use crate::restore::{RestoreSettings, Restored, restore};

/// Restores a backup into an empty folder, which the caller removes.
///
/// # Errors
/// Those of [`restore`].
pub async fn verify(
    store: &dyn BackupStore,
    backup_id: BackupId,
    scratch: &Path,
    env: &Environment,
) -> Result<Restored, BackupError> {
    let settings = RestoreSettings {
        backup_id,
        data_dir: scratch.to_owned(),
        node_id: 0,
        // A cluster of one broker can hold every backup. It is never started.
        brokers: BTreeMap::from([(0, "127.0.0.1:26502".to_owned())]),
        replication_factor: Some(1),
        partitions: None,
        cluster_id: None,
        rename_cluster: false,
        journal_segment_bytes: SMALL_SEGMENT_BYTES.into(),
        state: None,
        without_history: false,
        documents: DocumentTarget::Store(in_data_folder(scratch)),
    };
    restore(store, &settings, env).await
}
