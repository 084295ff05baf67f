//! Loopback listeners that relay each connection to a pod, through a port-forward or to its IP address.
//!
//! The pod is looked up for each connection, so a listener's address stays valid when its pod is replaced. TLS passes
//! through, from the client to the pod.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use kube::api::Portforwarder;
use skep_terminal::failure::Failure;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::AbortHandle;

use super::api::is_denied;
use super::limits::{CONNECT_TIMEOUT, POLL_INTERVAL};
use super::options::PodAccess;
use super::pod::{self, Pod, Port};
use super::{Shared, runtime};

/// Where a listener leads.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Destination {
    /// The management port of the pod with this name.
    Management(String),
    /// The gRPC port of the n-th pod that serves clients. Gateway pods get a new name when they are replaced.
    Gateway(usize),
}

/// A listener, which closes when it is dropped.
pub(super) struct Tunnel {
    pub(super) address: SocketAddr,
    task: AbortHandle,
}

impl Drop for Tunnel {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Tunnel {
    pub(super) fn listen(shared: &Arc<Shared>, destination: Destination) -> Result<Self, Failure> {
        let runtime = runtime()?;
        let bind = || -> io::Result<_> {
            let _inside = runtime.enter();
            let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            listener.set_nonblocking(true)?;
            Ok((listener.local_addr()?, TcpListener::from_std(listener)?))
        };
        let (address, listener) = bind().map_err(|error| {
            Failure::Local(format!("cannot listen on a loopback port: {error}"))
        })?;
        let shared = Arc::downgrade(shared);
        let task = runtime.spawn(async move {
            loop {
                let accepted = listener.accept().await;
                let Some(shared) = shared.upgrade() else { return };
                match accepted {
                    Ok((client, _)) => {
                        runtime.spawn(relay(shared, destination.clone(), client));
                    }
                    // Out of file descriptors, until a connection closes.
                    Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
                }
            }
        });
        Ok(Self { address, task: task.abort_handle() })
    }
}

/// An open connection to a pod.
pub(super) enum Upstream {
    Forwarded(Portforwarder, u16),
    Direct(TcpStream),
}

impl Drop for Upstream {
    fn drop(&mut self) {
        if let Self::Forwarded(forwarder, _) = self {
            forwarder.abort();
        }
    }
}

/// The client sees only a closed connection, so the cause of a failure is kept for the command's error message.
async fn relay(shared: Arc<Shared>, destination: Destination, mut client: TcpStream) {
    let _ = client.set_nodelay(true);
    let opened = async {
        let pods = shared.pods().await?;
        let (pod, port) = match &destination {
            Destination::Management(name) => {
                (pods.iter().find(|pod| pod.name == *name), Port::Management)
            }
            Destination::Gateway(slot) => {
                (pod::serving(&pods).into_iter().cycle().nth(*slot), Port::Grpc)
            }
        };
        let pod = pod.ok_or_else(|| Failure::Unreachable("the pod is not running".to_owned()))?;
        Ok::<_, Failure>((pod.name.clone(), open(&shared, pod, port).await?))
    };
    let (name, mut upstream) = match opened.await {
        Ok(opened) => opened,
        Err(failure) => {
            *shared.tunnel_error.lock() = Some(failure.text());
            return;
        }
    };
    *shared.tunnel_error.lock() = None;
    // The client reports a connection that breaks later.
    match &mut upstream {
        Upstream::Direct(stream) => drop(copy_bidirectional(&mut client, stream).await),
        Upstream::Forwarded(forwarder, port) => {
            let channels = (forwarder.take_stream(*port), forwarder.take_error(*port));
            let (Some(mut stream), Some(error)) = channels else { return };
            tokio::select! {
                biased;
                Some(cause) = error => {
                    let cause = format!("the port-forward to pod {name} failed: {cause}");
                    *shared.tunnel_error.lock() = Some(cause);
                }
                _ = copy_bidirectional(&mut client, &mut stream) => {}
            }
        }
    }
}

/// Connects to a port of a pod.
pub(super) async fn open(shared: &Shared, pod: &Pod, port: Port) -> Result<Upstream, Failure> {
    let number = pod.port(port).ok_or_else(|| {
        let message = format!("pod {} has no container port named {}", pod.name, port.name());
        Failure::guided(2, message, "Name the ports as the Helm chart does.")
    })?;
    let access = *shared.access.lock();
    if access == Some(PodAccess::Direct) {
        return dial(pod, number).await;
    }
    let forwarded = tokio::time::timeout(CONNECT_TIMEOUT, shared.api.port_forward(pod, number));
    let failure = match forwarded.await {
        Ok(Ok(forwarder)) => return Ok(Upstream::Forwarded(forwarder, number)),
        Ok(Err(failure)) => failure,
        Err(_) => Failure::Unreachable(format!("the port-forward to pod {} timed out", pod.name)),
    };
    // The pod IP of a remote cluster may belong to another host on this network, which must not get the requests.
    if access.is_some() || is_denied(&failure) || !shared.api.is_local {
        return Err(failure);
    }
    let direct = dial(pod, number).await.map_err(|_| failure)?;
    *shared.access.lock() = Some(PodAccess::Direct);
    Ok(direct)
}

async fn dial(pod: &Pod, port: u16) -> Result<Upstream, Failure> {
    let name = &pod.name;
    let ip = pod.ip.ok_or_else(|| Failure::Unreachable(format!("pod {name} has no IP address")))?;
    let address = SocketAddr::new(ip, port);
    let connected = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await;
    let stream = connected.unwrap_or_else(|elapsed| Err(elapsed.into())).map_err(|error| {
        Failure::Unreachable(format!("cannot connect to pod {name} at {address}: {error}"))
    })?;
    let _ = stream.set_nodelay(true);
    Ok(Upstream::Direct(stream))
}
