//! Escalations, compensation and conditions.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// Intents of ESCALATION.
    pub enum EscalationIntent: u8 { Escalated = 0, NotEscalated = 1 }

    /// Value of ESCALATION.
    pub struct EscalationRecord {
        /// Process instance of the event that threw it.
        pub process_instance_key: Key = 1,
        /// Code.
        pub escalation_code: String = 2,
        /// Event that threw it.
        pub throw_element_id: String = 3,
        /// Event that caught it, empty when none did.
        pub catch_element_id: String = 4,
        /// Tenant; empty for the default one.
        pub tenant_id: String = 5 [tenant],
    }

    /// Intents of COMPENSATION_SUBSCRIPTION.
    pub enum CompensationSubscriptionIntent: u8 {
        Created = 0, Triggered = 1, Completed = 2, Deleted = 3, Migrated = 4,
    }

    /// Value of COMPENSATION_SUBSCRIPTION: an activity that has completed and can be compensated.
    pub struct CompensationSubscriptionRecord {
        /// Process instance.
        pub process_instance_key: Key = 1,
        /// Process definition.
        pub process_definition_key: Key = 2,
        /// The activity.
        pub compensable_activity_id: String = 3,
        /// Its instance, which has ended.
        pub compensable_activity_instance_key: Key = 4,
        /// Its flow scope.
        pub compensable_activity_scope_key: Key = 5,
        /// The compensation handler; empty for a sub-process with such activities inside.
        pub compensation_handler_id: String = 6,
        /// Instance of that.
        pub compensation_handler_instance_key: Key = 7,
        /// The event that threw the compensation.
        pub throw_event_id: String = 8,
        /// Instance of that.
        pub throw_event_instance_key: Key = 9,
        /// The local variables of the activity.
        pub variables: Bytes = 10 [document, counted],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 11 [tenant],
    }

    /// Intents of CONDITIONAL_SUBSCRIPTION.
    pub enum ConditionalSubscriptionIntent: u8 { Created = 0, Triggered = 2, Deleted = 3 }

    /// Value of CONDITIONAL_SUBSCRIPTION: an event that waits until a condition holds.
    pub struct ConditionalSubscriptionRecord {
        /// Element instance that waits.
        pub element_instance_key: Key = 1,
        /// Element instance over whose variables the condition is evaluated.
        pub scope_key: Key = 2,
        /// Process instance.
        pub process_instance_key: Key = 3,
        /// Process definition.
        pub process_definition_key: Key = 4,
        /// Event that waits.
        pub catch_event_id: String = 5,
        /// The condition.
        pub condition: String = 6 [counted],
        /// It closes after its first trigger.
        pub interrupting: bool = 7,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 8 [tenant],
        /// The root of the call hierarchy; 0 in the root itself.
        pub root_process_instance_key: Key = 9 [root],
    }
}
