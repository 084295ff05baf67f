//! Timers.

use crate::Key;

crate::records! {
    /// Intents of TIMER. TRIGGER is for a timer that is due; a client sends FIRE, whatever the due date.
    pub enum TimerIntent: u8 {
        Created = 0, Trigger = 1, Triggered = 2, Cancel = 3, Canceled = 4, Migrated = 5, Update = 20,
        Updated = 21, Fire = 22,
    }

    /// Value of TIMER.
    pub struct TimerRecord {
        /// Element instance that waits; 0 for timer start events.
        pub element_instance_key: Key = 1,
        /// Process instance; 0 for timer start events.
        pub process_instance_key: Key = 2,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// Element that is triggered.
        pub target_element_id: String = 4,
        /// When, epoch milliseconds.
        pub due_date_ms: i64 = 5 [name = "dueDate"],
        /// How often it still fires; -1 for ever.
        pub repetitions: i32 = 6,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 7 [tenant],
        /// The root of the call hierarchy; 0 in the root itself.
        pub root_process_instance_key: Key = 10 [root],
        /// From when the intervals of a cycle are counted, epoch milliseconds; the due date if there is none.
        pub counted_from_ms: Option<i64> = 8 [name = "countedFrom", internal],
        /// Incident of a start event whose next time could not be found, 0 for none. Such a timer starts no
        /// instance: when it is due the search is tried again.
        pub incident_key: Key = 9 [internal],
        /// The due date that the model gave it, if a client has changed that. A cycle continues from it.
        pub original_due_date_ms: Option<i64> = 11 [name = "originalDueDate", internal],
    }
}
