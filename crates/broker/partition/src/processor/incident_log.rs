//! Rate-limited logging of incidents.
//!
//! Only the first incident of each kind in a period is logged, and the others are counted: a mistake in a model or a
//! worker that is down raises thousands.

use std::collections::BTreeMap;

use skep_protocol::{IncidentRecord, Key, PartitionId};

use crate::limits::{INCIDENT_CAUSE_CHARS_MAX, INCIDENT_KINDS_MAX, INCIDENT_LOG_PERIOD_US};

/// The process id, element id and error type of an incident.
type Kind = (String, String, i32);

/// The incidents of the current period.
#[derive(Default)]
pub(super) struct IncidentLog {
    began_us: u64,
    /// The number of suppressed incidents of each kind that was logged.
    more: BTreeMap<Kind, u64>,
    /// The number of suppressed incidents of kinds beyond the limit.
    others: u64,
}

impl IncidentLog {
    /// Logs or counts a committed incident.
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
        // User text goes into fields, never into the message, so that it cannot forge a log line.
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

    /// Flushes the counts if the period is over.
    pub(super) fn end_period(&mut self, partition: PartitionId, now_us: u64) {
        if !self.more.is_empty() && now_us.saturating_sub(self.began_us) >= INCIDENT_LOG_PERIOD_US {
            self.flush(partition);
        }
    }

    /// Logs and resets the counts of suppressed incidents.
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

/// Truncates a cause for the log. The incident has the whole text.
fn shortened(cause: &str) -> &str {
    let end = cause.char_indices().nth(INCIDENT_CAUSE_CHARS_MAX).map(|(end, _)| end);
    end.map_or(cause, |end| &cause[..end])
}
