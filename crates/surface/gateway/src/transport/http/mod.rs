//! Shared code of the HTTP transports: routes, strict extractors, problem details and OpenAPI.

mod base_path;
pub(crate) mod boxed_handler;
pub(crate) mod caveats;
mod extract;
pub(crate) mod login;
pub(crate) mod modification;
pub(crate) mod openapi;
pub(crate) mod problem;
pub(crate) mod route;
mod scoped;
mod strict;

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::response::{IntoResponse, Response};
use http::request::Parts;
use http::{HeaderValue, header};

pub use self::base_path::BasePath;
pub(crate) use self::extract::{
    BatchKey, Body, LargeBody, OptionalBody, PathKey, Query, document, is_json, missing_body,
    parse, parse_key, parse_with_variables, precondition, too_large, unreadable, variables,
};
pub(crate) use self::openapi::{Schema, Searchable};
pub(crate) use self::problem::Problem;
pub(crate) use self::route::{Route, route};
pub(crate) use self::scoped::scoped;
use crate::json::Json;
use crate::service::{Call, Gateway, Protocol};

const JSON_TYPE: HeaderValue = HeaderValue::from_static(route::JSON);

impl FromRequestParts<Gateway> for Call {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, gateway: &Gateway) -> Result<Self, Infallible> {
        let call = Self::new(gateway, Protocol::Rest, &parts.extensions);
        Ok(call.at(&parts.method, &parts.uri).through(parts.extensions.get()))
    }
}

impl IntoResponse for Json {
    fn into_response(self) -> Response {
        json_response(self.into_bytes())
    }
}

/// A response whose body is JSON text.
pub(crate) fn json_response(json: impl Into<axum::body::Body>) -> Response {
    let mut response = Response::new(json.into());
    response.headers_mut().insert(header::CONTENT_TYPE, JSON_TYPE);
    response
}
