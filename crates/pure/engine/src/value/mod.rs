//! Variable documents and records as plain values: MessagePack, sizes and copies. Nothing here reads the state.

pub(crate) mod buffers;
pub(crate) mod document;
pub(crate) mod job;
pub(crate) mod json_length;
pub(crate) mod secret_mask;
pub(crate) mod strings;
