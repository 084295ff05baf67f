//! Signals and their subscriptions.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// Intents of SIGNAL.
    pub enum SignalIntent: u8 { Broadcast = 0, Broadcasted = 1 }

    /// Value of SIGNAL.
    pub struct SignalRecord {
        /// Signal name.
        pub signal_name: String = 1 [counted],
        /// Variables.
        pub variables: Bytes = 2 [document, counted],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 3 [tenant],
        /// BROADCAST between partitions: the length of the chain of thrown signals that ends in this one.
        pub hops: u32 = 4 [internal],
    }

    /// Intents of SIGNAL_SUBSCRIPTION.
    pub enum SignalSubscriptionIntent: u8 { Created = 0, Deleted = 1 }

    /// Value of SIGNAL_SUBSCRIPTION.
    pub struct SignalSubscriptionRecord {
        /// BPMN process id.
        pub bpmn_process_id: String = 4,
        /// Process definition.
        pub process_definition_key: Key = 5,
        /// Event that waits.
        pub catch_event_id: String = 2,
        /// Element instance that waits; 0 for start events.
        pub catch_event_instance_key: Key = 3,
        /// Signal name.
        pub signal_name: String = 1 [counted],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 7 [tenant],
        /// The root of the call hierarchy; 0 in the root itself.
        pub root_process_instance_key: Key = 9 [root],
        /// Process instance; 0 for start events.
        pub process_instance_key: Key = 6 [internal],
        /// Key of the subscription.
        pub subscription_key: Key = 8 [internal],
    }
}
