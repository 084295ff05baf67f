//! One connection to another node: its send queue, its pending requests, and its reader and writer tasks.

mod calls;
mod deduplication;
mod delay_queue;
mod deliveries;
mod faults;
mod kind;
mod outgoing;
mod run;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use skep_broker_api::NodeName;
use skep_env::watch;
use skep_partition::ActivatedJobs;
use tokio::sync::oneshot;

use crate::network::frame::{Frame, FrameKind, Hello, RightsCache};
use crate::network::link::calls::Calls;
use crate::network::link::deduplication::ReceivedIds;
use crate::network::link::deliveries::Deliveries;
use crate::network::link::outgoing::{Outgoing, OverflowPolicy, Unanswered, overflow_policy};

pub(crate) use calls::Reply;
pub(crate) use faults::LinkFaults;
pub use faults::fault_name;
pub use kind::{INTER_PARTITION_COMMANDS, InterPartitionCommand};
pub(crate) use outgoing::SendError;
pub(crate) use run::run;

/// A link to another node, open or closed.
pub struct Link {
    /// The peer's hello.
    pub peer: Hello,
    outgoing: Outgoing,
    /// Present when this node has fault points.
    faults: Option<LinkFaults>,
    calls: Calls,
    pub(crate) rights: RightsCache,
    /// Detects duplicate frames.
    pub(crate) received: ReceivedIds,
    /// The jobs that were sent to the peer and are not acknowledged.
    pub(crate) deliveries: Deliveries,
    /// The peer's job streams on this node, as pairs of its id and the local id.
    pub(crate) streams: Mutex<Vec<(u64, u64)>>,
    /// The job types that this node has subscribed to on the peer, until they are announced.
    subscriptions: Mutex<BTreeSet<String>>,
    /// The number of received frames, which shows that the peer is alive.
    frames_received: AtomicU64,
    /// The newest configuration version that the peer is known to have.
    config_version: AtomicU64,
    /// Why the link closed, once it has.
    broken: watch::Sender<Option<String>>,
}

impl Link {
    pub(crate) fn new(peer: Hello, faults: Option<LinkFaults>) -> Arc<Self> {
        Arc::new(Self {
            config_version: AtomicU64::new(peer.config_version),
            peer,
            outgoing: Outgoing::default(),
            faults,
            calls: Calls::default(),
            rights: RightsCache::default(),
            received: ReceivedIds::default(),
            deliveries: Deliveries::default(),
            streams: Mutex::default(),
            subscriptions: Mutex::default(),
            frames_received: AtomicU64::new(0),
            broken: watch::Sender::new(None),
        })
    }

    /// The peer's name.
    pub fn name(&self) -> NodeName {
        self.peer.name
    }

    /// The newest configuration version that the peer is known to have.
    pub(crate) fn config_version(&self) -> u64 {
        self.config_version.load(Ordering::Acquire)
    }

    /// Records that the peer has this configuration version.
    pub(crate) fn note_config_version(&self, version: u64) {
        self.config_version.fetch_max(version, Ordering::AcqRel);
    }

    /// Queues a frame. All outbound frames pass through here, and so through fault injection.
    fn push(&self, kind: FrameKind, frame: Bytes) -> Result<(), SendError> {
        match &self.faults {
            None => self.outgoing.push(kind, frame),
            Some(faults) => faults.push(&self.outgoing, kind, frame),
        }
    }

    /// Sends a one-way frame. If the queue is full, the frame is dropped; if the frame is required, the link is closed
    /// too.
    pub(crate) fn send(&self, frame: &Frame) -> Result<(), SendError> {
        let sent = self.push(frame.kind(), frame.encode());
        if sent == Err(SendError::Full) && overflow_policy(frame.kind()) == OverflowPolicy::Required
        {
            self.close("the send queue is full: the peer is not reading");
        }
        sent
    }

    /// Sends the frame that `encode` builds for a new delivery, and holds the jobs until the peer acknowledges them. They
    /// are yielded after an error, or if the link closes first.
    pub(crate) fn send_jobs(
        &self,
        mut jobs: ActivatedJobs,
        encode: impl FnOnce(u64, &ActivatedJobs) -> Bytes,
    ) -> Result<(), SendError> {
        let delivery = self.deliveries.number();
        let frame = encode(delivery, &jobs);
        jobs.strip();
        // Register them before sending, because the acknowledgement may arrive at once.
        self.deliveries.keep(delivery, jobs).map_err(|_| SendError::Broken)?;
        self.push(FrameKind::StreamJobs, frame)
            .inspect_err(|_| self.deliveries.settle(delivery, false))
    }

    /// Sends the request that `encode` builds for a new id. It is queued before this returns, so requests leave in call
    /// order.
    pub(crate) fn request(
        self: &Arc<Self>,
        kind: FrameKind,
        encode: impl FnOnce(u64) -> Bytes,
    ) -> Result<Call, SendError> {
        let (request, answer) = self.calls.begin()?;
        if let Err(unsent) = self.push(kind, encode(request)) {
            self.calls.cancel(request);
            return Err(unsent);
        }
        Ok(Call { link: self.clone(), request, answer, answered: false })
    }

    /// Notes that the peer has a command to answer soon, until the result is dropped.
    pub(crate) fn expect_answer(&self) -> Unanswered<'_> {
        self.outgoing.expect_answer()
    }

    /// Passes a response to its caller. If the caller is gone, it is dropped, which returns its jobs.
    pub(crate) fn finish(&self, request: u64, reply: Reply) {
        if !self.calls.finish(request, reply) {
            tracing::debug!(request, "dropped a response to a request that is no longer pending");
        }
    }

    /// Subscribes to a job type on the peer, if that is a broker and there is no subscription yet.
    pub(crate) fn subscribe(&self, job_type: &str) {
        if self.peer.name.broker().is_none()
            || !self.subscriptions.lock().insert(job_type.to_owned())
        {
            return;
        }
        if self.send(&Frame::Interest { job_type: job_type.to_owned() }).is_err() {
            self.subscriptions.lock().remove(job_type);
        }
    }

    /// Resends all open subscriptions.
    pub(crate) fn resubscribe(&self) {
        let subscriptions: Vec<_> = self.subscriptions.lock().iter().cloned().collect();
        for job_type in subscriptions {
            let _ = self.send(&Frame::Interest { job_type });
        }
    }

    /// Ends a subscription after its announcement. The next long poll subscribes again.
    pub(crate) fn end_subscription(&self, job_type: &str) {
        self.subscriptions.lock().remove(job_type);
    }

    /// The number of received frames.
    pub(crate) fn frames_received(&self) -> u64 {
        self.frames_received.load(Ordering::Acquire)
    }

    /// Closes the link: fails its pending requests, and yields its unacknowledged jobs.
    pub(crate) fn close(&self, reason: &str) {
        let first = self.broken.send_if_modified(|broken| {
            let first = broken.is_none();
            if first {
                *broken = Some(reason.to_owned());
            }
            first
        });
        if first {
            self.outgoing.close();
            self.calls.close();
            self.deliveries.close();
        }
    }

    pub(crate) fn is_broken(&self) -> bool {
        self.broken.borrow().is_some()
    }

    /// Why the link closed; empty while it is open.
    pub(crate) fn reason(&self) -> String {
        self.broken.borrow().clone().unwrap_or_default()
    }

    /// Resolves with the reason when the link closes.
    pub(crate) async fn broken(&self) -> String {
        let mut broken = self.broken.subscribe();
        match broken.wait_for(Option::is_some).await {
            Ok(reason) => reason.clone().unwrap_or_default(),
            Err(_) => String::new(),
        }
    }
}

/// A pending request. Dropping it discards the response.
pub(crate) struct Call {
    link: Arc<Link>,
    request: u64,
    answer: oneshot::Receiver<Reply>,
    answered: bool,
}

impl Call {
    /// The response; `None` if the link closed first, so that the outcome is unknown.
    pub(crate) async fn answer(mut self) -> Option<Reply> {
        let answer = (&mut self.answer).await;
        self.answered = true;
        answer.ok()
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        if !self.answered {
            self.link.calls.cancel(self.request);
        }
    }
}
