//! The retry state of a job, persisted in a local variable: model calls, rate-limit backoffs and an in-flight tool call. It
//! survives a crash of the worker, and the replacement of the job after an event.

use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::Job;
use crate::cluster::api::{Api, ApiError};

pub(crate) const VARIABLE: &str = "connectorAttempts";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Attempts {
    /// An element also sees the variable of the sub-process around it.
    element_instance_key: String,
    job_key: String,
    /// The model calls of the conversation, including those whose response was not stored.
    pub(crate) model_calls: u64,
    /// How often the job has waited for its endpoint since it last used a retry.
    pub(crate) waits: u32,
    /// The job has begun a tool call, and has not reported its end.
    pub(crate) is_calling_tool: bool,
}

impl Attempts {
    /// The initial state of a job.
    fn none(job: &Job) -> Self {
        let (element_instance_key, job_key) =
            (job.element_instance_key.clone(), job.job_key.clone());
        Self { element_instance_key, job_key, ..Self::default() }
    }

    pub(crate) fn of(job: &Job) -> Result<Self, String> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Variables {
            connector_attempts: Option<Attempts>,
        }
        let (variables, none) = (job.variables.get(), Self::none(job));
        if !variables.contains(VARIABLE) {
            return Ok(none);
        }
        let variables: Variables = serde_json::from_str(variables)
            .map_err(|_| format!("the variable '{VARIABLE}' is reserved for connectors; set it to null, and rename it"))?;
        Ok(match variables.connector_attempts {
            Some(it) if it.element_instance_key != none.element_instance_key => none,
            Some(it) if it.job_key != none.job_key => Self { model_calls: it.model_calls, ..none },
            stored => stored.unwrap_or(none),
        })
    }

    pub(super) async fn store(&self, api: &Api) -> Result<(), ApiError> {
        let path = format!("/v2/element-instances/{}/variables", self.element_instance_key);
        let body = json!({"variables": {VARIABLE: self}, "local": true});
        api.json(Method::PUT, &path, &body).await.map(drop)
    }
}
