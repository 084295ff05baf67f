//! A runner over a log and a system that the test holds.

mod dead_letters;
mod read_ahead;

use std::collections::{BTreeMap, VecDeque};

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use serde_json::Value;
use skep_feed::StoreError;
use skep_protocol::codec::encode_entry;
use skep_protocol::{JobIntent, JobRecord};

use super::*;
use crate::arguments::{Argument, Arguments};
use crate::batch::{Delivery, Part};
use crate::sink::{Refused, SinkError};

/// A log that a test adds to. Everybody who holds it sees the same.
#[derive(Clone)]
struct Log(Arc<Shared>);

struct Shared {
    entries: Mutex<Vec<Entry>>,
    end: watch::Sender<(u64, bool)>,
    acknowledged: Mutex<(Place, Bytes)>,
    /// Entries before this one are gone.
    begins: Mutex<u64>,
    values: Mutex<BTreeMap<u64, Bytes>>,
    /// Values cannot be committed.
    is_full: Mutex<bool>,
    file: Mutex<String>,
    timelines: Mutex<Timelines>,
}

impl Log {
    fn new() -> Self {
        Self(Arc::new(Shared {
            entries: Mutex::default(),
            end: watch::Sender::new((0, false)),
            acknowledged: Mutex::default(),
            begins: Mutex::default(),
            values: Mutex::default(),
            is_full: Mutex::default(),
            file: Mutex::default(),
            timelines: Mutex::default(),
        }))
    }

    /// Adds an entry of so many jobs.
    fn add(&self, count: u64) {
        let mut entries = self.0.entries.lock();
        let last = entries.last().map_or(0, |entry| entry.position);
        let records: Vec<Record> = (last + 1..=last + count).map(job).collect();
        let mut batch = Vec::new();
        encode_entry(&records, &mut batch);
        let (index, position) = (entries.len() as u64, last + count);
        entries.push(Entry { term: 1, index, position, batch: batch.into() });
        self.0.end.send_modify(|end| end.0 += 1);
    }

    fn end(&self) {
        self.0.end.send_modify(|end| end.1 = true);
    }

    fn acknowledged(&self) -> u64 {
        self.0.acknowledged.lock().0.position
    }
}

fn job(position: u64) -> Record {
    Record {
        position,
        source_position: 0,
        key: position,
        timestamp_ms: 0,
        record_type: RecordType::Event,
        operation_reference: 0,
        caller: Caller::default(),
        rejection: None,
        payload: Payload::Job(JobIntent::Created, JobRecord::default()),
    }
}

#[async_trait]
impl Feed for Log {
    fn partition(&self) -> PartitionId {
        1
    }

    fn acknowledged(&self) -> Place {
        self.0.acknowledged.lock().0
    }

    fn noted(&self) -> Bytes {
        self.0.acknowledged.lock().1.clone()
    }

    async fn next(&mut self, after: Place) -> Option<News> {
        let mut end = self.0.end.subscribe();
        loop {
            let (_, is_over) = *end.borrow_and_update();
            let begins = *self.0.begins.lock();
            let entries = self.0.entries.lock().clone();
            if after.next < begins {
                let last = &entries[usize::try_from(begins).unwrap() - 1];
                return Some(News::Gap(last.end()));
            }
            if let Some(entry) = entries.get(usize::try_from(after.next).unwrap()) {
                return Some(News::Entries(vec![entry.clone()]));
            }
            if is_over {
                return None;
            }
            end.changed().await.unwrap();
        }
    }

    fn acknowledge(&self, place: Place) {
        self.acknowledge_noting(place, Bytes::new());
    }

    fn acknowledge_noting(&self, place: Place, note: Bytes) {
        *self.0.acknowledged.lock() = (place, note);
    }

    fn committed(&self) -> Place {
        self.0.entries.lock().last().map_or(Place::default(), Entry::end)
    }

    fn timelines(&self) -> Timelines {
        self.0.timelines.lock().clone()
    }

    fn retained_bytes(&self) -> u64 {
        let (next, entries) = (Feed::acknowledged(self).next, self.0.entries.lock());
        entries.iter().filter(|it| it.index >= next).map(|it| it.batch.len() as u64).sum()
    }

    fn stored(&self) -> BTreeMap<u64, Bytes> {
        self.0.values.lock().clone()
    }

    async fn store(&mut self, values: &[(u64, Bytes)]) -> Result<(), StoreError> {
        if *self.0.is_full.lock() {
            return Err(StoreError::Timeout);
        }
        let mut stored = self.0.values.lock();
        stored.extend(values.iter().cloned());
        stored.retain(|_, value| !value.is_empty());
        Ok(())
    }

    fn publish_dead_letters(&self, content: &[u8]) -> std::io::Result<()> {
        *self.0.file.lock() = String::from_utf8_lossy(content).into_owned();
        Ok(())
    }

    async fn ended(&mut self) {
        let mut end = self.0.end.subscribe();
        let _ = end.wait_for(|(_, is_over)| *is_over).await;
    }
}

/// A system that answers as a test wants, and takes everything when the test has no more to say.
#[derive(Clone, Default)]
struct System(Arc<Mutex<Answers>>);

#[derive(Clone, Copy)]
enum LostResponse {
    Timeout,
    Silence,
}

#[derive(Default)]
struct Answers {
    next: VecDeque<Result<Vec<Refused>, SinkError>>,
    /// Without an answer of the test: nobody is there.
    is_away: bool,
    /// Requests never get a response.
    hangs: bool,
    /// The response to an accepted request is a timeout, or never comes.
    loses_response: Option<LostResponse>,
    largest: Option<usize>,
    retry_at: Option<Instant>,
    /// A request with a position for which this is true is rejected.
    rejects: Option<fn(u64) -> bool>,
    /// Positions that were accepted as dead letters.
    retried: Vec<u64>,
    sequences: Vec<u64>,
    /// Positions of each request.
    requests: Vec<Vec<u64>>,
    arrived: Vec<Value>,
}

impl System {
    fn requests(&self) -> Vec<Vec<u64>> {
        self.0.lock().requests.clone()
    }

    fn arrived(&self) -> Vec<u64> {
        let positions = self.0.lock().arrived.iter().map(|it| it["position"].as_u64()).collect();
        Option::expect(positions, "a position each")
    }
}

impl Target for System {
    type Sink = Self;

    fn open(&self, _source: &Source) -> Self {
        self.clone()
    }
}

impl Sink for System {
    const IGNORES_EARLIER_RECORDS: bool = true;

    fn encode(&mut self, record: &Exported<'_>, out: &mut Vec<u8>) {
        self.0.lock().sequences.extend(record.sequence);
        out.extend_from_slice(record.json.as_bytes());
        out.push(b'\n');
    }

    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, SinkError> {
        if self.0.lock().hangs {
            std::future::pending::<()>().await;
        }
        let refused = self.receive(&part)?;
        let lost = self.0.lock().loses_response.take();
        match lost {
            None => Ok(refused),
            Some(LostResponse::Timeout) => Err(SinkError::Overloaded("timeout".to_owned())),
            Some(LostResponse::Silence) => std::future::pending().await,
        }
    }

    fn retry_at(&self) -> Option<Instant> {
        self.0.lock().retry_at
    }
}

impl System {
    fn receive(&self, part: &Part<'_>) -> Result<Vec<Refused>, SinkError> {
        let mut answers = self.0.lock();
        answers.requests.push(part.records.iter().map(|record| record.position).collect());
        if answers.largest.is_some_and(|largest| part.records.len() > largest) {
            return Err(SinkError::Rejected("413".to_owned()));
        }
        if answers.rejects.is_some_and(|rejects| part.records.iter().any(|it| rejects(it.position)))
        {
            return Err(SinkError::Rejected("400".to_owned()));
        }
        let answer = answers.next.pop_front();
        if answer.is_none() && answers.is_away {
            return Err(SinkError::Unavailable("nobody".to_owned()));
        }
        let refused = answer.unwrap_or_else(|| Ok(Vec::new()))?;
        for (index, line) in part.bytes.split(|byte| *byte == b'\n').enumerate() {
            if !line.is_empty() && refused.iter().all(|it| it.index != index) {
                answers.arrived.push(serde_json::from_slice(line).expect("JSON"));
            }
        }
        if part.delivery == Delivery::Retry {
            answers.retried.extend(part.records.iter().map(|record| record.position));
        }
        Ok(refused)
    }
}

struct Stand {
    log: Log,
    system: System,
    control: Arc<Control>,
    settings: Vec<(&'static str, &'static str)>,
}

impl Stand {
    fn new(settings: &[(&'static str, &'static str)]) -> Self {
        let control = Arc::new(Control::default());
        control.want(Wish::default());
        Self { log: Log::new(), system: System::default(), control, settings: settings.to_vec() }
    }

    fn start(&self) -> tokio::task::JoinHandle<()> {
        self.start_with(self.system.clone())
    }

    fn start_with(&self, target: impl Target) -> tokio::task::JoinHandle<()> {
        let mut arguments = Arguments::default();
        for (name, value) in &self.settings {
            let argument = Argument { place: (*name).to_owned(), value: (*value).to_owned() };
            arguments.add(name, argument);
        }
        let plan = Plan::take("test", "8.9.0", &mut arguments, "", Duration::ZERO);
        let plan = plan.expect("settings that make sense");
        let exporter = Exporter::new(plan, target, self.control.clone());
        tokio::spawn(exporter.read(Box::new(self.log.clone())))
    }

    /// Waits until so much is acknowledged. Time is not real here: nothing takes long.
    async fn acknowledged(&self, position: u64) {
        while self.log.acknowledged() < position {
            sleep(Duration::from_millis(10)).await;
        }
    }

    async fn reports(&self, is_so: impl Fn(&crate::Report) -> bool) {
        while !self.control.reports().get(&1).is_some_and(&is_so) {
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Lets the replica end, and the run with it.
    async fn end(&self, run: tokio::task::JoinHandle<()>) {
        self.log.end();
        run.await.expect("no panic");
        assert!(self.control.reports().is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn everything_arrives_once_over_several_leaders() {
    let stand = Stand::new(&[]);
    for round in 1..=3 {
        let run = stand.start();
        stand.log.add(3);
        stand.acknowledged(round * 3).await;
        run.abort();
    }
    assert_eq!(stand.system.arrived(), (1..=9).collect::<Vec<_>>());
    let run = stand.start();
    stand.log.add(2);
    stand.end(run).await;
    assert_eq!(stand.system.arrived().len(), 11, "the last ones are sent when a replica ends");
}

#[tokio::test(start_paused = true)]
async fn retry_after_extends_the_backoff() {
    let (stand, retry_at) = (Stand::new(&[]), Instant::now() + Duration::from_secs(120));
    stand.system.0.lock().next.push_back(Err(SinkError::Overloaded("429".to_owned())));
    stand.system.0.lock().retry_at = Some(retry_at);
    stand.log.add(1);
    let run = stand.start();
    sleep_until(retry_at - Duration::from_secs(1)).await;
    assert_eq!(stand.system.requests().len(), 1);
    stand.acknowledged(1).await;
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_batch_does_not_grow_while_nobody_is_there() {
    let stand = Stand::new(&[("bulk.size", "2")]);
    stand.system.0.lock().is_away = true;
    stand.log.add(1);
    stand.log.add(1);
    let run = stand.start();
    stand.reports(|report| report.phase == Phase::Retrying).await;
    stand.log.add(5);
    sleep(Duration::from_secs(24 * 3_600)).await;
    stand.reports(|report| report.lag_records == 7 && report.sending == 1).await;
    let requests = stand.system.requests();
    assert!(requests.iter().all(|positions| *positions == [1, 2]), "{requests:?}");
    // Ten seconds apart, but for the first ones.
    assert!((8_000..9_000).contains(&requests.len()), "{}", requests.len());
    assert_eq!(stand.log.acknowledged(), 0);
    stand.system.0.lock().is_away = false;
    stand.acknowledged(7).await;
    assert_eq!(stand.system.arrived(), (1..=7).collect::<Vec<_>>());
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn what_is_too_large_is_halved_down_to_one_record() {
    let stand = Stand::new(&[]);
    stand.system.0.lock().largest = Some(1);
    stand.log.add(4);
    let run = stand.start();
    stand.acknowledged(4).await;
    let requests = stand.system.requests();
    assert_eq!(
        requests,
        [vec![1, 2, 3, 4], vec![1, 2], vec![1], vec![2], vec![3, 4], vec![3], vec![4]]
    );
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_busy_system_gets_less_at_a_time() {
    let stand = Stand::new(&[]);
    let busy = || Err(SinkError::Overloaded("429".to_owned()));
    stand.system.0.lock().next.extend((0..3).map(|_| busy()));
    stand.log.add(4);
    let run = stand.start();
    stand.acknowledged(4).await;
    let lengths: Vec<_> = stand.system.requests().iter().map(Vec::len).collect();
    assert_eq!(lengths, [4, 4, 4, 2, 2]);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_refused_record_can_stop_an_exporter_until_somebody_skips_it() {
    let stand = Stand::new(&[("on-refusal", "stop")]);
    let refused = |index| Ok(vec![Refused { index, reason: "400".to_owned() }]);
    stand.system.0.lock().next.push_back(refused(1));
    stand.system.0.lock().next.extend((0..100).map(|_| refused(0)));
    stand.log.add(3);
    let run = stand.start();
    stand.reports(|report| report.phase == Phase::Retrying && report.sending == 2).await;
    assert_eq!((stand.system.arrived(), stand.log.acknowledged()), (vec![1, 3], 0));
    stand.control.want(Wish { skip_to: [(1, 2)].into(), ..Wish::default() });
    stand.acknowledged(3).await;
    assert_eq!(stand.system.arrived(), [1, 3], "nothing is sent again");
    assert_eq!(stand.control.reports()[&1].skipped, 1);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_paused_exporter_keeps_the_log_and_a_disabled_one_does_not() {
    let stand = Stand::new(&[]);
    stand.control.want(Wish { paused: true, ..Wish::default() });
    let run = stand.start();
    stand.log.add(2);
    stand.reports(|report| report.phase == Phase::Paused && report.lag_records == 2).await;
    assert_eq!((stand.log.acknowledged(), stand.system.requests().len()), (0, 0));
    stand.control.want(Wish { keeps_log: true, ..Wish::default() });
    stand.reports(|report| report.exported == 2).await;
    assert_eq!(stand.log.acknowledged(), 0);
    stand.control.want(Wish::default());
    stand.acknowledged(2).await;
    stand.control.want(Wish { disabled: true, ..Wish::default() });
    stand.reports(|report| report.phase == Phase::Disabled).await;
    stand.log.add(2);
    stand.acknowledged(4).await;
    stand.control.want(Wish::default());
    stand.reports(|report| report.phase == Phase::Exporting).await;
    stand.log.add(1);
    stand.acknowledged(5).await;
    assert_eq!(stand.system.arrived(), [1, 2, 5]);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_pause_can_end_by_itself() {
    let stand = Stand::new(&[]);
    let until = skep_env::Clock::now_ms(&skep_env::SystemClock) - 1;
    stand.control.want(Wish { paused_until_ms: Some(until), ..Wish::default() });
    stand.log.add(1);
    let run = stand.start();
    stand.acknowledged(1).await;
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn a_reset_exports_again_what_the_log_holds() {
    let stand = Stand::new(&[]);
    (0..4).for_each(|_| stand.log.add(1));
    let run = stand.start();
    stand.acknowledged(4).await;
    *stand.log.0.begins.lock() = 2;
    stand.control.want(Wish { resets: 1, ..Wish::default() });
    while stand.system.arrived().len() < 6 {
        sleep(Duration::from_millis(10)).await;
    }
    assert_eq!(stand.system.arrived(), [1, 2, 3, 4, 3, 4]);
    stand.log.add(1);
    stand.acknowledged(5).await;
    run.abort();
    // The next leader has the same wish, and does not begin anew.
    let run = stand.start();
    stand.log.add(1);
    stand.acknowledged(6).await;
    assert_eq!(stand.system.arrived().len(), 8);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn too_much_log_is_given_up_when_that_is_allowed_and_readers_hear_of_it() {
    let stand = Stand::new(&[("when-full", "drop"), ("log-limit", "500B")]);
    stand.system.0.lock().is_away = true;
    stand.log.add(2);
    let run = stand.start();
    stand.reports(|report| report.phase == Phase::Retrying).await;
    assert_eq!(stand.log.acknowledged(), 0);
    stand.log.add(100);
    stand.acknowledged(102).await;
    run.abort();
    // The gap is told by the next leader, too.
    stand.system.0.lock().is_away = false;
    let run = stand.start();
    stand.log.add(1);
    stand.acknowledged(103).await;
    assert_eq!(stand.system.arrived(), [102, 103]);
    let gap = stand.system.0.lock().arrived[0].clone();
    assert_eq!(gap["valueType"], "ERROR");
    assert_eq!(gap["value"]["errorEventPosition"], 1);
    let message = gap["value"]["exceptionMessage"].as_str().expect("a text");
    assert!(message.starts_with("records 1 to 102 are missing"), "{message}");
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn the_log_limit_also_applies_to_a_hanging_or_paused_exporter_and_gaps_add_up() {
    let stand = Stand::new(&[("when-full", "drop"), ("log-limit", "500B")]);
    stand.system.0.lock().hangs = true;
    stand.log.add(1);
    let run = stand.start();
    stand.reports(|report| report.sending == 1).await;
    stand.log.add(100);
    stand.acknowledged(101).await;
    stand.reports(|report| report.sending == 101).await;
    stand.control.want(Wish { paused: true, ..Wish::default() });
    stand.reports(|report| report.phase == Phase::Paused).await;
    stand.log.add(100);
    stand.acknowledged(201).await;
    stand.system.0.lock().hangs = false;
    stand.control.want(Wish::default());
    stand.log.add(1);
    stand.acknowledged(202).await;
    assert_eq!(stand.system.arrived(), [201, 202]);
    assert_eq!(stand.system.0.lock().arrived[0]["value"]["errorEventPosition"], 1);
    stand.end(run).await;
}

#[tokio::test(start_paused = true)]
async fn no_restore_reuses_a_position_or_a_sequence() {
    const NOW_MS: i64 = 1_800_000_000_000;
    let system = System::default();
    for restored_at in [None, Some(NOW_MS), Some(NOW_MS + 1)] {
        let stand = Stand { system: system.clone(), ..Stand::new(&[]) };
        let timeline = restored_at.map(|now_ms| Timelines::default().branch(0, 0, now_ms));
        *stand.log.0.timelines.lock() = timeline.into_iter().collect();
        stand.log.add(3);
        let run = stand.start();
        stand.acknowledged(3).await;
        stand.end(run).await;
    }
    let (positions, sequences) = (system.arrived(), system.0.lock().sequences.clone());
    assert!(positions.len() == 9 && positions.is_sorted_by(|a, b| a < b), "{positions:?}");
    assert!(sequences.is_sorted_by(|a, b| a < b), "{sequences:?}");
    assert!(sequences.iter().all(|it| skep_protocol::key::partition_of(*it) == 1));
}

#[tokio::test(start_paused = true)]
async fn a_log_that_begins_later_is_a_gap_but_not_for_a_new_exporter() {
    let stand = Stand::new(&[]);
    (0..3).for_each(|_| stand.log.add(1));
    *stand.log.0.begins.lock() = 2;
    let run = stand.start();
    stand.acknowledged(3).await;
    assert_eq!(stand.system.arrived(), [3]);
    stand.control.want(Wish { paused: true, ..Wish::default() });
    stand.reports(|report| report.phase == Phase::Paused).await;
    (0..3).for_each(|_| stand.log.add(1));
    *stand.log.0.begins.lock() = 5;
    stand.control.want(Wish::default());
    stand.acknowledged(6).await;
    assert_eq!(stand.system.arrived(), [3, 5, 6]);
    stand.end(run).await;
}
