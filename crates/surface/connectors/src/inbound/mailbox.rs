//! The settings and the status of an e-mail listener.

pub(super) mod credential;

use std::time::Duration;

use skep_bpmn::connectors::{EMAIL_UNCHECKED, Inbound};

use super::listener::correlation::Correlation;
use super::listener::properties::Properties;
use super::listener::{Health, Listener};
use crate::data::feel;
use crate::limits::{MAIL_POLL_DEFAULT, MAIL_POLL_MIN};
use crate::mail::{Account, IMAP, is_same_folder};
use crate::secrets::Mask;
use crate::shared::Shared;

const FOLDER: &str = "data.folderToListen";
const TARGET_FOLDER: &str = "data.pollingConfig.targetFolder";
const STRATEGY: &str = "data.pollingConfig.handlingStrategy";
const WAIT_TIME: &str = "data.pollingWaitTime";

/// The properties that a listener reads.
const KNOWN: [&str; 19] = [
    "authentication.type",
    "authentication.username",
    "authentication.password",
    "data.imapConfig.imapHost",
    IMAP.port,
    IMAP.encryption,
    FOLDER,
    TARGET_FOLDER,
    STRATEGY,
    WAIT_TIME,
    "data.pollingConfigDiscriminator",
    "activationCondition",
    "consumeUnmatchedEvents",
    "correlationRequired",
    "correlationKeyExpression",
    "messageIdExpression",
    "messageTtl",
    "resultVariable",
    "resultExpression",
];

/// The edit distance of the last segments of two names.
fn distance(one: &str, other: &str) -> usize {
    let last = |name: &str| name.rsplit('.').next().unwrap_or_default().to_lowercase();
    strsim::osa_distance(&last(one), &last(other))
}

/// Whether a property is meant for the listener, which does not read it. Other tools have properties too, so outside of
/// the listener's groups only a folder or a near miss counts.
fn is_unsupported(name: &str) -> bool {
    let is_own = name.starts_with("data.")
        || name.starts_with("authentication.")
        || name.to_lowercase().contains("folder")
        || (!name.contains('.')
            && name.len() > 8
            && KNOWN.into_iter().any(|it| distance(name, it) <= 2));
    is_own && !KNOWN.contains(&name)
}

/// What happens to a mail that was delivered.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Handling {
    Read,
    Delete,
    Move(String),
}

/// Listeners of a tenant with an equal one share their polls.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Mailbox {
    pub(super) account: Account,
    pub(super) folder: String,
    pub(super) is_unseen_only: bool,
    pub(super) handling: Handling,
}

pub(super) struct Settings {
    pub(super) mailbox: Mailbox,
    pub(super) interval: Duration,
    pub(super) correlation: Correlation,
}

impl Settings {
    /// With their secrets, which are added to `mask`. A credential replaces the listener's own server and login.
    pub(super) fn of(
        shared: &Shared,
        listener: &Listener,
        mask: &mut Mask,
    ) -> Result<Self, String> {
        let mut properties = listener.properties(shared, mask);
        let account = credential::expression(&listener.inbound)
            .map(|_| credential::account(listener, &mut properties));
        Self::read(&mut properties, account.transpose()?)
    }

    fn read(properties: &mut Properties<'_>, account: Option<Account>) -> Result<Self, String> {
        let mut all = properties.inbound.properties.iter();
        if let Some((name, _)) =
            all.find(|(name, it)| !it.trim().is_empty() && is_unsupported(name))
        {
            let nearest = KNOWN.into_iter().min_by_key(|it| distance(name, it)).unwrap_or_default();
            return Err(format!(
                "the property {name} is not supported; correct or remove it: the most similar is {nearest}"
            ));
        }
        let folder = properties.text(FOLDER)?.unwrap_or_else(|| "INBOX".to_owned());
        let selections = ["unseenPollingConfig", "allPollingConfig"];
        let is_unseen_only =
            properties.choice("data.pollingConfigDiscriminator", &selections)? == selections[0];
        let handling = match properties.choice(STRATEGY, &["READ", "DELETE", "MOVE"])? {
            "READ" if is_unseen_only => Handling::Read,
            "READ" => return Err(format!("polling all mails needs DELETE or MOVE as {STRATEGY}")),
            "DELETE" => Handling::Delete,
            _ => Handling::Move(properties.required(TARGET_FOLDER)?),
        };
        if matches!(&handling, Handling::Move(target) if is_same_folder(target, &folder)) {
            return Err(format!("{TARGET_FOLDER} has to differ from the folder that is polled"));
        }
        let interval = properties.text(WAIT_TIME)?.map(|it| feel::duration(WAIT_TIME, &it));
        let account = account.map_or_else(|| Account::read(&IMAP, |it| properties.text(it)), Ok)?;
        Ok(Self {
            mailbox: Mailbox { account, folder, is_unseen_only, handling },
            interval: interval.transpose()?.unwrap_or(MAIL_POLL_DEFAULT).max(MAIL_POLL_MIN),
            correlation: Correlation::read(properties)?.asynchronous(),
        })
    }
}

/// Validates the settings without their secrets and their credential.
pub(super) fn check(inbound: &Inbound) -> Result<(), String> {
    let mut inbound = inbound.clone();
    for (name, sample) in [(IMAP.port, "993"), (IMAP.encryption, "TLS")] {
        if let Some(value) = inbound.properties.get_mut(name).filter(|it| it.contains("secrets.")) {
            sample.clone_into(value);
        }
    }
    let account = credential::expression(&inbound).map(|_| Account::default());
    Settings::read(&mut Properties::new(&inbound, None), account).map(drop)
}

/// The error in the settings, with their secrets resolved.
pub(super) fn misconfiguration(shared: &Shared, listener: &Listener) -> Option<String> {
    let mask = &mut Mask::default();
    let cause = Settings::of(shared, listener, mask).err()?;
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

pub(super) fn cannot_listen(cause: &str) -> String {
    format!("The e-mail connector cannot listen: {cause}.")
}
