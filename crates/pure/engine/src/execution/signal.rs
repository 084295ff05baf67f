//! Broadcasts a signal to the subscriptions that exist at that time. A signal is not buffered.

use bytes::Bytes;
use skep_protocol::{
    Key, NO_KEY, Payload, SignalIntent, SignalRecord, SignalSubscriptionRecord, key,
};

use crate::behavior::distribute;
use crate::context::Context;
use crate::limits::{SIGNALLED_BYTES_MAX, SIGNALLED_MAX};
use crate::state::TenantName;
use crate::state::step::Step;

impl Context<'_> {
    /// Brings a signal to everybody who waits for it in all partitions.
    pub(crate) fn broadcast_signal(&mut self, signal: &SignalRecord) -> (Key, Payload) {
        let payload = Payload::Signal(SignalIntent::Broadcasted, signal.clone());
        let key = self.new_event(payload.clone());
        let others = self.others();
        let to_others = Payload::Signal(
            SignalIntent::Broadcast,
            SignalRecord { hops: self.path.hops, ..signal.clone() },
        );
        distribute::start(self, key, &to_others, &others);
        self.spread_signal(signal, true);
        (key, payload)
    }

    /// Brings a signal to all that wait for it in this partition. Start events hear of it in one partition only:
    /// `starts`.
    pub(crate) fn spread_signal(&mut self, signal: &SignalRecord, starts: bool) {
        let newest = key::compose(self.settings.partition_id, self.state.meta.key_counter);
        let name = TenantName::new(&signal.tenant_id, &signal.signal_name);
        if signal.variables.len() <= SIGNALLED_BYTES_MAX {
            self.spread_signal_behind(name, &signal.variables, NO_KEY, newest, starts);
        } else {
            // A receiver cannot reject a distribution, so it must not write more copies than the origin has.
            self.defer_signal(name, &signal.variables, NO_KEY, newest, starts);
        }
    }

    /// The same for those who waited when `newest` was the newest key and have not had it: some at a time.
    pub(super) fn spread_signal_behind(
        &mut self,
        name: TenantName,
        variables: &Bytes,
        after: Key,
        newest: Key,
        starts: bool,
    ) {
        let most = (SIGNALLED_BYTES_MAX / variables.len().max(1)).clamp(1, SIGNALLED_MAX);
        let waiting = self.state.subscribers_of(&name, after, newest, most);
        let is_full = waiting.len() == most;
        let last = waiting.last().filter(|_| is_full).map(|last| last.subscription_key);
        for waiting in waiting {
            match waiting.catch_event_instance_key {
                NO_KEY if starts => self.start_by_signal(&waiting, variables.clone()),
                NO_KEY => {}
                // A suspended instance does not receive the signal.
                _ if self.state.is_suspended(waiting.process_instance_key) => {}
                // A step each: there may be any number of them.
                key => self.step(Step::Trigger {
                    key,
                    element_id: waiting.catch_event_id,
                    variables: variables.clone(),
                }),
            }
        }
        if let Some(after) = last {
            self.defer_signal(name, variables, after, newest, starts);
        }
    }

    /// Leaves the waiting instances after a key to a later step. Start events cannot wait for it: a deployment in between
    /// would replace their subscriptions, and neither version would start.
    fn defer_signal(
        &mut self,
        name: TenantName,
        variables: &Bytes,
        after: Key,
        newest: Key,
        starts: bool,
    ) {
        if starts {
            let mut start_events = self.state.signal_start_events(&name);
            start_events.retain(|it| (after + 1..=newest).contains(&it.subscription_key));
            start_events.iter().for_each(|it| self.start_by_signal(it, variables.clone()));
        }
        let next = self.state.subscribers_of(&name, after, newest, 2);
        if next.len() > 1 || next.iter().any(|it| it.catch_event_instance_key != NO_KEY) {
            let variables = variables.clone();
            self.step(Step::SpreadSignal { name, variables, after, newest, starts: false });
        }
    }

    fn start_by_signal(&mut self, waiting: &SignalSubscriptionRecord, variables: Bytes) {
        let (definition, event) = (waiting.process_definition_key, &waiting.catch_event_id);
        self.start_at(&waiting.tenant_id, definition, event, variables);
    }
}
