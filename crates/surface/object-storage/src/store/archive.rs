//! Log archives in a bucket.

use std::io::{self, Read};

use futures::TryStreamExt;
use object_store::path::Path;
use skep_broker_api::{ARCHIVE, ArchiveStore, NewFile};

use super::Bucket;
use super::download::Download;
use super::upload::Upload;

impl Bucket {
    fn archive_key(&self, key: &str) -> Path {
        key.split('/').fold(self.url.prefix.clone().join(ARCHIVE), Path::join)
    }

    /// Names and sizes, sorted.
    fn list_archive(&self, folder: &str, after: &str) -> io::Result<Vec<(String, u64)>> {
        let (client, prefix) = (self.metadata.clone(), self.archive_key(folder));
        let offset = (!after.is_empty()).then(|| prefix.clone().join(after));
        let mut files: Vec<(String, u64)> = self.executor.run(async move {
            let objects = match &offset {
                Some(offset) => client.list_with_offset(Some(&prefix), offset),
                None => client.list(Some(&prefix)),
            };
            objects
                .map_ok(|it| (it.location.filename().unwrap_or_default().to_owned(), it.size))
                .try_collect()
                .await
        })?;
        files.retain(|(name, _)| name.as_str() > after);
        files.sort_unstable();
        Ok(files)
    }
}

impl ArchiveStore for Bucket {
    fn create_file(&self, key: &str) -> io::Result<Box<dyn NewFile>> {
        Ok(Box::new(Upload::new(self, self.archive_key(key))))
    }

    fn open_file(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        Ok(Box::new(Download::start(self, self.archive_key(key))?))
    }

    fn list_files(&self, folder: &str, after: &str) -> io::Result<Vec<String>> {
        Ok(self.list_archive(folder, after)?.into_iter().map(|(name, _)| name).collect())
    }

    fn list_sizes(&self, folder: &str) -> io::Result<Vec<(String, u64)>> {
        self.list_archive(folder, "")
    }

    fn remove_files(&self, keys: Vec<String>) -> io::Result<()> {
        self.remove(keys.iter().map(|key| self.archive_key(key)).collect())
    }
}
