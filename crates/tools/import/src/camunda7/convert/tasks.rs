//! External tasks, which become jobs, user tasks, and incidents.

use skep_bpmn::model::{ElementKind, EventDefinition, JobTask};
use skep_rest_model::hierarchy::{
    HierarchyIncident, HierarchyJob, HierarchyTaskAttributes, HierarchyUserTask,
};

use super::{Converter, unmatched};
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::{Date, Task};

/// Of a job whose model names none.
const DEFAULT_RETRIES: i32 = 3;
const TASK_PRIORITY_MAX: i32 = 100;
const NO_MESSAGE: &str = "it has no retries left in the source";

fn job_task(kind: &ElementKind) -> Option<&JobTask> {
    match kind {
        ElementKind::ServiceTask(task)
        | ElementKind::SendTask(task)
        | ElementKind::ScriptTaskJob(task)
        | ElementKind::BusinessRuleTaskJob(task)
        | ElementKind::IntermediateThrowEvent(EventDefinition::MessageJob(task))
        | ElementKind::EndEvent(EventDefinition::MessageJob(task)) => Some(task),
        _ => None,
    }
}

impl Converter<'_> {
    /// The incident of a job or external task without retries. The source can be configured to create none.
    pub(super) fn incident(
        &self,
        failed: &str,
        error_type: &str,
        message: Option<&str>,
    ) -> HierarchyIncident {
        let row =
            self.snapshot.incidents.iter().find(|it| it.configuration.as_deref() == Some(failed));
        let message = row.and_then(|it| it.incident_message.as_deref()).or(message);
        HierarchyIncident {
            error_type: error_type.to_owned(),
            key: row.map(|it| it.id.clone()).unwrap_or_default(),
            message: message.filter(|it| !it.is_empty()).unwrap_or(NO_MESSAGE).to_owned(),
            creation_date: row.and_then(|it| it.incident_timestamp).map(Date::time),
            ..HierarchyIncident::default()
        }
    }

    /// Names stack traces, and the incidents that an application has created. Those of called instances are imported there.
    pub(super) fn note_other_incidents(&mut self) {
        let snapshot = self.snapshot;
        if snapshot.jobs.iter().any(|it| it.exception_message.is_some())
            || snapshot.external_tasks.iter().any(|it| it.error_message.is_some())
        {
            self.warn("the stack trace or error details of a failure are left out".to_owned());
        }
        for incident in &snapshot.incidents {
            let kind = incident.incident_type.as_str();
            let is_own = incident.cause_incident_id.as_ref().is_none_or(|id| *id == incident.id);
            if is_own && !matches!(kind, "failedJob" | "failedExternalTask") {
                self.warn(format!("an incident of the custom type '{kind}' is left out"));
            }
        }
    }

    pub(super) fn add_external_tasks(&mut self) -> Read<()> {
        let snapshot = self.snapshot;
        for task in &snapshot.external_tasks {
            let id = &task.activity_id;
            let at = self.by_id.get(task.activity_instance_id.as_str());
            let at = *at.ok_or_else(|| unmatched("an external task", id))?;
            let element = self.nodes[at].element;
            let modeled = job_task(&element.kind).ok_or_else(|| {
                Fault::Blocked(format!(
                    "'{id}' is an external task, but has no job in the converted model. Give it a zeebe:taskDefinition"
                ))
            })?;
            let retries = task.retries.map(|it| it.max(0)).or_else(|| match &modeled.retries {
                Some(retries) => retries.as_static()?.parse().ok(),
                None => Some(DEFAULT_RETRIES),
            });
            let priority = task.priority.clamp(i32::MIN.into(), i32::MAX.into());
            if priority != task.priority {
                self.warn(format!("the job priority of '{id}' is reduced to 32 bits"));
            }
            let mut job = HierarchyJob {
                key: task.id.clone(),
                // Not the topic: the workers follow the converted model.
                r#type: modeled.job_type.as_static().map(|it| it.to_string()),
                retries,
                priority: i32::try_from(priority).ok().filter(|it| *it != 0),
                error_message: task.error_message.clone().unwrap_or_default(),
                ..HierarchyJob::default()
            };
            match (task.retries, task.lock_expiration_time) {
                (Some(..=0), _) => {
                    let message = task.error_message.as_deref();
                    let incident = self.incident(&task.id, "JOB_NO_RETRIES", message);
                    job.error_message.clone_from(&incident.message);
                    job.incident = Some(incident);
                }
                // After a failure, a backoff and a new lock look alike.
                (Some(_), Some(end)) => {
                    job.retry_date = Some(end.time());
                    self.notes.derive("retry backoff", id);
                }
                (None, Some(_)) => self.warn(format!(
                    "a worker has locked '{id}' in the source and may have done its work; the job is offered again"
                )),
                (_, None) => {}
            }
            let node = &mut self.nodes[at];
            (node.out.job, node.waits) = (Some(job), true);
        }
        Ok(())
    }

    pub(super) fn add_user_tasks(&mut self) -> Read<()> {
        let snapshot = self.snapshot;
        for task in &snapshot.tasks {
            let id = task.task_definition_key.as_deref().unwrap_or_default();
            if task.parent_task_id.is_some() {
                self.warn("a subtask of a user task is left out".to_owned());
                continue;
            }
            let mut owners = self.nodes_of(task.execution_id.as_ref()).iter().rev().copied();
            let at =
                owners.find(|at| *self.nodes[*at].element.id == *id && !self.nodes[*at].is_body);
            let at = at.ok_or_else(|| unmatched("a user task", id))?;
            if !matches!(self.nodes[at].element.kind, ElementKind::UserTask(_)) {
                return Err(Fault::Blocked(format!(
                    "'{id}' is no Camunda user task in the converted model. Add zeebe:userTask to it"
                )));
            }
            // A line break in the name of a model may have become a space.
            let modeled = self.nodes[at].element.name.split_whitespace();
            let is_renamed = task
                .name
                .as_deref()
                .is_some_and(|name| !name.is_empty() && !name.split_whitespace().eq(modeled));
            if is_renamed {
                self.warn(format!("the name of '{id}' is left out; it gets that of the model"));
            }
            let user_task = HierarchyUserTask {
                key: task.id.clone(),
                creation_date: task.created.map(Date::time),
                attributes: self.attributes(task, id),
                ..HierarchyUserTask::default()
            };
            let node = &mut self.nodes[at];
            (node.out.user_task, node.waits) = (Some(user_task), true);
        }
        Ok(())
    }

    fn attributes(&mut self, task: &Task, id: &str) -> HierarchyTaskAttributes {
        let priority = task.priority.clamp(0, TASK_PRIORITY_MAX);
        if priority != task.priority {
            self.warn(format!("the priority of '{id}' is limited to 0 to {TASK_PRIORITY_MAX}"));
        }
        if task.delegation_state.as_deref() == Some("PENDING") {
            self.warn(format!(
                "'{id}' is delegated; it stays with the delegate, and loses its owner"
            ));
        } else if task.owner.is_some() {
            self.warn(format!("the owner of '{id}' is left out"));
        }
        if task.description.as_ref().is_some_and(|it| !it.is_empty()) {
            self.warn(format!("the description of '{id}' is left out"));
        }
        let mut attributes = HierarchyTaskAttributes {
            assignee: task.assignee.clone().unwrap_or_default(),
            due_date: task.due.map(Date::text).unwrap_or_default(),
            follow_up_date: task.follow_up.map(Date::text).unwrap_or_default(),
            priority: Some(priority),
            ..HierarchyTaskAttributes::default()
        };
        let snapshot = self.snapshot;
        for link in snapshot.links.get(&task.id).into_iter().flatten() {
            match link.r#type.as_str() {
                "candidate" => {
                    attributes.candidate_users.extend(link.user_id.clone());
                    attributes.candidate_groups.extend(link.group_id.clone());
                }
                "assignee" | "owner" => {}
                kind => self.warn(format!("an identity link '{kind}' of '{id}' is left out")),
            }
        }
        for candidates in [&mut attributes.candidate_users, &mut attributes.candidate_groups] {
            candidates.sort();
            candidates.dedup();
        }
        attributes
    }
}
