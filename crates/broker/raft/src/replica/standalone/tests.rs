//! A standalone replica, checked against one that commits through openraft.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_env::{DiskOperation, FaultyDisk, MemoryDisk, OsTasks, SeededRandom};
use skep_protocol::EntryId;
use skep_storage::{Journal, JournalOptions, StreamHandle};
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::events::ReplicationEvent;
use crate::peers::NoPeers;
use crate::replica::{
    CheckpointView, RaftReplication, RaftSettings, RaftTimeouts, SnapshotSink, SnapshotStore,
};
use crate::replication::Replication;

/// Turns a wait that never ends into a failure.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// The replication metadata of the last checkpoint.
#[derive(Default)]
struct LastCheckpoint(Mutex<Option<Vec<u8>>>);

impl SnapshotStore for LastCheckpoint {
    fn view(&self) -> io::Result<Option<CheckpointView>> {
        Ok(self.0.lock().clone().map(|replication_meta| CheckpointView {
            replication_meta,
            open: Box::new(|| Err(io::ErrorKind::Unsupported.into())),
        }))
    }

    fn receive(&self) -> io::Result<Box<dyn SnapshotSink>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn install(&self) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// What outlives a replica, and the events that its replicas have delivered.
struct Broker {
    disk: FaultyDisk,
    journal: Journal,
    stream: StreamHandle,
    checkpoint: Arc<LastCheckpoint>,
    wake: Arc<Notify>,
    events: Vec<ReplicationEvent>,
}

impl Broker {
    fn new() -> Self {
        let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
        let options = JournalOptions { segment_bytes: 64 * 1024, ..JournalOptions::default() };
        let (journal, _) =
            Journal::open(Arc::new(disk.clone()), Path::new("/journal"), options).unwrap();
        let (stream, checkpoint, wake) = (journal.stream(1), Arc::default(), Arc::default());
        Self { disk, journal, stream, checkpoint, wake, events: Vec::new() }
    }

    /// Starts a replica, and returns it with the term that it leads.
    async fn start(&mut self, is_standalone: bool) -> (RaftReplication, u64) {
        let checkpoint_meta = self.checkpoint.0.lock().clone();
        let settings = RaftSettings {
            is_rolled_back: false,
            node_id: 1,
            name: "test".to_owned(),
            stream: self.stream.clone(),
            checkpoint_meta,
            snapshots: self.checkpoint.clone(),
            wake: self.wake.clone(),
            members: BTreeMap::from([(1, 1)]),
            joins: false,
            is_standalone,
            forced: None,
            peers: Arc::new(NoPeers),
            timeouts: RaftTimeouts::TEST,
            tasks: Arc::new(OsTasks),
            random: Arc::new(SeededRandom::new(1)),
        };
        let replica = RaftReplication::open(settings).await.unwrap();
        assert_eq!(replica.core.standalone.is_some(), is_standalone);
        loop {
            if let ReplicationEvent::Leading { term } = self.next_event(&replica).await {
                return (replica, term);
            }
        }
    }

    async fn next_event(&mut self, replica: &RaftReplication) -> ReplicationEvent {
        loop {
            if let Some(event) = replica.events().pop() {
                self.events.push(event.clone());
                return event;
            }
            let woken = timeout(WAIT_MAX, self.wake.notified()).await;
            assert!(woken.is_ok(), "no event follows {:?}", self.events);
        }
    }

    /// The next committed entry, which must be this own batch.
    async fn committed(&mut self, replica: &RaftReplication, expected: &str) -> EntryId {
        loop {
            if let ReplicationEvent::Committed { entry, batch, own } =
                self.next_event(replica).await
            {
                assert!(own && batch == expected.as_bytes(), "{batch:?} at {entry:?}");
                return entry;
            }
        }
    }

    /// Stores a checkpoint at `entry`, and waits until the log starts at `needed`.
    async fn compact(&self, replica: &RaftReplication, entry: EntryId, needed: u64) {
        until(|| replica.look().applied_index == Some(entry.index)).await;
        assert_eq!(replica.look().last_index, Some(entry.index));
        *self.checkpoint.0.lock() = Some(replica.checkpoint_meta(entry));
        replica.checkpointed(entry, needed).await.unwrap();
        until(|| self.stream.first_index() == needed).await;
    }
}

async fn until(holds: impl Fn() -> bool) {
    let waiting = async {
        while !holds() {
            tokio::task::yield_now().await;
        }
    };
    timeout(WAIT_MAX, waiting).await.expect("the condition never holds");
}

async fn propose(replica: &RaftReplication, term: u64, batch: &'static str) {
    replica.propose(term, Bytes::from_static(batch.as_bytes())).await.unwrap();
}

/// All that a broker has delivered and stored.
#[derive(Debug, PartialEq)]
struct Trace {
    events: Vec<ReplicationEvent>,
    log: Vec<(u64, Bytes)>,
    hard_state: Option<Bytes>,
    checkpoint: Option<Vec<u8>>,
}

/// Runs a replica twice. The first run purges entries of its own term, the second one those of the first.
async fn trace(is_standalone: [bool; 2]) -> Trace {
    let mut broker = Broker::new();
    let (replica, term) = broker.start(is_standalone[0]).await;
    replica.set_idle(true);
    for batch in ["a", "b", "c"] {
        propose(&replica, term, batch).await;
    }
    broker.committed(&replica, "a").await;
    let b = broker.committed(&replica, "b").await;
    let c = broker.committed(&replica, "c").await;
    broker.compact(&replica, c, b.index).await;
    propose(&replica, term, "replayed").await;
    let replayed = broker.committed(&replica, "replayed").await;
    replica.shutdown().await;
    drop(replica);

    let (replica, term) = broker.start(is_standalone[1]).await;
    propose(&replica, term, "d").await;
    let d = broker.committed(&replica, "d").await;
    assert!(d.term > replayed.term && d.index == replayed.index + 2, "{d:?}");
    broker.compact(&replica, d, replayed.index).await;
    replica.shutdown().await;
    let log = broker.stream.read(replayed.index, u64::MAX, usize::MAX).unwrap();
    let (hard_state, checkpoint) = (broker.stream.hard_state(), broker.checkpoint.0.lock().clone());
    Trace { events: broker.events, log, hard_state, checkpoint }
}

#[tokio::test]
async fn it_delivers_and_stores_what_openraft_does_and_each_continues_the_other() {
    let expected = trace([false, false]).await;
    assert_eq!(expected.log.len(), 3);
    for is_standalone in [[true, true], [true, false], [false, true]] {
        assert_eq!(trace(is_standalone).await, expected, "{is_standalone:?}");
    }
}

#[tokio::test]
async fn entries_that_wait_for_disk_space_are_committed_later_and_in_order() {
    let mut broker = Broker::new();
    let (replica, term) = broker.start(true).await;
    let before = replica.last_applied().unwrap();
    broker.disk.faults().full_after(0);
    propose(&replica, term, "a").await;
    assert!(matches!(broker.next_event(&replica).await, ReplicationEvent::Stalled(Some(_))));
    propose(&replica, term, "b").await;
    assert_eq!(replica.last_applied(), Some(before));
    assert_eq!(replica.look().last_index, Some(before.index + 2));
    broker.disk.faults().clear();
    broker.journal.look_for_space();
    assert_eq!(broker.committed(&replica, "a").await.index, before.index + 1);
    assert_eq!(broker.committed(&replica, "b").await.index, before.index + 2);
}

#[tokio::test]
async fn a_failed_flush_commits_nothing_and_stops_the_replica() {
    for is_idle in [false, true] {
        let mut broker = Broker::new();
        let (replica, term) = broker.start(true).await;
        let before = replica.last_applied();
        broker.disk.faults().fail_always(DiskOperation::SyncData, io::ErrorKind::Other);
        replica.set_idle(is_idle);
        propose(&replica, term, "a").await;
        assert!(matches!(broker.next_event(&replica).await, ReplicationEvent::Failed { .. }));
        assert_eq!(replica.last_applied(), before);
    }
}

#[tokio::test]
async fn an_entry_that_the_journal_rejects_is_not_skipped() {
    let mut broker = Broker::new();
    let (replica, term) = broker.start(true).await;
    let (before, next_index) = (replica.last_applied(), broker.stream.next_index());
    let oversized = Bytes::from(vec![0; broker.journal.entry_bytes_max() + 1]);
    replica.propose(term, oversized).await.unwrap();
    propose(&replica, term, "later").await;
    for _ in 0..2 {
        assert!(matches!(broker.next_event(&replica).await, ReplicationEvent::Failed { .. }));
    }
    assert_eq!((replica.last_applied(), broker.stream.next_index()), (before, next_index));
}

#[tokio::test]
async fn it_rejects_other_terms_leaders_and_members() {
    let mut broker = Broker::new();
    let (replica, term) = broker.start(true).await;
    let next_index = broker.stream.next_index();
    assert!(replica.step_down().await.is_err());
    assert!(replica.add_learner(2).await.is_err());
    assert!(replica.remove_learner(2).await.is_err());
    assert!(replica.transfer_leader(2).await.is_err());
    assert!(replica.propose(term + 1, Bytes::from_static(b"a")).await.is_err());
    assert_eq!(broker.stream.next_index(), next_index);
}
