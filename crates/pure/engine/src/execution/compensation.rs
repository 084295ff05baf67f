//! Compensation: completed activities with a handler get a subscription, which a compensation throw event triggers.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use skep_bpmn::model::{Element, EventDefinition};
use skep_protocol::{
    CompensationSubscriptionIntent as Intent, CompensationSubscriptionRecord, ElementType, Key,
    NO_KEY, Payload, ProcessInstanceIntent,
};

use crate::behavior::variables;
use crate::context::Context;
use crate::limits::{SLICE_BYTES_MAX, SLICE_STEPS_MAX};
use crate::model::current::{AD_HOC_PATH, Current};
use crate::state::step::Step;
use crate::state::{Compensations, ElementInstance, State};
use crate::value::document;

type Subscription = (Key, CompensationSubscriptionRecord);

/// The subscriptions that one step triggers.
#[derive(Default)]
struct Slice {
    instance: Key,
    older_than: Key,
    /// Each with the variables that its handler sees. Outer ones come first; a gap is one that waits for a later slice.
    handlers: Vec<Option<(Subscription, Bytes)>>,
    count: usize,
    bytes: usize,
}

impl Slice {
    /// Adds the open subscriptions of a scope, or only those of one activity. A sub-process is added when all inside it
    /// are, so that a later slice finds the rest through it. `false`: some are left.
    fn gather(&mut self, state: &State, scope: Key, seen: &Bytes, activity: Option<&str>) -> bool {
        let most = if activity.is_some() { usize::MAX } else { SLICE_STEPS_MAX + 1 };
        let mut open = state.compensations(self.instance, Compensations::OpenIn(scope), most);
        open.retain(|(key, _)| *key < self.older_than);
        let first = self.handlers.len();
        self.handlers.resize(first + open.len(), None);
        for (place, (key, record)) in open.into_iter().enumerate().rev() {
            let id = &record.compensable_activity_id;
            // The named activity may have run in an activation of an ad-hoc sub-process.
            let sought = activity.filter(|activity| activity != id);
            if sought.is_some() && !id.ends_with(AD_HOC_PATH) {
                continue;
            }
            // Activities inside a sub-process are compensated along with it, even if it has its own handler.
            // Handlers inside see the variables of all ended scopes around them; inner ones hide outer ones.
            let mut inside: BTreeMap<_, _> =
                variables::entries(seen).unwrap_or_default().into_iter().collect();
            inside.extend(variables::entries(&record.variables).unwrap_or_default());
            let inside = document::build(&inside.into_iter().collect::<Vec<_>>());
            if !self.gather(state, record.compensable_activity_instance_key, &inside, sought)
                || self.count >= SLICE_STEPS_MAX
                || self.bytes >= SLICE_BYTES_MAX
            {
                return false;
            }
            if sought.is_none()
                && let Some(handler) = self.handlers.get_mut(first + place)
            {
                self.count += 1;
                self.bytes += seen.len() + record.variables.len();
                *handler = Some(((key, record), seen.clone()));
            }
        }
        true
    }
}

impl Context<'_> {
    fn write_subscription(
        &mut self,
        key: Key,
        intent: Intent,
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
        let is_whole = !current.is_iteration() && !current.is_ad_hoc_path();
        let handler = element.compensation_handler.filter(|_| is_whole);
        let has_inside = element.kind.scope().is_some() || current.is_body();
        if handler.is_none()
            && !(has_inside
                && first_compensation(&self.state, current, Compensations::OpenIn(current.key))
                    .is_some())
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
            variables: document::build(&self.state.local_variables(current.key)),
            tenant_id: record.tenant_id.clone(),
            ..CompensationSubscriptionRecord::default()
        };
        let key = self.next_key();
        self.write_subscription(key, Intent::Created, value);
    }

    /// An event asks for compensation: it waits until all that was undone is.
    pub(super) fn activate_compensating(&mut self, current: &Current) {
        self.write(current, ProcessInstanceIntent::ElementActivated);
        if !self.invoke_handlers(current, Key::MAX) {
            self.step(Step::Complete { key: current.key, variables: Bytes::new() });
        }
    }

    /// Invokes a slice of the handlers whose subscriptions are older than a key. If more are left, an attempt to
    /// complete the event goes on with them. Whether such an attempt is to come, from here or from a handler.
    fn invoke_handlers(&mut self, thrown: &Current, older_than: Key) -> bool {
        let Some(EventDefinition::Compensation { activity }) = thrown.element().kind.event() else {
            return false;
        };
        let instance = thrown.instance.record.process_instance_key;
        let mut slice = Slice { instance, older_than, ..Slice::default() };
        let mut scopes = compensated_scopes(&self.state, thrown).into_iter().rev();
        let is_all = scopes
            .all(|scope| slice.gather(&self.state, scope, &Bytes::new(), activity.as_deref()));
        let mut waits = !is_all;
        for ((key, record), seen) in slice.handlers.into_iter().flatten() {
            waits |= self.compensate(thrown, key, record, &seen);
        }
        if !is_all {
            self.step(Step::Complete { key: thrown.key, variables: Bytes::new() });
        }
        waits
    }

    /// A throw event is interrupted, and its handlers with it. Those in a scope that ends are terminated by that scope.
    pub(super) fn terminate_handlers(&mut self, thrown: &Current) {
        if !matches!(thrown.element().kind.event(), Some(EventDefinition::Compensation { .. })) {
            return;
        }
        let instance = thrown.instance.record.process_instance_key;
        let query = Compensations::ThrownBy(thrown.key);
        for (_, record) in self.state.compensations(instance, query, usize::MAX) {
            let key = record.compensation_handler_instance_key;
            let scope = self.state.element_instances.read(&key, |it| it.record.flow_scope_key);
            if scope.is_some_and(|scope| self.state.scope_runs(scope)) {
                self.step(Step::Terminate { key });
            }
        }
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
            self.write_subscription(key, Intent::Triggered, triggered.clone());
            self.write_subscription(key, Intent::Completed, triggered);
            return false;
        };
        let own = triggered.compensable_activity_scope_key;
        let runs = self.state.element_instances.read(&own, ElementInstance::runs) == Some(true);
        let scope_key = if runs { own } else { thrown.flow_scope_key() };
        let Some(scope) = self.state.element_instances.get(&scope_key) else { return false };
        let around = (scope_key, &*scope.record);
        let handler_key = self.write_activating(&thrown.definition, handler, around, 0, 0);
        triggered.compensation_handler_instance_key = handler_key;
        self.write_subscription(key, Intent::Triggered, triggered);
        self.set_local_all(handler_key, variables::entries(seen).unwrap_or_default());
        self.attempt(handler_key, |context| context.activate(handler_key, false));
        true
    }

    /// Invokes further handlers of a throw event. Whether something that it asked to undo is not undone yet.
    pub(super) fn continue_compensation(&mut self, current: &Current) -> bool {
        let asks =
            matches!(current.element().kind.event(), Some(EventDefinition::Compensation { .. }));
        asks && (self.invoke_handlers(current, current.key)
            || first_compensation(&self.state, current, Compensations::ThrownBy(current.key))
                .is_some())
    }

    /// An element has ended: perhaps it undid something, and the event that asked for it waits for no other.
    pub(super) fn compensated(&mut self, current: &Current) {
        if !current.definition.process.has_compensation {
            return;
        }
        let Some((key, done)) =
            first_compensation(&self.state, current, Compensations::HandledBy(current.key))
        else {
            return;
        };
        let thrown = done.throw_event_instance_key;
        self.write_subscription(key, Intent::Completed, done);
        if first_compensation(&self.state, current, Compensations::ThrownBy(thrown)).is_none() {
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
            self.write_subscription(key, Intent::Deleted, record);
        }
        is_all
    }
}

fn first_compensation(
    state: &State,
    current: &Current,
    query: Compensations,
) -> Option<Subscription> {
    state.compensations(current.instance.record.process_instance_key, query, 1).pop()
}

/// The scopes whose completed activities a throw event reaches: its own, the one around an event sub-process, and
/// all activations of an ad-hoc sub-process.
fn compensated_scopes(state: &State, thrown: &Current) -> Vec<Key> {
    let instances = &state.element_instances;
    let type_of = |key: Key| instances.read(&key, |it| it.record.element_type());
    let own = thrown.flow_scope_key();
    let mut scopes = vec![own];
    let activation = Some(ElementType::AdHocSubProcessInnerInstance);
    if type_of(own) == activation || type_of(own) == Some(ElementType::EventSubProcess) {
        let around = instances.read(&own, |it| it.record.flow_scope_key).unwrap_or(NO_KEY);
        scopes.push(around);
        if type_of(around) == Some(ElementType::AdHocSubProcess) {
            let others = state.children_of(around).into_iter();
            scopes.extend(others.filter(|key| *key != own && type_of(*key) == activation));
        }
    }
    scopes
}
