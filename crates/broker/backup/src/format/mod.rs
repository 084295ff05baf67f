//! The files of a backup: their names and encodings.

mod chunks;
mod content;
mod documents;
mod invariants;
pub(crate) mod log_file;
mod manifest;
mod measured;
mod part_files;
mod request;
mod successor;

use skep_protocol::PartitionId;

pub(crate) use content::{
    checksum_text, measure, missing_file, open_file, read_error, verify_file, verify_measured,
};
pub(crate) use documents::{Archived, write_documents};
pub(crate) use invariants::violated_by_part;
pub(crate) use log_file::LogReader;
#[cfg(test)]
pub(crate) use manifest::tests::manifest as test_manifest;
pub(crate) use manifest::{FORMAT_OF_LEVEL_3, format_of};
pub use manifest::{Manifest, read_manifest};
pub(crate) use measured::MeasuredFile;
pub(crate) use part_files::PartFiles;
pub(crate) use request::BackupRequest;
pub(crate) use successor::{latest_start_ms, record_start};

/// Folder of a partition in a backup.
pub(crate) fn part_folder(partition: PartitionId) -> String {
    format!("partition-{partition}")
}

/// Folder of the chunks of a partition's history. It is separate, because the partition's folder is polled.
fn chunk_folder(partition: PartitionId) -> String {
    format!("{}-history", part_folder(partition))
}

/// The file suffix of a part's metadata.
pub(crate) const PART_SUFFIX: &str = ".part.json";

/// The file suffix of the reason why a part failed.
pub(crate) const FAILED_SUFFIX: &str = ".failed.json";
