//! Rate-limited logging of incidents.
//!
//! Warnings of new incidents. Of those that are alike the first is told and the others are counted: a
//! mistake in a model or a worker that is down raises thousands.

use std::collections::BTreeMap;

use skep_protocol::{IncidentRecord, Key, PartitionId};

use crate::limits::{INCIDENT_CAUSE_CHARS_MAX, INCIDENT_KINDS_MAX, INCIDENT_LOG_PERIOD_US};

/// What incidents that are alike have in common: process, element, error type.
type Kind = (String, String, i32);

/// What was told since the period began.
#[derive(Default)]
pub(super) struct IncidentLog {
    began_us: u64,
    /// How many were not told of each kind that was.
    more: BTreeMap<Kind, u64>,
    /// How many were not told of other kinds.
    others: u64,
}

impl IncidentLog {
    /// An incident is committed.
    pub(super) fn raised(
        &mut self,
        partition: PartitionId,
        key: Key,
        incident: &IncidentRecord,
        now_us: u64,
    ) {
        self.end_period(partition, now_us);
        let kind =
            (incident.bpmn_process_id.clone(), incident.element_id.clone(), incident.error_type);
        if let Some(more) = self.more.get_mut(&kind) {
            *more += 1;
            return;
        }
        if self.more.len() >= INCIDENT_KINDS_MAX {
            self.others += 1;
            return;
        }
        if self.more.is_empty() {
            self.began_us = now_us;
        }
        self.more.insert(kind, 0);
        // Texts of users are values, never part of the message: whatever they hold stays in its place.
        tracing::warn!(
            partition,
            incident = key,
            instance = incident.process_instance_key,
            process = incident.bpmn_process_id,
            element = incident.element_id,
            error_type = incident.error_type().name(),
            cause = shortened(&incident.error_message),
            "an incident blocks a process instance; see: skep list incidents"
        );
    }

    /// Tells how many there were besides, when the period is over.
    pub(super) fn end_period(&mut self, partition: PartitionId, now_us: u64) {
        if !self.more.is_empty() && now_us.saturating_sub(self.began_us) >= INCIDENT_LOG_PERIOD_US {
            self.flush(partition);
        }
    }

    /// Tells how many there were besides.
    pub(super) fn flush(&mut self, partition: PartitionId) {
        for ((process, element, error_type), more) in std::mem::take(&mut self.more) {
            if more > 0 {
                let error_type = IncidentRecord { error_type, ..IncidentRecord::default() };
                tracing::warn!(
                    partition,
                    more,
                    process,
                    element,
                    error_type = error_type.error_type().name(),
                    "more incidents like one already logged; see: skep list incidents"
                );
            }
        }
        let others = std::mem::take(&mut self.others);
        if others > 0 {
            tracing::warn!(
                partition,
                others,
                "more incidents of other kinds; see: skep list incidents"
            );
        }
    }
}

/// The beginning of a cause: the whole text is in the incident.
fn shortened(cause: &str) -> &str {
    let end = cause.char_indices().nth(INCIDENT_CAUSE_CHARS_MAX).map(|(end, _)| end);
    end.map_or(cause, |end| &cause[..end])
}
