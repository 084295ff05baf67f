//! The job worker of one connector: activation, lease renewal, and the command that ends a job.

mod backoff;
mod executor;
mod functions;
pub(super) mod outcome;
mod slots;

use std::collections::HashSet;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use futures::FutureExt;
use http::Method;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::json;
use skep_bpmn::connectors::WORKER_NAME;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use self::executor::Executor;
use self::outcome::Outcome;
use super::connector::{Connector, Job, attempts};
use crate::cluster::api::{Api, ApiError, Retry};
use crate::limits::{
    API_BACKOFF_MAX, COMMANDS_MAX, JOB_LEASE, JOB_RENEWAL, POLL_JOBS_MAX, POLL_TIMEOUT,
};
use crate::shared::Shared;

struct Worker {
    executor: Executor,
    /// Retries all transient failures.
    api: Api,
    /// Keys of the jobs whose call is in flight. One returns if its lease ends during an outage.
    executing: Mutex<HashSet<String>>,
    commands: Semaphore,
}

/// Works until `stop`, and then finishes the jobs in flight.
pub(crate) async fn work(
    shared: Arc<Shared>,
    connector: Box<dyn Connector>,
    stop: CancellationToken,
) {
    let (concurrency, job_type) =
        (shared.settings.concurrency.get() as usize, connector.descriptor().job_type);
    let worker = Arc::new(Worker {
        api: shared.api.retrying(Retry::Always),
        executor: Executor::new(shared, connector),
        executing: Mutex::default(),
        commands: Semaphore::new(COMMANDS_MAX),
    });
    let (mut jobs, mut last_error) = (JoinSet::new(), None);
    let poll = async {
        loop {
            while jobs.try_join_next().is_some() {}
            if jobs.len() >= concurrency {
                jobs.join_next().await;
                continue;
            }
            match worker.activate(POLL_JOBS_MAX.min(concurrency - jobs.len())).await {
                Ok(activated) => {
                    if last_error.take().is_some() {
                        tracing::info!(job_type, "the connector activates jobs again");
                    }
                    activated
                        .into_iter()
                        .for_each(|job| drop(jobs.spawn(worker.clone().handle(job))));
                }
                Err(error) => {
                    if last_error.replace(error.status) != Some(error.status) {
                        tracing::warn!(job_type, %error, "the connector cannot activate jobs; retrying");
                    }
                    worker.executor.forget_models();
                    tokio::time::sleep(API_BACKOFF_MAX).await;
                }
            }
        }
    };
    stop.run_until_cancelled(poll).await;
    while jobs.join_next().await.is_some() {}
}

impl Worker {
    async fn activate(&self, jobs_max: usize) -> Result<Vec<Job>, ApiError> {
        #[derive(Deserialize)]
        struct Activated {
            jobs: Vec<Job>,
        }
        let Executor { shared, descriptor, .. } = &self.executor;
        let variables =
            [descriptor.inputs(), vec![attempts::VARIABLE, skep_bpmn::secrets::ROOT]].concat();
        let request = json!({
            "type": descriptor.job_type, "worker": WORKER_NAME, "fetchVariable": variables,
            "maxJobsToActivate": jobs_max, "timeout": JOB_LEASE.as_millis(), "requestTimeout": POLL_TIMEOUT.as_millis(),
            "tenantFilter": "ASSIGNED", "withLease": descriptor.is_agent,
        });
        let response = shared.api.json(Method::POST, "/v2/jobs/activation", &request).await?;
        serde_json::from_slice(&response)
            .map(|it: Activated| it.jobs)
            .map_err(ApiError::unavailable)
    }

    async fn handle(self: Arc<Self>, job: Job) {
        if !self.executing.lock().insert(job.job_key.clone()) {
            return;
        }
        let work = async {
            let outcome = AssertUnwindSafe(self.executor.execute(&job)).catch_unwind().await;
            let panicked = |_| Err("the connector panicked; please report this".to_owned());
            let outcome = outcome.unwrap_or_else(panicked).unwrap_or_else(Outcome::incident);
            // The retry of a failed job can arrive before the response to its failure.
            let ends_job =
                matches!(outcome, Outcome::Complete(_) | Outcome::Step(_) | Outcome::Throw { .. });
            if !ends_job {
                self.executing.lock().remove(&job.job_key);
            }
            Box::pin(self.report(&job, outcome)).await;
            if ends_job {
                self.executing.lock().remove(&job.job_key);
            }
        };
        tokio::select! {
            () = work => {}
            () = self.renew(&job) => {}
        }
    }

    /// Never resolves. A lost lease does not abort the call, whose effect may be under way.
    async fn renew(&self, job: &Job) {
        loop {
            tokio::time::sleep(JOB_RENEWAL).await;
            let path = format!("/v2/jobs/{}", job.job_key);
            let body = json!({"changeset": {"timeout": JOB_LEASE.as_millis()}});
            let _permit = self.commands.acquire().await;
            let renewal = Box::pin(self.api.json(Method::PATCH, &path, &body));
            let _ = tokio::time::timeout(JOB_RENEWAL, renewal).await;
        }
    }

    async fn report(&self, job: &Job, outcome: Outcome) {
        let activates = matches!(&outcome, Outcome::Step(step) if !step.activations.is_empty());
        let result = match self.send(job, outcome).await {
            // The job or an element is not found. If the job is left, it would time out and be repeated without end.
            Err(error) if activates && error.status == 404 => {
                let message = format!("a tool cannot be activated: {error}");
                self.send(job, Outcome::incident(message)).await
            }
            Err(error) if matches!(error.status.as_u16(), 400 | 413) => {
                let message = format!(
                    "the result cannot be stored: {error}; select a part of the response with resultExpression, or set \
                     storeResponse"
                );
                self.send(job, Outcome::incident(message)).await
            }
            other => other,
        };
        // A job that was cancelled meanwhile is not found.
        if let Some(error) = result.err().filter(|it| it.status != 404) {
            tracing::warn!(job = job.job_key, %error, "cannot report a connector's outcome; the call may be repeated");
        }
    }

    async fn send(&self, job: &Job, outcome: Outcome) -> Result<(), ApiError> {
        let (label, command, mut body) = outcome.into_command(job.retries);
        if let Some(token) = &job.job_lease_token {
            // The body is an object with other members.
            body.insert_str(1, &format!(r#""jobLeaseToken":{},"#, json!(token)));
        }
        let _permit = self.commands.acquire().await;
        let path = format!("/v2/jobs/{}/{command}", job.job_key);
        self.api.send(Method::POST, &path, "application/json", body.into()).await?;
        metrics::counter!("skep_connector_jobs_total", "type" => self.executor.descriptor.job_type, "outcome" => label).increment(1);
        Ok(())
    }
}
