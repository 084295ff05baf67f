//! Claims on business ids, on both partitions. `command/claim.rs` describes the protocol.

use skep_protocol::{BusinessIdClaimIntent as Intent, BusinessIdClaimRecord, Key, NO_KEY};

use super::{MessageLock, Rows, State, TenantName};

skep_protocol::messages! {
    /// One side of a claim.
    pub(crate) struct Claim {
        pub(crate) record: BusinessIdClaimRecord = 1,
        /// The number of its last event's intent.
        pub(crate) last_intent: u32 = 2,
        /// The time of that event.
        pub(crate) since_ms: i64 = 3,
    }
}

impl Claim {
    /// Whether this was its last event.
    pub(crate) fn is(&self, event: Intent) -> bool {
        self.last_intent == event as u32
    }

    /// Its key in `business_ids`.
    pub(crate) fn id(&self) -> (TenantName, String) {
        let record = &self.record;
        (TenantName::new(&record.tenant_id, &record.bpmn_process_id), record.business_id.clone())
    }

    /// The command that it repeats until the other partition responds.
    pub(crate) fn pending(&self) -> Option<Intent> {
        let sends = [
            (Intent::Requested, Intent::Request),
            (Intent::Granted, Intent::Grant),
            (Intent::Releasing, Intent::Release),
        ];
        sends.into_iter().find_map(|(event, command)| self.is(event).then_some(command))
    }

    /// The instance or message whose end releases it.
    pub(crate) fn owner(&self) -> Option<Key> {
        let is_open = [Intent::Requested, Intent::Answered, Intent::Acquired];
        let owner = match self.record.process_instance_key {
            NO_KEY => self.record.message_key,
            instance => instance,
        };
        is_open.into_iter().any(|it| self.is(it)).then_some(owner)
    }

    /// Until the first response it locks the correlation key, so that no later message overtakes its own.
    pub(crate) fn lock(&self) -> Option<MessageLock> {
        let record = &self.record;
        (self.is(Intent::Requested) && !record.correlation_key.is_empty()).then(|| MessageLock {
            bpmn_process_id: record.bpmn_process_id.clone(),
            correlation_key: record.correlation_key.clone(),
            message_key: record.message_key,
            tenant_id: record.tenant_id.clone(),
        })
    }

    /// Its value in `business_ids`, if it has the id.
    pub(crate) fn holder(&self) -> Option<Key> {
        let granted = self.is(Intent::Granted).then_some(self.record.claim_key);
        granted.or(self.is(Intent::Confirmed).then_some(self.record.process_instance_key))
    }
}

impl State {
    /// The open claims of a message or a process instance.
    pub(crate) fn claims_of(&self, owner: Key) -> Vec<Claim> {
        if self.claims_by_owner.is_unused() {
            return Vec::new();
        }
        self.claims_by_owner.under(owner).filter_map(|(_, key), ()| self.claims.get(key))
    }

    /// The claim that has waited longest for an id of this partition.
    pub(crate) fn first_queued_claim(&self, (process, id): &(TenantName, String)) -> Option<Claim> {
        let bound = |since_ms: i64| (process.clone(), id.clone(), since_ms, NO_KEY);
        let (.., first) =
            self.claims_queued.between(bound(i64::MIN), bound(i64::MAX)).first_key()?;
        self.claims.get(&first)
    }
}
