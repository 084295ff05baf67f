//! Compensation: completed activities that can be undone are remembered, and undone when an event asks for it.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use skep_bpmn::model::{Element, EventDefinition};
use skep_protocol::{
    CompensationSubscriptionIntent, CompensationSubscriptionRecord, ElementType, Key, NO_KEY,
    Payload, ProcessInstanceIntent,
};

use super::Current;
use crate::behavior::variables;
use crate::context::Context;
use crate::document;
use crate::limits::{SLICE_BYTES_MAX, SLICE_STEPS_MAX};
use crate::problem::Outcome;
use crate::state::{Compensations, ElementInstance};
use crate::step::Step;

type Subscription = (Key, CompensationSubscriptionRecord);

impl Context<'_> {
    fn first_compensation(&self, current: &Current, query: Compensations) -> Option<Subscription> {
        self.state.compensations(current.instance.record.process_instance_key, query, 1).pop()
    }

    fn write_subscription(
        &mut self,
        key: Key,
        intent: CompensationSubscriptionIntent,
        record: CompensationSubscriptionRecord,
    ) {
        self.event(key, Payload::CompensationSubscription(intent, record));
    }

    /// An activity completes: remember it, if it or something inside can be compensated.
    pub(super) fn note_compensable(&mut self, current: &Current, element: &Element) {
        if !current.definition.process.has_compensation {
            return;
        }
        let record = &current.instance.record;
        let is_whole = !current.is_one_of_many() && !current.is_ad_hoc_path();
        let handler = element.compensation_handler.filter(|_| is_whole);
        let has_inside = element.kind.scope().is_some() || current.is_body();
        if handler.is_none()
            && !(has_inside
                && self.first_compensation(current, Compensations::OpenIn(current.key)).is_some())
        {
            return;
        }
        let handler = handler.map(|index| current.definition.process.element(index).id.to_string());
        let value = CompensationSubscriptionRecord {
            process_instance_key: record.process_instance_key,
            process_definition_key: record.process_definition_key,
            compensable_activity_id: record.element_id.clone(),
            compensable_activity_instance_key: current.key,
            compensable_activity_scope_key: current.flow_scope_key(),
            compensation_handler_id: handler.unwrap_or_default(),
            variables: document::build(&variables::local(&self.state, current.key)),
            tenant_id: record.tenant_id.clone(),
            ..CompensationSubscriptionRecord::default()
        };
        let key = self.next_key();
        self.write_subscription(key, CompensationSubscriptionIntent::Created, value);
    }

    /// An event asks for compensation: it waits until all that was undone is.
    pub(super) fn activate_compensating(
        &mut self,
        current: &Current,
        activity: Option<&str>,
    ) -> Outcome {
        self.write(current, ProcessInstanceIntent::ElementActivated);
        let instance = current.instance.record.process_instance_key;
        let mut scopes = vec![(current.flow_scope_key(), Bytes::new())];
        // An event sub-process compensates what is around it, too.
        let around = self.state.element_instances.read(&current.flow_scope_key(), |scope| {
            let is_event = scope.record.element_type == ElementType::EventSubProcess as i32;
            is_event.then_some(scope.record.flow_scope_key)
        });
        scopes.extend(around.flatten().map(|scope| (scope, Bytes::new())));
        let mut handlers: Vec<(Subscription, Bytes)> = Vec::new();
        let mut outermost = scopes.len();
        while let Some((scope, seen)) = scopes.pop() {
            let is_outermost = outermost > 0 && scopes.len() < outermost;
            outermost = outermost.min(scopes.len());
            for (key, record) in
                self.state.compensations(instance, Compensations::OpenIn(scope), usize::MAX)
            {
                let is_other = is_outermost
                    && activity.is_some_and(|activity| activity != record.compensable_activity_id);
                if is_other {
                    continue;
                }
                // What was done in a sub-process is undone beside it, also when it has a handler of its own.
                // Handlers inside see the variables of all ended scopes around them; inner ones hide outer ones.
                let mut inside: BTreeMap<_, _> =
                    variables::entries(&seen).unwrap_or_default().into_iter().collect();
                inside.extend(variables::entries(&record.variables).unwrap_or_default());
                let inside = document::build(&inside.into_iter().collect::<Vec<_>>());
                scopes.push((record.compensable_activity_instance_key, inside));
                handlers.push(((key, record), seen.clone()));
            }
        }
        let mut waits = false;
        for ((key, record), seen) in handlers {
            waits |= self.compensate(current, key, record, &seen);
        }
        if !waits {
            self.step(Step::Complete { key: current.key, variables: Bytes::new() });
        }
        Ok(())
    }

    /// Begins what undoes an activity, over the variables that its scope had. `false`: only what is inside can be undone.
    fn compensate(
        &mut self,
        thrown: &Current,
        key: Key,
        record: CompensationSubscriptionRecord,
        seen: &Bytes,
    ) -> bool {
        let mut triggered = CompensationSubscriptionRecord {
            throw_event_id: thrown.instance.record.element_id.clone(),
            throw_event_instance_key: thrown.key,
            ..record
        };
        let process = &thrown.definition.process;
        let Some((handler, _)) = process.find(&triggered.compensation_handler_id) else {
            self.write_subscription(
                key,
                CompensationSubscriptionIntent::Triggered,
                triggered.clone(),
            );
            self.write_subscription(key, CompensationSubscriptionIntent::Completed, triggered);
            return false;
        };
        let own = triggered.compensable_activity_scope_key;
        let runs = self.state.element_instances.read(&own, ElementInstance::runs) == Some(true);
        let scope_key = if runs { own } else { thrown.flow_scope_key() };
        let Some(scope) = self.state.element_instances.get(&scope_key) else { return false };
        let around = (scope_key, &scope.record);
        let handler_key = self.write_activating(&thrown.definition, handler, around, 0, 0);
        triggered.compensation_handler_instance_key = handler_key;
        self.write_subscription(key, CompensationSubscriptionIntent::Triggered, triggered);
        self.set_local_all(handler_key, variables::entries(seen).unwrap_or_default());
        self.attempt(handler_key, |context| context.activate(handler_key, false));
        true
    }

    /// Whether something that an event asked to undo is not undone yet.
    pub(super) fn still_compensates(&self, current: &Current) -> bool {
        let asks =
            matches!(current.element().kind.event(), Some(EventDefinition::Compensation { .. }));
        asks && self.first_compensation(current, Compensations::ThrownBy(current.key)).is_some()
    }

    /// An element has ended: perhaps it undid something, and the event that asked for it waits for no other.
    pub(super) fn compensated(&mut self, current: &Current) {
        if !current.definition.process.has_compensation {
            return;
        }
        let Some((key, done)) =
            self.first_compensation(current, Compensations::HandledBy(current.key))
        else {
            return;
        };
        let thrown = done.throw_event_instance_key;
        self.write_subscription(key, CompensationSubscriptionIntent::Completed, done);
        if self.first_compensation(current, Compensations::ThrownBy(thrown)).is_none() {
            self.step(Step::Complete { key: thrown, variables: Bytes::new() });
        }
    }

    /// A process instance ends: nothing of it can be compensated any more.
    /// `false`: there is more to delete than one step may write.
    pub(super) fn forget_compensable(&mut self, current: &Current) -> bool {
        if !current.definition.process.has_compensation {
            return true;
        }
        let (mut found, mut bytes, mut is_all) = (Vec::new(), 0, true);
        let (from, to) = ((current.key, NO_KEY), (current.key + 1, NO_KEY));
        self.state.compensation_subscriptions.scan(&from, Some(&to), &mut |(_, key), record| {
            if found.len() >= SLICE_STEPS_MAX || bytes >= SLICE_BYTES_MAX {
                is_all = false;
                return ControlFlow::Break(());
            }
            bytes += record.variables.len();
            found.push((*key, record.clone()));
            ControlFlow::Continue(())
        });
        for (key, record) in found {
            self.write_subscription(key, CompensationSubscriptionIntent::Deleted, record);
        }
        is_all
    }
}
