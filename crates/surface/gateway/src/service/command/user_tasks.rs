//! Commands on user tasks, and the attributes that a client or a task listener can change.

use schemars::JsonSchema;
use serde::Deserialize;
use skep_protocol::{Payload, UserTaskIntent, UserTaskRecord};

use crate::error::GatewayError;
use crate::service::{Scope, validate};

impl Scope {
    /// Assigns, updates or completes a user task. Returns after its task listeners have run.
    pub(crate) async fn change_user_task(
        &self,
        key: i64,
        intent: UserTaskIntent,
        record: UserTaskRecord,
    ) -> Result<(), GatewayError> {
        validate::text("an action", &record.action)?;
        validate::text(
            "an expected assignee",
            record.expected_assignee.as_deref().unwrap_or_default(),
        )?;
        self.execute_by_key(key, 0, |_| Payload::UserTask(intent, Box::new(record))).await.map(drop)
    }
}

/// An absent attribute is unchanged; an empty string or list clears it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct TaskAttributes {
    pub(crate) assignee: Option<String>,
    pub(crate) due_date: Option<String>,
    pub(crate) follow_up_date: Option<String>,
    pub(crate) candidate_groups: Option<Vec<String>>,
    pub(crate) candidate_users: Option<Vec<String>>,
    pub(crate) priority: Option<i32>,
}

/// Highest priority of a user task.
const PRIORITY_MAX: i32 = 100;

impl TaskAttributes {
    /// The names of the attributes that are present.
    pub(crate) fn names(&self) -> Vec<String> {
        let present = [
            ("assignee", self.assignee.is_some()),
            ("candidateGroups", self.candidate_groups.is_some()),
            ("candidateUsers", self.candidate_users.is_some()),
            ("dueDate", self.due_date.is_some()),
            ("followUpDate", self.follow_up_date.is_some()),
            ("priority", self.priority.is_some()),
        ];
        present.into_iter().filter(|(_, is)| *is).map(|(name, _)| name.to_owned()).collect()
    }

    /// The validated record. The engine parses the dates.
    pub(crate) fn record(self) -> Result<UserTaskRecord, GatewayError> {
        let changed_attributes = self.names();
        let record = UserTaskRecord {
            assignee: self.assignee.unwrap_or_default(),
            due_date: self.due_date.unwrap_or_default(),
            follow_up_date: self.follow_up_date.unwrap_or_default(),
            candidate_groups: self.candidate_groups.unwrap_or_default(),
            candidate_users: self.candidate_users.unwrap_or_default(),
            priority: self.priority.unwrap_or_default(),
            changed_attributes,
            ..UserTaskRecord::default()
        };
        validate::text("an assignee", &record.assignee)?;
        validate::text("a due date", &record.due_date)?;
        validate::text("a follow-up date", &record.follow_up_date)?;
        validate::texts("a candidate group", &record.candidate_groups)?;
        validate::texts("a candidate user", &record.candidate_users)?;
        if !(0..=PRIORITY_MAX).contains(&record.priority) {
            return Err(GatewayError::invalid(format!(
                "Expected a priority from 0 to {PRIORITY_MAX}, but it was {}",
                record.priority
            )));
        }
        Ok(record)
    }
}
