//! The restore of a running broker: it selects a source, and fills a staging folder as the offline restore does (ADR 59).

use skep_broker_api::{
    BackupError, BackupId, BackupStore, ClusterConfig, Environment, Protection, Refusal, Restore,
    RestoreSelection, RestoreSource,
};
use skep_protocol::PartitionId;

use crate::archive::{PointQuery, find_restore_point, latest_point};
use crate::format::{Manifest, read_manifest};
use crate::owner::ClusterFacts;
use crate::restore::shape::{Shape, shape_of};
use crate::restore::{
    DocumentTarget, RestoreSettings, Restored, documents, fill_folder, fingerprint,
};

/// The running cluster that a restore has to fit.
#[derive(Clone, Debug)]
pub struct RestoreTarget {
    /// Its identity, size and access control.
    pub facts: ClusterFacts,
    /// It is a standalone broker.
    pub is_standalone: bool,
    /// It has a document store that its backups include.
    pub has_documents: bool,
}

/// What a restore into a staging folder has besides its settings.
pub struct OnlineRestore<'a> {
    /// The restore.
    pub restore: &'a Restore,
    /// The configuration of the restored cluster; `None` for a standalone broker.
    pub config: Option<ClusterConfig>,
    /// The start of the incarnation that it replaces, in epoch milliseconds.
    pub replaced_ms: i64,
    /// Called when a partition is begun, and with `true` when it is restored and verified.
    pub on_partition: &'a (dyn Fn(PartitionId, bool) + Sync),
}

/// Resolves a selection. It reads only manifests.
///
/// # Errors
/// Not found without a completed backup; invalid if the backup does not fit the cluster; or the store fails.
pub fn select_source(
    store: &dyn BackupStore,
    selection: RestoreSelection,
    target: &RestoreTarget,
) -> Result<RestoreSource, Refusal> {
    let (manifest, point) = match selection {
        RestoreSelection::Backup(id) => (read_manifest(store, id), None),
        RestoreSelection::Period { from_ms, to_ms } => {
            let period = from_ms.unwrap_or(i64::MIN)..=to_ms.unwrap_or(i64::MAX);
            let point = latest_point(store, &target.facts, &period)?;
            (read_point(store, point, &target.facts.owner.cluster_id), Some(point))
        }
    };
    let manifest = manifest.map_err(|error| match error {
        BackupError::Unusable { .. } => Refusal::not_found(error.to_string()),
        error => error.into(),
    })?;
    if let Some(reason) = mismatch(&manifest, target) {
        return Err(Refusal::invalid(format!("backup {} {reason}", manifest.backup_id)));
    }
    let mut backups = vec![manifest.full_backup_id(), manifest.backup_id];
    backups.dedup();
    let (at_ms, fingerprint) = (manifest.completed_at_ms, fingerprint(&manifest));
    Ok(RestoreSource { backups, point, at_ms, fingerprint })
}

fn read_point(
    store: &dyn BackupStore,
    (at_ms, started_ms): (i64, u64),
    cluster_id: &str,
) -> Result<Manifest, BackupError> {
    let cluster_id = Some(cluster_id.to_owned());
    find_restore_point(store, &PointQuery { at_ms, cluster_id, lineage: Some(started_ms) })
}

/// Why a backup does not fit a running cluster, and the remedy.
fn mismatch(manifest: &Manifest, target: &RestoreTarget) -> Option<String> {
    let ClusterFacts { owner, partition_count, protection, .. } = &target.facts;
    Some(if manifest.cluster_id != owner.cluster_id {
        format!(
            "belongs to cluster '{}', and this is '{}'; restore it offline with `skep restore --rename-cluster`",
            manifest.cluster_id, owner.cluster_id
        )
    } else if manifest.partition_count != *partition_count {
        format!(
            "has {} partitions, and this cluster has {partition_count}; restore it offline with `skep restore`",
            manifest.partition_count
        )
    } else if target.is_standalone && manifest.message_partitions != manifest.partition_count {
        "is of a cluster that was scaled to more partitions, which a standalone broker does not support; restore it \
         offline as a one-broker cluster"
            .to_owned()
    } else if manifest.protection > *protection {
        needs_protection(manifest.protection).to_owned()
    } else if manifest.has_documents() && !target.has_documents {
        "has documents, and this broker's backups include no document store; configure one, or restore offline with \
         `skep restore --without-documents`"
            .to_owned()
    } else {
        return None;
    })
}

fn needs_protection(protection: Protection) -> &'static str {
    match protection {
        Protection::MultiTenancy => {
            "is of a protected cluster; restart the nodes with --auth and --multi-tenancy first"
        }
        _ => "is of a protected cluster; restart the nodes with --auth first",
    }
}

/// Fills the staging folder `settings.data_dir`. The restored data keeps the cluster's access control.
///
/// # Errors
/// Those of [`crate::restore()`]; or this broker's store has something else under the source's name.
pub async fn stage(
    store: &dyn BackupStore,
    target: &RestoreTarget,
    settings: &RestoreSettings,
    online: &OnlineRestore<'_>,
    env: &Environment,
) -> Result<Restored, BackupError> {
    let id = settings.backup_id;
    let manifest = read_source(store, target, id, &online.restore.source)?;
    let refused = |reason: &str| BackupError::target(format!("backup {id} {reason}"));
    if let Some(reason) = mismatch(&manifest, target) {
        return Err(refused(&reason));
    }
    let shape = match online.config.clone() {
        None => shape_of(&manifest, settings)?,
        Some(config) => {
            let message_partitions = manifest.message_partitions;
            Shape::Cluster(Box::new(ClusterConfig { message_partitions, ..config }))
        }
    };
    let restored = fill_folder(store, manifest, shape, settings, Some(online), env).await?;
    // The backups of earlier releases reveal their protection only in their state.
    let found = Protection::of_folder(&*env.disk, &settings.data_dir);
    let found = found.map_err(BackupError::target)?;
    if found > target.facts.protection {
        return Err(refused(needs_protection(found)));
    }
    target.facts.protection.write(&*env.disk, &settings.data_dir).map_err(BackupError::target)?;
    Ok(restored)
}

fn read_source(
    store: &dyn BackupStore,
    target: &RestoreTarget,
    id: BackupId,
    source: &RestoreSource,
) -> Result<Manifest, BackupError> {
    let manifest = match source.point {
        Some(point) => read_point(store, point, &target.facts.owner.cluster_id)?,
        None => read_manifest(store, id)?,
    };
    if fingerprint(&manifest) == source.fingerprint {
        return Ok(manifest);
    }
    Err(BackupError::target(format!(
        "backup {id} differs from the coordinator's; give all brokers the same backup store"
    )))
}

/// Adds the documents that [`stage`] has only checked. It is idempotent.
///
/// # Errors
/// When the backup or the document store has changed since, or a store fails.
pub fn restore_documents(
    store: &dyn BackupStore,
    target: &RestoreTarget,
    settings: &RestoreSettings,
    source: &RestoreSource,
) -> Result<(), BackupError> {
    let DocumentTarget::Check(into) = &settings.documents else { return Ok(()) };
    let manifest = read_source(store, target, settings.backup_id, source)?;
    let settings =
        RestoreSettings { documents: DocumentTarget::Store(into.clone()), ..settings.clone() };
    documents::plan(store, &manifest, &settings)?
        .map_or(Ok(()), |it| it.import(store, &manifest, false).map(drop))
}
