//! Protobuf codecs for the most frequent records, which `records!` applies field by field. They are faster than prost's,
//! and use the same bytes (ADR 65).

mod encode;
mod overwrite;

pub(crate) use encode::{FastEncode, Nested, PutField, put_number, put_with_length};
pub(crate) use overwrite::{Overwrite, ReadField, Reader, take_varint};
