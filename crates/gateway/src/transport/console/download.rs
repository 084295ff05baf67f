//! CSV exports behind a GET link, which a browser can download.

use std::sync::{Arc, LazyLock};

use axum::body::Body;
use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use http::{Extensions, Request, header};
use schemars::JsonSchema;
use serde::Deserialize;
use tower::ServiceExt;

use crate::service::access::{Peer, Principal};
use crate::transport::http::route::Route;
use crate::transport::http::{Problem, Query, problem};
use crate::transport::rest;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Search {
    /// The body of the search request, as JSON.
    #[serde(default)]
    search: String,
}

/// Whether a path is that of a search of the REST API, with decimal keys as its parameters.
fn is_search(path: &str) -> bool {
    static SEARCHES: LazyLock<Vec<&str>> =
        LazyLock::new(|| rest::routes().iter().filter_map(Route::search_path).collect());
    let matches = |(declared, given): (&str, &str)| {
        if declared.starts_with('{') {
            !given.is_empty() && given.bytes().all(|it| it.is_ascii_digit())
        } else {
            declared == given
        }
    };
    SEARCHES.iter().any(|declared| {
        declared.split('/').count() == path.split('/').count()
            && declared.split('/').zip(path.split('/')).all(matches)
    })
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
        .header(header::CONTENT_TYPE, "application/json")
        .header(header::ACCEPT, "text/csv");
    if let Some(principal) = extensions.get::<Arc<Principal>>() {
        request = request.extension(principal.clone());
    }
    if let Some(peer) = extensions.get::<Peer>() {
        request = request.extension(peer.clone());
    }
    match request.body(Body::from(search)) {
        Ok(request) if is_search(&path) => Ok(api.oneshot(request).await.into_response()),
        _ => Err(problem::not_found().await),
    }
}
