//! The instances' side: compares a message with every open subscription of a partition.

use skep_protocol::{Key, ProcessMessageSubscriptionRecord};

use super::{Deliveries, ReasonCode, Reasons, Recipient, comparison_cost, may_read_process};
use crate::read::lookup::Lookup;
use crate::read::spelling::Spelling;
use crate::state::{ProcessMessageSubscription, State, SubscriptionState};

/// A comparison in progress.
pub(in crate::read) struct SubscriberScan {
    deliveries: Deliveries,
    name: Spelling,
    correlation_key: Spelling,
    /// The key to resume at.
    next: (Key, String),
    reasons: Reasons,
}

impl SubscriberScan {
    pub(in crate::read) fn new(deliveries: Deliveries) -> Self {
        let message = &deliveries.message.record;
        let name = Spelling::new(&message.name);
        let correlation_key = Spelling::new(&message.correlation_key);
        Self {
            deliveries,
            name,
            correlation_key,
            next: Default::default(),
            reasons: Reasons::default(),
        }
    }

    /// Continues for one slice, and returns the reasons once they are complete.
    pub(in crate::read) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Reasons> {
        let (state, table) = (lookup.state, &lookup.state.process_message_subscriptions);
        let mut reasons = std::mem::take(&mut self.reasons);
        let rest = lookup.scan(table, &self.next, None, |lookup, _, row| {
            let record = &row.record;
            lookup.spend(comparison_cost(&record.message_name, &record.correlation_key));
            if row.state != SubscriptionState::Closing as i32
                && may_read_process(lookup, &record.tenant_id, &record.bpmn_process_id)
                && let Some(code) = self.compare(row)
            {
                reasons.add(code, || self.recipient(state, code, record));
            }
        });
        let Some(next) = rest else { return Some(reasons) };
        (self.next, self.reasons) = (next, reasons);
        None
    }

    /// `None` if the subscription has nothing to do with the message.
    fn compare(&self, row: &ProcessMessageSubscription) -> Option<ReasonCode> {
        let (message, record) = (&self.deliveries.message.record, &row.record);
        let has_name = record.message_name == message.name;
        let has_key = record.correlation_key == message.correlation_key;
        if record.tenant_id != message.tenant_id {
            return (has_name && has_key).then_some(ReasonCode::OtherTenant);
        }
        if has_name && has_key {
            return self.of_match(row);
        }
        let has_similar_key = self.correlation_key.is_similar(&record.correlation_key);
        // Other subscriptions of a process that has taken the message explain nothing.
        let is_served = self.deliveries.correlated.contains(&record.bpmn_process_id);
        match (has_name, has_similar_key) {
            (true, true) => Some(ReasonCode::SimilarCorrelationKey),
            (true, false) => (!is_served).then_some(ReasonCode::OtherCorrelationKey),
            (false, true) if self.name.is_similar(&record.message_name) => {
                Some(ReasonCode::SimilarName)
            }
            (false, _) => (has_key && !is_served && !message.correlation_key.is_empty())
                .then_some(ReasonCode::OtherName),
        }
    }

    /// Why a subscription with the message's name and correlation key has not taken it; `None` if it has.
    fn of_match(&self, row: &ProcessMessageSubscription) -> Option<ReasonCode> {
        let (Deliveries { message, correlated, queued, receivers }, record) =
            (&self.deliveries, &row.record);
        if receivers.contains(&record.element_instance_key) {
            return None;
        }
        let business_id = &message.record.business_id;
        Some(if !business_id.is_empty() && *business_id != record.business_id {
            ReasonCode::BusinessIdMismatch
        } else if correlated.contains(&record.bpmn_process_id) {
            ReasonCode::AlreadyCorrelated
        } else if queued.contains(&record.bpmn_process_id) {
            ReasonCode::Queued
        } else if row.state == SubscriptionState::Opening as i32 {
            ReasonCode::SubscriptionOpening
        } else {
            ReasonCode::NotDelivered
        })
    }

    fn recipient(
        &self,
        state: &State,
        code: ReasonCode,
        record: &ProcessMessageSubscriptionRecord,
    ) -> Recipient {
        Recipient {
            bpmn_process_id: record.bpmn_process_id.clone(),
            process_instance_key: record.process_instance_key,
            is_suspended: state.is_suspended(record.process_instance_key),
            element_id: record.element_id.clone(),
            message_name: record.message_name.clone(),
            correlation_key: record.correlation_key.clone(),
            business_id: record.business_id.clone(),
            tenant_id: record.tenant_id.clone(),
            differences: match code {
                ReasonCode::SimilarName => self.name.differences(&record.message_name),
                ReasonCode::SimilarCorrelationKey => {
                    self.correlation_key.differences(&record.correlation_key)
                }
                _ => Vec::new(),
            },
        }
    }
}
