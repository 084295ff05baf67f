//! Commands on user tasks, and the attributes that a client or a task listener can change.

use skep_protocol::{Payload, UserTaskIntent, UserTaskRecord};
use skep_rest_model::user_tasks::TaskAttributes;

use crate::error::{GatewayError, Result};
use crate::service::{Scope, validate};

impl Scope {
    /// Assigns, updates or completes a user task. Returns after its task listeners have run.
    pub(crate) async fn change_user_task(
        &self,
        key: i64,
        intent: UserTaskIntent,
        record: UserTaskRecord,
    ) -> Result<()> {
        validate::text("an action", &record.action)?;
        validate::text(
            "an expected assignee",
            record.expected_assignee.as_deref().unwrap_or_default(),
        )?;
        self.execute_by_key(key, 0, |_| Payload::UserTask(intent, Box::new(record))).await.map(drop)
    }
}

/// Highest priority of a user task.
const PRIORITY_MAX: i32 = 100;

/// The names of the attributes that are present.
fn names(attributes: &TaskAttributes) -> Vec<String> {
    let present = [
        ("assignee", attributes.assignee.is_some()),
        ("candidateGroups", attributes.candidate_groups.is_some()),
        ("candidateUsers", attributes.candidate_users.is_some()),
        ("dueDate", attributes.due_date.is_some()),
        ("followUpDate", attributes.follow_up_date.is_some()),
        ("priority", attributes.priority.is_some()),
    ];
    present.into_iter().filter(|(_, is)| *is).map(|(name, _)| name.to_owned()).collect()
}

/// The validated record. The engine parses the dates.
pub(crate) fn changed_task(attributes: TaskAttributes) -> Result<UserTaskRecord> {
    let changed_attributes = names(&attributes);
    let record = UserTaskRecord {
        assignee: attributes.assignee.unwrap_or_default(),
        due_date: attributes.due_date.unwrap_or_default(),
        follow_up_date: attributes.follow_up_date.unwrap_or_default(),
        candidate_groups: attributes.candidate_groups.unwrap_or_default(),
        candidate_users: attributes.candidate_users.unwrap_or_default(),
        priority: attributes.priority.unwrap_or_default(),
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
