//! Limits of a server process, with unit and reason.

/// Worker threads of the server's runtime at most. Partitions have threads of their own; these
/// only carry connections, and more of them than cores only get in each other's way.
pub(crate) const SERVER_THREADS_MAX: usize = 8;

/// Open files and connections below which a server warns, a number: usual systems allow half a million, and
/// each client, partition and other broker takes some.
pub(crate) const DESCRIPTORS_FEW: u64 = 1_024;
