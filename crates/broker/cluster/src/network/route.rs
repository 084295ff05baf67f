//! Routes requests to the leader of a partition.
//!
//! A request that was definitely not accepted is retried until a timeout. One that may have been accepted fails with an
//! unknown outcome, and is never sent twice.

use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::{BrokerError, NodeName};
use skep_engine::Response;
use skep_partition::CommandResult;
use skep_protocol::{Command, PartitionId, Payload, ProcessInstanceCreationIntent};
use tokio::time::{Instant, timeout_at};

use crate::limits::{LEADER_WAIT_MAX, RETRY_PAUSE};
use crate::network::frame::{FrameKind, PROTOCOL_VERSION_OF_RIGHTS, encode_submit};
use crate::network::link::{Link, Reply, SendError};
use crate::network::metrics::{REROUTED, ROUTED};
use crate::network::node::Cluster;

/// Replaces a timeout that would overflow an [`Instant`].
const WAIT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// How long a request may wait for a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderWaitTimeout {
    /// Up to `LEADER_WAIT_MAX`, within the request's timeout.
    Wait,
    /// Not at all, because the caller has other partitions to try.
    None,
}

/// A request's deadline, and its original timeout for the error message.
#[derive(Clone, Copy)]
struct Deadline {
    at: Instant,
    timeout_ms: u64,
    /// Otherwise the caller ends the wait for a response.
    has_timer: bool,
}

impl Deadline {
    /// `None` if the timer fires first.
    async fn bound<T>(self, response: impl Future<Output = T>) -> Option<T> {
        if self.has_timer { timeout_at(self.at, response).await.ok() } else { Some(response.await) }
    }

    fn passed(self) -> BrokerError {
        BrokerError::Timeout { timeout_ms: self.timeout_ms }
    }
}

/// The result of one attempt.
enum Attempt {
    Done(Result<CommandResult, BrokerError>),
    /// The command was definitely not accepted, and is safe to retry.
    NotAccepted(Box<Command>, BrokerError),
}

fn is_restricted(command: &Command) -> bool {
    command.caller.rights().is_some()
        || matches!(&command.payload, Payload::JobBatch(_, batch) if !batch.tenant_ids.is_empty())
}

impl Cluster {
    /// Sends a command to the leader of a partition, and waits for the result. The command is boxed, because each
    /// nested future would have room for it. Without `has_timer`, the caller ends the wait after `timeout` itself.
    pub async fn route(
        &self,
        partition: PartitionId,
        mut command: Box<Command>,
        timeout: Duration,
        leader_wait: LeaderWaitTimeout,
        has_timer: bool,
    ) -> Result<CommandResult, BrokerError> {
        let started = Instant::now();
        let timeout_ms = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX);
        let at = started.checked_add(timeout).unwrap_or(started + WAIT_MAX);
        let deadline = Deadline { at, timeout_ms, has_timer };
        let give_up = match leader_wait {
            LeaderWaitTimeout::Wait => deadline.at.min(started + skep_env::knob!(LEADER_WAIT_MAX)),
            LeaderWaitTimeout::None => started,
        };
        let mut leaders = self.view.leaders();
        loop {
            leaders.borrow_and_update();
            let error = match self.attempt(partition, command, deadline).await {
                Attempt::Done(result) => return result,
                Attempt::NotAccepted(back, error) => {
                    command = back;
                    error
                }
            };
            let now = Instant::now();
            if now >= give_up {
                return Err(error);
            }
            metrics::counter!(REROUTED).increment(1);
            // The node that refused has lost leadership or is not ready yet. Wait for a leader change, or a short
            // backoff.
            let pause = (now + RETRY_PAUSE).min(give_up);
            let _ = timeout_at(pause, leaders.changed()).await;
        }
    }

    async fn attempt(
        &self,
        partition: PartitionId,
        command: Box<Command>,
        deadline: Deadline,
    ) -> Attempt {
        if self.parts.registry.leads(partition) {
            return self.attempt_local(partition, command, deadline).await;
        }
        let not_accepted = |command, reason: String| {
            Attempt::NotAccepted(command, BrokerError::unavailable(reason))
        };
        if self.config().is_none() {
            return not_accepted(command, "no broker has been reached yet".to_owned());
        }
        let Some(leader) = self.view.leader(partition) else {
            return not_accepted(command, format!("partition {partition} has no known leader"));
        };
        let Some(link) = self.link(NodeName::Broker(leader)) else {
            let reason =
                format!("node {leader}, the leader of partition {partition}, is not connected");
            return not_accepted(command, reason);
        };
        if let Some(rejection) = self.reject_unsupported(&link, &command) {
            return Attempt::Done(Ok(rejection));
        }
        // Such a leader would close the link on a command with rights, and would ignore tenants.
        if link.peer.protocol < PROTOCOL_VERSION_OF_RIGHTS && is_restricted(&command) {
            let reason = format!(
                "node {leader}, the leader of partition {partition}, runs a release without access control; upgrade it"
            );
            return not_accepted(command, reason);
        }
        self.attempt_remote(&link, partition, command, deadline).await
    }

    async fn attempt_local(
        &self,
        partition: PartitionId,
        command: Box<Command>,
        deadline: Deadline,
    ) -> Attempt {
        // A block, so that the future has no room for the unboxed command.
        let receiver = {
            let mut command = Some(*command);
            let accepted = self.parts.registry.accept(partition, &mut command);
            match (accepted, command) {
                (Ok(receiver), _) => receiver,
                (Err(error @ BrokerError::Unavailable { .. }), Some(command))
                    if self.parts.registry.is_accepting() =>
                {
                    return Attempt::NotAccepted(Box::new(command), error);
                }
                (Err(error), _) => return Attempt::Done(Err(error)),
            }
        };
        match deadline.bound(receiver).await {
            Some(Ok(Ok(CommandResult::Returned(command)))) => {
                let reason = format!("this node is no longer the leader of partition {partition}");
                Attempt::NotAccepted(command, BrokerError::unavailable(reason))
            }
            Some(Ok(answer)) => Attempt::Done(answer),
            Some(Err(_)) => {
                Attempt::Done(Err(BrokerError::interrupted("the partition has stopped")))
            }
            None => Attempt::Done(Err(deadline.passed())),
        }
    }

    async fn attempt_remote(
        &self,
        link: &Arc<Link>,
        partition: PartitionId,
        command: Box<Command>,
        deadline: Deadline,
    ) -> Attempt {
        let left = deadline.at.saturating_duration_since(Instant::now());
        let timeout_ms = u64::try_from(left.as_millis()).unwrap_or(u64::MAX);
        let encode =
            |request| encode_submit(request, partition, timeout_ms, &command, &link.rights);
        let node = link.name();
        let awaits_result = matches!(
            command.payload,
            Payload::ProcessInstanceCreation(
                ProcessInstanceCreationIntent::CreateWithAwaitingResult,
                _
            )
        );
        let _unanswered = (!awaits_result).then(|| link.expect_answer());
        let call = match link.request(FrameKind::Submit, encode) {
            Ok(call) => call,
            Err(SendError::Broken) => {
                let error = BrokerError::unavailable(format!("the connection to {node} was lost"));
                return Attempt::NotAccepted(command, error);
            }
            Err(SendError::Full) => {
                return Attempt::Done(Err(BrokerError::exhausted(format!(
                    "the send queue to {node} is full; try again later, with exponential backoff"
                ))));
            }
        };
        metrics::counter!(ROUTED).increment(1);
        let answer = match deadline.bound(call.answer()).await {
            Some(Some(Reply::Answer(answer))) => *answer,
            Some(Some(Reply::Bytes(_))) => Err(BrokerError::internal("unexpected response type")),
            Some(None) => Err(BrokerError::interrupted(format!(
                "the connection to {node} was lost before it responded; the command may have been \
                 accepted"
            ))),
            None => Err(deadline.passed()),
        };
        match answer {
            Err(error @ BrokerError::Unavailable { not_accepted: true, .. }) => {
                Attempt::NotAccepted(command, error)
            }
            Ok(CommandResult::Response(Response::Rejected { rejection, .. })) => {
                // The intent is not in the response, because it is that of the command.
                let intent = command.payload.intent_name();
                Attempt::Done(Ok(CommandResult::Response(Response::Rejected { intent, rejection })))
            }
            answer => Attempt::Done(answer),
        }
    }
}
