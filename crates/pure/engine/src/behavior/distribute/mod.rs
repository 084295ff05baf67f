//! Commands that all partitions have to get: from the one that decided to the others, at least once,
//! in order for each receiver, until each has acknowledged (ADR 6).
//!
//! - The origin writes STARTED with the command, and DISTRIBUTING for each receiver with the
//!   distribution before it, its *predecessor* (`origin.rs`).
//! - Several are on their way to a receiver at a time (`context/receivers.rs`). The receiver takes one only
//!   behind its predecessor, so that what is lost or overtaken is never skipped (`receive.rs`).
//! - An acknowledgement names the last one that was taken, and stands for all before it.
//! - What is not acknowledged in time is sent again: the oldest first, alone, and the others when
//!   it is acknowledged. A receiver that is away costs one command a pause, and holds up nobody.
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
