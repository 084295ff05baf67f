//! Incremental traversals of the element instances of a process instance.

use std::collections::VecDeque;
use std::ops::ControlFlow;

use skep_protocol::{Key, NO_KEY};

use crate::state::State;

/// A way through everything inside some scopes: outer ones first, each once.
#[derive(Default)]
pub(super) struct Walk {
    /// Given before the walk goes inside.
    first: Vec<Key>,
    /// Scopes to look into, each with its first child that was not given yet.
    open: VecDeque<(Key, Key)>,
}

impl Walk {
    pub(super) fn into(scopes: impl IntoIterator<Item = Key>) -> Self {
        let open = scopes.into_iter().map(|scope| (scope, NO_KEY)).collect();
        Self { first: Vec::new(), open }
    }

    /// The same, beginning with the scopes themselves.
    pub(super) fn through(scopes: impl IntoIterator<Item = Key>) -> Self {
        let first: Vec<Key> = scopes.into_iter().collect();
        Self { first: first.clone(), ..Self::into(first) }
    }

    /// About so many more; none when that were all.
    pub(super) fn next(&mut self, state: &State, count: usize) -> Vec<Key> {
        if !self.first.is_empty() {
            return std::mem::take(&mut self.first);
        }
        let mut found = Vec::new();
        while let Some((scope, first)) = self.open.pop_front() {
            let to = (scope.saturating_add(1), NO_KEY);
            state.element_children.scan(&(scope, first), Some(&to), &mut |(_, child), ()| {
                if found.len() >= count {
                    self.open.push_front((scope, *child));
                    return ControlFlow::Break(());
                }
                found.push(*child);
                ControlFlow::Continue(())
            });
            if found.len() >= count {
                break;
            }
        }
        for element in &found {
            let is_scope = |it: &crate::state::ElementInstance| it.children_active > 0;
            if state.element_instances.read(element, is_scope) == Some(true) {
                self.open.push_back((*element, NO_KEY));
            }
        }
        found
    }
}

/// A search for what holds up a process instance: an incident in it, or in one that it called.
pub(super) struct IncidentSearch {
    /// Element instances to look at before the walk goes on.
    next: Vec<Key>,
    walk: Walk,
}

impl IncidentSearch {
    pub(super) fn of(process_instance_key: Key) -> Self {
        Self { next: vec![process_instance_key], walk: Walk::into([process_instance_key]) }
    }

    /// Looks at about so many element instances; breaks with the incident, or with none when there is none.
    pub(super) fn look_on(&mut self, state: &State, count: usize) -> ControlFlow<Option<Key>> {
        if self.next.is_empty() {
            self.next = self.walk.next(state, count);
        }
        if self.next.is_empty() {
            return ControlFlow::Break(None);
        }
        for element in std::mem::take(&mut self.next) {
            if let Some(incident) = incident_at(state, element) {
                return ControlFlow::Break(Some(incident));
            }
            let called = state.element_instances.read(&element, |it| it.called_instance_key);
            if let Some(called) = called.filter(|called| *called != NO_KEY) {
                self.next.push(called);
                self.walk.open.push_back((called, NO_KEY));
            }
        }
        ControlFlow::Continue(())
    }
}

/// The incident of an element instance itself, or of its job.
pub(super) fn incident_at(state: &State, element_instance_key: Key) -> Option<Key> {
    state.incidents_by_element.get(&element_instance_key).or_else(|| {
        let job = state.element_instances.read(&element_instance_key, |it| it.job_key)?;
        state.incidents_by_job.get(&job)
    })
}
