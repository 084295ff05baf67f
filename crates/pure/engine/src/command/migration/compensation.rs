//! Migrates compensation subscriptions with their boundary event: to its mapped target, or else to the same event in
//! the target definition. Without either, the subscription is deleted, like those of other events.

use std::collections::BTreeMap;

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex, ElementKind, EventDefinition};
use skep_protocol::{
    CompensationSubscriptionIntent, CompensationSubscriptionRecord, Key, NO_KEY, Payload,
};

use super::plan::{Moved, Planner};
use crate::context::Context;
use crate::model::current::{AD_HOC_PATH, Current};
use crate::state::Rows;

/// A completed activity with its place in the new definition; without one it can be undone no more.
pub(super) struct MovedCompensation {
    key: Key,
    record: CompensationSubscriptionRecord,
    next: Option<CompensationSubscriptionRecord>,
}

type Subscription = (Key, CompensationSubscriptionRecord);

/// An activity of the new definition that takes over a subscription.
#[derive(Clone, Copy)]
struct Place {
    activity: ElementIndex,
    /// It has a handler; otherwise only what is inside can be undone.
    has_handler: bool,
}

type Places = BTreeMap<Key, Place>;

/// The activity that a subscription is about, also when it is only one path inside.
fn activity_of(record: &CompensationSubscriptionRecord) -> &str {
    let id = &record.compensable_activity_id;
    id.strip_suffix(AD_HOC_PATH).unwrap_or(id)
}

fn compensates(element: &Element) -> Option<ElementIndex> {
    match &element.kind {
        ElementKind::BoundaryEvent(event)
            if matches!(event.definition, EventDefinition::Compensation { .. }) =>
        {
            Some(event.attached_to)
        }
        _ => None,
    }
}

/// The event at the boundary of an activity that stands for its compensation.
fn boundary_of<'a>(process: &'a Process, activity_id: &str) -> Option<&'a Element> {
    let (_, activity) = process.find(activity_id)?;
    let events = activity.boundary_events.iter().map(|index| process.element(*index));
    events.into_iter().find(|event| compensates(event).is_some())
}

/// The ids of an element and all around it, without the process.
fn around(process: &Process, element: ElementIndex) -> Vec<&str> {
    let scopes = std::iter::successors(Some(element), |index| process.element(*index).scope);
    let inside = scopes.take_while(|index| *index != ElementIndex::PROCESS);
    inside.map(|index| &*process.element(index).id).collect()
}

impl Planner<'_, '_> {
    /// Where everything goes that can be undone or is being undone.
    pub(super) fn place_compensation(
        &mut self,
        root: &Current,
        moved: &[Moved],
    ) -> Vec<MovedCompensation> {
        let all = self.context.state.compensation_subscriptions.under(root.key).entries();
        if all.is_empty() {
            return Vec::new();
        }
        let elements: BTreeMap<Key, &Current> =
            moved.iter().map(|element| (element.next.key, &element.next)).collect();
        let mut places = Places::new();
        for (key, record) in &all {
            if !record.compensation_handler_id.is_empty()
                && let Some(activity) =
                    self.place_with_handler(&root.definition.process, record, &elements)
            {
                places.insert(*key, Place { activity, has_handler: true });
            }
        }
        self.place_around(&all, &mut places);
        self.check_scopes(&all, &places, &elements);
        let target = self.target;
        let place = |(key, record): Subscription| {
            let next = places.get(&key).map(|place| {
                let throws = elements.get(&record.throw_event_instance_key);
                moved_record(&target.process, target.key, &record, *place, throws.copied())
            });
            MovedCompensation { key, record, next }
        };
        all.into_iter().map(place).collect()
    }

    /// The activity that takes the place of one with a handler: that at whose boundary the mapped event is. While the handler
    /// works, it is the one that the new place of the handler undoes.
    fn place_with_handler(
        &mut self,
        source: &Process,
        record: &CompensationSubscriptionRecord,
        elements: &BTreeMap<Key, &Current>,
    ) -> Option<ElementIndex> {
        let target = &self.target.process;
        if record.compensation_handler_instance_key != NO_KEY {
            let handler = elements.get(&record.compensation_handler_instance_key)?;
            let undone = target
                .elements
                .iter()
                .position(|element| element.compensation_handler == Some(handler.index));
            if undone.is_none() {
                self.block(format!(
                    "'{}' is compensating '{}', but '{}' compensates no activity: map it to a compensation handler",
                    record.compensation_handler_id,
                    record.compensable_activity_id,
                    handler.element().id
                ));
            }
            return undone.and_then(|index| Some(ElementIndex(u32::try_from(index).ok()?)));
        }
        let event = boundary_of(source, &record.compensable_activity_id)?;
        let Some(to) = self.mapping.get(&*event.id).copied() else {
            return self.same_place(source, event);
        };
        let place = target.find(to).and_then(|(_, element)| compensates(element));
        if place.is_none() {
            self.block(format!(
                "'{}' is mapped to '{to}', which is not a compensation boundary event",
                event.id
            ));
        }
        place
    }

    /// An unmapped event defaults to the target event with the same id and location, so that no compensation is dropped
    /// by accident.
    fn same_place(&self, source: &Process, event: &Element) -> Option<ElementIndex> {
        let target = &self.target.process;
        let (_, other) = target.find(&event.id)?;
        let (old, new) = (compensates(event)?, compensates(other)?);
        let (old, new) = (around(source, old), around(target, new));
        let moves = |id: &&str| self.mapping.get(*id).is_some_and(|to| to != id);
        (old == new && !old.iter().any(moves)).then(|| compensates(other)).flatten()
    }

    /// Sub-processes and multi-instance activities are around what was done inside in the new definition, too. What is inside
    /// has completed before, and comes first.
    fn place_around(&mut self, all: &[Subscription], places: &mut Places) {
        for (key, record) in all {
            let inside = all.iter().filter(|(_, other)| {
                other.compensable_activity_scope_key == record.compensable_activity_instance_key
            });
            for (other_key, other) in inside {
                let Some(place) = places.get(other_key).copied() else { continue };
                let is_part = activity_of(other) == activity_of(record);
                let scope = self.target.process.element(place.activity).scope;
                let activity = if is_part { Some(place.activity) } else { scope };
                let activity = activity.unwrap_or(ElementIndex::PROCESS);
                let around = places.entry(*key).or_insert(Place { activity, has_handler: false });
                if around.activity != activity {
                    self.block(format!(
                        "the completed activities in '{}' would be compensated in different scopes: map its \
                         compensation boundary events to those of one scope",
                        activity_of(record)
                    ));
                }
            }
        }
    }

    /// Checks that each compensation still starts in the scope in which its activity ran.
    fn check_scopes(
        &mut self,
        all: &[Subscription],
        places: &Places,
        elements: &BTreeMap<Key, &Current>,
    ) {
        let process = &self.target.process;
        for (key, record) in all {
            let (Some(place), Some(scope)) =
                (places.get(key), elements.get(&record.compensable_activity_scope_key))
            else {
                continue;
            };
            let element = process.element(place.activity);
            let is_part = scope.is_body() || record.compensable_activity_id != activity_of(record);
            let fits = if is_part {
                place.activity == scope.index
            } else {
                element.scope == Some(scope.index)
            };
            if !fits {
                let (id, new_id) = (activity_of(record), &element.id);
                self.block(format!(
                    "'{id}' can still be compensated, but '{new_id}' is not in the same scope: map its compensation boundary event to \
                     one in '{}'",
                    scope.element().id
                ));
            }
        }
    }
}

fn moved_record(
    target: &Process,
    definition_key: Key,
    record: &CompensationSubscriptionRecord,
    place: Place,
    throws: Option<&Current>,
) -> CompensationSubscriptionRecord {
    let activity = target.element(place.activity);
    let handler = activity.compensation_handler.filter(|_| place.has_handler);
    let path = record.compensable_activity_id.strip_prefix(activity_of(record));
    CompensationSubscriptionRecord {
        process_definition_key: definition_key,
        compensable_activity_id: format!("{}{}", activity.id, path.unwrap_or_default()),
        compensation_handler_id: handler
            .map(|index| target.element(index).id.to_string())
            .unwrap_or_default(),
        throw_event_id: throws.map(|throws| throws.element().id.to_string()).unwrap_or_default(),
        ..record.clone()
    }
}

pub(super) fn move_compensation(context: &mut Context<'_>, moved: Vec<MovedCompensation>) {
    for MovedCompensation { key, record, next } in moved {
        let (intent, record) = match next {
            Some(next) => (CompensationSubscriptionIntent::Migrated, next),
            None => (CompensationSubscriptionIntent::Deleted, record),
        };
        context.event(key, Payload::CompensationSubscription(intent, record));
    }
}
