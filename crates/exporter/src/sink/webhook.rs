//! Lines of JSON in the body of a request, signed for the receiver.
//!
//! The headers say whose records they are and from which position to which: who has seen a position knows what to leave
//! out when records come again.

use std::fmt::Write;
use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, HeaderName, HeaderValue};
use http::{Method, StatusCode};
use ring::hmac;
use skep_env::{Clock, SystemClock};
use tokio::runtime::Handle;

use super::{Exported, Refused, Sink, Source, Target, Trouble};
use crate::arguments::{Arguments, SettingError};
use crate::batch::{Delivery, Part};
use crate::http::{Answer, Client, Server, content};
use crate::limits::REQUEST_MS;

const PARTITION: HeaderName = HeaderName::from_static("skep-partition");
const FIRST: HeaderName = HeaderName::from_static("skep-first-position");
const LAST: HeaderName = HeaderName::from_static("skep-last-position");
const DEAD_LETTER: HeaderName = HeaderName::from_static("skep-dead-letter");
const TIMESTAMP: HeaderName = HeaderName::from_static("skep-timestamp");
const SIGNATURE: HeaderName = HeaderName::from_static("skep-signature");

/// Where requests go.
#[derive(Clone)]
pub(crate) struct Hook {
    server: Server,
    key: Option<hmac::Key>,
}

/// The way of one partition to it.
pub(crate) struct Caller {
    hook: Hook,
    client: Client,
}

impl Hook {
    /// Takes `url`, `ca-file`, `secret`, `token` and `request-timeout-ms` out of the settings.
    pub(crate) fn take(arguments: &mut Arguments, runtime: Handle) -> Result<Self, SettingError> {
        let url = arguments.needed("url", "https://example.com/records")?;
        let patience = arguments.number("request-timeout-ms", REQUEST_MS, 1..=3_600_000)?;
        let mut server =
            Server::new(runtime, &url, Duration::from_millis(patience))?.trusting(arguments)?;
        if let Some(token) = arguments.text("token") {
            let mut value = HeaderValue::try_from(format!("Bearer {token}"))
                .map_err(|_| SettingError("token: a header cannot hold it".to_owned()))?;
            value.set_sensitive(true);
            server = server.with_headers(vec![(AUTHORIZATION, value)]);
        }
        let secret = arguments.text("secret");
        let key = secret.map(|secret| hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()));
        Ok(Self { server, key })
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

impl Target for Hook {
    type Sink = Caller;

    fn open(&self, _source: &Source) -> Caller {
        Caller { hook: self.clone(), client: self.server.client() }
    }
}

impl Sink for Caller {
    const IGNORES_EARLIER_RECORDS: bool = true;

    fn encode(&mut self, record: &Exported<'_>, out: &mut Vec<u8>) {
        out.extend_from_slice(record.json.as_bytes());
        out.push(b'\n');
    }

    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, Trouble> {
        let position = |record: Option<&crate::batch::Encoded>| record.map_or(0, |it| it.position);
        let mut headers = vec![
            content("application/x-ndjson"),
            (PARTITION, HeaderValue::from(part.partition)),
            (FIRST, HeaderValue::from(position(part.records.first()))),
            (LAST, HeaderValue::from(position(part.records.last()))),
        ];
        if part.delivery == Delivery::Retry {
            headers.push((DEAD_LETTER, HeaderValue::from_static("true")));
        }
        if let Some(key) = &self.hook.key {
            let now_ms = SystemClock.now_ms();
            headers.push((TIMESTAMP, HeaderValue::from(now_ms)));
            let signature = HeaderValue::try_from(signature(key, now_ms, part.bytes));
            headers.push((SIGNATURE, signature.map_err(|error| Trouble::Away(error.to_string()))?));
        }
        let body = Bytes::copy_from_slice(part.bytes);
        let answer = self.client.ask(Method::POST, "", headers, body).await?;
        judge(&answer)
    }
}

/// Classifies a response. Only a status that can be about the body is a rejection.
fn judge(answer: &Answer) -> Result<Vec<Refused>, Trouble> {
    let reason = answer.text();
    match answer.status {
        status if status.is_success() => Ok(Vec::new()),
        StatusCode::BAD_REQUEST
        | StatusCode::PAYLOAD_TOO_LARGE
        | StatusCode::UNPROCESSABLE_ENTITY => Err(Trouble::Rejected(reason)),
        StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS => Err(Trouble::Busy(reason)),
        status if status.is_server_error() => Err(Trouble::Busy(reason)),
        _ => Err(Trouble::Away(reason)),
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
        let mut caller = Hook::take(&mut arguments, Handle::current())
            .unwrap()
            .open(&Source { partition: 2, ..Source::default() });
        let mut batch = crate::batch::Batch::default();
        for position in [7, 9] {
            batch.push(position, 0, |out| out.extend_from_slice(b"{}\n"));
        }
        batch.cut(crate::batch::BatchLimits { records: 2, bytes: 10 });
        assert_eq!(caller.send(batch.next(2).expect("a part")).await, Ok(Vec::new()));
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
            judge(&Answer { status, body: Bytes::new() })
        };
        assert_eq!(judged(204), Ok(Vec::new()));
        for status in [400, 413, 422] {
            assert!(matches!(judged(status), Err(Trouble::Rejected(_))), "{status}");
        }
        for status in [408, 429, 500, 503] {
            assert!(matches!(judged(status), Err(Trouble::Busy(_))), "{status}");
        }
        for status in [301, 401, 403, 404, 405] {
            assert!(matches!(judged(status), Err(Trouble::Away(_))), "{status}");
        }
    }
}
