//! The gRPC health service: `tonic-health`, with watches that end at shutdown. An open watch would
//! keep its connection alive and delay the shutdown.

use std::pin::Pin;

use futures::{Stream, StreamExt, stream};
use tonic::{Request, Response, Status, async_trait};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse, health_server};
use tonic_health::server::{HealthReporter, HealthService};

use crate::error::GatewayError;
use crate::service::Gateway;

/// The service over what `reporter` says.
pub(crate) struct Health {
    service: HealthService,
    gateway: Gateway,
}

impl Health {
    pub(crate) fn new(reporter: &HealthReporter, gateway: Gateway) -> Self {
        Self { service: HealthService::from_health_reporter(reporter.clone()), gateway }
    }
}

#[async_trait]
impl health_server::Health for Health {
    async fn check(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<HealthCheckResponse>, Status> {
        let mut answer = self.service.check(request).await?;
        if self.gateway.is_stopping() {
            answer.get_mut().status = ServingStatus::NotServing.into();
        }
        Ok(answer)
    }

    type WatchStream = Pin<Box<dyn Stream<Item = Result<HealthCheckResponse, Status>> + Send>>;

    async fn watch(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<Self::WatchStream>, Status> {
        let statuses = self.service.watch(request).await?.into_inner();
        let not_serving = HealthCheckResponse { status: ServingStatus::NotServing.into() };
        let stopping = GatewayError::stopping("Watch another node, or this one once it is back");
        let farewell = stream::iter([Ok(not_serving), Err(stopping.into())]);
        let statuses = statuses.take_until(self.gateway.stopping()).chain(farewell);
        Ok(Response::new(Box::pin(statuses)))
    }
}
