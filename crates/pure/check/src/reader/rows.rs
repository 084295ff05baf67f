//! Decodes the rows of an engine's dump, as far as the checks need them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::Key;

/// The state of an engine: table, key and value of each row.
pub type Dump = Vec<(u8, Vec<u8>, Vec<u8>)>;

/// Table numbers of the format of checkpoints.
pub(crate) mod table {
    pub(crate) const META: u8 = 0;
    pub(crate) const ELEMENT_INSTANCES: u8 = 1;
    pub(crate) const ELEMENT_CHILDREN: u8 = 2;
    pub(crate) const VARIABLES: u8 = 3;
    pub(crate) const JOBS: u8 = 4;
    pub(crate) const JOBS_ACTIVATABLE: u8 = 5;
    pub(crate) const JOB_DEADLINES: u8 = 6;
    pub(crate) const JOB_BACK_OFFS: u8 = 7;
    pub(crate) const JOBS_HELD: u8 = 118;
    pub(crate) const TIMERS: u8 = 8;
    pub(crate) const TIMER_DUE_DATES: u8 = 9;
    pub(crate) const PROCESSES: u8 = 10;
    pub(crate) const PROCESS_VERSIONS: u8 = 11;
    pub(crate) const PROCESS_VERSIONS_HIGHEST: u8 = 12;
    pub(crate) const MESSAGE_START_SUBSCRIPTIONS: u8 = 13;
    pub(crate) const PROCESS_MESSAGE_SUBSCRIPTIONS: u8 = 25;
    pub(crate) const INCIDENTS: u8 = 28;
    pub(crate) const INCIDENTS_BY_ELEMENT: u8 = 29;
    pub(crate) const INCIDENTS_BY_JOB: u8 = 30;
    pub(crate) const EVENT_TRIGGERS: u8 = 31;
    pub(crate) const FLOWS_TAKEN: u8 = 32;
    pub(crate) const DISTRIBUTIONS_RECEIVED: u8 = 35;
    pub(crate) const BATCHES: u8 = 36;
    pub(crate) const CREATIONS: u8 = 37;
    pub(crate) const CREATION_EXPIRIES: u8 = 38;
    pub(crate) const DECISIONS: u8 = 41;
    /// Forms and other files with their versions.
    pub(crate) const FILES: std::ops::RangeInclusive<u8> = 60..=65;
    /// The same without the highest versions, which only grow.
    pub(crate) const FILES_BY: [u8; 4] = [60, 61, 63, 64];
    pub(crate) const USER_TASKS: u8 = 59;
    /// Batch operations and their per-instance results.
    pub(crate) const BATCH_OPERATIONS: [u8; 2] = [70, 71];
    pub(crate) const CONDITIONS: u8 = 67;
    pub(crate) const DISTRIBUTIONS_LAST: u8 = 50;
    pub(crate) const MESSAGE_SUBSCRIPTIONS_CLOSED: u8 = 51;
    /// Decisions by version, tag, deployment and graph, graphs and their versions.
    pub(crate) const DECISIONS_BY: [u8; 6] = [42, 44, 45, 46, 47, 48];
    /// Versions, tags, deployments and graphs of decisions: from this one to the next.
    pub(crate) const DECISION_INDEXES: std::ops::RangeInclusive<u8> = 42..=49;
}

skep_protocol::messages! {
    /// The counters of an element instance's row.
    pub(crate) struct Counters {
        pub(crate) children_active: u32 = 3,
        pub(crate) flows_active: u32 = 4,
        pub(crate) job_key: Key = 5,
        pub(crate) called_instance_key: Key = 6,
    }

    /// The state of a subscription's row on the instance's side.
    pub(crate) struct SubscriptionState {
        pub(crate) state: i32 = 2,
    }
}

/// Closing was requested but not confirmed, so it may outlive its element.
pub(crate) const CLOSING: i32 = 2;

type Table<'a> = BTreeMap<Cow<'a, [u8]>, Cow<'a, [u8]>>;

/// The rows of a state by table: those of a dump, or kept from step to step.
#[derive(Default)]
pub struct Rows<'a> {
    tables: BTreeMap<u8, Table<'a>>,
}

impl Rows<'static> {
    /// Sets or removes a row.
    pub fn set(&mut self, table: u8, key: Vec<u8>, value: Option<Vec<u8>>) {
        let rows = self.tables.entry(table).or_default();
        match value {
            Some(value) => rows.insert(key.into(), value.into()),
            None => rows.remove(key.as_slice()),
        };
    }
}

impl<'a> Rows<'a> {
    /// The rows of a dump.
    pub fn new(dump: &'a Dump) -> Self {
        let mut tables: BTreeMap<u8, Table<'a>> = BTreeMap::new();
        for (table, key, value) in dump {
            tables.entry(*table).or_default().insert(key.into(), value.into());
        }
        Self { tables }
    }

    /// The value of a row, if it is there.
    pub fn get(&self, table: u8, key: &[u8]) -> Option<&[u8]> {
        self.tables.get(&table)?.get(key).map(AsRef::as_ref)
    }

    /// Whether these are exactly the rows of a dump.
    pub fn are(&self, dump: &Dump) -> bool {
        let rows = self.tables.iter().flat_map(|(table, rows)| {
            rows.iter().map(move |(key, value)| (*table, key.as_ref(), value.as_ref()))
        });
        rows.eq(dump.iter().map(|(table, key, value)| (*table, key.as_slice(), value.as_slice())))
    }

    /// Keys and values, ascending.
    pub(crate) fn of(&self, table: u8) -> impl Iterator<Item = (&[u8], &[u8])> + Clone {
        let rows = self.tables.get(&table).into_iter().flatten();
        rows.map(|(key, value)| (key.as_ref(), value.as_ref()))
    }

    /// Tables that have rows.
    pub(crate) fn tables(&self) -> impl Iterator<Item = u8> {
        self.tables.iter().filter(|(_, rows)| !rows.is_empty()).map(|(table, _)| *table)
    }

    /// The keys of a table whose keys begin with a number, ascending.
    pub(crate) fn keys(&self, table: u8) -> impl Iterator<Item = Key> + Clone {
        self.of(table).map(|(key, _)| number(key, 0))
    }

    /// Pairs of numbers that are the keys of a table, ascending.
    pub(crate) fn pairs(&self, table: u8) -> impl Iterator<Item = (Key, Key)> + Clone {
        self.of(table).map(|(key, _)| (number(key, 0), number(key, 8)))
    }

    /// The last number of the keys of a table.
    pub(crate) fn last_keys(&self, table: u8) -> BTreeSet<Key> {
        self.of(table).map(|(key, _)| number(key, key.len() - 8)).collect()
    }
}

/// The number at an offset of a key.
pub(crate) fn number(key: &[u8], at: usize) -> Key {
    Key::from_be_bytes(key[at..at + 8].try_into().expect("eight bytes"))
}

/// The text that follows a number in a key.
pub(crate) fn text_behind_number(key: &[u8]) -> &str {
    std::str::from_utf8(&key[8..key.len() - 2]).expect("names are UTF-8 without a 0")
}
