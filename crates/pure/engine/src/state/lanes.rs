//! Index of the queued slices: one FIFO lane per root process. Derived from the table `batches`, never stored.

use std::cell::RefMut;
use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{Key, NO_KEY, ProcessInstanceBatchRecord};

use super::step::Scheduling;
use super::{Rows, State, Table, TenantName};
use crate::limits::{DUE_COMMANDS_MAX, DUE_SLICES_MAX, SIGNAL_CHAIN_HOPS};

/// Built on first use, then kept up to date by the appliers.
#[derive(Default)]
pub(super) struct Lanes {
    batches: BTreeMap<Key, Batch>,
    /// Batches that can run, by lane. No lane is empty.
    due: BTreeMap<TenantName, BTreeSet<Key>>,
    /// (root process instance, batch): blocked by the incident of the root.
    parked: BTreeSet<(Key, Key)>,
    /// Steps that chained signals caused, by lane; parked ones count.
    chained: BTreeMap<TenantName, usize>,
}

struct Batch {
    lane: TenantName,
    parked_by: Key,
    chained: usize,
}

impl Lanes {
    fn insert(
        &mut self,
        key: Key,
        record: &ProcessInstanceBatchRecord,
        incidents: &Table<Key, Key>,
    ) {
        let Scheduling { lane, parked_by, .. } = Scheduling::of(&record.steps);
        let lane = TenantName::new(&record.tenant_id, &lane);
        let chained = record
            .steps
            .chunks(1)
            .filter(|step| Scheduling::of(step).hops >= SIGNAL_CHAIN_HOPS)
            .count();
        if chained > 0 {
            *self.chained.entry(lane.clone()).or_default() += chained;
        }
        if parked_by != NO_KEY && incidents.contains(&parked_by) {
            self.parked.insert((parked_by, key));
        } else {
            self.due.entry(lane.clone()).or_default().insert(key);
        }
        self.batches.insert(key, Batch { lane, parked_by, chained });
    }

    fn remove(&mut self, key: Key) {
        let Some(Batch { lane, parked_by, chained }) = self.batches.remove(&key) else { return };
        self.parked.remove(&(parked_by, key));
        if let Some(keys) = self.due.get_mut(&lane) {
            keys.remove(&key);
            if keys.is_empty() {
                self.due.remove(&lane);
            }
        }
        if let Some(count) = self.chained.get_mut(&lane) {
            *count -= chained;
            if *count == 0 {
                self.chained.remove(&lane);
            }
        }
    }
}

impl State {
    fn lanes(&self) -> RefMut<'_, Lanes> {
        RefMut::map(self.caches.lanes.borrow_mut(), |lanes| {
            lanes.get_or_insert_with(|| {
                let mut lanes = Lanes::default();
                self.batches
                    .whole()
                    .for_each(|key, record| lanes.insert(*key, record, &self.incidents_by_element));
                lanes
            })
        })
    }

    pub(crate) fn insert_batch(&mut self, key: Key, record: ProcessInstanceBatchRecord) {
        if let Some(lanes) = self.caches.lanes.get_mut() {
            lanes.insert(key, &record, &self.incidents_by_element);
        }
        self.batches.insert_new(key, record);
    }

    pub(crate) fn remove_batch(&mut self, key: Key) {
        if let Some(lanes) = self.caches.lanes.get_mut() {
            lanes.remove(key);
        }
        self.batches.remove(&key);
    }

    /// The incident of an element instance is gone: the batches that it blocked are due.
    pub(crate) fn unpark_batches(&mut self, root: Key) {
        let Some(lanes) = self.caches.lanes.get_mut() else { return };
        for (_, key) in lanes.parked.extract_if((root, NO_KEY)..(root + 1, NO_KEY), |_| true) {
            if let Some(batch) = lanes.batches.get(&key) {
                lanes.due.entry(batch.lane.clone()).or_default().insert(key);
            }
        }
    }

    pub(crate) fn has_due_batches(&self) -> bool {
        !self.lanes().due.is_empty()
    }

    /// The oldest batches of each lane.
    pub(crate) fn due_batches(&self) -> Vec<Key> {
        let lanes = self.lanes();
        let share = (DUE_COMMANDS_MAX / lanes.due.len().max(1)).clamp(1, DUE_SLICES_MAX);
        let mut keys: Vec<Key> =
            lanes.due.values().flat_map(|lane| lane.iter().take(share)).copied().collect();
        keys.sort_unstable();
        keys.truncate(DUE_COMMANDS_MAX);
        keys
    }

    /// Queued steps of a lane that chained signals caused.
    pub(crate) fn chained_steps(&self, lane: &TenantName) -> usize {
        self.lanes().chained.get(lane).copied().unwrap_or_default()
    }

    /// The lane of an element instance: the id of its root process, so that work in one call tree keeps its order.
    pub(crate) fn lane_of(&self, key: Key) -> Option<TenantName> {
        let of = |key| {
            self.element_instances.read(&key, |it| {
                let id = TenantName::new(&it.record.tenant_id, &it.record.bpmn_process_id);
                (id, it.record.root_process_instance_key)
            })
        };
        match of(key)? {
            (id, NO_KEY) => Some(id),
            (_, root) => Some(of(root)?.0),
        }
    }

    pub(crate) fn lane_of_batch(&self, key: Key) -> Option<TenantName> {
        self.lanes().batches.get(&key).map(|batch| batch.lane.clone())
    }

    pub(crate) fn lane_of_timer(&self, element_instance_key: Key, key: Key) -> Option<TenantName> {
        if element_instance_key != NO_KEY {
            return self.lane_of(element_instance_key);
        }
        let definition = self.timers.read(&(NO_KEY, key), |timer| timer.process_definition_key)?;
        self.processes.read(&definition, |it| TenantName::new(&it.tenant_id, &it.bpmn_process_id))
    }
}
