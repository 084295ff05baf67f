//! Global task listeners, which apply to the user tasks of all processes.

crate::records! {
    /// Intents of GLOBAL_LISTENER.
    pub enum GlobalListenerIntent: u8 {
        Create = 0, Created = 1, Update = 2, Updated = 3, Delete = 4, Deleted = 5,
    }

    /// Value of GLOBAL_LISTENER.
    pub struct GlobalListenerRecord {
        /// Its name.
        pub id: String = 1,
        /// Type of its jobs.
        pub job_type: String = 2 [name = "type"],
        /// Retries of its jobs.
        pub retries: i32 = 3,
        /// It runs after the listeners of the model, not before.
        pub after_non_global: bool = 4,
        /// Those with a higher number come first.
        pub priority: i32 = 5,
        /// Its event types, by the names of `ListenerEvent`.
        pub event_types: Vec<String> = 6,
    }
}
