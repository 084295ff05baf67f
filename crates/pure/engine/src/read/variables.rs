//! The variables that a scope sees: its own, and those of the scopes around it.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message;
use skep_feel::Value;
use skep_protocol::{Key, NO_KEY};

use super::lookup::Lookup;
use super::page::{Draft, Page};
use crate::behavior::variables::{self, scopes};
use crate::limits::VALUE_SORTED_BYTES_MAX;
use crate::state::{Name, State};
use skep_search::Cell;
use skep_search::{Row, Search};

/// Fields of a variable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum VariableField {
    VariableKey = 0,
    Name = 1,
    /// The beginning of it, as JSON: long values are not compared to their end.
    Value = 2,
    ScopeKey = 3,
    ProcessInstanceKey = 4,
    TenantId = 5,
}

/// Variables that are wanted.
#[derive(Clone, PartialEq, Message)]
pub struct Visible {
    /// The element instance, or process instance, that sees them.
    #[prost(uint64, tag = "1")]
    pub scope_key: Key,
    /// Which of them.
    #[prost(message, required, tag = "2")]
    pub search: Search,
    /// Only one of each name: that of the innermost scope.
    #[prost(bool, tag = "3")]
    pub is_effective: bool,
    /// Characters of a value that are wanted; 0: all.
    #[prost(uint32, tag = "4")]
    pub value_chars_max: u32,
}

/// A variable.
#[derive(Clone, PartialEq, Message)]
pub struct Variable {
    /// Its key.
    #[prost(uint64, tag = "1")]
    pub key: Key,
    /// Its name.
    #[prost(string, tag = "2")]
    pub name: String,
    /// Its value as JSON, or the beginning of that.
    #[prost(string, tag = "3")]
    pub value: String,
    /// Whether the value is longer.
    #[prost(bool, tag = "4")]
    pub is_truncated: bool,
    /// The scope that has it.
    #[prost(uint64, tag = "5")]
    pub scope_key: Key,
    /// Its process instance.
    #[prost(uint64, tag = "6")]
    pub process_instance_key: Key,
    /// The instance that a client started and that led to this one.
    #[prost(uint64, tag = "7")]
    pub root_process_instance_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "8")]
    pub tenant_id: String,
}

impl Row for Variable {
    fn cell(&self, field: i32) -> Cell<'_> {
        match VariableField::try_from(field).unwrap_or(VariableField::VariableKey) {
            VariableField::VariableKey => Cell::key(self.key),
            VariableField::Name => Cell::Text(&self.name),
            VariableField::Value => Cell::Text(beginning(&self.value, VALUE_SORTED_BYTES_MAX)),
            VariableField::ScopeKey => Cell::key(self.scope_key),
            VariableField::ProcessInstanceKey => Cell::key(self.process_instance_key),
            VariableField::TenantId => Cell::tenant(&self.tenant_id),
        }
    }
}

fn beginning(text: &str, bytes_max: usize) -> &str {
    text.get(..text.floor_char_boundary(bytes_max)).unwrap_or(text)
}

/// A stored value as JSON.
pub(super) fn json_of(value: Bytes) -> String {
    Value::from_msgpack_shared(value).map_or_else(|_| "null".to_owned(), |value| value.to_json())
}

/// A search in the variables that a scope sees, under way.
pub(super) struct Seeing {
    scope_key: Key,
    is_effective: bool,
    value_chars_max: usize,
    /// Scopes to look into, innermost last; `None` before the first look.
    scopes: Option<Vec<Key>>,
    /// The next variable of the last of them.
    next: String,
    /// What all of them have in common.
    common: Variable,
    /// Names that inner scopes have.
    names: BTreeSet<String>,
    compares_values: bool,
    draft: Draft<Variable>,
    is_chosen: bool,
}

impl Seeing {
    pub(super) fn new(visible: Visible) -> Self {
        let compares_values =
            visible.search.fields().any(|field| field == VariableField::Value as i32);
        Self {
            scope_key: visible.scope_key,
            is_effective: visible.is_effective,
            value_chars_max: match visible.value_chars_max {
                0 => usize::MAX,
                max => max as usize,
            },
            scopes: None,
            next: String::new(),
            common: Variable::default(),
            names: BTreeSet::new(),
            compares_values,
            draft: Draft::new(visible.search, false),
            is_chosen: false,
        }
    }

    /// Goes on for a slice; gives the page when it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Page<Variable>> {
        if !self.is_chosen {
            self.is_chosen = self.look_on(lookup);
            if self.is_chosen {
                self.draft.finish();
            }
            return None;
        }
        while !lookup.is_over() {
            let Some(row) = self.draft.next() else { return Some(self.draft.page()) };
            let stored = variables::get(lookup.state, row.scope_key, &row.name);
            // One that has gone since shows what is left of it.
            row.value = json_of(stored.map(|stored| stored.value).unwrap_or_default());
            lookup.spend(1 + row.value.len() / BYTES_PER_ROW);
            if let Some((end, _)) = row.value.char_indices().nth(self.value_chars_max) {
                row.value.truncate(end);
                row.is_truncated = true;
            }
        }
        None
    }

    /// Looks at the next variables; true when there are no more.
    fn look_on(&mut self, lookup: &mut Lookup<'_>) -> bool {
        let state = lookup.state;
        if self.scopes.is_none() {
            self.common = common(lookup, self.scope_key);
            self.scopes = Some(scopes(state, self.scope_key).into_iter().rev().collect());
        }
        while let Some(scope) = self.scopes.as_ref().and_then(|scopes| scopes.last().copied()) {
            let from = (scope, std::mem::take(&mut self.next).into());
            let to = (scope.saturating_add(1), Name::default());
            let mut stopped_at = None;
            state.variables.scan(&from, Some(&to), &mut |(_, name), stored| {
                if lookup.is_over() {
                    stopped_at = Some(name.to_string());
                    return ControlFlow::Break(());
                }
                lookup.spend(1);
                if self.is_effective && !self.names.insert(name.to_string()) {
                    return ControlFlow::Continue(());
                }
                let (key, name) = (stored.key, name.to_string());
                let mut row = Variable { key, name, scope_key: scope, ..self.common.clone() };
                if self.compares_values {
                    let value = json_of(stored.value.clone());
                    lookup.spend(value.len() / BYTES_PER_ROW);
                    beginning(&value, VALUE_SORTED_BYTES_MAX).clone_into(&mut row.value);
                }
                if self.draft.search.matches(&row) {
                    self.draft.offer(&row, || row.clone());
                }
                ControlFlow::Continue(())
            });
            if let Some(name) = stopped_at {
                self.next = name;
                return false;
            }
            self.scopes.as_mut().and_then(Vec::pop);
        }
        true
    }
}

/// Bytes of a value whose text takes as long as a look at a row.
const BYTES_PER_ROW: usize = 1_000;

fn common(lookup: &Lookup<'_>, scope_key: Key) -> Variable {
    let state: &State = lookup.state;
    let Some(scope) = state.element_instances.get(&scope_key) else { return Variable::default() };
    let record = scope.record.into_owned();
    Variable {
        process_instance_key: record.process_instance_key,
        root_process_instance_key: match record.process_instance_key {
            NO_KEY => NO_KEY,
            instance => lookup.root_of(record.root_process_instance_key, instance),
        },
        tenant_id: record.tenant_id,
        ..Variable::default()
    }
}
