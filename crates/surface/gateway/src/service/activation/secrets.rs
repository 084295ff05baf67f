//! Replaces the placeholders in activated jobs with the values of secrets (ADR 53).
//!
//! The engine has said where they are. The values exist only in the copy that goes to the worker.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use serde_json::json;
use skep_bpmn::connectors::{SECRETS_HEADER, WORKER_NAME};
use skep_broker_api::{ActivatedJob, job_length};
use skep_feel::msgpack;
use skep_protocol::{
    ErrorType, Header, JobRecord, Key, SECRET_PREFIX, SecretField, tenant_or_default,
};
use skep_secrets::Secrets;

use crate::backend::Delivery;
use crate::error::{GatewayError, Result};
use crate::limits::JOBS_ANSWER_BYTES_MAX;
use crate::service::Gateway;
use crate::service::secrets::READER;

/// A delivery with the secrets in its jobs, and without the jobs that were handed back.
struct Resolved {
    /// `None` if all jobs were handed back.
    original: Option<Box<dyn Delivery>>,
    jobs: Vec<ActivatedJob>,
    truncated: bool,
}

impl Delivery for Resolved {
    fn jobs(&self) -> &[ActivatedJob] {
        &self.jobs
    }

    fn truncated(&self) -> bool {
        self.truncated
    }

    fn confirm(self: Box<Self>) {
        if let Some(original) = self.original {
            original.confirm();
        }
    }
}

impl Gateway {
    /// The delivery as its worker gets it. A job whose secret is missing gets an incident instead, so it may be empty.
    pub(super) async fn with_secrets(
        &self,
        delivery: Box<dyn Delivery>,
    ) -> Result<Box<dyn Delivery>> {
        if delivery.jobs().iter().all(|it| it.job.secrets.is_none()) {
            return Ok(delivery);
        }
        Box::pin(self.resolve_delivery(delivery)).await
    }

    /// After an error, dropping the delivery hands back all its jobs.
    async fn resolve_delivery(&self, delivery: Box<dyn Delivery>) -> Result<Box<dyn Delivery>> {
        let activated = delivery.jobs().to_vec();
        let (jobs, returned) = self.read_secrets(|secrets| resolve_all(secrets, activated)).await?;
        let truncated = delivery.truncated() || !returned.is_empty();
        let yields =
            returned.into_iter().map(|(key, job)| self.response(self.node().yield_job(key, job)));
        try_join_all(yields).await.map_err(|refused| {
            let reason = format!(
                "Cannot hand back a job whose secrets are not available: {}",
                refused.error.message
            );
            GatewayError::unavailable(reason)
        })?;
        let mut original = Some(delivery);
        if let Some(done) = original.take_if(|_| jobs.is_empty()) {
            done.confirm();
        }
        Ok(Box::new(Resolved { original, jobs, truncated }))
    }
}

/// The type and the message of an incident.
type Failure = (ErrorType, String);

/// The secrets that one delivery has read, by tenant and name.
struct Values<'a> {
    secrets: &'a Secrets,
    read: BTreeMap<(String, String), Result<String, String>>,
}

impl Values<'_> {
    fn get(&mut self, tenant: &str, name: &str) -> Result<&str, &str> {
        let read = || {
            self.secrets
                .get(tenant, name)?
                .ok_or_else(|| self.secrets.missing(tenant, name, READER))
        };
        let value = self.read.entry((tenant.to_owned(), name.to_owned())).or_insert_with(read);
        value.as_deref().map_err(String::as_str)
    }
}

/// The jobs to deliver, and the YIELD commands for the others.
fn resolve_all(
    secrets: &Secrets,
    activated: Vec<ActivatedJob>,
) -> (Vec<ActivatedJob>, Vec<(Key, JobRecord)>) {
    let mut values = Values { secrets, read: BTreeMap::new() };
    let (mut jobs, mut returned, mut bytes) = (Vec::new(), Vec::new(), 0);
    for mut job in activated {
        let yielded = JobRecord { deadline_ms: job.job.deadline_ms, ..JobRecord::default() };
        // The engine has measured the placeholders. What the values crowd out waits for the next activation.
        let length = (bytes <= JOBS_ANSWER_BYTES_MAX).then(|| resolve(&mut job, &mut values));
        match length {
            Some(Err((error_type, error_message))) => {
                let error_code = error_type.name().to_owned();
                returned.push((job.key, JobRecord { error_code, error_message, ..yielded }));
            }
            Some(Ok(length)) if jobs.is_empty() || bytes + length <= JOBS_ANSWER_BYTES_MAX => {
                bytes += length;
                jobs.push(job);
            }
            _ => {
                bytes = usize::MAX;
                returned.push((job.key, yielded));
            }
        }
    }
    (jobs, returned)
}

fn too_large() -> Failure {
    let message = format!(
        "Expected a job of at most {JOBS_ANSWER_BYTES_MAX} bytes, but with the values of its secrets it is larger. \
         Fetch fewer variables, or make the secrets smaller."
    );
    (ErrorType::MessageSizeExceeded, message)
}

/// Puts the values into a job, and returns its size.
fn resolve(activated: &mut ActivatedJob, values: &mut Values<'_>) -> Result<usize, Failure> {
    let ActivatedJob { job, variables, user_task, .. } = activated;
    let Some(references) = job.secrets.take() else {
        return Ok(job_length(job, &job.worker, user_task.as_deref(), variables));
    };
    let (mut document, mut copied, mut ranges) = (Vec::new(), 0, Vec::new());
    for field in &references.fields {
        let position = field.position as usize;
        let before = variables.get(copied..position);
        let (before, (text, end)) =
            before.zip(msgpack::key(variables, position).ok()).ok_or_else(|| misplaced(field))?;
        let text = substitute(field, text, tenant_or_default(&job.tenant_id), values, &mut ranges)?;
        document.extend_from_slice(before);
        msgpack::write_text(&text, &mut document);
        copied = end;
        if document.len() > JOBS_ANSWER_BYTES_MAX {
            return Err(too_large());
        }
    }
    document.extend_from_slice(variables.get(copied..).unwrap_or_default());
    *variables = document.into();
    if job.worker == WORKER_NAME {
        job.headers
            .push(Header { key: SECRETS_HEADER.to_owned(), value: json!(ranges).to_string() });
    }
    let length = job_length(job, &job.worker, user_task.as_deref(), variables);
    if length > JOBS_ANSWER_BYTES_MAX { Err(too_large()) } else { Ok(length) }
}

/// The string of a field with its values, whose paths and byte ranges are added. A value is never searched for references.
fn substitute<'a>(
    field: &'a SecretField,
    text: &str,
    tenant: &str,
    values: &mut Values<'_>,
    ranges: &mut Vec<(&'a [String], usize, usize)>,
) -> Result<String, Failure> {
    let (mut result, mut copied) = (String::new(), 0);
    for secret in &field.secrets {
        let (name, offset) = (&secret.name, secret.offset as usize);
        let value = values.get(tenant, name).map_err(|cause| {
            let message = format!(
                "Expected to resolve '{SECRET_PREFIX}{name}' for the variable at '{}', but {cause}. Then resolve \
                 this incident.",
                field.pointer()
            );
            (ErrorType::SecretResolutionError, message)
        })?;
        result += text.get(copied..offset).ok_or_else(|| misplaced(field))?;
        ranges.push((&field.path, result.len(), result.len() + value.len()));
        result += value;
        copied = offset + SECRET_PREFIX.len() + name.len();
        if result.len() > JOBS_ANSWER_BYTES_MAX {
            return Err(too_large());
        }
    }
    Ok(result + text.get(copied..).ok_or_else(|| misplaced(field))?)
}

fn misplaced(field: &SecretField) -> Failure {
    let message = format!(
        "internal error: the variable at '{}' has no placeholder where the engine expects one. Report this to the \
         developers of Skep.",
        field.pointer()
    );
    (ErrorType::SecretResolutionError, message)
}
