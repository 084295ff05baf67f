//! Rejections that several commands share.

use bytes::Bytes;
use skep_protocol::{
    AgentInstanceIntent, Command, JobIntent, Payload, ProcessInstanceIntent, Rejection,
    RejectionType, UserTaskIntent, UserTaskRecord,
};

use crate::state::{ElementInstance, State, target};
use crate::value::document;

/// The result of a command handler or of a check. The caller writes the rejection.
pub(crate) type Verdict = Result<(), Rejection>;

pub(crate) fn invalid_argument(reason: impl Into<String>) -> Rejection {
    Rejection::new(RejectionType::InvalidArgument, reason)
}

pub(crate) fn invalid_state(reason: impl Into<String>) -> Rejection {
    Rejection::new(RejectionType::InvalidState, reason)
}

pub(crate) fn not_found(reason: impl Into<String>) -> Rejection {
    Rejection::new(RejectionType::NotFound, reason)
}

pub(crate) fn already_exists(reason: impl Into<String>) -> Rejection {
    Rejection::new(RejectionType::AlreadyExists, reason)
}

/// The intent is that of an event.
pub(crate) fn not_a_command(command: &Command) -> Rejection {
    let (value_type, intent) = (command.payload.value_type().name(), command.payload.intent_name());
    invalid_argument(format!("Expected a command, but {value_type} {intent} is not one"))
}

pub(crate) fn unknown_command(command: &Command) -> Rejection {
    let (value_type, intent) = (command.payload.value_type().name(), command.payload.intent_name());
    invalid_argument(format!("Expected a known command, but {value_type} {intent} is not one"))
}

const NOT_A_MAP: &str = "Expected the variables to be one MessagePack map, but they are not";

/// The entries of a command's variables.
pub(crate) fn entries_of(variables: &Bytes) -> Result<Vec<(String, Bytes)>, Rejection> {
    document::entries(variables).ok_or_else(|| invalid_argument(NOT_A_MAP))
}

pub(crate) fn check_variables(variables: &Bytes) -> Verdict {
    if document::is_valid(variables) { Ok(()) } else { Err(invalid_argument(NOT_A_MAP)) }
}

/// How a rejection names a job command; `None` for an event.
pub(crate) fn job_verb(intent: JobIntent) -> Option<&'static str> {
    Some(match intent {
        JobIntent::Complete => "complete",
        JobIntent::Fail => "fail",
        JobIntent::ThrowError => "throw an error for",
        JobIntent::UpdateRetries | JobIntent::UpdateTimeout | JobIntent::Update => "update",
        JobIntent::TimeOut => "time out",
        JobIntent::RecurAfterBackoff => "recur",
        JobIntent::Yield => "yield",
        _ => return None,
    })
}

/// How a rejection names a user task command. Unassigning is ASSIGN without an assignee.
pub(crate) fn user_task_verb(intent: UserTaskIntent, value: &UserTaskRecord) -> String {
    match intent {
        UserTaskIntent::Assign if value.assignee.is_empty() => "unassign".to_owned(),
        _ => intent.name().to_lowercase(),
    }
}

/// The target of a command does not exist. A key of another tenant gets the same rejection, so it reveals nothing.
#[cold]
pub(crate) fn missing_target(command: &Command) -> Rejection {
    let (key, verb) = (target::key(command), command.payload.intent_name().to_lowercase());
    not_found(match &command.payload {
        Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _) => format!(
            "Expected to cancel a process instance with key '{key}', but no such process was found. It may have ended already."
        ),
        Payload::ProcessInstanceBusinessId(_, value) => format!(
            "Expected to assign the business id '{}' to process instance '{key}', but no such process instance is active",
            value.business_id
        ),
        Payload::ProcessInstanceModification(..) | Payload::ProcessInstanceMigration(..) => {
            format!(
                "Expected to {verb} process instance but no process instance found with key '{key}'"
            )
        }
        Payload::VariableDocument(..) => format!(
            "Expected to update variables for element with key '{key}', but no such element was found"
        ),
        Payload::AdHocSubProcessInstruction(..) => format!(
            "Expected to activate elements of ad-hoc sub-process '{key}', but no such ad-hoc sub-process is active"
        ),
        Payload::AgentInstance(AgentInstanceIntent::Create, _) => format!(
            "Expected to create an agent instance for element instance '{key}', but no such element instance is active"
        ),
        Payload::AgentInstance(..) => format!(
            "Expected to update agent instance '{key}', but no such agent instance is active. It completes with its process instance"
        ),
        Payload::Incident(..) => {
            format!("Expected to resolve incident with key '{key}', but no such incident was found")
        }
        Payload::Job(intent, _) => {
            // Clients look for these words.
            let what = if *intent == JobIntent::UpdateTimeout { "job deadline" } else { "job" };
            let verb = job_verb(*intent).unwrap_or_default();
            format!("Expected to {verb} {what} with key '{key}', but no such job was found")
        }
        Payload::UserTask(intent, value) => format!(
            "Expected to {} user task with key '{key}', but no such user task was found",
            user_task_verb(*intent, value)
        ),
        Payload::Timer(..) => format!(
            "Expected to {verb} timer with key '{key}', but no such timer is pending. It may have fired or been canceled; each repetition of a cycle has a new key."
        ),
        Payload::Message(..) => format!(
            "Expected to delete message with key '{key}', but no such message is buffered. It may have expired already."
        ),
        Payload::ResourceDeletion(..) => {
            format!("Expected to delete resource but no resource found with key '{key}'")
        }
        _ => format!(
            "Expected to {verb} process instance '{key}', but no such process instance was found"
        ),
    })
}

/// The process instance that a command changes, unless it has ended or is terminating.
pub(crate) fn running_instance(
    state: &State,
    command: &Command,
) -> Result<ElementInstance, Rejection> {
    let key = target::key(command);
    state.process_instance(key).ok_or_else(|| {
        let Some(status) = state.termination_status(key) else { return missing_target(command) };
        let verb = command.payload.intent_name().to_lowercase();
        not_found(format!("Expected to {verb} process instance '{key}', but {status}"))
    })
}
