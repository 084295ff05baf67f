use std::sync::Arc;

use axum::body::{Body, to_bytes};
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::permission;
use tower::ServiceExt;

use super::*;
use crate::service::{AccessPolicy, Gateway};
use crate::testing::{FakeBroker, FakeIdentity, user};
use crate::transport::management::{self, LogControl, LogLevel, MetricsHandle};

const TOKEN: &str = "0123456789abcdef";
const SYSTEM_READ: Permission = permission!(System: Read);

fn port(gateway: Gateway) -> Router {
    let logs = LogControl::new(LogLevel::Info, |_| Ok(()));
    management::router(
        Management::new(gateway, MetricsHandle::detached(), logs)
            .with_recovery_token(TOKEN.to_owned()),
    )
}

fn protected() -> (Arc<FakeIdentity>, Router) {
    let identity = Arc::new(FakeIdentity::default());
    let router = port(identity.protect(Arc::new(FakeBroker::echo(1))));
    (identity, router)
}

fn request(endpoint: &str) -> http::request::Builder {
    let (method, path) = endpoint.split_once(' ').unwrap();
    Request::builder().method(method).uri(path)
}

/// 401 or 403 if access is denied; `None` if the handler ran.
async fn denial(router: &Router, request: http::request::Builder) -> Option<u16> {
    let response = router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    let status = response.status().as_u16();
    Some(status).filter(|it| [401, 403].contains(it))
}

#[tokio::test]
async fn health_has_details_only_for_readers_of_the_system() {
    let (identity, router) = protected();
    identity.grant(
        "ada",
        Rights { permissions: [(SYSTEM_READ, Ids::All)].into(), ..Rights::default() },
    );
    let reader = request("GET /actuator/health").extension(user("ada"));
    for (request, has_details) in [(request("GET /actuator/health"), false), (reader, true)] {
        let response = router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        assert_eq!(String::from_utf8_lossy(&body).contains("components"), has_details);
    }
}

/// A protected gateway that has no identity data.
fn cut_off(has_open_metrics: bool) -> Router {
    let broker = Arc::new(FakeBroker::echo(1));
    let policy = AccessPolicy { authenticates: true, has_open_metrics, ..AccessPolicy::default() };
    let address = broker.gateway().address().clone();
    port(Gateway::with_policy(broker, Arc::new(skep_env::SystemClock), address, policy))
}

#[tokio::test]
async fn the_policy_opens_only_the_metrics() {
    let router = cut_off(true);
    assert_eq!(denial(&router, request("GET /metrics")).await, None);
    assert_eq!(denial(&router, request("GET /actuator/prometheus")).await, None);
    assert_eq!(denial(&router, request("GET /actuator/partitions")).await, Some(401));
}

#[tokio::test]
async fn the_recovery_token_allows_only_repairs_and_only_during_an_outage() {
    let with = |endpoint, token| request(endpoint).header(recovery::HEADER, token);
    let router = cut_off(false);
    assert_eq!(denial(&router, with("GET /actuator/partitions", TOKEN)).await, None);
    assert_eq!(denial(&router, with("PATCH /actuator/cluster", TOKEN)).await, None);
    assert_eq!(denial(&router, with("PATCH /actuator/cluster", "wrong")).await, Some(401));
    for endpoint in
        ["GET /actuator/records", "POST /actuator/cluster/purge", "DELETE /actuator/backups/1"]
    {
        assert_eq!(denial(&router, with(endpoint, TOKEN)).await, Some(403), "{endpoint}");
    }
    assert_eq!(denial(&protected().1, with("GET /actuator/partitions", TOKEN)).await, Some(403));
}
