//! Jobs of elements and listeners. None is activated: no worker knows its new key.

use skep_bpmn::model::{ElementKind, Form, JobTask, Listening, UserTaskDetails, Value};
use skep_protocol::hierarchy::{ElementState, Job, StepKind};
use skep_protocol::{Header, ImportedKind, JobIntent, JobKind, Key, Payload};

use super::place::Work;
use super::plan::Node;
use super::{Checked, Installer, check_name, sort_by_source_key};
use crate::behavior::job::{JobProperties, headers};
use crate::behavior::user_task::seen_by_listener;
use crate::model::current::Current;
use crate::model::types::{event_of, work_headers};

/// The token of a job that was leased in its source. No activation issues it, so every token of the source is stale.
const IMPORTED_LEASE: &str = "imported";

/// Whether a header has the key of a form, a resource or a user task. Such a key is valid in one cluster only, so the header
/// is never exported, and an import regenerates it.
#[must_use]
pub fn has_local_key(header: &Header) -> bool {
    match header.key.as_str() {
        "linkedResources" | "io.camunda.zeebe:userTaskKey" => true,
        "io.camunda.zeebe:formKey" => header.value.parse::<u64>().is_ok(),
        _ => false,
    }
}

fn fixed(value: impl ToString) -> Value {
    Value::Static(value.to_string().into())
}

/// A job that the model does not describe.
fn fixed_task(job_type: &str, retries: i32) -> JobTask {
    JobTask {
        job_type: fixed(job_type),
        retries: Some(fixed(retries)),
        headers: Vec::new(),
        linked_resources: Vec::new(),
        priority: Some(fixed(0)),
    }
}

fn has_job(node: &Node<'_>) -> bool {
    let waits = node.is(ElementState::Activated) && !node.has_step(StepKind::Complete);
    let work = node.place.work(&node.definition.process);
    node.given.job.is_some() || waits && matches!(work, Some(Work::Task(_) | Work::UserTask(_)))
}

impl Installer<'_, '_> {
    pub(super) fn install_jobs(&mut self) -> Checked {
        let plan = self.plan;
        let mut nodes: Vec<_> = plan.nodes.iter().filter(|node| has_job(node)).collect();
        sort_by_source_key(&mut nodes, |node| {
            node.given.job.as_ref().map_or("", |it| it.key.as_str())
        });
        let omitted = Job::default();
        for node in nodes {
            self.install_job(node, node.given.job.as_ref().unwrap_or(&omitted))?;
        }
        Ok(())
    }

    fn install_job(&mut self, node: &Node<'_>, given: &Job) -> Checked {
        let current = self.current(node)?;
        let mut properties = match node.listening() {
            Some(event) => self.listener_job(node, &current, given, event)?,
            None => self.element_job(node, &current, given)?,
        };
        match &given.headers {
            Some(given) => {
                properties.headers.retain(has_local_key);
                let kept = given.headers.iter().filter(|header| !has_local_key(header));
                properties.headers.splice(0..0, kept.cloned());
            }
            None if properties.headers.is_empty() => {}
            None => self.note_derived("job headers", &node.element().id),
        }
        if given.is_leased {
            IMPORTED_LEASE.clone_into(&mut properties.lease_token);
        }
        self.context.create_job(current.key, &current.instance, properties);
        self.can_proceed = true;
        let key = self.current(node)?.instance.job_key;
        self.map_key(node, (ImportedKind::Job, key), &given.key, node.given.started_ms)?;
        self.install_failure(node, given, key)
    }

    /// Evaluates only the attributes that are not given: their variables may have changed.
    fn properties(
        &mut self,
        node: &Node<'_>,
        current: &Current,
        given: &Job,
        mut task: JobTask,
    ) -> Checked<JobProperties> {
        let has_priority =
            task.priority.is_some() || node.definition.process.job_priority.is_some();
        for (what, is_derived) in [
            ("job type", given.job_type.is_none()),
            ("job retries", given.retries.is_none()),
            ("job priority", given.priority.is_none() && has_priority),
            ("linked resources", !task.linked_resources.is_empty()),
        ] {
            if is_derived {
                self.note_derived(what, &node.element().id);
            }
        }
        if let Some(job_type) = &given.job_type {
            check_name(node, "job type", job_type)?;
            task.job_type = fixed(job_type);
        }
        task.retries = given.retries.map(fixed).or(task.retries);
        task.priority = given.priority.map(fixed).or(task.priority);
        let properties = self.context.job_properties(&task, current);
        properties.map_err(|problem| node.underivable("a part of its job", &problem))
    }

    fn element_job(
        &mut self,
        node: &Node<'_>,
        current: &Current,
        given: &Job,
    ) -> Checked<JobProperties> {
        let work = node.place.work(&node.definition.process);
        let Some(work) = work.filter(|_| given.listener_index.is_none()) else {
            return Err(node.invalid("has the job of a listener, but none runs in its state"));
        };
        match work {
            Work::Task(task) => self.properties(node, current, given, task.clone()),
            Work::AdHoc(task) => {
                let mut properties = self.properties(node, current, given, task.clone())?;
                properties.kind = JobKind::AdHocSubProcess;
                Ok(properties)
            }
            Work::UserTask(details) => {
                let task = fixed_task(skep_bpmn::job_types::USER_TASK, 1);
                let mut properties = self.properties(node, current, given, task)?;
                let form = details.form.clone().filter(|it| matches!(it, Form::Deployed { .. }));
                if form.is_some() {
                    self.note_derived("form", &node.element().id);
                }
                let only_form = UserTaskDetails { form, ..UserTaskDetails::default() };
                let details = if given.headers.is_some() { &only_form } else { details };
                let evaluated = self.context.user_task_properties(details, current);
                let evaluated = evaluated.map_err(|it| node.underivable("a job header", &it))?;
                properties.headers = evaluated.headers;
                Ok(properties)
            }
        }
    }

    fn listener_job(
        &mut self,
        node: &Node<'_>,
        current: &Current,
        given: &Job,
        event: Listening,
    ) -> Checked<JobProperties> {
        let element = node.element();
        let task = self.context.state.user_tasks.get(&current.instance.user_task_key);
        let modeled = match (&task, &element.kind) {
            (Some(_), ElementKind::UserTask(model)) => &model.listeners,
            _ => &element.listeners,
        };
        let modeled = modeled.iter().filter(|it| it.event == event).map(|it| it.job.clone());
        let of_all = task.as_ref().map_or(&[][..], |it| it.global_listeners.as_slice());
        let global = |is_after: bool| {
            let listeners = of_all.iter().filter(move |it| it.after_non_global == is_after);
            listeners.map(|it| fixed_task(&it.job_type, it.retries))
        };
        let listeners: Vec<JobTask> = global(false).chain(modeled).chain(global(true)).collect();
        let index = given.listener_index.or_else(|| {
            let has_type = |listener: &JobTask| {
                let job_type = self.context.feel().string(&listener.job_type, current.key);
                given.job_type.is_none() || job_type.ok() == given.job_type
            };
            let mut matches = (0..).zip(&listeners).filter(|(_, it)| has_type(it));
            let (index, _) = matches.next()?;
            matches.next().is_none().then_some(index)
        });
        let Some((index, listener)) = index.and_then(|it| Some((it, listeners.get(it as usize)?)))
        else {
            return Err(node.invalid(format!(
                "has a job that is not that of exactly one of its {} listeners of the event {}. Check the listener \
                 index, and that the global task listeners exist here",
                listeners.len(),
                event_of(event).name()
            )));
        };
        if given.listener_index.is_none() {
            self.note_derived("listener index", &element.id);
        }
        let mut properties = self.properties(node, current, given, listener.clone())?;
        properties.listener = (event_of(event), index);
        match task {
            Some(task) => {
                properties.kind = JobKind::TaskListener;
                properties
                    .add_headers(seen_by_listener(task.next.as_ref().unwrap_or(&task.record)));
                properties.add_missing_headers(task.record.headers);
            }
            None => {
                properties.kind = JobKind::ExecutionListener;
                properties.add_missing_headers(headers(work_headers(&element.kind)));
            }
        }
        Ok(properties)
    }

    /// Writes the last failure of a job. Something has to end each state in which no worker gets the job.
    fn install_failure(&mut self, node: &Node<'_>, given: &Job, key: Key) -> Checked {
        let (has_incident, backs_off) = (given.incident.is_some(), given.retry_at_ms != 0);
        if !given.has_failure() {
            if !has_incident && given.retries.is_some_and(|retries| retries < 0) {
                return Err(node.invalid("has a job with negative retries, and no incident"));
            }
            return Ok(());
        }
        let mut job = self.context.state.jobs.expect(&key).record;
        given.copy_failure_to(&mut job);
        if backs_off && (has_incident || given.error_code.is_some() || given.retry_at_ms < 0) {
            let reason =
                "has a job whose backoff ends before 1970, or goes with an incident or an error";
            return Err(node.invalid(reason));
        }
        let intent = if let Some(code) = &given.error_code {
            let throws = node.steps.iter().filter(|it| it.kind() == StepKind::ThrowError).count();
            if node.listening().is_some() || usize::from(has_incident) + throws != 1 {
                return Err(node.invalid(
                    "has a job with an error code. It cannot be a listener's, and needs either an incident or a step \
                     THROW_ERROR",
                ));
            }
            check_name(node, "error code", code)?;
            JobIntent::ErrorThrown
        } else if job.retries > 0 || has_incident || backs_off {
            JobIntent::Failed
        } else {
            return Err(node.invalid("has a failed job without retries, but not its incident"));
        };
        self.context.event(key, Payload::Job(intent, job));
        Ok(())
    }
}
