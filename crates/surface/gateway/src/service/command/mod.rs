//! Commands: validation, routing to a partition, and the engine's response.
//!
//! The gateway checks only the shape of a command. The engine decides the rest, and its rejections
//! reach the client verbatim.

mod agents;
mod analysis;
mod batch_operations;
mod batch_pages;
mod decision_instances;
mod evaluation;
mod instances;
mod jobs;
mod messages;
mod modification;
pub(super) mod outcome;
mod resources;
mod result_timeout;
pub(super) mod span;
mod timers;
mod user_tasks;

use std::future::ready;
use std::time::Duration;

use futures::FutureExt;
use futures::future::Either;
use skep_broker_api::Response;
use skep_protocol::{Command, Key, NO_KEY, PartitionId, Payload, ProcessInstanceCreationIntent};

pub(crate) use self::evaluation::{Evaluated, value_out};
pub(crate) use self::instances::created_instance;
pub(crate) use self::jobs::JobResult;
pub(crate) use self::modification::{activation, mapping, source};
pub(crate) use self::resources::{WAIT_FOR, WaitFor};
pub(crate) use self::user_tasks::changed_task;
use super::{Gateway, Scope};
use crate::backend::SubmitError;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{DRAIN_TIMEOUT, REQUEST_TIMEOUT_DEFAULT, STOP_GRACE};

/// The partition that takes cluster-wide commands and distributes them to the others.
pub(super) const FIRST_PARTITION: PartitionId = 1;

/// The event that resulted from a command.
#[derive(Clone, Debug, PartialEq)]
pub struct Accepted {
    /// Key of the event.
    pub key: Key,
    /// The partition whose log has it.
    pub partition: PartitionId,
    /// Its log position.
    pub position: u64,
    /// Value type, intent and value of the event.
    pub payload: Payload,
}

impl Scope {
    /// Executes a command that has no key on one partition.
    pub(super) async fn execute(
        &self,
        partition: PartitionId,
        operation_reference: u64,
        payload: Payload,
    ) -> Result<Accepted> {
        let command = Command { operation_reference, ..Command::new(NO_KEY, payload) };
        self.execute_on(partition, command, REQUEST_TIMEOUT_DEFAULT).await
    }

    /// Executes a command on the partition that generated `key`.
    fn execute_by_key(
        &self,
        key: i64,
        operation_reference: u64,
        payload: impl FnOnce(Key) -> Payload,
    ) -> impl Future<Output = Result<Accepted>> + Send {
        match self.gateway().locate(key) {
            Ok((partition, key)) => {
                let command = Command { operation_reference, ..Command::new(key, payload(key)) };
                Either::Left(self.execute_on(partition, command, REQUEST_TIMEOUT_DEFAULT))
            }
            Err(error) => Either::Right(ready(Err(error))),
        }
    }

    /// No async function, whose future would have room for the command although the backend's has it.
    fn execute_on(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> impl Future<Output = Result<Accepted>> + Send {
        let grace = stop_grace(&command);
        let response =
            self.gateway().response_within(grace, self.submit(partition, command, timeout));
        response.map(move |it| self.accepted(partition, it.map_err(|refused| refused.error)?))
    }

    /// Executes a command on any partition, round-robin. It fails over to the next partition only
    /// if the previous one certainly did not accept the command.
    async fn execute_anywhere(&self, command: Command, timeout: Duration) -> Result<Accepted> {
        self.fail_over(self.gateway().next_partition(), Vec::new(), command, timeout).await
    }

    /// [`Self::execute_anywhere`] from partition `first` on, without the first ones that `causes` has an error of.
    pub(super) async fn fail_over(
        &self,
        first: PartitionId,
        mut causes: Vec<(PartitionId, GatewayError)>,
        command: Command,
        timeout: Duration,
    ) -> Result<Accepted> {
        let (gateway, grace) = (self.gateway(), stop_grace(&command));
        let partitions = gateway.node().partitions().max(1);
        let tried = u32::try_from(causes.len()).unwrap_or(u32::MAX);
        // A single partition needs no failover, and no clone of the command.
        for offset in tried..if partitions > 1 { partitions } else { 0 } {
            let partition = (first - 1 + offset) % partitions + 1;
            let offer = self.offer(partition, command.clone(), timeout);
            match gateway.response_within(grace, offer).await {
                Ok(response) => return self.accepted(partition, response),
                Err(SubmitError { error, not_accepted: true }) => causes.push((partition, error)),
                Err(refused) => return Err(refused.error),
            }
        }
        if causes.iter().any(|(_, cause)| cause.kind == ErrorKind::ResourceExhausted) {
            if gateway.is_recovering() {
                // All partitions give the same reason, which clients should not have to look for.
                causes.retain(|(_, cause)| cause.kind == ErrorKind::ResourceExhausted);
                causes.truncate(1);
            }
            return Err(refused_everywhere(causes));
        }
        // No partition has a leader: wait for one.
        match gateway.response_within(grace, self.submit(first, command, timeout)).await {
            Ok(response) => self.accepted(first, response),
            Err(SubmitError { error, not_accepted: true }) if causes.is_empty() => Err(error),
            Err(SubmitError { not_accepted: true, .. }) => Err(refused_everywhere(causes)),
            Err(refused) => Err(refused.error),
        }
    }

    fn accepted(&self, partition: PartitionId, response: Response) -> Result<Accepted> {
        match response {
            Response::Accepted { key, position, payload } => {
                self.gateway().acknowledge(partition, position);
                span::record(partition, key, &payload);
                Ok(Accepted { key, partition, position, payload: *payload })
            }
            Response::Rejected { intent, rejection } => {
                outcome::not_applied();
                Err(GatewayError::rejected(intent, &rejection))
            }
            Response::Jobs { .. } => Err(GatewayError::unexpected_response("a command")),
        }
    }
}

impl Gateway {
    /// Awaits `response`, for at most `grace` after the shutdown has begun.
    pub(super) async fn unless_stopping<T>(
        &self,
        grace: Duration,
        response: impl Future<Output = T>,
    ) -> Option<T> {
        let stopped = async {
            self.inner.stop.cancelled().await;
            tokio::time::sleep(grace).await;
        };
        tokio::select! {
            biased;
            response = response => Some(response),
            () = stopped => None,
        }
    }

    /// Awaits the broker's response. A command that waits for a leader does not delay a shutdown.
    pub(super) fn response<T>(
        &self,
        response: impl Future<Output = Result<T, SubmitError>>,
    ) -> impl Future<Output = Result<T, SubmitError>> {
        self.response_within(STOP_GRACE, response)
    }

    async fn response_within<T>(
        &self,
        grace: Duration,
        response: impl Future<Output = Result<T, SubmitError>>,
    ) -> Result<T, SubmitError> {
        outcome::submitting();
        let response = self.unless_stopping(grace, response).await;
        let response = response.unwrap_or_else(|| Err(stopped_while_waiting()));
        if response.as_ref().is_err_and(|refused| refused.not_accepted) {
            outcome::not_applied();
        }
        response
    }
}

/// How long a command may delay a shutdown. The request for an instance's result ends earlier, with its own error.
fn stop_grace(command: &Command) -> Duration {
    match command.payload {
        Payload::ProcessInstanceCreation(
            ProcessInstanceCreationIntent::CreateWithAwaitingResult,
            _,
        ) => DRAIN_TIMEOUT,
        _ => STOP_GRACE,
    }
}

/// The error of a command that had no response when the server stopped.
pub(super) fn stopped_while_waiting() -> SubmitError {
    let advice = "The request may or may not have been applied: check before retrying";
    SubmitError { error: GatewayError::stopping(advice).possibly_applied(), not_accepted: false }
}

fn refused_everywhere(mut causes: Vec<(PartitionId, GatewayError)>) -> GatewayError {
    if causes.len() == 1
        && let Some((_, only)) = causes.pop()
    {
        return only;
    }
    let exhausted = causes.iter().any(|(_, cause)| cause.kind == ErrorKind::ResourceExhausted);
    let kind = if exhausted { ErrorKind::ResourceExhausted } else { ErrorKind::Unavailable };
    let mut error = GatewayError::new(
        kind,
        "Expected a partition to accept the request, but all of them rejected it; it was not applied, retry with backoff",
    );
    error.causes = causes
        .into_iter()
        .map(|(partition, cause)| {
            GatewayError::new(cause.kind, format!("partition {partition}: {}", cause.message))
        })
        .collect();
    error
}
