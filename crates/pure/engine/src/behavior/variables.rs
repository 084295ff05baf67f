//! Writes variables: locally to one scope, or with propagation to its ancestors.

use std::ops::ControlFlow;

use bytes::Bytes;
use skep_protocol::{
    ElementType, ErrorType, Key, Payload, UpdateSemantics, VariableDocumentRecord, VariableIntent,
    VariableRecord, fnv,
};

use crate::apply::Batcher;
use crate::context::Context;
use crate::limits::{STORED_VARIABLES_SCANNED_MIN, VARIABLES_SCANNED_MIN};
use crate::model::ad_hoc::{ad_hoc_of, output_of};
use crate::model::problem::{Outcome, Problem};
use crate::state::{ElementInstance, Name, State, Variable};
use crate::value::buffers::{StringPool, rare_text};
use crate::value::document::{self, DEPTH_MAX};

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

    #[inline(always)]
    fn event(
        &self,
        intent: VariableIntent,
        name: String,
        value: Bytes,
        strings: &mut StringPool,
    ) -> Payload {
        let record = VariableRecord {
            name,
            value,
            scope_key: self.key,
            process_instance_key: self.process_instance_key,
            process_definition_key: self.process_definition_key,
            root_process_instance_key: self.root_process_instance_key,
            bpmn_process_id: strings.copy(&self.bpmn_process_id),
            tenant_id: rare_text(&self.tenant_id),
        };
        Payload::Variable(intent, record)
    }
}

/// Whether a scope has variables of its own; most have none, and then there is nothing to look up.
fn has_local(state: &State, scope_key: Key) -> bool {
    let mut found = false;
    state.variables.scan_scope(scope_key, |_, _| {
        found = true;
        ControlFlow::Break(())
    });
    found
}

/// Whether the names certainly differ from each other.
fn has_distinct_names(entries: &[(String, Bytes)]) -> bool {
    if entries.is_sorted_by(|one, next| one.0 < next.0) {
        return true;
    }
    let mut hashes: Vec<u64> = entries.iter().map(|(name, _)| fnv::hash(name.as_bytes())).collect();
    hashes.sort_unstable();
    hashes.is_sorted_by(|one, next| one < next)
}

/// The result of comparing a new value with the scope's variable of the same name.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Existing {
    Missing,
    Equal,
    /// With the variable's key.
    Different(Key),
}

impl Existing {
    fn of(variable: &Variable, value: &Bytes) -> Self {
        if variable.value == *value { Self::Equal } else { Self::Different(variable.key) }
    }

    fn look_up(state: &State, scope_key: Key, name: &str, value: &Bytes) -> Self {
        let found = state.variables.read(&(scope_key, Name::new(name)), |it| Self::of(it, value));
        found.unwrap_or(Self::Missing)
    }
}

/// Compares all entries with a scope's variables in one scan. `None` if point lookups are better: for few entries, a
/// scope with many or large other variables, or a duplicate name.
fn scan_for(state: &State, scope_key: Key, entries: &[(String, Bytes)]) -> Option<Vec<Existing>> {
    let is_in_memory = || state.variables.is_above_backing(&(scope_key, Name::default()));
    if entries.len() < VARIABLES_SCANNED_MIN
        || (entries.len() < STORED_VARIABLES_SCANNED_MIN && !is_in_memory())
    {
        return None;
    }
    let mut wanted: Vec<(Name, usize)> =
        entries.iter().map(|(name, _)| Name::new(name)).zip(0..).collect();
    wanted.sort_unstable();
    if !wanted.is_sorted_by(|one, next| one.0 < next.0) {
        return None;
    }
    let mut found = vec![Existing::Missing; entries.len()];
    let (mut wanted, mut visited) = (wanted.iter().peekable(), 0);
    let visited_max = 2 * entries.len();
    state.variables.scan_scope(scope_key, |name, variable| {
        while let Some((other, index)) = wanted.next_if(|(other, _)| other <= name) {
            if other >= name
                && let Some(place) = found.get_mut(*index)
                && let Some((_, value)) = entries.get(*index)
            {
                *place = Existing::of(variable, value);
            }
        }
        // Reading a kilobyte of the store costs about as much as a lookup.
        visited += 1 + variable.value.len() / 1_024;
        if visited > visited_max || wanted.peek().is_none() {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    (visited <= visited_max).then_some(found)
}

impl Context<'_> {
    /// Sets all variables of a document on exactly this scope. Equal values write nothing.
    pub(crate) fn set_local_all(&mut self, scope_key: Key, entries: Vec<(String, Bytes)>) {
        if entries.is_empty() {
            return;
        }
        self.outcome.records.reserve(entries.len());
        let scope = Scope::new(&self.state, scope_key);
        if self.state.variables.is_new_scope(scope_key) && has_distinct_names(&entries) {
            self.create_variables(&scope, entries);
        } else {
            let mut scanned = scan_for(&self.state, scope_key, &entries).into_iter().flatten();
            for (name, value) in entries {
                let look_up = || Existing::look_up(&self.state, scope_key, &name, &value);
                let existing = scanned.next().unwrap_or_else(look_up);
                self.write_variable(&scope, name, value, existing);
            }
        }
        self.variables_updated();
    }

    /// Creates variables with distinct names in a scope that has none.
    fn create_variables(&mut self, scope: &Scope, entries: Vec<(String, Bytes)>) {
        self.path.idle = 0;
        let mut batcher = Batcher::with_capacity(entries.len());
        for (name, value) in entries {
            let key = self.next_key();
            self.variable_changed(scope.key, &name, true);
            self.batched_event(key, &mut batcher, |strings| {
                scope.event(VariableIntent::Created, name, value, strings)
            });
        }
        self.flush_events(&mut batcher);
    }

    fn write_variable(&mut self, scope: &Scope, name: String, value: Bytes, existing: Existing) {
        let (key, intent) = match existing {
            Existing::Equal => return,
            Existing::Different(key) => (key, VariableIntent::Updated),
            Existing::Missing => (self.next_key(), VariableIntent::Created),
        };
        self.path.idle = 0;
        self.variable_changed(scope.key, &name, intent == VariableIntent::Created);
        self.event_with(key, |strings| scope.event(intent, name, value, strings));
    }

    /// Propagates variables: each goes to the nearest scope that defines its name, even with an equal value. The rest
    /// go to the root scope.
    pub(crate) fn merge(&mut self, scope_key: Key, mut entries: Vec<(String, Bytes)>) {
        let scopes = self.state.scopes(scope_key);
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
                let existing = Existing::look_up(&self.state, *scope_key, &name, &value);
                if existing != Existing::Missing
                    || (outputs.contains(&name)
                        && self.state.find_variable(&scopes, &name).is_none())
                {
                    self.write_variable(&scope, name, value, existing);
                } else {
                    rest.push((name, value));
                }
            }
            entries = rest;
        }
        self.set_local_all(*root, entries);
        self.variables_updated();
    }

    /// The variables that the output element reads, if this scope is an activation or an event sub-process of an ad-hoc
    /// sub-process. They are created here, not in the process, so that activations do not collect each other's results.
    fn activation_outputs(&mut self, key: Key) -> Vec<String> {
        let may_collect = |it: &ElementInstance| {
            let types = [ElementType::AdHocSubProcessInnerInstance, ElementType::EventSubProcess];
            types.contains(&it.record.element_type())
        };
        if self.state.element_instances.read(&key, may_collect) != Some(true) {
            return Vec::new();
        }
        let Ok(path) = self.current(key) else { return Vec::new() };
        let Ok(around) = self.current(path.flow_scope_key()) else { return Vec::new() };
        let output = ad_hoc_of(&around).ok().and_then(|ad_hoc| output_of(ad_hoc, &path));
        let names = output.into_iter().flat_map(|output| output.element.variables());
        names.map(ToString::to_string).collect()
    }

    pub(crate) fn set_variables(
        &mut self,
        value: &VariableDocumentRecord,
        entries: Vec<(String, Bytes)>,
    ) {
        if value.update_semantics == UpdateSemantics::Local as i32 {
            self.set_local_all(value.scope_key, entries);
        } else {
            self.merge(value.scope_key, entries);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{Backing, NoBacking};

    fn scanned(stored: impl Iterator<Item = u64>, wanted: &[u64]) -> Option<Vec<Option<Key>>> {
        let backing: std::sync::Arc<dyn Backing> = std::sync::Arc::new(NoBacking);
        let mut state = State::new(&backing).unwrap();
        for key in stored {
            for scope in [6, 7, 8] {
                let variable = Variable { key: key * scope, value: Bytes::new() };
                state.variables.insert((scope, Name::new(&format!("v{key}"))), variable);
            }
        }
        let value = Bytes::from_static(b"\x01");
        let entries: Vec<_> = wanted.iter().map(|key| (format!("v{key}"), value.clone())).collect();
        let key = |existing: Existing| match existing {
            Existing::Different(key) => Some(key / 7),
            Existing::Missing | Existing::Equal => None,
        };
        Some(scan_for(&state, 7, &entries)?.into_iter().map(key).collect())
    }

    #[test]
    fn a_repeated_name_is_found_in_any_order() {
        let is_distinct = |names: &str| {
            has_distinct_names(&Vec::from_iter(
                names.chars().map(|it| (String::from(it), Bytes::new())),
            ))
        };
        assert_eq!(["", "a", "abc", "cab"].map(is_distinct), [true; 4]);
        assert_eq!(["aa", "abb", "cabc"].map(is_distinct), [false; 3]);
    }

    #[test]
    fn a_scan_finds_what_lookups_would_or_leaves_it_to_them() {
        let wanted = [9, 2, 30, 4, 10, 1, 7, 99];
        let even = wanted.map(|key| Some(key).filter(|key| key % 2 == 0 && *key < 20));
        assert_eq!(scanned((0..20).step_by(2), &wanted), Some(even.to_vec()));
        assert_eq!(scanned(0..0, &wanted), Some(vec![None; 8]));
        assert_eq!(scanned(0..100, &wanted), None, "too many others");
        assert_eq!(scanned(0..3, &[9, 2, 30, 4, 10, 1, 7, 2]), None, "a name twice");
    }
}
