//! Everything on the REST port: the API, the console, and the OpenAPI document that describes both.

use std::sync::LazyLock;

use axum::Router;
use axum::middleware::from_fn;
use axum::response::Response;
use skep_rest_model::Object;

use crate::service::Gateway;
use crate::transport::console::{self, Console};
use crate::transport::http::openapi;
use crate::transport::http::route::{self, Route, route, tagged};
use crate::transport::http::{BasePath, json_response, login, problem};
use crate::transport::rest;

pub(crate) fn router(gateway: &Gateway, console: Console) -> Router {
    let api = rest::router(gateway.clone());
    let own = route::router(routes())
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(from_fn(problem::complete_any))
        .with_state(gateway.clone());
    let console = console::router(gateway.clone(), console, rest::layered_router(gateway.clone()));
    let router = api.merge(console).merge(own);
    login::require(router, gateway, all_routes)
}

fn all_routes() -> Vec<Route> {
    [rest::routes(), routes(), console::routes()].into_iter().flatten().collect()
}

/// The OpenAPI document of this port, as JSON.
#[must_use]
pub fn openapi_document() -> &'static str {
    static DOCUMENT: LazyLock<String> =
        LazyLock::new(|| openapi::document(&all_routes()).to_string());
    &DOCUMENT
}

fn routes() -> Vec<Route> {
    let document = route("GET /openapi.json", "Get this document", serve).returns::<Object>();
    tagged([("Cluster", vec![document.needs_login()])])
        .into_iter()
        .chain(crate::transport::login::routes())
        .collect()
}

async fn serve(base: BasePath) -> Response {
    match openapi_document().strip_prefix('{').filter(|_| !base.as_str().is_empty()) {
        Some(fields) => json_response(format!(r#"{{"servers":[{{"url":"{base}"}}],{fields}"#)),
        None => json_response(openapi_document()),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use axum::body::{Body, to_bytes};
    use http::Request;
    use serde_json::Value;
    use tower::ServiceExt;

    use super::*;
    use crate::testing::FakeBroker;

    #[tokio::test]
    async fn the_served_document_has_exactly_the_served_routes() {
        let router = router(&Arc::new(FakeBroker::echo(1)).gateway(), Console::default());
        let send = |method: &str, path: &str| {
            let request = Request::builder().method(method).uri(path).body(Body::empty());
            router.clone().oneshot(request.unwrap())
        };
        let body = send("GET", "/openapi.json").await.unwrap().into_body();
        let document: Value =
            serde_json::from_slice(&to_bytes(body, usize::MAX).await.unwrap()).unwrap();
        let (mut documented, mut ids) = (BTreeSet::new(), BTreeSet::new());
        for (path, operations) in document["paths"].as_object().unwrap() {
            for (method, operation) in operations.as_object().unwrap() {
                documented.insert(format!("{} {path}", method.to_uppercase()));
                assert!(ids.insert(operation["operationId"].as_str().unwrap()), "{operation}");
                assert!(operation["summary"] != "" && operation["tags"][0] != "", "{operation}");
            }
        }

        // Axum lists its paths only in its debug output, and their methods in the `Allow` header.
        let mut served = BTreeSet::new();
        for path in format!("{router:?}").split('"').filter(|text| text.starts_with('/')) {
            let response = send("TRACE", &path.replace(['{', '}', '*'], "")).await.unwrap();
            let allowed = response.headers().get("allow").map_or("", |it| it.to_str().unwrap());
            let methods = allowed.split(',').filter(|it| !["", "HEAD"].contains(it));
            served.extend(methods.map(|method| format!("{method} {}", path.replace('*', ""))));
        }
        assert_eq!(served.symmetric_difference(&documented).collect::<Vec<_>>(), [""; 0]);
        assert!(served.contains("POST /v2/jobs/{jobKey}/completion"));
    }
}
