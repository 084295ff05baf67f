//! The expiry of one partition's history.
//!
//! From feature level 5 it deletes by the rules in the log alone, and uses its clock only to tell the broker when the
//! next rule is due. Below that level it deletes by its own settings and clock.

use std::sync::Arc;

use rusqlite::Transaction;
use skep_protocol::RetentionRule;
use tokio::time::Instant;

use super::clock::{RetentionClock, running};
use super::periods::RetentionPeriods;
use super::{Removed, Retention, millis, origin, rules};
use crate::batch::{Batch, RetentionEvent};
use crate::limits::{
    RETENTION_IDLE_STEP_MIN, RETENTION_IDLE_STEPS_PER_PERIOD, RETENTION_STEP_MAX,
    RETENTION_STEP_MIN, RETENTION_STEPS_PER_PERIOD,
};

/// The replicated retention of a partition, as one replica sees it.
#[derive(Clone, Debug)]
pub struct ExpiryStatus {
    /// The number of the last update; 0 before the first.
    pub sequence: u64,
    /// The periods of that update, and the time up to which expiry has come.
    pub current: Option<(Arc<RetentionPeriods>, i64)>,
    /// The earliest plausible time by this replica's clock, epoch milliseconds.
    pub now_ms: i64,
    /// The retention time plus the uptime since it was read. No jump of a clock changes it.
    pub extrapolated_ms: i64,
    /// The retention time should advance: something would expire, an instance has ended after it, or it is old.
    pub is_due: bool,
    /// This replica's clock has been set back behind the retention time, and that has lasted.
    pub is_set_back: bool,
}

/// The scans and the clock of one partition.
pub(crate) struct Expiry {
    clock: RetentionClock,
    /// The scan by the broker's own settings.
    local: Retention,
    /// A scan for each rule.
    replicated: Vec<Retention>,
    /// Looks ahead of the last rule, and deletes nothing.
    probe: Option<Retention>,
    /// An instance has ended since the last pass.
    has_ended: bool,
    /// One has ended a step or more after the last update. The time follows, because a slow clock's ends count from it.
    is_overtaken: bool,
    /// The time of the last rule.
    rule_ms: i64,
    /// The base of [`ExpiryStatus::extrapolated_ms`].
    anchor: Option<(i64, Instant)>,
    status: Option<ExpiryStatus>,
}

impl Expiry {
    pub(crate) fn new(settings: RetentionPeriods, clock: RetentionClock) -> Self {
        let local = Retention::new(settings);
        Self {
            clock,
            local,
            replicated: Vec::new(),
            probe: None,
            has_ended: false,
            is_overtaken: false,
            rule_ms: i64::MIN,
            anchor: None,
            status: None,
        }
    }

    /// As of the last pass; `None` below feature level 5, and while the clock has no time.
    pub(crate) fn status(&self) -> Option<ExpiryStatus> {
        self.status.clone()
    }

    fn scans(&mut self) -> impl Iterator<Item = &mut Retention> {
        self.replicated.iter_mut().chain(&mut self.probe).chain([&mut self.local])
    }

    /// Starts all scans again, after a transaction has failed.
    pub(crate) fn rescan(&mut self) {
        self.scans().for_each(|it| it.rewind(i64::MIN));
    }

    /// Accounts for deleted instances: those that they called may have ended before a cursor.
    pub(crate) fn note_deletion(&mut self) {
        self.scans().for_each(Retention::rescan_origins);
    }

    /// Accounts for a written batch. True if it has new rules.
    pub(crate) fn written(&mut self, batch: &Batch) -> bool {
        if let Some((_, last)) = batch.times {
            self.clock.observe(last);
        }
        if !batch.deleted.is_empty() || !batch.deleted_definitions.is_empty() {
            self.note_deletion();
        }
        let (mut earliest, mut is_updated) = (i64::MAX, false);
        for event in &batch.retention {
            match event {
                RetentionEvent::RootEnded { at, .. } => {
                    (earliest, self.has_ended) = (earliest.min(*at), true);
                }
                RetentionEvent::Standalone { at, .. } => earliest = earliest.min(*at),
                RetentionEvent::Updated(_) => {
                    (is_updated, self.has_ended, self.is_overtaken) = (true, false, false)
                }
            }
        }
        // The scans of rules need none: what ends before their time has an origin.
        self.probe.iter_mut().for_each(|it| it.rewind(earliest));
        is_updated
    }

    /// Deletes some of what has expired. `is_replicated` says that the feature level has rules.
    pub(crate) fn run(
        &mut self,
        transaction: &Transaction<'_>,
        is_replicated: bool,
        limits: (usize, usize),
    ) -> rusqlite::Result<Removed> {
        if origin::settle(transaction)? > 0 {
            self.note_deletion();
        }
        let (now_ms, record) = (self.clock.now(transaction)?, rules::load(transaction)?);
        self.status = None;
        if !is_replicated && record.rules.is_empty() {
            let removed = now_ms.map(|now_ms| self.local.apply(transaction, now_ms, limits));
            return Ok(removed.transpose()?.unwrap_or_default());
        }
        let (mut before, mut removed) = (std::mem::take(&mut self.replicated), Removed::default());
        for rule in &record.rules {
            let periods = RetentionPeriods::from(rule);
            let known = before.extract_if(.., |it| *it.periods == periods).next();
            let mut scan = known.unwrap_or_else(|| Retention::new(periods));
            let Removed { rows, is_more } = scan.apply(transaction, rule.time_ms, limits)?;
            removed = Removed { rows: removed.rows + rows, is_more: removed.is_more || is_more };
            self.replicated.push(scan);
        }
        let Some(now_ms) = now_ms else { return Ok(removed) };
        let (mut is_due, mut current) = (false, None);
        let has_ended = std::mem::take(&mut self.has_ended);
        if let Some((rule, scan)) = record.rules.last().zip(self.replicated.last()) {
            let periods = scan.periods.clone();
            let (age_ms, (step_ms, idle_step_ms)) =
                (now_ms.saturating_sub(rule.time_ms), steps_ms(rule));
            if age_ms >= step_ms {
                self.probe.take_if(|it| it.periods != periods);
                let probe = self.probe.get_or_insert_with(|| Retention::new(periods.clone()));
                let found = probe.probe(transaction, now_ms, limits.1)?;
                self.is_overtaken |= has_ended;
                is_due = found.rows > 0 || self.is_overtaken || age_ms >= idle_step_ms;
                removed.is_more |= found.is_more;
            }
            current = Some((periods, rule.time_ms));
        }
        let is_set_back = current.as_ref().is_some_and(|it| self.clock.is_behind(it.1));
        let sequence = record.sequence;
        let extrapolated_ms = current.as_ref().map_or(i64::MIN, |it| self.extrapolate(it.1));
        self.status =
            Some(ExpiryStatus { sequence, current, now_ms, extrapolated_ms, is_due, is_set_back });
        Ok(removed)
    }

    /// A rule is read later than its time. The anchor stays while it is a little ahead of each new rule, so that those
    /// delays do not add up, and neither does the drift of the uptime.
    fn extrapolate(&mut self, rule_ms: i64) -> i64 {
        let is_new = std::mem::replace(&mut self.rule_ms, rule_ms) != rule_ms;
        let close_ms = rule_ms..=rule_ms.saturating_add(millis(RETENTION_IDLE_STEP_MIN));
        self.anchor.take_if(|it| is_new && !close_ms.contains(&running(*it)));
        running(*self.anchor.get_or_insert((rule_ms, Instant::now())))
    }
}

/// The least advance of the retention time that is worth a record, and the one that gets a record on an idle partition.
fn steps_ms(rule: &RetentionRule) -> (i64, i64) {
    let shortest_ms = rule.instance_periods_ms().fold(rule.audit_log_ms, i64::min);
    let step_ms = (shortest_ms / RETENTION_STEPS_PER_PERIOD)
        .clamp(millis(RETENTION_STEP_MIN), millis(RETENTION_STEP_MAX));
    (step_ms, (shortest_ms / RETENTION_IDLE_STEPS_PER_PERIOD).max(millis(RETENTION_IDLE_STEP_MIN)))
}

#[cfg(test)]
mod tests;
