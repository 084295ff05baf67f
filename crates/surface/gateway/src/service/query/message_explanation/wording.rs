//! The descriptions of reasons. Names and keys are quoted with escapes, so that whitespace is visible.

use skep_broker_api::read::{Reason, ReasonCode as Code, Recipient};
use skep_protocol::{MessageRecord, NO_KEY, tenant_or_default};

use crate::service::validate::excerpt;

/// Whether it is about a subscription or start event with the message's tenant, name and correlation key.
pub(super) fn is_of_match(code: Code) -> bool {
    (Code::InstanceSuspended..=Code::StartEventMissed).contains(&code)
}

fn quoted(text: &str) -> String {
    format!("{:?}", excerpt(text))
}

/// `the business id "A"`, or `no business id`.
fn optional(what: &str, text: &str) -> String {
    if text.is_empty() { format!("no {what}") } else { format!("the {what} {}", quoted(text)) }
}

/// A recipient in the middle of a sentence.
fn subject(recipient: &Recipient) -> String {
    let process = quoted(&recipient.bpmn_process_id);
    match (recipient.process_instance_key, recipient.element_id.as_str()) {
        (NO_KEY, "") => format!("process {process}"),
        (NO_KEY, event) => format!("start event {} of process {process}", quoted(event)),
        (key, _) if recipient.is_suspended => {
            format!("suspended instance {key} of process {process}")
        }
        (key, _) => format!("instance {key} of process {process}"),
    }
}

/// The instance that blocks a start event. It has no key while it starts, or if another partition knows it.
fn blocker(recipient: &Recipient) -> String {
    if recipient.process_instance_key == NO_KEY {
        format!("another instance of process {}", quoted(&recipient.bpmn_process_id))
    } else {
        subject(recipient)
    }
}

fn differences(recipient: &Recipient) -> String {
    if recipient.differences.is_empty() {
        return "spelling".to_owned();
    }
    recipient.differences.join(" and ").to_lowercase().replace('_', " ")
}

/// The cause and the remedy, for the first example.
pub(super) fn describe(reason: &Reason, message: &MessageRecord) -> String {
    let mut text = match (reason.examples.first(), reason.code()) {
        (Some(first), code) => of_recipient(code, first, message),
        (None, Code::Correlated) => {
            "The message was correlated to a process that you may not read.".to_owned()
        }
        (None, _) => format!(
            "No open subscription or start event with the name {} was found. An instance subscribes when it reaches \
             the event; an incident or a suspension can delay that.",
            quoted(&message.name)
        ),
    };
    if reason.count > 1 {
        text += &format!(" The same reason applies to {} more.", reason.count - 1);
    }
    text
}

fn of_recipient(code: Code, recipient: &Recipient, message: &MessageRecord) -> String {
    const AGAIN: &str = "Delete the message and publish it again";
    let who = subject(recipient);
    let (name, key) =
        (quoted(&recipient.message_name), optional("correlation key", &recipient.correlation_key));
    let own_key = optional("correlation key", &message.correlation_key);
    match code {
        Code::InstanceSuspended => {
            format!(
                "The message was correlated to {who}, which makes no progress until it is resumed."
            )
        }
        Code::Correlated => format!(
            "The message was correlated to {who}. It stays buffered for other processes until it expires."
        ),
        Code::Delivering => format!(
            "The message was sent to {who}, whose partition has not confirmed it yet. It is sent again until then."
        ),
        Code::Queued => format!(
            "The message is queued behind earlier ones for {who}. If the queue does not move, look for an incident there."
        ),
        Code::SubscriptionOpening => format!(
            "The subscription of {who} has not reached the message's partition yet. It takes the message when it does."
        ),
        Code::NotDelivered => format!(
            "The subscription of {who} matches, but was not offered the message: it is taking an earlier one, or was \
             migrated from a process that had taken this one."
        ),
        Code::AlreadyCorrelated => format!(
            "The subscription of {who} matches, but a message is correlated only once to each process. Publish another message."
        ),
        Code::BusinessIdMismatch => format!(
            "The message has {}, but {who} had {} when it subscribed.",
            optional("business id", &message.business_id),
            optional("business id", &recipient.business_id)
        ),
        Code::StartBlockedByCorrelationKey => format!(
            "The message starts an instance only after {} has ended, which was started with {own_key}.",
            blocker(recipient)
        ),
        Code::StartBlockedByBusinessId => format!(
            "The message starts an instance only after {} has ended, which has {}.",
            blocker(recipient),
            optional("business id", &message.business_id)
        ),
        Code::StartPending => format!(
            "The {who} takes the message once another partition has confirmed that {} is free. The request is sent \
             again until then.",
            optional("business id", &message.business_id)
        ),
        Code::StartEventMissed => format!(
            "The {who} did not take the message when it was published, usually because it was deployed later. \
             A start event takes no older messages. {AGAIN}."
        ),
        Code::SimilarCorrelationKey => format!(
            "The message has {own_key}, but {who} waits for {key}. They differ in {}, and must be equal as text. {AGAIN} with that key.",
            differences(recipient)
        ),
        Code::SimilarName => format!(
            "The message has the name {}, but {who} waits for {name}. They differ in {}. {AGAIN} with that name.",
            quoted(&message.name),
            differences(recipient)
        ),
        Code::OtherTenant => format!(
            "The message belongs to tenant {}, but {who} waits for it in tenant {}. Publish it there.",
            quoted(tenant_or_default(&message.tenant_id)),
            quoted(tenant_or_default(&recipient.tenant_id))
        ),
        Code::SubscriptionClosed => format!(
            "The matching subscription of {who} is closed: it took another message, or its element or instance has moved on."
        ),
        Code::OtherName => format!(
            "The message has the name {}, but {who} waits for {name} with the same correlation key.",
            quoted(&message.name)
        ),
        Code::OtherCorrelationKey => {
            format!("The message has {own_key}, but {who} waits for {key}.")
        }
        Code::NoSubscription | Code::Unknown => {
            format!("A newer release of Skep has a reason about {who}; upgrade this gateway.")
        }
    }
}
