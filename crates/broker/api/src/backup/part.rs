//! The description of one partition's files in a backup manifest.

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;

/// A file of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StoredFile {
    /// Its name in the folder of the backup, or the prefix of the names of its chunks.
    pub name: String,
    /// The size of its content, in bytes.
    pub bytes: u64,
    /// crc32c of its content, in hexadecimal.
    pub checksum: String,
    /// Set if it is compressed, from format 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gzip: Option<Gzip>,
}

/// How a compressed file is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Gzip {
    /// Its compressed size in bytes, including chunks that other backups share.
    pub bytes: u64,
    /// The number of chunks, if it is split. Each is a gzip file of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chunks: Option<u64>,
}

impl StoredFile {
    /// Its size in the store, in bytes.
    #[must_use]
    pub fn stored_bytes(&self) -> u64 {
        self.gzip.map_or(self.bytes, |it| it.bytes)
    }

    /// The number of its chunks, if it is split.
    #[must_use]
    pub fn chunks(&self) -> Option<u64> {
        self.gzip?.chunks
    }

    /// The name of one of its chunks.
    #[must_use]
    pub fn chunk_name(&self, index: u64) -> String {
        format!("{}.{index:08}.gz", self.name)
    }

    /// The names under which its content is stored, in order.
    pub fn stored_names(&self) -> impl Iterator<Item = String> + Send + '_ {
        let whole = self.chunks().is_none().then(|| self.name.clone());
        whole.into_iter().chain((0..self.chunks().unwrap_or(0)).map(|it| self.chunk_name(it)))
    }
}

/// One partition's part of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Part {
    /// The partition.
    pub partition_id: PartitionId,
    /// The node that wrote it.
    pub node_id: u32,
    /// The id of the backup checkpoint. Before format 4 it is the backup id.
    pub checkpoint_id: u64,
    /// Position of CHECKPOINT CREATED: the part holds everything up to it.
    pub checkpoint_position: u64,
    /// Term of the last entry of the log file.
    pub entry_term: u64,
    /// Index of the last entry of the log file.
    pub entry_index: u64,
    /// The state before the entries of the log file; none in a partition without a checkpoint.
    pub snapshot: Option<StoredFile>,
    /// The entries from there on.
    pub log: StoredFile,
    /// The view's database at the cut; `None` without a view. Earlier releases also left it out after a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<StoredFile>,
    /// When it was complete, epoch milliseconds.
    pub created_at_ms: i64,
    /// If set, the files are those of the base, and the archived log leads from there to the cut.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub increment: Option<Increment>,
}

/// The archived log between a base and a later cut.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Increment {
    /// The checkpoint of the base.
    pub base_checkpoint_id: u64,
    /// Its position.
    pub base_position: u64,
    /// The segment that ends with the cut. Each segment names its predecessor.
    pub last_segment: String,
    /// The number of segments.
    pub segments: u64,
    /// Their size, in bytes.
    pub bytes: u64,
}

impl Part {
    /// Its files in the directory of the full backup.
    pub fn files(&self) -> impl Iterator<Item = &StoredFile> {
        self.snapshot.iter().chain([&self.log]).chain(&self.history)
    }

    /// The stored size of its files, or of the log that it adds to its base, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.increment
            .as_ref()
            .map_or_else(|| self.files().map(StoredFile::stored_bytes).sum(), |it| it.bytes)
    }
}
