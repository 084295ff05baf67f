//! The message's side: deliveries, backlogs and start events.

use skep_protocol::{BusinessIdClaimIntent, Key, MessageStartEventSubscriptionRecord, NO_KEY};

use super::{Diagnosis, ReasonCode, Recipient, comparison_cost, may_read_process};
use crate::read::access::READ_MESSAGE;
use crate::read::buffered_messages::BufferedMessage;
use crate::read::lookup::Lookup;
use crate::read::spelling::Spelling;
use crate::read::table::Entity;
use crate::state::{Rows, State, TenantName};

/// The table that is read next, and the key to resume at.
enum Phase {
    Message(Key),
    InFlight(Key),
    Backlogs(Key),
    StartEvents((TenantName, Key, String)),
    Done,
}

/// A diagnosis in progress.
pub(in crate::read) struct MessageScan {
    phase: Phase,
    diagnosis: Diagnosis,
}

impl MessageScan {
    pub(in crate::read) fn new(key: Key) -> Self {
        Self { phase: Phase::Message(key), diagnosis: Diagnosis::default() }
    }

    /// Continues for one slice, and returns the result once it is complete.
    pub(in crate::read) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Box<Diagnosis>> {
        while !lookup.is_over() {
            self.phase = match std::mem::replace(&mut self.phase, Phase::Done) {
                Phase::Message(key) => self.read_message(key, lookup),
                Phase::InFlight(from) => self.scan_in_flight(from, lookup),
                Phase::Backlogs(from) => self.scan_backlogs(from, lookup),
                Phase::StartEvents(from) => self.scan_start_events(&from, lookup),
                Phase::Done => return Some(Box::new(std::mem::take(&mut self.diagnosis))),
            };
        }
        None
    }

    fn read_message(&mut self, key: Key, lookup: &mut Lookup<'_>) -> Phase {
        let state = lookup.state;
        let stored = state
            .messages
            .get(&key)
            .filter(|it| lookup.permits(READ_MESSAGE, &it.tenant_id, &it.name));
        let Some(stored) = stored else { return Phase::Done };
        let deliveries = &mut self.diagnosis.deliveries;
        deliveries.message = BufferedMessage::new(key, &stored);
        deliveries.message.complete(lookup);
        state.message_correlations.under(key).for_each(|(_, process_id), ()| {
            lookup.spend(1);
            if may_read_process(lookup, &stored.tenant_id, process_id) {
                deliveries.correlated.push(process_id.clone());
            }
        });
        self.diagnosis.variables = stored.variables;
        Phase::InFlight(NO_KEY)
    }

    fn scan_in_flight(&mut self, from: Key, lookup: &mut Lookup<'_>) -> Phase {
        let Diagnosis { deliveries, reasons, .. } = &mut self.diagnosis;
        let (state, message_key) = (lookup.state, deliveries.message.key);
        let pending = &state.message_subscriptions_pending;
        let next = lookup.scan(pending, &from, None, |lookup, key, ()| {
            let row = state.message_subscriptions.get(key).unwrap_or_default();
            lookup.spend(1 + row.correlating.len());
            let record = row.record.into_owned();
            if row.correlating.iter().any(|it| it.message_key == message_key)
                && may_read_process(lookup, &record.tenant_id, &record.bpmn_process_id)
            {
                deliveries.receivers.push(record.element_instance_key);
                reasons.add(ReasonCode::Delivering, || Recipient {
                    bpmn_process_id: record.bpmn_process_id,
                    process_instance_key: record.process_instance_key,
                    message_name: record.message_name,
                    correlation_key: record.correlation_key,
                    business_id: record.business_id,
                    tenant_id: record.tenant_id,
                    ..Recipient::default()
                });
            }
        });
        next.map_or(Phase::Backlogs(NO_KEY), Phase::InFlight)
    }

    fn scan_backlogs(&mut self, from: Key, lookup: &mut Lookup<'_>) -> Phase {
        let deliveries = &mut self.diagnosis.deliveries;
        let (key, message) = (deliveries.message.key, &deliveries.message.record);
        let name = TenantName::new(&message.tenant_id, &message.name);
        let bound =
            |subscription: Key| (name.clone(), message.correlation_key.clone(), subscription);
        let (state, queued) = (lookup.state, &mut deliveries.queued);
        let (from, to) = (bound(from), bound(Key::MAX));
        let next = lookup.scan(&state.message_backlogs, &from, Some(&to), |lookup, _, backlog| {
            lookup.spend(1);
            let process_id = &backlog.record.bpmn_process_id;
            if backlog.covers(key, message) && !queued.contains(process_id) {
                queued.push(process_id.clone());
            }
        });
        next.map_or(Phase::StartEvents(Default::default()), |id| Phase::Backlogs(id.2))
    }

    fn scan_start_events(
        &mut self,
        from: &(TenantName, Key, String),
        lookup: &mut Lookup<'_>,
    ) -> Phase {
        let Diagnosis { deliveries, reasons, .. } = &mut self.diagnosis;
        let message = &deliveries.message;
        let name = Spelling::new(&message.record.name);
        let (state, starts) = (lookup.state, &lookup.state.message_start_subscriptions);
        let next = lookup.scan(starts, from, None, |lookup, _, start| {
            lookup.spend(comparison_cost(&start.message_name, ""));
            let process_id = &start.bpmn_process_id;
            let is_served = deliveries.correlated.contains(process_id)
                || deliveries.queued.contains(process_id);
            let has_tenant = start.tenant_id == message.record.tenant_id;
            let (code, instance) = match (has_tenant, start.message_name == message.record.name) {
                (true, true) if !is_served => obstacle(state, message, start),
                (true, false) if name.is_similar(&start.message_name) => {
                    (ReasonCode::SimilarName, NO_KEY)
                }
                (false, true) => (ReasonCode::OtherTenant, NO_KEY),
                _ => return,
            };
            if may_read_process(lookup, &start.tenant_id, process_id) {
                reasons.add(code, || Recipient {
                    bpmn_process_id: process_id.clone(),
                    process_instance_key: instance,
                    is_suspended: state.is_suspended(instance),
                    element_id: start.start_event_id.clone(),
                    message_name: start.message_name.clone(),
                    tenant_id: start.tenant_id.clone(),
                    differences: name.differences(&start.message_name),
                    ..Recipient::default()
                });
            }
        });
        next.map_or(Phase::Done, Phase::StartEvents)
    }
}

/// Why a start event with the message's name has not taken it, and the instance that is in the way, if it is known here.
///
/// The conditions are those of `start_next_by_message` and `start_blocked_message`.
fn obstacle(
    state: &State,
    BufferedMessage { key, record, .. }: &BufferedMessage,
    start: &MessageStartEventSubscriptionRecord,
) -> (ReasonCode, Key) {
    let claims = state.claims_of(*key);
    if let Some(claim) = claims.iter().find(|it| it.record.bpmn_process_id == start.bpmn_process_id)
    {
        let is_deferred = claim.is(BusinessIdClaimIntent::Answered);
        let code = if is_deferred {
            ReasonCode::StartBlockedByBusinessId
        } else {
            ReasonCode::StartPending
        };
        return (code, NO_KEY);
    }
    let process = TenantName::new(&start.tenant_id, &start.bpmn_process_id);
    let business_id = TenantName::new(&record.tenant_id, &record.business_id);
    let is_blocked =
        state.messages_blocked.contains(&(business_id, *key, start.bpmn_process_id.clone()));
    // Another message's claim may hold the lock or the id for an instance that has not started yet.
    let instance = |holder: Key| if state.claims.contains(&holder) { NO_KEY } else { holder };
    let message_of = |holder: Key| {
        let claimant = state.claims.read(&holder, |it| it.record.message_key);
        claimant.or_else(|| state.message_locks_held.read(&holder, |it| it.message_key))
    };
    if let Some(holder) =
        state.message_locks.get(&(process.clone(), record.correlation_key.clone()))
        && (is_blocked || message_of(holder).is_some_and(|other| other < *key))
    {
        return (ReasonCode::StartBlockedByCorrelationKey, instance(holder));
    }
    match state.business_ids.get(&(process, record.business_id.clone())) {
        Some(holder) if is_blocked => (ReasonCode::StartBlockedByBusinessId, instance(holder)),
        _ => (ReasonCode::StartEventMissed, NO_KEY),
    }
}
