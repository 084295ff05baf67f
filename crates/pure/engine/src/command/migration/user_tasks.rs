//! Migration of a job-based user task to a native one. Candidates, dates, form and headers come from the job; assignee,
//! priority and the replacement of an embedded form come from the target.

use skep_bpmn::model::{ElementKind, Form, UserTask, UserTaskDetails};
use skep_feel::Value;
use skep_protocol::{JobKind, UserTaskRecord};

use super::plan::Planner;
use crate::model::current::Current;

impl Planner<'_, '_> {
    /// The task that replaces the job of an element instance, if it has such a job.
    pub(super) fn place_user_task(
        &mut self,
        current: &Current,
        next: &Current,
    ) -> Option<UserTaskRecord> {
        let (ElementKind::UserTaskJob(source), ElementKind::UserTask(target)) =
            (&current.element().kind, &next.element().kind)
        else {
            return None;
        };
        let job = self.context.state.jobs.get(&current.instance.job_key)?.record;
        if job.kind() != JobKind::BpmnElement {
            return None;
        }
        let keeps_form = match &source.form {
            Some(Form::Key(key)) => !key.starts_with("camunda-forms:bpmn:"),
            other => other.is_some(),
        };
        let details = UserTaskDetails {
            assignee: target.details.assignee.clone(),
            form: target.details.form.clone().filter(|_| !keeps_form),
            ..UserTaskDetails::default()
        };
        let model = UserTask { details, priority: target.priority.clone(), ..UserTask::default() };
        let mut task = match self.context.user_task_record(next, &model) {
            Ok(task) => task,
            Err(problem) => {
                self.block(format!(
                    "the user task '{}' cannot be created: {}",
                    next.element().id,
                    problem.message
                ));
                return None;
            }
        };
        for header in job.headers {
            match header.key.strip_prefix("io.camunda.zeebe:") {
                Some("candidateGroups") => task.candidate_groups = self.candidates(&header.value),
                Some("candidateUsers") => task.candidate_users = self.candidates(&header.value),
                Some("dueDate") => task.due_date = header.value,
                Some("followUpDate") => task.follow_up_date = header.value,
                Some("formKey") if keeps_form => match (&source.form, header.value.parse()) {
                    (Some(Form::Deployed { .. }), Ok(key)) => task.form_key = key,
                    _ => task.external_form_reference = header.value,
                },
                Some("formKey" | "assignee") => {}
                _ => task.headers.push(header),
            }
        }
        Some(task)
    }

    fn candidates(&mut self, json: &str) -> Vec<String> {
        let Some(Value::List(names)) = Value::from_json(json) else {
            self.block(format!(
                "the candidates {json} of a job are not a JSON list: complete the job first"
            ));
            return Vec::new();
        };
        names
            .iter()
            .map(
                |name| {
                    if let Value::String(text) = &name { text.to_string() } else { name.to_json() }
                },
            )
            .collect()
    }
}
