//! Command distribution: from the origin partition to all others, at least once and in order per receiver, until each
//! has acknowledged (ADR 6).
//!
//! - The origin writes STARTED with the command, and DISTRIBUTING for each receiver with the
//!   distribution before it, its *predecessor* (`origin.rs`).
//! - Several are in flight to a receiver at a time (`context/receivers.rs`). The receiver applies one only after its
//!   predecessor, so a lost or reordered one is never skipped (`receive.rs`).
//! - Acknowledgements are cumulative: each names the last applied distribution.
//! - After a timeout only the oldest is retried; the others follow once it is acknowledged. An unreachable receiver
//!   costs one command per retry interval, and blocks no other.
//! - A receiver skips a distribution that fails, and later ones on the same topic (`topics.rs`). Its acknowledgements
//!   exclude them, so they stay pending and are retried, while all others pass.
//! - A client's response waits for the distribution that its command has started (`response.rs`).

mod origin;
mod receive;
mod response;
mod topics;

pub(crate) use origin::{start, to_all};
pub(crate) use receive::{is_outdated, is_received, receive, reject_outdated, skip_failed};
pub(crate) use response::{hold_response, release_responses};
pub(crate) use topics::of as topics_of;
