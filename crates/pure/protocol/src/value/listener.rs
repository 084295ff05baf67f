//! Task listeners that hear of the user tasks of all processes.

/// Value of GLOBAL_LISTENER.
#[derive(Clone, PartialEq, prost::Message)]
pub struct GlobalListenerRecord {
    /// What it is called.
    #[prost(string, tag = "1")]
    pub id: String,
    /// Type of its jobs.
    #[prost(string, tag = "2")]
    pub job_type: String,
    /// Retries of its jobs.
    #[prost(int32, tag = "3")]
    pub retries: i32,
    /// It hears of a change after the listeners of the model, not before.
    #[prost(bool, tag = "4")]
    pub after_non_global: bool,
    /// Those with a higher number come first.
    #[prost(int32, tag = "5")]
    pub priority: i32,
    /// What it listens to, by the names of `ListenerEvent`.
    #[prost(string, repeated, tag = "6")]
    pub event_types: Vec<String>,
}

crate::fields::fields! {
    GlobalListenerRecord {
        id "id",
        job_type "type",
        retries "retries",
        after_non_global "afterNonGlobal",
        priority "priority",
        event_types "eventTypes",
    }
}
