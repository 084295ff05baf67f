//! Keeps a server's ports open for its successor in the same process, which serves restored data (ADR 59).

use std::io;

use socket2::SockRef;
use tokio::net::TcpListener;

use super::startup::ManagementPort;
use super::{BoundAddresses, Listeners, PerPort};

/// Second descriptors of the three listening sockets. The ports stay open until it is dropped too.
#[derive(Debug)]
pub struct Sockets {
    grpc: std::net::TcpListener,
    rest: std::net::TcpListener,
    management: std::net::TcpListener,
}

impl Sockets {
    /// Listeners on the same ports, with default settings. They share the connections with any that still accept.
    ///
    /// # Errors
    /// When no file descriptor is left.
    pub fn listeners(&self) -> io::Result<Listeners> {
        let addresses = BoundAddresses {
            grpc: self.grpc.local_addr()?,
            rest: self.rest.local_addr()?,
            management: self.management.local_addr()?,
            has_tls: PerPort::default(),
        };
        // A duplicate is non-blocking like its original.
        let listen = |socket: &std::net::TcpListener| TcpListener::from_std(socket.try_clone()?);
        let (grpc, rest) = (listen(&self.grpc)?, listen(&self.rest)?);
        Ok(Listeners::of(grpc, rest, listen(&self.management)?, addresses))
    }
}

impl Listeners {
    /// Duplicates the sockets.
    ///
    /// # Errors
    /// When no file descriptor is left, or after [`Self::answer_probes`].
    pub fn sockets(&self) -> io::Result<Sockets> {
        let ManagementPort::Bound(management) = &self.management else {
            return Err(io::Error::other("the management port is being served already"));
        };
        let duplicate = |listener: &TcpListener| {
            SockRef::from(listener).try_clone().map(std::net::TcpListener::from)
        };
        Ok(Sockets {
            grpc: duplicate(&self.grpc)?,
            rest: duplicate(&self.rest)?,
            management: duplicate(management)?,
        })
    }
}
