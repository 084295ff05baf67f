//! Log segments, and the chain that they form.
//!
//! A segment has the format of a backup's log file. Its name holds its metadata, so a listing is enough to follow the
//! chain. The checksums are chained: segments that overlap after a leader change, or that come from a log which a
//! forced reconfiguration has discarded, cannot be mixed up.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;

use bytes::Bytes;
use skep_broker_api::{BackupStore, Lineage, Part};
use skep_protocol::{EntryId, PartitionId};

use crate::archive::{Archive, broken};
use crate::format::{LogReader, Manifest, measure, open_file, part_folder};

/// The metadata of a segment, which its file name encodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Segment {
    /// The position before its first record.
    pub(super) after: u64,
    /// The position of its last record.
    pub(super) position: u64,
    pub(crate) last_entry: EntryId,
    /// Id and position of the checkpoint in its last entry, or zeros. A checkpoint always ends a segment.
    pub(crate) checkpoint: (u64, u64),
    pub(crate) bytes: u64,
    /// The checksum of its predecessor.
    pub(super) previous: u32,
    /// The CRC-32C of its bytes, continued from `previous`.
    pub(super) checksum: u32,
    /// The start of the incarnation that shipped it. After a forced reconfiguration, positions and checkpoints repeat.
    pub(super) started_ms: u64,
}

impl Segment {
    /// Names sort by position.
    pub(crate) fn name(&self) -> String {
        let Self { after, position, bytes, previous, checksum, .. } = self;
        let (EntryId { term, index }, (id, at)) = (self.last_entry, self.checkpoint);
        let start =
            if self.started_ms == 0 { String::new() } else { format!("-{}", self.started_ms) };
        format!(
            "{position:020}-{after}-{term}-{index}-{id}-{at}-{bytes}-{previous}-{checksum}{start}.log"
        )
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        let fields = name.strip_suffix(".log")?.split('-').map(|it| it.parse().ok());
        let fields: Vec<u64> = fields.collect::<Option<_>>()?;
        let [position, after, term, index, id, at, bytes, previous, checksum, ref start @ ..] =
            fields[..]
        else {
            return None;
        };
        Some(Self {
            after,
            position,
            last_entry: EntryId { term, index },
            checkpoint: (id, at),
            bytes,
            previous: previous.try_into().ok()?,
            checksum: checksum.try_into().ok()?,
            started_ms: start.first().copied().unwrap_or(0),
        })
    }

    /// Asserts what [`chain`] and a restore rely on, before a new segment is uploaded.
    pub(super) fn assert_invariants(&self) {
        assert!(self.after < self.position, "a segment has a record, so a chain ends: {self:?}");
        let (id, position) = self.checkpoint;
        assert!(
            (id, position) == (0, 0) || (self.after + 1..=self.position).contains(&position),
            "a segment contains the checkpoint that it names: {self:?}"
        );
    }

    /// Whether the latest incarnation of this lineage has shipped it.
    pub(crate) fn is_of(&self, lineage: Lineage) -> bool {
        self.started_ms == lineage.started_ms.cast_unsigned()
    }
}

/// The segments after the checkpoint `base`, up to and including `last`; `None` if one is missing.
pub(crate) fn chain(all: &[Segment], base: (u64, u64), last: Segment) -> Option<Vec<Segment>> {
    let by_end: BTreeMap<_, _> = all.iter().map(|it| ((it.position, it.checksum), *it)).collect();
    let (mut chain, mut segment) = (Vec::new(), *by_end.get(&(last.position, last.checksum))?);
    while segment.checkpoint != base {
        chain.push(segment);
        let is_earlier = |it: &&Segment| it.position < segment.position;
        segment = *by_end.get(&(segment.after, segment.previous)).filter(is_earlier)?;
    }
    chain.reverse();
    Some(chain)
}

/// The ids of the checkpoints that a chain from the checkpoint `base` reaches. `all` are sorted by position.
pub(super) fn reachable_checkpoints(all: &[Segment], base: (u64, u64)) -> BTreeSet<u64> {
    let (mut ends, mut checkpoints) = (BTreeSet::new(), BTreeSet::new());
    for segment in all.iter().skip(all.partition_point(|it| it.position < base.1)) {
        if segment.checkpoint == base || ends.contains(&(segment.after, segment.previous)) {
            ends.insert((segment.position, segment.checksum));
            checkpoints.insert(segment.checkpoint.0);
        }
    }
    checkpoints
}

impl Archive<'_> {
    /// The segments of a partition that end at this position or later.
    pub(crate) fn segments(&self, partition: PartitionId, from: u64) -> io::Result<Vec<Segment>> {
        let names = self.list(&part_folder(partition), &format!("{from:020}"))?;
        Ok(names.iter().filter_map(|name| Segment::parse(name)).collect())
    }

    /// All segments of a partition, except truncated ones.
    pub(crate) fn whole_segments(&self, partition: PartitionId) -> io::Result<Vec<Segment>> {
        let sizes = self.files.list_sizes(&format!("{}/{}", self.root, part_folder(partition)))?;
        let whole =
            |(name, bytes): (String, u64)| Segment::parse(&name).filter(|it| it.bytes == bytes);
        Ok(sizes.into_iter().filter_map(whole).collect())
    }

    /// The segments that a part adds to its base.
    pub(crate) fn segments_of(&self, part: &Part) -> io::Result<Vec<Segment>> {
        let Some(tail) = &part.increment else { return Ok(Vec::new()) };
        let all = self.segments(part.partition_id, tail.base_position)?;
        let base = (tail.base_checkpoint_id, tail.base_position);
        Segment::parse(&tail.last_segment).and_then(|last| chain(&all, base, last)).ok_or_else(
            || {
                broken(format!(
                    "log segments between the positions {} and {} are missing in archive/{}",
                    tail.base_position,
                    part.checkpoint_position,
                    self.key(&part_folder(part.partition_id), "")
                ))
            },
        )
    }

    /// Reads the segments of a part, and checks them against the sizes and checksums in their names.
    pub(crate) fn verify_segments(&self, part: &Part) -> io::Result<()> {
        self.segments_of(part)?.iter().try_for_each(|it| self.verify_segment(part.partition_id, it))
    }

    /// The same for one segment.
    pub(crate) fn verify_segment(
        &self,
        partition: PartitionId,
        segment: &Segment,
    ) -> io::Result<()> {
        let folder = part_folder(partition);
        let mut file = self.open(&folder, &segment.name())?;
        if measure(&mut *file, segment.previous)? == (segment.bytes, segment.checksum) {
            return Ok(());
        }
        let key = self.key(&folder, &segment.name());
        Err(broken(format!("the file archive/{key} is damaged: checksum mismatch")))
    }
}

/// The entries of a part: those of its log file, then those of its segments.
pub(crate) struct PartLog<'a> {
    file: LogReader<'a>,
    rest: Option<(Archive<'a>, String, VecDeque<Segment>)>,
    next_index: u64,
    last_index: u64,
}

impl<'a> PartLog<'a> {
    pub(crate) fn open(
        store: &'a dyn BackupStore,
        manifest: &Manifest,
        part: &'a Part,
    ) -> io::Result<Self> {
        let mut rest = None;
        if part.increment.is_some() {
            let archive = Archive::of(store, &manifest.owner())?;
            let segments = archive.segments_of(part)?.into();
            rest = Some((archive, part_folder(part.partition_id), segments));
        }
        let file = LogReader::new(open_file(store, manifest.full_backup_id(), &part.log)?)?;
        Ok(Self { file, rest, next_index: 0, last_index: part.entry_index })
    }

    /// The next entry; `None` after the last one.
    pub(crate) fn next(&mut self) -> io::Result<Option<(EntryId, Bytes)>> {
        loop {
            match self.file.next()? {
                // The log of a base may reach into the first segments, or even past the cut.
                Some((id, _)) if id.index < self.next_index || id.index > self.last_index => {}
                Some((id, batch)) => {
                    self.next_index = id.index + 1;
                    return Ok(Some((id, batch)));
                }
                None => {
                    let Some((archive, folder, segments)) = &mut self.rest else { return Ok(None) };
                    let Some(segment) = segments.pop_front() else { return Ok(None) };
                    self.file = LogReader::new(archive.open(folder, &segment.name())?)?;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn segment((after, previous): (u64, u32), (position, checksum): (u64, u32)) -> Segment {
        let (last_entry, checkpoint) = (EntryId { term: 1, index: position }, (position, position));
        Segment {
            after,
            position,
            last_entry,
            checkpoint,
            bytes: 9,
            previous,
            checksum,
            started_ms: 7,
        }
    }

    #[test]
    fn each_invariant_of_a_segment_fires() {
        let check = |it: Segment| skep_broker_api::check_invariants(|| it.assert_invariants());
        let valid = segment((10, 1), (20, 2));
        for checkpoint in [(0, 0), (3, 11), (3, 20)] {
            assert_eq!(check(Segment { checkpoint, ..valid }), Ok(()));
        }
        for (wrong, expected) in [
            (Segment { after: 20, ..valid }, "has a record"),
            (Segment { checkpoint: (3, 10), ..valid }, "contains the checkpoint"),
            (Segment { checkpoint: (3, 21), ..valid }, "contains the checkpoint"),
        ] {
            let violation = check(wrong).unwrap_err().to_string();
            assert!(violation.contains(expected), "{violation}");
        }
    }

    #[test]
    fn a_chain_follows_one_branch_and_has_no_gap() {
        let base = segment((0, 0), (10, 1));
        let (old, new) = (segment((10, 1), (20, 2)), segment((10, 1), (20, 3)));
        let last = segment((20, 3), (30, 4));
        assert_eq!(Segment::parse(&last.name()), Some(last));
        assert_eq!(chain(&[base, old, new, last], (10, 10), last), Some(vec![new, last]));
        assert_eq!(chain(&[base, old, last], (10, 10), last), None);
        assert_eq!(chain(&[base, new, last], (9, 10), last), None, "another base");
        assert_eq!(chain(&[base, new], (10, 10), last), None);
        assert_eq!(reachable_checkpoints(&[base, new, last], (10, 10)), [10, 20, 30].into());
        assert_eq!(reachable_checkpoints(&[base, old, last], (10, 10)), [10, 20].into());
    }
}
