//! A node's certificates: TLS of the API ports, and mutual TLS between nodes (rustls with ring).
//!
//! | module | job |
//! |---|---|
//! | `pem` | reads certificate and key files, and explains what is wrong with them |
//! | `trust` | verifies a peer's certificate against a CA file |
//! | `reload` | reloads files that have changed; expiry metrics and warnings |
//! | `failure` | explains failed handshakes, in a rate-limited log |
//! | `server` | TLS of one API port, with optional client certificates |
//! | `cluster` | the [`skep_env::Network`] with mutual TLS |
//! | [`issue`] | creates CAs and certificates for `skep cluster certificates` |
//!
//! Errors are messages for the operator, with the file, the cause and a remedy. Certificates expire by the system
//! clock, also under virtual time. Outbound connections to other systems are in `skep-http`.
//!
//! Never: key material in an error, a log line or `Debug`; knowledge of HTTP or of who a certificate's owner is.
#![forbid(unsafe_code)]

mod cluster;
mod failure;
pub mod issue;
pub mod limits;
mod pem;
mod reload;
mod server;
#[cfg(test)]
mod tests;
mod trust;

pub use cluster::{ClusterMode, ClusterTlsSettings, TlsNetwork};
pub use pem::KeyPairFiles;
pub use server::{ClientAuth, ServerTls, ServerTlsSettings};

/// The cryptography of every connection. It has no post-quantum key exchange.
#[expect(deprecated, reason = "the alternative needs CMake; see deny.toml")]
fn provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}
