//! The network between nodes with mutual TLS 1.3.
//!
//! In TLS 1.3 the client finishes its handshake before the server has verified its certificate. The server therefore
//! confirms it with one byte, and frames follow after that.

mod config;
mod stream;

use std::collections::VecDeque;
use std::sync::Arc;
use std::{fmt, io};

use async_trait::async_trait;
use skep_env::net::{Connection, Listener, Network, tcp};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::timeout;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use self::config::Configs;
pub use self::config::{ClusterMode, ClusterTlsSettings};
use crate::failure::{FailureLog, explain, linger};
use crate::limits::{CLUSTER_HANDSHAKES_MAX, HANDSHAKE_TIMEOUT};
use crate::reload::Reloading;

/// The port's name in logs and metrics.
const PORT: &str = "cluster";

/// The server's confirmation of the client's certificate.
const ACCEPTED: u8 = 1;

/// TCP with mutual TLS.
#[derive(Clone)]
pub struct TlsNetwork {
    mode: ClusterMode,
    pub(crate) configs: Arc<Reloading<Configs>>,
    failures: Arc<FailureLog>,
}

impl TlsNetwork {
    /// Loads the files.
    ///
    /// # Errors
    /// When a file is missing or invalid, or other nodes would reject the certificate.
    pub fn load(settings: &ClusterTlsSettings) -> Result<Self, String> {
        let owned = settings.clone();
        let configs = Reloading::new(PORT, settings.files(), move || owned.configure())?;
        Ok(Self { mode: settings.mode, configs, failures: Arc::new(FailureLog::new(PORT)) })
    }

    /// Reloads changed files and reports their expiry. Never returns.
    pub async fn watch(self) {
        // Publishes the 0 that an operator looks for before requiring TLS.
        stream::plaintext_gauge().increment(0);
        self.configs.watch().await;
    }

    async fn client_handshake(&self, stream: TcpStream) -> io::Result<Connection> {
        let name = stream.peer_addr()?.ip().into();
        let connector = TlsConnector::from(self.configs.current().client);
        let mut stream = connector.connect(name, stream).await?;
        if stream.read_u8().await? != ACCEPTED {
            return Err(io::ErrorKind::InvalidData.into());
        }
        stream::encrypted(stream.into())
    }

    async fn server_handshake(&self, mut stream: TcpStream, peer: &str) -> io::Result<Connection> {
        let mut first = [0; tcp::TLS_CLIENT_HELLO.len()];
        let seen = stream.peek(&mut first).await?;
        if first[..seen] == tcp::TLS_CLIENT_HELLO[..seen] {
            let acceptor = TlsAcceptor::from(self.configs.current().server);
            let mut stream = match acceptor.accept(stream).into_fallible().await {
                Ok(stream) => stream,
                Err((error, stream)) => {
                    linger(stream).await;
                    return Err(error);
                }
            };
            stream.write_u8(ACCEPTED).await?;
            stream.flush().await?;
            return stream::encrypted(stream.into());
        }
        if self.mode == ClusterMode::Prefer {
            return stream::plaintext(stream);
        }
        let reason = "the peer does not use TLS, which this node requires; set --cluster-tls-cert and \
                      --cluster-tls-key on the peer";
        self.failures.record(peer, reason);
        stream.write_all(tcp::TLS_REQUIRED).await?;
        linger(stream).await;
        Err(io::ErrorKind::ConnectionRefused.into())
    }

    /// The connection, unless its handshake fails.
    async fn admit(self, stream: TcpStream) -> Option<Connection> {
        let peer = stream.peer_addr().ok()?.to_string();
        let admitted = with_deadline(self.server_handshake(stream, &peer)).await;
        if let Some(reason) = admitted.as_ref().err().and_then(explain) {
            self.failures.record(&peer, &reason);
        }
        admitted.ok()
    }
}

async fn with_deadline(
    handshake: impl Future<Output = io::Result<Connection>>,
) -> io::Result<Connection> {
    let outcome = timeout(HANDSHAKE_TIMEOUT, handshake).await;
    outcome.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

impl fmt::Debug for TlsNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsNetwork").field("mode", &self.mode).finish_non_exhaustive()
    }
}

#[async_trait]
impl Network for TlsNetwork {
    async fn listen(&self, address: &str) -> io::Result<Box<dyn Listener>> {
        let listener = tcp::bind(address).await?;
        let (handshakes, pending) = Default::default();
        Ok(Box::new(TlsListener { network: self.clone(), listener, handshakes, pending }))
    }

    async fn connect(&self, address: &str) -> io::Result<Connection> {
        let stream = tcp::dial(address).await?;
        let error = match with_deadline(self.client_handshake(stream)).await {
            Ok(connection) => return Ok(connection),
            // A peer that is still recovering has bound its port, but does not accept yet.
            Err(error) if error.kind() == io::ErrorKind::TimedOut => return Err(error),
            Err(error) => error,
        };
        let reason = explain(&error);
        if let Some(reason) = &reason {
            self.failures.record(address, reason);
        }
        if self.mode == ClusterMode::Prefer {
            return stream::plaintext(tcp::dial(address).await?);
        }
        let closed = "the peer closed the connection during the TLS handshake; it is stopping, or it has \
                      --cluster-tls off";
        Err(io::Error::new(error.kind(), reason.unwrap_or_else(|| closed.to_owned())))
    }
}

/// Runs handshakes as tasks, so that a slow peer delays no other.
struct TlsListener {
    network: TlsNetwork,
    listener: TcpListener,
    handshakes: JoinSet<Option<Connection>>,
    /// The running handshakes, oldest first.
    pending: VecDeque<AbortHandle>,
}

#[async_trait]
impl Listener for TlsListener {
    fn local_address(&self) -> String {
        self.listener.local_addr().map(|address| address.to_string()).unwrap_or_default()
    }

    async fn accept(&mut self) -> io::Result<Connection> {
        loop {
            tokio::select! {
                biased;
                Some(finished) = self.handshakes.join_next() => {
                    if let Ok(Some(connection)) = finished {
                        return Ok(connection);
                    }
                }
                stream = tcp::accept(&self.listener) => {
                    let handshake = self.network.clone().admit(stream?);
                    self.pending.retain(|task| !task.is_finished());
                    if self.pending.len() >= CLUSTER_HANDSHAKES_MAX
                        && let Some(oldest) = self.pending.pop_front()
                    {
                        oldest.abort();
                    }
                    self.pending.push_back(self.handshakes.spawn(handshake));
                }
            }
        }
    }
}
