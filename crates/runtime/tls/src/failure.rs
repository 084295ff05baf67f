//! Explains failed handshakes, in a rate-limited log.

use std::io;

use metrics::counter;
use parking_lot::Mutex;
use rustls::{AlertDescription, CertificateError, Error};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout};

use crate::limits::{FAILURE_LOG_INTERVAL, FAILURES_LOGGED_MAX, LINGER_TIMEOUT};

/// Handshakes that failed or timed out; label `port`.
const FAILURES: &str = "skep_tls_handshake_failures_total";

/// The cause of a failed handshake; `None` if the peer has only disconnected, as port probes do.
pub(crate) fn explain(error: &io::Error) -> Option<String> {
    use AlertDescription::{
        BadCertificate, CertificateExpired, CertificateUnknown, UnknownCA, UnsupportedCertificate,
    };
    if error.kind() == io::ErrorKind::TimedOut {
        return Some("the TLS handshake timed out".to_owned());
    }
    Some(match error.get_ref()?.downcast_ref::<Error>()? {
        Error::InvalidCertificate(CertificateError::Other(reason)) => reason.to_string(),
        Error::NoCertificatesPresented => "the peer presented no certificate".to_owned(),
        Error::AlertReceived(
            alert @ (BadCertificate
            | CertificateExpired
            | CertificateUnknown
            | UnknownCA
            | UnsupportedCertificate),
        ) => format!(
            "the peer rejected this node's certificate ({alert:?}); check that the peer trusts its CA, and see the \
             peer's log"
        ),
        other => other.to_string(),
    })
}

/// Closes a rejected connection. Closing with unread input would reset it, and the peer would lose the reason.
pub(crate) async fn linger(mut stream: impl AsyncRead + AsyncWrite + Unpin) {
    let drained = async {
        stream.shutdown().await?;
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
    };
    let _ = timeout(LINGER_TIMEOUT, drained).await;
}

/// The handshake failures of one port.
pub(crate) struct FailureLog {
    port: &'static str,
    /// The reasons logged in the last interval.
    logged: Mutex<Vec<(String, Instant)>>,
}

impl FailureLog {
    pub(crate) fn new(port: &'static str) -> Self {
        Self { port, logged: Mutex::default() }
    }

    pub(crate) fn record(&self, peer: &str, reason: &str) {
        let port = self.port;
        counter!(FAILURES, "port" => port).increment(1);
        if self.is_new(reason) {
            tracing::warn!(port, peer, reason, "TLS handshake failed");
        } else {
            tracing::debug!(port, peer, reason, "TLS handshake failed");
        }
    }

    fn is_new(&self, reason: &str) -> bool {
        let mut logged = self.logged.lock();
        logged.retain(|(_, at)| at.elapsed() < FAILURE_LOG_INTERVAL);
        let is_new = logged.len() < FAILURES_LOGGED_MAX && logged.iter().all(|it| it.0 != reason);
        if is_new {
            logged.push((reason.to_owned(), Instant::now()));
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_log_is_limited_by_reason_and_in_total() {
        let log = FailureLog::new("rest");
        assert!(log.is_new("a") && !log.is_new("a"));
        let others = (0..100).filter(|number| log.is_new(&number.to_string())).count();
        assert_eq!(others, FAILURES_LOGGED_MAX - 1);
        tokio::time::advance(FAILURE_LOG_INTERVAL).await;
        assert!(log.is_new("a"));
    }
}
