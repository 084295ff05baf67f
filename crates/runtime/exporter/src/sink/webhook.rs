//! Lines of JSON in the body of a request, signed for the receiver.
//!
//! The headers say whose records they are and from which position to which: who has seen a position knows what to leave
//! out when records come again.

use std::fmt::Write;

use bytes::Bytes;
use ring::hmac;
use skep_env::{Clock, SystemClock};
use skep_http::header::{HeaderName, HeaderValue};
use skep_http::{Method, Response, StatusCode};
use tokio::runtime::Handle;
use tokio::time::Instant;

use super::http::{HttpClient, content_type, summary};
use super::{Refused, Sink, SinkError, Source, Target};
use crate::arguments::{Arguments, SettingError};
use crate::batch::{Delivery, Part};

const PARTITION: HeaderName = HeaderName::from_static("skep-partition");
const FIRST: HeaderName = HeaderName::from_static("skep-first-position");
const LAST: HeaderName = HeaderName::from_static("skep-last-position");
const DEAD_LETTER: HeaderName = HeaderName::from_static("skep-dead-letter");
const TIMESTAMP: HeaderName = HeaderName::from_static("skep-timestamp");
const SIGNATURE: HeaderName = HeaderName::from_static("skep-signature");

/// The webhook sink. Each partition has a clone.
#[derive(Clone)]
pub(crate) struct Webhook {
    client: HttpClient,
    key: Option<hmac::Key>,
}

impl Webhook {
    /// Takes `url`, `ca-file`, `secret`, `token` and `request-timeout-ms` out of the settings.
    pub(crate) fn take(arguments: &mut Arguments, runtime: Handle) -> Result<Self, SettingError> {
        let url = arguments.needed("url", "https://example.com/records")?;
        let mut client = HttpClient::take(&url, arguments, runtime)?;
        if let Some(token) = arguments.text("token") {
            let mut value = HeaderValue::try_from(format!("Bearer {token}")).map_err(|_| {
                SettingError(
                    "token: contains characters that are invalid in an HTTP header".to_owned(),
                )
            })?;
            value.set_sensitive(true);
            client.authorization = Some(value);
        }
        let secret = arguments.text("secret");
        let key = secret.map(|secret| hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()));
        Ok(Self { client, key })
    }
}

/// `sha256=` and the HMAC of `TIMESTAMP.BODY` in hexadecimal: an old request cannot be sent again as a new one.
fn signature(key: &hmac::Key, timestamp_ms: i64, body: &[u8]) -> String {
    let mut signing = hmac::Context::with_key(key);
    signing.update(format!("{timestamp_ms}.").as_bytes());
    signing.update(body);
    let mut text = "sha256=".to_owned();
    for byte in signing.sign().as_ref() {
        // Writing to memory cannot fail.
        let _ = write!(text, "{byte:02x}");
    }
    text
}

impl Target for Webhook {
    type Sink = Self;

    fn open(&self, _source: &Source) -> Self {
        self.clone()
    }
}

impl Sink for Webhook {
    const IGNORES_EARLIER_RECORDS: bool = true;

    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, SinkError> {
        let position = |record: Option<&crate::batch::Encoded>| record.map_or(0, |it| it.position);
        let mut headers = content_type("application/x-ndjson");
        headers.extend([
            (PARTITION, HeaderValue::from(part.partition)),
            (FIRST, HeaderValue::from(position(part.records.first()))),
            (LAST, HeaderValue::from(position(part.records.last()))),
        ]);
        if part.delivery == Delivery::Retry {
            headers.insert(DEAD_LETTER, HeaderValue::from_static("true"));
        }
        if let Some(key) = &self.key {
            let now_ms = SystemClock.now_ms();
            headers.insert(TIMESTAMP, HeaderValue::from(now_ms));
            let signature = HeaderValue::try_from(signature(key, now_ms, part.bytes));
            headers.insert(
                SIGNATURE,
                signature.map_err(|error| SinkError::Unavailable(error.to_string()))?,
            );
        }
        let body = Bytes::copy_from_slice(part.bytes);
        classify(&self.client.send(Method::POST, "", headers, body).await?)
    }

    fn retry_at(&self) -> Option<Instant> {
        self.client.retry_at
    }
}

/// Classifies a response. Only a status that can be about the body is a rejection.
fn classify(response: &Response) -> Result<Vec<Refused>, SinkError> {
    let reason = summary(response);
    match response.status {
        status if status.is_success() => Ok(Vec::new()),
        StatusCode::BAD_REQUEST
        | StatusCode::PAYLOAD_TOO_LARGE
        | StatusCode::UNPROCESSABLE_ENTITY => Err(SinkError::Rejected(reason)),
        StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS => {
            Err(SinkError::Overloaded(reason))
        }
        status if status.is_server_error() => Err(SinkError::Overloaded(reason)),
        _ => Err(SinkError::Unavailable(reason)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signatures_are_those_of_the_documentation() {
        let key = hmac::Key::new(hmac::HMAC_SHA256, b"secret");
        // printf '1767225600000.{}\n' | openssl dgst -sha256 -hmac secret
        assert_eq!(
            signature(&key, 1_767_225_600_000, b"{}\n"),
            "sha256=640b4a0c5986e780b9758d512aa2764ffbb3587ee90aaa49116fdffc1756c360"
        );
    }

    #[tokio::test]
    async fn requests_say_what_is_inside_and_are_signed() {
        let mock = crate::testing::Mock::start(|_| (202, ""));
        let mut arguments = Arguments::default();
        let url = format!("{}/hook?key=1", mock.url);
        for (name, value) in [("url", url.as_str()), ("secret", "s"), ("token", "T")] {
            let argument = crate::Argument { place: name.to_owned(), value: value.to_owned() };
            arguments.add(name, argument);
        }
        let mut webhook = Webhook::take(&mut arguments, Handle::current())
            .unwrap()
            .open(&Source { partition: 2, ..Source::default() });
        let mut batch = crate::batch::Batch::default();
        for position in [7, 9] {
            batch.push(position, 0, |out| out.extend_from_slice(b"{}\n"));
        }
        batch.cut(crate::batch::BatchLimits { records: 2, bytes: 10 });
        assert_eq!(webhook.send(batch.next(2).expect("a part")).await, Ok(Vec::new()));
        let seen = mock.seen().remove(0);
        assert_eq!((seen.line.as_str(), seen.body.as_str()), ("POST /hook?key=1", "{}\n{}\n"));
        let header = |name| seen.header(name).expect("a header");
        assert_eq!([header("skep-partition"), header("skep-first-position")], ["2", "7"]);
        assert_eq!([header("skep-last-position"), header("authorization")], ["9", "bearer t"]);
        let timestamp = header("skep-timestamp").parse().expect("a number");
        let key = hmac::Key::new(hmac::HMAC_SHA256, b"s");
        assert_eq!(header("skep-signature"), signature(&key, timestamp, seen.body.as_bytes()));
    }

    #[test]
    fn only_a_status_about_the_body_is_a_rejection() {
        let judged = |status: u16| {
            let status = StatusCode::from_u16(status).expect("a status");
            classify(&Response { status, ..Response::default() })
        };
        assert_eq!(judged(204), Ok(Vec::new()));
        for status in [400, 413, 422] {
            assert!(matches!(judged(status), Err(SinkError::Rejected(_))), "{status}");
        }
        for status in [408, 429, 500, 503] {
            assert!(matches!(judged(status), Err(SinkError::Overloaded(_))), "{status}");
        }
        for status in [301, 401, 403, 404, 405] {
            assert!(matches!(judged(status), Err(SinkError::Unavailable(_))), "{status}");
        }
    }
}
