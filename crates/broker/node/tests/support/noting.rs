//! A reader that keeps what it read.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use skep_feed::{Entry, Feed, News, Place, Reader, Reading, RunsOn};
use skep_protocol::{PartitionId, Record, codec};

/// Keeps all entries, and acknowledges them unless it is told not to.
#[derive(Clone, Debug)]
pub(crate) struct Noting(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    runs_on: RunsOn,
    acknowledges: AtomicBool,
    read: Mutex<BTreeMap<PartitionId, Vec<Entry>>>,
    /// Where readings began: what was acknowledged then.
    began: Mutex<Vec<Place>>,
    gaps: Mutex<Vec<Place>>,
}

impl Noting {
    pub(crate) fn on(runs_on: RunsOn) -> Self {
        Self::new(runs_on, true)
    }

    fn new(runs_on: RunsOn, acknowledges: bool) -> Self {
        let (read, began, gaps) = Default::default();
        Self(Arc::new(Inner { runs_on, acknowledges: acknowledges.into(), read, began, gaps }))
    }

    /// One that never acknowledges anything.
    #[allow(dead_code, reason = "not every test has one")]
    pub(crate) fn forgetful() -> Self {
        Self::new(RunsOn::Replicas, false)
    }

    /// Acknowledges nothing from now on.
    #[allow(dead_code, reason = "not every test has one")]
    pub(crate) fn forget(&self) {
        self.0.acknowledges.store(false, Ordering::Relaxed);
    }

    #[allow(dead_code, reason = "not every test needs it")]
    pub(crate) fn entries(&self, partition: PartitionId) -> Vec<Entry> {
        self.0.read.lock().get(&partition).cloned().unwrap_or_default()
    }

    pub(crate) fn records(&self, partition: PartitionId) -> Vec<Record> {
        let read = self.0.read.lock();
        let entries = read.get(&partition).into_iter().flatten();
        entries.flat_map(|entry| codec::decode_entries(entry.batch.clone()).unwrap()).collect()
    }

    #[allow(dead_code, reason = "not every test needs it")]
    pub(crate) fn began(&self) -> Vec<Place> {
        self.0.began.lock().clone()
    }

    #[allow(dead_code, reason = "not every test needs it")]
    pub(crate) fn gaps(&self) -> Vec<Place> {
        self.0.gaps.lock().clone()
    }
}

impl Reader for Noting {
    fn name(&self) -> &str {
        "noting"
    }

    fn runs_on(&self) -> RunsOn {
        self.0.runs_on
    }

    fn read(&self, mut feed: Box<dyn Feed>) -> Reading {
        let inner = self.0.clone();
        Box::pin(async move {
            let mut place = feed.acknowledged();
            inner.began.lock().push(place);
            while let Some(news) = feed.next(place).await {
                match news {
                    News::Entries(entries) => {
                        place = entries.last().unwrap().end();
                        inner.read.lock().entry(feed.partition()).or_default().extend(entries);
                    }
                    News::Gap(end) => {
                        inner.gaps.lock().push(end);
                        place = end;
                    }
                }
                if inner.acknowledges.load(Ordering::Relaxed) {
                    feed.acknowledge(place);
                }
            }
        })
    }
}
