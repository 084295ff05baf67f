//! Timers and subscriptions. What the API does not return is omitted, and the engine derives and reports it.

use skep_bpmn::model::{ElementIndex, ElementKind, EventDefinition, Listening, MessageEvent};
use skep_rest_model::Time;
use skep_rest_model::hierarchy::{HierarchySubscription, HierarchyTimer};

use super::convert::{Converted, Converter, blocked, unsettled};
use super::rows::Key;
use super::tree::{Node, Role, Tree, epoch_ms};

/// How an event belongs to the element instance that subscribes to it.
#[derive(Clone, Copy, PartialEq)]
enum Relation {
    Own,
    /// A target of an event-based gateway.
    Target,
    /// The start event of this event sub-process.
    Handler(ElementIndex),
    Boundary,
}

pub(super) struct Event<'a> {
    pub(super) definition: &'a EventDefinition,
    id: &'a str,
    index: ElementIndex,
    relation: Relation,
    is_interrupting: bool,
}

/// The events that an element instance waits for once it is activated.
pub(super) fn events<'a>(tree: &'a Tree, node: &Node) -> Vec<Event<'a>> {
    let (process, element) = (&*tree.process, tree.element(node));
    let mut found: Vec<(ElementIndex, Relation, bool)> = Vec::new();
    if node.role == Role::Element {
        match &element.kind {
            ElementKind::IntermediateCatchEvent(_) | ElementKind::ReceiveTask(_) => {
                found.push((node.index, Relation::Own, true));
            }
            ElementKind::EventBasedGateway { targets } => {
                found.extend(targets.iter().map(|it| (*it, Relation::Target, true)));
            }
            _ => {}
        }
        let scope = element.kind.scope().filter(|_| !tree.is_taken_over(node));
        for index in scope.iter().flat_map(|it| &it.event_sub_processes) {
            if let ElementKind::EventSubProcess(it) = &process.element(*index).kind {
                found.push((it.start, Relation::Handler(*index), it.interrupting));
            }
        }
    }
    if node.role != Role::Inner && !tree.is_iteration(node) {
        for index in &element.boundary_events {
            if let ElementKind::BoundaryEvent(it) = &process.element(*index).kind {
                found.push((*index, Relation::Boundary, it.interrupting));
            }
        }
    }
    let mut events = Vec::new();
    for (index, relation, is_interrupting) in found {
        let element = process.element(index);
        if let Some(definition) = element.kind.event() {
            events.push(Event { definition, id: &element.id, index, relation, is_interrupting });
        }
    }
    events
}

/// The message start event that has started a root instance.
pub(super) fn message_start(tree: &Tree) -> Option<&Node> {
    let mut children = tree.children(tree.instance.process_instance_key);
    let start = children.find(|it| {
        matches!(tree.element(it).kind, ElementKind::StartEvent(EventDefinition::Message(_)))
    });
    start.filter(|_| tree.instance.parent_element_instance_key == Key::NONE)
}

pub(super) fn has_timer(tree: &Tree, node: &Node) -> bool {
    events(tree, node).iter().any(|it| matches!(it.definition, EventDefinition::Timer(_)))
}

/// When the timers of an element were created, if an incident or a listener has delayed that. Its work began then too.
fn anchor(converter: &mut Converter<'_>, node: &Node, id: &str) -> Option<Time> {
    let (tree, snapshot, key) = (converter.tree, converter.snapshot, node.key);
    if tree.may_be_migrated(node) {
        converter.notes.risks.insert(format!(
            "it was migrated, and the API does not show whether the timer '{id}' has kept an earlier due date; check it \
             with `skep list timers`"
        ));
    }
    let is_delayed = snapshot.resolved.of(key).iter().any(|it| it.job_key == Key::NONE)
        || tree
            .element(node)
            .listeners
            .iter()
            .any(|it| matches!(it.event, Listening::Start | Listening::BeforeAll));
    if !is_delayed {
        return None;
    }
    let jobs = snapshot
        .jobs
        .of(key)
        .iter()
        .filter(|it| it.kind != "EXECUTION_LISTENER")
        .map(|it| &it.creation_time);
    let tasks = snapshot.tasks.of(key).iter().map(|it| &it.creation_date);
    let called = snapshot.called.of(key).iter().map(|it| &it.start_date);
    let dates =
        jobs.chain(tasks).chain(called).chain(tree.children(key).map(|it| &it.row.start_date));
    let first = dates.flatten().min_by_key(|it| epoch_ms(Some(it))).cloned();
    if first.is_none() {
        converter.notes.risks.insert(format!(
            "an incident or a listener has delayed the timer '{id}', and the API does not show by how much, so it may \
             fire early; check it with `skep list timers`"
        ));
    }
    first
}

pub(super) fn of(
    converter: &mut Converter<'_>,
    node: &Node,
) -> Converted<Vec<HierarchySubscription>> {
    let (mut all, tree, snapshot) = (Vec::new(), converter.tree, converter.snapshot);
    for event in events(tree, node) {
        // Camunda has wait states only for the catch event itself.
        let mut waits = snapshot.waits.of(node.key).iter();
        let wait = waits.find(|it| event.relation == Relation::Own && it.element_id == event.id);
        let details = wait.map(|it| &it.details);
        let listed = HierarchySubscription {
            element_id: event.id.to_owned(),
            ..HierarchySubscription::default()
        };
        all.extend(match event.definition {
            EventDefinition::Message(model) => message(converter, node, &event, model, listed)?,
            EventDefinition::Signal(signal) => {
                let name = details.and_then(|it| it["signalName"].as_str());
                let name = name.or(signal.name.as_static().map(|it| &**it));
                name.map(|name| HierarchySubscription { name: Some(name.to_owned()), ..listed })
            }
            EventDefinition::Timer(_) => {
                let due_ms = details.and_then(|it| it["dueDate"].as_i64());
                let timer = HierarchyTimer {
                    due_date: due_ms.map(|ms| Time(skep_env::rfc3339(ms))),
                    firings: firings(tree, node, &event)?,
                    anchor_date: due_ms
                        .is_none()
                        .then(|| anchor(converter, node, event.id))
                        .flatten(),
                    ..HierarchyTimer::default()
                };
                let is_known = timer != HierarchyTimer::default();
                is_known.then_some(HierarchySubscription { timer: Some(timer), ..listed })
            }
            _ => None,
        });
    }
    Ok(all)
}

fn message(
    converter: &Converter<'_>,
    node: &Node,
    event: &Event<'_>,
    model: &MessageEvent,
    listed: HierarchySubscription,
) -> Converted<Option<HierarchySubscription>> {
    let name = model.name.as_static().map(|it| &**it);
    let rows = converter.snapshot.messages.of(node.key).iter();
    let rows =
        rows.filter(|it| it.element_id == event.id || name == Some(it.message_name.as_str()));
    let row = rows
        .max_by_key(|it| (it.message_subscription_state != "DELETED", it.message_subscription_key));
    // A suspension may close the subscriptions.
    let is_suspended = converter.tree.instance.state == "SUSPENDED";
    let row = row.filter(|it| it.message_subscription_state != "DELETED" || is_suspended);
    match row {
        Some(row) if row.message_subscription_state == "CORRELATED" && event.is_interrupting => {
            Err(converter.stalled(
                node,
                &format!("has received the message of '{}', but still waits", event.id),
            ))
        }
        Some(row) => Ok(Some(HierarchySubscription {
            key: row.message_subscription_key.to_string(),
            name: Some(row.message_name.clone()),
            correlation_key: row.correlation_key.clone(),
            ..listed
        })),
        // Before 8.9, the search has only one of the subscriptions of an element instance.
        None if event.relation == Relation::Own
            && !is_suspended
            && converter.snapshot.messages.of(node.key).is_empty() =>
        {
            Err(unsettled(node, "waits for a message, but has no subscription"))
        }
        None => Ok(None),
    }
}

/// How often a non-interrupting timer has fired for this element instance.
fn firings(tree: &Tree, node: &Node, event: &Event<'_>) -> Converted<u32> {
    let count = match event.relation {
        _ if event.is_interrupting => 0,
        Relation::Handler(index) => tree.children(node.key).filter(|it| it.index == index).count(),
        _ => {
            let siblings = || tree.children(node.parent);
            let count =
                siblings().filter(|it| it.index == event.index && it.key > node.key).count();
            let started_ms = epoch_ms(node.row.start_date.as_ref());
            let overlaps = |it: &Node| {
                it.index == node.index
                    && it.key != node.key
                    && (it.is_active() || it.key > node.key || it.ended_ms > started_ms)
            };
            if count > 0 && siblings().any(overlaps) {
                let what = format!(
                    "has run beside another instance of itself, and the API does not show for which the timer '{}' \
                     has fired. Let it end in the source",
                    event.id
                );
                return Err(blocked(node, what));
            }
            count
        }
    };
    Ok(u32::try_from(count).unwrap_or(u32::MAX))
}
