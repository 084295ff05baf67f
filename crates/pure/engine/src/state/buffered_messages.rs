//! Lookups in the message buffer, where a correlated message stays until it expires.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use skep_protocol::{Key, MessageRecord};

use super::{State, TenantName};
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
        let mut cursors = self.message_cursors.borrow_mut();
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
            if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        if let Some(id) = business_id {
            let bound = |key| (name.clone(), correlation_key.to_owned(), id.to_owned(), key);
            let table = &self.messages_by_business_id;
            table.scan(&bound(first), Some(&bound(Key::MAX)), &mut |(.., key), ()| visit(key));
        } else {
            let bound = |key| (name.clone(), correlation_key.to_owned(), key);
            let table = &self.messages_by_name;
            table.scan(&bound(first), Some(&bound(Key::MAX)), &mut |(.., key), ()| visit(key));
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
        let (from, to, mut found) =
            ((message_key, String::new()), (message_key + 1, String::new()), false);
        self.message_correlations.scan(&from, Some(&to), &mut |_, ()| {
            found = true;
            ControlFlow::Break(())
        });
        found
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
            if let Some(cursor) = self.message_cursors.get_mut().get_mut(&id) {
                *cursor = (*cursor).min(message_key - 1);
            }
        }
    }
}
