//! The versions that the API reports.

/// The gateway version that clients see.
pub use skep_protocol::COMPATIBLE_VERSION;
/// The version in exported records.
pub use skep_protocol::RECORD_VERSION;
