//! Variable scopes: reading upward, writing local, merging outward.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use skep_protocol::{ErrorType, Key, NO_KEY, Payload, VariableIntent, VariableRecord};

use crate::context::Context;
use crate::document::{self, DEPTH_MAX};
use crate::limits::SCOPE_DEPTH_MAX;
use crate::problem::{Outcome, Problem};
use crate::state::{State, Variable};

/// The scopes from `scope_key` up to the root of its process instance. A called process does not
/// see its caller.
pub(crate) fn scopes(state: &State, scope_key: Key) -> Vec<Key> {
    let mut scopes = Vec::with_capacity(4);
    let mut current = scope_key;
    while current != NO_KEY && scopes.len() < SCOPE_DEPTH_MAX {
        scopes.push(current);
        current = state
            .element_instances
            .get(&current)
            .map_or(NO_KEY, |instance| instance.record.flow_scope_key);
    }
    scopes
}

/// A variable as seen from a list of scopes, innermost first.
pub(crate) fn find(state: &State, scopes: &[Key], name: &str) -> Option<Bytes> {
    let name = name.to_owned();
    scopes.iter().find_map(|scope| {
        // Borrowing the name for a look-up would need a key type of its own; names are short.
        state.variables.get(&(*scope, name.clone())).map(|variable| variable.value)
    })
}

/// The variables of one scope, by name.
pub(crate) fn local(state: &State, scope_key: Key) -> Vec<(String, Bytes)> {
    let mut variables = Vec::new();
    state.variables.scan(
        &(scope_key, String::new()),
        Some(&(scope_key + 1, String::new())),
        &mut |(_, name), variable| {
            variables.push((name.clone(), variable.value.clone()));
            ControlFlow::Continue(())
        },
    );
    variables
}

/// Everything visible from a scope as one document; only the named ones when names are given.
pub(crate) fn visible(state: &State, scope_key: Key, names: &[String]) -> Bytes {
    visible_behind(&Bytes::new(), state, scope_key, names)
}

/// The same with other variables in front.
pub(crate) fn visible_behind(
    in_front: &Bytes,
    state: &State,
    scope_key: Key,
    names: &[String],
) -> Bytes {
    let scopes = scopes(state, scope_key);
    let mut variables =
        if names.is_empty() { all(state, &scopes) } else { named(state, &scopes, names) };
    for (name, value) in document::entries(in_front).unwrap_or_default() {
        variables.retain(|(other, _)| *other != name);
        if names.is_empty() || names.contains(&name) {
            variables.push((name, value));
        }
    }
    document::build(&variables)
}

/// The variables with these names as seen from a list of scopes, innermost first.
fn named(state: &State, scopes: &[Key], names: &[String]) -> Vec<(String, Bytes)> {
    let mut found = Vec::new();
    let mut missing: BTreeSet<&String> = names.iter().collect();
    for scope in scopes {
        missing.retain(|name| match state.variables.get(&(*scope, (*name).clone())) {
            Some(variable) => {
                found.push(((*name).clone(), variable.value));
                false
            }
            None => true,
        });
    }
    found
}

/// The variables of all these scopes, innermost first; an inner one hides those outside.
pub(crate) fn all(state: &State, scopes: &[Key]) -> Vec<(String, Bytes)> {
    // What each scope adds, sorted by name.
    let mut seen: Vec<Vec<(String, Bytes)>> = Vec::new();
    for scope in scopes {
        let mut variables = local(state, *scope);
        variables.retain(|(name, _)| {
            !seen.iter().any(|inner| inner.binary_search_by(|(other, _)| other.cmp(name)).is_ok())
        });
        if !variables.is_empty() {
            seen.push(variables);
        }
    }
    seen.into_iter().flatten().collect()
}

/// Takes a document apart, or says why not.
pub(crate) fn entries(document: &Bytes) -> Outcome<Vec<(String, Bytes)>> {
    document::entries(document).ok_or_else(|| Problem::internal("a variable document is corrupt"))
}

/// Refuses a value that an expression made for a variable when no worker could get it.
pub(crate) fn check_depth(name: &str, value: &[u8], error_type: ErrorType) -> Outcome {
    if !document::is_too_deep(value) {
        return Ok(());
    }
    let message = format!(
        "Expected a value for the variable '{name}' that nests at most {DEPTH_MAX} levels deep, but it nests deeper. \
         Flatten it."
    );
    Err(Problem::new(error_type, message))
}

/// A scope whose variables are written, with what their records name.
#[derive(Default)]
struct Scope {
    key: Key,
    process_instance_key: Key,
    process_definition_key: Key,
    root_process_instance_key: Key,
    bpmn_process_id: String,
    tenant_id: String,
}

impl Scope {
    fn new(state: &State, key: Key) -> Self {
        let scope = state.element_instances.read(&key, |scope| Self {
            key,
            process_instance_key: scope.record.process_instance_key,
            process_definition_key: scope.record.process_definition_key,
            root_process_instance_key: scope.record.root_process_instance_key,
            bpmn_process_id: scope.record.bpmn_process_id.clone(),
            tenant_id: scope.record.tenant_id.clone(),
        });
        scope.unwrap_or(Self { key, ..Self::default() })
    }
}

/// Whether a scope has variables of its own; most have none, and then there is nothing to look up.
fn has_local(state: &State, scope_key: Key) -> bool {
    let mut found = false;
    state.variables.scan(
        &(scope_key, String::new()),
        Some(&(scope_key + 1, String::new())),
        &mut |_, _| {
            found = true;
            ControlFlow::Break(())
        },
    );
    found
}

impl Context<'_> {
    /// Sets all variables of a document on exactly this scope. Equal values write nothing.
    pub(crate) fn set_local_all(&mut self, scope_key: Key, entries: Vec<(String, Bytes)>) {
        if entries.is_empty() {
            return;
        }
        let scope = Scope::new(&self.state, scope_key);
        for (name, value) in entries {
            let existing = self.state.variables.get(&(scope_key, name.clone()));
            self.write_variable(&scope, name, value, existing);
        }
        self.variables_updated();
    }

    fn write_variable(
        &mut self,
        scope: &Scope,
        name: String,
        value: Bytes,
        existing: Option<Variable>,
    ) {
        let (key, intent) = match existing {
            Some(variable) if variable.value == value => return,
            Some(variable) => (variable.key, VariableIntent::Updated),
            None => (self.next_key(), VariableIntent::Created),
        };
        self.path.idle = 0;
        let record = VariableRecord {
            name,
            value,
            scope_key: scope.key,
            process_instance_key: scope.process_instance_key,
            process_definition_key: scope.process_definition_key,
            root_process_instance_key: scope.root_process_instance_key,
            bpmn_process_id: scope.bpmn_process_id.clone(),
            tenant_id: scope.tenant_id.clone(),
        };
        let (scope_key, name) = (record.scope_key, record.name.clone());
        self.event(key, Payload::Variable(intent, record));
        self.variable_changed(scope_key, &name, intent == VariableIntent::Created);
    }

    /// Merges a document outward: each entry goes to the first scope that has the name, be it with the same
    /// value; what is left goes to the root.
    pub(crate) fn merge(&mut self, scope_key: Key, mut entries: Vec<(String, Bytes)>) {
        let scopes = scopes(&self.state, scope_key);
        let Some((root, inner)) = scopes.split_last() else { return };
        for scope_key in inner {
            if entries.is_empty() {
                break;
            }
            let outputs = self.activation_outputs(*scope_key);
            if outputs.is_empty() && !has_local(&self.state, *scope_key) {
                continue;
            }
            let scope = Scope::new(&self.state, *scope_key);
            let mut rest = Vec::with_capacity(entries.len());
            for (name, value) in entries {
                match self.state.variables.get(&(*scope_key, name.clone())) {
                    Some(variable) => {
                        self.write_variable(&scope, name, value, Some(variable));
                    }
                    None if outputs.contains(&name)
                        && find(&self.state, &scopes, &name).is_none() =>
                    {
                        self.write_variable(&scope, name, value, None);
                    }
                    None => rest.push((name, value)),
                }
            }
            entries = rest;
        }
        self.set_local_all(*root, entries);
        self.variables_updated();
    }
}
