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
    use crate::transport::http::route::{route, router};

    #[test]
    #[should_panic(expected = "GET /secret has no access rule")]
    fn a_route_without_a_call_needs_an_explicit_rule() {
        drop(router(vec![route("GET /secret", "", async || "secret")]));
    }
}
