//! The invariants of a manifest.
//!
//! They are asserted before one is written. Its parts and its base come from the store, so they are checked first, and
//! a violation there is an error. [`Manifest::decode`] demands less, because it reads the backups of every release.

use skep_broker_api::{InvariantViolation, Part, StoredFile, check_invariants};
use skep_protocol::{FeatureLevel, PartitionId};

use crate::format::manifest::FORMAT_VERSION;
use crate::format::{FORMAT_OF_LEVEL_3, Manifest, chunk_folder, format_of, part_folder};

/// The first rule that does not hold.
fn first_violated(rules: &[(bool, &'static str)]) -> Option<&'static str> {
    rules.iter().find(|(holds, _)| !holds).map(|(_, rule)| *rule)
}

/// The first invariant that a part violates as that of this partition at this checkpoint.
pub(crate) fn violated_by_part(
    part: &Part,
    partition: PartitionId,
    checkpoint: u64,
    is_incremental: bool,
) -> Option<&'static str> {
    let is_in_place = |file: &StoredFile| {
        let folder = if file.chunks().is_some() { chunk_folder } else { part_folder };
        file.name.starts_with(&format!("{}/", folder(partition)))
    };
    first_violated(&[
        (part.partition_id == partition, "each part is in the place of its partition"),
        (part.checkpoint_id == checkpoint, "all parts belong to the backup's checkpoint"),
        (part.checkpoint_position > 0, "a part contains the record of its checkpoint"),
        (part.files().all(is_in_place), "a part has only files of its partition"),
        (
            part.increment.is_some() == is_incremental,
            "exactly the parts of an incremental backup have increments",
        ),
        (
            part.increment.as_ref().is_none_or(|it| it.base_position <= part.checkpoint_position),
            "an increment does not end before its base",
        ),
    ])
}

impl Manifest {
    /// The first invariant that it violates. Times have none, because clocks may jump.
    pub(crate) fn violated_invariant(&self) -> Option<&'static str> {
        let is_incremental = self.base_backup_id.is_some();
        let level =
            if is_incremental || self.is_base || self.is_offline || self.document_changes.is_some()
            {
                FeatureLevel::V3
            } else if self.documents.is_some() {
                FeatureLevel::V2
            } else {
                FeatureLevel::V1
            };
        let formats = format_of(&self.partitions, level)..=FORMAT_VERSION;
        let first = self.partitions.first().filter(|_| self.format_version >= FORMAT_OF_LEVEL_3);
        let checkpoint = first.map_or(self.backup_id, |part| part.checkpoint_id);
        first_violated(&[
            (
                formats.contains(&self.format_version),
                "the format is a known one that can express the content",
            ),
            (
                self.partitions.len() == self.partition_count as usize,
                "every partition has one part",
            ),
            (
                (1..=self.partition_count).contains(&self.message_partitions),
                "correlation keys are hashed over existing partitions",
            ),
            (self.replication_factor > 0, "the replication factor is positive"),
            (!(self.is_base && is_incremental), "a base is a full backup"),
        ])
        .or_else(|| {
            let mut parts = self.partitions.iter().zip(1..);
            parts.find_map(|(part, id)| violated_by_part(part, id, checkpoint, is_incremental))
        })
    }

    /// Asserts the invariants of a new manifest. After a violation it must not be written: the backup would count as
    /// complete, and fail only when it is restored.
    pub(crate) fn assert_invariants(&self) -> Result<(), InvariantViolation> {
        check_invariants(|| {
            assert_eq!(
                self.violated_invariant(),
                None,
                "the manifest of backup {}",
                self.backup_id
            );
        })
    }
}

#[cfg(test)]
mod tests {
    use skep_broker_api::Increment;

    use super::*;
    use crate::format::manifest::tests::manifest;

    fn make_incremental(manifest: &mut Manifest, base_position: u64) {
        (manifest.format_version, manifest.base_backup_id) = (FORMAT_OF_LEVEL_3, Some(2));
        for part in &mut manifest.partitions {
            let last_segment = String::new();
            part.increment = Some(Increment {
                base_checkpoint_id: 2,
                base_position,
                last_segment,
                segments: 1,
                bytes: 9,
            });
        }
    }

    #[test]
    fn each_invariant_of_a_manifest_fires() {
        let check = |change: fn(&mut Manifest)| {
            let mut manifest = manifest(7);
            change(&mut manifest);
            manifest.assert_invariants()
        };
        assert_eq!(check(|_| {}), Ok(()));
        assert_eq!(check(|it| make_incremental(it, 30)), Ok(()));
        assert_eq!(check(|it| (it.message_partitions, it.completed_at_ms) = (1, 0)), Ok(()));
        let fires = |expected: &str, change| {
            let violation = check(change).unwrap_err().to_string();
            assert!(violation.contains(expected), "{violation}");
        };
        fires("the format", |it| it.format_version = FORMAT_VERSION + 1);
        fires("the format", |it| it.is_base = true);
        fires("the format", |it| it.documents = Some(it.partitions[0].log.clone()));
        fires("the format", |it| it.partitions[0].history = Some(it.partitions[0].log.clone()));
        fires("has one part", |it| it.partitions.truncate(1));
        fires("correlation keys", |it| it.message_partitions = 3);
        fires("replication factor", |it| it.replication_factor = 0);
        fires("a base is a full backup", |it| {
            make_incremental(it, 30);
            it.is_base = true;
        });
        fires("place of its partition", |it| it.partitions.reverse());
        fires("backup's checkpoint", |it| it.partitions[1].checkpoint_id = 6);
        fires("backup's checkpoint", |it| it.backup_id = 8);
        fires("record of its checkpoint", |it| it.partitions[1].checkpoint_position = 0);
        fires("files of its partition", |it| it.partitions[1].log = it.partitions[0].log.clone());
        fires("have increments", |it| {
            make_incremental(it, 30);
            it.partitions[1].increment = None;
        });
        fires("before its base", |it| make_incremental(it, 41));
    }
}
