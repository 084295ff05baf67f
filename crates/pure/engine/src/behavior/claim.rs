//! Requests, grants and releases claims on business ids. `command/claim.rs` describes the protocol.

use bytes::Bytes;
use skep_protocol::key::{partition_of, partition_of_correlation_key};
use skep_protocol::{
    BusinessIdClaimIntent as Intent, BusinessIdClaimRecord, Command, Feature, Key, MessageRecord,
    MessageStartEventSubscriptionRecord as StartEvent, NO_KEY, PartitionId, Payload,
    ProcessInstanceBusinessIdIntent, ProcessInstanceBusinessIdRecord, ProcessInstanceRecord,
};

use crate::context::Context;
use crate::state::TenantName;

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

impl Context<'_> {
    pub(crate) fn write_claim(&mut self, intent: Intent, record: &BusinessIdClaimRecord) {
        let record =
            if intent == Intent::Requested { record.clone() } else { without_variables(record) };
        self.event(record.claim_key, Payload::BusinessIdClaim(intent, record));
    }

    pub(crate) fn send_claim(&mut self, intent: Intent, record: &BusinessIdClaimRecord) {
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

    pub(crate) fn release_claim(&mut self, record: &BusinessIdClaimRecord) {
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

    /// Gives a free id of this partition to a claim.
    pub(crate) fn grant_claim(&mut self, record: &BusinessIdClaimRecord) {
        let record = BusinessIdClaimRecord { holder_key: NO_KEY, ..record.clone() };
        self.write_claim(Intent::Granted, &record);
        self.send_claim(Intent::Grant, &record);
    }

    /// Whether a new root instance needs a business id that no active one has.
    pub(crate) fn are_business_ids_unique(&self) -> bool {
        self.business_id_uniqueness != Some(false)
            || self.feature_level < Feature::SHARED_BUSINESS_ID.level
    }

    /// Registers the id of a root that was created without a check, so that it counts once uniqueness is enabled again.
    pub(crate) fn share_business_id(&mut self, root: &ProcessInstanceRecord) {
        let key = root.process_instance_key;
        let id =
            (TenantName::new(&root.tenant_id, &root.bpmn_process_id), root.business_id.clone());
        if self.is_remote_id(&root.business_id) {
            self.claim_for_instance(root);
        } else if self.state.business_ids.get(&id) != Some(key) {
            let record = ProcessInstanceBusinessIdRecord {
                process_instance_key: key,
                business_id: id.1,
                tenant_id: root.tenant_id.clone(),
                first_key: NO_KEY,
            };
            let intent = ProcessInstanceBusinessIdIntent::Shared;
            self.event(key, Payload::ProcessInstanceBusinessId(intent, record));
        }
    }
}
