//! Decides on the next retention rule of a partition, from the settings and clocks of the brokers.

use std::collections::BTreeMap;

use skep_protocol::RetentionRule;
use skep_view::{ExpiryStatus, RetentionPeriods};

/// The responses of the brokers.
#[derive(Default)]
pub(super) struct Poll {
    /// The settings of those that have a view.
    pub(super) settings: BTreeMap<u32, RetentionPeriods>,
    /// Their clocks, ascending.
    pub(super) clocks_ms: Vec<i64>,
    /// The periods of the lowest partition of which one of them has a rule.
    pub(super) cluster: Option<RetentionPeriods>,
    /// The brokers of the configuration that have not responded.
    pub(super) absent: Vec<u32>,
}

impl Poll {
    /// The settings, if every broker has responded with the same.
    fn unanimous(&self) -> Option<&RetentionPeriods> {
        let mut all = self.settings.values();
        all.next().filter(|first| self.absent.is_empty() && all.all(|it| it == *first))
    }

    /// The periods that apply from now on, or why nothing expires.
    pub(super) fn periods<'a>(
        &'a self,
        status: &'a ExpiryStatus,
    ) -> Result<&'a RetentionPeriods, String> {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("one broker shortens the retention")
            && let Some(shortest) = self.settings.values().min_by_key(|it| it.history.usual)
        {
            return Ok(shortest);
        }
        if let Some(periods) = self.unanimous() {
            return Ok(periods);
        }
        // A partition without a rule is new, and follows the others.
        let Some(current) = status.current.as_ref().map(|it| &*it.0).or(self.cluster.as_ref())
        else {
            let settings = self.settings.iter().map(|(id, it)| format!("broker {id} has {it}"));
            let absent = self.absent.iter().map(|id| format!("broker {id} is not reachable"));
            return Err(format!(
                "no history expires until all brokers have run with the same retention: {}; start all of them, with \
                 the same settings",
                settings.chain(absent).collect::<Vec<_>>().join(", ")
            ));
        };
        match self.settings.iter().find(|(_, it)| it.exceeds(current)) {
            Some((id, longer)) => Err(format!(
                "no history expires, because broker {id} has {longer}, which is longer than the cluster's {current}; \
                 give all brokers the same settings"
            )),
            None => Ok(current),
        }
    }

    /// The next rule, if it changes anything. `replicas` is their number in the partition.
    pub(super) fn rule(&self, status: &ExpiryStatus, replicas: usize) -> Option<RetentionRule> {
        let periods = self.periods(status).ok()?;
        // A commit needs a second broker anyway, so waiting for its clock costs nothing.
        if self.clocks_ms.len() < replicas.min(2) {
            return None;
        }
        // One wrong clock cannot raise the lower median. Among three or more it cannot hold it back either.
        let median_ms = *self.clocks_ms.get(self.clocks_ms.len().checked_sub(1)? / 2)?;
        // Among two it can, so the later clock counts as far as the uptime since an earlier rule confirms it.
        let now_ms = status.now_ms.min(match self.clocks_ms[..] {
            [earlier_ms, later_ms] => status.extrapolated_ms.min(later_ms).max(earlier_ms),
            _ => median_ms,
        });
        let Some((current, before_ms)) = &status.current else { return Some(periods.rule(now_ms)) };
        if status.is_set_back && self.clocks_ms.iter().all(|it| it < before_ms) {
            return Some(periods.rule(now_ms));
        }
        let is_news = **current != *periods || status.is_due && now_ms > *before_ms;
        is_news.then(|| periods.rule(now_ms.max(*before_ms)))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use super::*;

    fn periods(ms: u64) -> RetentionPeriods {
        RetentionPeriods { history: Duration::from_millis(ms).into(), audit_log: Duration::ZERO }
    }

    fn poll(settings: &[u64], absent: &[u32]) -> Poll {
        Poll {
            settings: (0..).zip(settings.iter().map(|it| periods(*it))).collect(),
            clocks_ms: vec![200; settings.len()],
            cluster: None,
            absent: absent.to_vec(),
        }
    }

    /// A period of 10 ms that has applied up to 100 ms.
    fn due() -> ExpiryStatus {
        let current = Some((Arc::new(periods(10)), 100));
        let (now_ms, extrapolated_ms) = (900, 150);
        ExpiryStatus {
            sequence: 1,
            current,
            now_ms,
            extrapolated_ms,
            is_due: true,
            is_set_back: false,
        }
    }

    #[test]
    fn only_all_brokers_change_the_periods_and_a_longer_one_pauses_expiry() {
        let period = |poll: Poll| poll.rule(&due(), 3).map(|it| it.default_ms);
        assert_eq!(period(poll(&[10, 10], &[2])), Some(10));
        assert_eq!(period(poll(&[10, 10, 5], &[])), Some(10));
        assert_eq!(period(poll(&[5, 5], &[2])), Some(10));
        assert_eq!(period(poll(&[5, 5, 5], &[])), Some(5));
        assert_eq!(period(poll(&[10, 10, 20], &[])), None);
        assert_eq!(period(poll(&[20, 20], &[2])), None);
        assert_eq!(period(poll(&[20, 20, 20], &[])), Some(20));
        let idle = ExpiryStatus { is_due: false, ..due() };
        assert_eq!(poll(&[10, 10, 5], &[]).rule(&idle, 3), None);
    }

    #[test]
    fn a_new_partition_has_the_periods_of_the_cluster() {
        let (new, mut poll) = (ExpiryStatus { current: None, ..due() }, poll(&[5, 5], &[2]));
        assert!(poll.periods(&new).unwrap_err().contains("broker 2 is not reachable"));
        poll.cluster = Some(periods(10));
        assert_eq!(poll.rule(&new, 3), Some(periods(10).rule(200)));
    }

    #[test]
    fn one_wrong_clock_moves_the_time_neither_way() {
        let time = |clocks_ms: &[i64], status: &ExpiryStatus, replicas| {
            let poll = Poll { clocks_ms: clocks_ms.to_vec(), ..poll(&[10], &[]) };
            poll.rule(status, replicas).map(|it| it.time_ms)
        };
        assert_eq!(time(&[200, 201, 900], &due(), 3), Some(201));
        assert_eq!(time(&[0, 200, 201], &due(), 3), Some(200));
        assert_eq!(time(&[200, 900], &due(), 3), Some(200));
        assert_eq!(time(&[0, 900], &due(), 3), Some(150));
        assert_eq!(time(&[120, 121, 900], &due(), 3), Some(121));
        assert_eq!(time(&[0, 120], &due(), 3), Some(120));
        assert_eq!((time(&[900], &due(), 3), time(&[900], &due(), 1)), (None, Some(900)));
        let behind = ExpiryStatus { now_ms: 5, is_due: false, is_set_back: true, ..due() };
        assert_eq!((time(&[5, 6, 200], &behind, 3), time(&[5, 6, 7], &behind, 3)), (None, Some(5)));
    }
}
