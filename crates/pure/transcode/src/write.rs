//! MessagePack to JSON text.

use skep_feel::msgpack;

use super::TranscodeError;

pub use msgpack::append_json_text as append_json_string;

/// The JSON text of one MessagePack value; no bytes at all stand for an empty object.
///
/// # Errors
/// When the bytes are not one whole MessagePack value, or nested too deeply.
pub fn msgpack_to_json(bytes: &[u8]) -> Result<String, TranscodeError> {
    let mut out = String::with_capacity(bytes.len() + bytes.len() / 4 + 32);
    msgpack::append_json(bytes, &mut out).map_err(corrupt)?;
    Ok(out)
}

/// The error for stored bytes that are not valid MessagePack.
pub fn corrupt(error: skep_feel::MsgpackError) -> TranscodeError {
    TranscodeError(format!("the stored document is corrupt: {error}"))
}
