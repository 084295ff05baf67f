//! The scope of each variable.

use std::collections::BTreeMap;

use skep_bpmn::model::{Element, EventDefinition};
use skep_rest_model::hierarchy::RawObject;

use super::Converter;
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::Variable;
use crate::tree;

/// The JSON text of each name.
pub(super) type Variables = BTreeMap<String, String>;

/// The variables of each execution.
pub(super) type ByExecution<'a> = BTreeMap<&'a str, Variables>;

pub(super) fn document(variables: &Variables) -> Read<Option<RawObject>> {
    let document = tree::document(variables);
    document.map_err(|error| Fault::Blocked(format!("its variables are no JSON: {error}")))
}

/// A task and an execution have scopes of their own in Camunda 7, which merge in Skep.
pub(super) fn insert(scope: &mut Variables, name: &str, value: String) -> Read<()> {
    if *scope.entry(name.to_owned()).or_insert_with(|| value.clone()) == value {
        return Ok(());
    }
    Err(Fault::Blocked(format!(
        "it has two local variables '{name}' that would share a scope. Delete one in the source"
    )))
}

impl<'a> Converter<'a> {
    /// Returns the variables of the executions outside the tree, which keep completed scopes for compensation.
    pub(super) fn place_variables(&mut self) -> Read<ByExecution<'a>> {
        let snapshot = self.snapshot;
        let mut detached = ByExecution::new();
        let mut of_bodies: BTreeMap<usize, ByExecution<'a>> = BTreeMap::new();
        for variable in &snapshot.variables {
            let execution = variable.execution_id.as_deref().unwrap_or_default();
            if self.finished.contains(execution) {
                continue;
            }
            let Some(value) = self.value(variable)? else { continue };
            let named = variable.activity_instance_id.as_deref().and_then(|id| self.by_id.get(id));
            let outermost = self.nodes_of(variable.execution_id.as_ref()).first();
            let at = outermost.map(|outermost| *named.unwrap_or(outermost));
            let at = at.map(|at| self.scope_of(variable, at));
            let scope = match at {
                None => detached.entry(execution).or_default(),
                Some(at) if self.is_running_body(at) => {
                    of_bodies.entry(at).or_default().entry(execution).or_default()
                }
                Some(at) => &mut self.nodes[at].variables,
            };
            insert(scope, &variable.name, value)?;
        }
        for at in 0..self.nodes.len() {
            if self.is_running_body(at) {
                self.add_progress(at, of_bodies.remove(&at).unwrap_or_default())?;
            }
        }
        Ok(detached)
    }

    /// A parallel branch has variables of its own, which the source attributes to its current activity. Skep has no such
    /// scope, so they go to the scope around the branch, unless that would change what another path sees.
    fn scope_of(&mut self, variable: &Variable, at: usize) -> usize {
        let (node, name) = (&self.nodes[at], &variable.name);
        let has_no_scope = node.continuation.is_some()
            || self.definition.original.without_scope.contains(&*node.element.id);
        let is_of_branch =
            has_no_scope && variable.task_id.is_none() && !node.is_body && !self.is_iteration(at);
        let Some(parent) = node.parent.filter(|_| is_of_branch) else { return at };
        if self.snapshot.variables.iter().any(|it| it.name == *name && it.id != variable.id) {
            self.notes.risks.insert(format!(
                "the variable '{name}' belongs to a parallel branch and exists elsewhere too, so it ends with '{}'",
                node.element.id
            ));
            return at;
        }
        self.notes.derived.insert(format!("scope of the variable '{name}'"));
        parent
    }

    /// A worker of Skep knows only the new key of an instance.
    pub(super) fn note_instance_ids(&mut self) {
        for name in self.snapshot.id_variables.iter().filter(|it| !self.values.mappings.has(it)) {
            let correlates = |it: &&Element| match it.kind.event() {
                Some(EventDefinition::Message(message)) => {
                    message.correlation_key.iter().any(|key| !key.paths_into(name).is_empty())
                }
                _ => false,
            };
            let text = format!(
                "the variable '{name}' holds the source's id of an instance, whose copy gets a new key"
            );
            match self.model.elements.iter().find(correlates) {
                Some(event) => _ = self.notes.risks.insert(format!(
                    "{text}, so '{}' misses a message that is sent with that key. Correlate by a business key, or let \
                     the sender look up the old id",
                    event.id
                )),
                None => self.warn(text),
            }
        }
    }

    fn is_running_body(&self, at: usize) -> bool {
        let node = &self.nodes[at];
        node.is_body && node.continuation.is_none() && !node.is_dissolved
    }
}
