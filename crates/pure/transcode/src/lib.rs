//! Transcodes between JSON and MessagePack in one pass, without an intermediate tree.
//!
//! Clients send JSON and the engine stores MessagePack. Key order is preserved, 64-bit integers
//! stay exact, and depth and size are limited. Input that would not round-trip is rejected: a
//! number with more digits than a double holds, or a duplicate key. `serde_json` with
//! `serde-transcode` accepts both silently, which is why this parser is our own.
//!
//! It is a crate so that it is optimised for speed, while the gateway is optimised for size (ADR 68).

use skep_feel::msgpack::plain_length;

pub mod limits;
mod read;
mod write;

pub use read::{
    document_to_msgpack, document_to_msgpack_or_empty, headers_to_json, large_document_to_msgpack,
    member_to_msgpack,
};
pub use write::{append_json_string, corrupt, msgpack_to_json};

/// An empty MessagePack map.
pub const EMPTY_DOCUMENT: &[u8] = skep_feel::msgpack::EMPTY_MAP;

/// Transcodes one valid JSON value, with the limits of a variable.
///
/// # Errors
/// As [`document_to_msgpack`].
pub fn value_to_msgpack(json: &str) -> Result<bytes::Bytes, TranscodeError> {
    only_value(document_to_msgpack(&format!(r#"{{"value":{json}}}"#))?)
}

/// Like [`value_to_msgpack`], for a value from an import.
///
/// # Errors
/// As [`large_document_to_msgpack`].
pub fn large_value_to_msgpack(json: &str) -> Result<bytes::Bytes, TranscodeError> {
    only_value(large_document_to_msgpack(&format!(r#"{{"value":{json}}}"#))?)
}

fn only_value(document: Vec<u8>) -> Result<bytes::Bytes, TranscodeError> {
    /// The head of a map with one entry, and its key.
    const PREFIX: &[u8] = b"\x81\xa5value";
    let document = bytes::Bytes::from(document);
    let value = document
        .strip_prefix(PREFIX)
        .ok_or_else(|| TranscodeError("expected one JSON value".to_owned()))?;
    Ok(document.slice_ref(value))
}

/// Why a text or document cannot be transcoded. The message is meant for the client.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct TranscodeError(pub(crate) String);

#[cfg(test)]
mod tests;
