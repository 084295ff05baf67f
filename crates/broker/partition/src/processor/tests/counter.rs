//! An engine that only counts messages.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use skep_engine::{
    Backing, BackingError, Effect, Outcome, ReplayError, Replayer, RequestId, Response, RowVisitor,
};
use skep_env::Clock;
use skep_protocol::{
    BatchOperationExecutionIntent as Execution, Caller, Command, JobIntent, JobRecord,
    MessageIntent, MessageRecord, NO_KEY, Payload, Record, RecordType, VariableIntent,
    VariableRecord,
};

use crate::processor::tests::group::Look;
use crate::state::{Processed, StateChanges, StateMachine, Store};

/// State: how often each message name was published. Every third publication tells partition 2.
pub(super) struct Counter {
    pub(super) counts: BTreeMap<String, u64>,
    pub(super) position: u64,
    stored_position: u64,
    frozen: Option<u64>,
    /// A copy for those who look from outside.
    shared: Option<Arc<Mutex<Look>>>,
    /// What messages named [`HEAVY`] and [`HELD_UP`] take time from.
    time: Option<Arc<Time>>,
}

/// Name of messages that take long.
pub(super) const HEAVY: &str = "heavy";

/// Name of messages while which others have the processor for as long.
pub(super) const HELD_UP: &str = "held up";

/// Name of a message that starts a batch operation. It counts as the first of its steps.
pub(super) const STEP: &str = "step";

/// Steps of that operation.
pub(super) const STEPS: u64 = 1_000;

/// Scopes that get the variables of a message, if it has any.
pub(super) const SCOPES: usize = 100;

/// How long, in microseconds.
const HEAVY_US: u64 = 200_000;

/// A clock that stands still but for some messages.
#[derive(Debug, Default)]
pub(super) struct Time {
    passed_us: AtomicU64,
    worked_us: AtomicU64,
}

impl Time {
    fn take(&self, name: &str) {
        if name == HEAVY || name == HELD_UP {
            self.passed_us.fetch_add(HEAVY_US, Ordering::Relaxed);
        }
        if name == HEAVY {
            self.worked_us.fetch_add(HEAVY_US, Ordering::Relaxed);
        }
    }
}

impl Clock for Time {
    fn now_ms(&self) -> i64 {
        1_700_000_000_000
    }

    fn monotonic_us(&self) -> u64 {
        self.passed_us.load(Ordering::Relaxed)
    }

    fn thread_us(&self) -> u64 {
        self.worked_us.load(Ordering::Relaxed)
    }
}

impl Counter {
    /// Keeps a copy of the state there.
    pub(super) fn shared(mut self, shared: Arc<Mutex<Look>>) -> Self {
        *shared.lock() = (self.counts.clone(), self.position);
        self.shared = Some(shared);
        self
    }

    /// Takes time from this clock.
    pub(super) fn timed(mut self, time: Arc<Time>) -> Self {
        self.time = Some(time);
        self
    }

    pub(super) fn load(store: &Store) -> Self {
        let mut counts = BTreeMap::new();
        let visit = &mut |key: &[u8], value: &[u8]| {
            let count = u64::from_le_bytes(value.try_into().unwrap());
            counts.insert(String::from_utf8(key.to_vec()).unwrap(), count);
            ControlFlow::Continue(())
        };
        store.scan(1, &[], None, visit).unwrap();
        let meta = Backing::meta(store).unwrap();
        let position = meta.map_or(0, |meta| u64::from_le_bytes(meta.try_into().unwrap()));
        Self { counts, position, stored_position: position, frozen: None, shared: None, time: None }
    }

    fn apply(&mut self, record: &Record) {
        assert_eq!(record.position, self.position + 1, "positions are dense");
        self.position = record.position;
        if let (RecordType::Event, Payload::Message(_, value)) =
            (record.record_type, &record.payload)
        {
            *self.counts.entry(value.name.clone()).or_default() += 1;
        }
        if let Some(shared) = &self.shared {
            *shared.lock() = (self.counts.clone(), self.position);
        }
    }
}

struct Changes {
    counts: BTreeMap<String, u64>,
    position: u64,
    meta: Vec<u8>,
}

impl StateChanges for Changes {
    fn position(&self) -> Processed {
        Processed::new(self.position)
    }

    fn meta(&self) -> &[u8] {
        &self.meta
    }

    fn visit(&self, visit: &mut dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>)) {
        for (name, count) in &self.counts {
            visit(1, name.clone().into_bytes(), Some(count.to_le_bytes().to_vec()));
        }
    }
}

impl StateMachine for Counter {
    fn process(
        &mut self,
        command: Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
    ) {
        let value = match command.payload {
            Payload::Message(_, value) => value,
            Payload::BatchOperationExecution(..) => {
                MessageRecord { name: STEP.to_owned(), ..MessageRecord::default() }
            }
            _ => return,
        };
        if let Some(time) = &self.time {
            time.take(&value.name);
        }
        let record = |position, record_type, intent| Record {
            position,
            source_position: if record_type == RecordType::Event { position - 1 } else { 0 },
            key: NO_KEY,
            timestamp_ms: now_ms,
            record_type,
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload: Payload::Message(intent, value.clone()),
        };
        let mut records = vec![
            record(self.position + 1, RecordType::Command, MessageIntent::Publish),
            record(self.position + 2, RecordType::Event, MessageIntent::Published),
        ];
        if !value.variables.is_empty() {
            let variable = VariableRecord { value: value.variables.clone(), ..Default::default() };
            let payload = Payload::Variable(VariableIntent::Created, variable);
            let event = Record { payload, ..records[1].clone() };
            let positions = (self.position + 3..).take(SCOPES);
            records.extend(positions.map(|position| Record { position, ..event.clone() }));
        }
        for record in records {
            self.apply(&record);
            outcome.records.push(record);
        }
        if let Some(request) = request {
            let payload = Box::new(Payload::Message(MessageIntent::Published, value.clone()));
            let response = Response::Accepted { key: NO_KEY, position: self.position, payload };
            outcome.effects.push(Effect::Respond { request, response });
        }
        if self.counts[&value.name].is_multiple_of(3) {
            let command =
                Command::new(NO_KEY, Payload::Job(JobIntent::Yield, JobRecord::default()));
            outcome.effects.push(Effect::Send { partition: 2, command: Box::new(command) });
        }
    }

    fn visit_rows(&self, visit: &mut RowVisitor<'_>) {
        for (name, count) in &self.counts {
            visit(0, name.as_bytes(), &count.to_le_bytes());
        }
    }

    fn subject_of(&self, command: &Command) -> Option<String> {
        match &command.payload {
            Payload::Message(_, value) => Some(value.name.clone()),
            _ => None,
        }
    }

    fn replay(
        &mut self,
        visit: impl FnOnce(&mut Replayer<'_>) -> Result<(), ReplayError>,
    ) -> Result<(), ReplayError> {
        visit(&mut |record: &Record| {
            self.apply(record);
            Ok(())
        })
    }

    fn due(&mut self, _: i64, _: &mut Vec<Effect>) -> Vec<Command> {
        let step = Payload::BatchOperationExecution(Execution::Execute, Default::default());
        Vec::from_iter(self.next_due_ms().map(|_| Command::new(NO_KEY, step)))
    }

    fn next_due_ms(&mut self) -> Option<i64> {
        self.counts.get(STEP).filter(|count| **count < STEPS).map(|_| 0)
    }

    fn last_position(&self) -> Processed {
        Processed::new(self.position)
    }

    fn stored_position(&self) -> u64 {
        self.stored_position
    }

    fn dirty_bytes(&self) -> usize {
        0
    }

    fn begin_checkpoint(&mut self) -> Option<Arc<dyn StateChanges>> {
        self.frozen = Some(self.position);
        Some(Arc::new(Changes {
            counts: self.counts.clone(),
            position: self.position,
            meta: self.position.to_le_bytes().to_vec(),
        }))
    }

    fn abandon_checkpoint(&mut self) {
        self.frozen = None;
    }

    fn end_checkpoint(&mut self) -> Result<(), BackingError> {
        self.stored_position = self.frozen.take().unwrap();
        Ok(())
    }
}
