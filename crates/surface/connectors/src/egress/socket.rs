//! TCP and TLS for protocols other than HTTP, under the same allowlist and certificate authorities.

use std::io;
use std::sync::Arc;

use skep_http::tls::Tls;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;
use url::Host;

use super::Egress;
use crate::failure::Failure;
use crate::limits::TIMEOUT_DEFAULT;

const INVALID_HOST: &str = "the host has to be a name or an IP address, without a scheme or port";

fn bare(host: &Host) -> String {
    host.to_string().trim_matches(['[', ']']).to_owned()
}

fn parse(host: &str) -> Result<Host, Failure> {
    let host = host.trim();
    Ok(host.parse().map(Host::Ipv6).or_else(|_| Host::parse(host)).map_err(|_| INVALID_HOST)?)
}

async fn in_time<T>(step: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(TIMEOUT_DEFAULT, step).await?
}

impl Egress {
    /// Connects to an address that was checked, so DNS rebinding cannot change it. The HTTP proxy is not used.
    pub(crate) async fn connect(&self, host: &str, port: u16) -> Result<TcpStream, Failure> {
        let host = parse(host)?;
        let name = bare(&host);
        let borrowed = match host {
            Host::Domain(_) => Host::Domain(name.as_str()),
            Host::Ipv4(address) => Host::Ipv4(address),
            Host::Ipv6(address) => Host::Ipv6(address),
        };
        self.allowlist.check_host(&borrowed, port)?;
        let failed = |cause: String| format!("cannot connect to {host}:{port}: {cause}");
        let addresses = in_time(lookup_host((name.as_str(), port))).await;
        let addresses =
            addresses.map_err(|error| Failure::no_response(failed(error.to_string())))?;
        let (mut denied, mut unreachable) = ("it has no address".to_owned(), None);
        for address in addresses {
            if let Err(cause) = self.allowlist.check_address(&name, address.ip(), port) {
                denied = cause;
                continue;
            }
            let connected = in_time(TcpStream::connect(address)).await;
            match connected.and_then(|it| it.set_nodelay(true).map(|()| it)) {
                Ok(stream) => return Ok(stream),
                Err(error) => unreachable = Some(error.to_string()),
            }
        }
        Err(match unreachable {
            Some(cause) => Failure::no_response(failed(cause)),
            None => failed(denied).into(),
        })
    }

    /// The TLS handshake, with a certificate for `host`.
    pub(crate) async fn secure(
        &self,
        host: &str,
        stream: TcpStream,
    ) -> Result<TlsStream<TcpStream>, Failure> {
        let host = bare(&parse(host)?);
        let name = ServerName::try_from(host.clone()).map_err(|_| INVALID_HOST)?;
        let tls = Tls { roots: self.roots.clone(), ..Tls::default() };
        let handshake = TlsConnector::from(Arc::new(tls.client_config())).connect(name, stream);
        in_time(handshake).await.map_err(|error| {
            let cause = tls.explain(&error, &host).unwrap_or_else(|| error.to_string());
            Failure::no_response(format!("TLS with {host} failed: {cause}"))
        })
    }
}
