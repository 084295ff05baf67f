//! The mail protocols, which the outbound and the inbound e-mail connector share. See ADR 57.

mod account;
mod command;
mod connection;
pub(crate) mod credential;
mod imap;
mod mime;
mod received;
pub(crate) mod smtp;
#[cfg(test)]
pub(crate) mod testing;

use std::time::Duration;

pub(crate) use self::account::{Account, CREDENTIAL, IMAP, SMTP};
pub(crate) use self::command::Command;
pub(crate) use self::imap::{Folder, Session, Summary, is_same_folder};
pub(crate) use self::received::Received;
use crate::failure::Failure;
use crate::limits::{MAIL_BYTES_PER_SECOND_MIN, MAIL_TIMEOUT};

/// Limits an exchange with a mail server that transfers this many bytes.
async fn in_time<T>(
    bytes: usize,
    exchange: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let time = MAIL_TIMEOUT + Duration::from_secs((bytes / MAIL_BYTES_PER_SECOND_MIN) as u64);
    tokio::time::timeout(time, exchange).await.unwrap_or_else(|_| {
        let message = format!(
            "the mail server did not respond within {time:?}; check its port and its cryptographic protocol"
        );
        Err(Failure::no_response(message))
    })
}

fn disconnected(error: std::io::Error) -> Failure {
    Failure::no_response(format!("the connection to the mail server failed: {error}"))
}

/// Nothing is sent in plain text instead.
fn no_starttls() -> Failure {
    let message = "the mail server does not accept STARTTLS; use its port for SSL, or NONE in a trusted network";
    Failure::no_response(message)
}
