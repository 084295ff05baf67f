//! GLOBAL_LISTENER: task listeners of all processes, which every partition has.

use skep_protocol::{
    AuditRecord, GlobalListenerRecord, Key, ListenerEvent, Rejection, RejectionType, permission,
    tenant_or_default,
};

use super::{Access, Operation, Resource};
use crate::state::{Rows, State};

/// The event types of task listeners.
const EVENTS: [ListenerEvent; 5] = [
    ListenerEvent::Creating,
    ListenerEvent::Assigning,
    ListenerEvent::Updating,
    ListenerEvent::Completing,
    ListenerEvent::Canceling,
];

impl Resource for GlobalListenerRecord {
    fn decide(&self, state: &State, operation: Operation) -> Result<Box<dyn Resource>, Rejection> {
        let (kind, cause) = match (operation, state.global_listeners.contains(&self.id)) {
            (Operation::Create, true) => {
                (RejectionType::AlreadyExists, "a listener with this id already exists".to_owned())
            }
            (Operation::Update | Operation::Delete, false) => {
                (RejectionType::NotFound, "no such listener was found".to_owned())
            }
            (Operation::Create | Operation::Update, _) if let Some(cause) = refusal(self) => {
                (RejectionType::InvalidArgument, cause)
            }
            _ => return Ok(Box::new(self.clone())),
        };
        let (verb, id) = (operation.name().to_lowercase(), &self.id);
        Err(Rejection::new(
            kind,
            format!("Expected to {verb} global task listener '{id}', but {cause}"),
        ))
    }

    fn apply(&self, state: &mut State, operation: Operation) {
        if operation == Operation::Delete {
            state.global_listeners.remove_if_there(&self.id);
        } else {
            state.global_listeners.insert(self.id.clone(), self.clone());
        }
    }

    fn all(state: &State) -> Vec<Self> {
        state.global_listeners.whole().map(|_, it| it.clone())
    }

    fn topic(&self) -> String {
        format!("listener {} {}", tenant_or_default(""), self.id)
    }

    fn access(&self, operation: Operation, _: Key) -> Option<Access<'_>> {
        let permission = match operation {
            Operation::Create => permission!(GlobalListener: CreateTaskListener),
            Operation::Update => permission!(GlobalListener: UpdateTaskListener),
            Operation::Delete => permission!(GlobalListener: DeleteTaskListener),
        };
        Some(Access { permission, id: None, tenant_id: None })
    }

    fn audit(&self, operation: Operation, entry: &mut AuditRecord) {
        entry.action = format!("{}_global_listener", operation.name().to_lowercase());
        entry.entity_description.clone_from(&self.id);
    }
}

fn refusal(value: &GlobalListenerRecord) -> Option<String> {
    if value.id.trim().is_empty() {
        return Some("its id is blank".to_owned());
    }
    if value.job_type.trim().is_empty() {
        return Some("its job type is blank".to_owned());
    }
    if value.retries < 1 {
        return Some(format!("it has {} retries: set at least one", value.retries));
    }
    if value.event_types.is_empty() {
        return Some("it has no event types: set at least one".to_owned());
    }
    let unknown =
        value.event_types.iter().find(|name| !EVENTS.iter().any(|event| event.name() == **name))?;
    Some(format!("'{unknown}' is not a user task event type"))
}
