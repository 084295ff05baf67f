//! Deny by default on the REST port: only routes that are declared public serve anonymous requests.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use http::Method;

use super::problem;
use super::route::Route;
use crate::service::{Call, Gateway, Protocol};

struct Guard {
    gateway: Gateway,
    /// Method and path of the public routes.
    public: BTreeSet<(&'static str, &'static str)>,
}

/// Requires a login for every request to `router` that is not for a public one of `routes`, unknown paths and methods
/// included. It has to wrap every layer that reads a body.
pub(crate) fn require(
    router: Router,
    gateway: &Gateway,
    routes: impl FnOnce() -> Vec<Route>,
) -> Router {
    if !gateway.policy().authenticates {
        return router;
    }
    let public =
        routes().iter().filter(|it| it.is_public()).map(|it| (it.method, it.path)).collect();
    router.layer(from_fn_with_state(Arc::new(Guard { gateway: gateway.clone(), public }), check))
}

async fn check(State(guard): State<Arc<Guard>>, request: Request, next: Next) -> Response {
    let method = if request.method() == Method::HEAD { "GET" } else { request.method().as_str() };
    let path = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    if !guard.public.contains(&(method, path)) {
        let call = Call::new(&guard.gateway, Protocol::Rest, request.extensions());
        if let Err(denied) = call.require_login().await {
            return problem::write(denied.into_response(), request.uri().path());
        }
    }
    next.run(request).await
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use axum::body::Body;
    use futures::stream;
    use tower::ServiceExt;

    use super::*;
    use crate::server::{openapi_document, rest_router};
    use crate::testing::{FakeBroker, FakeIdentity};
    use crate::transport::console::Console;
    use crate::transport::http::route::{route, router};

    #[tokio::test]
    async fn anonymous_requests_reach_only_public_routes_and_their_bodies_are_not_read() {
        let gateway = Arc::new(FakeIdentity::default()).protect(Arc::new(FakeBroker::echo(1)));
        let router = rest_router(&gateway, Console::default());
        let is_denied = async |method: &str, path: &str| {
            let is_read = Arc::new(AtomicBool::new(false));
            let reads = is_read.clone();
            let body = stream::poll_fn(move |_| {
                reads.store(true, Ordering::Relaxed);
                std::task::Poll::Ready(None::<std::io::Result<String>>)
            });
            let request = Request::builder().method(method).uri(path.replace(['{', '}'], ""));
            let request = request.header("accept", "text/csv, */*").body(Body::from_stream(body));
            let status = router.clone().oneshot(request.unwrap()).await.unwrap().status();
            status == 401 && !is_read.load(Ordering::Relaxed)
        };
        let document: serde_json::Value = serde_json::from_str(openapi_document()).unwrap();
        let mut public = Vec::new();
        for (path, operations) in document["paths"].as_object().unwrap() {
            for (method, operation) in operations.as_object().unwrap() {
                let is_denied = is_denied(&method.to_uppercase(), path).await;
                assert!(!is_denied || operation["responses"]["401"].is_object(), "{method} {path}");
                if !is_denied {
                    public.push(format!("{method} {path}"));
                }
            }
        }
        public.sort();
        let expected = [
            "/",
            "/console",
            "/console/",
            "/console/{path}",
            "/console/api/session",
            "/oauth2/authorization/{provider}",
            "/post-logout",
            "/sso-callback",
            "/sso-callback/{name}",
            "/operate",
            "/operate/",
            "/operate/{path}",
            "/tasklist",
            "/tasklist/",
            "/tasklist/{path}",
            "/v2/license",
            "/v2/status",
        ];
        let mut expected = expected.map(|path| format!("get {path}")).to_vec();
        expected.extend(["post /login", "post /logout", "post /v2/setup/user"].map(String::from));
        expected.sort();
        assert_eq!(public, expected);
        assert!(!is_denied("HEAD", "/v2/status").await);
        for (method, path) in
            [("POST", "/v2/status"), ("GET", "/v2/nothing"), ("GET", "/console/api/nothing")]
        {
            assert!(is_denied(method, path).await, "{method} {path}");
        }
    }

    #[test]
    #[should_panic(expected = "GET /secret has no access rule")]
    fn a_route_without_a_call_needs_an_explicit_rule() {
        drop(router(vec![route("GET /secret", "", async || "secret")]));
    }
}
