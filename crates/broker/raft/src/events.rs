//! Replication events, and their queue to the stream processor.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_protocol::EntryId;
use tokio::sync::Notify;

use crate::limits;

/// Events in order. Whoever replays entries into it waits for room; events of the leader's own
/// entries never wait, their number is bounded by the rounds in flight.
///
/// A replaced state overtakes the entries before it, which are in it: nothing may be applied to the
/// new state that the old one still lacked.
pub struct EventQueue {
    state: Mutex<State>,
    wake: Arc<Notify>,
    room: Notify,
    drained: Notify,
}

#[derive(Default)]
struct State {
    is_held: bool,
    replaced: Option<EntryId>,
    /// The last entry that was reported as committed, or as part of a replaced state.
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

    /// Adds an event.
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
        drop(state);
        self.wake.notify_one();
    }

    /// The entry as of which the state was replaced, if it was and nobody has heard.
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

    /// Gives nothing out while the state in the store is replaced, which may take more than one
    /// attempt.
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

    /// Nothing waits.
    pub fn is_empty(&self) -> bool {
        let state = self.state.lock();
        state.is_held || (state.events.is_empty() && state.replaced.is_none())
    }

    /// Waits until what waits is less than one read of the log.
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

impl std::fmt::Debug for EventQueue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EventQueue")
            .field("events", &self.state.lock().events.len())
            .finish_non_exhaustive()
    }
}

/// What a replica hears, in this order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicationEvent {
    /// The next entry is committed.
    Committed {
        /// Its place.
        entry: EntryId,
        /// The batch; empty for entries of the replication itself.
        batch: Bytes,
        /// Proposed by this replica since it leads: its events are applied already.
        own: bool,
    },
    /// This replica leads, and every entry of earlier terms was heard before this.
    Leading {
        /// The term.
        term: u64,
    },
    /// This replica does not lead the term any more, nor one before it: what it proposed and did not
    /// hear of may be lost.
    Following {
        /// The term.
        term: u64,
    },
    /// Leadership is about to go to another replica: nothing should be proposed until it has, or
    /// until this is taken back.
    HandingOver(bool),
    /// The state in the store was replaced by that of the leader, as of this entry.
    StateReplaced {
        /// The last entry in it.
        entry: EntryId,
    },
    /// The log cannot be written for this reason, which passes (appends are repeated until it has), or can
    /// be written again.
    Stalled(Option<String>),
    /// The replica has stopped for good.
    Failed {
        /// Why, for people.
        reason: String,
    },
}
