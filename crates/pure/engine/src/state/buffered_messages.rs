//! Lookups in the message buffer, where a correlated message stays until it expires.

use std::collections::BTreeMap;

use skep_protocol::{Key, MessageRecord, MessageSubscriptionRecord, NO_KEY};

use super::{MessageBacklog, MessageSubscription, Rows, State, TenantName, subscription_id};
use crate::limits::{MESSAGE_CURSOR_FROM, MESSAGE_CURSORS_MAX};

/// (name, correlation key, business id, process id) to a key up to which all messages are correlated. Derived, never stored.
pub(super) type Cursors = BTreeMap<(TenantName, String, Option<String>, String), Key>;

/// The messages with a name, a correlation key and a business id: none, this one, or any if it is empty.
pub(crate) type Buffer<'a> = (&'a TenantName, &'a str, Option<&'a str>);

impl State {
    /// The oldest unexpired message after a key that has not been correlated to the process yet.
    pub(crate) fn oldest_message(
        &self,
        (name, correlation_key, business_id): Buffer<'_>,
        bpmn_process_id: &str,
        after: Key,
        now_ms: i64,
    ) -> Option<(Key, MessageRecord)> {
        if business_id.is_some() && self.messages_by_business_id.is_unused() {
            return None;
        }
        let mut cursors = self.caches.message_cursors.borrow_mut();
        let id = || {
            (
                name.clone(),
                correlation_key.to_owned(),
                business_id.map(str::to_owned),
                bpmn_process_id.to_owned(),
            )
        };
        let mut cursor: Key =
            if cursors.is_empty() { 0 } else { cursors.get(&id()).copied().unwrap_or_default() };
        let (mut found, mut passed, mut is_contiguous) = (None, 0, after <= cursor);
        let first = after.max(cursor) + 1;
        let mut visit = |key: &Key| {
            if !self.message_correlations.contains(&(*key, bpmn_process_id.to_owned())) {
                is_contiguous = false;
                found = self
                    .messages
                    .get(key)
                    .filter(|it| it.deadline_ms > now_ms)
                    .map(|it| (*key, it));
            } else if is_contiguous {
                (cursor, passed) = (*key, passed + 1);
            }
            found.is_some()
        };
        if let Some(id) = business_id {
            let bound = |key| (name.clone(), correlation_key.to_owned(), id.to_owned(), key);
            let table = &self.messages_by_business_id;
            table.between(bound(first), bound(Key::MAX)).any(|(.., key), ()| visit(key));
        } else {
            let bound = |key| (name.clone(), correlation_key.to_owned(), key);
            let table = &self.messages_by_name;
            table.between(bound(first), bound(Key::MAX)).any(|(.., key), ()| visit(key));
        }
        if passed >= MESSAGE_CURSOR_FROM {
            if cursors.len() >= MESSAGE_CURSORS_MAX {
                cursors.clear();
            }
            cursors.insert(id(), cursor);
        }
        found
    }

    /// Whether a message was correlated to any process, or is in flight to one.
    pub(crate) fn is_correlated(&self, message_key: Key) -> bool {
        self.message_correlations.under(message_key).any(|_, ()| true)
    }

    /// Makes a message available to a process again, unless it has expired.
    pub(crate) fn undo_correlation(&mut self, message_key: Key, bpmn_process_id: &str) {
        self.message_correlations.remove_if_there(&(message_key, bpmn_process_id.to_owned()));
        let Some(message) = self.messages.get(&message_key) else { return };
        let name = TenantName::new(&message.tenant_id, &message.name);
        for business_id in [None, Some(String::new()), Some(message.business_id)] {
            let id = (
                name.clone(),
                message.correlation_key.clone(),
                business_id,
                bpmn_process_id.to_owned(),
            );
            if let Some(cursor) = self.caches.message_cursors.get_mut().get_mut(&id) {
                *cursor = (*cursor).min(message_key - 1);
            }
        }
    }

    pub(crate) fn backlog(
        &self,
        key: Key,
        record: &MessageSubscriptionRecord,
    ) -> Option<MessageBacklog> {
        let backlogs = &self.message_backlogs;
        if backlogs.is_unused() { None } else { backlogs.get(&subscription_id(key, record)) }
    }

    pub(crate) fn next_message(
        &self,
        record: &MessageSubscriptionRecord,
        after: Key,
        alive_at_ms: i64,
    ) -> Option<(Key, MessageRecord)> {
        let name = TenantName::new(&record.tenant_id, &record.message_name);
        let oldest = |business_id| {
            let buffer = (&name, record.correlation_key.as_str(), business_id);
            self.oldest_message(buffer, &record.bpmn_process_id, after, alive_at_ms)
        };
        let own = Some(record.business_id.as_str()).filter(|id| !id.is_empty());
        let with_id = own.and_then(|id| oldest(Some(id)));
        oldest(None).into_iter().chain(with_id).min_by_key(|(key, _)| *key)
    }

    /// The subscription that inherits a closed one's backlog. One with the same business id can take all of it.
    pub(crate) fn successor(
        &self,
        key: Key,
        record: &MessageSubscriptionRecord,
    ) -> Option<(Key, MessageSubscription)> {
        let next = |business_id| self.next_recipient(key, record, business_id);
        next(&record.business_id).or_else(|| next(""))
    }

    /// Whether a subscription has yet to take this message.
    pub(crate) fn is_in_backlog(&self, message_key: Key, message: &MessageRecord) -> bool {
        if self.message_backlogs.is_unused() {
            return false;
        }
        let name = TenantName::new(&message.tenant_id, &message.name);
        let bound = |key| (name.clone(), message.correlation_key.clone(), key);
        self.message_backlogs.between(bound(NO_KEY), bound(Key::MAX)).any(|_, backlog| {
            let taken = || (message_key, backlog.record.bpmn_process_id.clone());
            backlog.covers(message_key, message) && !self.message_correlations.contains(&taken())
        })
    }
}
