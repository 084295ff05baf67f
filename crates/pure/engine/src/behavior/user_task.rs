//! Native user tasks. Each change has two phases: an event announces it, and its listeners run in sequence. A second event
//! then applies it, unless a listener denies it.

use bytes::Bytes;
use skep_bpmn::model::{ElementKind, Listener, Listening, UserTask as Model};
use skep_bpmn::timer::Date;
use skep_protocol::{
    ErrorType, GlobalListenerRecord, JobKind, JobResultRecord, Key, ListenerEvent, NO_KEY, Payload,
    ProcessInstanceIntent, Rejection, RejectionType, UserTaskIntent, UserTaskRecord,
    VariableDocumentIntent, VariableDocumentRecord,
};

use super::forms::FoundForm;
use super::job::{JobProperties, header, headers, json_list};
use super::{precondition, variables};
use crate::context::Context;
use crate::limits::STUCK_ELEMENTS_MAX;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::model::types::event_of;
use crate::state::step::Step;
use crate::state::{Lifecycle, State, UserTask, UserTaskState};

/// Priority of a task whose model names none.
const PRIORITY_DEFAULT: i32 = 50;
pub(crate) const PRIORITY_MAX: i64 = 100;

fn model(current: &Current) -> Outcome<&Model> {
    let kind = &current.element().kind;
    if let ElementKind::UserTask(task) = kind {
        return Ok(task);
    }
    Err(Problem::internal("the element is no longer a user task"))
}

/// A listener of a change.
enum TaskListener<'a> {
    Modeled(&'a Listener),
    /// A listener of the tasks of all processes.
    Global(&'a GlobalListenerRecord),
}

/// The listener event of a task in this state.
fn listening(state: UserTaskState) -> Option<Listening> {
    match state {
        UserTaskState::Creating => Some(Listening::Creating),
        UserTaskState::Assigning | UserTaskState::Claiming => Some(Listening::Assigning),
        UserTaskState::Updating => Some(Listening::Updating),
        UserTaskState::Completing => Some(Listening::Completing),
        UserTaskState::Canceling => Some(Listening::Canceling),
        UserTaskState::Created => None,
    }
}

impl Context<'_> {
    pub(crate) fn activate_user_task(&mut self, current: &Current, task: &Model) -> Outcome {
        let record = self.user_task_record(current, task)?;
        self.subscribe(current, &[])?;
        self.create_user_task(record)
    }

    pub(crate) fn create_user_task(&mut self, record: UserTaskRecord) -> Outcome {
        let key = self.next_key();
        let candidate_groups = self.state.resolve_groups(record.candidate_groups);
        let record = UserTaskRecord { user_task_key: key, candidate_groups, ..record };
        self.event(key, Payload::UserTask(UserTaskIntent::Creating, Box::new(record)));
        self.continue_user_task(key, 0)
    }

    pub(crate) fn user_task_record(
        &self,
        current: &Current,
        task: &Model,
    ) -> Outcome<UserTaskRecord> {
        let (scope_key, details) = (current.key, &task.details);
        let list = |value: &Option<_>| match value {
            Some(value) => self.feel().string_list(value, scope_key),
            None => Ok(Vec::new()),
        };
        let date = |value: &Option<_>| match value {
            Some(value) => self.feel().date_text(value, scope_key),
            None => Ok(String::new()),
        };
        let priority = match &task.priority {
            Some(value) => {
                let priority = self.feel().integer(value, scope_key)?;
                let fits = (0..=PRIORITY_MAX).contains(&priority);
                i32::try_from(priority).ok().filter(|_| fits).ok_or_else(|| {
                    let message = format!(
                        "Expected the priority of a user task to be from 0 to {PRIORITY_MAX}, but it is {priority}. \
                         Change the variable that it comes from."
                    );
                    Problem::new(ErrorType::ExtractValueError, message).at_scope(scope_key)
                })?
            }
            None => PRIORITY_DEFAULT,
        };
        let (mut form_key, mut external_form_reference) = (NO_KEY, String::new());
        if let Some(form) = &details.form {
            match self.form(form, current)? {
                FoundForm::Deployed(key) => form_key = key,
                FoundForm::Key(text) | FoundForm::External(text) => external_form_reference = text,
            }
        }
        let instance = &current.instance.record;
        Ok(UserTaskRecord {
            assignee: self.feel().optional_string(details.assignee.as_ref(), scope_key)?,
            candidate_groups: list(&details.candidate_groups)?,
            candidate_users: list(&details.candidate_users)?,
            due_date: date(&details.due_date)?,
            follow_up_date: date(&details.follow_up_date)?,
            form_key,
            external_form_reference,
            priority,
            creation_timestamp_ms: self.now_ms,
            headers: headers(&details.headers),
            element_id: instance.element_id.clone(),
            element_instance_key: current.key,
            bpmn_process_id: instance.bpmn_process_id.clone(),
            process_definition_version: instance.version,
            process_definition_key: instance.process_definition_key,
            process_instance_key: instance.process_instance_key,
            root_process_instance_key: instance.root_process_instance_key,
            tenant_id: instance.tenant_id.clone(),
            ..UserTaskRecord::default()
        })
    }

    /// Announces a change; the listeners of the task are asked next.
    pub(crate) fn change_user_task(
        &mut self,
        key: Key,
        intent: UserTaskIntent,
        next: UserTaskRecord,
    ) {
        let element_instance_key = next.element_instance_key;
        self.event(key, Payload::UserTask(intent, Box::new(next)));
        self.attempt(element_instance_key, |context| context.continue_user_task(key, 0));
    }

    /// Creates the job of the next listener, or applies the announced change.
    pub(crate) fn continue_user_task(&mut self, key: Key, listener: u32) -> Outcome {
        let Some(task) = self.state.user_tasks.get(&key) else { return Ok(()) };
        let Ok(state) = UserTaskState::try_from(task.state) else { return Ok(()) };
        let Ok(current) = self.current(task.record.element_instance_key) else { return Ok(()) };
        let Some(event) = listening(state) else { return Ok(()) };
        let listeners = &model(&current)?.listeners;
        let of_model = listeners.iter().filter(|listener| listener.event == event);
        let of_all = task.global_listeners.iter();
        let before =
            of_all.clone().filter(|listener| !listener.after_non_global).map(TaskListener::Global);
        let after = of_all.filter(|listener| listener.after_non_global).map(TaskListener::Global);
        let mut asked = before.chain(of_model.map(TaskListener::Modeled)).chain(after);
        match asked.nth(listener as usize) {
            Some(asked) => self.create_listener_job(&current, &task, &asked, (event, listener)),
            None => {
                // Variables may have changed while the listeners ran.
                match check_task_precondition(
                    &self.state,
                    &task.record,
                    task.next.as_ref().unwrap_or(&task.record),
                ) {
                    Ok(()) => self.finish_user_task(&current, key, state, task),
                    Err(rejection) => self.deny(key, &task, &rejection.reason.clone(), rejection),
                }
                Ok(())
            }
        }
    }

    fn create_listener_job(
        &mut self,
        current: &Current,
        task: &UserTask,
        listener: &TaskListener<'_>,
        (event, number): (Listening, u32),
    ) -> Outcome {
        let event = event_of(event);
        let again = Step::Listened { key: current.key, event: event as i32, next: number };
        let mut properties = match listener {
            TaskListener::Modeled(listener) => self
                .job_properties(&listener.job, current)
                .map_err(|problem| problem.retry_with(again))?,
            TaskListener::Global(listener) => {
                JobProperties::new(listener.job_type.clone(), listener.retries, Vec::new())
            }
        };
        properties.kind = JobKind::TaskListener;
        properties.listener = (event, number);
        properties.add_headers(seen_by_listener(task.next.as_ref().unwrap_or(&task.record)));
        properties.add_missing_headers(task.record.headers.clone());
        self.create_job(current.key, &current.instance, properties);
        Ok(())
    }

    /// The job of a listener is completed.
    pub(crate) fn task_listener_done(
        &mut self,
        element_instance_key: Key,
        listener: u32,
        result: Option<&JobResultRecord>,
    ) {
        let key = self
            .state
            .element_instances
            .read(&element_instance_key, |instance| instance.user_task_key)
            .unwrap_or_default();
        let Some(task) = self.state.user_tasks.get(&key) else { return };
        if let Some(result) = result {
            if result.denied {
                let reason = &result.denied_reason;
                let message = format!(
                    "Expected to change user task with key '{key}', but a listener denied it. Reason to deny: '{reason}'"
                );
                return self.deny(
                    key,
                    &task,
                    reason,
                    Rejection::new(RejectionType::InvalidState, message),
                );
            }
            if !result.corrected_attributes.is_empty() {
                let mut next = task.next.unwrap_or_else(|| task.record.clone());
                correct(&mut next, result);
                // An attribute that is back at its original value does not count as changed.
                let (changed, before) = (std::mem::take(&mut next.changed_attributes), task.record);
                next.changed_attributes =
                    changed.into_iter().filter(|name| !agree(name, &next, &before)).collect();
                self.event(key, Payload::UserTask(UserTaskIntent::Corrected, Box::new(next)));
            }
        }
        self.attempt(element_instance_key, |context| context.continue_user_task(key, listener + 1));
    }

    /// Variables that wait for the listeners of a task are not set.
    fn forget_document(&mut self, task: &UserTask) {
        if let Some(document) = task.document.clone() {
            let denied = VariableDocumentIntent::UpdateDenied;
            self.event(task.document_key, Payload::VariableDocument(denied, document));
        }
    }

    /// Applies a variable update that the task's listeners have accepted.
    fn set_document(
        &mut self,
        key: Key,
        document: VariableDocumentRecord,
        variables: &Bytes,
    ) -> (Key, Payload) {
        self.set_variables(&document, variables::entries(variables).unwrap_or_default());
        let payload = Payload::VariableDocument(VariableDocumentIntent::Updated, document);
        self.event(key, payload.clone());
        (key, payload)
    }

    /// Undoes the announced change, and rejects the request for it.
    fn deny(&mut self, key: Key, task: &UserTask, reason: &str, rejection: Rejection) {
        let (intent, command) = if task.is(UserTaskState::Completing) {
            (UserTaskIntent::CompletionDenied, "COMPLETE")
        } else if task.is(UserTaskState::Updating) {
            (UserTaskIntent::UpdateDenied, "UPDATE")
        } else {
            (UserTaskIntent::AssignmentDenied, "ASSIGN")
        };
        let record = UserTaskRecord { denied_reason: reason.to_owned(), ..task.record.clone() };
        self.event(key, Payload::UserTask(intent, Box::new(record)));
        self.forget_document(task);
        if let Some(request) = self.waiting.user_tasks.remove(&key) {
            self.reject_request(request, command, rejection);
        }
    }

    /// All listeners allow what was announced.
    fn finish_user_task(
        &mut self,
        current: &Current,
        key: Key,
        state: UserTaskState,
        task: UserTask,
    ) {
        let is_assigned_by_model = !task.record.assignee.is_empty();
        let mut record = UserTaskRecord { precondition: None, ..task.next.unwrap_or(task.record) };
        let (mut assignee, variables) = (String::new(), record.variables.clone());
        if state != UserTaskState::Completing {
            // They are variables then, and no part of the task.
            record.variables.clear();
        }
        let done = match state {
            UserTaskState::Created => return,
            UserTaskState::Creating => {
                // The model's assignee gets a transition of its own; a listener's is a correction.
                if is_assigned_by_model {
                    assignee = std::mem::take(&mut record.assignee);
                }
                UserTaskIntent::Created
            }
            UserTaskState::Assigning | UserTaskState::Claiming => UserTaskIntent::Assigned,
            UserTaskState::Updating => UserTaskIntent::Updated,
            UserTaskState::Completing => UserTaskIntent::Completed,
            UserTaskState::Canceling => UserTaskIntent::Canceled,
        };
        let payload = Payload::UserTask(done, Box::new(record.clone()));
        self.event(key, payload.clone());
        // A task that replaces a job in a migration belongs to an element that is active already.
        if state == UserTaskState::Creating && current.instance.is(Lifecycle::Activating) {
            self.write(current, ProcessInstanceIntent::ElementActivated);
        }
        let (answer_key, answer) = match task.document {
            Some(document) => self.set_document(task.document_key, document, &variables),
            None => (key, payload),
        };
        if let Some(request) = self.waiting.user_tasks.remove(&key) {
            self.accept_request(request, answer_key, answer);
        }
        match state {
            UserTaskState::Creating if !assignee.is_empty() => {
                let changed_attributes = vec!["assignee".to_owned()];
                let next = UserTaskRecord { assignee, changed_attributes, ..record };
                self.change_user_task(key, UserTaskIntent::Assigning, next);
            }
            UserTaskState::Completing => {
                self.step(Step::Complete { key: current.key, variables });
            }
            UserTaskState::Canceling => self.step(Step::FinishTermination { key: current.key }),
            UserTaskState::Creating
            | UserTaskState::Created
            | UserTaskState::Assigning
            | UserTaskState::Claiming
            | UserTaskState::Updating => {}
        }
    }

    /// Ends user tasks in a terminating element that wait for neither a listener nor an incident. Earlier releases
    /// left them so when a canceling listener failed. `false`: there are none.
    pub(crate) fn end_stuck_user_tasks(&mut self, key: Key) -> bool {
        if self.state.user_tasks.is_unused() {
            return false;
        }
        let mut stuck = self.state.call_tree(key, STUCK_ELEMENTS_MAX);
        stuck.retain(|key| {
            let is_idle = self.state.element_instances.read(key, |it| {
                it.is(Lifecycle::Terminating) && it.user_task_key != NO_KEY && it.job_key == NO_KEY
            });
            is_idle == Some(true) && !self.state.incidents_by_element.contains(key)
        });
        for key in &stuck {
            self.step(Step::after_listeners(*key, ListenerEvent::Canceling));
        }
        !stuck.is_empty()
    }

    /// The element of a task is ended from outside.
    pub(crate) fn cancel_user_task(&mut self, current: &Current) {
        let key = current.instance.user_task_key;
        let Some(task) = self.state.user_tasks.get(&key).filter(|_| key != NO_KEY) else { return };
        if let Some(request) = self.waiting.user_tasks.remove(&key) {
            let reason = format!(
                "Expected to change user task with key '{key}', but it was canceled in the meantime"
            );
            let rejection = Rejection::new(RejectionType::InvalidState, reason);
            self.reject_request(request, "UPDATE", rejection);
        }
        self.forget_document(&task);
        let record = UserTaskRecord {
            variables: Bytes::new(),
            action: String::new(),
            changed_attributes: Vec::new(),
            ..task.record
        };
        self.event(key, Payload::UserTask(UserTaskIntent::Canceling, Box::new(record)));
        // A modification repairs an instance, so it does not wait for listeners.
        let listener = if self.path.is_modification { u32::MAX } else { 0 };
        self.attempt(current.key, |context| context.continue_user_task(key, listener));
    }
}

/// The user task's attributes as headers of a task listener job.
pub(crate) fn seen_by_listener(task: &UserTaskRecord) -> Vec<skep_protocol::Header> {
    let number = |number: u64| if number == 0 { String::new() } else { number.to_string() };
    let all = [
        ("action", task.action.clone()),
        ("assignee", task.assignee.clone()),
        ("candidateGroups", json_list(&task.candidate_groups)),
        ("candidateUsers", json_list(&task.candidate_users)),
        ("changedAttributes", json_list(&task.changed_attributes)),
        ("dueDate", task.due_date.clone()),
        ("followUpDate", task.follow_up_date.clone()),
        ("formKey", number(task.form_key)),
        ("priority", task.priority.to_string()),
        ("userTaskKey", task.user_task_key.to_string()),
    ];
    let present = all.into_iter().filter(|(_, value)| !value.is_empty() && value != "[]");
    present.map(|(name, value)| header(&format!("io.camunda.zeebe:{name}"), value)).collect()
}

/// Lays what a listener corrected over what the task becomes.
fn correct(task: &mut UserTaskRecord, result: &JobResultRecord) {
    copy_attributes(
        task,
        &result.corrected_attributes,
        &UserTaskRecord {
            assignee: result.assignee.clone(),
            due_date: result.due_date.clone(),
            follow_up_date: result.follow_up_date.clone(),
            candidate_groups: result.candidate_groups.clone(),
            candidate_users: result.candidate_users.clone(),
            priority: result.priority,
            ..UserTaskRecord::default()
        },
    );
}

/// Validates the due date and the follow-up date. An empty string clears a date.
pub(crate) fn check_dates(due_date: &str, follow_up_date: &str) -> Result<(), String> {
    for (what, text) in [("due date", due_date), ("follow-up date", follow_up_date)] {
        if !text.is_empty()
            && let Err(error) = Date::text_for_clients(text)
        {
            return Err(format!("Expected a valid {what}, but {error}"));
        }
    }
    Ok(())
}

/// A date in the form that clients read.
pub(crate) fn date_for_clients(text: &str) -> String {
    Date::text_for_clients(text).unwrap_or_else(|_| text.to_owned())
}

/// Whether two tasks have the same in the attribute of this name.
fn agree(name: &str, one: &UserTaskRecord, other: &UserTaskRecord) -> bool {
    match name {
        "assignee" => one.assignee == other.assignee,
        "dueDate" => one.due_date == date_for_clients(&other.due_date),
        "followUpDate" => one.follow_up_date == date_for_clients(&other.follow_up_date),
        "candidateGroups" | "candidateGroupsList" => one.candidate_groups == other.candidate_groups,
        "candidateUsers" | "candidateUsersList" => one.candidate_users == other.candidate_users,
        "priority" => one.priority == other.priority,
        "variables" => one.variables == other.variables,
        _ => true,
    }
}

/// Copies the named attributes, and notes those that differ.
pub(crate) fn copy_attributes(task: &mut UserTaskRecord, names: &[String], from: &UserTaskRecord) {
    for name in names {
        let changes = !agree(name, task, from);
        match name.as_str() {
            "assignee" => task.assignee.clone_from(&from.assignee),
            "dueDate" => task.due_date = date_for_clients(&from.due_date),
            "followUpDate" => task.follow_up_date = date_for_clients(&from.follow_up_date),
            "candidateGroups" => task.candidate_groups.clone_from(&from.candidate_groups),
            "candidateUsers" => task.candidate_users.clone_from(&from.candidate_users),
            "priority" => task.priority = from.priority,
            _ => continue,
        }
        // Events name the lists as their fields do. Commands keep the names that leaders of every release know.
        let name = if name.starts_with("candidate") { format!("{name}List") } else { name.clone() };
        if changes && !task.changed_attributes.contains(&name) {
            task.changed_attributes.push(name);
        }
    }
}

pub(crate) fn check_task_precondition(
    state: &State,
    task: &UserTaskRecord,
    change: &UserTaskRecord,
) -> Result<(), Rejection> {
    let subject = || format!("user task with key '{}'", task.user_task_key);
    precondition::check(state, task.element_instance_key, change.precondition.as_deref(), subject)
}
