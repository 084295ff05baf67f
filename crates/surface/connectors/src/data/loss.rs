//! Detects lossy decoding of a payload: rounded numbers and replacement characters. An output must not contain either.

use std::fmt::Display;

use super::media::Decoded;
use super::precision::Rounded;

#[derive(Default)]
pub(crate) struct Losses {
    pub(crate) rounded: Rounded,
    /// Some bytes could not be decoded, and read as U+FFFD.
    pub(crate) has_replacements: bool,
}

impl Losses {
    pub(crate) fn of(body: &Decoded<'_>) -> Self {
        Self { rounded: Rounded::of(&body.text), has_replacements: body.is_lossy }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rounded.is_empty() && !self.has_replacements
    }

    /// Fails if `output` has an altered part of the payload.
    pub(crate) fn check(&self, payload: &str, output: &impl Display) -> Result<(), String> {
        if self.has_replacements && output.to_string().contains(char::REPLACEMENT_CHARACTER) {
            return Err(format!(
                "{payload} is not valid text in its charset, by default UTF-8; name the right charset, pass it as a \
                 document, or do not map that part"
            ));
        }
        self.rounded.check(payload, output)
    }
}
