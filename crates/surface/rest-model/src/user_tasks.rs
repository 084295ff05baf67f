//! Commands on user tasks.

use serde_json::value::RawValue;

use crate::Object;

requests! {
    #[derive(Default)]
    pub struct Completion {
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub action: Option<String>,
        /// The request fails with 409 unless the task has this assignee; the empty string means unassigned. A Skep extension.
        pub expected_assignee: Option<String>,
        /// The request fails with 409 unless the variables that the task sees have these values; null also matches a missing one. A Skep extension.
        #[schemars(with = "Option<Object>")]
        pub expected_variables: Option<Box<RawValue>>,
    }

    #[derive(Default)]
    pub struct Assignment {
        pub assignee: Option<String>,
        /// If false, the request fails for a task that has an assignee.
        pub allow_override: Option<bool>,
        pub action: Option<String>,
        /// The request fails with 409 unless the task has this assignee; the empty string means unassigned. A Skep extension.
        pub expected_assignee: Option<String>,
    }

    #[derive(Default)]
    pub struct Update {
        pub changeset: Option<TaskAttributes>,
        pub action: Option<String>,
    }
}

/// An absent attribute is unchanged; an empty string or list clears it. Other attributes are ignored.
#[derive(Clone, Debug, Default, PartialEq, serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TaskAttributes {
    pub assignee: Option<String>,
    pub due_date: Option<String>,
    pub follow_up_date: Option<String>,
    pub candidate_groups: Option<Vec<String>>,
    pub candidate_users: Option<Vec<String>>,
    pub priority: Option<i32>,
}

#[derive(serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Unassignment {
    /// The request fails with 409 unless the task has this assignee; the empty string means unassigned. A Skep extension.
    pub expected_assignee: Option<String>,
}
