//! Backups in a bucket.

mod archive;
mod documents;
mod download;
mod listing;
#[cfg(test)]
mod tests;
mod upload;

use std::io::{self, ErrorKind, Read};
use std::sync::Arc;

use bytes::Bytes;
use futures::{StreamExt, stream};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutMode};
use parking_lot::Mutex;
use skep_broker_api::{ArchiveStore, BackupId, BackupStore, Listing, NewFile, REQUEST};
use tokio::sync::Semaphore;

use crate::config::StoreConfig;
use crate::executor::Executor;
use crate::explain::Explainer;
use crate::limits;
use crate::location::StoreUrl;
use crate::provider::{self, Traffic};
use download::Download;
use listing::{Cache, Snapshot};
use upload::Upload;

/// Backups or documents under a prefix of a bucket.
pub struct Bucket {
    url: StoreUrl,
    executor: Arc<Executor>,
    metadata: Arc<dyn ObjectStore>,
    transfer: Arc<dyn ObjectStore>,
    /// Permits for part buffers.
    buffers: Arc<Semaphore>,
    cache: Mutex<Cache>,
}

impl Bucket {
    /// Creates the clients. It sends no request, so a broker starts while its store is down.
    ///
    /// # Errors
    /// When the settings are invalid, with cause and remedy.
    pub fn new(config: &StoreConfig) -> Result<Self, String> {
        let metadata = provider::client(config, Traffic::Metadata)?;
        Self::with_clients(config, metadata, provider::client(config, Traffic::Transfer)?)
    }

    fn with_clients(
        config: &StoreConfig,
        metadata: Arc<dyn ObjectStore>,
        transfer: Arc<dyn ObjectStore>,
    ) -> Result<Self, String> {
        let executor = Executor::new(Explainer::new(config))
            .map_err(|error| format!("cannot start the thread of the store: {error}"))?;
        Ok(Self {
            url: config.url.clone(),
            executor: Arc::new(executor),
            metadata,
            transfer,
            buffers: Arc::new(Semaphore::new(limits::PART_BUFFERS_MAX)),
            cache: Mutex::default(),
        })
    }

    fn key(&self, id: BackupId, name: &str) -> Path {
        let folder = self.url.prefix.clone().join(id.to_string());
        name.split('/').filter(|part| !part.is_empty()).fold(folder, Path::join)
    }

    fn remove(&self, keys: Vec<Path>) -> io::Result<()> {
        let client = self.metadata.clone();
        self.executor.run(async move {
            let mut results = client.delete_stream(stream::iter(keys).map(Ok).boxed());
            while let Some(result) = results.next().await {
                unless_missing(result)?;
            }
            Ok(())
        })
    }
}

fn unless_missing<T>(result: object_store::Result<T>) -> object_store::Result<Option<T>> {
    match result {
        Err(object_store::Error::NotFound { .. }) => Ok(None),
        other => other.map(Some),
    }
}

/// Reads a metadata file.
async fn read_small(client: Arc<dyn ObjectStore>, key: Path) -> object_store::Result<Bytes> {
    let response = client.get(&key).await?;
    if response.meta.size > limits::METADATA_BYTES_MAX {
        let source = format!("{key} is larger than a file of this kind can be").into();
        return Err(object_store::Error::Generic { store: "backup", source });
    }
    response.bytes().await
}

impl BackupStore for Bucket {
    fn list(&self) -> io::Result<Vec<BackupId>> {
        let (client, prefix) = (self.metadata.clone(), self.url.prefix.clone());
        let found =
            self.executor.run(async move { client.list_with_delimiter(Some(&prefix)).await })?;
        let folders = found.common_prefixes.iter().filter_map(Path::filename);
        let mut ids: Vec<_> = folders.filter_map(skep_broker_api::id_of).collect();
        ids.sort_unstable();
        ids.dedup();
        self.cache.lock().retain(|id, _| ids.binary_search(&id).is_ok());
        Ok(ids)
    }

    fn listing(&self, only: Option<BackupId>) -> io::Result<Box<dyn Listing + '_>> {
        Ok(Box::new(Snapshot::list(self, only)?.with_metadata()?))
    }

    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>> {
        Snapshot::list(self, Some(id))?.files(id, folder)
    }

    fn create(&self, id: BackupId, name: &str) -> io::Result<Box<dyn NewFile>> {
        Ok(Box::new(Upload::new(self, self.key(id, name))))
    }

    fn open(&self, id: BackupId, name: &str) -> io::Result<Box<dyn Read + Send>> {
        Ok(Box::new(Download::start(self, self.key(id, name))?))
    }

    fn put(&self, id: BackupId, name: &str, bytes: &[u8]) -> io::Result<()> {
        let (client, key, bytes) = (self.metadata.clone(), self.key(id, name), bytes.to_vec());
        self.executor.run(async move { client.put(&key, bytes.into()).await.map(drop) })
    }

    fn put_new(&self, id: BackupId, name: &str, bytes: &[u8]) -> io::Result<bool> {
        let (client, key) = (self.metadata.clone(), self.key(id, name));
        let bytes = Bytes::copy_from_slice(bytes);
        self.executor.run(async move {
            match client.put_opts(&key, bytes.clone().into(), PutMode::Create.into()).await {
                Ok(_) => Ok(true),
                // The retry of a request whose response was lost finds its own object.
                Err(object_store::Error::AlreadyExists { .. }) => {
                    Ok(unless_missing(read_small(client, key).await)? == Some(bytes))
                }
                // Without conditional writes, the coordinators notice a collision later and both fail.
                Err(error) if error.to_string().contains("status code: 501") => {
                    client.put(&key, bytes.into()).await.map(|_| true)
                }
                Err(error) => Err(error),
            }
        })
    }

    fn archive(&self) -> Option<&dyn ArchiveStore> {
        Some(self)
    }

    fn get(&self, id: BackupId, name: &str) -> io::Result<Option<Vec<u8>>> {
        match self.executor.run(read_small(self.metadata.clone(), self.key(id, name))) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            other => other.map(|bytes| Some(bytes.into())),
        }
    }

    fn delete(&self, id: BackupId, first: &str) -> io::Result<()> {
        let snapshot = Snapshot::list(self, Some(id))?;
        if snapshot.ids()?.is_empty() {
            return Err(self
                .executor
                .explainer
                .error(ErrorKind::NotFound, &format!("there is no backup {id}")));
        }
        // The request goes last: with it, the retention finishes an interrupted deletion.
        let step = |name: &str| if name == first { 0 } else { 1 + u8::from(name == REQUEST) };
        for current in 0..3 {
            let names = snapshot.names(id).filter(|name| step(name) == current);
            self.remove(names.map(|name| self.key(id, name)).collect())?;
        }
        Ok(())
    }

    fn location(&self) -> Option<String> {
        None
    }

    fn url(&self) -> Option<String> {
        Some(self.url.to_string())
    }

    fn close(&self) {
        self.executor.close();
    }
}

impl std::fmt::Debug for Bucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Bucket({})", self.url)
    }
}
