//! Writes a history as long as one likes into the folder of a view, the way a log is read, and says what an instance costs.
//!
//! `cargo run --release -p skep-view --example history -- FOLDER INSTANCES`
//!
//! The instances are those of `skep bench`, one task and 14 variables, but half of the variables differ from instance to
//! instance, as ids do. Their keys are of partition 0, which makes none: a server that goes on with the folder has larger ones.
//! They are spread over four weeks and take between 10 ms and an hour, so that every rollup of the analytics is filled.
#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a tool for those who measure")]

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use async_trait::async_trait;
use bytes::Bytes;
use skep_feed::{Entry, Feed, News, Place, Reader};
use skep_protocol::codec::encode_entry;
use skep_protocol::*;
use skep_view::{View, database_name};

/// Instances that are made at a time.
const MADE: u64 = 500;

/// Keys of an instance: its own, its variables, elements, flows and job.
const KEYS: u64 = 24;

/// The definition of all instances.
const DEFINITION: Key = 1;

/// The time over which the instances start: within the default retention.
const SPAN_MS: u64 = 28 * 24 * 60 * 60 * 1000;

/// The longest duration of an instance.
const DURATION_MAX_MS: i64 = 60 * 60 * 1000;

fn main() {
    let mut arguments = std::env::args().skip(1);
    let (Some(folder), Some(count)) = (arguments.next(), arguments.next()) else {
        eprintln!("usage: history FOLDER INSTANCES");
        std::process::exit(2);
    };
    let (folder, count) = (PathBuf::from(folder), count.parse().expect("a number"));
    let view = View::new(skep_view::DatabaseLocation::Folder(folder.clone()));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let making = std::sync::Arc::new(parking_lot::Mutex::new(Duration::ZERO));
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
    let now = i64::try_from(now).unwrap();
    let first_ms = now - DURATION_MAX_MS - SPAN_MS.cast_signed();
    let log = Made { next: 0, count, first_ms, end: Place::default(), making: making.clone() };
    let (wall, cpu) = (Instant::now(), cpu());
    runtime.block_on(view.read(Box::new(log)));
    let (wall, cpu) = (wall.elapsed(), self::cpu() - cpu);
    let making = *making.lock();
    let database = folder.join(database_name(1));
    let each = |time: Duration| time.as_secs_f64() * 1e6 / count as f64;
    println!(
        "{{\"instances\": {count}, \"seconds\": {:.1}, \"cpuUsPerInstance\": {:.1}, \"bytesPerInstance\": {:.0}, \
         \"from\": \"{}\", \"to\": \"{}\"}}",
        wall.as_secs_f64(),
        each(cpu.saturating_sub(making)),
        std::fs::metadata(&database).unwrap().len() as f64 / count as f64,
        skep_env::rfc3339(first_ms),
        skep_env::rfc3339(now),
    );
    forget_place(&database);
}

/// The log of whoever goes on with it begins anew.
fn forget_place(database: &Path) {
    // The VFS that the view has registered: a page without its checksum would make the server discard the file.
    let flags = rusqlite::OpenFlags::default();
    let database =
        rusqlite::Connection::open_with_flags_and_vfs(database, flags, c"skep-checksums").unwrap();
    // If the positions differed, the server would take it for a rollback, and recount the history.
    let reset = "UPDATE place SET next_entry = 0, position = 0, bodies_position = 0, assignments_position = 0";
    database.execute(reset, []).unwrap();
}

/// Processor time of this process.
fn cpu() -> Duration {
    let text = std::fs::read_to_string("/proc/self/schedstat").unwrap();
    Duration::from_nanos(text.split(' ').next().unwrap().parse().unwrap())
}

/// A log that is made as it is read.
struct Made {
    next: u64,
    count: u64,
    /// When the first instance starts.
    first_ms: i64,
    end: Place,
    /// Time that making it took.
    making: std::sync::Arc<parking_lot::Mutex<Duration>>,
}

#[async_trait]
impl Feed for Made {
    fn partition(&self) -> PartitionId {
        1
    }

    fn acknowledged(&self) -> Place {
        Place::default()
    }

    async fn next(&mut self, _after: Place) -> Option<News> {
        // Timers fire only when the task yields, and without them the view would never compact its index.
        tokio::task::yield_now().await;
        if self.next == self.count {
            return None;
        }
        let begun = Instant::now();
        let mut entries = Vec::new();
        if self.next == 0 {
            entries.push(self.entry(self.first_ms, vec![(DEFINITION, process())]));
        }
        let last = (self.next + MADE).min(self.count);
        for number in self.next..last {
            let started = self.first_ms + (number * SPAN_MS / self.count).cast_signed();
            let [begin, end] = instance(number);
            entries.push(self.entry(started, begin));
            entries.push(self.entry(started + duration_ms(number), end));
        }
        self.next = last;
        *self.making.lock() += begun.elapsed();
        Some(News::Entries(entries))
    }

    fn committed(&self) -> Place {
        self.end
    }

    fn acknowledge(&self, _place: Place) {}
}

impl Made {
    fn entry(&mut self, timestamp_ms: i64, events: Vec<(Key, Payload)>) -> Entry {
        let records = events.into_iter().zip(self.end.position + 1..);
        let records = records.map(|((key, payload), position)| Record {
            position,
            source_position: 0,
            key,
            timestamp_ms,
            record_type: RecordType::Event,
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload,
        });
        let records: Vec<Record> = records.collect();
        let mut batch = Vec::with_capacity(4_096);
        encode_entry(&records, &mut batch);
        let position = records.last().unwrap().position;
        let entry = Entry { term: 1, index: self.end.next, position, batch: batch.into() };
        self.end = entry.end();
        entry
    }
}

/// About log-uniform, which fills the most bins of a histogram.
fn duration_ms(number: u64) -> i64 {
    let random = (number.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 24).cast_signed();
    let longest = DURATION_MAX_MS >> (random % 18);
    longest - random / 18 % (longest / 2)
}

fn process() -> Payload {
    let value = ProcessRecord {
        bpmn_process_id: "history".to_owned(),
        version: 1,
        resource_name: "history.bpmn".to_owned(),
        ..ProcessRecord::default()
    };
    Payload::Process(ProcessIntent::Created, value)
}

/// What an instance does until its job waits, and from then on.
fn instance(number: u64) -> [Vec<(Key, Payload)>; 2] {
    use ProcessInstanceIntent::{ElementActivating, ElementCompleted, SequenceFlowTaken};
    let key = DEFINITION + 1 + number * KEYS;
    let element = |behind, id: &str, kind: ElementType, intent| {
        let value = ProcessInstanceRecord {
            process_instance_key: key,
            process_definition_key: DEFINITION,
            element_id: id.to_owned(),
            element_type: kind as i32,
            flow_scope_key: if behind == 0 { NO_KEY } else { key },
            ..ProcessInstanceRecord::default()
        };
        (key + behind, Payload::ProcessInstance(intent, value))
    };
    let job = JobRecord {
        process_instance_key: key,
        process_definition_key: DEFINITION,
        element_id: "task".to_owned(),
        element_instance_key: key + 18,
        job_type: "benchmark-task".to_owned(),
        worker: "history".to_owned(),
        retries: 3,
        ..JobRecord::default()
    };
    let mut begin = vec![element(0, "history", ElementType::Process, ElementActivating)];
    begin.extend((1..=14).map(|index| (key + index, variable(key, index, number))));
    begin.extend([
        element(15, "start", ElementType::StartEvent, ElementActivating),
        element(15, "start", ElementType::StartEvent, ElementCompleted),
        element(16, "flow_1", ElementType::SequenceFlow, SequenceFlowTaken),
        element(18, "task", ElementType::ServiceTask, ElementActivating),
        (key + 19, Payload::Job(JobIntent::Created, job.clone())),
    ]);
    let end = vec![
        (key + 19, Payload::Job(JobIntent::Completed, job)),
        element(18, "task", ElementType::ServiceTask, ElementCompleted),
        element(20, "flow_2", ElementType::SequenceFlow, SequenceFlowTaken),
        element(21, "end", ElementType::EndEvent, ElementActivating),
        element(21, "end", ElementType::EndEvent, ElementCompleted),
        element(0, "history", ElementType::Process, ElementCompleted),
    ];
    [begin, end]
}

/// Half of them differ; together they are as long as those of `skep bench`.
fn variable(instance: Key, index: u64, number: u64) -> Payload {
    let text = match index {
        1 => format!("order-{number}"),
        2..=7 => format!("{:016x}-{index:019}", number.wrapping_mul(0x9E37_79B9_7F4A_7C15)),
        8..=10 => "yes".to_owned(),
        _ => format!("one more text of about fifty letters, as one writes {index}"),
    };
    let mut value = vec![0xd9, u8::try_from(text.len()).unwrap()];
    value.extend_from_slice(text.as_bytes());
    let value = VariableRecord {
        name: format!("var{index}"),
        value: Bytes::from(value),
        scope_key: instance,
        process_instance_key: instance,
        process_definition_key: DEFINITION,
        ..VariableRecord::default()
    };
    Payload::Variable(VariableIntent::Created, value)
}
