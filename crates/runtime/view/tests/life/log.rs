//! A log that a test writes, and its feed.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use skep_feed::{Entry, Feed, News, Place, StateError, Telling};
use skep_protocol::codec::encode_entry;
use skep_protocol::{Caller, Key, PartitionId, Payload, Record, RecordType};
use tokio::sync::watch;

/// Clones are the same log.
#[derive(Clone)]
pub(crate) struct Log(Arc<Inner>);

struct Inner {
    content: Mutex<Content>,
    /// How many entries there are; none: it has ended.
    length: watch::Sender<Option<usize>>,
}

#[derive(Default)]
struct Content {
    entries: Vec<Entry>,
    /// Before this entry there is no log any more.
    begins: usize,
    /// What the state has at its place.
    state: Option<(Place, Vec<Record>)>,
    acknowledged: Place,
    retained_for_replicas: Vec<u64>,
    /// Position of the last PURGED event.
    purge_position: u64,
}

impl Log {
    pub(crate) fn new() -> Self {
        let length = watch::Sender::new(Some(0));
        Self(Arc::new(Inner { content: Mutex::default(), length }))
    }

    /// Commits an entry with these events at a time.
    pub(crate) fn commit(&self, time: i64, events: Vec<(Key, Payload)>) -> u64 {
        let mut content = self.0.content.lock();
        let last = content.entries.last().map_or(0, |entry| entry.position);
        let records = records(last, time, events);
        if let Some(purge) = records.iter().rfind(|it| matches!(it.payload, Payload::Purge(..))) {
            content.purge_position = purge.position;
        }
        let mut batch = Vec::new();
        encode_entry(&records, &mut batch);
        let position = last + records.len() as u64;
        let index = content.entries.len() as u64;
        content.entries.push(Entry { term: 1, index, position, batch: Bytes::from(batch) });
        self.0.length.send_replace(Some(content.entries.len()));
        position
    }

    /// The log up to here goes, and the state says what there is.
    pub(crate) fn purge(&self, time: i64, state: Vec<(Key, Payload)>) {
        self.checkpoint(time, state);
        let mut content = self.0.content.lock();
        content.begins = content.entries.len();
    }

    /// Stores the state at the end of the log.
    pub(crate) fn checkpoint(&self, time: i64, state: Vec<(Key, Payload)>) {
        let mut content = self.0.content.lock();
        let place = content.entries.last().map_or(Place::default(), Entry::end);
        content.state = Some((place, records(0, time, state)));
    }

    /// What it has up to here cannot be read any more, and no state tells it: a reader who needs it fails.
    pub(crate) fn forget(&self) {
        let mut content = self.0.content.lock();
        content.entries.iter_mut().for_each(|entry| entry.batch = Bytes::from_static(b"gone"));
    }

    pub(crate) fn entries(&self) -> Vec<Entry> {
        self.0.content.lock().entries.clone()
    }

    pub(crate) fn acknowledged(&self) -> Place {
        self.0.content.lock().acknowledged
    }

    pub(crate) fn retained_for_replicas(&self) -> Vec<u64> {
        self.0.content.lock().retained_for_replicas.clone()
    }

    pub(crate) fn end(&self) {
        self.0.length.send_replace(None);
    }

    /// The log goes on after an end.
    pub(crate) fn feed(&self) -> Box<dyn Feed> {
        self.0.length.send_replace(Some(self.0.content.lock().entries.len()));
        Box::new(Reading { log: self.clone(), length: self.0.length.subscribe() })
    }
}

fn records(last: u64, time: i64, events: Vec<(Key, Payload)>) -> Vec<Record> {
    let record = |((key, payload), position)| Record {
        position,
        source_position: 0,
        key,
        timestamp_ms: time,
        record_type: RecordType::Event,
        operation_reference: 0,
        caller: Caller::default(),
        rejection: None,
        payload,
    };
    events.into_iter().zip(last + 1..).map(record).collect()
}

struct Reading {
    log: Log,
    length: watch::Receiver<Option<usize>>,
}

#[async_trait]
impl Feed for Reading {
    fn partition(&self) -> PartitionId {
        1
    }

    fn acknowledged(&self) -> Place {
        self.log.acknowledged()
    }

    async fn next(&mut self, after: Place) -> Option<News> {
        loop {
            let length = (*self.length.borrow_and_update())?;
            let next = usize::try_from(after.next).unwrap_or(usize::MAX);
            if next < length {
                let content = self.log.0.content.lock();
                return Some(match &content.state {
                    Some((place, _)) if next < content.begins => News::Gap(*place),
                    _ => {
                        // The broker's feed drops an entry that does not continue the position.
                        let before = content.entries[..next].last().map_or(0, |it| it.position);
                        assert_eq!(after.position, before);
                        News::Entries(content.entries[next..].to_vec())
                    }
                });
            }
            self.length.changed().await.ok()?;
        }
    }

    fn committed(&self) -> Place {
        self.log.0.content.lock().entries.last().map_or(Place::default(), Entry::end)
    }

    fn state(&self) -> Result<Option<Box<dyn Telling>>, StateError> {
        let content = self.log.0.content.lock();
        let Some((place, records)) = content.state.clone() else { return Ok(None) };
        Ok(Some(Box::new(Told { place, purge_position: content.purge_position, records })))
    }

    fn retain_for_replicas(&self, next_entries: Vec<u64>) {
        self.log.0.content.lock().retained_for_replicas = next_entries;
    }

    async fn ended(&mut self) {
        drop(self.length.wait_for(Option::is_none).await);
    }

    fn acknowledge(&self, place: Place) {
        self.log.0.content.lock().acknowledged = place;
    }
}

struct Told {
    place: Place,
    purge_position: u64,
    records: Vec<Record>,
}

impl Telling for Told {
    fn place(&self) -> Place {
        self.place
    }

    fn purge_position(&self) -> u64 {
        self.purge_position
    }

    fn page(&mut self) -> Result<Option<Vec<Record>>, StateError> {
        let page = std::mem::take(&mut self.records);
        Ok(Some(page).filter(|page| !page.is_empty()))
    }
}
