//! A recursive listing, with metadata files cached by ETag: an unchanged file is never downloaded twice.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use object_store::ObjectMeta;
use object_store::path::Path;
use skep_broker_api::{
    BackupId, BackupStore, DOCUMENTS, Listing, MANIFEST, REQUEST, SUCCESSOR, id_of,
};

use super::{Bucket, read_small, unless_missing};
use crate::limits;

/// A backup and a name in it.
type File = (BackupId, String);

/// Metadata files, each with the version that it was listed with.
#[derive(Default)]
pub(super) struct Cache {
    files: BTreeMap<File, (String, Bytes)>,
    bytes: usize,
}

impl Cache {
    pub(super) fn retain(&mut self, keep: impl Fn(BackupId, &str) -> bool) {
        self.files.retain(|(id, name), _| keep(*id, name));
        self.bytes = self.files.values().map(|(_, bytes)| bytes.len()).sum();
    }

    fn insert(&mut self, file: File, version: String, bytes: &[u8]) {
        self.bytes -= self.files.remove(&file).map_or(0, |(_, old)| old.len());
        if self.bytes + bytes.len() <= limits::CACHE_BYTES_MAX {
            self.bytes += bytes.len();
            // A copy, because a response shares the connection's much larger buffer.
            self.files.insert(file, (version, Bytes::copy_from_slice(bytes)));
        }
    }
}

/// The files of all backups, or of one, at one time.
pub(super) struct Snapshot<'a> {
    bucket: &'a Bucket,
    /// The version of each file, by backup and name.
    backups: BTreeMap<BackupId, BTreeMap<String, String>>,
    contents: BTreeMap<File, Bytes>,
}

/// The backup file that an object is. Zeebe's backups also have numbered folders, and may share the prefix.
fn backup_file(prefix: &Path, object: &ObjectMeta) -> Option<(File, String)> {
    let parts: Vec<_> = object.location.prefix_match(prefix)?.collect();
    let parts: Vec<&str> = parts.iter().map(AsRef::as_ref).collect();
    let (id, name) = match parts[..] {
        [id, name] if [MANIFEST, REQUEST, DOCUMENTS, SUCCESSOR].contains(&name) => {
            (id, name.to_owned())
        }
        [id, folder, name] if folder.starts_with("partition-") && name.starts_with("node-") => {
            (id, format!("{folder}/{name}"))
        }
        _ => return None,
    };
    Some(((id_of(id)?, name), version_of(object)))
}

/// Changes whenever an object is written.
pub(super) fn version_of(object: &ObjectMeta) -> String {
    format!("{:?} {} {}", object.e_tag, object.last_modified, object.size)
}

impl<'a> Snapshot<'a> {
    pub(super) fn list(bucket: &'a Bucket, only: Option<BackupId>) -> io::Result<Self> {
        let (client, prefix) = (bucket.metadata.clone(), bucket.url.prefix.clone());
        let scope = only.map_or_else(|| prefix.clone(), |id| bucket.key(id, ""));
        let backups = bucket.executor.run(async move {
            let mut objects = client.list(Some(&scope));
            let mut backups = BTreeMap::<_, BTreeMap<_, _>>::new();
            while let Some(object) = objects.try_next().await? {
                if let Some(((id, name), version)) = backup_file(&prefix, &object) {
                    backups.entry(id).or_default().insert(name, version);
                }
            }
            Ok(backups)
        })?;
        Ok(Self { bucket, backups, contents: BTreeMap::new() })
    }

    pub(super) fn names(&self, id: BackupId) -> impl Iterator<Item = &str> {
        self.backups.get(&id).into_iter().flat_map(BTreeMap::keys).map(String::as_str)
    }

    /// Adds the files that a status is made of, downloading the changed ones concurrently.
    pub(super) fn with_metadata(mut self) -> io::Result<Self> {
        let (bucket, mut stale) = (self.bucket, Vec::new());
        let mut cache = bucket.cache.lock();
        // A manifest supersedes the other metadata of its backup, but older formats have their lineage in the request.
        let is_needed = |id: BackupId, name: &str| {
            [MANIFEST, REQUEST].contains(&name)
                || self.backups.get(&id).is_none_or(|files| !files.contains_key(MANIFEST))
        };
        cache.retain(is_needed);
        for (id, files) in &self.backups {
            for (name, version) in
                files.iter().filter(|(name, _)| name.ends_with(".json") && is_needed(*id, name))
            {
                let file = (*id, name.clone());
                match cache.files.get(&file).filter(|(cached, _)| cached == version) {
                    Some((_, bytes)) => _ = self.contents.insert(file, bytes.clone()),
                    None => stale.push((file, version.clone())),
                }
            }
        }
        drop(cache);
        let reads: Vec<_> = stale
            .iter()
            .map(|((id, name), _)| read_small(bucket.metadata.clone(), bucket.key(*id, name)))
            .collect();
        let reads = stream::iter(reads).buffered(limits::METADATA_READS_MAX).map(unless_missing);
        let fetched: Vec<Option<Bytes>> = bucket.executor.run(reads.try_collect())?;
        let mut cache = bucket.cache.lock();
        for ((file, version), bytes) in stale.into_iter().zip(fetched) {
            let Some(bytes) = bytes else { continue };
            cache.insert(file.clone(), version, &bytes);
            self.contents.insert(file, bytes);
        }
        Ok(self)
    }
}

impl Listing for Snapshot<'_> {
    fn ids(&self) -> io::Result<Vec<BackupId>> {
        Ok(self.backups.keys().copied().collect())
    }

    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>> {
        let parts = self.names(id).map(|name| name.split_once('/').unwrap_or(("", name)));
        Ok(parts.filter(|(parent, _)| *parent == folder).map(|(_, name)| name.to_owned()).collect())
    }

    fn get(&self, id: BackupId, name: &str) -> io::Result<Option<Vec<u8>>> {
        match self.contents.get(&(id, name.to_owned())) {
            Some(bytes) => Ok(Some(bytes.to_vec())),
            None if self.names(id).any(|listed| listed == name) => self.bucket.get(id, name),
            None => Ok(None),
        }
    }
}
