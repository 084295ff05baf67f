//! Refuses requests while the node's settings omit access control that its cluster has run with.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use skep_broker_api::Protection;
use skep_protocol::access::ResourceType;

use super::{AccessPolicy, Operation};
use crate::error::{GatewayError, Result};
use crate::service::Gateway;

impl AccessPolicy {
    /// The access control that it enforces.
    #[must_use]
    pub fn protection(&self) -> Protection {
        match (self.authenticates, self.has_tenants) {
            (false, _) => Protection::Open,
            (true, false) => Protection::Authentication,
            (true, true) => Protection::MultiTenancy,
        }
    }

    /// Why it must not serve a cluster that has run with `recorded`, and the remedy; `None` if it may.
    #[must_use]
    pub fn refusal(&self, recorded: Protection) -> Option<&'static str> {
        if !self.keeps_protection || recorded <= self.protection() {
            return None;
        }
        Some(match (self.authenticates, recorded) {
            (true, _) => {
                "the cluster has run with multi-tenancy, but this node has no --multi-tenancy setting; start it with \
                 --multi-tenancy, or with --multi-tenancy false to stop checking tenant membership"
            }
            (false, Protection::MultiTenancy) => {
                "the cluster has run with authentication and multi-tenancy, but this node has no --auth setting; \
                 start it with --auth basic or --auth oidc and with --multi-tenancy, or with --auth none to serve \
                 all data to anybody"
            }
            (false, _) => {
                "the cluster has run with authentication, but this node has no --auth setting; start it with \
                 --auth basic or --auth oidc, or with --auth none to serve all data to anybody"
            }
        })
    }
}

impl Gateway {
    /// Fails if this node must not serve its cluster. Only a restart with other settings ends that.
    pub(crate) fn check_protection(&self) -> Result<()> {
        self.policy().refusal(self.node().protection()).map_or(Ok(()), |reason| {
            let reason = format!("This node refuses requests: {reason}");
            Err(GatewayError::unavailable(reason))
        })
    }

    /// The same before an operation. A new node reaches the stores of documents and backups without its cluster, so these
    /// wait until it has met a broker.
    pub(crate) fn check_protection_for(&self, operation: Operation) -> Result<()> {
        self.check_protection()?;
        let mut resources = operation.permissions().iter().map(|it| it.0);
        if self.policy().refusal(Protection::Authentication).is_some()
            && resources.any(|it| matches!(it, ResourceType::Document | ResourceType::Backup))
            && self.node().incarnation().is_none()
        {
            let reason = "This node has not joined its cluster yet, and does not know whether that requires \
                          authentication; retry with backoff";
            return Err(GatewayError::unavailable(reason));
        }
        Ok(())
    }

    /// Checks before every poll of a request. One that waits for a leader would otherwise pass through the very link whose
    /// handshake says that the cluster is protected.
    pub(crate) async fn while_permitted<T>(
        &self,
        request: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let mut request = pin!(request);
        poll_fn(|context| match self.check_protection() {
            Ok(()) => request.as_mut().poll(context),
            Err(refusal) => Poll::Ready(Err(refusal)),
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::FutureExt;
    use http::Extensions;

    use super::*;
    use crate::Address;
    use crate::error::ErrorKind;
    use crate::service::{Call, Protocol};
    use crate::testing::FakeBroker;

    /// A gateway without an `--auth` setting.
    fn unconfigured() -> (Arc<FakeBroker>, Gateway) {
        let broker = Arc::new(FakeBroker::echo(1));
        let policy = AccessPolicy { keeps_protection: true, ..AccessPolicy::default() };
        let address = Address { host: "127.0.0.1".to_owned(), port: 0 };
        let clock = Arc::new(skep_env::SystemClock);
        (broker.clone(), Gateway::with_policy(broker, clock, address, policy))
    }

    fn call(gateway: &Gateway) -> Call {
        Call::new(gateway, Protocol::Rest, &Extensions::new())
    }

    #[tokio::test]
    async fn a_waiting_request_ends_when_the_node_learns_of_protection() {
        let (broker, gateway) = unconfigured();
        let stream = call(&gateway).authorize(Operation::Deploy).unwrap();
        let (leader, found) = tokio::sync::oneshot::channel::<()>();
        let mut request = pin!(call(&gateway).run(Operation::Deploy, async |_| Ok(found.await)));
        assert!(request.as_mut().now_or_never().is_none());
        *broker.protection.lock() = Protection::Authentication;
        leader.send(()).unwrap();
        let error = request.await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Unavailable);
        assert!(error.message.contains("--auth none"), "{error}");
        assert!(stream.is_revoked());
    }

    #[test]
    fn stores_are_closed_until_the_node_has_joined_its_cluster() {
        let (_, gateway) = unconfigured();
        for operation in [Operation::GetDocument, Operation::DeleteBackup] {
            let error = call(&gateway).authorize(operation).err().unwrap();
            assert!(error.message.contains("has not joined"), "{error}");
        }
    }
}
