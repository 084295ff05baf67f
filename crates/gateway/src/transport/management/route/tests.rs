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
const SYSTEM_UPDATE: Permission = permission!(System: Update);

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
    Request::builder().method(method).uri(path.replace(['{', '}'], ""))
}

/// 401 or 403 if access is denied; `None` if the handler ran.
async fn denial(router: &Router, request: http::request::Builder) -> Option<u16> {
    let response = router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    let status = response.status().as_u16();
    let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
    // The clock's handlers respond with 403 on a server without virtual time.
    Some(status).filter(|it| {
        [401, 403].contains(it) && !String::from_utf8_lossy(&body).contains("--virtual-time")
    })
}

/// The permissions of an endpoint as the manual states them, independent of the route table.
fn needs(endpoint: &str) -> Vec<Permission> {
    let (method, path) = endpoint.split_once(' ').unwrap();
    let has = |parts: &[&str]| parts.iter().any(|part| path.contains(part));
    match method {
        _ if has(&["/health", "/ready", "/startup", "/chaos/"]) => vec![],
        _ if has(&["/records", "/dead-letters"]) => {
            vec![
                SYSTEM_UPDATE,
                permission!(ProcessDefinition: ReadProcessInstance),
                permission!(Tenant: Update),
            ]
        }
        "GET" if has(&["/backup"]) => vec![permission!(Backup: Read)],
        "POST" if has(&["/backup"]) => vec![permission!(Backup: Create)],
        "DELETE" if has(&["/backup"]) => vec![permission!(Backup: Delete)],
        "GET" => vec![SYSTEM_READ],
        _ if has(&[
            "/exporting/",
            "/pauseExporting",
            "/resumeExporting",
            "/x/pause",
            "/x/resume",
        ]) =>
        {
            vec![permission!(Exporter: Pause)]
        }
        _ => vec![SYSTEM_UPDATE],
    }
}

#[tokio::test]
async fn every_route_needs_exactly_its_permissions() {
    let (identity, router) = protected();
    let actions = [
        "partitions/pauseExporting",
        "partitions/resumeExporting",
        "partitions/pauseProcessing",
        "exporters/x/pause",
        "exporters/x/resume",
        "exporters/x/skip",
        "exporters/pause/reset",
    ];
    let actions = actions.map(|path| format!("POST /actuator/{path}"));
    for endpoint in management::routes().into_iter().map(|route| route.endpoint).chain(actions) {
        let needs = needs(&endpoint);
        let anonymous = denial(&router, request(&endpoint)).await;
        assert_eq!(anonymous, Some(401).filter(|_| !needs.is_empty()), "{endpoint}");
        for missing in &needs {
            let mut rights = Rights::unrestricted();
            rights.permissions.insert(*missing, Ids::from_iter(["some"]));
            if *missing == permission!(Exporter: Pause) {
                rights.permissions.remove(&SYSTEM_UPDATE);
            }
            identity.grant("ada", rights);
            let denial = denial(&router, request(&endpoint).extension(user("ada"))).await;
            assert_eq!(denial, Some(403), "{endpoint} without {missing}");
        }
        let permissions = needs.iter().map(|it| (*it, Ids::All)).collect();
        identity.grant("ada", Rights { permissions, ..Rights::default() });
        assert_eq!(
            denial(&router, request(&endpoint).extension(user("ada"))).await,
            None,
            "{endpoint}"
        );
    }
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
