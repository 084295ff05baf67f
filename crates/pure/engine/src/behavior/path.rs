//! The path from the root process instance to an element instance, for the records that carry it.

use skep_protocol::{CallRecord, Key, NO_KEY, PathRecord, ProcessInstanceRecord};

use crate::context::Context;
use crate::limits::PATH_CALLS_MAX;
use crate::state::State;

impl Context<'_> {
    /// The ancestor path of a new element instance, if its record must carry one.
    pub(crate) fn path_of_new(
        &mut self,
        record: &ProcessInstanceRecord,
    ) -> Option<Box<PathRecord>> {
        let scope_key = record.flow_scope_key;
        let stands_in_process = [NO_KEY, record.process_instance_key].contains(&scope_key);
        let is_called = record.root_process_instance_key != NO_KEY;
        if stands_in_process && !is_called {
            return None;
        }
        let depth = self
            .state
            .element_instances
            .read(&record.process_instance_key, |it| it.record.call_depth);
        if depth.unwrap_or(record.call_depth) as usize > PATH_CALLS_MAX {
            return None;
        }
        let caller = self.state.caller_of(record);
        let calls = self.calls_down_to(caller, PATH_CALLS_MAX)?;
        let scope_keys =
            if stands_in_process { Vec::new() } else { scopes_inside(&self.state, scope_key) };
        Some(Box::new(PathRecord { calls, scope_keys }))
    }

    /// The ancestor path of an element instance, at any call depth.
    pub(super) fn path_to(&mut self, key: Key) -> Option<Box<PathRecord>> {
        let record = self.state.element_instances.get(&key)?.record;
        let caller = self.state.caller_of(&record);
        let calls = self.calls_down_to(caller, usize::MAX)?;
        let mut scope_keys = scopes_inside(&self.state, key);
        scope_keys.pop();
        Some(Box::new(PathRecord { calls, scope_keys }))
    }

    /// The calls that lead to a call activity and its own; none when there are too many.
    fn calls_down_to(&mut self, call_activity: Key, calls_max: usize) -> Option<Vec<CallRecord>> {
        let mut calls = Vec::new();
        let mut at = call_activity;
        while at != NO_KEY {
            if calls.len() == calls_max {
                return None;
            }
            let record = self.state.element_instances.get(&at)?.record;
            let definition = self.definition(record.process_definition_key)?;
            calls.push(CallRecord {
                process_definition_key: record.process_definition_key,
                element_instance_keys: down_to(&self.state, at),
                call_activity: definition.call_number(&record.element_id),
            });
            at = self.state.caller_of(&record);
        }
        calls.reverse();
        Some(calls)
    }
}

/// The element instances from below the process instance down to this one; none for the process instance itself.
fn scopes_inside(state: &State, key: Key) -> Vec<Key> {
    let mut keys = down_to(state, key);
    keys.remove(0);
    keys
}

/// The same, beginning with the process instance.
fn down_to(state: &State, key: Key) -> Vec<Key> {
    let mut keys = state.around(key);
    keys.reverse();
    keys.push(key);
    keys
}
