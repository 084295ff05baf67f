//! Replication events, and their queue to the stream processor.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_protocol::EntryId;
use tokio::sync::Notify;

use crate::limits;

/// A FIFO queue of events. Replayed entries are subject to backpressure. The leader's own entries
/// are not, because its in-flight proposals bound them.
///
/// An installed snapshot discards the queued entries, which it already contains, and is delivered
/// first. Otherwise they would be applied twice.
pub struct EventQueue {
    state: Mutex<State>,
    wake: Arc<Notify>,
    room: Notify,
    drained: Notify,
}

#[derive(Default)]
struct State {
    is_held: bool,
    /// The consumer is running, and will check the queue before it waits.
    is_consumer_awake: bool,
    replaced: Option<EntryId>,
    /// The last entry reported as committed, or covered by an installed snapshot.
    committed: Option<EntryId>,
    events: VecDeque<ReplicationEvent>,
    bytes: usize,
}

impl EventQueue {
    /// A queue that signals `wake` when something was added.
    #[must_use]
    pub fn new(wake: Arc<Notify>) -> Self {
        let (room, drained) = Default::default();
        Self { state: Mutex::default(), wake, room, drained }
    }

    /// The last entry that was reported as committed since the start.
    pub(crate) fn last_committed(&self) -> Option<EntryId> {
        self.state.lock().committed
    }

    /// Reports a panic in its scope as a failure. openraft does not notice one in its tasks, so the replica would look healthy.
    pub(crate) fn fail_on_panic(&self) -> impl Drop + '_ {
        FailOnPanic(self)
    }

    /// Enqueues an event without blocking.
    pub fn push(&self, event: ReplicationEvent) {
        let mut state = self.state.lock();
        if let ReplicationEvent::Committed { entry, .. }
        | ReplicationEvent::StateReplaced { entry } = event
        {
            state.committed = Some(entry);
        }
        if let ReplicationEvent::StateReplaced { entry } = event {
            state.replaced = Some(entry);
            state.events.retain(|event| !matches!(event, ReplicationEvent::Committed { .. }));
            state.bytes = 0;
            self.room.notify_one();
        } else {
            state.bytes += bytes_of(&event);
            state.events.push_back(event);
        }
        let wakes = !state.is_consumer_awake;
        drop(state);
        if wakes {
            self.wake.notify_one();
        }
    }

    /// Runs `work` for the consumer, which must check the queue afterwards: events that arrive meanwhile do not wake it.
    pub(crate) fn without_waking(&self, work: impl FnOnce()) {
        self.state.lock().is_consumer_awake = true;
        work();
        self.state.lock().is_consumer_awake = false;
    }

    /// Takes the pending snapshot notification: the last entry that the snapshot covers.
    pub fn take_replaced(&self) -> Option<EntryId> {
        self.state.lock().replaced.take()
    }

    /// Takes the next event.
    pub fn pop(&self) -> Option<ReplicationEvent> {
        let mut state = self.state.lock();
        if state.is_held {
            return None;
        }
        if let Some(entry) = state.replaced.take() {
            return Some(ReplicationEvent::StateReplaced { entry });
        }
        let event = state.events.pop_front()?;
        state.bytes -= bytes_of(&event);
        if state.bytes < skep_env::knob!(limits::REPLAY_READ_BYTES) {
            self.room.notify_one();
        }
        if state.events.is_empty() {
            self.drained.notify_one();
        }
        Some(event)
    }

    /// Pauses delivery during a snapshot installation, which may take several attempts.
    pub fn hold(&self, is_held: bool) {
        self.state.lock().is_held = is_held;
        self.wake.notify_one();
    }

    /// Waits until every event was taken.
    pub async fn wait_until_empty(&self) {
        while !self.is_empty() {
            self.drained.notified().await;
        }
    }

    /// Whether [`EventQueue::pop`] would return nothing.
    pub fn is_empty(&self) -> bool {
        let state = self.state.lock();
        state.is_held || (state.events.is_empty() && state.replaced.is_none())
    }

    /// Backpressure: waits until the queued entries are smaller than one log read.
    pub async fn wait_for_room(&self) {
        while self.state.lock().bytes >= skep_env::knob!(limits::REPLAY_READ_BYTES) {
            self.room.notified().await;
        }
    }
}

struct FailOnPanic<'a>(&'a EventQueue);

impl Drop for FailOnPanic<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let reason = "an invariant of the replicated log was violated; report the panic in this node's log, and \
                          restart the node";
            self.0.push(ReplicationEvent::Failed { reason: reason.to_owned() });
        }
    }
}

fn bytes_of(event: &ReplicationEvent) -> usize {
    match event {
        ReplicationEvent::Committed { batch, own: false, .. } => batch.len(),
        _ => 0,
    }
}

/// An ordered notification from a replica to its stream processor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicationEvent {
    /// The next entry is committed.
    Committed {
        /// Its term and index.
        entry: EntryId,
        /// The payload; empty for no-op entries, membership entries and skipped batches.
        batch: Bytes,
        /// This replica proposed it in its current leadership, so its events are already applied.
        own: bool,
    },
    /// This replica is the leader, and all entries of earlier terms have been delivered.
    Leading {
        /// The term.
        term: u64,
    },
    /// This replica no longer leads this term or an earlier one. Proposals that have not been
    /// delivered as committed may be lost.
    Following {
        /// The term.
        term: u64,
    },
    /// A leadership transfer starts (`true`) or is aborted (`false`). Nothing should be proposed
    /// while it is in progress.
    HandingOver(bool),
    /// A snapshot from the leader has replaced the state in the store.
    StateReplaced {
        /// The last entry that the snapshot covers.
        entry: EntryId,
    },
    /// Appends fail for this transient reason and are being retried. `None` means that they succeed
    /// again.
    Stalled(Option<String>),
    /// The replica has stopped permanently.
    Failed {
        /// The cause, as a message for the operator.
        reason: String,
    },
}
