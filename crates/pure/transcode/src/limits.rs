//! Limits of a variable document, with unit and reason.

/// Largest JSON document, in bytes: that of a request.
pub const DOCUMENT_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Deepest nesting of a variable document, in levels. Far above real documents; keeps the stack of
/// everything that walks one small.
pub(crate) const DOCUMENT_DEPTH_MAX: usize = 200;

/// Keys of one JSON object that are compared one by one; larger objects are sorted once instead.
pub(crate) const KEYS_COMPARED_MAX: usize = 32;
