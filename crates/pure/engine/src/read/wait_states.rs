//! Searches of the wait states of element instances: one row per wait state.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::model::EventDefinition;
use skep_protocol::access::Rights;
use skep_protocol::{ElementType, Key, ProcessInstanceRecord};
use skep_search::{Cell, Row};

use super::access::may_read;
use super::joins::joins_of;
use super::lookup::Lookup;
use super::table::{Entity, IndexHint};
use super::waits::{Wait, WaitKind, waits_of};
use super::walk::Walk;
use crate::model::types;
use crate::state::{ElementInstance, Rows, State};

skep_protocol::messages! {
    /// Fields of a wait.
    pub enum WaitStateField: i32 {
        ElementInstanceKey = 0,
        Number = 1,
        ProcessInstanceKey = 2,
        RootProcessInstanceKey = 3,
        ElementId = 4,
        ElementType = 5,
        Kind = 6,
    }

    /// One thing that an element instance waits for.
    pub struct WaitState {
        /// The element instance.
        pub element_instance_key: Key = 1,
        /// Which of its waits it is.
        pub number: u32 = 2,
        /// Its record.
        pub record: ProcessInstanceRecord = 3,
        /// The instance that a client started and that led to this one.
        pub root_process_instance_key: Key = 4,
        /// The element that goes on, which may be an event at another one.
        pub element_id: String = 5,
        /// The element type.
        pub element_type: i32 = 6 [enum = ElementType],
        /// The wait state.
        pub wait: Wait = 7,
        /// Of a condition: new variables matter.
        pub on_create: bool = 8,
        /// Of a condition: changed variables matter.
        pub on_update: bool = 9,
    }
}

impl Row for WaitState {
    fn cell(&self, field: i32) -> Cell<'_> {
        match WaitStateField::try_from(field).unwrap_or(WaitStateField::ElementInstanceKey) {
            WaitStateField::ElementInstanceKey => Cell::key(self.element_instance_key),
            WaitStateField::Number => Cell::Number(self.number.into()),
            WaitStateField::ProcessInstanceKey => Cell::key(self.record.process_instance_key),
            WaitStateField::RootProcessInstanceKey => Cell::key(self.root_process_instance_key),
            WaitStateField::ElementId => Cell::Text(&self.element_id),
            WaitStateField::ElementType => Cell::Text(self.element_type().name()),
            WaitStateField::Kind => Cell::Text(self.wait.kind().name()),
        }
    }
}

impl Entity for WaitState {
    type Stored = ElementInstance;

    const OF_ELEMENT: Option<fn(Key, &ElementInstance) -> Key> = Some(|key, _| key);
    const IS_PART: bool = true;

    fn is_readable(stored: &ElementInstance, rights: &Rights) -> bool {
        may_read(rights, &stored.record)
    }

    fn table(state: &State) -> &impl Rows<Key, ElementInstance> {
        &state.element_instances
    }

    fn index_hint(field: i32) -> IndexHint {
        match WaitStateField::try_from(field) {
            Ok(WaitStateField::ElementInstanceKey) => IndexHint::Key,
            Ok(WaitStateField::ProcessInstanceKey) => IndexHint::Instance,
            _ => IndexHint::Added,
        }
    }

    fn stored_cell(key: Key, stored: &ElementInstance, field: i32) -> Cell<'_> {
        match WaitStateField::try_from(field) {
            Ok(WaitStateField::ElementInstanceKey) => Cell::key(key),
            Ok(WaitStateField::ProcessInstanceKey) => Cell::key(stored.record.process_instance_key),
            _ => Cell::Missing,
        }
    }

    fn new(key: Key, stored: &ElementInstance) -> Self {
        Self { element_instance_key: key, record: (*stored.record).clone(), ..Self::default() }
    }

    fn complete(&mut self, lookup: &mut Lookup<'_>) {
        let record = &self.record;
        self.root_process_instance_key =
            lookup.root_of(record.root_process_instance_key, record.process_instance_key);
    }

    fn parts(self, lookup: &mut Lookup<'_>) -> Vec<Self> {
        let waits = waits_of(lookup.state, self.element_instance_key).into_iter();
        // Waiting for a called process is not a wait state of the call activity itself.
        let waits = waits.filter(|wait| wait.kind() != WaitKind::Process);
        let joins = joins_of(lookup, self.element_instance_key, self.record.process_definition_key);
        let of_wait = |(number, wait): (u32, Wait)| {
            let mut part = Self { number, wait, ..self.clone() };
            part.describe(lookup);
            part
        };
        (0..).zip(waits.chain(joins)).map(of_wait).collect()
    }
}

impl WaitState {
    /// Adds what the model says.
    fn describe(&mut self, lookup: &mut Lookup<'_>) {
        self.element_id.clone_from(match self.wait.element_id.as_str() {
            "" => &self.record.element_id,
            _ => &self.wait.element_id,
        });
        self.element_type = self.record.element_type;
        let definition = lookup.definition(self.record.process_definition_key);
        let Some(definition) = definition.filter(|_| !self.wait.element_id.is_empty()) else {
            return;
        };
        let Some((_, element)) = definition.process.find(&self.element_id) else { return };
        self.element_type = types::of(element).0 as i32;
        if let Some(EventDefinition::Conditional(event)) = element.kind.event() {
            (self.on_create, self.on_update) = (event.on_create, event.on_update);
        }
    }
}

skep_protocol::messages! {
    /// How many instances of an element wait.
    pub struct WaitCount {
        /// The element.
        pub element_id: String = 1,
        /// Its instances.
        pub instances: u64 = 2,
    }

    /// The wait counts of a process instance, by element.
    pub struct WaitCounts {
        /// By their ids.
        pub elements: Vec<WaitCount> = 1,
    }
}

/// The counting of those, under way.
pub(super) struct Counting {
    process_instance_key: Key,
    walk: Walk,
    counts: BTreeMap<String, u64>,
}

impl Counting {
    pub(super) fn new(process_instance_key: Key) -> Self {
        Self {
            process_instance_key,
            walk: Walk::through([process_instance_key]),
            counts: BTreeMap::new(),
        }
    }

    /// Goes on for a slice; gives the counts when they are complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<WaitCounts> {
        if !lookup.permits_scope(self.process_instance_key) {
            return Some(WaitCounts::default());
        }
        let elements = self.walk.next(lookup.state, lookup.left());
        if elements.is_empty() {
            let counts = std::mem::take(&mut self.counts).into_iter();
            let elements =
                counts.map(|(element_id, instances)| WaitCount { element_id, instances });
            return Some(WaitCounts { elements: elements.collect() });
        }
        for key in elements {
            let Some(stored) = lookup.state.element_instances.get(&key) else { continue };
            let waits = WaitState::new(key, &stored).parts(lookup).into_iter();
            let waiting: BTreeSet<String> = waits.map(|wait| wait.element_id).collect();
            for element_id in waiting {
                *self.counts.entry(element_id).or_default() += 1;
            }
        }
        None
    }
}
