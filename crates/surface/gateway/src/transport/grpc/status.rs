//! Errors as gRPC statuses. They travel in headers, of which clients accept 8 KiB; a longer status
//! arrives as a different error, or not at all.

use prost::Message;
use tonic::metadata::MetadataValue;
use tonic::{Request, Status};

use crate::error::GatewayError;
use crate::limits::{ERROR_BYTES_ASKED_MAX, ERROR_BYTES_MAX, ERROR_DETAILS_BYTES_MAX};

/// The metadata entry in which a client states its limit for error messages, in encoded bytes.
const ERROR_BYTES: &str = "skep-error-bytes";

/// Name of the trailer that carries [`GatewayError::may_have_been_applied`].
const MAY_HAVE_BEEN_APPLIED: &str = "skep-may-have-been-applied";

/// Encoded bytes reserved for the truncation note.
const NOTE_BYTES: usize = 256;

/// The size limit of an error message, in encoded bytes.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageLimit(usize);

impl MessageLimit {
    /// The limit of a request's client.
    pub(super) fn of<T>(request: &Request<T>) -> Self {
        let asked = request.metadata().get(ERROR_BYTES).and_then(|value| value.to_str().ok());
        let asked = asked.and_then(|text| text.parse().ok()).unwrap_or(0);
        Self(ERROR_BYTES_ASKED_MAX.min(asked).max(ERROR_BYTES_MAX))
    }
}

impl From<GatewayError> for Status {
    fn from(error: GatewayError) -> Self {
        status(error, MessageLimit(ERROR_BYTES_MAX))
    }
}

/// The error as a status within the limit.
pub(super) fn status(error: GatewayError, limit: MessageLimit) -> Status {
    let applied = if error.may_have_been_applied { "true" } else { "false" };
    let mut status = fitting_status(error, limit);
    status.metadata_mut().insert(MAY_HAVE_BEEN_APPLIED, MetadataValue::from_static(applied));
    status
}

fn fitting_status(error: GatewayError, limit: MessageLimit) -> Status {
    let code = error.kind.code();
    if error.causes.is_empty() {
        return Status::new(code, fit(error.message, limit.0));
    }
    // The details repeat the message, in base64: clients refuse details that say something else.
    let message = fit(error.message, limit.0 / 3);
    let mut details =
        RpcStatus { code: code as i32, message: message.clone(), details: Vec::new() };
    let mut bytes = 0;
    for cause in error.causes {
        let code = cause.kind.code() as i32;
        let cause = RpcStatus { code, message: cause.message, details: Vec::new() };
        let type_url = "type.googleapis.com/google.rpc.Status".to_owned();
        let cause = RpcAny { type_url, value: cause.encode_to_vec() };
        bytes += cause.encoded_len() + 4;
        if bytes > ERROR_DETAILS_BYTES_MAX {
            break;
        }
        details.details.push(cause);
    }
    Status::with_details(code, message, details.encode_to_vec().into())
}

/// The message, truncated with a note if it is too long.
fn fit(message: String, limit: usize) -> String {
    if message.chars().map(encoded_length).sum::<usize>() <= limit {
        return message;
    }
    let mut left = limit.saturating_sub(NOTE_BYTES);
    let too_much = |(_, symbol): &(usize, char)| {
        let length = encoded_length(*symbol);
        let fits = length <= left;
        left = left.saturating_sub(length);
        !fits
    };
    let end = message.char_indices().find(too_much).map_or(message.len(), |(at, _)| at);
    // Whole lines, unless a single one takes up most.
    let end = message[..end].rfind('\n').filter(|line| *line > end / 2).unwrap_or(end);
    let (kept, missing) = message.split_at(end);
    // The first is the one that was cut, and one with a colon is only the head of a list.
    let findings = missing.lines().skip(1).filter(|line| !line.ends_with(':')).count();
    if findings == 0 {
        return format!("{kept} ... ({} more characters)", missing.chars().count());
    }
    format!(
        "{kept}\n... and {findings} more findings; the REST API and `skep deploy` show them all"
    )
}

/// How many bytes a character takes in `grpc-message`, where most are percent-encoded.
fn encoded_length(symbol: char) -> usize {
    match symbol {
        ' ' | '"' | '#' | '%' | '<' | '>' | '`' | '?' | '{' | '}' => 3,
        '!'..='~' => 1,
        _ => 3 * symbol.len_utf8(),
    }
}

/// `google.rpc.Status`, what gRPC puts into the details of an error.
#[derive(Clone, PartialEq, Message)]
struct RpcStatus {
    #[prost(int32, tag = "1")]
    code: i32,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(message, repeated, tag = "3")]
    details: Vec<RpcAny>,
}

/// `google.protobuf.Any`.
#[derive(Clone, PartialEq, Message)]
struct RpcAny {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ErrorKind;

    /// What clients count: names, values, and 32 bytes for each header.
    fn header_bytes(status: Status) -> usize {
        let response = status.into_http::<axum::body::Body>();
        let headers = response.headers().iter();
        headers.map(|(name, value)| name.as_str().len() + value.len() + 32).sum()
    }

    fn causes(status: &Status) -> Vec<String> {
        let details = RpcStatus::decode(status.details()).unwrap();
        let message = |any: &RpcAny| RpcStatus::decode(any.value.as_slice()).unwrap().message;
        details.details.iter().map(message).collect()
    }

    #[test]
    fn a_trailer_says_whether_the_command_may_have_been_applied() {
        let error = GatewayError::new(ErrorKind::Unavailable, "no leader");
        for (error, expected) in [(error.clone(), "false"), (error.possibly_applied(), "true")] {
            let response = Status::from(error).into_http::<axum::body::Body>();
            assert_eq!(response.headers()["skep-may-have-been-applied"], expected);
        }
    }

    #[test]
    fn causes_of_a_refusal_everywhere_are_in_the_details() {
        let mut error = GatewayError::new(ErrorKind::ResourceExhausted, "all refused");
        error.causes.push(GatewayError::new(ErrorKind::ResourceExhausted, "partition 1: full"));
        error.causes.push(GatewayError::new(ErrorKind::Unavailable, "partition 2: no leader"));
        assert_eq!(causes(&error.into()), ["partition 1: full", "partition 2: no leader"]);
    }

    #[test]
    fn no_error_is_longer_than_clients_take() {
        for text in ["x", " ", "ä", "🦀", "a\n", "\u{7f}{", "finding: <a> is wrong\n"] {
            let mut error = GatewayError::invalid(text.repeat(100_000));
            let bytes = header_bytes(error.clone().into());
            assert!((5_000..7_900).contains(&bytes), "{text:?}: {bytes}");
            for partition in 1..100 {
                let cause = format!("partition {partition}: nobody leads it at the moment");
                error.causes.push(GatewayError::new(ErrorKind::Unavailable, cause));
            }
            let status = Status::from(error);
            assert!(!causes(&status).is_empty());
            let bytes = header_bytes(status);
            assert!(bytes < 7_900, "{text:?} with causes: {bytes}");
        }
    }

    #[test]
    fn what_is_left_out_is_counted() {
        let findings: Vec<_> = (0..500).map(|n| format!("ERROR: element 'e{n}': wrong")).collect();
        let status =
            Status::from(GatewayError::invalid(format!("Errors:\n{}", findings.join("\n"))));
        let shown = status.message().lines().filter(|line| line.starts_with("ERROR")).count();
        assert!(shown > 50);
        let note = format!("... and {} more findings", 500 - shown);
        assert!(
            status.message().lines().last().unwrap().starts_with(&note),
            "{}",
            status.message()
        );

        let long = Status::from(GatewayError::invalid("x".repeat(10_000)));
        let kept = long.message().bytes().filter(|byte| *byte == b'x').count();
        assert!(long.message().ends_with(&format!(" ... ({} more characters)", 10_000 - kept)));
        assert_eq!(Status::from(GatewayError::invalid("short")).message(), "short");
    }

    #[test]
    fn a_client_that_takes_more_gets_more() {
        let long = "x".repeat(100_000);
        let mut request = Request::new(());
        request.metadata_mut().insert(ERROR_BYTES, "200000".parse().unwrap());
        let whole = status(GatewayError::invalid(long.clone()), MessageLimit::of(&request));
        assert_eq!(whole.message(), long);
        assert_eq!(MessageLimit::of(&Request::new(())).0, ERROR_BYTES_MAX);
    }
}
