//! The part of [`Call::run`] that is the same for every operation. It is not generic, so it is compiled once.

use std::pin::pin;

use super::audited::Audited;
use super::{Call, Operation, Protocol, Scope};
use crate::error::{GatewayError, Result};
use crate::service::Gateway;
use crate::service::command::outcome;

/// An authorized call, whose end is audited and measured.
pub(super) struct Admitted {
    gateway: Gateway,
    protocol: Protocol,
    operation: Operation,
    start_us: u64,
    audited: Audited,
}

impl Admitted {
    /// Authorizes a call and checks its rate limit. A denial is audited and measured too.
    pub(super) fn new(call: Call, operation: Operation) -> Result<(Self, Scope)> {
        let (gateway, protocol) = (call.gateway.clone(), call.protocol);
        let start_us = gateway.inner.clock.monotonic_us();
        let this =
            Self { audited: call.audited(operation), gateway, protocol, operation, start_us };
        match call.check(operation).and_then(|it| it.check_rate_limit().map(|()| it)) {
            Ok(scope) => Ok((this, scope)),
            Err(denied) => {
                this.end(Some(&denied));
                Err(denied)
            }
        }
    }

    pub(super) async fn run(
        self,
        request: &mut (dyn Future<Output = Result<()>> + Send + Unpin + '_),
    ) -> Result<()> {
        let result = self.gateway.while_permitted(pin!(outcome::tracked(request))).await;
        self.end(result.as_ref().err());
        result
    }

    fn end(self, error: Option<&GatewayError>) {
        self.audited.ends_with(error);
        let elapsed_us = self.gateway.inner.clock.monotonic_us().saturating_sub(self.start_us);
        self.gateway.metrics().request(self.protocol, self.operation, elapsed_us, error);
    }
}
