//! Timers, and message, signal and conditional subscriptions.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use skep_bpmn::model::{ConditionalEvent, EventDefinition, MessageEvent, TimerEvent, TimerKind};
use skep_bpmn::timer::{Cycle, Fired};
use skep_protocol::codec::ENTRY_RECORDS_MAX;
use skep_protocol::hierarchy::{ElementState, StepKind, Subscription, Timer};
use skep_protocol::{
    ConditionalSubscriptionIntent, ConditionalSubscriptionRecord, Key, Payload,
    SignalSubscriptionRecord, TimerRecord,
};

use super::place::{Event, Relation};
use super::plan::Node;
use super::{Checked, Installer, check_name, invalid, sort_by_source_key};
use crate::context::Context;
use crate::limits::IMPORTED_FIRINGS_MAX;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};

/// A subscription that is to be opened.
struct Open<'a> {
    node: &'a Node<'a>,
    event: Event<'a>,
    /// `None` if the source has omitted it.
    given: Option<&'a Subscription>,
}

/// Whether an element in this state waits for an event that the source does not list.
fn is_implied(node: &Node<'_>, event: &Event<'_>) -> bool {
    if node.is(ElementState::Completing) {
        // The first end listener closes everything.
        let listens = node.given.job.is_some() || node.has_step(StepKind::RunListener);
        return event.relation == Relation::Boundary && !listens;
    }
    let is_over = match event.relation {
        Relation::Own => node.has_step(StepKind::Complete),
        Relation::Handler => node.is_taken_over,
        Relation::Boundary => false,
    };
    !(is_over || event.interrupting && node.is_triggered(event))
}

/// The scope of a name or a correlation key. A boundary event does not see the variables of its activity.
fn name_scope(current: &Current, event: &Event<'_>) -> Key {
    if event.relation == Relation::Boundary { current.flow_scope_key() } else { current.key }
}

impl Installer<'_, '_> {
    pub(super) fn install_subscriptions(&mut self) -> Checked {
        let plan = self.plan;
        let mut all = Vec::new();
        for node in &plan.nodes {
            let listed = node.given.subscriptions.iter().map(|it| (it.element_id.as_str(), it));
            let listed: BTreeMap<&str, &Subscription> = listed.collect();
            for event in node.events() {
                let given = listed.get(event.id).copied();
                if given.map_or_else(|| is_implied(node, &event), |it| !it.is_closed) {
                    all.push(Open { node, event, given });
                }
            }
            if all.len() > ENTRY_RECORDS_MAX {
                return Err(invalid(format!("it has more than {ENTRY_RECORDS_MAX} subscriptions")));
            }
        }
        sort_by_source_key(&mut all, |it| it.given.map_or("", |given| given.key.as_str()));
        let mut message_names = BTreeSet::new();
        all.iter().try_for_each(|open| self.open(open, &mut message_names))
    }

    fn open(&mut self, open: &Open<'_>, message_names: &mut BTreeSet<(Key, String)>) -> Checked {
        let (node, event) = (open.node, &open.event);
        let omitted = Subscription::default();
        let given = open.given.unwrap_or(&omitted);
        let (has_name, has_key, has_timer) = match event.definition {
            EventDefinition::Message(_) => (true, true, false),
            EventDefinition::Signal(_) => (true, false, false),
            EventDefinition::Timer(_) => (false, false, true),
            _ => (false, false, false),
        };
        if given.name.is_some() && !has_name
            || given.correlation_key.is_some() && !has_key
            || given.timer.is_some() && !has_timer
        {
            let reason = format!("has a subscription of '{}' for another type of event", event.id);
            return Err(node.invalid(reason));
        }
        let current = self.current(node)?;
        match event.definition {
            EventDefinition::Message(message) => {
                self.open_message(open, &current, message, given, message_names)?;
            }
            EventDefinition::Signal(signal) => {
                let scope_key = name_scope(&current, event);
                let signal_name = self.name(open, "signal name", &given.name, |it| {
                    it.signal_name(signal, scope_key)
                })?;
                let record = &current.instance.record;
                self.context.open_signal(SignalSubscriptionRecord {
                    signal_name,
                    catch_event_id: event.id.to_owned(),
                    catch_event_instance_key: current.key,
                    bpmn_process_id: record.bpmn_process_id.clone(),
                    process_definition_key: record.process_definition_key,
                    process_instance_key: record.process_instance_key,
                    tenant_id: record.tenant_id.clone(),
                    root_process_instance_key: record.root_process_instance_key,
                    ..SignalSubscriptionRecord::default()
                });
            }
            EventDefinition::Timer(timer) => {
                return self.open_timer(open, &current, timer, given.timer.unwrap_or_default());
            }
            EventDefinition::Conditional(condition) => {
                self.open_condition(open, &current, condition)
            }
            _ => {}
        }
        self.can_proceed = true;
        Ok(())
    }

    /// A name or key that is given, or else evaluated.
    fn name(
        &mut self,
        open: &Open<'_>,
        what: &str,
        given: &Option<String>,
        evaluate: impl FnOnce(&Context<'_>) -> Outcome<String>,
    ) -> Checked<String> {
        let id = open.event.id;
        let name = match given {
            Some(name) => name.clone(),
            None => {
                self.note_derived(what, id);
                let lacks = format!("the {what} of '{id}'");
                evaluate(self.context).map_err(|problem| open.node.underivable(&lacks, &problem))?
            }
        };
        check_name(open.node, what, &name)?;
        Ok(name)
    }

    fn open_message(
        &mut self,
        open: &Open<'_>,
        current: &Current,
        message: &MessageEvent,
        given: &Subscription,
        names: &mut BTreeSet<(Key, String)>,
    ) -> Checked {
        let scope_key = name_scope(current, &open.event);
        let name = self.name(open, "message name", &given.name, |it| {
            it.feel().string(&message.name, scope_key)
        })?;
        let correlation_key = self.name(open, "correlation key", &given.correlation_key, |it| {
            let expression = message.correlation_key.as_ref();
            expression.map_or(Ok(String::new()), |key| it.feel().correlation_key(key, scope_key))
        })?;
        if !names.insert((current.key, name.clone())) {
            return Err(open
                .node
                .invalid(format!("has two subscriptions to the message '{name}'")));
        }
        let (element_id, interrupting) = (open.event.id.to_owned(), open.event.interrupting);
        self.context.open_message(current, element_id, (name, correlation_key), interrupting);
        Ok(())
    }

    /// The source has evaluated the condition, so only a later change of variables fires it.
    fn open_condition(&mut self, open: &Open<'_>, current: &Current, event: &ConditionalEvent) {
        let id = open.event.id;
        if open.given.is_none() {
            self.note_derived("subscription", id);
            let holds = || self.context.feel().holds(&event.condition, current.key);
            if open.event.interrupting && holds() {
                self.warnings.insert(format!(
                    "the condition of '{id}' holds, but it fires only at the next change of its variables"
                ));
            }
        }
        let instance = &current.instance.record;
        let record = ConditionalSubscriptionRecord {
            element_instance_key: current.key,
            scope_key: current.key,
            process_instance_key: instance.process_instance_key,
            process_definition_key: instance.process_definition_key,
            catch_event_id: id.to_owned(),
            condition: event.condition.text().to_owned(),
            interrupting: open.event.interrupting,
            tenant_id: instance.tenant_id.clone(),
            root_process_instance_key: instance.root_process_instance_key,
        };
        let key = self.context.next_key();
        let intent = ConditionalSubscriptionIntent::Created;
        self.context.event(key, Payload::ConditionalSubscription(intent, record));
    }

    fn open_timer(
        &mut self,
        open: &Open<'_>,
        current: &Current,
        event: &TimerEvent,
        mut timer: Timer,
    ) -> Checked {
        let (node, id) = (open.node, open.event.id);
        if timer.repetitions.is_some_and(|it| it == 0 || it < -1) {
            let reason =
                format!("has a timer '{id}' whose repetitions are neither -1 nor positive");
            return Err(node.invalid(reason));
        }
        if event.kind != TimerKind::Cycle && timer.due_ms.is_some() {
            timer.repetitions.get_or_insert(1);
        }
        if timer.due_ms.is_none() || timer.repetitions.is_none() {
            timer = self.derive_timer(open, event, timer)?;
        }
        let (Some(due_date_ms), Some(repetitions)) = (timer.due_ms, timer.repetitions) else {
            if open.event.relation == Relation::Own {
                return Err(node.invalid(format!("waits for the timer '{id}', which never fires")));
            }
            return Ok(());
        };
        let instance = &current.instance.record;
        self.context.create_timer(TimerRecord {
            element_instance_key: current.key,
            process_instance_key: instance.process_instance_key,
            process_definition_key: instance.process_definition_key,
            target_element_id: id.to_owned(),
            due_date_ms,
            repetitions,
            tenant_id: instance.tenant_id.clone(),
            counted_from_ms: timer.counted_from_ms,
            original_due_date_ms: timer.original_due_ms.filter(|it| *it != due_date_ms),
            root_process_instance_key: instance.root_process_instance_key,
            ..TimerRecord::default()
        });
        self.can_proceed = true;
        Ok(())
    }

    /// Completes a timer as if it had been created at its anchor date, or else at the start of its element. It has no due
    /// date if it fires no more.
    fn derive_timer(
        &mut self,
        open: &Open<'_>,
        event: &TimerEvent,
        given: Timer,
    ) -> Checked<Timer> {
        let (node, id) = (open.node, open.event.id);
        self.note_derived(if given.due_ms.is_none() { "due date" } else { "repetitions" }, id);
        let (key, now_ms) = (self.key(node), self.context.now_ms);
        let started_ms = Some(node.given.started_ms).filter(|it| *it > 0);
        let since_ms = given.counted_from_ms.or(started_ms).unwrap_or(now_ms);
        self.context.now_ms = since_ms;
        let first = self.context.first_firing(event, key.into());
        self.context.now_ms = now_ms;
        let failed = |problem: Problem| node.underivable(&format!("the timer '{id}'"), &problem);
        let Some(first) = first.map_err(failed)? else { return Ok(Timer::default()) };
        let fired = i32::try_from(given.firings).unwrap_or(i32::MAX);
        let left = match first.repetitions {
            -1 => Some(-1),
            all => Some(all.saturating_sub(fired)).filter(|left| *left > 0),
        };
        let repetitions = given.repetitions.or(left);
        if given.due_ms.is_some() || repetitions.is_none() {
            // A timer with a due date fires at least once more.
            return Ok(Timer { repetitions: repetitions.or(Some(1)), ..given });
        }
        let (mut due_ms, mut counted_from_ms) = (Some(first.due_date_ms), first.counted_from_ms);
        if given.firings > 0 && event.kind == TimerKind::Cycle {
            self.firings_left = self.firings_left.checked_sub(given.firings).ok_or_else(|| {
                node.invalid(format!(
                    "has timers with more than {IMPORTED_FIRINGS_MAX} firings; give the due date of '{id}'"
                ))
            })?;
            let text = self.context.feel().temporal_text(&event.value, key.into(), since_ms);
            let cycle = Cycle::parse(&text.map_err(failed)?)
                .map_err(|error| node.invalid(format!("has an invalid timer '{id}': {error}")))?;
            let zone = TimeZone::UTC;
            for _ in 0..given.firings {
                let Some(at_ms) = due_ms else { break };
                let fired =
                    Fired { due_ms: at_ms, counted_from_ms: counted_from_ms.unwrap_or(at_ms) };
                counted_from_ms = Some(cycle.counted_from(fired, &zone));
                due_ms = cycle.next_due(fired, at_ms, &zone);
            }
        }
        if due_ms.is_some_and(|due_ms| due_ms < now_ms) {
            self.warnings.insert(format!(
                "the derived due date of '{id}' has passed, so it fires when the instance is resumed"
            ));
        }
        Ok(Timer { due_ms, repetitions, counted_from_ms, ..given })
    }
}
