//! The responses of the REST API of Camunda 7 and Operaton, reduced to the fields that an import reads.

use serde::Deserialize;
use serde_json::value::RawValue;
use skep_rest_model::Time;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Date {
    /// Since the epoch.
    pub(super) ms: i64,
    /// Of the time zone of the source's JVM.
    pub(super) offset_ms: i64,
}

impl TryFrom<String> for Date {
    type Error = String;

    /// The offset has no colon, as in `2030-01-07T09:00:00.000+0100`.
    fn try_from(mut text: String) -> Result<Self, String> {
        if text.is_ascii() && matches!(text.bytes().nth_back(4), Some(b'+' | b'-')) {
            text.insert(text.len() - 2, ':');
        }
        let ms = skep_env::parse_rfc3339(&text);
        let ms = ms
            .ok_or_else(|| format!("'{text}' is not in the default date format of the REST API"))?;
        let local = text
            .rsplit_once(['+', '-'])
            .and_then(|it| skep_env::parse_rfc3339(&format!("{}Z", it.0)));
        Ok(Self { ms, offset_ms: local.map_or(0, |local| local - ms) })
    }
}

impl Date {
    pub(super) fn text(self) -> String {
        skep_env::rfc3339(self.ms)
    }

    pub(super) fn time(self) -> Time {
        Time(self.text())
    }

    /// Reads a date of a model, which may lack its time or its offset.
    pub(super) fn in_same_zone(self, text: &str) -> Option<Self> {
        let local = |suffix: &str| {
            skep_env::parse_rfc3339(&format!("{text}{suffix}")).map(|ms| ms - self.offset_ms)
        };
        let ms =
            skep_env::parse_rfc3339(text).or_else(|| local("Z")).or_else(|| local("T00:00:00Z"))?;
        Some(Self { ms, ..self })
    }
}

/// An item of a list.
pub(super) trait Row: serde::de::DeserializeOwned {
    fn id(&self) -> &str;
}

macro_rules! rows {
    ($($(#[$doc:meta])* $name:ident { $($(#[$note:meta])* $field:ident: $type:ty,)* })*) => {$(
        $(#[$doc])*
        #[derive(Debug, Deserialize)]
        #[serde(rename_all = "camelCase")]
        pub(super) struct $name {
            pub(super) id: String,
            $($(#[$note])* pub(super) $field: $type,)*
        }

        impl Row for $name {
            fn id(&self) -> &str {
                &self.id
            }
        }
    )*};
}

rows! {
    Deployment {
        deployment_time: Option<Date>,
    }

    ProcessDefinition {
        key: String,
        version: u32,
        deployment_id: String,
        version_tag: Option<String>,
        suspended: Option<bool>,
        tenant_id: Option<String>,
    }

    JobDefinition {
        process_definition_id: Option<String>,
        activity_id: Option<String>,
        job_type: String,
        /// Such as `async-before` or `CYCLE: R3/PT2H`.
        job_configuration: Option<String>,
    }

    ProcessInstance {
        definition_id: String,
        business_key: Option<String>,
        suspended: bool,
        tenant_id: Option<String>,
    }

    HistoricInstance {
        start_time: Option<Date>,
    }

    /// A node of the activity instance tree. The root is the process instance.
    Activity {
        activity_id: String,
        execution_ids: Vec<String>,
        child_activity_instances: Vec<Activity>,
        child_transition_instances: Vec<Transition>,
        /// Absent before Camunda 7.13.
        incident_ids: Option<Vec<String>>,
    }

    /// An asynchronous continuation, or a finished instance of a parallel multi-instance activity.
    Transition {
        activity_id: String,
        execution_id: String,
    }

    HistoricActivity {
        activity_id: String,
        parent_activity_instance_id: Option<String>,
        process_definition_id: Option<String>,
        called_process_instance_id: Option<String>,
        start_time: Date,
        end_time: Option<Date>,
        canceled: Option<bool>,
    }

    Variable {
        name: String,
        r#type: Option<String>,
        value: Option<Box<RawValue>>,
        #[serde(default)]
        value_info: serde_json::Value,
        process_instance_id: Option<String>,
        execution_id: Option<String>,
        activity_instance_id: Option<String>,
        task_id: Option<String>,
        error_message: Option<String>,
    }

    ExternalTask {
        process_instance_id: Option<String>,
        activity_id: String,
        activity_instance_id: String,
        /// Null until it fails.
        retries: Option<i32>,
        priority: i64,
        error_message: Option<String>,
        /// The end of a lock or of a retry backoff.
        lock_expiration_time: Option<Date>,
    }

    Task {
        process_instance_id: Option<String>,
        execution_id: Option<String>,
        task_definition_key: Option<String>,
        parent_task_id: Option<String>,
        assignee: Option<String>,
        owner: Option<String>,
        name: Option<String>,
        description: Option<String>,
        /// Whether it has any; stated from Camunda 7.22.
        comment: Option<bool>,
        attachment: Option<bool>,
        delegation_state: Option<String>,
        created: Option<Date>,
        due: Option<Date>,
        follow_up: Option<Date>,
        priority: i32,
    }

    /// A timer or an asynchronous continuation.
    Job {
        process_instance_id: Option<String>,
        execution_id: Option<String>,
        job_definition_id: Option<String>,
        retries: i32,
        exception_message: Option<String>,
        due_date: Option<Date>,
        create_time: Option<Date>,
        suspended: bool,
    }

    Subscription {
        event_type: String,
        event_name: Option<String>,
        execution_id: Option<String>,
        activity_id: String,
        created_date: Option<Date>,
    }

    Incident {
        incident_type: String,
        /// The id of the job or external task that has failed.
        configuration: Option<String>,
        /// Its own id, unless it repeats the incident of a called instance.
        cause_incident_id: Option<String>,
        incident_message: Option<String>,
        incident_timestamp: Option<Date>,
    }

    User {
        first_name: Option<String>,
        last_name: Option<String>,
        email: Option<String>,
    }

    /// A group or a tenant.
    Named {
        name: Option<String>,
    }
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct IdentityLink {
    pub(super) r#type: String,
    pub(super) user_id: Option<String>,
    pub(super) group_id: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Count {
    pub(super) count: usize,
}

impl Activity {
    /// Whether something holds for it or for an activity instance inside it.
    pub(super) fn any(&self, holds: &dyn Fn(&Self) -> bool) -> bool {
        holds(self) || self.child_activity_instances.iter().any(|it| it.any(holds))
    }
}

impl JobDefinition {
    /// The expression of a timer cycle.
    pub(super) fn cycle(&self) -> Option<&str> {
        self.job_configuration.as_deref()?.strip_prefix("CYCLE:").map(str::trim)
    }
}

/// A number that grows with the creation of an id: the id itself, or the time in a UUID of version 1 or 7.
pub(super) fn creation_rank(id: &str) -> Option<u128> {
    if let Ok(number) = id.parse() {
        return Some(number);
    }
    let parts: Vec<&str> = id.split('-').collect();
    let [low, middle, high, _, _] = parts[..] else { return None };
    let time = match high.split_at_checked(1)? {
        ("1", high) => format!("{high}{middle}{low}"),
        ("7", high) => format!("{low}{middle}{high}"),
        _ => return None,
    };
    u128::from_str_radix(&time, 16).ok()
}
