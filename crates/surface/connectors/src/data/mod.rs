//! Conversions between JSON, FEEL and message bodies, without IO.

pub(crate) mod created;
pub(crate) mod feel;
pub(crate) mod file;
pub(crate) mod loss;
pub(crate) mod media;
pub(crate) mod multipart;
pub(crate) mod precision;
