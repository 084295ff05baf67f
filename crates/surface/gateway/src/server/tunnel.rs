//! REST requests on the gRPC port, so that one address is enough for the CLI behind a port mapping.
//!
//! They pass the checks of both ports. The first administrator's setup, backups, the clock, documents and secrets are not
//! served here: operators restrict those by exposing only the gRPC port.

use axum::extract::Request;
use http::Uri;

use crate::transport::rest::TUNNELED;

/// Precedes the path of the REST API.
pub(super) const PREFIX: &str = "/rest";

/// The URI on the REST port, if this is such a request.
pub(super) fn rest_uri(request: &Request) -> Option<Uri> {
    let target = request.uri().path_and_query()?.as_str().strip_prefix(PREFIX)?;
    let path = target.strip_prefix("/v2/")?;
    let mut rests = TUNNELED.iter().filter_map(|resource| path.strip_prefix(resource));
    rests.find(|rest| rest.is_empty() || rest.starts_with(['/', '?']))?;
    let mut parts = request.uri().clone().into_parts();
    parts.path_and_query = Some(target.parse().ok()?);
    Uri::from_parts(parts).ok()
}
