//! A broker whose exporters or stores are not the cluster's loses nothing, and says so. An intended change works.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use skep_backup::{DocumentTarget, FolderStore, RestoreSettings, restore};
use skep_broker_api::{
    Backend, BackupState, Environment, ExporterChange, FeatureLevel, ManageRequest, SharedSettings,
};
use skep_data_folder::DataLocation;
use skep_documents::{Documents, Folder, Metadata};
use skep_exporter::{Argument, Arguments, Kind, Wish, build};
use skep_node::{BrokerConfig, RunningNode};

use crate::backup::{ended, restore_settings};
use crate::copies::copy_folder;
use crate::support::*;

/// The settings of a broker, with paths below the test's folder.
#[derive(Clone, Copy, Default)]
struct Flags {
    exports: bool,
    backups: Option<&'static str>,
    documents: Option<&'static str>,
    is_held: bool,
}

const BACKUPS: Flags =
    Flags { exports: false, backups: Some("share"), documents: None, is_held: false };
const DOCUMENTS: Flags = Flags { documents: Some("documents"), ..BACKUPS };

/// One partition on a standalone broker, or on three.
struct Cluster {
    folder: tempfile::TempDir,
    peers: BTreeMap<u32, String>,
    brokers: BTreeMap<u32, RunningNode>,
    documents: Option<Documents>,
}

impl Cluster {
    async fn start(size: u32, flags: Flags) -> Self {
        let (folder, peers) = (tempfile::tempdir().unwrap(), free_addresses(size));
        let mut cluster = Self { folder, peers, brokers: BTreeMap::new(), documents: None };
        cluster.restart_all(flags).await;
        deploy_to(&cluster.brokers[&0]).await;
        cluster
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    async fn node(&self, id: u32, data: &str, flags: Flags) -> (RunningNode, Option<Documents>) {
        let mut config = BrokerConfig {
            data: DataLocation::Folder(self.path(data)),
            partitions: 1,
            journal_segment_bytes: 128 * 1024,
            checkpoint_log_bytes: 4 * 1024,
            backup_dir: flags.backups.map(|it| self.path(it)),
            max_feature_level: if flags.is_held { FeatureLevel::V4 } else { FeatureLevel::LATEST },
            ..config(id, &self.peers, 3)
        };
        config.cluster.take_if(|_| self.peers.len() == 1);
        let documents = flags.documents.map(|it| Documents::new(Folder::shared(self.path(it))));
        config.backups.documents.clone_from(&documents);
        if flags.exports {
            let mut arguments = Arguments::default();
            let value = self.path("records.jsonl").display().to_string();
            arguments.add("path", Argument { place: "path".to_owned(), value });
            let runtime = tokio::runtime::Handle::current();
            let exporter = build("audit", Kind::File, "8.9.0", &mut arguments, &runtime).unwrap();
            exporter.control.want(Wish::default());
            config.readers.push(exporter.reader);
        }
        (RunningNode::start(config, Environment::system()).await.unwrap(), documents)
    }

    async fn restart(&mut self, id: u32, flags: Flags) {
        if let Some(node) = self.brokers.remove(&id) {
            node.shutdown().await;
        }
        let (node, documents) = self.node(id, &id.to_string(), flags).await;
        self.brokers.insert(id, node);
        self.documents = documents;
    }

    async fn restart_all(&mut self, flags: Flags) {
        self.stop().await;
        for id in self.peers.clone().into_keys() {
            self.restart(id, flags).await;
        }
        until_ready(self.brokers.values()).await;
    }

    async fn stop(&mut self) {
        let brokers = std::mem::take(&mut self.brokers);
        futures::future::join_all(brokers.values().map(RunningNode::shutdown)).await;
    }

    async fn until_recorded(&self, is_so: fn(&SharedSettings) -> bool) {
        for node in self.brokers.values() {
            eventually(async || node.cluster_config().unwrap(), |it| is_so(&it.settings)).await;
        }
    }

    async fn until_quiet(&self) {
        for node in self.brokers.values() {
            eventually(async || problems(node), String::is_empty).await;
        }
    }

    async fn back_up(&self, id: u64) {
        back_up(&self.brokers[&0], id).await;
    }

    /// Starts more instances than a segment of the journal holds.
    async fn work(&self) -> Vec<u64> {
        let mut keys = Vec::new();
        for _ in 0..200 {
            keys.push(instance_of(create(&self.brokers[&0], 1).await.unwrap()));
        }
        keys
    }

    fn upload(&self, id: &str) -> Result<(), skep_documents::Error> {
        tokio::task::block_in_place(|| {
            let documents = self.documents.as_ref().unwrap();
            let mut spool = documents.spool()?;
            spool.append(b"contract")?;
            let content = spool.finish();
            documents
                .create(Some(id.to_owned()), Metadata::default(), (&mut spool, content), 0)
                .map(drop)
        })
    }
}

fn problems(node: &RunningNode) -> String {
    [node.settings_warnings(), node.outages()].concat().join(". ")
}

async fn until_problem(node: &RunningNode, text: &str) -> String {
    eventually(async || problems(node), |it| it.contains(text)).await
}

async fn back_up(node: &RunningNode, id: u64) {
    node.backups().unwrap().take(id).await.unwrap();
    let status = ended(node, id).await;
    assert_eq!(status.state, BackupState::Completed, "{status:?}");
}

/// Asserts that a broker neither takes nor deletes a backup, for this reason.
async fn assert_refuses(node: &RunningNode, reason: &str) {
    until_problem(node, reason).await;
    let backups = node.backups().unwrap();
    for error in [backups.take(9).await.unwrap_err(), backups.delete(1).await.unwrap_err()] {
        assert!(error.to_string().contains(reason), "{error}");
    }
}

/// Leaves an empty folder in the place of a share, and returns where that is now.
fn unmount(share: &Path) -> PathBuf {
    let away = share.with_extension("away");
    fs::rename(share, &away).unwrap();
    fs::create_dir(share).unwrap();
    away
}

fn mount(away: &Path) {
    // It fails unless the mount point is still empty.
    fs::rename(away, away.with_extension("")).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_exporter_that_is_missing_for_one_start_gets_every_record() {
    for size in [1, 3] {
        let exports = Flags { exports: true, ..Flags::default() };
        let mut cluster = Cluster::start(size, exports).await;
        cluster.until_recorded(|it| it.exporters.contains("audit")).await;
        cluster.restart_all(Flags::default()).await;
        until_problem(&cluster.brokers[&0], "skep exporters disable audit").await;
        let keys = cluster.work().await;
        // The new machines lack it too.
        for id in (0..size).filter(|_| size > 1) {
            cluster.brokers.remove(&id).unwrap().shutdown().await;
            fs::remove_dir_all(cluster.path(&id.to_string())).unwrap();
            cluster.restart(id, Flags::default()).await;
            until_ready(cluster.brokers.values()).await;
        }
        cluster.restart_all(exports).await;
        let missing = async || {
            let text = fs::read_to_string(cluster.path("records.jsonl")).unwrap_or_default();
            keys.iter().filter(|key| !text.contains(&key.to_string())).count()
        };
        eventually(missing, |it| *it == 0).await;
        cluster.until_quiet().await;
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn disabling_an_absent_exporter_releases_its_log_for_good() {
    for size in [1, 3] {
        let mut cluster = Cluster::start(size, Flags { exports: true, ..Flags::default() }).await;
        cluster.until_recorded(|it| it.exporters.contains("audit")).await;
        cluster.restart_all(Flags::default()).await;
        cluster.work().await;
        let node = cluster.brokers[&0].clone();
        let status = async || {
            node.manage(ManageRequest::Exporters).await.unwrap()[0]["partitions"][0].take()
        };
        eventually(status, |it| it["phase"] == "PAUSED" && it["lagRecords"].as_u64() > Some(200))
            .await;
        let (name, change) = ("audit".to_owned(), ExporterChange::Disable);
        node.manage(ManageRequest::Exporter { name, change }).await.unwrap();
        eventually(status, |it| it["phase"] == "DISABLED" && it["lagRecords"] == 0).await;
        cluster.until_quiet().await;
        drop(node);
        cluster.restart_all(Flags::default()).await;
        assert_eq!(
            cluster.brokers[&0].manage(ManageRequest::Exporters).await.unwrap(),
            serde_json::json!([])
        );
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_mount_point_is_not_the_document_store() {
    for size in [1, 3] {
        let mut cluster = Cluster::start(size, DOCUMENTS).await;
        cluster.upload("a").unwrap();
        cluster.until_recorded(|it| it.document_store.is_some()).await;
        cluster.back_up(1).await;
        let away = unmount(&cluster.path("documents"));
        assert!(cluster.upload("b").unwrap_err().to_string().contains("Mount the share"));
        cluster.restart_all(DOCUMENTS).await;
        assert_refuses(&cluster.brokers[&0], "is not the cluster's document store").await;
        let read = tokio::task::block_in_place(|| {
            cluster.documents.as_ref().unwrap().open("a", 0).map(drop)
        });
        assert!(matches!(read, Err(skep_documents::Error::Store(_))), "{read:?}");
        mount(&away);
        cluster.until_quiet().await;
        cluster.back_up(2).await;

        cluster.restart_all(BACKUPS).await;
        assert_refuses(&cluster.brokers[&0], "has no document store").await;
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_document_store_moves_with_its_files_or_while_it_is_empty() {
    let mut cluster = Cluster::start(1, Flags { documents: Some("unused"), ..BACKUPS }).await;
    cluster.upload("a").unwrap();
    cluster.until_recorded(|it| it.document_store.is_some()).await;
    tokio::task::block_in_place(|| cluster.documents.as_ref().unwrap().delete("a", 0)).unwrap();
    cluster.until_recorded(|it| it.document_store.is_none()).await;
    cluster.restart_all(DOCUMENTS).await;
    cluster.upload("a").unwrap();
    cluster.until_recorded(|it| it.document_store.is_some()).await;
    for folder in ["content", "overflow"] {
        copy_folder(&cluster.path("documents").join(folder), &cluster.path("moved").join(folder));
    }
    cluster.restart_all(Flags { documents: Some("moved"), ..BACKUPS }).await;
    cluster.upload("b").unwrap();

    // The documents are lost for good.
    cluster.restart_all(Flags { documents: Some("new"), ..BACKUPS }).await;
    let problem = until_problem(&cluster.brokers[&0], "lacks the file overflow/identity/").await;
    let marker = problem.split("lacks the file ").nth(1).unwrap().split('.').next().unwrap();
    fs::create_dir_all(cluster.path("new/overflow/identity")).unwrap();
    fs::write(cluster.path("new").join(marker), "").unwrap();
    cluster.until_quiet().await;
    cluster.upload("c").unwrap();
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_on_a_copy_of_the_document_store_is_reported_until_all_have_the_same() {
    let mut cluster = Cluster::start(3, DOCUMENTS).await;
    cluster.upload("a").unwrap();
    cluster.until_recorded(|it| it.document_probe.is_some()).await;
    cluster.back_up(1).await;
    copy_folder(&cluster.path("documents"), &cluster.path("moved"));
    let moved = Flags { documents: Some("moved"), ..BACKUPS };
    // A mistake on one broker is undone, and then all are moved one by one.
    for (ids, last) in [(vec![0], (0, DOCUMENTS)), (vec![0, 1], (2, moved))] {
        for id in ids {
            cluster.restart(id, moved).await;
            until_ready(cluster.brokers.values()).await;
        }
        for node in cluster.brokers.values() {
            until_problem(node, "different copies of the document store").await;
        }
        if last.0 == 0 {
            assert_refuses(&cluster.brokers[&0], "different copies of the document store").await;
        }
        let before = cluster.brokers[&1].cluster_config().unwrap().settings.document_probe.clone();
        cluster.restart(last.0, last.1).await;
        let probe =
            async || cluster.brokers[&1].cluster_config().unwrap().settings.document_probe.clone();
        eventually(probe, |it| *it != before).await;
        cluster.until_quiet().await;
    }
    until_ready(cluster.brokers.values()).await;
    cluster.back_up(2).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_mount_point_is_noticed_at_the_first_start_after_a_restore() {
    for size in [1, 3] {
        let mut cluster = Cluster::start(size, DOCUMENTS).await;
        cluster.upload("a").unwrap();
        cluster.until_recorded(|it| it.backup_store.is_some()).await;
        cluster.back_up(1).await;
        cluster.stop().await;
        fs::remove_dir_all(cluster.path("documents")).unwrap();
        fs::create_dir(cluster.path("documents")).unwrap();
        let (env, peers) = (Environment::system(), cluster.peers.clone());
        let store = FolderStore::new(env.disk.clone(), cluster.path("share"));
        for id in 0..size {
            let data_dir = cluster.path(&id.to_string());
            fs::remove_dir_all(&data_dir).unwrap();
            let settings = RestoreSettings {
                data_dir,
                brokers: if size > 1 { peers.clone() } else { BTreeMap::new() },
                partitions: None,
                cluster_id: None,
                documents: DocumentTarget::Store(Documents::new(Folder::shared(
                    cluster.path("documents"),
                ))),
                ..restore_settings(Path::new(""), id, &peers)
            };
            let runtime = tokio::runtime::Handle::current();
            tokio::task::block_in_place(|| runtime.block_on(restore(&store, &settings, &env)))
                .unwrap();
        }
        let away = ["documents", "share"].map(|it| unmount(&cluster.path(it)));
        cluster.restart_all(DOCUMENTS).await;
        assert!(cluster.upload("b").unwrap_err().to_string().contains("Mount the share"));
        for node in cluster.brokers.values() {
            until_problem(node, "is not the cluster's document store").await;
            until_problem(node, "is not the cluster's backup store").await;
        }
        away.iter().for_each(|it| mount(it));
        cluster.until_quiet().await;
        cluster.until_recorded(|it| !it.writer_tokens.is_empty()).await;
        cluster.back_up(2).await;
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_mount_point_is_not_the_backup_store() {
    for size in [1, 3] {
        let mut cluster = Cluster::start(size, BACKUPS).await;
        cluster.back_up(1).await;
        cluster.until_recorded(|it| !it.backup_folders.is_empty()).await;
        cluster.stop().await;
        let away = unmount(&cluster.path("share"));
        // A start without the flag does not make the cluster forget the folder.
        cluster.restart_all(Flags::default()).await;
        cluster.until_recorded(|it| it.backup_store.is_none()).await;
        cluster.restart_all(BACKUPS).await;
        assert_refuses(&cluster.brokers[&0], "Mount the share").await;
        cluster.brokers[&0].backups().unwrap().list().await.unwrap_err();
        mount(&away);
        cluster.until_quiet().await;
        cluster.back_up(2).await;
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_store_changes_when_all_brokers_have_the_new_one() {
    let mut cluster = Cluster::start(3, BACKUPS).await;
    cluster.back_up(1).await;
    cluster.until_recorded(|it| !it.backup_folders.is_empty()).await;
    for id in 0..3 {
        cluster.restart(id, Flags { backups: Some("new"), ..BACKUPS }).await;
        until_ready(cluster.brokers.values()).await;
        if id == 0 {
            assert_refuses(&cluster.brokers[&0], "give all brokers the same").await;
            assert_eq!(problems(&cluster.brokers[&1]), "");
        }
    }
    cluster.until_quiet().await;
    cluster.back_up(2).await;
    assert!(
        cluster.path("new/2/manifest.json").exists()
            && cluster.path("share/1/manifest.json").exists()
    );

    cluster.restart_all(Flags::default()).await;
    cluster.until_recorded(|it| it.backup_store.is_none()).await;
    cluster.until_quiet().await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_into_folders_that_are_not_shared_ends() {
    let mut cluster = Cluster::start(3, Flags::default()).await;
    for (id, folder) in [(0, "a"), (1, "b"), (2, "c")] {
        cluster.restart(id, Flags { backups: Some(folder), ..BACKUPS }).await;
        until_ready(cluster.brokers.values()).await;
        cluster.until_recorded(|it| it.backup_store.is_some()).await;
    }
    let leader = crate::readers::leader(&cluster.brokers[&0].topology()).unwrap();
    for node in cluster.brokers.iter().filter(|(id, _)| **id != leader).map(|it| it.1) {
        let reason = match node.backups().unwrap().take_next(0).await {
            Ok(id) => ended(node, id).await.failure_reason.unwrap(),
            Err(error) => error.to_string(),
        };
        assert!(reason.contains("one shared file system"), "{reason}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_does_not_write_the_backups_of_its_original() {
    for is_snapshot in [false, true] {
        let mut cluster = Cluster::start(1, BACKUPS).await;
        cluster.back_up(1).await;
        cluster.until_recorded(|it| !it.writer_tokens.is_empty()).await;
        cluster.stop().await;
        copy_folder(&cluster.path("0"), &cluster.path("copy"));
        cluster.restart_all(BACKUPS).await;
        cluster.until_recorded(|it| it.writer_tokens.len() > 1).await;
        cluster.back_up(2).await;
        if is_snapshot {
            // The copy of a running machine knows the newest token.
            fs::copy(cluster.path("0/recovery.json"), cluster.path("copy/recovery.json")).unwrap();
        }
        let (copy, _) = cluster.node(0, "copy", BACKUPS).await;
        assert_refuses(&copy, "another copy of this cluster").await;
        cluster.back_up(3).await;
        assert_eq!(problems(&cluster.brokers[&0]), "");

        cluster.stop().await;
        let problem = problems(&copy);
        let token = problem.split("and delete ").nth(1).unwrap().split(' ').next().unwrap();
        fs::remove_file(cluster.path("share").join(token)).unwrap();
        eventually(async || problems(&copy), String::is_empty).await;
        back_up(&copy, 4).await;
        copy.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_original_takes_the_store_back_from_a_copy_that_knew_its_token() {
    let mut cluster = Cluster::start(1, BACKUPS).await;
    cluster.until_recorded(|it| !it.writer_tokens.is_empty()).await;
    cluster.back_up(1).await;
    cluster.until_recorded(|it| !it.backup_folders.is_empty()).await;
    copy_folder(&cluster.path("0"), &cluster.path("copy"));
    // The age of the original's claim is the subject of the test.
    tokio::time::sleep(std::time::Duration::from_secs(10)).await;
    let (copy, _) = cluster.node(0, "copy", BACKUPS).await;
    assert_refuses(&copy, "another copy of this cluster").await;
    cluster.back_up(2).await;
    assert_eq!(problems(&cluster.brokers[&0]), "");
    copy.shutdown().await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_recorded_while_a_rollback_is_possible() {
    let held = Flags { exports: true, is_held: true, ..DOCUMENTS };
    let mut cluster = Cluster::start(1, held).await;
    cluster.upload("a").unwrap();
    cluster.back_up(1).await;
    cluster.restart_all(held).await;
    cluster.back_up(2).await;
    assert!(cluster.brokers[&0].cluster_config().unwrap().settings.is_empty());

    cluster.restart_all(Flags { is_held: false, ..held }).await;
    let is_all = |it: &SharedSettings| {
        it.document_store.is_some()
            && [it.exporters.len(), it.backup_folders.len(), it.writer_tokens.len()] == [1; 3]
    };
    cluster.until_recorded(is_all).await;
    cluster.until_quiet().await;
    cluster.stop().await;
}
