//! Partition 1's ledger of permits: for each pool, an upper bound of what every partition uses (ADR 62).

use skep_protocol::{JobLimitRecord, JobPoolReport, PartitionId};

use super::job_limits::name_after;
use super::{Rows, State, TenantName};
use crate::limits::RATE_WINDOW_SLOTS;

/// The due time of permits that can be granted now, whatever the clock says.
pub(crate) const DUE_AT_ONCE: i64 = 0;

/// The row of `job_limits_due` for a limit whose revision is not enforced yet.
pub(crate) fn unenforced_key(name: &TenantName) -> (i64, TenantName, String) {
    (i64::MIN, name.clone(), String::new())
}

skep_protocol::messages! {
    /// The permits of one pool.
    pub(crate) struct PermitLedger {
        /// Ascending by partition.
        shares: Vec<Share> = 1,
        /// The sliding window of the rate, oldest first.
        window: Vec<Activations> = 2,
        /// The partition that got the last permit.
        last_partition: PartitionId = 3,
        /// Its time in `job_limits_due`.
        due_ms: Option<i64> = 4,
    }

    /// A partition's last report, and the permits that it was granted since.
    struct Share {
        partition_id: PartitionId = 1,
        held: u32 = 2,
        admitted: u32 = 3,
        active: u32 = 4,
        /// Permits that no report has accounted for.
        granted: u32 = 5,
    }
}

impl Share {
    fn demand(&self) -> u32 {
        self.held.saturating_sub(self.granted)
    }

    /// Permits that may yet be used.
    fn unused(&self) -> u32 {
        #[cfg(feature = "mutation")]
        if crate::mutation::is("permits in flight are not counted") {
            return self.admitted;
        }
        self.admitted + self.granted
    }
}

skep_protocol::messages! {
    /// Activations that were reported in one slot of a window, with the time of the last report.
    struct Activations {
        at_ms: i64 = 1,
        count: u32 = 2,
    }
}

impl Activations {
    fn end_ms(&self, limit: &JobLimitRecord) -> i64 {
        self.at_ms.saturating_add(limit.rate_period_ms)
    }
}

impl PermitLedger {
    pub(crate) fn is_due(&self, now_ms: i64) -> bool {
        self.due_ms.is_some_and(|due_ms| due_ms <= now_ms)
    }

    /// Whether activations fill the window, as of the last change.
    pub(crate) fn is_window_full(&self, limit: &JobLimitRecord) -> bool {
        limit.rate_count > 0
            && self.window.iter().map(|it| it.count).sum::<u32>() >= limit.rate_count
    }

    /// The permits that can be granted.
    pub(crate) fn available(&self, limit: &JobLimitRecord, now_ms: i64) -> u32 {
        if limit.is_paused || !limit.pending_partitions.is_empty() {
            return 0;
        }
        let unused: u32 = self.shares.iter().map(Share::unused).sum();
        let active: u32 = self.shares.iter().map(|it| it.active).sum();
        let recent = self.window.iter().filter(|it| it.end_ms(limit) > now_ms);
        let started: u32 = recent.map(|it| it.count).sum();
        let left = |max: u32, used: u32| if max == 0 { u32::MAX } else { max.saturating_sub(used) };
        left(limit.max_active, unused + active).min(left(limit.rate_count, unused + started))
    }

    /// The partitions that need permits, and how many, beginning with the one whose turn it is.
    pub(crate) fn demands(&self) -> Vec<(PartitionId, u32)> {
        let all = self.shares.iter().map(|it| (it.partition_id, it.demand()));
        let mut demands: Vec<_> = all.filter(|(_, demand)| *demand > 0).collect();
        let next = demands.partition_point(|(id, _)| *id <= self.last_partition);
        demands.rotate_left(next);
        demands
    }

    fn update_share(&mut self, partition_id: PartitionId, change: impl FnOnce(&mut Share)) {
        let at = self.shares.partition_point(|it| it.partition_id < partition_id);
        let empty = Share { partition_id, ..Share::default() };
        if self.shares.get(at).is_none_or(|it| it.partition_id != partition_id) {
            self.shares.insert(at, empty.clone());
        }
        let Some(share) = self.shares.get_mut(at) else { return };
        change(share);
        if *share == empty {
            self.shares.remove(at);
        }
    }

    pub(crate) fn grant(&mut self, partition_id: PartitionId, permits: u32) {
        self.update_share(partition_id, |share| share.granted += permits);
        self.last_partition = partition_id;
    }

    pub(crate) fn record(
        &mut self,
        limit: &JobLimitRecord,
        partition_id: PartitionId,
        report: &JobPoolReport,
        now_ms: i64,
    ) {
        self.update_share(partition_id, |share| {
            (share.held, share.admitted, share.active) =
                (report.held, report.admitted, report.active);
            // A forced reconfiguration may have lost the grant.
            share.granted = share.granted.saturating_sub(report.received);
        });
        if report.started > 0 {
            let slot_ms = (limit.rate_period_ms / RATE_WINDOW_SLOTS).max(1);
            let same_slot = self.window.pop_if(|it| it.at_ms / slot_ms == now_ms / slot_ms);
            let count = report.started + same_slot.map_or(0, |it| it.count);
            self.window.push(Activations { at_ms: now_ms, count });
        }
    }

    /// Begins a revision. Activations count towards its rate if the pool is the same.
    pub(crate) fn reset(&mut self, keeps_window: bool) {
        self.shares.clear();
        if !keeps_window {
            self.window.clear();
        }
    }

    /// Drops the activations that have left the window. After the clock was set back, none stays for more than a period.
    fn slide(&mut self, limit: &JobLimitRecord, now_ms: i64) {
        self.window.retain_mut(|it| {
            it.at_ms = it.at_ms.min(now_ms);
            it.end_ms(limit) > now_ms
        });
    }

    fn next_due_ms(&self, limit: &JobLimitRecord, now_ms: i64, grant_ms: i64) -> Option<i64> {
        if self.shares.iter().all(|it| it.demand() == 0) {
            // Only to delete the row.
            self.window.last().map(|it| it.end_ms(limit))
        } else if self.available(limit, now_ms) > 0 {
            Some(grant_ms)
        } else {
            self.window.first().map(|it| it.end_ms(limit))
        }
    }
}

impl State {
    /// The header values of a limit that have a ledger, beginning at one.
    pub(crate) fn ledger_values(&self, name: &TenantName, from: &str, count: usize) -> Vec<String> {
        let (from, to) = ((name.clone(), from.to_owned()), (name_after(name), String::new()));
        self.job_permits
            .between(from, to)
            .take(count)
            .keys()
            .into_iter()
            .map(|(_, value)| value)
            .collect()
    }

    /// Changes a ledger and schedules it: at `grant_ms` if it has both permits and demand.
    pub(crate) fn update_ledger(
        &mut self,
        limit: &JobLimitRecord,
        value: &str,
        now_ms: i64,
        grant_ms: i64,
        change: impl FnOnce(&mut PermitLedger),
    ) {
        let key = (TenantName::new(&limit.tenant_id, &limit.job_type), value.to_owned());
        let before = self.job_permits.get(&key);
        let mut ledger = before.clone().unwrap_or_default();
        change(&mut ledger);
        ledger.slide(limit, now_ms);
        let due_ms = ledger.next_due_ms(limit, now_ms, grant_ms);
        if due_ms != ledger.due_ms {
            if let Some(old_ms) = ledger.due_ms {
                self.job_limits_due.remove(&(old_ms, key.0.clone(), key.1.clone()));
            }
            if let Some(new_ms) = due_ms {
                self.job_limits_due.insert((new_ms, key.0.clone(), key.1.clone()), ());
            }
            ledger.due_ms = due_ms;
        }
        if !ledger.shares.is_empty() || !ledger.window.is_empty() {
            self.job_permits.insert(key, ledger);
        } else if before.is_some() {
            self.job_permits.remove(&key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_has_a_bounded_size_and_never_expires_early() {
        let limit =
            JobLimitRecord { rate_count: 50_000, rate_period_ms: 10_000, ..Default::default() };
        let report = JobPoolReport { started: 1, ..JobPoolReport::default() };
        let mut ledger = PermitLedger::default();
        for now_ms in 0..30_000_i64 {
            ledger.record(&limit, 1, &report, now_ms);
            ledger.slide(&limit, now_ms);
            let counted = i64::from(limit.rate_count - ledger.available(&limit, now_ms));
            let exact = (now_ms + 1).min(limit.rate_period_ms);
            assert!((exact..=exact + 100).contains(&counted), "{counted} at {now_ms}");
        }
        assert!(ledger.window.len() <= 101);
    }
}
