//! Flow control for subscriptions that take many messages (ADR 43).
//!
//! One window of messages is in flight to a subscription. The rest is its *backlog*: a cursor into the message buffer. When
//! a window is acknowledged, a queued step sends the next. A message does not expire while it is in a backlog.

use skep_bpmn::model::ElementKind;
use skep_protocol::{
    Feature, Key, MessageRecord, MessageSubscriptionIntent, MessageSubscriptionRecord, NO_KEY,
    Payload,
};

use crate::context::Context;
use crate::limits::{MESSAGE_WINDOW, MESSAGE_WINDOW_BYTES};
use crate::model::problem::Problem;
use crate::state::step::{Path, Queued, Step};
use crate::state::{MessageBacklog, MessageSubscription, TenantName, subscription_id};

impl Context<'_> {
    /// Whether a window with so many messages and bytes has room for another message.
    fn fits_window(&self, count: usize, bytes: usize, message: &MessageRecord) -> bool {
        count == 0
            || count < MESSAGE_WINDOW && bytes + message.variables.len() <= MESSAGE_WINDOW_BYTES
            || self.feature_level < Feature::MESSAGE_BACKLOG.level
    }

    /// Whether a subscription takes its messages one by one. The handlers of a local window run in one command, and a
    /// mapping may copy a large variable. Deferring a handler instead would let a later message overtake it.
    fn is_serial(&mut self, record: &MessageSubscriptionRecord) -> bool {
        let id = (record.element_instance_key, record.message_name.clone());
        let subscriptions = &self.state.process_message_subscriptions;
        let Some(event_id) = subscriptions.read(&id, |it| it.record.element_id.clone()) else {
            return false;
        };
        let Ok(current) = self.current(id.0) else { return false };
        let process = &current.definition.process;
        let has_mappings = process.find(&event_id).is_some_and(|(_, event)| {
            let is_start = matches!(event.kind, ElementKind::StartEvent(_));
            let around = event.scope.filter(|_| is_start).map(|it| process.element(it));
            !event.outputs.is_empty() || around.is_some_and(|it| !it.inputs.is_empty())
        });
        has_mappings && !record.interrupting && self.feature_level >= Feature::MESSAGE_BACKLOG.level
    }

    /// Moves the cursor of a backlog; `None` ends it.
    fn write_backlog(&mut self, key: Key, record: &MessageSubscriptionRecord, after: Option<Key>) {
        let intent = after
            .map_or(MessageSubscriptionIntent::Drained, |_| MessageSubscriptionIntent::Backlogged);
        let record =
            MessageSubscriptionRecord { message_key: after.unwrap_or(NO_KEY), ..record.clone() };
        self.event(key, Payload::MessageSubscription(intent, record));
    }

    /// Sends a new message to a subscription, or leaves it to its backlog.
    pub(crate) fn correlate_or_queue(
        &mut self,
        key: Key,
        row: &MessageSubscription,
        message_key: Key,
        message: &MessageRecord,
    ) {
        if let Some(backlog) = self.state.backlog(key, &row.record) {
            // The clock has gone back, so the backlog would take the message for an expired one.
            if message.deadline_ms < backlog.since_ms {
                self.write_backlog(key, &row.record, Some(backlog.record.message_key));
            }
            return;
        }
        let bytes = row.correlating.iter().map(|it| it.variables.len()).sum();
        if self.fits_window(row.correlating.len(), bytes, message) {
            self.correlate_to_subscription(key, &row.record, message_key, message);
        } else {
            self.write_backlog(key, &row.record, Some(message_key - 1));
        }
    }

    /// Sends buffered messages to an idle subscription: one, or a window if it is non-interrupting. `false`: there is none.
    pub(crate) fn correlate_buffered(
        &mut self,
        key: Key,
        record: &MessageSubscriptionRecord,
    ) -> bool {
        let (count, rest) = self.send_window(key, record, NO_KEY, self.now_ms);
        if rest.is_some() {
            self.write_backlog(key, record, rest);
        }
        count > 0
    }

    /// Returns the number of messages sent, and the cursor if there are more.
    fn send_window(
        &mut self,
        key: Key,
        record: &MessageSubscriptionRecord,
        mut after: Key,
        alive_at_ms: i64,
    ) -> (usize, Option<Key>) {
        let (mut count, mut bytes) = (0, 0);
        while let Some((message_key, message)) = self.state.next_message(record, after, alive_at_ms)
        {
            if !self.fits_window(count, bytes, &message) || count == 1 && self.is_serial(record) {
                return (count, Some(after));
            }
            self.correlate_to_subscription(key, record, message_key, &message);
            (after, count, bytes) = (message_key, count + 1, bytes + message.variables.len());
            if record.interrupting {
                break;
            }
        }
        (count, None)
    }

    /// Queues the next window once nothing is in flight. It runs behind the steps that the last one has left.
    pub(crate) fn resume_backlog(&mut self, key: Key, record: &MessageSubscriptionRecord) {
        let subscriptions = &self.state.message_subscriptions;
        if self.state.backlog(key, record).is_none()
            || subscriptions.read(&key, |it| it.correlating.is_empty()) == Some(false)
        {
            return;
        }
        let step = Step::DrainBacklog { id: subscription_id(key, record) };
        if !self.is_slice_spent() && self.is_serial(record) {
            return self.step(step);
        }
        let lane = self.state.lane_of(record.element_instance_key);
        let lane =
            lane.unwrap_or_else(|| TenantName::new(&record.tenant_id, &record.bpmn_process_id));
        self.defer(step, &lane);
    }

    /// Sends the next window of a backlog.
    pub(crate) fn drain_backlog(&mut self, id: &(TenantName, String, Key)) {
        let (Some(backlog), key) = (self.state.message_backlogs.get(id), id.2) else { return };
        match self.state.message_subscriptions.get(&key) {
            Some(row) if row.correlating.is_empty() => {
                let (_, rest) = self.send_window(
                    key,
                    &row.record,
                    backlog.record.message_key,
                    backlog.since_ms - 1,
                );
                self.write_backlog(key, &row.record, rest);
            }
            Some(_) => {}
            None => self.hand_over_backlog(key, &backlog.record),
        }
    }

    /// The subscription is closed: others of its process get the unexpired rest.
    fn hand_over_backlog(&mut self, key: Key, record: &MessageSubscriptionRecord) {
        let after = record.message_key;
        let next = self.state.successor(key, record);
        let message = next
            .as_ref()
            .and_then(|(_, row)| self.state.next_message(&row.record, after, self.now_ms));
        match next.zip(message) {
            Some(((next, row), (message_key, message))) if row.record.interrupting => {
                self.correlate_to_subscription(next, &row.record, message_key, &message);
                self.write_backlog(key, record, Some(message_key));
                return self.resume_backlog(key, record);
            }
            Some(((next, row), _)) => {
                let own =
                    self.state.backlog(next, &row.record).map_or(after, |it| it.record.message_key);
                self.write_backlog(next, &row.record, Some(after.min(own)));
                self.resume_backlog(next, &row.record);
            }
            None => {}
        }
        self.write_backlog(key, record, None);
    }

    /// The next window cannot be delivered. The backlog waits behind an incident of its recipient, and keeps its messages.
    pub(crate) fn park_backlog(&mut self, id: &(TenantName, String, Key), mut problem: Problem) {
        let Some(MessageBacklog { record, .. }) = self.state.message_backlogs.get(id) else {
            return;
        };
        let successor = || Some(self.state.successor(id.2, &record)?.1);
        let recipient = self.state.message_subscriptions.get(&id.2).or_else(successor);
        let element = recipient.map_or(NO_KEY, |it| it.record.element_instance_key);
        problem.message = format!(
            "Message '{}' with correlation key '{}' cannot be delivered; it and later ones wait until this incident is resolved. {}",
            record.message_name, record.correlation_key, problem.message
        );
        self.stop_at(element, problem);
        // A window for another partition always fits: its handlers run there.
        if self.state.incidents_by_element.contains(&element) {
            let step = Step::DrainBacklog { id: id.clone() };
            self.parked.entry(element).or_default().push(Queued { step, path: Path::default() });
        }
    }
}
