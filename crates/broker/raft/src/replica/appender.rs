//! Journal appends that are retried while the disk is full or file descriptors are exhausted.
//!
//! openraft treats a failed append as fatal. So appends that fail with a transient error are queued
//! and retried in order. They were never acknowledged, so nothing is lost or duplicated. The
//! partition rejects new commands meanwhile.

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use openraft::storage::IOFlushed;
use parking_lot::Mutex;
use skep_storage::StreamHandle;
use skep_storage::journal::{Done, is_passing};
use tokio::sync::Notify;

use crate::events::{EventQueue, ReplicationEvent};
use crate::limits;
use crate::replica::types::TypeConfig;
use crate::replica::write_fence::WriteFence;

/// Receives the result of an append.
pub(crate) enum Flushed {
    Raft(IOFlushed<TypeConfig>),
    Standalone(Done),
}

impl Flushed {
    fn io_completed(self, result: io::Result<()>) {
        match self {
            Self::Raft(flushed) => flushed.io_completed(result),
            Self::Standalone(done) => done(result),
        }
    }
}

/// Appends to one journal stream. Everything except the journal's callbacks runs on the thread of
/// one `current_thread` runtime.
#[derive(Clone)]
pub(crate) struct Appender(Arc<Shared>);

struct Shared {
    stream: StreamHandle,
    fence: WriteFence,
    events: Arc<EventQueue>,
    runtime: tokio::runtime::Handle,
    state: Mutex<State>,
    /// Signalled when `pending` becomes empty.
    settled: Notify,
}

#[derive(Default)]
struct State {
    /// Appends that are not durable, in order.
    pending: VecDeque<Pending>,
    /// How many of them await the journal's callback.
    in_flight: usize,
    /// The journal rejects appends with a transient error.
    stalled: bool,
    /// An append has failed permanently.
    has_failed: bool,
    /// A retry is scheduled.
    probing: bool,
    /// The next append may block this thread.
    is_inline: bool,
}

struct Pending {
    first_index: u64,
    entries: Vec<Bytes>,
    flushed: Flushed,
}

impl Appender {
    /// Must be called inside the runtime that will run the retries.
    pub(crate) fn new(stream: StreamHandle, fence: WriteFence, events: Arc<EventQueue>) -> Self {
        let runtime = tokio::runtime::Handle::current();
        let (state, settled) = Default::default();
        Self(Arc::new(Shared { stream, fence, events, runtime, state, settled }))
    }

    /// Appends, now or as soon as the journal can.
    pub(crate) fn append(&self, first_index: u64, entries: Vec<Bytes>, flushed: Flushed) {
        let mut state = self.0.state.lock();
        state.pending.push_back(Pending { first_index, entries: entries.clone(), flushed });
        if state.stalled {
            return;
        }
        state.in_flight += 1;
        let is_inline = std::mem::take(&mut state.is_inline);
        drop(state);
        if is_inline {
            let append = |done| self.0.stream.append_inline(first_index, entries, done);
            self.0.fence.submit(self.when_done(first_index), append);
        } else {
            self.submit(first_index, entries);
        }
    }

    /// Sets whether the next append may write on this thread.
    pub(crate) fn set_inline(&self, is_inline: bool) {
        self.0.state.lock().is_inline = is_inline;
    }

    /// Waits until every append is durable or has failed permanently. openraft assumes that a
    /// durable vote implies that all earlier appends are durable.
    pub(crate) async fn settled(&self) {
        loop {
            let settled = self.0.settled.notified();
            if self.0.state.lock().pending.is_empty() {
                return;
            }
            settled.await;
        }
    }

    /// Whether all appended entries up to this index are durable.
    pub(crate) fn is_flushed(&self, index: u64) -> bool {
        let state = self.0.state.lock();
        !state.has_failed && state.pending.iter().all(|pending| pending.first_index > index)
    }

    pub(crate) fn is_stalled(&self) -> bool {
        self.0.state.lock().stalled
    }

    fn pop(&self, state: &mut State) -> Option<Pending> {
        let pending = state.pending.pop_front();
        if state.pending.is_empty() {
            self.0.settled.notify_waiters();
        }
        pending
    }

    /// Reads pending entries in `[from, to)`: at least one if `from` is pending.
    pub(crate) fn read(&self, from: u64, to: u64) -> Vec<(u64, Bytes)> {
        let state = self.0.state.lock();
        let waits = |pending: &&Pending| {
            pending.first_index <= from && from < pending.first_index + pending.entries.len() as u64
        };
        let Some(pending) = state.pending.iter().rev().find(waits) else { return Vec::new() };
        let indexes = pending.first_index..to;
        let entries = indexes.zip(&pending.entries).filter(|(index, _)| *index >= from);
        entries.map(|(index, bytes)| (index, bytes.clone())).collect()
    }

    /// Drops the stalled appends from `index` on, because a new leader truncates them.
    pub(crate) fn forget_from(&self, index: u64) {
        let mut state = self.0.state.lock();
        if state.stalled && state.in_flight == 0 {
            state.pending.retain(|pending| pending.first_index < index);
            if state.pending.is_empty() {
                self.0.settled.notify_waiters();
            }
        }
    }

    fn submit(&self, first_index: u64, entries: Vec<Bytes>) {
        let append = |done| self.0.stream.append(first_index, entries, done);
        self.0.fence.submit(self.when_done(first_index), append);
    }

    fn when_done(&self, first_index: u64) -> Done {
        let appender = self.clone();
        Box::new(move |result| appender.done(first_index, result))
    }

    /// The journal's callback. It runs on the writing thread, in append order.
    fn done(&self, first_index: u64, result: io::Result<()>) {
        let mut state = self.0.state.lock();
        state.in_flight -= 1;
        let Some(front) = state.pending.front() else { return };
        let is_front = front.first_index == first_index;
        match result {
            Ok(()) if is_front => {
                let pending = self.pop(&mut state);
                let was_stalled = state.stalled;
                drop(state);
                if let Some(pending) = pending {
                    pending.flushed.io_completed(Ok(()));
                }
                if was_stalled {
                    let appender = self.clone();
                    self.0.runtime.spawn(async move { appender.resume() });
                }
            }
            Err(error) if is_passing(&error) || !is_front => {
                // The appends after a failed one fail too, because they would leave a gap.
                let first_to_see = !std::mem::replace(&mut state.stalled, true);
                let probe = state.in_flight == 0 && !std::mem::replace(&mut state.probing, true);
                drop(state);
                if first_to_see {
                    tracing::warn!(%error, "the log cannot be written; retrying");
                    self.0.events.push(ReplicationEvent::Stalled(Some(reason(&error))));
                }
                if probe {
                    self.probe_later();
                }
            }
            other => {
                state.has_failed = true;
                let pending = self.pop(&mut state);
                drop(state);
                let error = other.err().unwrap_or_else(|| {
                    io::Error::other("the journal finished appends out of order")
                });
                if let Some(pending) = pending {
                    pending.flushed.io_completed(Err(error));
                }
            }
        }
    }

    fn probe_later(&self) {
        let appender = self.clone();
        self.0.runtime.spawn(async move {
            tokio::time::sleep(Duration::from_millis(limits::DISK_FULL_PROBE_MS)).await;
            appender.probe();
        });
    }

    /// Retries the first failed append; the others are resubmitted when it succeeds.
    fn probe(&self) {
        let mut state = self.0.state.lock();
        state.probing = false;
        let done = self.drop_written(&mut state);
        let next = state.pending.front().map(|it| (it.first_index, it.entries.clone()));
        if next.is_some() {
            state.in_flight += 1;
        }
        drop(state);
        for flushed in done {
            flushed.io_completed(Ok(()));
        }
        match next {
            Some((first_index, entries)) => self.submit(first_index, entries),
            None => self.resume(),
        }
    }

    /// Drops the pending entries below the stream's next index. They are either the durable prefix
    /// of a partially written append, or were committed by other replicas, checkpointed and purged
    /// before this one wrote them. No append may be in flight.
    fn drop_written(&self, state: &mut State) -> Vec<Flushed> {
        let next_index = self.0.stream.next_index();
        let mut done = Vec::new();
        while let Some(front) = state.pending.front_mut() {
            let written = next_index.saturating_sub(front.first_index);
            let count = usize::try_from(written).unwrap_or(usize::MAX);
            if count < front.entries.len() {
                front.entries.drain(..count);
                front.first_index += written;
                break;
            }
            done.extend(self.pop(state).map(|pending| pending.flushed));
        }
        done
    }

    /// Ends the stall and resubmits the pending appends. It runs on the appending thread, so no new
    /// append can overtake them.
    fn resume(&self) {
        let waiting: Vec<_> = {
            let mut state = self.0.state.lock();
            state.stalled = false;
            state.in_flight += state.pending.len();
            state.pending.iter().map(|it| (it.first_index, it.entries.clone())).collect()
        };
        tracing::info!("the log can be written again");
        self.0.events.push(ReplicationEvent::Stalled(None));
        for (first_index, entries) in waiting {
            self.submit(first_index, entries);
        }
    }
}

/// The cause of a stall, as a message for the operator.
fn reason(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
            "the disk is full (free some space, or move the data folder to a larger disk)"
                .to_owned()
        }
        _ => error.to_string(),
    }
}
