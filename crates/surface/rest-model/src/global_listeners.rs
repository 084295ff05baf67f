//! Global task listeners.

requests! {
    pub struct Creation {
        pub id: String,
        #[serde(rename = "type")]
        pub job_type: String,
        /// `creating`, `assigning`, `updating`, `completing`, `canceling`, or `all`.
        pub event_types: Vec<String>,
        pub retries: Option<i32>,
        /// Run after the listeners of the model.
        pub after_non_global: Option<bool>,
        pub priority: Option<i32>,
    }

    pub struct Update {
        #[serde(rename = "type")]
        pub job_type: String,
        /// `creating`, `assigning`, `updating`, `completing`, `canceling`, or `all`.
        pub event_types: Vec<String>,
        pub retries: Option<i32>,
        /// Run after the listeners of the model.
        pub after_non_global: Option<bool>,
        pub priority: Option<i32>,
    }
}

responses! {
    pub struct GlobalTaskListener {
        pub id: String,
        pub r#type: String,
        pub event_types: Vec<String>,
        pub retries: i64,
        pub after_non_global: bool,
        pub priority: i64,
        pub source: String,
    }
}
