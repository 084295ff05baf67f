//! The stream processor over a replication that commits when it is told to.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use skep_broker_api::BrokerError;
use skep_engine::{Backing, Response};
use skep_env::MemoryDisk;
use skep_protocol::{Command, EntryId, MessageIntent, MessageRecord, NO_KEY, PartitionId, Payload};
use skep_raft::{MemoryReplication, Replication, ReplicationEvent};
use skep_storage::{MemoryStore, WriteBatch};
use tokio::sync::oneshot;

use crate::feed::Feeds;
use crate::handle::{
    CheckpointError, ClientRequest, ControlMessage, Inbox, RequestLimiter, SharedStatus,
};
use crate::jobs::{CommandResult, JobHub};
use crate::limits::{ROUND_BYTES_MAX, ROUND_VALUE_BYTES_MAX};
use crate::processor::checkpoint::{CheckpointJob, CheckpointSettings};
use crate::processor::event_loop::Partition;
use crate::processor::parts::PartitionParts;
use crate::processor::space::DiskBudget;
use crate::processor::tests::counter::{Counter, HEAVY, HELD_UP, SCOPES, Time};
use crate::state::{Store, StoredMeta};
use crate::transport::Transport;

/// Counts what is sent.
#[derive(Default)]
struct Sent(Mutex<u64>);

impl Transport for Sent {
    fn send(&self, _: PartitionId, _: Command) {
        *self.0.lock() += 1;
    }
}

/// A partition that a test drives: it runs whenever the test yields.
struct Bench {
    inbox: Arc<Inbox>,
    limiter: Arc<RequestLimiter>,
    status: Arc<SharedStatus>,
    replication: Arc<MemoryReplication>,
    sent: Arc<Sent>,
    store: Store,
    /// Checkpoints fail.
    fails: Arc<AtomicBool>,
    running: tokio::task::JoinHandle<()>,
}

type Receiver = oneshot::Receiver<Result<CommandResult, BrokerError>>;

impl Bench {
    /// Must run inside a `LocalSet`.
    fn start(checkpoint_log_bytes: u64) -> Self {
        Self::start_with(checkpoint_log_bytes, 10_000)
    }

    fn start_with(checkpoint_log_bytes: u64, round_bytes_max: usize) -> Self {
        let inbox = Inbox::new();
        let replication = Arc::new(MemoryReplication::held(inbox.wake.clone()));
        let time = Arc::new(Time::default());
        let disk = Arc::new(MemoryDisk::new());
        let store = Store::new(Arc::new(MemoryStore::new()), disk, PathBuf::from("/snapshots"));
        let (limiter, status, sent) = (
            Arc::new(RequestLimiter::new()),
            Arc::new(SharedStatus::new(1, Arc::default())),
            Arc::new(Sent::default()),
        );
        let (of_engine, of_writer) = (store.clone(), store.clone());
        let fails = Arc::new(AtomicBool::new(false));
        let failing = fails.clone();
        let parts = PartitionParts {
            id: 1,
            clock: time.clone(),
            inbox: inbox.clone(),
            limiter: limiter.clone(),
            status: status.clone(),
            hub: JobHub::new(Box::new(|_| {})),
            transport: sent.clone(),
            replication: replication.clone(),
            factory: Box::new(move || Ok(Counter::load(&of_engine).timed(time.clone()))),
            checkpoints: CheckpointSettings {
                log_bytes: checkpoint_log_bytes,
                interval_us: u64::MAX,
                generation: Box::new(|| 0),
                write: Box::new(move |job: CheckpointJob| {
                    let result = match failing.load(Ordering::Relaxed) {
                        true => Err(CheckpointError::WriterEnded),
                        false => of_writer.write(&job.checkpoint).map_err(CheckpointError::from),
                    };
                    job.inbox.control(ControlMessage::CheckpointDone(result));
                }),
                release: Box::new(drop),
            },
            checkpoint: None,
            backup: None,
            memory: crate::processor::memory::MemoryShare::new(usize::MAX),
            round_bytes_max,
            feeds: Feeds::none(),
            feature_level: Box::new(|| skep_protocol::FeatureLevel::LATEST),
            keys: crate::processor::keys::KeyPolicy::default(),
            first_command: None,
            on_protected_state: Box::new(|| {}),
            disk_budget: Box::new(|_| DiskBudget::default()),
            view_has_written: Box::new(|_| true),
        };
        let running = tokio::task::spawn_local(Partition::new(parts).unwrap().run());
        Self { inbox, limiter, status, replication, sent, store, fails, running }
    }

    fn publish(&self, name: &str) -> Receiver {
        self.publish_record(MessageRecord { name: name.to_owned(), ..MessageRecord::default() })
    }

    fn publish_record(&self, value: MessageRecord) -> Receiver {
        let payload = Payload::Message(MessageIntent::Publish, value);
        self.limiter.accept(&payload, 1).unwrap();
        let (reply, receiver) = crate::jobs::ResultSender::channel();
        let command = Command::new(NO_KEY, payload);
        let request = ClientRequest { command, reply, bytes: 1, accepted_us: 0 };
        assert!(self.inbox.request(Box::new(request)).is_ok());
        receiver
    }

    /// Lets the partition do what it can.
    async fn settle(&self) {
        for _ in 0..50 {
            tokio::task::yield_now().await;
        }
    }

    async fn stop(self) -> Store {
        self.inbox.control(ControlMessage::Stop);
        while !self.running.is_finished() {
            self.replication.commit(usize::MAX);
            tokio::task::yield_now().await;
        }
        self.running.await.unwrap();
        self.store
    }
}

async fn with_local(test: impl Future<Output = ()>) {
    tokio::task::LocalSet::new().run_until(test).await;
}

fn count_of(store: &Store, name: &str) -> u64 {
    let value = store.get(1, name.as_bytes()).unwrap();
    value.map_or(0, |value| u64::from_le_bytes(value.try_into().unwrap()))
}

#[tokio::test]
async fn no_effect_comes_before_its_commit() {
    with_local(async {
        for seed in 0..20 {
            let mut random = SmallRng::seed_from_u64(seed);
            let bench = Bench::start(u64::MAX);
            bench.settle().await;
            let mut waiting = Vec::new();
            let (mut published, mut answered) = (0, 0);
            for _ in 0..60 {
                for _ in 0..random.random_range(0..5) {
                    waiting.push(bench.publish("m"));
                    published += 1;
                }
                bench.settle().await;
                let held_before = bench.replication.proposals_held();
                let committed = bench.replication.commit(random.random_range(0..3));
                bench.settle().await;
                let before = answered;
                waiting.retain_mut(|receiver| match receiver.try_recv() {
                    Ok(answer) => {
                        assert!(answer.is_ok());
                        answered += 1;
                        false
                    }
                    Err(_) => true,
                });
                assert_eq!(answered > before, committed > 0, "seed {seed}");
                assert!(committed <= held_before);
                assert_eq!(*bench.sent.0.lock(), answered / 3, "seed {seed}");
                if bench.replication.proposals_held() == 0 {
                    assert_eq!(answered, published, "seed {seed}");
                }
            }
            let store = bench.stop().await;
            assert_eq!(count_of(&store, "m"), published);
        }
    })
    .await;
}

#[tokio::test]
async fn a_lost_leadership_drops_what_was_not_committed() {
    with_local(async {
        for checkpoint_log_bytes in [u64::MAX, 1] {
            let bench = Bench::start(checkpoint_log_bytes);
            bench.settle().await;
            let kept = bench.publish("kept");
            bench.settle().await;
            bench.replication.commit(usize::MAX);
            assert!(kept.await.unwrap().is_ok());
            let lost = bench.publish("lost");
            bench.settle().await;
            bench.replication.lose_leadership();
            let error = lost.await.unwrap().err().unwrap();
            assert!(!error.not_accepted(), "nobody knows what a new leader has: {error:?}");
            bench.settle().await;
            assert!(bench.status.is_leader(), "it leads again, in the next term");
            assert_eq!(bench.limiter.usage().0, 0);
            let after = bench.publish("after");
            bench.settle().await;
            bench.replication.commit(usize::MAX);
            assert!(after.await.unwrap().is_ok());
            let store = bench.stop().await;
            assert_eq!(
                (count_of(&store, "kept"), count_of(&store, "lost"), count_of(&store, "after")),
                (1, 0, 1)
            );
        }
    })
    .await;
}

#[tokio::test]
async fn a_checkpoint_never_holds_what_is_not_committed() {
    with_local(async {
        let bench = Bench::start(1);
        bench.settle().await;
        let first = bench.publish("first");
        bench.settle().await;
        // The second is processed when the commit of the first makes a checkpoint due.
        let second = bench.publish("second");
        bench.settle().await;
        assert_eq!(bench.replication.commit(1), 1);
        assert!(first.await.unwrap().is_ok());
        bench.settle().await;
        assert_eq!(count_of(&bench.store, "first"), 0, "the checkpoint includes the second round");
        assert_eq!(bench.replication.commit(1), 1);
        assert!(second.await.unwrap().is_ok());
        bench.settle().await;
        assert_eq!((count_of(&bench.store, "first"), count_of(&bench.store, "second")), (1, 1));
        bench.stop().await;
    })
    .await;
}

#[tokio::test]
async fn state_after_a_stop_equals_the_log() {
    with_local(async {
        let bench = Bench::start(500);
        let answers: Vec<_> =
            (0..500).map(|number| bench.publish(["a", "b", "c"][number % 3])).collect();
        let store = bench.stop().await;
        for answer in answers {
            assert!(answer.await.unwrap().is_ok(), "what was accepted is finished");
        }
        let counts = ["a", "b", "c"].map(|name| count_of(&store, name));
        assert_eq!(counts, [167, 167, 166]);
        let meta = store.stored_meta().unwrap().unwrap();
        assert_eq!(Bytes::from(meta.engine), Bytes::copy_from_slice(&1_000u64.to_le_bytes()));
    })
    .await;
}

#[tokio::test]
async fn a_caller_that_gave_up_while_waiting_is_not_served() {
    with_local(async {
        let bench = Bench::start(u64::MAX);
        drop(bench.publish("gone"));
        let there = bench.publish("there");
        bench.settle().await;
        bench.replication.commit(usize::MAX);
        assert!(there.await.unwrap().is_ok());
        assert_eq!(bench.limiter.usage().0, 0);
        let store = bench.stop().await;
        assert_eq!((count_of(&store, "gone"), count_of(&store, "there")), (0, 1));
    })
    .await;
}

#[tokio::test]
async fn state_that_the_leader_sent_replaces_the_own() {
    with_local(async {
        let bench = Bench::start(u64::MAX);
        bench.settle().await;
        // The snapshot overtakes these entries.
        (0..=99).for_each(|_| bench.replication.commit_membership());
        let mut batch = WriteBatch::new();
        batch.put(1, "m", 41u64.to_le_bytes());
        let entry = EntryId { term: 1, index: 99 };
        let engine = 200u64.to_le_bytes().to_vec();
        let meta = StoredMeta { entry, replication: Vec::new(), engine };
        bench.store.tables.commit(batch, &meta.encode()).unwrap();
        bench.replication.events().push(ReplicationEvent::StateReplaced { entry });
        bench.settle().await;
        let answer = bench.publish("m");
        bench.settle().await;
        bench.replication.commit(usize::MAX);
        match answer.await.unwrap().unwrap() {
            CommandResult::Response(Response::Accepted { position, .. }) => {
                assert_eq!(position, 202)
            }
            _ => panic!("not accepted"),
        }
        let store = bench.stop().await;
        assert_eq!(count_of(&store, "m"), 42);
    })
    .await;
}

#[tokio::test]
async fn heavy_commands_are_answered_one_by_one_and_others_in_between() {
    with_local(async {
        let bench = Bench::start(u64::MAX);
        bench.settle().await;
        let mut heavy: Vec<_> = (0..4).map(|_| bench.publish(HEAVY)).collect();
        let mut others: Vec<_> = (0..3).map(|_| bench.publish("other")).collect();
        let mut seen = Vec::new();
        for _ in 0..4 {
            bench.settle().await;
            let rounds = bench.replication.proposals_held();
            bench.replication.commit(usize::MAX);
            let count = |waiting: &mut Vec<Receiver>| {
                waiting.retain_mut(|receiver| receiver.try_recv().is_err());
                waiting.len()
            };
            bench.inbox.wake.notify_one();
            tokio::task::yield_now().await;
            seen.push((rounds, count(&mut heavy), count(&mut others)));
        }
        // A round for the first heavy one, one for the others; then each of the rest has its own.
        assert_eq!(seen, [(2, 3, 0), (1, 2, 0), (1, 1, 0), (1, 0, 0)]);
        assert_eq!(bench.limiter.usage().0, 0);
        bench.stop().await;
    })
    .await;
}

#[tokio::test]
async fn on_a_busy_machine_no_command_becomes_heavy() {
    with_local(async {
        let bench = Bench::start(u64::MAX);
        bench.settle().await;
        let _answers: Vec<_> = (0..4).map(|_| bench.publish(HELD_UP)).collect();
        bench.settle().await;
        assert_eq!(bench.replication.proposals_held(), 4, "no round waits for the one before it");
        bench.replication.commit(usize::MAX);
        bench.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_checkpoint_that_fails_is_made_up_for_by_the_next_one() {
    with_local(async {
        let bench = Bench::start(1);
        bench.settle().await;
        bench.fails.store(true, Ordering::Relaxed);
        for name in ["first", "second"] {
            let answer = bench.publish(name);
            bench.settle().await;
            bench.replication.commit(usize::MAX);
            assert!(answer.await.unwrap().is_ok());
            bench.settle().await;
        }
        assert_eq!(count_of(&bench.store, "first"), 0);
        bench.fails.store(false, Ordering::Relaxed);
        // A second later there is another one.
        let heavy: Vec<_> = (0..6).map(|_| bench.publish(HEAVY)).collect();
        for answer in heavy {
            bench.settle().await;
            bench.replication.commit(usize::MAX);
            assert!(answer.await.unwrap().is_ok());
        }
        bench.settle().await;
        assert_eq!((count_of(&bench.store, "first"), count_of(&bench.store, "second")), (1, 1));
        bench.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_membership_entry_does_not_commit_the_rounds_in_flight() {
    with_local(async {
        let bench = Bench::start(1);
        bench.settle().await;
        let _kept = bench.publish("kept");
        bench.settle().await;
        let _lost = bench.publish("lost");
        bench.settle().await;
        bench.replication.commit(1);
        bench.replication.commit_membership();
        bench.settle().await;
        assert_eq!(bench.status.read().last_position, 2);
        assert_eq!(count_of(&bench.store, "lost"), 0);
        bench.replication.lose_leadership();
        bench.settle().await;
        let _after = bench.publish("after");
        bench.settle().await;
        let store = bench.stop().await;
        assert_eq!(["kept", "lost", "after"].map(|name| count_of(&store, name)), [1, 0, 1]);
    })
    .await;
}

#[tokio::test]
async fn a_value_counts_towards_the_size_of_a_round_for_each_scope_that_gets_it() {
    with_local(async {
        let bench = Bench::start_with(u64::MAX, ROUND_BYTES_MAX);
        bench.settle().await;
        let variables = vec![0; ROUND_VALUE_BYTES_MAX.div_ceil(2 * SCOPES)].into();
        let message = MessageRecord { name: "m".to_owned(), variables, ..Default::default() };
        let _responses: Vec<_> = (0..6).map(|_| bench.publish_record(message.clone())).collect();
        bench.settle().await;
        assert_eq!(bench.replication.proposals_held(), 3);
        assert_eq!(count_of(&bench.stop().await, "m"), 6);
    })
    .await;
}
