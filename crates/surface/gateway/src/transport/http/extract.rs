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
use skep_protocol::Precondition;
use skep_rest_model::Key;
use skep_transcode::{self as transcode, EMPTY_DOCUMENT};

use super::Problem;
use super::route::JSON;
use super::strict::Strict;
use crate::error::{GatewayError, Result};
use crate::limits::{IMPORT_REQUEST_BYTES_MAX, REQUEST_BYTES_MAX};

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
            return Err(missing_body());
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

pub(crate) fn missing_body() -> Problem {
    Problem::bad_request("Required request body is missing")
}

pub(crate) fn unreadable() -> Problem {
    Problem::bad_request("The request body could not be read")
}

fn unsupported_media_type() -> Problem {
    Problem::of_status(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Expected Content-Type application/json")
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
    parse_text(&skep_text::plain(bytes).map_err(unparsable)?)
}

/// Like [`parse`], in one pass over the member `variables`: the request has `null` there, and they come with it as
/// MessagePack. If anything is invalid they stay in the request, so every error is that of [`parse`] or [`document`].
/// `None` for an empty body.
pub(crate) fn parse_with_variables<T: DeserializeOwned>(
    bytes: &[u8],
) -> Result<Option<(T, Option<Bytes>)>, Problem> {
    if bytes.is_empty() {
        return Ok(None);
    }
    let text = skep_text::plain(bytes).map_err(unparsable)?;
    if let Some((place, variables)) = transcode::member_to_msgpack(&text, "variables")
        && let Ok(request) =
            parse_text(&[&text[..place.start], "null", &text[place.end..]].concat())
    {
        return Ok(Some((request, Some(variables.into()))));
    }
    Ok(Some((parse_text(&text)?, None)))
}

fn parse_text<T: DeserializeOwned>(text: &str) -> Result<T, Problem> {
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let read = T::deserialize(Strict(&mut deserializer));
    read.and_then(|value| deserializer.end().map(|()| value)).map_err(|error| {
        // Clients branch on the title, and an absent field has that of an empty one.
        if error.is_data() && error.to_string().starts_with("missing field") {
            GatewayError::invalid(unparsable(error).detail).into()
        } else {
            unparsable(error)
        }
    })
}

fn unparsable(error: impl fmt::Display) -> Problem {
    Problem::bad_request(format!("Request body cannot be parsed: {error}"))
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
pub(crate) fn document(what: &str, json: Option<&RawValue>) -> Result<Bytes> {
    match json {
        None => Ok(Bytes::from_static(EMPTY_DOCUMENT)),
        Some(json) => {
            transcode::document_to_msgpack(json.get()).map(Bytes::from).map_err(|error| {
                GatewayError::invalid(format!("Expected {what} as a JSON object: {error}"))
            })
        }
    }
}

/// The precondition of a completion with these `expectedVariables`.
pub(crate) fn precondition(json: Option<&RawValue>) -> Result<Option<Box<Precondition>>> {
    let variables = json.map(|json| document("expectedVariables", Some(json))).transpose()?;
    Ok(variables.map(|variables| Box::new(Precondition { variables })))
}

/// The variables of a request from [`parse_with_variables`].
pub(crate) fn variables(transcoded: Option<Bytes>, json: Option<&RawValue>) -> Result<Bytes> {
    transcoded.map_or_else(|| document("variables", json), Ok)
}

#[cfg(test)]
mod tests {
    use skep_rest_model::jobs::Completion;

    use super::*;

    /// What a handler gets from a body, and whether that took one pass. It has to equal the result of two.
    fn is_read_in_one_pass(body: &[u8]) -> bool {
        let outcome = |parsed: Result<(Completion, Option<Bytes>), Problem>| {
            let (request, transcoded) = parsed.map_err(|problem| problem.detail)?;
            let document = variables(transcoded, request.variables.as_deref());
            Ok::<_, String>((document, request.business_id, request.job_lease_token))
        };
        let once = parse_with_variables::<Completion>(body).map(Option::unwrap);
        let is_one_pass = matches!(once, Ok((_, Some(_))));
        let twice = parse::<Completion>(body).map(|request| (request, None));
        assert_eq!(outcome(once), outcome(twice), "{}", String::from_utf8_lossy(body));
        is_one_pass
    }

    #[test]
    fn a_missing_field_is_an_invalid_argument() {
        #[derive(Debug, serde::Deserialize)]
        struct Named {
            #[serde(rename = "name")]
            _name: String,
        }
        let title = |body: &str| parse::<Named>(body.as_bytes()).unwrap_err().title;
        assert_eq!(["{}", "{"].map(title), ["INVALID_ARGUMENT", "Bad Request"]);
    }

    #[test]
    fn one_pass_gives_the_variables_and_errors_of_two() {
        for (body, is_one_pass) in [
            (r#"{"variables":{}}"#, true),
            ("\u{feff} {\n\"variables\" : { \"ä\": -0 } }\r\n", true),
            (r#"{"v\u0061riables":{"a":[1.5,"\n"]}}"#, true),
            (r#"{"result":{"activateElements":[{"elementId":"a","variables":{"b":1}}]}}"#, false),
            (r#"{"businessId":"\"variables\":{}","variables":{"a":1}}"#, true),
            (r#"{"variables":null}"#, false),
            (r#"{"variables":[]}"#, false),
            (r#"{"variables":{"a":1,"a":2}}"#, false),
            (r#"{"variables":{"a":"\ud800"}}"#, false),
            (r#"{"variables":{"a":1},"variables":{"b":1}}"#, false),
            (r#"{"variables":null,"variables":{"b":1}}"#, false),
            (r#"{"variables":{"a":1},"other":1}"#, false),
            (r#"{"variables":{"a":1}} x"#, false),
            (r#"[{"variables":{"a":1}}]"#, false),
        ] {
            assert_eq!(is_read_in_one_pass(body.as_bytes()), is_one_pass, "{body}");
        }
    }

    #[test]
    fn a_body_with_any_wrong_byte_is_read_alike() {
        let body = br#"{"businessId":"b", "variables":{"a":[1,"x"],"b":{}},"jobLeaseToken":"t"}"#;
        assert!(is_read_in_one_pass(body));
        for at in 1..body.len() {
            is_read_in_one_pass(&body[..at]);
            for byte in *b"{}[]\",:\\ 0a\0\xff" {
                let mut changed = body.to_vec();
                changed[at] = byte;
                is_read_in_one_pass(&changed);
            }
        }
    }
}
