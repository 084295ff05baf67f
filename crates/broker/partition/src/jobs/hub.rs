//! The job streams of a node, with round-robin assignment and credit-based flow control.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use skep_broker_api::BrokerError;
use tokio::sync::mpsc;

use crate::jobs::access::warn_unauthorized;
use crate::jobs::activated::{ActivatedJobs, Credit};
use crate::jobs::announce::Announcements;
use crate::jobs::stream::{JobStream, JobStreamSpec, JobStreamStatus};
use crate::limits;
use crate::limits::BROKERS_MAX;

/// Called with a job type when one of its streams has credit again after jobs had to wait.
pub(crate) type CreditListener = Box<dyn Fn(&str) + Send + Sync>;

/// Announcements and streams of all partitions of a node.
pub struct JobHub {
    /// The long polls.
    pub announcements: Arc<Announcements>,
    /// Number of streams, to skip the lock while there is none.
    stream_count: AtomicUsize,
    state: Mutex<State>,
    on_credit: CreditListener,
    listener: OnceLock<Arc<dyn StreamListener>>,
}

#[derive(Default)]
struct State {
    next_id: u64,
    types: BTreeMap<String, StreamsOfType>,
    type_of_stream: BTreeMap<u64, String>,
    closed: bool,
}

#[derive(Default)]
struct StreamsOfType {
    /// In the order of their ids.
    groups: Vec<Group>,
    /// The group that was served first in the last round.
    first: usize,
    /// Jobs became available while no stream had credit.
    starving: bool,
}

/// Streams that may get the same jobs, served round-robin. Tenants, rights and leases tell groups apart.
struct Group {
    /// The id of its first stream.
    id: u64,
    streams: Vec<Arc<StreamSlot>>,
    /// The index of the stream that was served last.
    cursor: usize,
}

impl StreamsOfType {
    fn streams(&self) -> impl Iterator<Item = &Arc<StreamSlot>> {
        self.groups.iter().flat_map(|group| &group.streams)
    }

    fn add(&mut self, slot: Arc<StreamSlot>) {
        let is_alike = |group: &&mut Group| {
            group.streams.first().is_some_and(|it| it.spec.selects_like(&slot.spec))
        };
        match self.groups.iter_mut().find(is_alike) {
            Some(group) => group.streams.push(slot),
            None => self.groups.push(Group { id: slot.id, streams: vec![slot], cursor: 0 }),
        }
    }
}

/// Observes the streams that clients open on this node, to register them on other nodes.
pub trait StreamListener: Send + Sync {
    /// A stream was opened.
    fn opened(&self, stream: u64, spec: &JobStreamSpec);

    /// A stream was closed.
    fn closed(&self, stream: u64);
}

/// Where the jobs of a stream go.
enum Sink {
    /// To a client of this node.
    Local(mpsc::Sender<ActivatedJobs>),
    /// To the node where the client is.
    Remote(Box<dyn Fn(ActivatedJobs) + Send + Sync>),
}

/// The broker's end of a stream.
pub(crate) struct StreamSlot {
    id: u64,
    pub(crate) spec: JobStreamSpec,
    sink: Sink,
    /// The number of jobs that it may still take; changed only under the hub's lock.
    credit: Mutex<u32>,
}

impl StreamSlot {
    /// Sends jobs to the stream. If it is closed, they are dropped and so yielded.
    pub(crate) fn push(&self, jobs: ActivatedJobs) {
        match &self.sink {
            // The channel's capacity covers all credit, on this node and on the others.
            Sink::Local(sender) => drop(sender.try_send(jobs)),
            Sink::Remote(send) => send(jobs),
        }
    }
}

impl JobHub {
    /// A hub without streams. `on_credit` is called when a full stream has credit again.
    pub fn new(on_credit: CreditListener) -> Arc<Self> {
        Arc::new(Self {
            announcements: Arc::default(),
            stream_count: AtomicUsize::new(0),
            state: Mutex::default(),
            on_credit,
            listener: OnceLock::new(),
        })
    }

    /// Sets the stream listener. Only the first call has an effect.
    pub fn listen(&self, listener: Arc<dyn StreamListener>) {
        let _ = self.listener.set(listener);
    }

    /// Opens a stream of a client of this node.
    pub fn open(self: &Arc<Self>, spec: JobStreamSpec) -> Result<JobStream, BrokerError> {
        let (sender, receiver) = mpsc::channel(limits::STREAM_JOBS_MAX as usize * BROKERS_MAX);
        let id = self.add(spec.clone(), Sink::Local(sender))?;
        if !spec.is_authorized() {
            warn_unauthorized(&spec.caller, &spec.job_type, &spec.worker);
        }
        if let Some(listener) = self.listener.get() {
            listener.opened(id, &spec);
        }
        Ok(JobStream::new(receiver, self.clone(), id))
    }

    /// Opens a stream whose client is on another node.
    pub fn open_remote(
        &self,
        spec: JobStreamSpec,
        send: impl Fn(ActivatedJobs) + Send + Sync + 'static,
    ) -> Result<u64, BrokerError> {
        self.add(spec, Sink::Remote(Box::new(send)))
    }

    fn add(&self, spec: JobStreamSpec, sink: Sink) -> Result<u64, BrokerError> {
        let mut state = self.state.lock();
        if state.closed {
            return Err(BrokerError::unavailable("the broker is stopping"));
        }
        if state.type_of_stream.len() >= limits::STREAMS_MAX {
            return Err(BrokerError::exhausted(format!(
                "{} job streams are open, which is the limit; close some or use another node",
                limits::STREAMS_MAX
            )));
        }
        state.next_id += 1;
        let id = state.next_id;
        let job_type = spec.job_type.clone();
        let slot = StreamSlot { id, spec, sink, credit: Mutex::new(limits::STREAM_JOBS_MAX) };
        state.types.entry(job_type.clone()).or_default().add(Arc::new(slot));
        state.type_of_stream.insert(id, job_type);
        self.count(state.type_of_stream.len());
        Ok(id)
    }

    /// Delivers jobs from another node to a local stream, and returns whether the stream exists. If not, the jobs are
    /// dropped and so returned.
    pub fn deliver(&self, stream: u64, jobs: ActivatedJobs) -> bool {
        let state = self.state.lock();
        let of_type = state.type_of_stream.get(&stream).and_then(|it| state.types.get(it));
        let slot = of_type.and_then(|it| it.streams().find(|slot| slot.id == stream)).cloned();
        // Unlock first: dropped jobs are yielded, which may re-enter this hub.
        drop(state);
        let is_open = slot.is_some();
        if let Some(slot) = slot {
            slot.push(jobs);
        }
        is_open
    }

    /// The streams of clients of this node.
    pub fn local_streams(&self) -> Vec<(u64, JobStreamSpec)> {
        let here = |slot: &Arc<StreamSlot>| matches!(slot.sink, Sink::Local(_));
        let slots = self.slots().into_iter().filter(here);
        slots.map(|slot| (slot.id, slot.spec.clone())).collect()
    }

    /// All streams, oldest first.
    fn slots(&self) -> Vec<Arc<StreamSlot>> {
        let state = self.state.lock();
        let mut slots: Vec<_> =
            state.types.values().flat_map(StreamsOfType::streams).cloned().collect();
        slots.sort_by_key(|slot| slot.id);
        slots
    }

    fn count(&self, streams: usize) {
        self.stream_count.store(streams, Ordering::Release);
        #[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
        metrics::gauge!(crate::metrics::JOB_STREAMS).set(streams as f64);
    }

    pub(crate) fn remove(&self, id: u64) {
        self.forget(id);
        if let Some(listener) = self.listener.get() {
            listener.closed(id);
        }
    }

    /// Closes a stream whose client is on another node.
    pub fn remove_remote(&self, id: u64) {
        self.forget(id);
    }

    fn forget(&self, id: u64) {
        let mut state = self.state.lock();
        let Some(job_type) = state.type_of_stream.remove(&id) else { return };
        self.count(state.type_of_stream.len());
        if let Some(of_type) = state.types.get_mut(&job_type) {
            of_type.groups.retain_mut(|group| {
                group.streams.retain(|slot| slot.id != id);
                !group.streams.is_empty()
            });
            if of_type.groups.is_empty() {
                state.types.remove(&job_type);
            }
        }
    }

    /// The stream groups of a job type. The order rotates with each call, because their jobs may overlap.
    pub(crate) fn groups(&self, job_type: &str) -> Vec<u64> {
        if self.stream_count.load(Ordering::Acquire) == 0 {
            return Vec::new();
        }
        let mut state = self.state.lock();
        let Some(of_type) = state.types.get_mut(job_type) else { return Vec::new() };
        of_type.first = (of_type.first + 1) % of_type.groups.len();
        let mut ids: Vec<u64> = of_type.groups.iter().map(|group| group.id).collect();
        ids.rotate_left(of_type.first);
        ids
    }

    /// Picks the next stream of a group that has credit, and reserves credit for the returned number of jobs. Returns
    /// `None` if no stream has any; the [`CreditListener`] is called when that changes.
    pub(crate) fn reserve_credit(
        &self,
        job_type: &str,
        group: u64,
    ) -> Option<(Arc<StreamSlot>, u32)> {
        let mut state = self.state.lock();
        let of_type = state.types.get_mut(job_type)?;
        let at = of_type.groups.binary_search_by_key(&group, |group| group.id).ok()?;
        let group = &mut of_type.groups[at];
        for _ in 0..group.streams.len() {
            group.cursor = (group.cursor + 1) % group.streams.len();
            let slot = &group.streams[group.cursor];
            let mut credit = slot.credit.lock();
            let granted = (*credit).min(limits::PUSH_JOBS_MAX);
            if granted > 0 {
                *credit -= granted;
                drop(credit);
                return Some((slot.clone(), granted));
            }
        }
        of_type.starving = true;
        None
    }

    /// Releases the credit of jobs that have left the stream, or that were granted and not used.
    pub(crate) fn release_credit(&self, slot: &StreamSlot, jobs: u32) {
        if jobs == 0 {
            return;
        }
        let mut state = self.state.lock();
        *slot.credit.lock() += jobs;
        let job_type = &slot.spec.job_type;
        let starved = state
            .types
            .get_mut(job_type)
            .is_some_and(|of_type| std::mem::take(&mut of_type.starving));
        drop(state);
        if starved {
            (self.on_credit)(job_type);
        }
    }

    /// Wraps the credit of `jobs` jobs, to be released when they leave the stream.
    pub(crate) fn credit(self: &Arc<Self>, slot: &Arc<StreamSlot>, jobs: u32) -> Credit {
        let (hub, slot) = (self.clone(), slot.clone());
        Credit(Box::new(move || hub.release_credit(&slot, jobs)))
    }

    /// The open streams.
    pub fn status(&self) -> Vec<JobStreamStatus> {
        let status = |slot: Arc<StreamSlot>| JobStreamStatus {
            id: slot.id,
            spec: slot.spec.clone(),
            jobs_in_flight: limits::STREAM_JOBS_MAX - *slot.credit.lock(),
            elsewhere: matches!(slot.sink, Sink::Remote(_)),
        };
        self.slots().into_iter().map(status).collect()
    }

    /// Ends all streams and refuses new ones.
    pub fn close(&self) {
        let mut state = self.state.lock();
        state.closed = true;
        state.types.clear();
        state.type_of_stream.clear();
        self.count(0);
    }
}
