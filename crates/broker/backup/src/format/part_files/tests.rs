//! Compression and sharing of a history, and what deletions and damage do to it.

use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;

use skep_broker_api::{BackupError, MANIFEST, REQUEST};
use skep_env::{Disk, DiskOperation, FaultyDisk, MemoryDisk, OsDisk};

use super::*;
use crate::folder_store::FolderStore;
use crate::format::{Manifest, format_of, missing_file, open_file, test_manifest, verify_file};
use crate::limits::BACKUP_CHUNK_BYTES_MIN;

struct Site {
    folder: tempfile::TempDir,
    store: FolderStore,
    cluster: ClusterFacts,
    node_id: u32,
}

/// A database with a chunk of each of these bytes. The last chunk is half full.
fn database(chunks: &[u8]) -> Vec<u8> {
    let chunks: Vec<_> = chunks.iter().map(|it| vec![*it; BACKUP_CHUNK_BYTES_MIN]).collect();
    let mut all = chunks.concat();
    all.truncate(all.len() - BACKUP_CHUNK_BYTES_MIN / 2);
    all
}

impl Site {
    fn on(disk: impl Disk + 'static) -> Self {
        let (folder, manifest) = (tempfile::tempdir().unwrap(), test_manifest(1));
        let cluster = ClusterFacts {
            mismatches: crate::owner::StoreMismatches::default(),
            writer_tokens: Vec::new(),
            owner: manifest.owner(),
            follows_loss: false,
            level: FeatureLevel::V5,
            protection: manifest.protection,
            partition_count: 2,
            message_partitions: 2,
            replication_factor: 1,
        };
        Self { store: FolderStore::new(Arc::new(disk), folder.path()), folder, cluster, node_id: 0 }
    }

    fn begin(&self, id: BackupId) -> PartFiles<'_> {
        let request = BackupRequest { checkpoint_id: Some(id), ..BackupRequest::default() };
        request.write(&self.store, id).unwrap();
        let Self { store, cluster, node_id, .. } = self;
        PartFiles { store, cluster, id, checkpoint: id, partition: 1, node_id: *node_id }
    }

    /// Writes a history in pieces that do not end with its chunks, and calls `before` with the number of each.
    fn write(
        &self,
        id: BackupId,
        chunks: &[u8],
        before: impl Fn(usize),
    ) -> Result<StoredFile, PartFailure> {
        let content = database(chunks);
        let pieces = content.chunks(BACKUP_CHUNK_BYTES_MIN * 3 / 4).enumerate();
        self.begin(id).write_history(
            content.len() as u64,
            pieces.map(|(number, piece)| {
                before(number);
                Ok(piece.to_vec())
            }),
        )
    }

    fn back_up(&self, id: BackupId, chunks: &[u8]) -> StoredFile {
        let (file, mut manifest) = (self.write(id, chunks, |_| {}).unwrap(), test_manifest(id));
        manifest.partitions[0].history = Some(file.clone());
        let format_version = format_of(&manifest.partitions, self.cluster.level);
        let manifest = Manifest { format_version, ..manifest };
        assert_eq!(manifest.violated_invariant(), None);
        self.store.put(id, MANIFEST, &manifest.encode().unwrap()).unwrap();
        self.assert_reads(id, &file, chunks);
        file
    }

    fn assert_reads(&self, id: BackupId, file: &StoredFile, chunks: &[u8]) {
        verify_file(&self.store, id, file).unwrap();
        let mut content = Vec::new();
        open_file(&self.store, id, file).unwrap().read_to_end(&mut content).unwrap();
        assert!(content == database(chunks), "backup {id} has another content");
    }

    fn path(&self, id: BackupId, name: &str) -> PathBuf {
        self.folder.path().join(id.to_string()).join(name)
    }

    /// The number of backups that have each chunk.
    fn references(&self, id: BackupId, file: &StoredFile) -> Vec<u64> {
        file.stored_names().map(|it| self.path(id, &it).metadata().unwrap().nlink()).collect()
    }

    fn damage(&self, id: BackupId, file: &StoredFile) -> String {
        match verify_file(&self.store, id, file).unwrap_err() {
            BackupError::Unusable { reason, .. } => reason,
            other => panic!("not reported as damage: {other}"),
        }
    }
}

#[test]
fn unchanged_chunks_are_stored_once_and_leave_with_their_last_backup() {
    let site = Site::on(OsDisk);
    let first = site.back_up(1, b"abc");
    let stored = first.stored_names().map(|it| site.path(1, &it).metadata().unwrap().len());
    assert_eq!(stored.sum::<u64>(), first.stored_bytes());
    assert!(first.stored_bytes() * 10 < first.bytes);
    let second = site.back_up(2, b"aXcd");
    assert_eq!(site.references(2, &second), [2, 1, 1, 1]);
    let third = site.back_up(3, b"aXcd");
    assert_eq!(site.references(3, &third), [3, 2, 2, 2]);
    site.store.delete(2, MANIFEST).unwrap();
    site.assert_reads(1, &first, b"abc");
    site.store.delete(1, MANIFEST).unwrap();
    assert_eq!(site.references(3, &third), [1; 4]);
    site.assert_reads(3, &third, b"aXcd");
}

#[test]
fn a_damaged_chunk_is_named_and_the_next_backup_does_not_inherit_it() {
    let damages: [fn(&mut Vec<u8>); 5] = [
        |it| it[40] ^= 1,
        |it| *it.last_mut().unwrap() ^= 1,
        |it| it.truncate(it.len() - 1),
        |it| it.push(0),
        Vec::clear,
    ];
    for damage in damages {
        let site = Site::on(OsDisk);
        let (_, file) = (site.back_up(1, b"ab"), site.back_up(2, b"ab"));
        let name = file.chunk_name(0);
        let mut bytes = std::fs::read(site.path(1, &name)).unwrap();
        damage(&mut bytes);
        std::fs::write(site.path(1, &name), bytes).unwrap();
        for id in [1, 2] {
            let reason = site.damage(id, &file);
            assert!(reason.starts_with(&format!("its file {name} is damaged")), "{reason}");
        }
        assert_eq!(site.references(3, &site.back_up(3, b"ab")), [1, 3]);
    }
}

#[test]
fn a_missing_or_misplaced_chunk_is_noticed_and_written_again() {
    let site = Site::on(OsDisk);
    let file = site.back_up(1, b"abc");
    let name = file.chunk_name(1);
    std::fs::remove_file(site.path(1, &name)).unwrap();
    assert_eq!(site.damage(1, &file), format!("its file {name} is missing"));
    let part = read_manifest(&site.store, 1).unwrap().partitions.remove(0);
    site.store.put(1, &part.log.name, b"log").unwrap();
    let missing = missing_file(&*site.store.listing(None).unwrap(), 1, [&part], false);
    assert_eq!(missing.unwrap().as_ref(), Some(&name));
    assert_eq!(site.references(2, &site.back_up(2, b"abc")), [2, 1, 2]);
    std::fs::copy(site.path(2, &file.chunk_name(0)), site.path(2, &name)).unwrap();
    assert!(site.damage(2, &file).contains("checksum mismatch"));
    assert_eq!(site.references(3, &site.back_up(3, b"abc")), [3, 1, 3]);
}

#[test]
fn a_failing_store_is_no_damage() {
    let disk = FaultyDisk::new(Arc::new(OsDisk));
    let faults = disk.faults();
    let site = Site::on(disk);
    let file = site.back_up(1, b"a");
    faults.fail_always(DiskOperation::Read, io::ErrorKind::InvalidInput);
    let error = verify_file(&site.store, 1, &file).unwrap_err();
    assert!(matches!(error, BackupError::Store { .. }), "{error}");
}

#[test]
fn the_earlier_backup_may_be_deleted_at_any_time() {
    for at in 0..4 {
        let site = Site::on(OsDisk);
        site.back_up(1, b"abc");
        let delete = |number| {
            if number == at {
                site.store.delete(1, MANIFEST).unwrap();
            }
        };
        let file = site.write(2, b"abc", delete).unwrap();
        site.assert_reads(2, &file, b"abc");
        assert_eq!(site.store.list().unwrap(), [2]);
    }
}

#[test]
fn a_repeated_part_replaces_its_links_and_leaves_the_earlier_backup_intact() {
    let site = Site::on(OsDisk);
    let first = site.back_up(1, b"abc");
    site.write(2, b"abc", |_| {}).unwrap();
    assert_eq!(site.references(2, &site.back_up(2, b"aXc")), [2, 1, 2]);
    site.assert_reads(1, &first, b"abc");
}

#[test]
fn a_backup_that_is_deleted_while_it_is_written_leaves_no_orphans() {
    let site = Site::on(OsDisk);
    let file = site.back_up(1, b"abc");
    let delete = |number| {
        if number == 2 {
            site.store.delete(2, MANIFEST).unwrap();
        }
    };
    assert!(site.write(2, b"abc", delete).unwrap_err().reason.contains("was deleted"));
    // A chunk that was being compressed meanwhile.
    site.store.put(2, &file.chunk_name(1), b"late").unwrap();
    site.begin(3);
    std::fs::remove_file(site.path(1, REQUEST)).unwrap();
    (1..=4).for_each(|id| BackupRequest::remove_orphans(&site.store, id));
    assert_eq!(site.store.list().unwrap(), [1, 3]);
    assert_eq!(site.references(1, &file), [1; 3]);
}

#[test]
fn only_the_same_replica_of_the_same_cluster_shares() {
    let mut site = Site::on(OsDisk);
    site.back_up(1, b"a");
    site.node_id = 1;
    assert_eq!(site.references(2, &site.back_up(2, b"a")), [1]);
    site.node_id = 0;
    assert_eq!(site.references(3, &site.back_up(3, b"a")), [2], "the leadership has returned");
    site.cluster.owner.lineage.id += 1;
    assert_eq!(site.references(4, &site.back_up(4, b"a")), [1]);
}

#[test]
fn a_disk_without_hard_links_gets_copies() {
    let site = Site::on(MemoryDisk::new());
    assert_eq!(site.back_up(1, b"ab"), site.back_up(2, b"ab"));
}

#[test]
fn nothing_is_compressed_below_feature_level_5() {
    let mut site = Site::on(OsDisk);
    site.cluster.level = FeatureLevel::V4;
    let file = site.back_up(1, b"ab");
    assert!(std::fs::read(site.path(1, "partition-1/node-0.sqlite")).unwrap() == database(b"ab"));
    assert!(!serde_json::to_string(&file).unwrap().contains("gzip"));
    assert_eq!(read_manifest(&site.store, 1).unwrap().format_version, 5);
    site.cluster.level = FeatureLevel::V5;
    assert_eq!(site.references(2, &site.back_up(2, b"ab")), [1, 1]);
}

#[test]
fn chunks_grow_with_a_large_history() {
    let kib = [0, 4 << 30, (4 << 30) + 1, 64 << 30, u64::MAX].map(|it| chunk_bytes(it) / 1024);
    assert_eq!(kib, [256, 256, 512, 4096, 4096]);
}

#[test]
fn a_part_fails_if_its_links_are_not_durable() {
    let disk = FaultyDisk::new(Arc::new(OsDisk));
    let faults = disk.faults();
    let site = Site::on(disk);
    site.back_up(1, b"ab");
    let fail = |_| faults.fail_always(DiskOperation::SyncDir, io::ErrorKind::Other);
    assert!(site.write(2, b"ab", fail).unwrap_err().reason.contains("store cannot be used"));
}
