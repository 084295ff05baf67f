//! Compares a broker's backup store with the cluster's, which changes when all brokers have the same new one.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use skep_backup::{ClusterSource, FolderIdentity};
use skep_broker_api::{BackupStore, ClusterConfig, MANIFEST, SettingsChange};
use skep_env::watch;

use super::{Mismatch, Watcher};
use crate::limits::SETTINGS_TIMEOUT;
use crate::rpc::{NodeRequest, call_all};

/// The backup store of this broker.
#[derive(Clone)]
pub(in crate::node) struct OwnBackupStore {
    pub(in crate::node) store: Arc<dyn BackupStore>,
    /// `None` for a bucket, whose id is its URL.
    pub(in crate::node) folder: Option<Arc<FolderIdentity>>,
    pub(in crate::node) cluster: ClusterSource,
}

impl OwnBackupStore {
    /// Makes writes fail while a folder in which the cluster has had a backup lacks its marker.
    pub(super) fn guard(&self, configs: watch::Receiver<Option<Arc<ClusterConfig>>>) {
        let Some((folder, path)) = self.folder.as_ref().zip(self.store.location()) else { return };
        folder
            .expect(move || configs.borrow().as_ref()?.settings.backup_folders.get(&path).cloned());
    }

    fn name(&self) -> String {
        self.store.url().or_else(|| self.store.location()).unwrap_or_default()
    }

    fn has(&self, id: &str) -> io::Result<bool> {
        self.folder.as_ref().map_or_else(|| Ok(self.name() == id), |it| it.has(id))
    }

    fn ids(&self, random: u64) -> io::Result<Vec<String>> {
        self.folder.as_ref().map_or_else(|| Ok(vec![self.name()]), |it| it.ids_or_new(random))
    }

    /// Whether its newest backup is complete.
    fn has_backup(&self) -> io::Result<bool> {
        let Some(newest) = self.store.list()?.pop() else { return Ok(false) };
        Ok(self.store.files(newest, "")?.iter().any(|it| it == MANIFEST))
    }
}

/// The store that the brokers agree on, from the ids that each has: `Some(None)` if none has a store.
fn unanimous(brokers: &[Vec<String>]) -> Option<Option<String>> {
    let stores = || brokers.iter().filter(|it| !it.is_empty());
    let Some(first) = stores().next() else { return Some(None) };
    first.iter().filter(|id| stores().all(|it| it.contains(id))).min().cloned().map(Some)
}

impl Watcher {
    pub(super) async fn compare_backups(&self, config: &ClusterConfig) -> io::Result<()> {
        let node = self.node.upgrade().and_then(|it| it.layout.node_id);
        let Some(node) = node.filter(|_| self.may_record()) else { return Ok(()) };
        let recorded = config.settings.backup_store.clone();
        if let Some(own) = &self.own.backups {
            let expected = config.settings.backup_folders.get(&own.name());
            match (&own.folder, expected) {
                // A store of a test has no identity.
                (None, _) if own.store.url().is_none() => return Ok(()),
                (Some(folder), Some(id)) if !folder.has(id)? => {
                    let mismatch = Mismatch { id: recorded, reason: folder.loss_of(id) };
                    self.findings.set_backup_store(None, Some(mismatch));
                    return Ok(());
                }
                _ => {}
            }
        }
        let Some(id) = recorded else {
            self.findings.set_backup_store(None, None);
            let Some(own) = &self.own.backups else { return Ok(()) };
            if let Some(mut ids) = self.ids_of(own, config).await? {
                self.record(config, SettingsChange::BackupStore { from: None, to: ids.pop() })
                    .await;
            }
            return Ok(());
        };
        let (ids, reason) = match &self.own.backups {
            None => (
                Some(Vec::new()),
                "this broker has no backup store, but the cluster has one".to_owned(),
            ),
            Some(own) => {
                let path = own.name();
                let is_known = config.settings.backup_folders.contains_key(&path);
                if own.has(&id)? {
                    self.findings.set_backup_store(Some(vec![id.clone()]), None);
                    if own.folder.is_some() && !is_known && own.has_backup()? {
                        self.record(config, SettingsChange::BackupFolder { store: id, path }).await;
                    }
                    return self.compare_writer(own).await;
                }
                let cluster = if id.contains("://") { &id } else { "another folder" };
                let reason =
                    format!("this broker's backup store is {path}, but the cluster's is {cluster}");
                (self.ids_of(own, config).await?, reason)
            }
        };
        let reason = format!(
            "{reason}, so it writes and deletes no backup; give all brokers the same --backup-url, or a --backup-dir on one \
             shared file system, or finish the rolling restart"
        );
        // A single broker adopts its store at once, and one without replicas needs none.
        let matters = config.brokers.len() > 1
            && (self.own.backups.is_some() || config.partitions_of(node).next().is_some());
        let mismatch = matters.then(|| Mismatch { id: Some(id.clone()), reason });
        self.findings.set_backup_store(ids.clone(), mismatch);
        if let Some(ids) = ids
            && let Some(to) = self.poll(config, node, ids).await
        {
            self.record(config, SettingsChange::BackupStore { from: Some(id), to }).await;
        }
        Ok(())
    }

    /// The ids of this broker's store, which gets a marker if it has none. `None` unless the configuration is the newest:
    /// an older one may not show that the folder is an empty mount point.
    async fn ids_of(
        &self,
        own: &OwnBackupStore,
        config: &ClusterConfig,
    ) -> io::Result<Option<Vec<String>>> {
        let is_newest = self.newest_version().await == Some(config.version);
        is_newest.then(|| own.ids(self.random.next_u64())).transpose()
    }

    /// Asks all other brokers for their stores, and returns the one that they agree on with this broker.
    async fn poll(
        &self,
        config: &ClusterConfig,
        node: u32,
        own: Vec<String>,
    ) -> Option<Option<String>> {
        let cluster = self.node.upgrade()?.cluster.clone();
        let mut responses: BTreeMap<u32, Option<Vec<String>>> =
            call_all(cluster.as_deref(), &NodeRequest::BackupStore, SETTINGS_TIMEOUT)
                .await
                .into_iter()
                .collect();
        responses.insert(node, Some(own));
        let all = config.brokers.keys().map(|id| responses.remove(id).flatten());
        unanimous(&all.collect::<Option<Vec<_>>>()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brokers_with_a_store_have_to_share_a_marker() {
        let of = |brokers: &[&str]| {
            let ids = |it: &&str| it.chars().map(String::from).collect();
            unanimous(&brokers.iter().map(ids).collect::<Vec<_>>())
        };
        assert_eq!(of(&["cb", "bc", "abc"]), Some(Some("b".to_owned())));
        assert_eq!(of(&["", "a"]), Some(Some("a".to_owned())));
        assert_eq!(of(&["a", "a", "b"]), None);
        assert_eq!(of(&["", ""]), Some(None));
    }
}
