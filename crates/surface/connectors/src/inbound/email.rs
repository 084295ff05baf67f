//! `io.camunda:connector-email-inbound:1`: polls IMAP folders, and delivers each mail as an event. See ADR 57.
//!
//! | module | job |
//! |---|---|
//! | `mailbox` | the settings of a listener |
//! | `plan` | groups the listeners by mailbox |
//! | `schedule` | starts the polls that are due |
//! | `poll` | one pass over a folder: download, deliver, mark |
//! | `delivery` | the commands of a mail, each at most once |
//! | `receipt` | the durable record of a message with a correlation key |

mod delivery;
mod mailbox;
mod plan;
mod poll;
mod receipt;
mod schedule;
#[cfg(test)]
mod tests;

use data_encoding::HEXLOWER;
use ring::digest::{SHA256, digest};
use serde_json::Value;
use skep_bpmn::connectors::{EMAIL_UNCHECKED, Inbound};

pub(super) use self::schedule::run;
use super::properties::Properties;
use super::routes::{Health, Listener};
use crate::mail::IMAP;
use crate::runtime::Shared;
use crate::secrets::Mask;

/// Validates the settings without their secrets.
pub(super) fn check(inbound: &Inbound) -> Result<(), String> {
    let mut inbound = inbound.clone();
    for (name, sample) in [(IMAP.port, "993"), (IMAP.encryption, "TLS")] {
        if let Some(value) = inbound.properties.get_mut(name).filter(|it| it.contains("secrets.")) {
            sample.clone_into(value);
        }
    }
    mailbox::Settings::read(&mut Properties::new(&inbound, None)).map(drop)
}

/// What is wrong with the settings, with their secrets.
pub(super) fn misconfiguration(shared: &Shared, listener: &Listener) -> Option<String> {
    let mask = &mut Mask::default();
    let cause = mailbox::Settings::of(shared, listener, mask).err()?;
    Some(cannot_listen(&mask.text(&cause)))
}

/// Why a listener gets no mails, or not all of them; empty if it has reached its mailbox and all is well.
pub(super) fn status(shared: &Shared, listener: &Listener) -> String {
    misconfiguration(shared, listener).unwrap_or_else(|| match &*listener.health.borrow() {
        Health::Unchecked => EMAIL_UNCHECKED.to_owned(),
        Health::Checked(problem) => problem.clone().unwrap_or_default(),
    })
}

/// Waits for the first login of a valid listener.
pub(super) async fn checked(shared: &Shared, listener: &Listener) {
    if misconfiguration(shared, listener).is_none() {
        let mut health = listener.health.subscribe();
        let _ = health.wait_for(|it| *it != Health::Unchecked).await;
    }
}

fn hashed_id(identity: &Value) -> String {
    let hash = digest(&SHA256, identity.to_string().as_bytes());
    format!("email-{}", HEXLOWER.encode(&hash.as_ref()[..16]))
}

pub(super) fn cannot_listen(cause: &str) -> String {
    format!("The e-mail connector cannot listen: {cause}.")
}
