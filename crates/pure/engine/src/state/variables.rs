//! Reads of variables: of one scope, or as a scope sees them.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use skep_protocol::{Key, NO_KEY};

use super::{Name, State, Variable};
use crate::limits::SCOPE_DEPTH_MAX;
use crate::value::document;

impl State {
    /// The scopes from `scope_key` up to the root of its process instance. A called process does not
    /// see its caller.
    pub(crate) fn scopes(&self, scope_key: Key) -> Vec<Key> {
        let mut scopes = Vec::with_capacity(8);
        let mut current = scope_key;
        while current != NO_KEY && scopes.len() < SCOPE_DEPTH_MAX {
            scopes.push(current);
            current = self
                .element_instances
                .read(&current, |it| it.record.flow_scope_key)
                .unwrap_or(NO_KEY);
        }
        scopes
    }

    /// A variable of exactly this scope.
    pub(crate) fn variable(&self, scope_key: Key, name: &str) -> Option<Variable> {
        self.variables.get(&(scope_key, Name::new(name)))
    }

    /// A variable as seen from a list of scopes, innermost first.
    pub(crate) fn find_variable(&self, scopes: &[Key], name: &str) -> Option<Bytes> {
        scopes.iter().find_map(|scope| self.variable(*scope, name)).map(|variable| variable.value)
    }

    /// The variables of one scope, by name.
    pub(crate) fn local_variables(&self, scope_key: Key) -> Vec<(String, Bytes)> {
        self.all_variables(&[scope_key])
    }

    /// Everything visible from a scope as one document; only the named ones when names are given.
    pub(crate) fn visible_variables(&self, scope_key: Key, names: &[String]) -> Bytes {
        self.visible_variables_behind(&Bytes::new(), scope_key, names)
    }

    /// The same with other variables in front.
    pub(crate) fn visible_variables_behind(
        &self,
        in_front: &Bytes,
        scope_key: Key,
        names: &[String],
    ) -> Bytes {
        let scopes = self.scopes(scope_key);
        if names.is_empty() && in_front.is_empty() {
            let entry_bytes =
                |name: &Name, it: &Variable| document::entry_bytes_max(name, &it.value);
            let bytes = scopes.iter().map(|scope| self.variables.sum_recent(*scope, entry_bytes));
            let mut document = document::Builder::with_capacity(bytes.sum());
            self.each_visible(&scopes, |name, value| document.add(name, value));
            return document.finish();
        }
        let mut variables = if names.is_empty() {
            self.all_variables(&scopes)
        } else {
            self.named_variables(&scopes, names)
        };
        for (name, value) in document::entries(in_front).unwrap_or_default() {
            variables.retain(|(other, _)| *other != name);
            if names.is_empty() || names.contains(&name) {
                variables.push((name, value));
            }
        }
        document::build(&variables)
    }

    /// The variables of all these scopes, innermost first; an inner one hides those outside.
    pub(crate) fn all_variables(&self, scopes: &[Key]) -> Vec<(String, Bytes)> {
        let mut variables = Vec::new();
        self.each_visible(scopes, |name, value| variables.push((name.to_owned(), value.clone())));
        variables
    }

    /// The variables with these names as seen from a list of scopes, innermost first.
    fn named_variables(&self, scopes: &[Key], names: &[String]) -> Vec<(String, Bytes)> {
        let mut found = Vec::new();
        let mut missing: BTreeSet<&String> = names.iter().collect();
        for scope in scopes {
            missing.retain(|name| match self.variable(*scope, name) {
                Some(variable) => {
                    found.push(((*name).clone(), variable.value));
                    false
                }
                None => true,
            });
        }
        found
    }

    fn each_visible(&self, scopes: &[Key], mut visit: impl FnMut(&str, &Bytes)) {
        let Some((outermost, inner)) = scopes.split_last() else { return };
        let mut seen = BTreeSet::new();
        for scope in inner {
            self.variables.scan_scope(*scope, |name, variable| {
                if seen.insert(name.clone()) {
                    visit(name, &variable.value);
                }
                ControlFlow::Continue(())
            });
        }
        self.variables.scan_scope(*outermost, |name, variable| {
            if !seen.contains(name) {
                visit(name, &variable.value);
            }
            ControlFlow::Continue(())
        });
    }
}
