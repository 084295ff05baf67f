//! Job activation and job commands.

use std::borrow::Cow;

use serde_json::value::RawValue;

use crate::user_tasks::TaskAttributes;
use crate::{Key, Object, OperationReference, OrderedMap, Text};

requests! {
    pub struct Activation {
        pub r#type: String,
        pub worker: Option<String>,
        /// How long the job stays activated, in milliseconds.
        pub timeout: i64,
        pub max_jobs_to_activate: i32,
        /// The variables to return; empty means all.
        pub fetch_variable: Option<Vec<String>>,
        /// How long the gateway waits, in milliseconds. 0 selects its default.
        pub request_timeout: Option<i64>,
        pub tenant_ids: Option<Vec<String>>,
        /// `PROVIDED` or `ASSIGNED`.
        pub tenant_filter: Option<String>,
        /// Return a token that later commands on the job must present.
        pub with_lease: Option<bool>,
    }

    #[derive(Default)]
    pub struct Completion {
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub result: Option<JobResult>,
        /// The token of an activation with `withLease`.
        pub job_lease_token: Option<String>,
        pub business_id: Option<String>,
        /// The request fails with 409 unless the variables that the job sees have these values; null also matches a missing one. A Skep extension.
        #[schemars(with = "Option<Object>")]
        pub expected_variables: Option<Box<RawValue>>,
    }

    #[derive(Default)]
    pub struct Failure {
        pub retries: Option<i32>,
        pub error_message: Option<String>,
        /// The delay before the next attempt, in milliseconds.
        pub retry_back_off: Option<i64>,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        /// The token of an activation with `withLease`.
        pub job_lease_token: Option<String>,
    }

    pub struct ThrownError {
        pub error_code: String,
        pub error_message: Option<String>,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        /// The token of an activation with `withLease`.
        pub job_lease_token: Option<String>,
    }

    pub struct Update {
        pub changeset: Changeset,
        #[serde(default)]
        pub operation_reference: OperationReference,
        /// The token of an activation with `withLease`.
        pub job_lease_token: Option<String>,
    }

    pub struct Changeset {
        pub retries: Option<i32>,
        /// How long the job stays activated, in milliseconds.
        pub timeout: Option<i64>,
        pub priority: Option<i32>,
    }

    #[derive(Default)]
    pub struct JobResult {
        pub r#type: Option<String>,
        pub denied: Option<bool>,
        pub denied_reason: Option<String>,
        pub corrections: Option<TaskAttributes>,
        pub activate_elements: Option<Vec<ElementToActivate>>,
        pub is_completion_condition_fulfilled: Option<bool>,
        pub is_cancel_remaining_instances: Option<bool>,
    }

    /// An element of an ad-hoc sub-process.
    pub struct ElementToActivate {
        pub element_id: String,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
    }
}

responses! {
    pub struct ActivatedJobs<J: Default = ActivatedJob<'static>> {
        pub jobs: Vec<J>,
    }

    pub struct ActivatedJob<'a, V: Default = Object> {
        pub r#type: Text<'a>,
        pub process_definition_id: Text<'a>,
        pub process_definition_version: i64,
        pub element_id: Text<'a>,
        pub custom_headers: OrderedMap<Text<'a>, Text<'a>>,
        pub worker: Text<'a>,
        pub retries: i64,
        pub deadline: i64,
        pub variables: V,
        pub tenant_id: Text<'a>,
        pub physical_tenant_id: Text<'a>,
        pub job_key: Key,
        pub process_instance_key: Key,
        pub process_definition_key: Key,
        pub element_instance_key: Key,
        pub kind: Text<'a>,
        pub listener_event_type: Text<'a>,
        pub user_task: Option<JobUserTask<'a>>,
        pub tags: Cow<'a, [String]>,
        pub root_process_instance_key: Option<Key>,
        pub business_id: Option<Text<'a>>,
        pub priority: i64,
        pub job_lease_token: Option<Text<'a>>,
    }

    /// The user task of a task listener job.
    pub struct JobUserTask<'a> {
        pub action: Text<'a>,
        pub assignee: Option<Text<'a>>,
        pub candidate_groups: Cow<'a, [String]>,
        pub candidate_users: Cow<'a, [String]>,
        pub changed_attributes: Cow<'a, [String]>,
        pub due_date: Option<Text<'a>>,
        pub follow_up_date: Option<Text<'a>>,
        pub form_key: Option<Key>,
        pub priority: i64,
        pub user_task_key: Key,
    }
}
