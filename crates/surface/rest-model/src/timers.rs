//! Pending timers.

use crate::{Key, OperationReference, Time};

requests! {
    /// Set either `dueDate` or `dueIn`. A timer whose new due date has passed fires at once.
    pub struct TimerUpdate {
        pub due_date: Option<Time>,
        /// An ISO 8601 duration from now on the server's clock, such as PT10M.
        pub due_in: Option<String>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }
}

responses! {
    pub struct Timer {
        /// Each repetition of a cycle has a new key.
        pub timer_key: Key,
        pub due_date: Time,
        /// The due date that the model gave it; null unless it was changed.
        pub original_due_date: Option<Time>,
        /// The date from which the intervals of a cycle are counted.
        pub anchor_date: Option<Time>,
        /// How often it still fires, this time included; -1 for a cycle without end.
        pub repetitions: i64,
        /// START_EVENT, CATCH_EVENT, BOUNDARY_EVENT, EVENT_SUB_PROCESS or EVENT_BASED_GATEWAY.
        pub event_type: String,
        /// DATE, DURATION or CYCLE.
        pub timer_type: String,
        /// The text in the model; an expression begins with `=`.
        pub timer_definition: String,
        /// Firing terminates an activity, or the content of a scope.
        pub is_interrupting: bool,
        /// The timer event.
        pub element_id: String,
        pub element_name: String,
        /// What waits: the catch event, or the activity, scope or gateway of the event. Null for a start event.
        pub element_instance_key: Option<Key>,
        pub process_instance_key: Option<Key>,
        pub root_process_instance_key: Option<Key>,
        pub process_definition_id: String,
        pub process_definition_key: Key,
        pub process_definition_version: i64,
        /// Its process instance is suspended.
        pub is_suspended: bool,
        /// The incident of a start event whose next due date cannot be computed. `dueDate` is then the next attempt.
        pub incident_key: Option<Key>,
        pub tenant_id: String,
    }

    pub struct UpdatedTimer {
        pub timer_key: Key,
        pub due_date: Time,
    }

    pub struct FiredTimer {
        pub timer_key: Key,
        /// The instance that waited for it, or that a start event has created.
        pub process_instance_key: Key,
    }
}
