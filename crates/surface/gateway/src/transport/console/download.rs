//! CSV exports behind a GET link, which a browser can download.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use http::{Extensions, Request, header};
use tower::ServiceExt;

use crate::service::access::{Peer, Principal};
use crate::service::validate::excerpt;
use crate::transport::http::route::{LinkedSearch, LinkedVariables};
use crate::transport::http::{Problem, Query, problem};

/// Forwards to the search route of the REST API, as the same caller.
pub(super) async fn csv(
    Extension(api): Extension<Router>,
    Path(list): Path<String>,
    Query(query): Query<Vec<(String, String)>>,
    extensions: Extensions,
) -> Result<Response, Problem> {
    // A struct cannot take a repeated parameter.
    let (mut search, mut variables) = (None, Vec::new());
    for (name, value) in query {
        match name.as_str() {
            "search" if search.is_none() => search = Some(value),
            "variable" => variables.push(value),
            _ => {
                return Err(Problem::bad_request(format!(
                    "Invalid query string: expected one `search` and any number of `variable`, but found `{}`",
                    excerpt(&name)
                )));
            }
        }
    }
    let path = format!("/v2/{list}/search");
    let mut request = Request::post(&path)
        .extension(LinkedSearch(path.clone()))
        .extension(LinkedVariables(variables))
        .header(header::CONTENT_TYPE, "application/json")
        .header(header::ACCEPT, "text/csv");
    if let Some(principal) = extensions.get::<Arc<Principal>>() {
        request = request.extension(principal.clone());
    }
    if let Some(peer) = extensions.get::<Peer>() {
        request = request.extension(peer.clone());
    }
    match request.body(Body::from(search.unwrap_or_default())) {
        // A decoded `?` or `#` would end the path early and select another route.
        Ok(request) if !list.contains(['?', '#']) => Ok(api.oneshot(request).await.into_response()),
        _ => Err(problem::not_found().await),
    }
}
