//! Signal subscriptions.

use skep_bpmn::model::SignalEvent;
use skep_protocol::{
    ErrorType, Key, NO_KEY, Payload, SignalSubscriptionIntent, SignalSubscriptionRecord,
};

use super::Place;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};

/// A signal that an element will wait for.
pub(super) struct Wait {
    pub(super) element_id: String,
    name: String,
}

impl Context<'_> {
    pub(super) fn evaluate_signal(&self, signal: &SignalEvent, place: &Place<'_>) -> Outcome<Wait> {
        let name = self.signal_name(signal, place.name_scope_key)?;
        Ok(Wait { element_id: place.element.id.to_string(), name })
    }

    pub(crate) fn signal_name(&self, signal: &SignalEvent, scope_key: Key) -> Outcome<String> {
        let name = self.feel().string(&signal.name, scope_key)?;
        if name.trim().is_empty() {
            let message = "Expected the signal name to be a non-blank string, but it is blank. Set the variable that it comes from.";
            let problem = Problem::new(ErrorType::ExtractValueError, message);
            return Err(problem.at_scope(scope_key));
        }
        Ok(name)
    }

    pub(super) fn open_signals(&mut self, current: &Current, waits: Vec<Wait>) {
        for Wait { element_id, name } in waits {
            let instance = &current.instance.record;
            self.open_signal(SignalSubscriptionRecord {
                signal_name: name,
                catch_event_id: element_id,
                catch_event_instance_key: current.key,
                bpmn_process_id: instance.bpmn_process_id.clone(),
                process_definition_key: current.definition.key,
                process_instance_key: instance.process_instance_key,
                tenant_id: instance.tenant_id.clone(),
                subscription_key: NO_KEY,
                root_process_instance_key: instance.root_process_instance_key,
            });
        }
    }

    /// Writes SIGNAL_SUBSCRIPTION CREATED.
    pub(crate) fn open_signal(&mut self, record: SignalSubscriptionRecord) {
        let subscription_key = self.next_key();
        let record = SignalSubscriptionRecord { subscription_key, ..record };
        let payload = Payload::SignalSubscription(SignalSubscriptionIntent::Created, record);
        self.event(subscription_key, payload);
    }

    /// Closes what an element instance waits for, or what starts a process definition.
    pub(crate) fn close_signals(&mut self, who_waits: Key, is_closed: &dyn Fn(&str) -> bool) {
        for record in self.state.signals_of(who_waits) {
            if is_closed(&record.catch_event_id) {
                self.event(
                    record.subscription_key,
                    Payload::SignalSubscription(SignalSubscriptionIntent::Deleted, record),
                );
            }
        }
    }
}
