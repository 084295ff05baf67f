//! Handles the frames that other nodes send.

use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use skep_broker_api::{BrokerError, RpcError};
use skep_env::task;
use skep_partition::{
    ActivatedJobs, AnnouncementSink, CommandResult, DeliveryAck, JobStreamSpec, ResultSink,
};
use skep_protocol::{Command, PartitionId};
use tokio::time::Instant;

use crate::network::frame::{
    ALL_GROUPS, Frame, RemoteJobs, RemoteResponse, encode_answer_jobs, encode_stream_jobs,
};
use crate::network::link::{Link, Reply, SendError};
use crate::network::metrics::WITHOUT_LEADER;
use crate::network::node::Cluster;

impl Cluster {
    /// Handles a received frame. It is called in order of arrival, and must not block.
    pub(super) fn handle_frame(self: &Arc<Self>, link: &Arc<Link>, frame: Frame) {
        if link.received.is_repeated(&frame) {
            tracing::debug!(node = %link.name(), kind = frame.kind().name(), "dropped a duplicate frame");
            return;
        }
        match frame {
            Frame::Status(status) => {
                self.learn_protection(status.protection);
                if let Some(id) = link.name().broker() {
                    self.learn_level(status.level);
                    self.view.update_status(id, status);
                }
            }
            Frame::RaftRequest { request, partition: ALL_GROUPS, bytes } => {
                let result = self.accept_heartbeats(link, &bytes);
                let _ = link.send(&Frame::RaftReply { request, result });
            }
            Frame::RaftRequest { request, partition, bytes } => {
                self.replicate(link, request, partition, bytes);
            }
            Frame::RaftReply { request, result } | Frame::Managed { request, result } => {
                link.finish(request, Reply::Bytes(result));
            }
            Frame::Submit { request, partition, timeout_ms, command } => {
                self.serve_request(link, request, partition, timeout_ms, *command);
            }
            Frame::Answer { request, answer } => {
                // From here on, dropping the jobs returns them, even if their caller is gone.
                link.finish(request, Reply::Answer(Box::new(adopt_answer(link, *answer))));
            }
            Frame::Command { partition, command } => self.take_command(partition, *command),
            Frame::StreamOpen { stream, spec } => self.open_stream(link, stream, spec),
            Frame::StreamClose { stream } => self.close_stream(link, stream),
            Frame::StreamJobs { stream, jobs } => {
                // The stream is closed here, but the peer does not know yet.
                if !self.parts.hub.deliver(stream, adopt(link, jobs)) {
                    let _ = link.send(&Frame::StreamClose { stream });
                }
            }
            Frame::Settled { delivery, taken } => link.deliveries.settle(delivery, taken),
            Frame::Interest { job_type } => {
                let subscriber = Arc::new(JobSubscriber(Arc::downgrade(link)));
                self.parts.hub.announcements.subscribe_remote(job_type, link.name(), subscriber);
            }
            Frame::Announce { job_type } => {
                link.end_subscription(&job_type);
                self.parts.hub.announcements.announce_local(&job_type);
            }
            Frame::Config { version, document } => {
                link.note_config_version(version);
                self.receive_config(link, version, document);
            }
            Frame::Manage { request, document } => self.serve_management(link, request, document),
            Frame::Hello(_) | Frame::Refused(_) => link.close("unexpected second handshake"),
            Frame::Heartbeat => {}
        }
    }

    fn replicate(&self, link: &Arc<Link>, request: u64, partition: PartitionId, bytes: Bytes) {
        let reply = |result| Frame::RaftReply { request, result };
        let (Some(from), Some(replica)) = (link.name().broker(), self.replica(partition)) else {
            let reason = format!("there is no replica of partition {partition}");
            let _ = link.send(&reply(Err(RpcError::refused(reason))));
            return;
        };
        // Pass the message on synchronously, to keep the order of arrival. Only the response is awaited in a task.
        let received = replica.receive(u64::from(from), bytes);
        let link = link.clone();
        task::spawn(async move {
            let result = received.await.map_err(|error| RpcError::refused(error.to_string()));
            let _ = link.send(&Frame::RaftReply { request, result });
        });
    }

    fn serve_request(
        &self,
        link: &Arc<Link>,
        request: u64,
        partition: PartitionId,
        timeout_ms: u64,
        command: Command,
    ) {
        let deadline = Instant::now().checked_add(Duration::from_millis(timeout_ms));
        let caller = RemoteCaller { link: Arc::downgrade(link), request, partition, deadline };
        self.parts.registry.accept_remote(partition, command, Box::new(caller));
    }

    /// Enqueues an internal command. If this node is not the leader, it is dropped and its sender retries.
    fn take_command(&self, partition: PartitionId, command: Command) {
        match self.parts.registry.get(partition) {
            Some(replica) if replica.status.is_leader() => replica.inbox.command(command),
            _ => metrics::counter!(WITHOUT_LEADER).increment(1),
        }
    }

    fn open_stream(&self, link: &Arc<Link>, stream: u64, spec: JobStreamSpec) {
        if link.streams.lock().iter().any(|(remote, _)| *remote == stream) {
            return;
        }
        let remote: Weak<Link> = Arc::downgrade(link);
        let push = move |jobs| {
            // If the link is gone, the jobs are dropped and so yielded.
            if let Some(link) = remote.upgrade() {
                push(&link, stream, jobs);
            }
        };
        match self.parts.hub.open_remote(spec, push) {
            Ok(local) => {
                let mut streams = link.streams.lock();
                streams.push((stream, local));
                drop(streams);
                // If the link closed meanwhile, its cleanup has missed this stream.
                if link.is_broken() {
                    self.close_stream(link, stream);
                }
            }
            Err(error) => {
                tracing::warn!(%error, node = %link.name(), "cannot open a job stream for a peer")
            }
        }
    }

    fn close_stream(&self, link: &Link, stream: u64) {
        let mut streams = link.streams.lock();
        let found = streams.iter().position(|(remote, _)| *remote == stream);
        let closed = found.map(|at| streams.swap_remove(at).1);
        drop(streams);
        if let Some(local) = closed {
            self.parts.hub.remove_remote(local);
        }
    }

    /// Closes the streams that a peer has registered on this node.
    pub(super) fn close_streams(&self, link: &Link) {
        let streams = std::mem::take(&mut *link.streams.lock());
        for (_, local) in streams {
            self.parts.hub.remove_remote(local);
        }
    }

    fn serve_management(&self, link: &Arc<Link>, request: u64, document: Bytes) {
        let Some(handler) = self.manage.get() else {
            let result = Err(RpcError::refused("this node does not serve management requests"));
            let _ = link.send(&Frame::Managed { request, result });
            return;
        };
        let answer = handler(document);
        let link = link.clone();
        task::spawn(async move {
            let _ = link.send(&Frame::Managed { request, result: answer.await });
        });
    }
}

/// A peer that waits for the result of a command. The partition's thread queues the response itself.
struct RemoteCaller {
    /// Cleared by the response.
    link: Weak<Link>,
    request: u64,
    partition: PartitionId,
    /// By then the peer has timed out on its own.
    deadline: Option<Instant>,
}

impl ResultSink for RemoteCaller {
    fn send(&mut self, result: Result<CommandResult, BrokerError>) {
        if let Some(link) = std::mem::take(&mut self.link).upgrade().filter(|_| !self.is_closed()) {
            answer_request(&link, self.request, self.partition, result);
        }
    }

    fn is_closed(&self) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= Instant::now())
    }
}

impl Drop for RemoteCaller {
    fn drop(&mut self) {
        if self.link.strong_count() > 0 {
            self.send(Err(BrokerError::interrupted("the partition has stopped")));
        }
    }
}

/// Sends the result of a peer's command.
pub(super) fn answer_request(
    link: &Link,
    request: u64,
    partition: PartitionId,
    answer: Result<CommandResult, BrokerError>,
) {
    let answer = match answer {
        Ok(CommandResult::Jobs(jobs)) => {
            let sent = link.send_jobs(jobs, |delivery, jobs| {
                encode_answer_jobs(request, delivery, jobs.truncated(), jobs.jobs())
            });
            if sent != Err(SendError::Full) {
                return;
            }
            // A response without jobs has a higher limit.
            Err(BrokerError::exhausted(format!(
                "the send queue to {} is full; try again later, with exponential backoff",
                link.name()
            )))
        }
        Ok(CommandResult::Response(response)) => Ok(RemoteResponse::Response(response)),
        Ok(CommandResult::Returned(_)) => Err(BrokerError::unavailable(format!(
            "this node is no longer the leader of partition {partition}"
        ))),
        Err(error) => Err(error),
    };
    let _ = link.send(&Frame::Answer { request, answer: Box::new(answer) });
}

/// Sends jobs to a stream of the peer.
fn push(link: &Link, stream: u64, jobs: ActivatedJobs) {
    let _ = link.send_jobs(jobs, |delivery, jobs| {
        encode_stream_jobs(stream, delivery, jobs.truncated(), jobs.jobs())
    });
}

/// Wraps received jobs, so that confirming or dropping them sends the acknowledgement.
fn adopt(link: &Arc<Link>, jobs: RemoteJobs) -> ActivatedJobs {
    let settle = RemoteDeliveryAck { link: link.clone(), delivery: jobs.delivery };
    ActivatedJobs::sent(jobs.jobs, jobs.truncated, Arc::new(settle))
}

fn adopt_answer(
    link: &Arc<Link>,
    answer: Result<RemoteResponse, BrokerError>,
) -> Result<CommandResult, BrokerError> {
    Ok(match answer? {
        RemoteResponse::Response(response) => CommandResult::Response(response),
        RemoteResponse::Jobs(jobs) => CommandResult::Jobs(adopt(link, jobs)),
    })
}

/// Acknowledges a delivery over its link.
struct RemoteDeliveryAck {
    link: Arc<Link>,
    delivery: u64,
}

impl DeliveryAck for RemoteDeliveryAck {
    fn settle(&self, taken: bool) {
        if self.delivery != 0 {
            let _ = self.link.send(&Frame::Settled { delivery: self.delivery, taken });
        }
    }

    fn is_void(&self) -> bool {
        self.link.is_broken()
    }
}

/// A peer's subscription to job announcements.
struct JobSubscriber(Weak<Link>);

impl AnnouncementSink for JobSubscriber {
    fn announce(&self, job_type: &str) {
        if let Some(link) = self.0.upgrade() {
            let _ = link.send(&Frame::Announce { job_type: job_type.to_owned() });
        }
    }
}
