//! Limits of the secret store, each with its unit and its reason.

/// Largest file in the cluster's store, in bytes: the limit of a Kubernetes Secret.
pub const SECRET_BYTES_MAX: u64 = 1024 * 1024;
