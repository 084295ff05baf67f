//! The HTTP/2 connection to a gateway, and the diagnosis of its TLS failures.

use std::error::Error as StdError;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::FutureExt;
use futures::future::BoxFuture;
use http::Uri;
use hyper_util::rt::TokioIo;
use skep_http::tls::{Problem, Stream};
use tonic::Status;
use tonic::transport::{Channel, Endpoint};

use crate::limits::{
    CONNECTION_WINDOW_BYTES, ERROR_BYTES_MAX, HEADER_BYTES_MAX, STREAM_WINDOW_BYTES,
};
use crate::{Error, ErrorKind, Options, Tls};

/// The port of an `https://` or `grpcs://` address without one.
const TLS_PORT_DEFAULT: u16 = 443;

type Connecting = BoxFuture<'static, io::Result<TokioIo<Box<dyn Stream>>>>;

/// Where and how a client connects.
#[derive(Debug)]
pub(crate) struct Transport {
    endpoint: Endpoint,
    host: String,
    port: u16,
    tls: Option<skep_http::tls::Tls>,
    /// After a response, a broken connection no longer suggests that the server requires TLS.
    has_responded: AtomicBool,
}

impl Transport {
    pub(crate) fn new(address: &str, tls: Option<Tls>, options: &Options) -> Result<Self, Error> {
        let invalid = |problem: &str| {
            Error::new(ErrorKind::Invalid, format!("{:?} {problem}", skep_http::redact(address)))
        };
        let (scheme, authority) = address.split_once("://").unwrap_or(("", address));
        let (tls, default_port) = match (scheme.to_ascii_lowercase().as_str(), tls) {
            ("https" | "grpcs", tls) => (Some(tls.unwrap_or_default()), Some(TLS_PORT_DEFAULT)),
            ("http" | "grpc", Some(_)) => {
                return Err(invalid("is a plaintext address, but TLS is configured: use grpcs://"));
            }
            ("" | "http" | "grpc", tls) => (tls, None),
            _ => return Err(invalid("has an unknown scheme: use grpc:// or grpcs://")),
        };
        if authority.contains('@') {
            return Err(invalid("contains credentials: set them apart from the address"));
        }
        let malformed = || invalid("is not a valid address: write host:port");
        let uri: Uri = format!("http://{authority}").parse().map_err(|_| malformed())?;
        let host = uri.host().ok_or_else(malformed)?.to_owned();
        let has_bad_port = uri.port().is_none() && uri.authority().is_some_and(|it| *it != *host);
        let port = uri.port_u16().or(default_port).filter(|_| !has_bad_port);
        let port =
            port.ok_or_else(|| invalid("has no port: write host:port, gRPC is usually 26500"))?;
        let tls = tls.map(|tls| tls.0);
        // With `https` in its URI tonic would add its own TLS, so only the origin has that scheme.
        let mut endpoint = Endpoint::from(uri)
            .connect_timeout(options.connect_timeout)
            // Without it, small calls wait for the acknowledgement of the one before (40 ms).
            .tcp_nodelay(true)
            .http2_keep_alive_interval(options.keepalive_interval)
            .keep_alive_while_idle(true)
            .http2_max_header_list_size(ERROR_BYTES_MAX + HEADER_BYTES_MAX)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        if let Some(tls) = &tls {
            tls.validate().map_err(|problem| Error::new(ErrorKind::Invalid, problem))?;
            let origin = format!("https://{host}:{port}").parse().map_err(|_| malformed())?;
            endpoint = endpoint.origin(origin);
        }
        Ok(Self { endpoint, host, port, tls, has_responded: AtomicBool::new(false) })
    }

    /// Boxed, so that the HTTP/2 client is compiled here and not in each caller.
    pub(crate) fn connect(&self) -> BoxFuture<'_, Result<Channel, Error>> {
        Box::pin(self.open_channel())
    }

    async fn open_channel(&self) -> Result<Channel, Error> {
        let channel = match self.tls {
            Some(_) => self.endpoint.connect_with_connector(tower::service_fn(self.dialer())).await,
            None => self.endpoint.connect().await,
        };
        channel.map_err(|cause| {
            let address = format!("{}:{}", self.host, self.port);
            let error = Error::from_connect(&address, &cause);
            match self.diagnose(&cause) {
                Some((problem, message)) => error
                    .with_tls_problem(problem, format!("cannot connect to {address}: {message}")),
                None => error,
            }
        })
    }

    pub(crate) fn connect_lazy(&self) -> Channel {
        match self.tls {
            Some(_) => self.endpoint.connect_with_connector_lazy(tower::service_fn(self.dialer())),
            None => self.endpoint.connect_lazy(),
        }
    }

    fn dialer(&self) -> impl FnMut(Uri) -> Connecting + Send + use<> {
        let (host, port, tls) = (self.host.clone(), self.port, self.tls.clone());
        move |_| {
            let (host, tls) = (host.clone(), tls.clone());
            async move {
                skep_http::tls::connect(&host, port, tls.as_ref(), "h2").await.map(TokioIo::new)
            }
            .boxed()
        }
    }

    /// Converts the status of a failed call, and explains it if TLS is the cause.
    pub(crate) fn check<T>(&self, outcome: Result<T, Status>) -> Result<T, Error> {
        let status = match outcome {
            // A status from the server has no cause on this side.
            Err(status) if status.source().is_some() => status,
            response => {
                self.has_responded.store(true, Ordering::Relaxed);
                return response.map_err(Error::from);
            }
        };
        let diagnosis = self.diagnose(&status);
        let is_timeout = std::iter::successors(status.source(), |cause| (*cause).source())
            .any(|cause| cause.is::<tonic::TimeoutExpired>());
        let error = Error::from(status);
        if let Some((problem, message)) = diagnosis {
            return Err(error.with_tls_problem(problem, format!("cannot connect: {message}")));
        }
        if is_timeout || error.is_not_accepted() || self.has_responded.load(Ordering::Relaxed) {
            return Err(error);
        }
        // The server ended the first connection without a response, and its alert can be lost in the reset.
        Err(error.suspecting(match self.tls {
            None => Problem::MaybeRequired,
            Some(_) => Problem::ClientCertificate,
        }))
    }

    fn diagnose(&self, error: &(dyn StdError + 'static)) -> Option<(Problem, String)> {
        self.tls.as_ref()?.diagnose(error, &self.host)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(address: &str) -> Result<Transport, String> {
        Transport::new(address, None, &Options::default()).map_err(|error| error.to_string())
    }

    #[test]
    fn the_scheme_selects_tls() {
        for (address, port, is_tls) in [
            ("127.0.0.1:26500", 26500, false),
            ("http://localhost:26500", 26500, false),
            ("grpc://[::1]:26500/", 26500, false),
            ("grpcs://localhost:26500", 26500, true),
            ("https://localhost", 443, true),
        ] {
            let transport = parse(address).expect(address);
            assert_eq!((transport.port, transport.tls.is_some()), (port, is_tls), "{address}");
            assert!(transport.endpoint.get_tcp_nodelay());
        }
    }

    #[test]
    fn unusable_addresses_are_refused_with_the_reason() {
        for (address, reason) in [
            ("localhost", "has no port"),
            ("https://localhost:99999", "has no port"),
            ("not an address:1", "host:port"),
            ("ftp://localhost:1", "unknown scheme"),
            ("grpcs://ada:s3cret@localhost:1", "contains credentials"),
        ] {
            let error = parse(address).expect_err(address);
            assert!(error.contains(reason) && !error.contains("s3cret"), "{error}");
        }
        let downgraded = Transport::new("http://a:1", Some(Tls::default()), &Options::default());
        assert!(downgraded.unwrap_err().message().contains("TLS is configured"));
    }
}
