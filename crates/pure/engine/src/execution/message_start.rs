//! Messages that start instances with a business id. One waits while an active instance of the process has its id.
//!
//! This is for the ids of the message's own partition. For the others, see `command/claim.rs`.

use skep_protocol::{
    Key, MessageRecord, MessageStartEventSubscriptionIntent, MessageStartEventSubscriptionRecord,
    NO_KEY, Payload, ProcessInstanceRecord,
};

use crate::context::Context;
use crate::state::{MessageLock, Rows, State, TenantName};

type StartEvent = MessageStartEventSubscriptionRecord;

impl Context<'_> {
    /// The instance or claim that has the business id of a message, if this partition knows.
    pub(super) fn business_id_holder(
        &self,
        start: &StartEvent,
        message: &MessageRecord,
    ) -> Option<Key> {
        if message.business_id.is_empty()
            || self.is_remote_id(&message.business_id)
            || !self.are_business_ids_unique()
        {
            return None;
        }
        let process = TenantName::new(&start.tenant_id, &start.bpmn_process_id);
        self.state.business_ids.get(&(process, message.business_id.clone()))
    }

    /// Marks a buffered message as waiting, for its business id or then for its correlation key.
    pub(crate) fn block_message(&mut self, start: &StartEvent, key: Key, message: &MessageRecord) {
        if message.time_to_live_ms <= 0 || is_blocked(&self.state, start, key, message) {
            return;
        }
        let record = StartEvent {
            correlation_key: message.correlation_key.clone(),
            business_id: message.business_id.clone(),
            message_key: key,
            ..start.clone()
        };
        let intent = MessageStartEventSubscriptionIntent::Blocked;
        self.event(key, Payload::MessageStartEventSubscription(intent, record));
    }

    /// The oldest message with a business id that has waited for a lock and can start an instance now.
    pub(super) fn oldest_with_free_business_id(
        &mut self,
        start: &StartEvent,
        lock: &MessageLock,
    ) -> Option<(Key, MessageRecord)> {
        let (name, mut after) = (TenantName::new(&start.tenant_id, &start.message_name), NO_KEY);
        loop {
            let (key, message) = self.state.oldest_message(
                (&name, &lock.correlation_key, Some("")),
                &start.bpmn_process_id,
                after,
                self.now_ms,
            )?;
            after = key;
            if key <= lock.message_key && !is_blocked(&self.state, start, key, &message) {
                continue;
            }
            let claims = self.state.claims_of(key);
            if claims.iter().any(|it| it.record.bpmn_process_id == start.bpmn_process_id) {
                continue;
            }
            if self.business_id_holder(start, &message).is_none() {
                return Some((key, message));
            }
            self.block_message(start, key, &message);
        }
    }

    /// An instance has ended or left its process: a message that waits for its business id starts the next.
    pub(crate) fn start_blocked_message(&mut self, left: &ProcessInstanceRecord) {
        if left.business_id.is_empty()
            || self.state.messages_blocked.is_unused() && self.state.claims_queued.is_unused()
            || self.is_remote_id(&left.business_id)
        {
            return;
        }
        let process = TenantName::new(&left.tenant_id, &left.bpmn_process_id);
        self.offer_business_id(&(process, left.business_id.clone()));
    }

    /// If an id of this partition is free, the oldest message here gets it, or else the oldest claim.
    pub(crate) fn offer_business_id(&mut self, id: &(TenantName, String)) {
        if !self.state.business_ids.contains(id) {
            self.start_oldest_blocked(&id.0, &id.1);
        }
        if !self.state.business_ids.contains(id)
            && let Some(claim) = self.state.first_queued_claim(id)
        {
            self.grant_claim(&claim.record);
        }
    }

    fn start_oldest_blocked(&mut self, process: &TenantName, business_id: &str) {
        if self.state.is_tenant_deleted(process.tenant_id()) {
            return;
        }
        let Some(definition) = self.state.latest_definition_key(process) else { return };
        let id = TenantName::new(process.tenant_id(), business_id);
        let (from, to) = ((id.clone(), NO_KEY, String::new()), (id, Key::MAX, String::new()));
        let next =
            self.state.messages_blocked.between(from, to).find_map(|(_, key, process_id), ()| {
                let key = (process_id == process.name()).then_some(*key)?;
                self.startable(key, definition).map(|(start, message)| (start, key, message))
            });
        if let Some((start, key, message)) = next {
            self.start_by_message(&start, key, &message);
        }
    }

    /// A message and its start event, unless it has expired, was taken, or has to wait for its correlation key.
    fn startable(&self, key: Key, definition: Key) -> Option<(StartEvent, MessageRecord)> {
        let message = self.state.messages.get(&key).filter(|it| it.deadline_ms > self.now_ms)?;
        let name = TenantName::new(&message.tenant_id, &message.name);
        let start =
            self.state.start_subscriptions(&name, definition..definition + 1).into_iter().next()?;
        let is_taken =
            self.state.message_correlations.contains(&(key, start.bpmn_process_id.clone()));
        let is_free = self.state.running_instance(&start, &message.correlation_key).is_none();
        (is_free && !is_taken).then_some((start, message))
    }
}

fn is_blocked(state: &State, start: &StartEvent, key: Key, message: &MessageRecord) -> bool {
    let id = TenantName::new(&message.tenant_id, &message.business_id);
    state.messages_blocked.contains(&(id, key, start.bpmn_process_id.clone()))
}
