//! Backup ids and checkpoint ids.
//!
//! A backup's checkpoint normally has the backup's id. From feature level 3 the request may name another, so that one
//! checkpoint id from a wrong clock does not block all later backups. While the log is archived, odd checkpoints are
//! *markers*: cuts for which partitions write no files.

use skep_broker_api::{BackupError, BackupId};
use skep_engine::checkpoint_order::{RESERVED, is_after};

use crate::limits;

/// The highest backup id that becomes a checkpoint id; it leaves room for successors.
const CHECKPOINT_MAX: u64 = u64::MAX / 2;

/// Whether a checkpoint is a marker, in a cluster that archives its log.
pub fn is_marker(checkpoint: u64) -> bool {
    checkpoint % 2 == 1
}

/// The first marker, or the first checkpoint of a full backup, after `last`.
pub(crate) fn next_checkpoint(last: u64, marker: bool) -> u64 {
    let next = if last >= CHECKPOINT_MAX { RESERVED.start } else { last + 1 };
    next + u64::from(is_marker(next) != marker)
}

/// Whether a time is too far ahead of the clock to be explained by skew.
pub(crate) fn is_future(at_ms: i64, now_ms: i64) -> bool {
    at_ms > now_ms.saturating_add(limits::BACKUP_CLOCK_SKEW_MS)
}

/// The refusal while a backup is running.
pub(crate) fn in_progress(id: BackupId) -> BackupError {
    let reason = format!("backup {id} is in progress; wait until it has finished");
    BackupError::Conflict { reason }
}

/// The refusal of an id that is in use.
pub(crate) fn taken(id: BackupId) -> BackupError {
    let reason = format!("the store already has a backup {id}; choose another id, or omit it");
    BackupError::Conflict { reason }
}

/// The rules for the id and the checkpoint of a new backup.
pub(crate) struct IdRules {
    pub(crate) now_ms: i64,
    /// The cluster is at feature level 3: a backup's id and its checkpoint's may differ.
    pub(crate) can_differ: bool,
    pub(crate) has_markers: bool,
    /// The ids of the cluster's own backups.
    pub(crate) own: Vec<BackupId>,
    pub(crate) last_checkpoint: u64,
}

impl IdRules {
    /// Whether an id is in the future, if read as epoch milliseconds.
    fn is_ahead(&self, id: u64) -> bool {
        is_future(i64::try_from(id).unwrap_or(i64::MAX), self.now_ms)
    }

    /// Whether an earlier id rules out this one. Ids must increase, but one from the future only constrains other such
    /// ids.
    fn blocks(&self, earlier: u64, id: BackupId) -> bool {
        earlier >= id && (!self.can_differ || !self.is_ahead(earlier) || self.is_ahead(id))
    }

    fn fits_checkpoint(id: BackupId) -> bool {
        id <= CHECKPOINT_MAX && !RESERVED.contains(&id)
    }

    /// Checks an id that the user chose.
    pub(crate) fn check(&self, id: BackupId) -> Result<(), BackupError> {
        let conflict = |reason: String| Err(BackupError::Conflict { reason });
        let last = self.last_checkpoint;
        if let Some(last) = self.own.iter().filter(|it| self.blocks(**it, id)).max() {
            return conflict(format!(
                "the backup id must be higher than that of the last backup, {last}, but it is {id}"
            ));
        }
        if id == 0 || (self.blocks(last, id) && !RESERVED.contains(&last) && !self.has_markers) {
            return conflict(format!(
                "the backup id must be higher than the last checkpoint id, {last}, but it is {id}"
            ));
        }
        if !self.can_differ && !Self::fits_checkpoint(id) && Self::fits_checkpoint(last) {
            return conflict(format!(
                "the backup id {id} is too high below feature level 3, where it could block later backups; choose \
                 a lower one, or omit it"
            ));
        }
        Ok(())
    }

    /// The lowest id from `wanted` on that is above the earlier ones.
    pub(crate) fn first_from(&self, wanted: BackupId) -> BackupId {
        let earlier =
            self.own.iter().copied().chain((!self.has_markers).then_some(self.last_checkpoint));
        let earlier = earlier.filter(|it| !self.can_differ || !self.is_ahead(*it));
        wanted.max(earlier.max().unwrap_or(0).saturating_add(1))
    }

    /// The checkpoint of a full backup.
    pub(crate) fn checkpoint_for(&self, id: BackupId) -> u64 {
        let mut last = self.last_checkpoint;
        if self.has_markers {
            // Leave room for the markers that are created while the request is written: they must not overtake its
            // checkpoint.
            last = next_checkpoint(last, true) + limits::BACKUP_MARKERS_SKIPPED;
        }
        let follows = Self::fits_checkpoint(id) && is_after(id, last);
        if !self.can_differ || (follows && !(self.has_markers && is_marker(id))) {
            return id;
        }
        next_checkpoint(if follows { id } else { last }, false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1_800_000_000_000;
    const NEXT_YEAR: u64 = NOW + 365 * 86_400_000;

    fn after(last: u64) -> IdRules {
        IdRules {
            now_ms: NOW.cast_signed(),
            can_differ: true,
            has_markers: false,
            own: vec![last],
            last_checkpoint: last,
        }
    }

    #[test]
    fn no_earlier_id_blocks_the_next_backup() {
        for last in [1, NOW, NEXT_YEAR, RESERVED.start, CHECKPOINT_MAX, u64::MAX - 1, u64::MAX] {
            let rules = after(last);
            let id = rules.first_from(NOW);
            assert!((NOW..=NOW + 1).contains(&id), "{last}");
            rules.check(id).unwrap();
            let checkpoint = rules.checkpoint_for(id);
            assert!(is_after(checkpoint, last), "{last}");
            assert!(is_after(next_checkpoint(checkpoint, true), checkpoint), "{last}");
        }
    }

    #[test]
    fn explicit_ids_increase_among_their_kind() {
        after(7).check(8).unwrap();
        after(7).check(7).unwrap_err();
        after(NOW).check(8).unwrap_err();
        after(NEXT_YEAR).check(NEXT_YEAR - 1).unwrap_err();
        after(NEXT_YEAR).check(8).unwrap();
        assert_eq!(after(7).checkpoint_for(9), 9);
        assert_eq!(after(7).checkpoint_for(u64::MAX), 8);
        assert_eq!(IdRules { has_markers: true, ..after(7) }.checkpoint_for(999), 1_000);
    }

    #[test]
    fn below_level_3_the_id_is_the_checkpoint() {
        let rules = IdRules { can_differ: false, ..after(NEXT_YEAR) };
        rules.check(NOW).unwrap_err();
        rules.check(u64::MAX).unwrap_err();
        assert_eq!(rules.checkpoint_for(rules.first_from(NOW)), NEXT_YEAR + 1);
    }
}
