//! Counts that the runaway limits need. Each is computed from the tables on first use and then kept up to date by
//! the appliers; none is stored.

use std::collections::BTreeMap;

use skep_protocol::{ElementType, Key, NO_KEY, ProcessInstanceRecord};

use super::{ElementInstance, Rows, State};
use crate::limits::{COUNTS_CACHED_MAX, TOKENS_COUNTED_FROM};

/// A quantity that can be counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Count {
    /// Element instances and tokens on flows of a root process instance and all that it calls.
    Tokens(Key),
    /// Active instances of a process definition.
    Instances(Key),
    /// Commands that another partition has not acknowledged.
    Distributions,
}

/// The cache. Large counts stay until they reach zero: each stands for many rows.
#[derive(Default)]
pub(super) struct Counts {
    values: BTreeMap<Count, usize>,
    /// Entries that survived the last eviction.
    kept: usize,
}

impl ElementInstance {
    /// Tokens on the flows inside. Iterations of a multi-instance activity that have not begun are none.
    pub(crate) fn flow_tokens(&self) -> u32 {
        if self.record.element_type == ElementType::MultiInstanceBody as i32 {
            0
        } else {
            self.flows_active
        }
    }
}

impl State {
    pub(crate) fn count(&self, count: Count) -> usize {
        let mut counts = self.caches.counts.borrow_mut();
        if let Some(value) = counts.values.get(&count) {
            return *value;
        }
        if counts.values.len() >= counts.kept + COUNTS_CACHED_MAX {
            counts.values.retain(|_, value| *value >= TOKENS_COUNTED_FROM as usize);
            counts.kept = counts.values.len();
        }
        let value = match count {
            Count::Tokens(root) => self.count_tokens(root),
            Count::Instances(key) => self.process_instances_by_definition.under(key).count(),
            Count::Distributions => self.distributions.whole().count(),
        };
        counts.values.insert(count, value);
        value
    }

    fn count_tokens(&self, root: Key) -> usize {
        let (mut tokens, mut open) = (0, vec![root]);
        while let Some(key) = open.pop() {
            self.element_instances.read(&key, |instance| {
                tokens += 1 + instance.flow_tokens() as usize;
                if instance.called_instance_key != NO_KEY {
                    open.push(instance.called_instance_key);
                }
                if instance.children_active > 0 {
                    open.extend(self.children_of(key));
                }
            });
        }
        tokens
    }

    pub(crate) fn adjust_count(&mut self, count: Count, added: u32, removed: u32) {
        let values = &mut self.caches.counts.get_mut().values;
        if let Some(value) = values.get_mut(&count) {
            *value = (*value + added as usize).saturating_sub(removed as usize);
            if *value == 0 {
                values.remove(&count);
            }
        }
    }

    /// Adjusts the token count of the call tree that a record belongs to.
    pub(crate) fn adjust_tokens(
        &mut self,
        record: &ProcessInstanceRecord,
        added: u32,
        removed: u32,
    ) {
        if !self.caches.counts.get_mut().values.is_empty() {
            self.adjust_count(Count::Tokens(self.root_of(record)), added, removed);
        }
    }

    /// The root process instance of a record, also when its own instance has just ended.
    pub(crate) fn root_of(&self, record: &ProcessInstanceRecord) -> Key {
        match (record.root_process_instance_key, record.parent_process_instance_key) {
            (NO_KEY, NO_KEY) => self.root_process_instance_key(record.process_instance_key),
            (NO_KEY, parent) => self.root_process_instance_key(parent),
            (root, _) => root,
        }
    }
}
