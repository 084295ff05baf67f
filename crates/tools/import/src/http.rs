//! The HTTP client under [`Cluster`](crate::Cluster) and [`Remote`](crate::Remote): retries with exponential backoff.

use std::cell::Cell;
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use skep_terminal::failure::Failure;
use skep_terminal::http::Response;

use crate::limits::{IMPORT_PAUSE_MAX, IMPORT_PAUSE_MIN, IMPORT_RETRIES_MAX};

/// A response.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) body: Vec<u8>,
    /// It replaces the backoff before the next attempt.
    pub(crate) retry_after: Option<Duration>,
}

impl Reply {
    /// Without its `Retry-After`.
    pub(crate) fn of(response: &Response) -> Self {
        Self { status: response.status.as_u16(), body: response.body.to_vec(), retry_after: None }
    }

    pub(crate) fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }
}

/// Sends a method and a path with a body. The inner error says why there is no response.
pub(crate) type Transport =
    Box<dyn Fn((&str, &str), Option<&str>) -> Result<Result<Reply, String>, Failure>>;

/// Why the last attempt of a request has failed.
pub(crate) enum Unavailable {
    /// The server has never responded. That means a wrong address, and is not retried.
    Unreachable(String),
    /// The server no longer responds.
    Lost(String),
    /// Its response is a transient error.
    Busy(Reply),
}

/// The retries since the last progress.
#[derive(Default)]
pub(crate) struct Retries(u32);

pub(crate) struct Client {
    transport: Transport,
    pub(crate) pause: fn(Duration),
    has_responded: Cell<bool>,
}

impl Client {
    pub(crate) fn new(transport: Transport, pause: fn(Duration)) -> Self {
        Self { transport, pause, has_responded: Cell::new(false) }
    }

    /// Pauses before a retry. Returns false if none is left.
    pub(crate) fn back_off(&self, retries: &mut Retries, requested: Option<Duration>) -> bool {
        if retries.0 >= IMPORT_RETRIES_MAX {
            return false;
        }
        let backoff = IMPORT_PAUSE_MIN.saturating_mul(1 << retries.0).min(IMPORT_PAUSE_MAX);
        (self.pause)(requested.unwrap_or(backoff));
        retries.0 += 1;
        true
    }

    /// The first response that is not transient. `is_transient` gets it and the number of retries so far.
    pub(crate) fn send(
        &self,
        request: (&str, &str),
        body: Option<&str>,
        is_transient: fn(&Reply, u32) -> bool,
    ) -> Result<Result<Reply, Unavailable>, Failure> {
        let mut retries = Retries::default();
        loop {
            let attempt = (self.transport)(request, body)?;
            self.has_responded.set(self.has_responded.get() || attempt.is_ok());
            let (requested, cause) = match attempt {
                Ok(reply) if !is_transient(&reply, retries.0) => return Ok(Ok(reply)),
                Ok(reply) => (reply.retry_after, Unavailable::Busy(reply)),
                Err(cause) if self.has_responded.get() => (None, Unavailable::Lost(cause)),
                Err(cause) => return Ok(Err(Unavailable::Unreachable(cause))),
            };
            if !self.back_off(&mut retries, requested) {
                return Ok(Err(cause));
            }
        }
    }
}

/// An id as a path segment or a query value.
pub(crate) fn escaped(id: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(id, RESERVED).to_string()
}
