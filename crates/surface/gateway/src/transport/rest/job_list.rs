//! Writes the response of a job activation.
//!
//! The text is that of `skep_rest_model::jobs::ActivatedJobs`, which a test checks. Most of a job is constant field
//! names, which serde would write piece by piece, and its variables go directly into the response.

use skep_broker_api::ActivatedJob as Job;
use skep_feel::msgpack::{JsonCache, plain_length};
use skep_protocol::{NO_KEY, UserTaskRecord, tenant_or_default};
use skep_rest_model::Key;
use skep_rest_model::jobs::JobUserTask;

use crate::error::Result;
use crate::json::{Json, corrupt_document, non_empty, optional_key};

const START: &str = r#"{"jobs":["#;

/// The usual size of a job's JSON without its variables.
const FIELDS_BYTES: usize = 768;

/// A response that jobs are appended to.
#[derive(Default)]
pub(super) struct JobList(Vec<u8>);

impl JobList {
    /// Fails if stored variables are corrupt.
    pub(super) fn extend(&mut self, jobs: &[Job]) -> Result<()> {
        // Variables grow by about a quarter.
        self.0.reserve(jobs.iter().map(|it| FIELDS_BYTES + it.variables.len() / 4 * 5).sum());
        let mut cache = JsonCache::new(jobs.len());
        for job in jobs {
            self.raw(if self.0.is_empty() { START } else { "," });
            self.before_variables(job);
            cache.append(&job.variables, &mut self.0).map_err(corrupt_document)?;
            self.after_variables(job);
        }
        Ok(())
    }

    /// The bytes so far.
    pub(super) fn len(&self) -> usize {
        self.0.len().max(START.len())
    }

    pub(super) fn end(mut self) -> Vec<u8> {
        if self.0.is_empty() {
            self.raw(START);
        }
        self.raw("]}");
        self.0
    }

    fn before_variables(&mut self, Job { job, .. }: &Job) {
        self.raw(r#"{"type":"#).text(&job.job_type);
        self.raw(r#","processDefinitionId":"#).text(&job.bpmn_process_id);
        self.raw(r#","processDefinitionVersion":"#).number(job.process_definition_version.into());
        self.raw(r#","elementId":"#).text(&job.element_id);
        self.raw(r#","customHeaders":{"#);
        for (index, header) in job.headers.iter().enumerate() {
            self.separator(index).text(&header.key);
            self.raw(":").text(&header.value);
        }
        self.raw(r#"},"worker":"#).text(&job.worker);
        self.raw(r#","retries":"#).number(job.retries.into());
        self.raw(r#","deadline":"#).number(job.deadline_ms);
        self.raw(r#","variables":"#);
    }

    fn after_variables(&mut self, Job { key, job, user_task: task, .. }: &Job) {
        self.raw(r#","tenantId":"#).text(tenant_or_default(&job.tenant_id));
        self.raw(r#","physicalTenantId":"default","jobKey":"#).key(*key);
        self.raw(r#","processInstanceKey":"#).key(job.process_instance_key);
        self.raw(r#","processDefinitionKey":"#).key(job.process_definition_key);
        self.raw(r#","elementInstanceKey":"#).key(job.element_instance_key);
        self.raw(r#","kind":"#).text(job.kind().name());
        self.raw(r#","listenerEventType":"#).text(job.listener_event().name());
        self.raw(r#","userTask":"#);
        match task {
            Some(task) => self.0.extend_from_slice(&Json::of(&user_task(task)).into_bytes()),
            None => self.null(),
        }
        self.raw(r#","tags":["#);
        for (index, tag) in job.tags.iter().enumerate() {
            self.separator(index).text(tag);
        }
        self.raw(r#"],"rootProcessInstanceKey":"#);
        match job.root_process_instance_key {
            // An older broker does not report it.
            NO_KEY => self.null(),
            root => self.key(root),
        }
        self.raw(r#","businessId":"#).optional_text(&job.business_id);
        self.raw(r#","priority":"#).number(job.priority.into());
        self.raw(r#","jobLeaseToken":"#).optional_text(&job.lease_token);
        self.raw("}");
    }

    /// Inlined, so that a constant is copied without a call.
    #[inline(always)]
    fn raw(&mut self, json: &str) -> &mut Self {
        self.0.extend_from_slice(json.as_bytes());
        self
    }

    fn separator(&mut self, index: usize) -> &mut Self {
        if index > 0 { self.raw(",") } else { self }
    }

    fn null(&mut self) {
        self.raw("null");
    }

    fn number(&mut self, number: i64) {
        self.raw(itoa::Buffer::new().format(number));
    }

    fn key(&mut self, key: skep_protocol::Key) {
        self.raw("\"").number(Key::from(key).0);
        self.raw("\"");
    }

    fn text(&mut self, text: &str) {
        if plain_length(text.as_bytes()) == text.len() {
            self.raw("\"").raw(text).raw("\"");
        } else {
            serde_json::to_writer(&mut self.0, text).expect("a vector takes every string");
        }
    }

    fn optional_text(&mut self, text: &str) {
        if text.is_empty() { self.null() } else { self.text(text) }
    }
}

fn user_task(task: &UserTaskRecord) -> JobUserTask<'_> {
    JobUserTask {
        action: task.action.as_str().into(),
        assignee: non_empty(&task.assignee),
        candidate_groups: task.candidate_groups.as_slice().into(),
        candidate_users: task.candidate_users.as_slice().into(),
        changed_attributes: task.changed_attributes.as_slice().into(),
        due_date: non_empty(&task.due_date),
        follow_up_date: non_empty(&task.follow_up_date),
        form_key: optional_key(task.form_key),
        priority: task.priority.into(),
        user_task_key: task.user_task_key.into(),
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::Header;
    use skep_rest_model::jobs::{ActivatedJob, ActivatedJobs};

    use super::*;
    use crate::error::ErrorKind;
    use crate::json::{MessagePack, tenant};
    use crate::testing::job;

    fn model(activated: &Job) -> ActivatedJob<'_, MessagePack<'_>> {
        let job = &activated.job;
        let headers =
            job.headers.iter().map(|it| (it.key.as_str().into(), it.value.as_str().into()));
        ActivatedJob {
            r#type: job.job_type.as_str().into(),
            process_definition_id: job.bpmn_process_id.as_str().into(),
            process_definition_version: job.process_definition_version.into(),
            element_id: job.element_id.as_str().into(),
            custom_headers: headers.collect(),
            worker: job.worker.as_str().into(),
            retries: job.retries.into(),
            deadline: job.deadline_ms,
            variables: MessagePack(&activated.variables),
            tenant_id: tenant(&job.tenant_id),
            physical_tenant_id: "default".into(),
            job_key: activated.key.into(),
            process_instance_key: job.process_instance_key.into(),
            process_definition_key: job.process_definition_key.into(),
            element_instance_key: job.element_instance_key.into(),
            kind: job.kind().name().into(),
            listener_event_type: job.listener_event().name().into(),
            user_task: activated.user_task.as_deref().map(user_task),
            tags: job.tags.as_slice().into(),
            root_process_instance_key: optional_key(job.root_process_instance_key),
            business_id: non_empty(&job.business_id),
            priority: job.priority.into(),
            job_lease_token: non_empty(&job.lease_token),
        }
    }

    #[test]
    fn the_text_is_that_of_the_model() {
        let mut full = job(2);
        for text in [
            &mut full.job.job_type,
            &mut full.job.bpmn_process_id,
            &mut full.job.tenant_id,
            &mut full.job.business_id,
            &mut full.job.lease_token,
        ] {
            text.push_str("\"ä\\\n\u{1}");
        }
        full.job.headers.push(Header { key: "\t".to_owned(), value: String::new() });
        full.job.tags = vec!["a".to_owned(), "b".to_owned()];
        full.job.priority = -7;
        full.user_task = Some(Box::default());
        let mut empty = job(3);
        (empty.job, empty.variables) = Default::default();
        let all = [job(1), full, empty];
        for count in 0..=all.len() {
            let mut list = JobList::default();
            all[..count].chunks(2).for_each(|delivery| list.extend(delivery).unwrap());
            let jobs: Vec<_> = all[..count].iter().map(model).collect();
            let expected = Json::of(&ActivatedJobs { jobs }).into_string();
            assert_eq!(list.len() + "]}".len(), expected.len());
            assert_eq!(String::from_utf8(list.end()).unwrap(), expected);
        }
    }

    #[test]
    fn corrupt_variables_are_an_internal_error() {
        let mut corrupt = job(1);
        corrupt.variables.truncate(2);
        let error = JobList::default().extend(&[corrupt]).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Internal);
        assert!(error.message.starts_with("the stored document is corrupt"), "{error}");
    }
}
