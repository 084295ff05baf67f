//! What the server knows of a request's sender. Both types travel in the request's extensions.

use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;

/// The other end of a connection.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) address: IpAddr,
    /// Whether the connection uses TLS.
    pub(crate) is_encrypted: bool,
    /// Its verified client certificate, DER-encoded.
    pub(crate) certificate: Option<Bytes>,
}

/// An authenticated user or client. Requests share it as `Arc<Principal>`.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Principal {
    /// The username or client id.
    pub(crate) id: String,
    pub(crate) is_client: bool,
    /// The groups that its token names. `None` means that its stored memberships count.
    pub(crate) groups: Option<Vec<String>>,
    /// The claims of its token, for mapping rules.
    pub(crate) claims: Option<serde_json::Value>,
    /// When its credentials expire, in epoch milliseconds.
    pub(crate) expires_ms: Option<i64>,
    /// The stored hash that its password matched. The login ends when the user has another one.
    pub(crate) password_hash: Option<Arc<str>>,
}
