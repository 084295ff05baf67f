//! The sender of a command.

use std::net::IpAddr;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use prost::Message;

use crate::access::Rights;

/// The user or client that sent a command; by default anonymous and unrestricted. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caller {
    identity: Option<Arc<Identity>>,
    rights: Option<Arc<Rights>>,
}

/// What the log stores of a caller.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct Identity {
    /// The name of the user or client.
    #[prost(string, tag = "1")]
    name: String,
    #[prost(bool, tag = "2")]
    is_client: bool,
    /// The IP address of its connection; empty if unknown.
    #[prost(string, tag = "3")]
    address: String,
    /// The MCP tool that it called; empty if it used another API.
    #[prost(string, tag = "4")]
    mcp_tool: String,
}

impl Caller {
    /// The user of this name.
    #[must_use]
    pub fn named(name: &str) -> Self {
        Self::authenticated(name, false, None)
    }

    /// A user or client, and the address that it connected from.
    #[must_use]
    pub fn authenticated(name: &str, is_client: bool, address: Option<IpAddr>) -> Self {
        let address = address.map(|it| it.to_string()).unwrap_or_default();
        let identity =
            Identity { name: name.to_owned(), is_client, address, mcp_tool: String::new() };
        Self { identity: Some(Arc::new(identity)), rights: None }
    }

    /// The same caller, acting through an MCP tool. An anonymous one stays as it is.
    #[must_use]
    pub fn with_mcp_tool(mut self, name: &str) -> Self {
        if let Some(identity) = &mut self.identity {
            name.clone_into(&mut Arc::make_mut(identity).mcp_tool);
        }
        self
    }

    /// The MCP tool through which it acts, if any.
    #[must_use]
    pub fn mcp_tool(&self) -> Option<&str> {
        self.identity.as_deref().map(|it| it.mcp_tool.as_str()).filter(|it| !it.is_empty())
    }

    /// The same caller, restricted to these rights.
    #[must_use]
    pub fn with_rights(&self, rights: Option<Arc<Rights>>) -> Self {
        Self { identity: self.identity.clone(), rights }
    }

    /// The name, when it is known.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.identity.as_deref().map(|identity| identity.name.as_str())
    }

    /// Whether the name is a client id and not a username.
    #[must_use]
    pub fn is_client(&self) -> bool {
        self.identity.as_deref().is_some_and(|identity| identity.is_client)
    }

    /// The IP address of the caller's connection, when it is known.
    #[must_use]
    pub fn address(&self) -> Option<&str> {
        self.identity.as_deref().map(|it| it.address.as_str()).filter(|it| !it.is_empty())
    }

    /// The rights that the engine must check. `None` for Skep's own commands, and if the API is unprotected.
    #[must_use]
    pub fn rights(&self) -> Option<&Arc<Rights>> {
        self.rights.as_ref()
    }

    /// The identity and its length, unless the layouts do not mention this caller.
    fn encodable(&self) -> Option<(&Identity, u16)> {
        let identity = self.identity.as_deref()?;
        let length = u16::try_from(identity.encoded_len()).ok()?;
        (length > 0).then_some((identity, length))
    }

    /// Whether [`Caller::encode`] appends anything: it does not for an anonymous caller.
    pub(crate) fn is_encoded(&self) -> bool {
        self.encodable().is_some()
    }

    /// Appends the identity as entries and commands carry it: its length as u16, little-endian, and its bytes.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        if let Some((identity, length)) = self.encodable() {
            out.extend_from_slice(&length.to_le_bytes());
            identity.encode_raw(out);
        }
    }

    /// Takes off what [`Caller::encode`] wrote for a named caller; None when it is cut off or damaged.
    pub(crate) fn decode(bytes: &mut Bytes) -> Option<Self> {
        let length = usize::from(bytes.try_get_u16_le().ok()?);
        if bytes.remaining() < length {
            return None;
        }
        let known = bytes.split_to(length);
        if known.is_empty() {
            return Some(Self::default());
        }
        Some(Self { identity: Some(Arc::new(Identity::decode(known).ok()?)), rights: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_identity_that_fits_its_length_is_encoded() {
        for (caller, expected) in [
            (Caller::default(), &b""[..]),
            (Caller::named(""), &b""[..]),
            (Caller::named(&"a".repeat(70_000)), &b""[..]),
            (Caller::authenticated("ab", true, None), &b"\x06\x00\x0a\x02ab\x10\x01"[..]),
        ] {
            let mut bytes = Vec::new();
            caller.encode(&mut bytes);
            assert_eq!(bytes, expected);
            assert_eq!(caller.is_encoded(), !expected.is_empty());
        }
    }
}
