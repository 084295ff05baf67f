//! The fields of Camunda's REST contract that the reader uses. An absent or null field has its default.

use std::fmt;

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use skep_rest_model::Time;
use skep_rest_model::hierarchy::Headers;

/// A key of the source. Within a process instance, keys ascend with time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key(pub(super) u64);

impl Key {
    /// Stands for null and -1.
    pub(super) const NONE: Self = Self(0);
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(deserializer)?;
        let number = value.as_i64().or_else(|| value.as_str()?.parse::<i64>().ok());
        let number = number.ok_or_else(|| D::Error::custom(format!("{value} is no key")))?;
        Ok(Self(u64::try_from(number).unwrap_or_default()))
    }
}

fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Ok(Option::<T>::deserialize(deserializer)?.unwrap_or_default())
}

macro_rules! rows {
    ($($name:ident { $($field:ident: $kind:ty,)* })*) => {$(
        #[derive(Clone, Debug, Default, Deserialize)]
        #[serde(rename_all = "camelCase")]
        pub(super) struct $name {
            $(
                #[serde(default, deserialize_with = "or_default")]
                pub(super) $field: $kind,
            )*
        }
    )*};
}

rows! {
    PageInfo {
        total_items: Option<usize>,
        has_more_total_items: bool,
        end_cursor: Option<String>,
    }

    ProcessInstance {
        process_instance_key: Key,
        process_definition_key: Key,
        process_definition_id: String,
        process_definition_version: u32,
        parent_process_instance_key: Key,
        parent_element_instance_key: Key,
        state: String,
        start_date: Option<Time>,
        has_incident: bool,
        tenant_id: String,
        tags: Vec<String>,
        business_id: String,
    }

    ElementInstance {
        element_instance_key: Key,
        process_instance_key: Key,
        process_definition_key: Key,
        element_id: String,
        r#type: String,
        state: String,
        start_date: Option<Time>,
        end_date: Option<Time>,
        has_incident: bool,
    }

    Variable {
        variable_key: Key,
        scope_key: Key,
        name: String,
        value: String,
        is_truncated: bool,
    }

    Job {
        job_key: Key,
        element_instance_key: Key,
        r#type: String,
        kind: String,
        listener_event_type: String,
        state: String,
        retries: i32,
        priority: Option<i32>,
        custom_headers: Option<Headers>,
        error_code: String,
        error_message: String,
        deadline: Option<Time>,
        creation_time: Option<Time>,
    }

    UserTask {
        user_task_key: Key,
        element_instance_key: Key,
        process_definition_key: Key,
        state: String,
        creation_date: Option<Time>,
        assignee: String,
        candidate_groups: Vec<String>,
        candidate_users: Vec<String>,
        due_date: String,
        follow_up_date: String,
        priority: Option<i32>,
        custom_headers: Option<Headers>,
        form_key: Key,
        external_form_reference: String,
    }

    Incident {
        incident_key: Key,
        element_instance_key: Key,
        job_key: Key,
        state: String,
        error_type: String,
        error_message: String,
        creation_time: Option<Time>,
    }

    MessageSubscription {
        message_subscription_key: Key,
        element_instance_key: Key,
        element_id: String,
        message_subscription_state: String,
        message_name: String,
        correlation_key: Option<String>,
    }

    Correlation {
        process_instance_key: Key,
        element_id: String,
        correlation_key: String,
    }

    WaitState {
        element_instance_key: Key,
        element_id: String,
        details: Value,
    }

    SequenceFlow {
        element_id: String,
    }

    ProcessDefinition {
        process_definition_key: Key,
        process_definition_id: String,
        version: u32,
        resource_name: String,
        tenant_id: String,
        state: String,
    }

    DecisionRequirements {
        decision_requirements_key: Key,
        decision_requirements_id: String,
        version: u32,
        resource_name: String,
        tenant_id: String,
    }

    Decision {
        decision_requirements_key: Key,
        decision_definition_id: String,
        version: u32,
    }

    Resource {
        resource_key: Key,
        resource_id: String,
        version: u32,
        resource_name: String,
        tenant_id: String,
    }

    Form {
        form_key: Key,
        form_id: String,
        version: i64,
        tenant_id: String,
        schema: Value,
    }
}

impl ProcessInstance {
    pub(super) fn is_running(&self) -> bool {
        matches!(self.state.as_str(), "ACTIVE" | "SUSPENDED")
    }
}

impl Job {
    pub(super) fn is_open(&self) -> bool {
        !matches!(self.state.as_str(), "COMPLETED" | "CANCELED")
    }
}
