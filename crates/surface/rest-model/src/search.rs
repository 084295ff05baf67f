//! Search results, and the rows that Rust code writes or reads.
//!
//! The gateway writes these types for searches of the engine's state. The view writes its rows from `skep_view::entity`,
//! in its own field order; tests in the gateway bind each type to its entity.

use std::borrow::Cow;

use serde_json::Value;

use crate::{Key, Object, OrderedMap, Text, Time, external};

requests! {
    pub struct Truncation {
        /// If false, long values are returned in full.
        pub truncate_values: Option<bool>,
    }
}

responses! {
    #[schemars(inline)]
    pub struct SearchResult<T = Value> {
        pub items: Vec<T>,
        pub page: Page,
    }

    pub struct Page {
        /// The number of matches, counted up to a limit.
        pub total_items: i64,
        /// The count reached that limit.
        pub has_more_total_items: bool,
        /// For `page.before`.
        pub start_cursor: Option<String>,
        /// For `page.after`.
        pub end_cursor: Option<String>,
    }

    pub struct ProcessDefinition {
        pub process_definition_key: Key,
        pub name: Option<String>,
        pub resource_name: String,
        pub version: i64,
        pub version_tag: Option<String>,
        pub process_definition_id: String,
        pub tenant_id: String,
        pub has_start_form: bool,
        pub state: String,
    }

    pub struct ProcessInstance {
        pub process_instance_key: Key,
        pub process_definition_id: String,
        pub process_definition_name: Option<String>,
        pub process_definition_version: i64,
        pub process_definition_version_tag: Option<String>,
        pub process_definition_key: Key,
        pub parent_process_instance_key: Option<Key>,
        pub parent_element_instance_key: Option<Key>,
        pub root_process_instance_key: Option<Key>,
        pub start_date: Time,
        pub end_date: Option<Time>,
        pub suspended_date: Option<Time>,
        pub state: String,
        pub has_incident: bool,
        pub tenant_id: String,
        pub business_id: Option<String>,
        pub tags: Vec<String>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub warnings: Vec<InstanceWarning>,
    }

    /// A FEEL warning of an element, process or decision instance: an error that made a part of a result null.
    pub struct InstanceWarning {
        /// The BPMN or DMN element.
        pub element_id: String,
        /// The expression; of a long one, the part around the error.
        pub expression: String,
        pub message: String,
    }

    pub struct Variable {
        pub variable_key: Key,
        pub name: String,
        /// JSON text, or its beginning.
        pub value: String,
        pub is_truncated: bool,
        pub scope_key: Key,
        pub process_instance_key: Key,
        pub root_process_instance_key: Option<Key>,
        pub tenant_id: String,
        pub metadata: Object,
    }

    pub struct ElementInstance<'a> {
        pub process_definition_id: Text<'a>,
        pub start_date: Time,
        pub end_date: Option<Time>,
        pub element_id: Text<'a>,
        pub element_name: Text<'a>,
        pub r#type: Text<'a>,
        pub state: Text<'a>,
        pub has_incident: bool,
        pub tenant_id: Text<'a>,
        pub element_instance_key: Key,
        pub process_instance_key: Key,
        pub root_process_instance_key: Option<Key>,
        pub process_definition_key: Key,
        pub incident_key: Option<Key>,
        pub element_instance_scope_key: Option<Key>,
        /// Not in the view.
        pub waits_for: Vec<Wait<'a>>,
        /// Only in the view.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub warnings: Vec<InstanceWarning>,
    }

    /// An entry of `waitsFor`. Its type decides which fields it has.
    pub struct Wait<'a> {
        pub wait_state_type: Text<'a>,
        pub element_id: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub job_key: Option<Key>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub job_type: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub retries: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub message_name: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub correlation_key: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub task_key: Option<Key>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub due_date: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub signal_name: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub expression: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub process_instance_key: Option<Key>,
    }

    pub struct Incident<'a> {
        pub process_definition_id: Text<'a>,
        pub error_type: Text<'a>,
        pub error_message: Text<'a>,
        pub element_id: Text<'a>,
        pub creation_time: Time,
        pub state: Text<'a>,
        pub tenant_id: Text<'a>,
        pub incident_key: Key,
        pub process_definition_key: Key,
        pub process_instance_key: Key,
        pub root_process_instance_key: Option<Key>,
        pub job_key: Option<Key>,
        pub element_instance_key: Key,
        pub storage_ordinal: Option<i64>,
        /// Not in the view.
        pub element_name: Text<'a>,
        /// Not in the view.
        pub variable_scope_key: Key,
    }

    pub struct UserTask<'a> {
        pub name: Option<Text<'a>>,
        pub state: Text<'a>,
        pub assignee: Option<Text<'a>>,
        pub element_id: Text<'a>,
        pub candidate_groups: Cow<'a, [String]>,
        pub candidate_users: Cow<'a, [String]>,
        pub process_definition_id: Text<'a>,
        pub creation_date: Time,
        pub completion_date: Option<Time>,
        pub follow_up_date: Option<Time>,
        pub due_date: Option<Time>,
        pub tenant_id: Text<'a>,
        pub external_form_reference: Option<Text<'a>>,
        pub process_definition_version: i64,
        pub custom_headers: OrderedMap<Text<'a>, Text<'a>>,
        pub priority: i64,
        pub user_task_key: Key,
        pub element_instance_key: Key,
        pub process_name: Option<Text<'a>>,
        pub process_definition_key: Key,
        pub process_instance_key: Key,
        pub root_process_instance_key: Option<Key>,
        pub business_id: Option<Text<'a>>,
        pub form_key: Option<Key>,
        pub tags: Cow<'a, [String]>,
        pub is_suspended: bool,
    }

    pub struct WaitState<'a> {
        pub root_process_instance_key: Option<Key>,
        pub process_instance_key: Key,
        pub element_instance_key: Key,
        pub element_id: Text<'a>,
        #[schemars(with = "external::ElementType")]
        pub element_type: Text<'a>,
        pub tenant_id: Text<'a>,
        pub bpmn_process_id: Text<'a>,
        pub details: WaitDetails<'a>,
    }

    /// The type decides which fields it has.
    pub struct WaitDetails<'a> {
        pub wait_state_type: Text<'a>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub job_key: Option<Key>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub job_type: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub job_kind: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub listener_event_type: Option<Option<Text<'a>>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub retries: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub message_name: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub correlation_key: Option<Option<Text<'a>>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub task_key: Option<Key>,
        /// Epoch milliseconds for a timer or a retry; an RFC 3339 timestamp or null for a user task.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(extend("type" = ["integer", "string", "null"]))]
        pub due_date: Option<Value>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub repetitions: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub signal_name: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub expression: Option<Text<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub events: Option<Vec<Text<'a>>>,
        #[serde(skip_serializing_if = "<[String]>::is_empty")]
        pub missing_sequence_flow_ids: Cow<'a, [String]>,
    }
}
