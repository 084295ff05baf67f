//! Signals: whoever waits for one when it is broadcast gets it. Nothing is kept for those who come later.

use std::ops::ControlFlow;

use bytes::Bytes;
use skep_bpmn::model::SignalEvent;
use skep_protocol::{
    ErrorType, Key, NO_KEY, Payload, SignalIntent, SignalRecord, SignalSubscriptionIntent,
    SignalSubscriptionRecord, key,
};

use super::Place;
use crate::behavior::creation::NewInstance;
use crate::context::Context;
use crate::distribute;
use crate::element::Current;
use crate::limits::{SIGNALLED_BYTES_MAX, SIGNALLED_MAX};
use crate::problem::{Outcome, Problem};
use crate::state::{TableKey, TenantName};
use crate::step::Step;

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
        let name = self.evaluate_string(&signal.name, scope_key)?;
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
        let mut awaited = Vec::new();
        let (from, to) = ((who_waits, NO_KEY), (who_waits + 1, NO_KEY));
        self.state.signals_awaited.scan(&from, Some(&to), &mut |(_, subscription), name| {
            awaited.push((name.clone(), *subscription));
            ControlFlow::Continue(())
        });
        for id in awaited {
            let record = self.state.signal_subscriptions.get(&id);
            if let Some(record) = record.filter(|record| is_closed(&record.catch_event_id)) {
                let payload =
                    Payload::SignalSubscription(SignalSubscriptionIntent::Deleted, record);
                self.event(id.1, payload);
            }
        }
    }

    /// Brings a signal to everybody who waits for it in all partitions.
    pub(crate) fn broadcast_signal(&mut self, signal: &SignalRecord) -> (Key, Payload) {
        let key = self.next_key();
        let payload = Payload::Signal(SignalIntent::Broadcasted, signal.clone());
        self.event(key, payload.clone());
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
    pub(crate) fn spread_signal_behind(
        &mut self,
        name: TenantName,
        variables: &Bytes,
        after: Key,
        newest: Key,
        starts: bool,
    ) {
        let most = (SIGNALLED_BYTES_MAX / variables.len().max(1)).clamp(1, SIGNALLED_MAX);
        let waiting = self.who_waits_for(&name, after, newest, most);
        let is_full = waiting.len() == most;
        let last = waiting.last().filter(|_| is_full).map(|last| last.subscription_key);
        for waiting in waiting {
            match waiting.catch_event_instance_key {
                NO_KEY if starts => self.start_by_signal(&waiting, variables.clone()),
                NO_KEY => {}
                // Whoever is suspended does not hear it.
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
            let mut start_events = self.signal_start_events(&name);
            start_events.retain(|it| (after + 1..=newest).contains(&it.subscription_key));
            start_events.iter().for_each(|it| self.start_by_signal(it, variables.clone()));
        }
        let next = self.who_waits_for(&name, after, newest, 2);
        if next.len() > 1 || next.iter().any(|it| it.catch_event_instance_key != NO_KEY) {
            let variables = variables.clone();
            self.step(Step::SpreadSignal { name, variables, after, newest, starts: false });
        }
    }

    /// The start events of a signal, oldest first.
    pub(crate) fn signal_start_events(&self, name: &TenantName) -> Vec<SignalSubscriptionRecord> {
        let mut found = self.who_waits_for(name, NO_KEY, Key::MAX - 1, SIGNALLED_MAX);
        if found.len() == SIGNALLED_MAX {
            // Any number of instances may wait, so the rest is found through the processes.
            let after = found.last().map_or(NO_KEY, |it| it.subscription_key);
            self.state.process_versions_highest.scan(
                &TenantName::smallest(),
                None,
                &mut |id, _| {
                    let Some(key) = self.latest_definition_key(id) else {
                        return ControlFlow::Continue(());
                    };
                    self.state.signals_awaited.scan(
                        &(key, after + 1),
                        Some(&(key + 1, NO_KEY)),
                        &mut |(_, subscription), _| {
                            found.extend(
                                self.state.signal_subscriptions.get(&(name.clone(), *subscription)),
                            );
                            ControlFlow::Continue(())
                        },
                    );
                    ControlFlow::Continue(())
                },
            );
            found.sort_by_key(|it| it.subscription_key);
        }
        found.retain(|it| it.catch_event_instance_key == NO_KEY);
        found
    }

    fn who_waits_for(
        &self,
        signal_name: &TenantName,
        after: Key,
        newest: Key,
        most: usize,
    ) -> Vec<SignalSubscriptionRecord> {
        let mut waiting = Vec::new();
        let from = (signal_name.clone(), after + 1);
        let to = (signal_name.clone(), newest + 1);
        self.state.signal_subscriptions.scan(&from, Some(&to), &mut |_, subscription| {
            waiting.push(subscription.clone());
            if waiting.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        waiting
    }

    fn start_by_signal(&mut self, waiting: &SignalSubscriptionRecord, variables: Bytes) {
        if self.state.is_tenant_deleted(&waiting.tenant_id) {
            return;
        }
        let Some(definition) = self.definition(waiting.process_definition_key) else { return };
        let Some((start, _)) = definition.process.find(&waiting.catch_event_id) else { return };
        let key = self.next_key();
        let new = NewInstance { start: Some((start, variables)), ..NewInstance::default() };
        self.create_instance(key, &definition, new);
    }
}
