//! Strict extractors: unknown fields are rejected, keys are decimal strings, and every rejection is
//! a problem detail.

use std::fmt;

use axum::extract::{FromRequest, FromRequestParts, Path, Request};
use bytes::Bytes;
use http::request::Parts;
use http::{HeaderMap, StatusCode, header};
use http_body_util::{BodyExt, Collected, LengthLimitError, Limited};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use skep_rest_model::Key;

use super::Problem;
use super::route::JSON;
use super::strict::Strict;
use crate::error::GatewayError;
use crate::limits::{IMPORT_REQUEST_BYTES_MAX, REQUEST_BYTES_MAX};
use crate::transcode::{self, EMPTY_DOCUMENT};

/// A required JSON body.
pub(crate) struct Body<T>(pub(crate) T);

/// A required JSON body of an import, which may be larger than others.
pub(crate) struct LargeBody<T>(pub(crate) T);

/// An optional JSON body. If it is absent, every field has its default.
pub(crate) struct OptionalBody<T>(pub(crate) T);

impl<T: DeserializeOwned> Body<T> {
    /// Takes the bytes, so that they are freed before the handler runs.
    pub(crate) fn parse(bytes: Bytes) -> Result<Self, Problem> {
        if bytes.is_empty() {
            return Err(Problem::bad_request("Required request body is missing"));
        }
        parse(&bytes).map(Self)
    }
}

impl<T: DeserializeOwned + Default> OptionalBody<T> {
    pub(crate) fn parse(bytes: Bytes) -> Result<Self, Problem> {
        if bytes.is_empty() { Ok(Self(T::default())) } else { parse(&bytes).map(Self) }
    }
}

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for Body<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        Self::parse(read(request, REQUEST_BYTES_MAX).await?)
    }
}

impl<S: Sync, T: DeserializeOwned + Default> FromRequest<S> for OptionalBody<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        Self::parse(read(request, REQUEST_BYTES_MAX).await?)
    }
}

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for LargeBody<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        Body::parse(read(request, IMPORT_REQUEST_BYTES_MAX).await?).map(|Body(value)| Self(value))
    }
}

/// Whether the content type of a request is JSON.
pub(crate) fn is_json(headers: &HeaderMap) -> bool {
    let Some(value) = headers.get(header::CONTENT_TYPE) else { return false };
    if value == JSON {
        return true;
    }
    let Ok(value) = value.to_str() else { return false };
    let kind = value.split(';').next().unwrap_or_default().trim();
    kind.eq_ignore_ascii_case(JSON) || kind.ends_with("+json")
}

pub(crate) fn unreadable() -> Problem {
    Problem::bad_request("The request body could not be read")
}

fn unsupported_media_type() -> Problem {
    Problem::new(
        StatusCode::UNSUPPORTED_MEDIA_TYPE,
        "Unsupported Media Type",
        "Expected Content-Type application/json",
    )
}

pub(crate) fn too_large() -> Problem {
    larger_than(REQUEST_BYTES_MAX)
}

fn larger_than(bytes_max: usize) -> Problem {
    Problem::new(
        StatusCode::PAYLOAD_TOO_LARGE,
        "Payload Too Large",
        format!(
            "Expected a request of at most {bytes_max} bytes; store large documents elsewhere and pass a reference"
        ),
    )
}

/// Reads a JSON body, which may be empty. A request that its headers already rule out is rejected
/// unread, so a client that sends `Expect: 100-continue` need not upload it.
async fn read(request: Request, bytes_max: usize) -> Result<Bytes, Problem> {
    let is_json = is_json(request.headers());
    let length = hyper::body::Body::size_hint(request.body()).lower();
    if length > 0 && !is_json {
        return Err(unsupported_media_type());
    }
    if length > bytes_max as u64 {
        return Err(larger_than(bytes_max));
    }
    let body = Limited::new(request.into_body(), bytes_max).collect().await;
    let bytes = body.map(Collected::to_bytes).map_err(|error| {
        if error.is::<LengthLimitError>() { larger_than(bytes_max) } else { unreadable() }
    })?;
    if is_json || bytes.is_empty() { Ok(bytes) } else { Err(unsupported_media_type()) }
}

pub(crate) fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    let wrong = |error: &dyn fmt::Display| {
        Problem::bad_request(format!("Request body cannot be parsed: {error}"))
    };
    let text = skep_text::plain(bytes).map_err(|error| wrong(&error))?;
    let mut deserializer = serde_json::Deserializer::from_str(&text);
    let read = T::deserialize(Strict(&mut deserializer));
    read.and_then(|value| deserializer.end().map(|()| value)).map_err(|error| wrong(&error))
}

/// The query string, parsed by `serde_urlencoded`.
pub(crate) struct Query<T>(pub(crate) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let query = axum::extract::Query::<T>::try_from_uri(&parts.uri);
        query
            .map(|axum::extract::Query(query)| Self(query))
            .map_err(|error| Problem::bad_request(format!("Invalid query string: {error}")))
    }
}

async fn key_text<S: Send + Sync>(parts: &mut Parts, state: &S) -> Result<String, Problem> {
    let path = Path::<String>::from_request_parts(parts, state).await;
    path.map(|Path(text)| text).map_err(|_| Problem::bad_request("Expected one key in the path"))
}

/// A key in a path.
pub(crate) struct PathKey(pub(crate) i64);

impl<S: Send + Sync> FromRequestParts<S> for PathKey {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let text = key_text(parts, state).await?;
        parse_key(&text).map(Self).ok_or_else(|| {
            Problem::bad_request(format!(
                "Expected a 64-bit decimal key in the path, but found '{text}'"
            ))
        })
    }
}

/// The key of a batch operation in a path. The API allows any string, so a non-numeric one is 404.
pub(crate) struct BatchKey(pub(crate) i64);

impl<S: Send + Sync> FromRequestParts<S> for BatchKey {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let text = key_text(parts, state).await?;
        parse_key(&text).map(Self).ok_or_else(|| {
            let key = crate::service::validate::excerpt(&text);
            let reason = format!("Expected a batch operation with key '{key}', but there is none");
            GatewayError::new(crate::error::ErrorKind::NotFound, reason).into()
        })
    }
}

pub(crate) fn parse_key(text: &str) -> Option<i64> {
    text.parse().ok().map(|Key(key)| key)
}

/// Transcodes variables. Absent ones are an empty object.
pub(crate) fn document(what: &str, json: Option<&RawValue>) -> Result<Bytes, GatewayError> {
    match json {
        None => Ok(Bytes::from_static(EMPTY_DOCUMENT)),
        Some(json) => {
            transcode::document_to_msgpack(json.get()).map(Bytes::from).map_err(|error| {
                GatewayError::invalid(format!("Expected {what} as a JSON object: {error}"))
            })
        }
    }
}
