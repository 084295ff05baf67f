//! A log that is complete.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use skep_env::watch;
use skep_feed::{Entry, Feed, News, Place, StoreError, Timeline, Timelines};
use skep_protocol::codec::encode_entry;
use skep_protocol::{Caller, PartitionId, Payload, Record, RecordType};

/// Time of its records: the beginning of 2026.
const WRITTEN_MS: i64 = 1_767_225_600_000;

/// See the module. Clones are the same.
#[derive(Clone)]
pub(crate) struct Log {
    entries: Arc<Vec<Entry>>,
    acknowledged: watch::Sender<Place>,
    note: Arc<Mutex<Bytes>>,
    is_over: watch::Sender<bool>,
    values: Arc<Mutex<BTreeMap<u64, Bytes>>>,
    timelines: Timelines,
}

impl Log {
    /// An entry for each of these events.
    pub(crate) fn of(payloads: Vec<Payload>) -> Self {
        let entry = |(index, payload): (u64, Payload)| {
            let position = index + 1;
            let record = Record {
                position,
                source_position: 0,
                key: position,
                timestamp_ms: WRITTEN_MS,
                record_type: RecordType::Event,
                operation_reference: 0,
                caller: Caller::default(),
                rejection: None,
                payload,
            };
            let mut batch = Vec::new();
            encode_entry(&[record], &mut batch);
            Entry { term: 1, index, position, batch: batch.into() }
        };
        Self::new((0..).zip(payloads).map(entry).collect::<Vec<_>>().into())
    }

    fn new(entries: Arc<Vec<Entry>>) -> Self {
        Self {
            entries,
            acknowledged: watch::Sender::new(Place::default()),
            note: Arc::default(),
            is_over: watch::Sender::new(false),
            values: Arc::default(),
            timelines: Timelines::default(),
        }
    }

    /// The same log as somebody sees it who was told nothing.
    pub(crate) fn forgotten(&self) -> Self {
        Self::new(self.entries.clone())
    }

    /// The same log, restored from a backup at the timeline's cut.
    pub(crate) fn restored(self, timeline: Timeline) -> Self {
        Self { timelines: Timelines::from_iter([timeline]), ..self }
    }

    pub(crate) fn last_export_position(&self) -> u64 {
        self.timelines.export_position(self.end_place().position)
    }

    pub(crate) async fn is_acknowledged(&self) {
        let end = self.end_place();
        self.acknowledged.subscribe().wait_for(|place| *place == end).await.unwrap();
    }

    pub(crate) fn end(&self) {
        self.is_over.send_modify(|is_over| *is_over = true);
    }

    pub(crate) fn end_place(&self) -> Place {
        self.entries.last().map_or(Place::default(), Entry::end)
    }
}

#[async_trait]
impl Feed for Log {
    fn partition(&self) -> PartitionId {
        1
    }

    fn acknowledged(&self) -> Place {
        *self.acknowledged.borrow()
    }

    async fn next(&mut self, after: Place) -> Option<News> {
        let next = usize::try_from(after.next).unwrap();
        match self.entries.get(next..).filter(|rest| !rest.is_empty()) {
            Some(rest) => Some(News::Entries(rest.to_vec())),
            None => {
                self.ended().await;
                None
            }
        }
    }

    fn acknowledge(&self, place: Place) {
        self.acknowledged.send_modify(|known| *known = place);
    }

    fn noted(&self) -> Bytes {
        self.note.lock().clone()
    }

    fn acknowledge_noting(&self, place: Place, note: Bytes) {
        *self.note.lock() = note;
        self.acknowledge(place);
    }

    fn committed(&self) -> Place {
        self.end_place()
    }

    fn timelines(&self) -> Timelines {
        self.timelines.clone()
    }

    async fn store(&mut self, values: &[(u64, Bytes)]) -> Result<(), StoreError> {
        self.values.lock().extend(values.iter().cloned());
        Ok(())
    }

    async fn ended(&mut self) {
        let _ = self.is_over.subscribe().wait_for(|is_over| *is_over).await;
    }
}
