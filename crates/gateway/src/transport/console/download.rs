//! CSV exports behind a GET link, which a browser can download.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use http::{Extensions, Request, header};
use schemars::JsonSchema;
use serde::Deserialize;
use tower::ServiceExt;

use crate::service::access::{Peer, Principal};
use crate::transport::http::route::LinkedSearch;
use crate::transport::http::{Problem, Query, problem};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Search {
    /// The body of the search request, as JSON.
    #[serde(default)]
    search: String,
}

/// Forwards to the search route of the REST API, as the same caller.
pub(super) async fn csv(
    Extension(api): Extension<Router>,
    Path(list): Path<String>,
    Query(Search { search }): Query<Search>,
    extensions: Extensions,
) -> Result<Response, Problem> {
    let path = format!("/v2/{list}/search");
    let mut request = Request::post(&path)
        .extension(LinkedSearch(path.clone()))
        .header(header::CONTENT_TYPE, "application/json")
        .header(header::ACCEPT, "text/csv");
    if let Some(principal) = extensions.get::<Arc<Principal>>() {
        request = request.extension(principal.clone());
    }
    if let Some(peer) = extensions.get::<Peer>() {
        request = request.extension(peer.clone());
    }
    match request.body(Body::from(search)) {
        // A decoded `?` or `#` would end the path early and select another route.
        Ok(request) if !list.contains(['?', '#']) => Ok(api.oneshot(request).await.into_response()),
        _ => Err(problem::not_found().await),
    }
}
