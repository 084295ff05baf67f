//! Buffered responses.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use reqwest::StatusCode;
use reqwest::header::{DATE, HeaderMap, RETRY_AFTER};
use skep_env::{Clock, SystemClock};

use crate::limits::RETRY_AFTER_MAX;

/// A response with its whole body.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Response {
    /// The status code.
    pub status: StatusCode,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: Bytes,
}

impl Response {
    /// The body as text. Invalid UTF-8 becomes U+FFFD.
    #[must_use]
    pub fn text(&self) -> std::borrow::Cow<'_, str> {
        String::from_utf8_lossy(&self.body)
    }

    /// The delay that `Retry-After` requests, at most [`RETRY_AFTER_MAX`]. A date is compared with the response's `Date`
    /// if it has one, so that clock skew has no effect.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        let header = |name| Some(self.headers.get(name)?.to_str().ok()?.trim());
        let date = |name| httpdate::parse_http_date(header(name)?).ok();
        let value = header(RETRY_AFTER).filter(|value| !value.is_empty())?;
        let delay = if value.bytes().all(|byte| byte.is_ascii_digit()) {
            value.parse().map_or(Duration::MAX, Duration::from_secs)
        } else {
            let now = || {
                SystemTime::UNIX_EPOCH + Duration::from_millis(SystemClock.now_ms().unsigned_abs())
            };
            date(RETRY_AFTER)?.duration_since(date(DATE).unwrap_or_else(now)).unwrap_or_default()
        };
        Some(delay.min(RETRY_AFTER_MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date_and_bounded() {
        let date = Some("Sun, 06 Nov 1994 08:49:37 GMT");
        let max = Some(RETRY_AFTER_MAX.as_secs());
        for (value, date, seconds) in [
            ("30", None, Some(30)),
            ("86400", None, max),
            ("99999999999999999999999", None, max),
            ("Sun, 06 Nov 1994 08:50:37 GMT", date, Some(60)),
            ("Sunday, 06-Nov-94 08:49:40 GMT", date, Some(3)),
            ("Sun, 06 Nov 1994 08:50:37 GMT", None, Some(0)),
            ("Fri, 31 Dec 9999 23:59:59 GMT", None, max),
            ("-1", None, None),
            ("", None, None),
        ] {
            let mut response = Response::default();
            response.headers.insert(RETRY_AFTER, value.parse().unwrap());
            response.headers.extend(date.map(|date: &str| (DATE, date.parse().unwrap())));
            assert_eq!(response.retry_after(), seconds.map(Duration::from_secs), "{value}");
        }
    }
}
