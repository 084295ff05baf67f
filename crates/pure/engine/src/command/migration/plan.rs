//! The migration plan: the target of each element instance, and all validation errors.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex, ElementKind};
use skep_protocol::{ErrorType, EventType, Key, NO_KEY, ProcessInstanceMigrationRecord};

use super::compensation::MovedCompensation;
use super::joins::MovedToken;
use super::starts::MovedStart;
use super::with_definition;
use crate::behavior::subscription::{MovedEvents, Waits};
use crate::context::Context;
use crate::limits::MIGRATED_ELEMENTS_MAX;
use crate::model::current::{AD_HOC_PATH, Current};
use crate::model::definitions::Definition;
use crate::model::types;
use crate::state::Lifecycle;

/// Everything that a migration moves.
pub(super) struct Plan {
    pub(super) elements: Vec<Moved>,
    pub(super) compensation: Vec<MovedCompensation>,
}

/// An element instance with its place in the new definition.
pub(super) struct Moved {
    pub(super) next: Current,
    /// The events that it waits for, old to new.
    pub(super) events: MovedEvents,
    /// Events that only the new definition has.
    pub(super) waits: Option<Waits>,
    /// Tokens that wait before joining gateways in it.
    pub(super) tokens: Vec<MovedToken>,
    /// Events that have begun it, while a listener comes first.
    pub(super) starts: Vec<MovedStart>,
    /// The native user task that replaces its job.
    pub(super) user_task: Option<skep_protocol::UserTaskRecord>,
}

pub(super) struct Planner<'a, 'context> {
    pub(super) context: &'a mut Context<'context>,
    pub(super) target: &'a Arc<Definition>,
    /// Elements and sequence flows, old to new.
    pub(super) mapping: BTreeMap<&'a str, &'a str>,
    blockers: Vec<String>,
}

pub(super) fn plan(
    context: &mut Context<'_>,
    root_key: Key,
    target: &Arc<Definition>,
    value: &ProcessInstanceMigrationRecord,
) -> Result<Plan, Vec<String>> {
    let mut planner = Planner { context, target, mapping: BTreeMap::new(), blockers: Vec::new() };
    let root = planner.context.current(root_key).map_err(|problem| vec![problem.message])?;
    planner.read_mapping(&root, value);
    let mut moved = Vec::new();
    let mut open = vec![root_key];
    while let Some(key) = open.pop() {
        if moved.len() >= MIGRATED_ELEMENTS_MAX {
            planner.blockers.push(format!(
                "it has more than {MIGRATED_ELEMENTS_MAX} active elements: wait until some have ended"
            ));
            break;
        }
        let mut inside = planner.context.state.children_of(key);
        inside.reverse();
        open.extend(inside);
        let Ok(current) = planner.context.current(key) else { continue };
        let before = planner.blockers.len();
        if let Some(element) = planner.place(&current)
            && planner.blockers.len() == before
        {
            moved.push(element);
        }
    }
    planner.check_queued(root_key, &moved);
    planner.check_messages(root_key, &moved);
    if planner.blockers.is_empty() {
        let compensation = planner.place_compensation(&root, &moved);
        planner.check_held(root_key, &moved);
        if planner.blockers.is_empty() {
            return Ok(Plan { elements: moved, compensation });
        }
    }
    Err(planner.blockers)
}

impl<'a> Planner<'a, '_> {
    pub(super) fn block(&mut self, reason: String) {
        if !self.blockers.contains(&reason) {
            self.blockers.push(reason);
        }
    }

    fn read_mapping(&mut self, root: &Current, value: &'a ProcessInstanceMigrationRecord) {
        let source = &root.definition.process;
        let mut paths = Vec::new();
        for one in &value.mapping_instructions {
            let (from, to) = (&*one.source_element_id, &*one.target_element_id);
            if let (Some(from), Some(to)) =
                (from.strip_suffix(AD_HOC_PATH), to.strip_suffix(AD_HOC_PATH))
            {
                paths.push((from, to));
                continue;
            }
            let (old, new) = (named(source, from), named(&self.target.process, to));
            if old.is_none() {
                self.block(format!("the process '{}' has no element '{from}' to map", source.id));
            }
            if new.is_none() {
                let id = &self.target.process.id;
                self.block(format!("the target process '{id}' has no element '{to}' to map to"));
            }
            if old.is_some() && new.is_some() && old != new {
                self.block(format!(
                    "'{from}' and '{to}' are a sequence flow and an element: map sequence flows to sequence flows \
                     and elements to elements"
                ));
            }
            if self.mapping.insert(from, to).is_some() {
                self.block(format!("'{from}' is mapped more than once"));
            }
        }
        for (from, to) in paths {
            // Clients may name them, but they have no place of their own.
            if self.mapping.get(from) != Some(&to) {
                self.block(format!(
                    "'{from}{AD_HOC_PATH}' is mapped, but '{from}' is not mapped to '{to}': inner instances are \
                     migrated with their ad-hoc sub-process"
                ));
            }
        }
    }

    fn place(&mut self, current: &Current) -> Option<Moved> {
        let index = if current.index == ElementIndex::PROCESS {
            ElementIndex::PROCESS
        } else {
            self.mapped(&current.definition.process, current.element(), "is active and")?
        };
        let next = with_definition(current, self.target, index);
        self.check_state(current);
        self.check_result(current, &next);
        let tokens = self.place_tokens(current, &next);
        let starts = self.place_starts(current, &next);
        let (old, new) = (events_of(current), events_of(&next));
        let mut events = MovedEvents::new();
        for (id, event) in &old {
            let target = if **id == *current.element().id {
                Some(next.element().id.to_string())
            } else {
                self.mapping.get(id.as_str()).map(|id| (*id).to_owned())
            };
            let Some(target) = target else { continue };
            match new.get(&target) {
                Some(other) if other != event => self.block(format!(
                    "'{id}' is mapped to '{target}', which has a different event type"
                )),
                Some(_) if events.values().any(|there| *there == target) => self.block(format!(
                    "'{id}' is mapped to '{target}', and so is another event of '{}': map them to different events",
                    current.element().id
                )),
                Some(_) => drop(events.insert(id.clone(), target)),
                None => self.block(format!(
                    "'{id}' is mapped to '{target}', which does not belong to '{}'",
                    next.element().id
                )),
            }
        }
        let mut waits = None;
        // A user task has its subscriptions while its creating listeners run.
        if current.instance.is(Lifecycle::Activated) || current.instance.user_task_key != NO_KEY {
            let own = own_events(&next);
            let skips = |id: &str| {
                events.values().any(|there| there == id)
                    || current.instance.event_taken
                        && next.event_sub_processes().any(|event| *event.start.id == *id)
            };
            match self.context.evaluate_waits_except(&next, &own, &skips) {
                Ok(all) => {
                    if let Some((old, new)) = self.context.same_message(current.key, &all) {
                        self.block(format!(
                            "'{old}' and '{new}' wait for the same message: map the first to the second"
                        ));
                    }
                    waits = Some(all);
                }
                Err(problem) => {
                    let id = &next.element().id;
                    self.block(format!(
                        "the event subscriptions of '{id}' cannot be created: {}",
                        problem.message
                    ));
                }
            }
        }
        let user_task = self.place_user_task(current, &next);
        Some(Moved { next, events, waits, tokens, starts, user_task })
    }

    /// The element that takes the place of one at which the instance is; `why` says so.
    pub(super) fn mapped(
        &mut self,
        process: &Process,
        element: &Element,
        why: &str,
    ) -> Option<ElementIndex> {
        let id = &*element.id;
        let Some(target_id) = self.mapping.get(id).copied() else {
            self.block(format!("'{id}' {why} not mapped to an element of the target"));
            return None;
        };
        let (index, target) = self.target.process.find(target_id)?;
        let target = target.clone();
        let becomes_native = matches!(
            (&element.kind, &target.kind),
            (ElementKind::UserTaskJob(_), ElementKind::UserTask(_))
        );
        if !becomes_native
            && std::mem::discriminant(&element.kind) != std::mem::discriminant(&target.kind)
            || types::of(element) != types::of(&target)
        {
            let (old, new) = (name_of(element), name_of(&target));
            self.block(format!("'{id}' is {old}, but '{target_id}' is {new}"));
            return None;
        }
        let mode = |element: &Element| element.multi_instance.as_ref().map(|it| it.sequential);
        if mode(element) != mode(&target) {
            self.block(format!(
                "'{id}' and '{target_id}' have different multi-instance loop characteristics"
            ));
            return None;
        }
        let around = element.scope.map(|scope| &process.element(scope).id);
        let around = around.filter(|id| **id != process.id);
        let new_around = target.scope.map(|scope| &self.target.process.element(scope).id);
        let new_around = new_around.filter(|id| **id != self.target.process.id);
        let expected = around.and_then(|id| self.mapping.get(&**id).copied());
        if around.is_some() != new_around.is_some()
            || expected.is_some() && expected != new_around.map(|id| &**id)
        {
            self.block(format!(
                "'{id}' and '{target_id}' are not in the same scope: map the element's flow scope to the flow \
                 scope of its target"
            ));
            return None;
        }
        Some(index)
    }

    /// A result whose output mapping failed is in local variables, which only another mapping can propagate.
    fn check_result(&mut self, current: &Current, next: &Current) {
        let (state, element) = (&self.context.state, current.element());
        let incident = state.incidents_by_element.get(&current.key);
        let error_type = incident.and_then(|key| state.incidents.read(&key, |it| it.error_type()));
        if !current.instance.is(Lifecycle::Completing)
            || error_type != Some(ErrorType::IoMappingError)
            || !next.element().outputs.is_empty()
            || element.kind.scope().is_some()
        {
            return;
        }
        let is_input = |name: &str| {
            element.inputs.iter().any(|input| input.target.first().is_some_and(|it| **it == *name))
        };
        if state.local_variables(current.key).iter().any(|(name, _)| !is_input(name)) {
            self.block(format!(
                "the result of '{}' waits for an output mapping, and '{}' has none, so it would be lost: add an \
                 output mapping",
                element.id,
                next.element().id
            ));
        }
    }

    /// Blocks the migration if an element instance is terminating, interrupted or opening a message subscription.
    fn check_state(&mut self, current: &Current) {
        let id = &*current.element().id;
        let instance = &current.instance;
        if instance.is(Lifecycle::Terminating) || instance.interrupted {
            self.block(format!("'{id}' is terminating or interrupted"));
        }
        if self.context.state.opens_messages(current.key) {
            self.block(format!("'{id}' is still opening a message subscription: retry shortly"));
        }
    }
}

/// The kind of model entity that an id names.
#[derive(PartialEq)]
enum Named {
    Element,
    Flow,
}

fn named(process: &Process, id: &str) -> Option<Named> {
    if process.find(id).is_some() {
        return Some(Named::Element);
    }
    process.flows.iter().any(|flow| *flow.id == *id).then_some(Named::Flow)
}

/// The human-readable type of an element, with its article.
fn name_of(element: &Element) -> String {
    let (element_type, event_type) = types::of(element);
    let name = match event_type {
        EventType::Unspecified | EventType::None => String::new(),
        event => format!("{} ", event.name().to_lowercase()),
    };
    let job = match element.kind {
        ElementKind::UserTaskJob(_)
        | ElementKind::ScriptTaskJob(_)
        | ElementKind::BusinessRuleTaskJob(_) => " implemented by a job worker",
        _ => "",
    };
    let name = format!("{name}{}", element_type.name().to_lowercase().replace('_', " "));
    let begins_with_vowel = name.starts_with(['a', 'e', 'i', 'o']) || name.starts_with("un");
    let article = if begins_with_vowel { "an" } else { "a" };
    format!("{article} {name}{job}")
}

/// The events that an element itself waits for.
fn own_events(current: &Current) -> Vec<ElementIndex> {
    match &current.element().kind {
        ElementKind::IntermediateCatchEvent(_) | ElementKind::ReceiveTask(_) => {
            vec![current.index]
        }
        ElementKind::EventBasedGateway { targets } => targets.clone(),
        _ => Vec::new(),
    }
}

/// All events that an element instance waits for, and what they are.
fn events_of(current: &Current) -> BTreeMap<String, EventType> {
    let process = &current.definition.process;
    let own = own_events(current).into_iter();
    let mut events = BTreeMap::new();
    for index in own.chain(current.boundary_events().iter().copied()) {
        let element = process.element(index);
        events.insert(element.id.to_string(), types::of(element).1);
    }
    for event in current.event_sub_processes() {
        events.insert(event.start.id.to_string(), types::of(event.start).1);
    }
    events
}
