//! Base64 with the standard alphabet.

use ::base64::Engine as _;
use ::base64::alphabet::STANDARD;
use ::base64::engine::general_purpose::{GeneralPurpose, PAD};

/// Like Java's decoder, it ignores the unused bits of the last digit.
const CODEC: GeneralPurpose =
    GeneralPurpose::new(&STANDARD, PAD.with_decode_allow_trailing_bits(true));

/// Appends the encoding of these bytes.
pub(crate) fn append(bytes: &[u8], out: &mut String) {
    CODEC.encode_string(bytes, out);
}

/// Decodes to a string; `None` for invalid Base64 or UTF-8.
pub(crate) fn decode_text(text: &str) -> Option<String> {
    String::from_utf8(CODEC.decode(text).ok()?).ok()
}
