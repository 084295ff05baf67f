//! Stores the cluster configuration: the newest known version and, on members of the metadata group, the checkpoint of
//! its log.

use std::io;
use std::io::{Cursor, Read};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_broker_api::{CLUSTER_CONFIG_FILE, ClusterConfig, decode_config, stored_config};
use skep_env::{Disk, read_file, replace_file};
use skep_protocol::EntryId;
use skep_raft::{CheckpointView, OpenSnapshot, SnapshotSink, SnapshotStore};

use crate::limits::CLUSTER_CONFIG_BYTES_MAX;

/// The state of a replica of the metadata group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Checkpoint {
    /// The last entry that it reflects.
    pub(crate) entry: EntryId,
    /// Raft's metadata.
    pub(crate) replication: Vec<u8>,
    /// The configuration, once one has been committed.
    pub(crate) config: Option<ClusterConfig>,
}

/// Its layout on disk.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StoredCheckpoint {
    term: u64,
    index: u64,
    replication: String,
    config: Option<serde_json::Value>,
}

impl Checkpoint {
    fn encode(&self) -> io::Result<Vec<u8>> {
        let config = self.config.as_ref().map(serde_json::to_value).transpose()?;
        // Raft's metadata is JSON, so it is valid UTF-8.
        let replication = String::from_utf8(self.replication.clone()).map_err(io::Error::other)?;
        let EntryId { term, index } = self.entry;
        Ok(serde_json::to_vec(&StoredCheckpoint { term, index, replication, config })?)
    }

    fn decode(bytes: &[u8]) -> io::Result<Self> {
        let stored: StoredCheckpoint = serde_json::from_slice(bytes)?;
        let config = match stored.config {
            Some(config) => Some(decode_config(&serde_json::to_vec(&config)?)?),
            None => None,
        };
        let entry = EntryId { term: stored.term, index: stored.index };
        Ok(Self { entry, replication: stored.replication.into_bytes(), config })
    }
}

/// The folder with the newest known configuration and the checkpoint.
#[derive(Clone)]
pub struct MetadataStore {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    /// The file name of the checkpoint.
    checkpoint: String,
    /// A snapshot that was received and is not installed yet.
    received: Arc<Mutex<Option<Checkpoint>>>,
}

impl MetadataStore {
    /// Opens the store, and creates the folder if needed. `slot` names the checkpoint, so that a replica that is added
    /// again does not find the state of its predecessor.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn open(disk: Arc<dyn Disk>, folder: PathBuf, slot: u32) -> io::Result<Self> {
        disk.create_dir(&folder)?;
        // A killed process may have replaced the checkpoint without syncing the directory.
        disk.sync_dir(&folder)?;
        let checkpoint = format!("checkpoint-{slot}.json");
        Ok(Self { disk, folder, checkpoint, received: Arc::default() })
    }

    /// The newest stored configuration, if any.
    ///
    /// # Errors
    /// When the disk fails, or this release cannot read the configuration.
    pub fn known(&self) -> io::Result<Option<ClusterConfig>> {
        let known = stored_config(&*self.disk, &self.folder)?;
        let applied = self.checkpoint()?.and_then(|checkpoint| checkpoint.config);
        Ok([known, applied].into_iter().flatten().max_by_key(|config| config.version))
    }

    /// Stores the newest known configuration.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn remember(&self, config: &ClusterConfig) -> io::Result<()> {
        replace_file(&*self.disk, &self.folder, CLUSTER_CONFIG_FILE, &config.encode())
    }

    pub(crate) fn checkpoint(&self) -> io::Result<Option<Checkpoint>> {
        let bytes = read_file(&*self.disk, &self.folder.join(&self.checkpoint))?;
        bytes.as_deref().map(Checkpoint::decode).transpose()
    }

    pub(crate) fn write_checkpoint(&self, checkpoint: &Checkpoint) -> io::Result<()> {
        replace_file(&*self.disk, &self.folder, &self.checkpoint, &checkpoint.encode()?)
    }
}

impl SnapshotStore for MetadataStore {
    fn view(&self) -> io::Result<Option<CheckpointView>> {
        let Some(checkpoint) = self.checkpoint()? else { return Ok(None) };
        let bytes = checkpoint.encode()?;
        let open: OpenSnapshot =
            Box::new(move || Ok(Box::new(Cursor::new(bytes)) as Box<dyn Read + Send>));
        Ok(Some(CheckpointView { replication_meta: checkpoint.replication, open }))
    }

    fn receive(&self) -> io::Result<Box<dyn SnapshotSink>> {
        Ok(Box::new(Receiving { bytes: Vec::new(), received: self.received.clone() }))
    }

    fn install(&self) -> io::Result<()> {
        match self.received.lock().take() {
            Some(checkpoint) => self.write_checkpoint(&checkpoint),
            None => Err(io::Error::other("no snapshot was received from another replica")),
        }
    }
}

/// A snapshot that is being received.
struct Receiving {
    bytes: Vec<u8>,
    received: Arc<Mutex<Option<Checkpoint>>>,
}

impl SnapshotSink for Receiving {
    fn push(&mut self, piece: &[u8]) -> io::Result<()> {
        if (self.bytes.len() + piece.len()) as u64 > CLUSTER_CONFIG_BYTES_MAX {
            return Err(io::Error::other("the state of the metadata group is too large"));
        }
        self.bytes.extend_from_slice(piece);
        Ok(())
    }

    fn finish(self: Box<Self>) -> io::Result<()> {
        *self.received.lock() = Some(Checkpoint::decode(&self.bytes)?);
        Ok(())
    }
}
