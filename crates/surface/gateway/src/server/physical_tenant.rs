//! The physical tenant of a request: a prefix of the path, or a header.

use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::{HeaderMap, HeaderName, Uri};

use crate::error::Result;
use crate::service::physical_tenant::check;
use crate::transport::http::problem;

static HEADER: HeaderName = HeaderName::from_static("camunda-physical-tenant");

const PREFIX: &str = "/physical-tenants/";

/// The first segments that may follow the tenant.
const SCOPED: [&str; 4] = ["v2", "mcp", "operate", "tasklist"];

/// Fails if the header names another tenant than the default one.
pub(super) fn check_header(headers: &HeaderMap) -> Result<()> {
    // Comparing the few names of a request is cheaper than hashing this one.
    if !headers.keys().any(|name| *name == HEADER) {
        return Ok(());
    }
    let mut ids = headers.get_all(&HEADER).iter();
    ids.try_for_each(|id| check(Some(&String::from_utf8_lossy(id.as_bytes()))))
}

/// Removes the default tenant's prefix from the path, or returns the error for another tenant. It has to precede routing
/// and authentication, so that both see the plain path.
pub(super) fn select(request: &mut Request, is_grpc: bool) -> Option<Response> {
    if let Err(error) = check_header(request.headers()) {
        return Some(if is_grpc {
            tonic::Status::from(error).into_http::<Body>()
        } else {
            problem::write(error.into_response(), request.uri().path())
        });
    }
    if is_grpc {
        return None;
    }
    let uri = request.uri();
    let scoped = uri.path().strip_prefix(PREFIX)?;
    let (id, rest) = scoped.split_once('/').unwrap_or((scoped, ""));
    if let Err(error) = check(Some(id)) {
        return Some(problem::write(error.into_response(), uri.path()));
    }
    if SCOPED.contains(&rest.split('/').next()?) {
        let mut parts = uri.clone().into_parts();
        let plain = uri.path_and_query()?.as_str().get(PREFIX.len() + id.len()..)?;
        parts.path_and_query = Some(plain.parse().ok()?);
        *request.uri_mut() = Uri::from_parts(parts).ok()?;
    }
    None
}
