//! Timelines: record identities that a restore never reuses.
//!
//! A restored log continues at the backup's last position, so it reuses the log positions of the records that were lost.
//! Outside the cluster a record is identified by its partition and its *export position*. That is the log position
//! until the first restore, and jumps ahead at every restore.
//!
//! A data folder may be an older copy of itself, and nothing in it shows that. So positions jump after a restart too.

use skep_protocol::Key;

/// Export positions count from the beginning of 2020, in epoch milliseconds.
const EPOCH_MS: i64 = 1_577_836_800_000;

/// Export positions per millisecond: more than a partition writes. They stay below 2^53, and so exact in every JSON
/// parser, until 2089.
const POSITIONS_PER_MS: u64 = 4_096;

/// The jump when the clock is behind that of an earlier restore: four months of 100 000 records a second.
const FALLBACK_JUMP: u64 = 1 << 40;

/// The part of a log that follows one restore or restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// Log position of the backup's last record; the timeline begins after it.
    pub cut: u64,
    /// The partition's highest key in the backup. Higher keys are assigned again.
    pub last_key: Key,
    /// Export position minus log position. It also identifies the timeline; 0 before the first restore.
    pub offset: u64,
    /// It follows a restart, which is not known to have lost anything.
    pub is_restart: bool,
}

/// The restores and restarts that led to a partition's log, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timelines(Vec<Timeline>);

impl Timelines {
    /// The identity, within its partition, of the record at this log position.
    #[must_use]
    pub fn export_position(&self, log_position: u64) -> u64 {
        let timeline = self.0.iter().rfind(|timeline| timeline.cut < log_position);
        log_position + timeline.map_or(0, |timeline| timeline.offset)
    }

    /// The log position of an exported record.
    #[must_use]
    pub fn log_position(&self, export_position: u64) -> u64 {
        export_position - self.containing(export_position).offset
    }

    /// The timeline of an exported record.
    #[must_use]
    pub fn containing(&self, export_position: u64) -> Timeline {
        let timeline = self.0.iter().rfind(|it| it.cut + it.offset < export_position);
        timeline.copied().unwrap_or_default()
    }

    /// All of them, oldest first.
    #[must_use]
    pub fn as_slice(&self) -> &[Timeline] {
        &self.0
    }

    /// Those that follow a restore or a forced reconfiguration, oldest first.
    pub fn restores(&self) -> impl Iterator<Item = &Timeline> {
        self.0.iter().filter(|timeline| !timeline.is_restart)
    }

    /// Whether a restart has jumped over this export position, so that this log has never issued it.
    #[must_use]
    pub fn is_skipped_by_restart(&self, export_position: u64) -> bool {
        let next = self.0.iter().find(|it| export_position <= it.cut + it.offset);
        next.is_some_and(|it| it.is_restart && export_position > self.export_position(it.cut))
    }

    /// The timeline of a broker that was restarted at this time; `None` if positions have jumped since then.
    #[must_use]
    pub fn after_restart(&self, cut: u64, last_key: Key, started_ms: i64) -> Option<Timeline> {
        let offset = position_at(started_ms).checked_sub(cut)?;
        let is_new = cut + offset > self.export_position(cut + 1);
        is_new.then_some(Timeline { cut, last_key, offset, is_restart: true })
    }

    /// The timeline of a restore at this time. The offset comes from the clock, because a backup knows neither how far
    /// the lost log went nor how often it was restored before.
    #[must_use]
    pub fn branch(&self, cut: u64, last_key: Key, now_ms: i64) -> Timeline {
        let (by_clock, end) = (position_at(now_ms), self.export_position(cut));
        let start = if by_clock > end { by_clock } else { end + FALLBACK_JUMP };
        Timeline { cut, last_key, offset: start - cut, is_restart: false }
    }
}

/// The export position at which a timeline of this time begins.
fn position_at(epoch_ms: i64) -> u64 {
    u64::try_from(epoch_ms.saturating_sub(EPOCH_MS)).unwrap_or(0).saturating_mul(POSITIONS_PER_MS)
}

impl FromIterator<Timeline> for Timelines {
    fn from_iter<I: IntoIterator<Item = Timeline>>(timelines: I) -> Self {
        let mut timelines = Vec::from_iter(timelines);
        timelines.sort_by_key(|timeline| timeline.cut);
        Self(timelines)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: i64 = 1_800_000_000_000;

    #[test]
    fn a_second_restore_of_a_backup_begins_after_all_that_the_first_wrote() {
        let restored = |now_ms| Timelines::from_iter([Timelines::default().branch(100, 0, now_ms)]);
        let (first, second) = (restored(NOW_MS), restored(NOW_MS + 1_000));
        assert_eq!((first.export_position(100), second.export_position(100)), (100, 100));
        assert!(first.export_position(101) > 1_000_000_000_000);
        assert!(second.export_position(101) > first.export_position(4_000_000));
        assert!(second.export_position(101) < 1 << 53);
    }

    #[test]
    fn positions_rise_and_map_back_even_when_the_clock_went_back() {
        let first = Timelines::default().branch(3, 0, NOW_MS);
        let both = Timelines::from_iter([Timelines::from_iter([first]).branch(6, 0, 0), first]);
        let exported: Vec<u64> = (0..9).map(|position| both.export_position(position)).collect();
        assert!(exported.is_sorted_by(|a, b| a < b));
        assert_eq!(exported[7] - exported[6], FALLBACK_JUMP + 1);
        assert!(exported.iter().map(|position| both.log_position(*position)).eq(0..9));
    }
}
