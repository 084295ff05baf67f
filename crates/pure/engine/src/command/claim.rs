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

use bytes::Bytes;
use skep_protocol::key::{partition_of, partition_of_correlation_key};
use skep_protocol::{
    BusinessIdClaimIntent as Intent, BusinessIdClaimRecord, Command, Key, MessageCorrelationRecord,
    MessageRecord, MessageStartEventSubscriptionRecord as StartEvent, NO_KEY, PartitionId, Payload,
    ProcessInstanceRecord, RejectionType,
};

use crate::behavior::message::RunningInstance;
use crate::context::Context;
use crate::state::{Claim, TenantName};

/// A command about a claim, and its partition. `partitions` is the number that ids are hashed over.
pub(crate) fn to_other_side(
    intent: Intent,
    record: &BusinessIdClaimRecord,
    partitions: u32,
) -> (PartitionId, Command) {
    let partition = match intent {
        Intent::Grant | Intent::Defer | Intent::Remove => partition_of(record.claim_key),
        _ => partition_of_correlation_key(&record.business_id, partitions),
    };
    (partition, Command::new(NO_KEY, Payload::BusinessIdClaim(intent, without_variables(record))))
}

fn without_variables(record: &BusinessIdClaimRecord) -> BusinessIdClaimRecord {
    BusinessIdClaimRecord { variables: Bytes::new(), ..record.clone() }
}

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &BusinessIdClaimRecord,
) {
    match (intent, context.state.claims.get(&value.claim_key)) {
        (Intent::Request, None) => context.admit_claim(value),
        (Intent::Grant, Some(claim))
            if claim.is(Intent::Requested) || claim.is(Intent::Answered) =>
        {
            context.use_grant(&claim);
        }
        (Intent::Defer, Some(claim)) if claim.is(Intent::Requested) => {
            context.defer_claim(&claim, value.holder_key);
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
    context.reject(command, RejectionType::InvalidState, reason);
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

impl Context<'_> {
    fn write_claim(&mut self, intent: Intent, record: &BusinessIdClaimRecord) {
        let record =
            if intent == Intent::Requested { record.clone() } else { without_variables(record) };
        self.event(record.claim_key, Payload::BusinessIdClaim(intent, record));
    }

    fn send_claim(&mut self, intent: Intent, record: &BusinessIdClaimRecord) {
        let (partition, command) = to_other_side(intent, record, self.settings.partitions);
        self.send(partition, command);
    }

    /// Whether another partition decides who has this business id.
    pub(crate) fn is_remote_id(&self, business_id: &str) -> bool {
        !business_id.is_empty()
            && partition_of_correlation_key(business_id, self.settings.partitions)
                != self.settings.partition_id
    }

    /// Whether a message can start an instance only with a claim on this business id.
    pub(crate) fn needs_claim(&self, business_id: &str) -> bool {
        self.is_remote_id(business_id) && self.are_business_ids_unique()
    }

    /// Asks for the id of a message whose correlation key is free.
    pub(crate) fn claim_business_id(
        &mut self,
        start: &StartEvent,
        key: Key,
        message: &MessageRecord,
    ) {
        self.request_claim(BusinessIdClaimRecord {
            bpmn_process_id: start.bpmn_process_id.clone(),
            business_id: message.business_id.clone(),
            message_key: key,
            message_name: message.name.clone(),
            correlation_key: message.correlation_key.clone(),
            variables: message.variables.clone(),
            tenant_id: start.tenant_id.clone(),
            ..BusinessIdClaimRecord::default()
        });
    }

    /// Claims the id of a root that runs already, on another partition than that of its id. It does not wait.
    pub(crate) fn claim_for_instance(&mut self, root: &ProcessInstanceRecord) {
        if self.is_remote_id(&root.business_id) {
            self.request_claim(BusinessIdClaimRecord {
                bpmn_process_id: root.bpmn_process_id.clone(),
                business_id: root.business_id.clone(),
                process_instance_key: root.process_instance_key,
                tenant_id: root.tenant_id.clone(),
                ..BusinessIdClaimRecord::default()
            });
        }
    }

    fn request_claim(&mut self, record: BusinessIdClaimRecord) {
        let record = BusinessIdClaimRecord { claim_key: self.next_key(), ..record };
        self.write_claim(Intent::Requested, &record);
        self.send_claim(Intent::Request, &record);
    }

    fn release_claim(&mut self, record: &BusinessIdClaimRecord) {
        self.write_claim(Intent::Releasing, record);
        self.send_claim(Intent::Release, record);
    }

    /// A process instance has ended, or a message expires. A message keeps its claim until the first response.
    pub(crate) fn release_claims(&mut self, owner: Key) {
        for claim in self.state.claims_of(owner) {
            if !claim.is(Intent::Requested) || claim.record.message_key == NO_KEY {
                self.release_claim(&claim.record);
            }
        }
    }

    /// A message was deleted. It starts nothing, even if no response has come yet.
    pub(super) fn withdraw_claims(&mut self, message_key: Key) {
        for claim in self.state.claims_of(message_key) {
            self.abandon_claim(&claim.record, None);
            if let Some(lock) = claim.lock() {
                self.start_next_by_message(&lock);
            }
        }
    }

    /// The claim of an instance follows it to another process. A migration does not wait for the id there.
    pub(crate) fn move_claim(&mut self, left: &ProcessInstanceRecord, process_id: &str) {
        let key = left.process_instance_key;
        if left.bpmn_process_id == process_id || self.state.claims_of(key).is_empty() {
            return;
        }
        self.release_claims(key);
        self.request_claim(BusinessIdClaimRecord {
            bpmn_process_id: process_id.to_owned(),
            business_id: left.business_id.clone(),
            process_instance_key: key,
            tenant_id: left.tenant_id.clone(),
            ..BusinessIdClaimRecord::default()
        });
    }

    /// The id's partition grants a new claim, or queues it.
    fn admit_claim(&mut self, value: &BusinessIdClaimRecord) {
        let process = TenantName::new(&value.tenant_id, &value.bpmn_process_id);
        match self.state.business_ids.get(&(process, value.business_id.clone())) {
            None => self.grant_claim(value),
            Some(holder_key) => {
                let record = BusinessIdClaimRecord { holder_key, ..value.clone() };
                self.write_claim(Intent::Queued, &record);
                self.send_claim(Intent::Defer, &record);
            }
        }
    }

    /// Gives a free id of this partition to a claim.
    pub(crate) fn grant_claim(&mut self, record: &BusinessIdClaimRecord) {
        let record = BusinessIdClaimRecord { holder_key: NO_KEY, ..record.clone() };
        self.write_claim(Intent::Granted, &record);
        self.send_claim(Intent::Grant, &record);
    }

    /// The id is in use. A buffered message waits for it, and its correlation key goes to the next message.
    fn defer_claim(&mut self, claim: &Claim, holder_key: Key) {
        let record = &claim.record;
        self.write_claim(Intent::Answered, record);
        if record.message_key != NO_KEY && self.buffered_message(record).is_none() {
            self.abandon_claim(record, Some((holder_key, "business id")));
        }
        if let Some(lock) = claim.lock() {
            self.start_next_by_message(&lock);
        }
    }

    fn buffered_message(&self, record: &BusinessIdClaimRecord) -> Option<MessageRecord> {
        self.state.messages.get(&record.message_key).filter(|it| it.deadline_ms > self.now_ms)
    }

    /// The message starts no instance now. `cause` is the instance that prevents it, and what the two share.
    fn abandon_claim(
        &mut self,
        record: &BusinessIdClaimRecord,
        cause: Option<(Key, &'static str)>,
    ) {
        self.release_claim(record);
        if self.waiting.claimed.remove(&record.message_key) {
            let running = cause.map(|(key, shares)| RunningInstance {
                key,
                bpmn_process_id: record.bpmn_process_id.clone(),
                shares,
            });
            let (name, correlation_key) = (&record.message_name, &record.correlation_key);
            self.reject_correlation(record.message_key, name, correlation_key, running.as_ref());
        }
    }

    fn use_grant(&mut self, claim: &Claim) {
        let record = &claim.record;
        if claim.is(Intent::Requested) {
            self.write_claim(Intent::Answered, record);
        }
        let instance = match record.process_instance_key {
            NO_KEY => self.start_claimed(claim),
            migrated => Some(migrated),
        };
        if let Some(process_instance_key) = instance {
            let record = BusinessIdClaimRecord { process_instance_key, ..record.clone() };
            self.write_claim(Intent::Acquired, &record);
            self.send_claim(Intent::Confirm, &record);
        } else if let Some(lock) = claim.lock() {
            self.start_next_by_message(&lock);
        }
    }

    /// Starts the instance of a granted claim, or abandons the claim.
    fn start_claimed(&mut self, claim: &Claim) -> Option<Key> {
        let record = &claim.record;
        let Some((start, message)) = self.start_of_claim(claim) else {
            self.abandon_claim(record, None);
            return None;
        };
        if let Some(running) = self.running_instance(&start, &record.correlation_key) {
            // A claim with the lock gives way. Otherwise two messages could hand the id back and forth for ever.
            let rival = self.state.claims.get(&running.key).map(|it| it.record);
            let loser = rival.as_ref().unwrap_or(record);
            if let Some(buffered) = self.buffered_message(loser) {
                self.block_message(&start, loser.message_key, &buffered);
            }
            self.abandon_claim(loser, None);
            if loser.claim_key == record.claim_key {
                return None;
            }
        }
        let Some(key) = self.start_by_message(&start, record.message_key, &message) else {
            self.abandon_claim(record, None);
            return None;
        };
        self.waiting.claimed.remove(&record.message_key);
        let correlated = MessageCorrelationRecord {
            name: message.name,
            correlation_key: message.correlation_key,
            business_id: message.business_id,
            tenant_id: message.tenant_id,
            message_key: record.message_key,
            process_instance_key: key,
            ..MessageCorrelationRecord::default()
        };
        self.answer_correlation(record.message_key, correlated);
        Some(key)
    }

    /// The start event and the message of a claim, unless either has gone, or the process has taken the message.
    fn start_of_claim(&self, claim: &Claim) -> Option<(StartEvent, MessageRecord)> {
        let record = &claim.record;
        let taken = (record.message_key, record.bpmn_process_id.clone());
        if self.state.message_correlations.contains(&taken)
            || self.state.is_tenant_deleted(&record.tenant_id)
        {
            return None;
        }
        let definition = self.latest_definition_key(&claim.id().0)?;
        let name = TenantName::new(&record.tenant_id, &record.message_name);
        let start =
            self.start_subscriptions(&name, definition..definition + 1).into_iter().next()?;
        if !claim.is(Intent::Requested) {
            return Some((start, self.buffered_message(record)?));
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
}
