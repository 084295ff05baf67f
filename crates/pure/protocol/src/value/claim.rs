//! Claims on the business ids of another partition.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// Intents of BUSINESS_ID_CLAIM.
    pub enum BusinessIdClaimIntent: u8 {
        // Commands.
        Request = 20, Grant = 21, Defer = 22, Confirm = 23, Release = 24, Remove = 25,
        // Events of the claimant.
        Requested = 26, Answered = 27, Acquired = 28, Releasing = 29, Removed = 30,
        // Events of the id's partition.
        Queued = 31, Granted = 32, Confirmed = 33, Released = 34,
    }

    /// Value of BUSINESS_ID_CLAIM: the partition of a message requests the exclusive use of a business id from that id's partition.
    pub struct BusinessIdClaimRecord {
        /// The claim, a key of the partition that makes it. It is never used for a second one.
        pub claim_key: Key = 1,
        /// The process in which the id is unique.
        pub bpmn_process_id: String = 2,
        /// The id.
        pub business_id: String = 3,
        /// The message that is to start an instance; 0 for the claim of a migrated instance.
        pub message_key: Key = 4,
        /// Its name.
        pub message_name: String = 5,
        /// Its correlation key.
        pub correlation_key: String = 6,
        /// Its variables (REQUESTED), which outlast a message without a time to live.
        pub variables: Bytes = 7 [document],
        /// The instance that has the id, once there is one.
        pub process_instance_key: Key = 8,
        /// The instance or claim that has the id instead (DEFER).
        pub holder_key: Key = 9,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 10 [tenant],
    }
}
