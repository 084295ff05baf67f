//! [`Call::run`] for the frequent requests, which consist of one command.
//!
//! The command is authorized, built and sent before any future exists, so no future has room for the request or the
//! command. Timeout, shutdown and failover are boxed, and set up only when they are needed.

use std::pin::pin;
use std::time::Duration;

use skep_broker_api::{BrokerError, Response};
use skep_protocol::{Command, Key, PartitionId, Payload};

use super::{Call, Flag, Operation, Scope};
use crate::backend::{BoxFuture, SubmitError};
use crate::error::{GatewayError, Result};
use crate::limits::{REQUEST_TIMEOUT_DEFAULT, STOP_GRACE};
use crate::service::command::{outcome, span, stopped_while_waiting};

/// A call whose command was sent or refused.
#[must_use = "only its response records the metrics and the audit log entry"]
pub(crate) struct Dispatched {
    /// Has passed its checks only if the command was sent.
    scope: Scope,
    start_us: u64,
    sent: Result<Sent>,
}

struct Sent {
    partition: PartitionId,
    response: BoxFuture<'static, Result<Response, BrokerError>>,
    /// A copy of a command that other partitions can take too.
    spare: Option<Box<Command>>,
}

/// The key and value of the event that resulted from a command.
type Event = (Key, Box<Payload>);

impl Call {
    /// Authorizes the call and sends its command: to the given partition, or else to any.
    pub(in crate::service) fn dispatch(
        self,
        operation: Operation,
        command: impl FnOnce(&Scope) -> Result<(Option<PartitionId>, Command)>,
    ) -> Dispatched {
        debug_assert!(!operation.has(Flag::Audited), "a cancelled one would not be audited");
        let start_us = self.gateway.inner.clock.monotonic_us();
        let mut scope = Scope { call: self, operation, rights: None };
        let sent = scope.check().and_then(|()| {
            scope.check_rate_limit()?;
            let (partition, command) = command(&scope)?;
            Ok(scope.send(partition, command))
        });
        Dispatched { scope, start_us, sent }
    }
}

impl Dispatched {
    /// Awaits the command's event, makes the response from its key and value, and records latency and errors. Call it once.
    pub(crate) async fn respond<T>(
        &mut self,
        response: impl FnOnce(&Scope, Key, &mut Payload) -> Result<T>,
    ) -> Result<T> {
        let (scope, gateway) = (&self.scope, self.scope.gateway());
        let event = match &mut self.sent {
            Ok(sent) => gateway.while_permitted(pin!(scope.await_event(sent, self.start_us))).await,
            Err(refused) => Err(refused.clone()),
        };
        let result = event.and_then(|(key, mut payload)| {
            response(scope, key, &mut payload).map_err(GatewayError::possibly_applied)
        });
        let error = result.as_ref().err();
        scope.call.audit_outcome(scope.operation, error);
        let elapsed_us = gateway.inner.clock.monotonic_us().saturating_sub(self.start_us);
        gateway.metrics().request(scope.call.protocol, scope.operation, elapsed_us, error);
        result
    }
}

impl Scope {
    fn send(&self, partition: Option<PartitionId>, command: Command) -> Sent {
        let can_fail_over = partition.is_none() && self.gateway().node().partitions() > 1;
        let partition = partition.unwrap_or_else(|| self.gateway().next_partition());
        let spare = can_fail_over.then(|| Box::new(command.clone()));
        Sent { partition, response: self.dispatch_to(partition, command, !can_fail_over), spare }
    }

    async fn await_event(&self, sent: &mut Sent, start_us: u64) -> Result<Event> {
        let early = self.gateway().inner.ticker.until_tick(&mut sent.response).await;
        let response = match early {
            Some(response) => response.map_err(SubmitError::from),
            None => Box::pin(self.await_late_response(sent, start_us)).await,
        };
        let refused = match response {
            Ok(Response::Accepted { key, position, payload }) => {
                self.gateway().acknowledge(sent.partition, position);
                span::record(sent.partition, key, &payload);
                return Ok((key, payload));
            }
            Ok(Response::Rejected { intent, rejection }) => {
                return Err(GatewayError::rejected(intent, &rejection));
            }
            Ok(Response::Jobs { .. }) => {
                return Err(GatewayError::unexpected_response("a command").possibly_applied());
            }
            Err(refused) => refused,
        };
        let Some(command) = sent.spare.take().filter(|_| refused.not_accepted) else {
            return Err(refused.error);
        };
        Box::pin(self.send_elsewhere(sent.partition, refused.error, command)).await
    }

    /// Awaits a response until the timeout, or until shortly after the shutdown has begun.
    async fn await_late_response(
        &self,
        sent: &mut Sent,
        start_us: u64,
    ) -> Result<Response, SubmitError> {
        let waited_us = self.gateway().inner.clock.monotonic_us().saturating_sub(start_us);
        let left = REQUEST_TIMEOUT_DEFAULT.saturating_sub(Duration::from_micros(waited_us));
        let timeout_ms = u64::try_from(REQUEST_TIMEOUT_DEFAULT.as_millis()).unwrap_or(u64::MAX);
        let response = tokio::time::timeout(left, &mut sent.response);
        match self.gateway().unless_stopping(STOP_GRACE, response).await {
            Some(Ok(response)) => response.map_err(SubmitError::from),
            Some(Err(_)) => Err(BrokerError::Timeout { timeout_ms }.into()),
            None => Err(stopped_while_waiting()),
        }
    }

    /// Tries the other partitions, after the first has not accepted the command.
    async fn send_elsewhere(
        &self,
        first: PartitionId,
        cause: GatewayError,
        command: Box<Command>,
    ) -> Result<Event> {
        let others = self.fail_over(first, vec![(first, cause)], *command, REQUEST_TIMEOUT_DEFAULT);
        let accepted = outcome::tracked(others).await?;
        Ok((accepted.key, Box::new(accepted.payload)))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::FutureExt;
    use skep_protocol::{JobIntent, JobRecord, NO_KEY, Rejection, RejectionType};

    use super::*;
    use crate::error::ErrorKind;
    use crate::service::{Gateway, Protocol};
    use crate::testing::{FakeBroker, accepted, refused};

    fn call(gateway: &Gateway) -> Call {
        Call::of(gateway, Protocol::Rest, None)
    }

    fn command() -> Command {
        Command::new(NO_KEY, Payload::Job(JobIntent::Complete, JobRecord::default()))
    }

    /// Each letter is the behavior of one partition.
    fn broker(script: &'static str) -> Arc<FakeBroker> {
        Arc::new(FakeBroker::new(script.len() as u32, move |partition, command| {
            match script.as_bytes()[partition as usize - 1] {
                b'a' => Ok(accepted(partition, command.payload.clone())),
                b'r' => Ok(Response::Rejected {
                    intent: "COMPLETE",
                    rejection: Rejection::new(RejectionType::NotFound, "gone"),
                }),
                b'j' => Ok(Response::Jobs { jobs: Vec::new(), truncated: false }),
                b'x' => Err(refused(ErrorKind::ResourceExhausted, true)),
                b'u' => Err(refused(ErrorKind::Unavailable, true)),
                _ => Err(refused(ErrorKind::Unavailable, false)),
            }
        }))
    }

    #[tokio::test]
    async fn the_commands_and_the_result_are_those_of_run() {
        let scripts =
            ["a", "r", "j", "x", "u", "i", "aa", "ia", "ua", "ur", "ui", "uxa", "uxu", "uuu"];
        for (script, fails_late) in scripts.into_iter().flat_map(|it| [(it, false), (it, true)]) {
            let finish =
                |key: Key| if fails_late { Err(GatewayError::invalid("late")) } else { Ok(key) };
            let (plain, quick) = (broker(script), broker(script));
            let (plain_gateway, quick_gateway) = (plain.gateway(), quick.gateway());
            let expected = call(&plain_gateway).run(Operation::CompleteJob, async |scope| {
                finish(
                    scope.fail_over(1, Vec::new(), command(), REQUEST_TIMEOUT_DEFAULT).await?.key,
                )
            });
            let mut dispatched =
                call(&quick_gateway).dispatch(Operation::CompleteJob, |_| Ok((None, command())));
            assert_eq!(
                dispatched.respond(|_, key, _| finish(key)).await,
                expected.await,
                "{script}"
            );
            assert_eq!(*quick.sent.lock(), *plain.sent.lock(), "{script}");
            for partition in 1..=3 {
                assert_eq!(
                    quick_gateway.acknowledged(partition),
                    plain_gateway.acknowledged(partition)
                );
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_command_without_a_response_ends_at_its_timeout_or_at_a_shutdown() {
        for (stops, kind) in [(false, ErrorKind::DeadlineExceeded), (true, ErrorKind::Unavailable)]
        {
            let gateway = broker("a").gateway();
            let mut dispatched =
                call(&gateway).dispatch(Operation::CompleteJob, |_| Ok((None, command())));
            dispatched.sent.as_mut().unwrap().response = std::future::pending().boxed();
            let mut response = pin!(dispatched.respond(|_, _, _| Ok(())));
            assert!(response.as_mut().now_or_never().is_none());
            if stops {
                gateway.stop();
            }
            let error = response.await.unwrap_err();
            assert_eq!((error.kind, error.may_have_been_applied), (kind, true));
        }
    }
}
