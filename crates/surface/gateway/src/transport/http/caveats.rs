//! Middleware that tells a client when its result may be stale or incomplete.

use std::collections::BTreeSet;

use axum::extract::Request;
use axum::middleware::Next;
use axum::response::Response;
use http::{HeaderName, HeaderValue, StatusCode};
use skep_protocol::PartitionId;

use super::problem::Problem;
use crate::service::Caveats;

/// Lists the partitions whose result may lack acknowledged commands.
pub(crate) const STALE_HEADER: HeaderName = HeaderName::from_static("skep-stale-partitions");

/// Lists the partitions whose history lacks ended instances.
pub(crate) const INCOMPLETE_HEADER: HeaderName =
    HeaderName::from_static("skep-incomplete-partitions");

fn list(partitions: &BTreeSet<PartitionId>) -> String {
    partitions.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

/// Adds the headers, and corrects a 404. It has to run inside the layer that writes the bodies of problems.
pub(crate) async fn disclose(request: Request, next: Next) -> Response {
    let (mut response, caveats) = Caveats::collect(next.run(request)).await;
    let problem = response.extensions_mut().get_mut::<Problem>();
    if let Some(problem) = problem.filter(|it| it.status == StatusCode::NOT_FOUND) {
        if let Some(error) = caveats.unconfirmed() {
            *problem =
                Problem { may_have_been_applied: problem.may_have_been_applied, ..error.into() };
            *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
        } else if !caveats.incomplete.is_empty() {
            let partitions = list(&caveats.incomplete);
            problem.detail += &format!(
                "; the history is incomplete on partition {partitions}, so it may have existed"
            );
        }
    }
    for (name, partitions) in
        [(STALE_HEADER, caveats.stale), (INCOMPLETE_HEADER, caveats.incomplete)]
    {
        if !partitions.is_empty()
            && let Ok(value) = HeaderValue::try_from(list(&partitions))
        {
            response.headers_mut().insert(name, value);
        }
    }
    response
}
