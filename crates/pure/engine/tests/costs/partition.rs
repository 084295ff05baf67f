//! One engine over a store that counts the rows which are read from it.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use skep_engine::{Backing, BackingError, Engine, Outcome, RequestId, Settings};
use skep_protocol::*;

use crate::harness::store::Store;
use crate::harness::{model, text};

#[derive(Default)]
struct CountingStore {
    store: Store,
    rows_read: AtomicUsize,
}

impl Backing for CountingStore {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, BackingError> {
        self.rows_read.fetch_add(1, Ordering::Relaxed);
        self.store.get(table, key)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), BackingError> {
        self.store.scan(table, from, to, &mut |key, value| {
            self.rows_read.fetch_add(1, Ordering::Relaxed);
            visit(key, value)
        })
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, BackingError> {
        self.store.last_key(table)
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, BackingError> {
        self.store.meta()
    }
}

const SETTINGS: Settings = Settings { partition_id: 1, partitions: 1 };

pub(super) struct Partition {
    engine: Engine,
    store: Arc<CountingStore>,
    pub(super) now_ms: i64,
    pub(super) log: Vec<Record>,
}

impl Partition {
    /// With the process `p`, in the notation of the golden scripts.
    pub(super) fn of(lines: &[&str]) -> Self {
        let store = Arc::new(CountingStore::default());
        let engine = Engine::new(SETTINGS, store.clone()).unwrap();
        let mut partition = Self { engine, store, now_ms: 1_000, log: Vec::new() };
        partition.deploy("p", "", lines);
        partition
    }

    pub(super) fn deploy(&mut self, id: &str, attributes: &str, lines: &[&str]) {
        let content = model::bpmn(id, &text::words(attributes), lines).into();
        let resources = vec![ResourceRecord { name: format!("{id}.bpmn"), content }];
        let value = DeploymentRecord { resources, ..Default::default() };
        self.send(Command::new(NO_KEY, Payload::Deployment(DeploymentIntent::Create, value)));
    }

    /// Processes a command and all work that is due. Returns the reason of its rejection.
    pub(super) fn try_send(&mut self, command: Command) -> Option<String> {
        let (first, mut due, mut request) = (self.log.len(), vec![command], Some(RequestId(1)));
        while !due.is_empty() {
            for command in due {
                self.process(command, request.take());
            }
            due = self.engine.due(self.now_ms, &mut Vec::new());
        }
        self.log[first..].iter().find_map(|it| Some(it.rejection.as_ref()?.reason.clone()))
    }

    /// Processes one command, and leaves its queued steps for later.
    pub(super) fn process(&mut self, command: Command, request: Option<RequestId>) {
        let mut outcome = Outcome::default();
        self.engine.process(command, request, self.now_ms, &mut outcome);
        self.log.extend(outcome.records);
    }

    pub(super) fn send(&mut self, command: Command) {
        assert_eq!(self.try_send(command), None);
    }

    /// Moves the whole state to the store, and empties all caches.
    pub(super) fn restart(&mut self) {
        self.store.store.write(&self.engine.begin_checkpoint().unwrap());
        self.engine = Engine::new(SETTINGS, self.store.clone()).unwrap();
    }

    pub(super) fn rows_read(&self) -> usize {
        self.store.rows_read.load(Ordering::Relaxed)
    }

    /// The process instances in which an element was activated, in that order.
    pub(super) fn activations(&self, element_id: &str) -> Vec<Key> {
        let instance = |record: &Record| match &record.payload {
            Payload::ProcessInstance(ProcessInstanceIntent::ElementActivated, it)
                if it.element_id == element_id =>
            {
                Some(it.process_instance_key)
            }
            _ => None,
        };
        self.log.iter().filter_map(instance).collect()
    }
}
