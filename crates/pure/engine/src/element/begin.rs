//! Beginning where a client asks for it, anywhere in a process: scopes between are entered, or made on the way.

use std::collections::BTreeSet;

use bytes::Bytes;
use skep_bpmn::Process;
use skep_bpmn::model::{ElementIndex, ElementKind};
use skep_protocol::{
    ElementType, Key, ListenerEvent, Payload, ProcessEventIntent, ProcessEventRecord,
    VariableInstruction,
};

use super::Current;
use crate::behavior::tree::way;
use crate::behavior::variables;
use crate::context::Context;
use crate::definitions::Definition;
use crate::state::Lifecycle;

/// Where to begin.
pub(crate) struct Beginning<'a> {
    pub(crate) target: ElementIndex,
    /// Variables of the target and of what is made around it.
    pub(crate) variables: &'a [VariableInstruction],
    /// Element instances that are about to end: nothing begins in them.
    pub(crate) ending: &'a BTreeSet<Key>,
}

/// An element that can begin without what leads to it; otherwise why not.
pub(crate) fn startable(process: &Process, element_id: &str) -> Result<ElementIndex, String> {
    let Some((index, element)) = process.find(element_id) else {
        let is_flow = process.flows.iter().any(|flow| *flow.id == *element_id);
        return Err(if is_flow {
            format!("'{element_id}' is a sequence flow: specify the element that follows it")
        } else {
            format!("the process '{}' has no element '{element_id}'", process.id)
        });
    };
    let what = if index == ElementIndex::PROCESS {
        "the process itself: specify one of its elements"
    } else if matches!(element.kind, ElementKind::StartEvent(_)) {
        "a start event: specify the element that follows it"
    } else if matches!(element.kind, ElementKind::BoundaryEvent(_)) {
        "a boundary event: specify the element that follows it"
    } else {
        return match only_with_another(process, index) {
            Some(reason) => Err(format!("'{element_id}' {reason}")),
            None => Ok(index),
        };
    };
    Err(format!("'{element_id}' is {what}"))
}

/// Why an element does not begin by itself, if so.
fn only_with_another(process: &Process, index: ElementIndex) -> Option<String> {
    let gateway = process.element(index).incoming.iter().find_map(|flow| {
        let source = process.element(process.flow(*flow)?.source);
        matches!(source.kind, ElementKind::EventBasedGateway { .. }).then_some(source)
    });
    if let Some(gateway) = gateway {
        let id = &gateway.id;
        return Some(format!("follows the event-based gateway '{id}': specify the gateway"));
    }
    let undone = process.elements.iter().find(|other| other.compensation_handler == Some(index))?;
    Some(format!(
        "is the compensation handler of '{}' and is activated only by compensation",
        undone.id
    ))
}

/// Why nothing can be made between a scope and an element inside, if so.
pub(crate) fn closed_between(process: &Process, way: &[ElementIndex]) -> Option<String> {
    let around = way.split_last().map_or(&[][..], |(_, around)| around);
    let mut elements = around.iter().map(|index| process.element(*index));
    let body = elements.find(|element| element.multi_instance.is_some())?;
    Some(format!(
        "it is inside the multi-instance activity '{}': specify one of its instances as the ancestor, or the activity \
         itself to activate all instances",
        body.id
    ))
}

/// The variables that are meant for an element.
pub(crate) fn variables_for<'a>(
    instructions: &'a [VariableInstruction],
    element_id: &str,
) -> impl Iterator<Item = (String, Bytes)> + use<'a> {
    let element_id = element_id.to_owned();
    let meant = instructions.iter().filter(move |one| one.element_id == element_id);
    meant.flat_map(|one| variables::entries(&one.variables).unwrap_or_default())
}

impl Context<'_> {
    /// Begins an element that is somewhere inside a scope.
    pub(crate) fn begin_inside(&mut self, scope: &Current, beginning: &Beginning<'_>) {
        let definition = std::sync::Arc::clone(&scope.definition);
        let process = &definition.process;
        let target = beginning.target;
        let instances = &self.state.element_instances;
        let begins = instances.read(&scope.key, |scope| scope.is(Lifecycle::Activating));
        if begins == Some(true) {
            // A listener or an incident comes first.
            return self.keep_beginning(scope.key, &definition, target, beginning.variables);
        }
        let mut room = scope.key;
        let mut way = way(process, scope.index, target).into_iter().peekable();
        while let Some(next) = way.next() {
            let element = process.element(next);
            let inside =
                way.peek().and_then(|_| self.scope_to_enter(room, &element.id, beginning.ending));
            let Some(inside) = inside else {
                return self.begin_in_room(room, &definition, next, beginning);
            };
            let variables = variables_for(beginning.variables, &element.id).collect();
            self.set_local_all(inside, variables);
            let begins = self
                .state
                .element_instances
                .read(&inside, |instance| instance.is(Lifecycle::Activating));
            if begins == Some(true) {
                return self.keep_beginning(inside, &definition, target, beginning.variables);
            }
            room = inside;
        }
    }

    /// The instances of an element in a scope, or in the activations of an ad-hoc sub-process.
    pub(crate) fn scopes_at(&self, scope_key: Key, element_id: &str) -> Vec<Key> {
        let mut found = self.children_at(scope_key, element_id);
        let element_type =
            self.state.element_instances.read(&scope_key, |it| it.record.element_type());
        if element_type == Some(ElementType::AdHocSubProcess) {
            let activations = self.rooms_of(scope_key).into_iter();
            found.extend(activations.flat_map(|key| self.children_at(key, element_id)));
        }
        found
    }

    /// The oldest instance of an element that stays active. Many activations may pass through it, so it is cached.
    fn scope_to_enter(
        &mut self,
        scope_key: Key,
        element_id: &std::sync::Arc<str>,
        ending: &BTreeSet<Key>,
    ) -> Option<Key> {
        let instances = &self.state.element_instances;
        let stays = |key: &Key| {
            !ending.contains(key)
                && instances.read(key, |it| it.is(Lifecycle::Terminating)) == Some(false)
        };
        let id = (scope_key, element_id.clone());
        let cached = self.entered_scopes.get(&id).copied().filter(stays);
        let found =
            cached.or_else(|| self.scopes_at(scope_key, element_id).into_iter().find(stays))?;
        self.entered_scopes.insert(id, found);
        Some(found)
    }

    fn begin_in_room(
        &mut self,
        room: Key,
        definition: &std::sync::Arc<Definition>,
        index: ElementIndex,
        beginning: &Beginning<'_>,
    ) {
        let Ok(mut scope) = self.current(room) else { return };
        if !scope.instance.runs() {
            // What began in it before has ended it, as a terminate event does.
            return;
        }
        let element = definition.process.element(index);
        let mut variables = variables_for(beginning.variables, &element.id).collect();
        if matches!(scope.element().kind, ElementKind::AdHocSubProcess(_))
            && !scope.is_ad_hoc_path()
        {
            if index == beginning.target {
                return self.activate_inside(&scope, index, variables);
            }
            let Some((key, _)) = self.open_activation(&scope, std::mem::take(&mut variables))
            else {
                return;
            };
            let Ok(activation) = self.current(key) else { return };
            scope = activation;
        }
        let room = scope.key;
        // A join takes the tokens that wait at it: left behind, they would keep the scope from completing.
        let mut tokens = 0;
        self.state.each_waiting(room, |gateway, _, _| tokens += u32::from(*gateway == *element.id));
        let key =
            self.write_activating(definition, index, (room, &scope.instance.record), tokens, 0);
        self.set_local_all(key, variables);
        self.path.enter();
        if index == beginning.target {
            return self.attempt(key, |context| context.activate(key, false));
        }
        // A scope around the target skips its input mappings, as it skips its start event.
        self.keep_beginning(key, definition, beginning.target, beginning.variables);
        self.attempt(key, |context| context.listened(key, ListenerEvent::Start as i32, 0));
    }

    /// Keeps with a scope where it begins, in place of its start event.
    pub(crate) fn keep_beginning(
        &mut self,
        key: Key,
        definition: &Definition,
        target: ElementIndex,
        variables: &[VariableInstruction],
    ) {
        let record = ProcessEventRecord {
            scope_variables: variables.to_vec(),
            ..self.kept(key, definition, target)
        };
        let trigger_key = self.next_key();
        self.event(trigger_key, Payload::ProcessEvent(ProcessEventIntent::Triggering, record));
    }

    /// Begins what was kept with a scope; `false`: nothing was.
    pub(super) fn begin_kept(&mut self, scope: &Current) -> bool {
        let mut has_begun = false;
        while let Some((key, kept)) = self.kept_start(scope.key) {
            has_begun = true;
            self.write_triggered(key, &kept);
            let definition = &scope.definition;
            let Some((target, element)) = definition.process.find(&kept.target_element_id) else {
                continue;
            };
            if matches!(element.kind, ElementKind::StartEvent(_)) {
                self.enter_triggered(definition, target, scope.key, kept.variables);
            } else {
                let variables = &kept.scope_variables;
                let ending = &BTreeSet::new();
                self.begin_inside(scope, &Beginning { target, variables, ending });
            }
        }
        has_begun
    }
}
