//! MessagePack, byte by byte: the only place that knows its markers.
//!
//! Variables are kept, sent and evaluated in it. [`head`] reads what stands at the beginning of a value,
//! [`skip`] finds its end, `write_…` write one in its shortest form, [`append_json`] shows it to others. What the
//! bytes mean is for the caller: [`Value`](crate::Value) reads them as FEEL.

mod digits;
mod head;
mod json;
mod json_cache;
mod walk;
mod write;

pub use digits::loses_digits;
pub use head::{Head, head};
pub use json::{append_json, append_json_bytes, append_json_text, plain_length};
pub use json_cache::JsonCache;
pub(crate) use walk::{check, end_of_text, skip_values, text, unsupported};
pub use walk::{key, skip, skip_within};
pub use write::{
    fill_array, fill_map, write_array, write_boolean, write_float, write_integer, write_map,
    write_null, write_text, write_text_length, write_unsigned,
};

/// A map without entries.
pub const EMPTY_MAP: &[u8] = &[0x80];

/// Most bytes that stand in front of the contents of a text, an array or a map.
pub const LENGTH_BYTES_MAX: usize = 5;

#[cfg(test)]
mod tests;
