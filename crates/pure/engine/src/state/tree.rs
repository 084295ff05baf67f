//! Element instances and what is inside them.

use std::ops::ControlFlow;

use skep_protocol::{Key, NO_KEY};

use super::State;

impl State {
    /// Element instances directly inside another one.
    pub(crate) fn children_of(&self, scope_key: Key) -> Vec<Key> {
        self.first_children(scope_key, usize::MAX)
    }

    /// The same; of more than `most` only one more.
    fn first_children(&self, scope_key: Key, most: usize) -> Vec<Key> {
        let mut children = Vec::new();
        let (from, to) = ((scope_key, NO_KEY), (scope_key + 1, NO_KEY));
        self.element_children.scan(&from, Some(&to), &mut |(_, child), ()| {
            children.push(*child);
            if children.len() > most { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        children
    }

    /// Gateway, flow and number of all tokens that wait at joins of a scope.
    pub(crate) fn each_waiting(&self, scope_key: Key, mut see: impl FnMut(&str, &str, u32)) {
        let from = (scope_key, String::new(), String::new());
        let to = (scope_key + 1, String::new(), String::new());
        self.flows_taken.scan(&from, Some(&to), &mut |(_, gateway, flow), count| {
            see(gateway, flow, *count);
            ControlFlow::Continue(())
        });
    }

    /// An element instance and all inside it, through call activities; at most `most`.
    pub(crate) fn call_tree(&self, key: Key, most: usize) -> Vec<Key> {
        let (mut found, mut open) = (Vec::new(), vec![key]);
        while found.len() < most
            && let Some(key) = open.pop()
        {
            found.push(key);
            open.extend(self.first_children(key, most));
            let called = self.element_instances.read(&key, |instance| instance.called_instance_key);
            open.extend(called.filter(|called| *called != NO_KEY));
        }
        found
    }

    /// An element instance and all inside it; of more than `most` only one more.
    pub(crate) fn elements_inside(&self, key: Key, most: usize) -> Vec<Key> {
        let (mut found, mut open) = (Vec::new(), vec![key]);
        while found.len() <= most
            && let Some(key) = open.pop()
        {
            found.push(key);
            open.extend(self.first_children(key, most));
        }
        found
    }
}
