//! VARIABLE_DOCUMENT UPDATE. On a user task it is an update of the task: its listeners see the variables first, and may
//! deny them.

use skep_protocol::{
    Command, Key, Payload, RejectionType, UpdateSemantics, UserTaskIntent, UserTaskRecord,
    VariableDocumentIntent, VariableDocumentRecord,
};

use crate::context::Context;
use crate::document;
use crate::state::{UserTask, UserTaskState};

pub(super) fn update(context: &mut Context<'_>, command: &Command, value: &VariableDocumentRecord) {
    let scope_key = value.scope_key;
    if !context.state.element_instances.contains(&scope_key) {
        let reason = format!(
            "Expected to update variables for element with key '{scope_key}', but no such element was found"
        );
        return context.reject(command, RejectionType::NotFound, reason);
    }
    let Some(entries) = document::entries(&value.variables) else {
        let reason = "Expected the variables to be one MessagePack map, but they are not";
        return context.reject(command, RejectionType::InvalidArgument, reason);
    };
    let record = VariableDocumentRecord { variables: bytes::Bytes::new(), ..value.clone() };
    match context.user_task_to_ask(scope_key) {
        Ok(None) => {
            context.set_variables(&record, entries);
            let key = context.next_key();
            let payload = Payload::VariableDocument(VariableDocumentIntent::Updated, record);
            context.event(key, payload.clone());
            context.respond_accepted(key, payload);
        }
        Ok(Some(task)) => {
            // The answer waits for the listeners of the task.
            let key = context.next_key();
            context.event(key, Payload::VariableDocument(VariableDocumentIntent::Updating, record));
            let task_key = task.record.user_task_key;
            context.await_user_task(task_key);
            let next = UserTaskRecord {
                variables: value.variables.clone(),
                action: "update".to_owned(),
                changed_attributes: vec!["variables".to_owned()],
                ..task.record
            };
            context.change_user_task(task_key, UserTaskIntent::Updating, next);
        }
        Err(reason) => context.reject(command, RejectionType::InvalidState, reason),
    }
}

impl Context<'_> {
    pub(crate) fn set_variables(
        &mut self,
        value: &VariableDocumentRecord,
        entries: Vec<(String, bytes::Bytes)>,
    ) {
        if value.update_semantics == UpdateSemantics::Local as i32 {
            self.set_local_all(value.scope_key, entries);
        } else {
            self.merge(value.scope_key, entries);
        }
    }

    /// The user task whose listeners have a say in its variables; otherwise why nothing can be set now.
    fn user_task_to_ask(&self, scope_key: Key) -> Result<Option<UserTask>, String> {
        let instances = &self.state.element_instances;
        let keys = instances.read(&scope_key, |it| (it.user_task_key, it.job_key));
        let (task_key, job_key) = keys.unwrap_or_default();
        let Some(task) = self.state.user_tasks.get(&task_key) else { return Ok(None) };
        let expected =
            format!("Expected to update variables for element with key '{scope_key}', but its");
        if self.state.is_suspended(task.record.process_instance_key) {
            let key = task.record.process_instance_key;
            return Err(format!(
                "{expected} process instance '{key}' is suspended. Resume it first."
            ));
        }
        if task.is(UserTaskState::Created) {
            return Ok(Some(task));
        }
        // What stopped it may need other variables to go on.
        let is_stopped = self.state.incidents_by_element.contains(&scope_key)
            || self.state.incidents_by_job.contains(&job_key);
        if is_stopped {
            return Ok(None);
        }
        let state = task.state_name();
        Err(format!("{expected} user task with key '{task_key}' is in state '{state}'"))
    }
}
