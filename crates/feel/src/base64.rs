//! Base64 with the standard alphabet.

use ::base64::Engine as _;
use ::base64::alphabet::STANDARD;
use ::base64::engine::general_purpose::{GeneralPurpose, NO_PAD, PAD};

/// Like Java's decoder, it ignores the unused bits of the last digit.
const CODEC: GeneralPurpose =
    GeneralPurpose::new(&STANDARD, PAD.with_decode_allow_trailing_bits(true));

/// Java's decoder accepts complete padding or none.
const UNPADDED: GeneralPurpose =
    GeneralPurpose::new(&STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));

/// Appends the encoding of these bytes.
pub(crate) fn append(bytes: &[u8], out: &mut String) {
    CODEC.encode_string(bytes, out);
}

/// Decodes to a string; `None` for invalid Base64. Invalid UTF-8 becomes U+FFFD, as in Java.
pub(crate) fn decode_text(text: &str) -> Option<String> {
    let codec = if text.ends_with('=') { &CODEC } else { &UNPADDED };
    Some(String::from_utf8_lossy(&codec.decode(text).ok()?).into_owned())
}
