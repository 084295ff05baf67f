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

    /// Whether a deployed process has a job type: the entity `job-types` of the gRPC search.
    pub struct JobTypeUsage {
        pub is_used: bool,
        /// If it is unused: all job types that are in use.
        pub items: Vec<String>,
        /// If it is unused: whether a process computes a job type.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub has_expressions: Option<bool>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub has_tenants: Option<bool>,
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

/// Takes the members of an [`ActivatedJob`] that have the type `T`.
pub trait MemberWriter<T> {
    /// `prefix` is the constant JSON text before the value, such as `,"worker":`.
    fn member(&mut self, prefix: &'static str, value: &T);
}

/// Declares [`ActivatedJob`] from the JSON name, the field and the type of each member.
///
/// Most of a job's JSON is member names. Serde passes a name without its punctuation, which then costs four appends
/// instead of one (ADR 66).
macro_rules! activated_job {
    ($($(#[$doc:meta])* $name:literal $field:ident: $type:ty,)*) => {
        responses! {
            pub struct ActivatedJob<'a, V: Default = Object, H: Default = OrderedMap<Text<'a>, Text<'a>>> {
                $($(#[$doc])* #[serde(rename = $name)] pub $field: $type,)*
            }
        }

        impl<'a, V: Default, H: Default> ActivatedJob<'a, V, H> {
            /// Passes each member to the writer, in the order of their declaration.
            #[inline]
            pub fn write_members<W>(&self, writer: &mut W)
            where
                $(W: MemberWriter<$type>,)*
            {
                $(MemberWriter::<$type>::member(writer, concat!(",\"", $name, "\":"), &self.$field);)*
            }
        }
    };
}

activated_job! {
    "type" r#type: Text<'a>,
    "processDefinitionId" process_definition_id: Text<'a>,
    "processDefinitionVersion" process_definition_version: i64,
    "elementId" element_id: Text<'a>,
    "customHeaders" custom_headers: H,
    "worker" worker: Text<'a>,
    "retries" retries: i64,
    "deadline" deadline: i64,
    "variables" variables: V,
    "tenantId" tenant_id: Text<'a>,
    "physicalTenantId" physical_tenant_id: Text<'a>,
    "jobKey" job_key: Key,
    "processInstanceKey" process_instance_key: Key,
    "processDefinitionKey" process_definition_key: Key,
    "elementInstanceKey" element_instance_key: Key,
    "kind" kind: Text<'a>,
    "listenerEventType" listener_event_type: Text<'a>,
    "userTask" user_task: Option<JobUserTask<'a>>,
    "tags" tags: Cow<'a, [String]>,
    "rootProcessInstanceKey" root_process_instance_key: Option<Key>,
    "businessId" business_id: Option<Text<'a>>,
    "priority" priority: i64,
    "jobLeaseToken" job_lease_token: Option<Text<'a>>,
}
