//! Start instructions and modifications: activates an element anywhere in a process, and enters or creates the scopes
//! around it.

use std::collections::BTreeSet;

use bytes::Bytes;
use skep_bpmn::model::{ElementIndex, ElementKind};
use skep_protocol::{
    Key, ListenerEvent, Payload, ProcessEventIntent, ProcessEventRecord, VariableInstruction,
};

use super::event_sub_process::start_record;
use crate::behavior::variables;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::definitions::Definition;
use crate::model::navigation::way;
use crate::state::Lifecycle;

/// Where to begin.
pub(crate) struct Beginning<'a> {
    pub(crate) target: ElementIndex,
    /// Variables of the target and of what is made around it.
    pub(crate) variables: &'a [VariableInstruction],
    /// Element instances that are about to end: nothing begins in them.
    pub(crate) ending: &'a BTreeSet<Key>,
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
        if self.state.is_in(scope.key, Lifecycle::Activating) {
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
                return self.begin_in_scope(room, &definition, next, beginning);
            };
            let variables = variables_for(beginning.variables, &element.id).collect();
            self.set_local_all(inside, variables);
            if self.state.is_in(inside, Lifecycle::Activating) {
                return self.keep_beginning(inside, &definition, target, beginning.variables);
            }
            room = inside;
        }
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
        let found = cached
            .or_else(|| self.state.scopes_at(scope_key, element_id).into_iter().find(stays))?;
        self.entered_scopes.insert(id, found);
        Some(found)
    }

    fn begin_in_scope(
        &mut self,
        room: Key,
        definition: &std::sync::Arc<Definition>,
        index: ElementIndex,
        beginning: &Beginning<'_>,
    ) {
        let Ok(mut scope) = self.current(room) else { return };
        if !scope.instance.runs() {
            // An earlier activation, such as a terminate end event, has ended the scope.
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
    pub(super) fn keep_beginning(
        &mut self,
        key: Key,
        definition: &Definition,
        target: ElementIndex,
        variables: &[VariableInstruction],
    ) {
        let record = ProcessEventRecord {
            scope_variables: variables.to_vec(),
            ..start_record(&self.state, key, definition, target)
        };
        self.new_event(Payload::ProcessEvent(ProcessEventIntent::Triggering, record));
    }

    /// Begins what was kept with a scope; `false`: nothing was.
    pub(super) fn begin_kept(&mut self, scope: &Current) -> bool {
        let mut has_begun = false;
        while let Some((key, kept)) = self.state.kept_start(scope.key) {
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
