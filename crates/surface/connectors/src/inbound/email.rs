//! `io.camunda:connector-email-inbound:1`: polls IMAP folders, and delivers each mail as an event. See ADR 57.
//!
//! | module | job |
//! |---|---|
//! | `plan` | groups the listeners by mailbox |
//! | `schedule` | starts the polls that are due |
//! | `poll` | one pass over a folder: download, deliver, mark |
//! | `delivery` | the commands of a mail, each at most once |
//! | `receipt` | the durable record of a message with a correlation key |

mod delivery;
mod plan;
mod poll;
mod receipt;
mod schedule;
#[cfg(test)]
mod tests;

use data_encoding::HEXLOWER;
use ring::digest::{SHA256, digest};
use serde_json::Value;

pub(super) use self::schedule::run;

fn hashed_id(identity: &Value) -> String {
    let hash = digest(&SHA256, identity.to_string().as_bytes());
    format!("email-{}", HEXLOWER.encode(&hash.as_ref()[..16]))
}
