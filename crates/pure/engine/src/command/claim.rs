//! BUSINESS_ID_CLAIM: keeps a business id unique when the message that starts an instance is on another partition.
//!
//! The instance starts on the message's partition, the *claimant*, once the id's partition has granted the id.
//!
//! | command | sent by | meaning | repeated until |
//! |---|---|---|---|
//! | REQUEST | claimant | asks for the id | GRANT or DEFER |
//! | DEFER | id's partition | the id is in use, and the claim is queued | |
//! | GRANT | id's partition | the claim has the id | CONFIRM or RELEASE |
//! | CONFIRM | claimant | an instance has it | |
//! | RELEASE | claimant | the instance has ended, or the message will start none | REMOVE |
//! | REMOVE | id's partition | the claim is gone | |
//!
//! A claim never returns to an earlier phase, so a late command is recognised. A REQUEST that its RELEASE has overtaken
//! creates a claim that the claimant does not know, and releases in response.

use skep_protocol::{
    BusinessIdClaimIntent as Intent, BusinessIdClaimRecord, Command, Key, MessageCorrelationRecord,
    MessageRecord, MessageStartEventSubscriptionRecord as StartEvent, NO_KEY,
};

use super::message_correlation::{answer_correlation, reject_correlation};
use super::rejection::invalid_state;
use crate::context::Context;
use crate::state::{Claim, RunningInstance, TenantName};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &BusinessIdClaimRecord,
) {
    match (intent, context.state.claims.get(&value.claim_key)) {
        (Intent::Request, None) => admit_claim(context, value),
        (Intent::Grant, Some(claim))
            if claim.is(Intent::Requested) || claim.is(Intent::Answered) =>
        {
            use_grant(context, &claim);
        }
        (Intent::Defer, Some(claim)) if claim.is(Intent::Requested) => {
            defer_claim(context, &claim, value.holder_key);
        }
        (Intent::Confirm, Some(claim)) if claim.is(Intent::Granted) => {
            context.write_claim(Intent::Confirmed, value);
        }
        (Intent::Release, Some(claim)) => {
            context.write_claim(Intent::Released, &claim.record);
            context.send_claim(Intent::Remove, &claim.record);
            context.offer_business_id(&claim.id());
        }
        (Intent::Remove, Some(claim)) if claim.is(Intent::Releasing) => {
            context.write_claim(Intent::Removed, &claim.record);
        }
        (_, claim) => respond_again(context, command, intent, value, claim.as_ref()),
    }
}

/// Rejects a duplicate or late command. Its sender may have missed the response.
fn respond_again(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &BusinessIdClaimRecord,
    claim: Option<&Claim>,
) {
    let reason = format!(
        "Expected claim '{}' on a business id to wait for {}, but it does not",
        value.claim_key,
        intent.name()
    );
    context.reject(command, invalid_state(reason));
    match (intent, claim) {
        (Intent::Request, Some(claim)) if claim.is(Intent::Queued) => {
            context.send_claim(Intent::Defer, &claim.record);
        }
        (Intent::Grant, Some(claim)) if claim.is(Intent::Acquired) => {
            context.send_claim(Intent::Confirm, &claim.record);
        }
        (Intent::Grant | Intent::Defer, None) => context.send_claim(Intent::Release, value),
        (Intent::Release, None) => context.send_claim(Intent::Remove, value),
        // The response is repeated anyway, or there is none.
        _ => {}
    }
}

/// A message was deleted. It starts nothing, even if no response has come yet.
pub(super) fn withdraw_claims(context: &mut Context<'_>, message_key: Key) {
    for claim in context.state.claims_of(message_key) {
        abandon_claim(context, &claim.record, None);
        if let Some(lock) = claim.lock() {
            context.start_next_by_message(&lock);
        }
    }
}

/// The id's partition grants a new claim, or queues it.
fn admit_claim(context: &mut Context<'_>, value: &BusinessIdClaimRecord) {
    let process = TenantName::new(&value.tenant_id, &value.bpmn_process_id);
    match context.state.business_ids.get(&(process, value.business_id.clone())) {
        None => context.grant_claim(value),
        Some(holder_key) => {
            let record = BusinessIdClaimRecord { holder_key, ..value.clone() };
            context.write_claim(Intent::Queued, &record);
            context.send_claim(Intent::Defer, &record);
        }
    }
}

/// The id is in use. A buffered message waits for it, and its correlation key goes to the next message.
fn defer_claim(context: &mut Context<'_>, claim: &Claim, holder_key: Key) {
    let record = &claim.record;
    context.write_claim(Intent::Answered, record);
    if record.message_key != NO_KEY && buffered_message(context, record).is_none() {
        abandon_claim(context, record, Some((holder_key, "business id")));
    }
    if let Some(lock) = claim.lock() {
        context.start_next_by_message(&lock);
    }
}

fn buffered_message(
    context: &Context<'_>,
    record: &BusinessIdClaimRecord,
) -> Option<MessageRecord> {
    context.state.messages.get(&record.message_key).filter(|it| it.deadline_ms > context.now_ms)
}

/// The message starts no instance now. `cause` is the instance that prevents it, and what the two share.
fn abandon_claim(
    context: &mut Context<'_>,
    record: &BusinessIdClaimRecord,
    cause: Option<(Key, &'static str)>,
) {
    context.release_claim(record);
    if context.waiting.claimed.remove(&record.message_key) {
        let running = cause.map(|(key, shares)| RunningInstance {
            key,
            bpmn_process_id: record.bpmn_process_id.clone(),
            shares,
        });
        let (name, correlation_key) = (&record.message_name, &record.correlation_key);
        reject_correlation(context, record.message_key, name, correlation_key, running.as_ref());
    }
}

fn use_grant(context: &mut Context<'_>, claim: &Claim) {
    let record = &claim.record;
    if claim.is(Intent::Requested) {
        context.write_claim(Intent::Answered, record);
    }
    let instance = match record.process_instance_key {
        NO_KEY => start_claimed(context, claim),
        migrated => Some(migrated),
    };
    if let Some(process_instance_key) = instance {
        let record = BusinessIdClaimRecord { process_instance_key, ..record.clone() };
        context.write_claim(Intent::Acquired, &record);
        context.send_claim(Intent::Confirm, &record);
    } else if let Some(lock) = claim.lock() {
        context.start_next_by_message(&lock);
    }
}

/// Starts the instance of a granted claim, or abandons the claim.
fn start_claimed(context: &mut Context<'_>, claim: &Claim) -> Option<Key> {
    let record = &claim.record;
    let Some((start, message)) = start_of_claim(context, claim) else {
        abandon_claim(context, record, None);
        return None;
    };
    if let Some(running) = context.state.running_instance(&start, &record.correlation_key) {
        // A claim with the lock gives way. Otherwise two messages could hand the id back and forth for ever.
        let rival = context.state.claims.get(&running.key).map(|it| it.record);
        let loser = rival.as_ref().unwrap_or(record);
        if let Some(buffered) = buffered_message(context, loser) {
            context.block_message(&start, loser.message_key, &buffered);
        }
        abandon_claim(context, loser, None);
        if loser.claim_key == record.claim_key {
            return None;
        }
    }
    let Some(key) = context.start_by_message(&start, record.message_key, &message) else {
        abandon_claim(context, record, None);
        return None;
    };
    context.waiting.claimed.remove(&record.message_key);
    let correlated = MessageCorrelationRecord {
        name: message.name,
        correlation_key: message.correlation_key,
        business_id: message.business_id,
        tenant_id: message.tenant_id,
        message_key: record.message_key,
        process_instance_key: key,
        ..MessageCorrelationRecord::default()
    };
    answer_correlation(context, record.message_key, correlated);
    Some(key)
}

/// The start event and the message of a claim, unless either has gone, or the process has taken the message.
fn start_of_claim(context: &Context<'_>, claim: &Claim) -> Option<(StartEvent, MessageRecord)> {
    let record = &claim.record;
    let taken = (record.message_key, record.bpmn_process_id.clone());
    if context.state.message_correlations.contains(&taken)
        || context.state.is_tenant_deleted(&record.tenant_id)
    {
        return None;
    }
    let definition = context.state.latest_definition_key(&claim.id().0)?;
    let name = TenantName::new(&record.tenant_id, &record.message_name);
    let start =
        context.state.start_subscriptions(&name, definition..definition + 1).into_iter().next()?;
    if !claim.is(Intent::Requested) {
        return Some((start, buffered_message(context, record)?));
    }
    let message = MessageRecord {
        name: record.message_name.clone(),
        correlation_key: record.correlation_key.clone(),
        business_id: record.business_id.clone(),
        variables: record.variables.clone(),
        tenant_id: record.tenant_id.clone(),
        ..MessageRecord::default()
    };
    Some((start, message))
}
