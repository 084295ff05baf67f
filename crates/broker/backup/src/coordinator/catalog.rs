//! A cached summary of the backups in the store, and the metrics derived from it.

use std::collections::BTreeMap;

use skep_broker_api::{BackupError, BackupId, BackupState, BackupStatus, BackupStore};
use skep_engine::checkpoint_order::rank;

use crate::ids::is_future;
use crate::limits;
use crate::owner::Owner;
use crate::status::{Requester, get, list};

/// The outcome of one backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Summary {
    pub(crate) id: BackupId,
    pub(crate) state: BackupState,
    pub(crate) created_at_ms: Option<i64>,
    pub(crate) checkpoint: u64,
    /// The full backup that it is based on, if it is incremental.
    pub(crate) base: Option<BackupId>,
    /// Whether incremental backups may be based on it.
    pub(crate) is_base: bool,
}

impl Summary {
    pub(crate) fn of(status: &BackupStatus) -> Self {
        Self {
            id: status.backup_id,
            state: status.state,
            created_at_ms: status.created_at_ms,
            checkpoint: status.checkpoint_id.unwrap_or(status.backup_id),
            base: status.base_backup_id,
            is_base: status.is_base,
        }
    }

    /// A key that orders the backups of one cluster by age. Ids and dates are unreliable, because a clock may have been
    /// wrong.
    pub(crate) fn sequence(&self) -> impl Ord + use<> {
        // An attempt that fails before its checkpoint has that of its predecessor.
        (rank(self.checkpoint), !self.is_completed(), self.created_at_ms, self.id)
    }

    pub(crate) fn is_completed(&self) -> bool {
        self.state == BackupState::Completed
    }

    /// Whether it is young enough for another increment. A date far in the future says nothing about its age.
    pub(crate) fn is_recent_base(&self, now_ms: i64) -> bool {
        self.created_at_ms.is_some_and(|it| it.abs_diff(now_ms) <= limits::BACKUP_BASE_AGE_MS_MAX)
    }
}

/// The cluster's own backups among these, oldest first.
pub(crate) fn own_of(statuses: &[BackupStatus]) -> Vec<Summary> {
    let own = statuses.iter().filter(|it| it.is_own == Some(true));
    let mut own: Vec<_> = own.map(Summary::of).collect();
    own.sort_by_key(Summary::sequence);
    own
}

/// Summaries by id.
#[derive(Default)]
pub(crate) struct Catalog {
    owner: Option<Owner>,
    /// Each summary, and whether the backup belongs to `owner`.
    known: BTreeMap<BackupId, (Summary, bool)>,
    /// Outlives the deletion of the failed backup.
    last_failure: Option<Summary>,
}

impl Catalog {
    /// The cluster's own backups, oldest first.
    pub(crate) fn own(&self) -> Vec<Summary> {
        let mut own: Vec<_> = self.known.values().filter(|it| it.1).map(|it| it.0).collect();
        own.sort_by_key(Summary::sequence);
        own
    }

    /// Whether any cluster has a backup with this id.
    pub(crate) fn has(&self, id: BackupId) -> bool {
        self.known.get(&id).is_some_and(|it| it.0.state != BackupState::DoesNotExist)
    }

    /// Reads the backups that are new or may still change. Usually this is one request.
    pub(crate) fn refresh(
        &mut self,
        store: &dyn BackupStore,
        requester: &Requester,
    ) -> Result<(), BackupError> {
        let is_same =
            |(old, new): (&Owner, &Owner)| new.owns(Some(&old.cluster_id), Some(old.lineage));
        if !self.owner.as_ref().zip(requester.owner.as_ref()).is_some_and(is_same) {
            *self = Self { owner: requester.owner.clone(), ..Self::default() };
        }
        // Evict running backups first: if the store fails now, the scheduler must not wait for them forever.
        self.known.retain(|_, it| it.0.state != BackupState::InProgress);
        let mut ids = store.list().map_err(|error| BackupError::store(&error))?;
        self.known.retain(|id, _| ids.binary_search(id).is_ok());
        let newest = self.own().into_iter().rfind(Summary::is_completed);
        ids.retain(|id| match self.known.get(id) {
            None => true,
            Some((it, _)) if matches!(it.state, BackupState::Completed | BackupState::Failed) => {
                false
            }
            // An incomplete backup may still complete, if its coordinator was only slow.
            Some((it, is_own)) => {
                (*is_own || it.created_at_ms.is_none())
                    && newest
                        .is_none_or(|newest| it.id > newest.id || it.sequence() > newest.sequence())
            }
        });
        let statuses = if ids.len() > limits::BACKUP_SINGLE_READS_MAX {
            list(store, requester)?
        } else {
            let read = ids.iter().map(|id| get(store, *id, requester));
            let read = read.filter(|it| !matches!(it, Err(BackupError::NotFound { .. })));
            read.collect::<Result<_, _>>()?
        };
        // Some servers list the empty directory of a deleted backup.
        for id in ids {
            let (state, created_at_ms) = (BackupState::DoesNotExist, None);
            let gone =
                Summary { id, state, created_at_ms, checkpoint: 0, base: None, is_base: false };
            self.known.insert(id, (gone, false));
        }
        statuses.iter().for_each(|status| self.note(status));
        Ok(())
    }

    pub(crate) fn note(&mut self, status: &BackupStatus) {
        let (summary, is_own) = (Summary::of(status), status.is_own == Some(true));
        if is_own && matches!(summary.state, BackupState::Failed | BackupState::Incomplete) {
            self.note_failure(summary);
        } else if summary.is_completed() {
            // A backup that seemed abandoned has completed after all.
            self.last_failure.take_if(|it| it.id == summary.id && it.state != BackupState::Failed);
        }
        self.known.insert(summary.id, (summary, is_own));
    }

    pub(crate) fn note_failure(&mut self, failed: Summary) {
        let all = self.last_failure.into_iter().chain(failed.created_at_ms.map(|_| failed));
        self.last_failure = all.max_by_key(Summary::sequence);
    }

    pub(crate) fn forget(&mut self, id: BackupId) {
        self.known.remove(&id);
    }

    /// Publishes the start times of the last successful and the last failed backup; zero means none.
    pub(crate) fn publish(&self, now_ms: i64) {
        let (success_ms, failure_ms) = outcomes(&self.own(), self.last_failure, now_ms);
        let seconds = |ms: i64| ms as f64 / 1_000.0;
        metrics::gauge!("skep_backup_last_success_timestamp_seconds").set(seconds(success_ms));
        metrics::gauge!("skep_backup_last_failure_timestamp_seconds").set(seconds(failure_ms));
    }
}

/// The times of the last success and the last failure. Neither is in the future, and the later event has the later time.
fn outcomes(own: &[Summary], failure: Option<Summary>, now_ms: i64) -> (i64, i64) {
    let mut completed = own.iter().filter(|it| it.is_completed());
    let mut times = completed.clone().filter_map(|it| it.created_at_ms);
    let success_ms = times.rfind(|at_ms| !is_future(*at_ms, now_ms)).unwrap_or(0);
    let Some(failure) = failure else { return (success_ms, 0) };
    let failure_ms = failure.created_at_ms.unwrap_or(0).min(now_ms);
    if completed.next_back().is_some_and(|it| it.sequence() > failure.sequence()) {
        (success_ms, failure_ms.min(success_ms))
    } else {
        (success_ms, failure_ms.max(success_ms + 1))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use BackupState::{Completed, Failed};

    use super::*;

    /// A full backup whose checkpoint has its id.
    pub(crate) fn summary(id: BackupId, state: BackupState, at_ms: i64) -> Summary {
        Summary {
            id,
            state,
            created_at_ms: Some(at_ms),
            checkpoint: id,
            base: None,
            is_base: false,
        }
    }

    #[test]
    fn a_date_in_the_future_hides_neither_age_nor_failure() {
        const AHEAD: i64 = 9_000_000;
        let own = [summary(2, Completed, 1_000), summary(4, Completed, AHEAD)];
        assert_eq!(outcomes(&own, None, 5_000), (1_000, 0));
        assert_eq!(outcomes(&own, Some(summary(5, Failed, 4_000)), 5_000), (1_000, 4_000));
        assert_eq!(outcomes(&own, Some(summary(5, Failed, AHEAD)), 5_000), (1_000, 5_000));
        assert_eq!(outcomes(&own, Some(summary(1, Failed, AHEAD)), 5_000), (1_000, 1_000));
        assert_eq!(outcomes(&own, Some(summary(5, Failed, 7)), 5_000), (1_000, 1_001));
    }
}
