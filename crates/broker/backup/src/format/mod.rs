//! The files of a backup: their names and encodings.

mod documents;
mod invariants;
pub(crate) mod log_file;
mod manifest;
mod measured;
mod request;
mod successor;

use skep_protocol::PartitionId;

pub(crate) use documents::{Archived, write_documents};
pub(crate) use invariants::violated_by_part;
pub(crate) use log_file::LogReader;
#[cfg(test)]
pub(crate) use manifest::tests::manifest as test_manifest;
pub(crate) use manifest::{
    FORMAT_OF_LEVEL_3, checksum_text, format_of, measure, missing_file, open_file, verify_file,
    verify_measured,
};
pub use manifest::{Manifest, read_manifest};
pub(crate) use measured::MeasuredFile;
pub(crate) use request::BackupRequest;
pub(crate) use successor::{latest_start_ms, record_start};

/// Folder of a partition in a backup.
pub(crate) fn part_folder(partition: PartitionId) -> String {
    format!("partition-{partition}")
}

/// The file suffix of a view's database.
pub(crate) const HISTORY_SUFFIX: &str = ".sqlite";

/// The file suffix of a part's metadata.
pub(crate) const PART_SUFFIX: &str = ".part.json";

/// The file suffix of the reason why a part failed.
pub(crate) const FAILED_SUFFIX: &str = ".failed.json";
