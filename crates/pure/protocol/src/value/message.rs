//! Messages and subscriptions.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// Intents of MESSAGE.
    pub enum MessageIntent: u8 {
        Publish = 0, Published = 1, Expire = 2, Expired = 3, ExpiryPostponed = 20, Delete = 21,
        Deleted = 22,
    }

    /// Value of MESSAGE.
    pub struct MessageRecord {
        /// Message name.
        pub name: String = 1 [counted],
        /// Correlation key.
        pub correlation_key: String = 2 [counted],
        /// Message id, empty for no uniqueness check.
        pub message_id: String = 3 [counted],
        /// Time to live in milliseconds.
        pub time_to_live_ms: i64 = 4 [name = "timeToLive"],
        /// When it expires, epoch milliseconds (PUBLISHED).
        pub deadline_ms: i64 = 5 [name = "deadline"],
        /// Variables.
        pub variables: Bytes = 6 [document, counted],
        /// The business id that a subscription has to have, and that a started instance gets; empty for none.
        pub business_id: String = 8 [requires = MESSAGE_BUSINESS_ID],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 7 [tenant],
    }

    /// Intents of MESSAGE_BATCH.
    pub enum MessageBatchIntent: u8 { Expire = 0 }

    /// Value of MESSAGE_BATCH: a slice of expiry.
    pub struct MessageBatchRecord {}

    /// Intents of MESSAGE_CORRELATION.
    pub enum MessageCorrelationIntent: u8 {
        Correlating = 0, Correlate = 1, Correlated = 2, NotCorrelated = 3,
    }

    /// Value of MESSAGE_CORRELATION: a publication whose caller waits for the correlation.
    pub struct MessageCorrelationRecord {
        /// Message name.
        pub name: String = 1 [counted],
        /// Correlation key.
        pub correlation_key: String = 2 [counted],
        /// Variables.
        pub variables: Bytes = 3 [document, counted],
        /// The message.
        pub message_key: Key = 5,
        /// Process instance that took it.
        pub process_instance_key: Key = 6,
        /// The business id that a subscription has to have, and that a started instance gets; empty for none.
        pub business_id: String = 7 [requires = MESSAGE_BUSINESS_ID],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 4 [tenant],
    }

    /// Intents of MESSAGE_SUBSCRIPTION: the message's side.
    pub enum MessageSubscriptionIntent: u8 {
        Create = 0, Created = 1, Correlate = 2, Correlated = 3, Reject = 4, Rejected = 5, Delete = 6,
        Deleted = 7, Correlating = 8, Migrate = 9, Migrated = 10, Backlogged = 20, Drained = 21,
    }

    /// Value of MESSAGE_SUBSCRIPTION: lives on the partition of the correlation key.
    #[fast_encode]
    pub struct MessageSubscriptionRecord {
        /// Process instance that waits.
        pub process_instance_key: Key = 1,
        /// Element instance that waits.
        pub element_instance_key: Key = 2,
        /// Message name.
        pub message_name: String = 3 [counted],
        /// Correlation key.
        pub correlation_key: String = 4 [counted],
        /// Process id.
        pub bpmn_process_id: String = 5,
        /// Message that is being correlated; in BACKLOGGED, the key after which the backlog begins.
        pub message_key: Key = 6,
        /// Variables of that message.
        pub variables: Bytes = 7 [document, counted],
        /// Closes after one correlation.
        pub interrupting: bool = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
        /// Key of the subscription on the instance's side; distinguishes a reopened subscription from its predecessor.
        pub subscription_key: Key = 10 [internal],
        /// CORRELATING of one that does not close after it: the sequence number of the message, from 1.
        pub sequence: u64 = 11 [internal],
        /// How often a migration changed its process id; orders requests that the network reordered.
        pub generation: u64 = 12 [internal],
        /// The business id of the process instance when the subscription was opened.
        pub business_id: String = 13 [internal],
    }

    /// Intents of PROCESS_MESSAGE_SUBSCRIPTION: the instance's side.
    pub enum ProcessMessageSubscriptionIntent: u8 {
        Creating = 0, Create = 1, Created = 2, Correlate = 3, Correlated = 4, Deleting = 5,
        Delete = 6, Deleted = 7, Migrated = 8, Acknowledge = 20, Acknowledged = 21,
        ConfirmMigration = 22, MigrationConfirmed = 23,
    }

    /// Value of PROCESS_MESSAGE_SUBSCRIPTION: lives with the process instance.
    #[fast_encode]
    pub struct ProcessMessageSubscriptionRecord {
        /// Process instance that waits.
        pub process_instance_key: Key = 1,
        /// Element instance that waits.
        pub element_instance_key: Key = 2,
        /// Message name.
        pub message_name: String = 3 [counted],
        /// Correlation key.
        pub correlation_key: String = 4 [counted],
        /// Process id.
        pub bpmn_process_id: String = 5,
        /// Message that is being correlated.
        pub message_key: Key = 6,
        /// Variables of that message.
        pub variables: Bytes = 7 [document, counted],
        /// Closes after one correlation.
        pub interrupting: bool = 8,
        /// Element that takes the message.
        pub element_id: String = 10,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
        /// Process definition.
        pub process_definition_key: Key = 11 [internal],
        /// Key of this subscription.
        pub subscription_key: Key = 12 [internal],
        /// CORRELATED: the other partition may retry, so the correlation is remembered until it
        /// acknowledges.
        pub remembered: bool = 13 [internal],
        /// The number that the message's side gave to this correlation, 0 when the subscription closes
        /// with it.
        pub sequence: u64 = 14 [internal],
        /// How often a migration changed its process id; orders requests that the network reordered.
        pub generation: u64 = 15 [internal],
        /// The business id of the process instance when the subscription was opened.
        pub business_id: String = 16 [internal],
    }

    /// Intents of MESSAGE_START_EVENT_SUBSCRIPTION.
    pub enum MessageStartEventSubscriptionIntent: u8 {
        Created = 0, Correlated = 1, Deleted = 2, Migrated = 20, Blocked = 21,
    }

    /// Value of MESSAGE_START_EVENT_SUBSCRIPTION: lives on every partition.
    pub struct MessageStartEventSubscriptionRecord {
        /// Process definition.
        pub process_definition_key: Key = 1,
        /// Process id.
        pub bpmn_process_id: String = 2,
        /// Start event.
        pub start_event_id: String = 3,
        /// Message name.
        pub message_name: String = 4 [counted],
        /// Correlation key of the message (CORRELATED).
        pub correlation_key: String = 5 [counted],
        /// The message (CORRELATED).
        pub message_key: Key = 6,
        /// The instance that it started (CORRELATED).
        pub process_instance_key: Key = 7,
        /// Variables of the message (CORRELATED).
        pub variables: Bytes = 8 [document, counted],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
        /// Business id of the message (CORRELATED, BLOCKED).
        pub business_id: String = 10 [internal],
        /// Its key on the deployment partition, under which clients find it; 0 if it was opened below feature level 4.
        pub subscription_key: Key = 11 [internal],
    }
}
