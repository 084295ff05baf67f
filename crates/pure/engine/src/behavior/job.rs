//! Creating and cancelling jobs.

use std::sync::Arc;

use skep_bpmn::model::{JobTask, UserTaskDetails, Value as ModelValue};
use skep_feel::Value;
use skep_protocol::{
    ErrorType, Header, JobIntent, JobKind, JobRecord, Key, ListenerEvent, NO_KEY, Payload,
};

use super::forms::FoundForm;
use crate::context::{Context, Effect};
use crate::limits::JOB_RETRIES_DEFAULT;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::state::{ElementInstance, State};
use crate::value::buffers::{rare_list, rare_text};

/// Job type of job-based user tasks.
const USER_TASK_JOB_TYPE: &str = skep_bpmn::job_types::USER_TASK;

/// The properties that are evaluated before a job is created.
pub(crate) struct JobProperties {
    job_type: String,
    retries: i32,
    pub(crate) headers: Vec<Header>,
    priority: i32,
    pub(crate) kind: JobKind,
    /// The listener's event type, and its index among the listeners of that type.
    pub(crate) listener: (ListenerEvent, u32),
    /// Empty, unless it continues a leased job: after an import, or after an uncaught error.
    pub(crate) lease_token: String,
}

impl JobProperties {
    pub(crate) fn new(job_type: String, retries: i32, headers: Vec<Header>) -> Self {
        let (kind, listener) = (JobKind::BpmnElement, (ListenerEvent::Unspecified, 0));
        Self { job_type, retries, headers, priority: 0, kind, listener, lease_token: String::new() }
    }

    /// Adds the headers whose names are not there.
    pub(crate) fn add_missing_headers(&mut self, mut added: Vec<Header>) {
        added.retain(|added| !self.headers.iter().any(|header| header.key == added.key));
        self.headers.extend(added);
    }

    pub(crate) fn add_headers(&mut self, headers: impl IntoIterator<Item = Header>) {
        self.headers.extend(headers);
    }
}

pub(crate) fn header(key: &str, value: impl Into<String>) -> Header {
    Header { key: key.to_owned(), value: value.into() }
}

pub(crate) fn headers(model: &[(Arc<str>, Arc<str>)]) -> Vec<Header> {
    model.iter().map(|(key, value)| header(key, value.as_ref())).collect()
}

/// A list as the value of a header.
pub(crate) fn json_list(items: &[String]) -> String {
    let items = items.iter().map(|item| Value::String(item.as_str().into()).to_json());
    format!("[{}]", items.collect::<Vec<_>>().join(","))
}

impl Context<'_> {
    /// Evaluates the attributes of a job task.
    pub(crate) fn job_properties(
        &self,
        task: &JobTask,
        current: &Current,
    ) -> Outcome<JobProperties> {
        let scope_key = current.key;
        let job_type = self.feel().string(&task.job_type, scope_key)?;
        if job_type.trim().is_empty() {
            let message = "Expected a job type, but it is blank, so no worker could activate the job. \
                           Set the variable that it comes from.";
            return Err(Problem::new(ErrorType::ExtractValueError, message).at_scope(scope_key));
        }
        let retries = match &task.retries {
            Some(value) => self.evaluate_i32("the retries", value, scope_key)?,
            None => JOB_RETRIES_DEFAULT,
        };
        let mut headers = headers(&task.headers);
        if !task.linked_resources.is_empty() {
            headers.push(self.linked_resources(&task.linked_resources, current)?);
        }
        let mut properties = JobProperties::new(job_type, retries, headers);
        let of_process = &current.definition.process.job_priority;
        if let Some(value) = task.priority.as_ref().or(of_process.as_ref()) {
            properties.priority = self.evaluate_i32("the priority", value, scope_key)?;
        }
        Ok(properties)
    }

    fn evaluate_i32(&self, what: &str, value: &ModelValue, scope_key: Key) -> Outcome<i32> {
        let number = self.feel().integer(value, scope_key)?;
        i32::try_from(number).map_err(|_| {
            let message = format!(
                "Expected {what} of the job to be from {} to {}, but found {number}. Change the variables that \
                 the value comes from.",
                i32::MIN,
                i32::MAX
            );
            Problem::new(ErrorType::ExtractValueError, message).at_scope(scope_key)
        })
    }

    /// Evaluates the attributes of a job-based user task; they travel as reserved headers.
    pub(crate) fn user_task_properties(
        &self,
        task: &UserTaskDetails,
        current: &Current,
    ) -> Outcome<JobProperties> {
        let scope_key = current.key;
        let mut headers = headers(&task.headers);
        if let Some(form) = &task.form {
            let key = match self.form(form, current)? {
                FoundForm::Key(key) | FoundForm::External(key) => key,
                FoundForm::Deployed(key) => key.to_string(),
            };
            headers.push(header("io.camunda.zeebe:formKey", key));
        }
        let assignee = self.feel().optional_string(task.assignee.as_ref(), scope_key)?;
        if !assignee.is_empty() {
            headers.push(header("io.camunda.zeebe:assignee", assignee));
        }
        let lists = [
            ("io.camunda.zeebe:candidateGroups", &task.candidate_groups),
            ("io.camunda.zeebe:candidateUsers", &task.candidate_users),
        ];
        for (name, value) in lists {
            if let Some(value) = value {
                let list = self.feel().string_list(value, scope_key)?;
                headers.push(header(name, json_list(&list)));
            }
        }
        let dates = [
            ("io.camunda.zeebe:dueDate", &task.due_date),
            ("io.camunda.zeebe:followUpDate", &task.follow_up_date),
        ];
        for (name, value) in dates {
            if let Some(value) = value {
                headers.push(header(name, self.feel().date_text(value, scope_key)?));
            }
        }
        Ok(JobProperties::new(USER_TASK_JOB_TYPE.to_owned(), 1, headers))
    }

    /// Creates the job of an element.
    pub(crate) fn create_job(
        &mut self,
        key: Key,
        instance: &ElementInstance,
        properties: JobProperties,
    ) {
        let value = &instance.record;
        let JobProperties { job_type, retries, headers, priority, kind, listener, lease_token } =
            properties;
        let tags = tags_of(&self.state, value.process_instance_key);
        let job_key = self.next_key();
        self.event_with(job_key, |strings| {
            let record = JobRecord {
                job_type: strings.copy(&job_type),
                element_id: strings.copy(&value.element_id),
                element_instance_key: key,
                bpmn_process_id: strings.copy(&value.bpmn_process_id),
                process_definition_version: value.version,
                process_definition_key: value.process_definition_key,
                process_instance_key: value.process_instance_key,
                headers,
                retries,
                priority,
                tenant_id: rare_text(&value.tenant_id),
                root_process_instance_key: value.root_process_instance_key,
                kind: kind as i32,
                listener_event: listener.0 as i32,
                listener_index: listener.1,
                lease_token,
                tags,
                ..JobRecord::default()
            };
            Payload::Job(JobIntent::Created, record)
        });
        self.effect(Effect::JobsAvailable { job_type });
    }

    /// Offers the work of a job again whose error was not caught. It is a new job: ERROR_THROWN is final, and replicas
    /// of earlier releases stop at an event that leaves it.
    pub(crate) fn replace_job(&mut self, job_key: Key) {
        let Some(job) = self.state.jobs.get(&job_key) else { return };
        let Some(instance) = self.state.element_instances.get(&job.record.element_instance_key)
        else {
            return;
        };
        self.cancel_job(job_key);
        let (kind, old) = (job.record.kind(), job.record);
        let properties = JobProperties {
            kind,
            priority: old.priority,
            lease_token: old.lease_token,
            ..JobProperties::new(old.job_type, old.retries, old.headers)
        };
        self.create_job(old.element_instance_key, &instance, properties);
    }

    /// Cancels the job of an element that goes away, whatever its state.
    pub(crate) fn cancel_job(&mut self, job_key: Key) {
        if job_key == NO_KEY {
            return;
        }
        if let Some(job) = self.state.jobs.get(&job_key) {
            self.settle_history(job_key, None);
            self.event(job_key, Payload::Job(JobIntent::Canceled, job.record));
            self.resolve_incident_of_job(job_key);
        }
    }
}

/// Tags of a process instance.
fn tags_of(state: &State, process_instance_key: Key) -> Vec<String> {
    let tags = |instance: &ElementInstance| rare_list(&instance.record.tags);
    state.element_instances.read(&process_instance_key, tags).unwrap_or_default()
}
