//! Access control: a request becomes a [`Call`], and an authorized call becomes a [`Scope`].
//!
//! Only this module can reach the backend. Authentication belongs in front of [`Call::new`], the
//! permission check in [`Call::authorize`], and row filters in the reads of `node.rs`.

mod node;
mod operation;

use http::Extensions;
use skep_protocol::{Caller, DEFAULT_TENANT};

pub(crate) use self::node::Node;
pub(crate) use self::operation::Operation;
use super::Gateway;
use super::command::outcome;
use super::validate::excerpt;
use crate::error::GatewayError;

/// The transport of a request, as labelled in metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Grpc,
    Rest,
}

/// A request and its caller, before authorization.
pub(crate) struct Call {
    gateway: Gateway,
    protocol: Protocol,
    caller: Caller,
    /// The tenants that the request names.
    tenant_ids: Vec<String>,
}

/// A caller that is authorized for one operation. All commands and queries are its methods.
#[derive(Clone)]
pub(crate) struct Scope {
    gateway: Gateway,
    caller: Caller,
    operation: Operation,
}

impl Call {
    /// The call of the [`Caller`] in a request's extensions; anonymous if there is none.
    pub(crate) fn new(gateway: &Gateway, protocol: Protocol, request: &Extensions) -> Self {
        let caller = request.get().cloned().unwrap_or_default();
        Self { gateway: gateway.clone(), protocol, caller, tenant_ids: Vec::new() }
    }

    /// Adds tenants that the request names. An empty id means the default tenant.
    pub(crate) fn for_tenants(mut self, tenant_ids: impl IntoIterator<Item = String>) -> Self {
        self.tenant_ids.extend(tenant_ids.into_iter().filter(|id| !id.is_empty()));
        self
    }

    /// Authorizes the call, runs `request` in its scope, and records latency and errors.
    pub(crate) async fn run<T, F: Future<Output = Result<T, GatewayError>>>(
        self,
        operation: Operation,
        request: impl FnOnce(Scope) -> F,
    ) -> Result<T, GatewayError> {
        let (gateway, protocol) = (self.gateway.clone(), self.protocol);
        let start_us = gateway.inner.clock.monotonic_us();
        let result = match self.authorize(operation) {
            Ok(scope) => outcome::tracked(request(scope)).await,
            Err(denied) => Err(denied),
        };
        let elapsed_us = gateway.inner.clock.monotonic_us().saturating_sub(start_us);
        gateway.metrics().request(protocol, operation, elapsed_us, result.as_ref().err());
        result
    }

    /// The scope for a long poll or a job stream, whose duration is no latency.
    ///
    /// The API is unprotected: every caller may do everything, in the default tenant only.
    pub(crate) fn authorize(self, operation: Operation) -> Result<Scope, GatewayError> {
        let Self { gateway, protocol, caller, tenant_ids } = self;
        tracing::trace!(
            ?protocol,
            operation = operation.label(),
            permission = operation.permission(),
            caller = caller.name(),
            "authorizing request"
        );
        match tenant_ids.iter().find(|id| *id != DEFAULT_TENANT) {
            None => Ok(Scope { gateway, caller, operation }),
            Some(id) => Err(GatewayError::invalid(format!(
                "Expected the tenant '{DEFAULT_TENANT}' or none, because multi-tenancy is off, but found '{}'",
                excerpt(id)
            ))),
        }
    }
}

impl Scope {
    pub(crate) fn gateway(&self) -> &Gateway {
        &self.gateway
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::error::ErrorKind;
    use crate::testing::FakeBroker;

    #[test]
    fn only_the_default_tenant_exists() {
        let gateway = Arc::new(FakeBroker::echo(1)).gateway();
        let denial = |tenants: &[&str]| {
            let call = Call::new(&gateway, Protocol::Rest, &Extensions::new());
            let call = call.for_tenants(tenants.iter().map(|id| (*id).to_owned()));
            call.authorize(Operation::Deploy).err()
        };
        assert_eq!(denial(&["", "<default>"]), None);
        assert_eq!(denial(&["<default>", "red"]).unwrap().kind, ErrorKind::InvalidArgument);
        assert!(denial(&[&"red".repeat(100_000)]).unwrap().message.len() < 500);
    }
}
