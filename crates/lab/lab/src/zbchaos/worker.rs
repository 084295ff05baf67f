//! `zbchaos worker`: runs the steps of experiments for chaos processes of an orchestrating cluster.
//!
//! Two job types: `zbchaos` runs a verb as a process of its own, `readExperiments` gives the built-in
//! experiments of a cluster plan.

use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::proto::ActivatedJob;
use skep_client::{JobOutcome, Worker};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::signals::StopSignals;

use super::context::Context;
use super::kubernetes_obstacle;
use crate::automation::documents::{self, RELEASE_VARIABLE, SETTLE_SECONDS, STEP_JOB, Wanted};
use crate::automation::ledger::Ledger;
use crate::automation::renewal::{JOB_TIMEOUT, renewed};
use crate::automation::step::{self, Ground};
use crate::witness::Scene;

/// How long a job waits before the cluster is asked again.
const BACKOFF: Duration = Duration::from_secs(5);

/// Folder in that of the cluster, for what became of steps.
const STEPS: &str = "steps";

#[derive(Debug, Args)]
#[command(
    after_help = "The orchestrating cluster is CHAOS_AUTOMATION_CLUSTER_ADDRESS, or --address; the cluster under test is --dir.

Example:
  skep zbchaos worker --dir ./skep-cluster --orchestrator 127.0.0.1:26500"
)]
pub(super) struct WorkerArgs {
    /// gRPC address of the cluster that orchestrates the experiments
    #[arg(long, env = "CHAOS_AUTOMATION_CLUSTER_ADDRESS", value_name = "HOST:PORT")]
    orchestrator: Option<String>,
}

impl WorkerArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let address = self.orchestrator.unwrap_or_else(|| context.connection.address());
        let mut stop = StopSignals::new()?;
        let client = context.connection.to(&address).connect().await?;
        let cluster = context.target.folder()?.to_owned();
        let ledger = Arc::new(Ledger::new(&cluster.join(STEPS))?);
        let worker = |job_type: &str| {
            Worker::new(client.clone(), job_type)
                .with_name("zbchaos")
                .with_jobs_active_max(1)
                .with_job_timeout(JOB_TIMEOUT)
        };
        let (owner, troubled) = (client.clone(), cluster.as_os_str().to_owned());
        let steps = worker(STEP_JOB).start(move |job| {
            let (client, ledger) = (owner.clone(), ledger.clone());
            let environment = vec![("SKEP_CLUSTER_DIR", troubled.clone())];
            async move {
                let ground = Ground { ledger: &ledger, environment };
                renewed(&client, job.key, step::run(&job, &ground)).await
            }
        });
        let readers = worker("readExperiments").start(move |job| {
            let cluster = cluster.clone();
            async move { read(&job, Scene::of(&cluster)).await }
        });
        context.say.line(&format!("Working on zbchaos and readExperiments jobs of {address}"))?;
        stop.first().await;
        steps.stop().await;
        readers.stop().await;
        Ok(())
    }
}

/// The experiments of a plan, for the version that the process names or the cluster says.
pub(crate) async fn read(job: &ActivatedJob, cluster: Result<Scene, Failure>) -> JobOutcome {
    let variables: Value = serde_json::from_str(&job.variables).unwrap_or_default();
    let version = match (variables["targetVersion"].as_str(), cluster) {
        (Some(version), _) => Ok(version.to_owned()),
        (None, Ok(scene)) => scene.version().await,
        (None, Err(failure)) => Err(failure),
    };
    let version = match version {
        Ok(version) => version,
        Err(failure) => {
            return JobOutcome::Fail {
                retries: Some(job.retries - 1),
                backoff: BACKOFF,
                message: format!("the cluster does not say its version: {}", failure.text()),
                variables: String::new(),
            };
        }
    };
    let plan = variables["clusterPlan"].as_str().unwrap_or_default();
    let only: Vec<String> = serde_json::from_value(variables["only"].clone()).unwrap_or_default();
    let settle_seconds = variables["settle"].as_u64().unwrap_or(SETTLE_SECONDS);
    let step_seconds_max = variables["stepSecondsMax"].as_u64();
    let by_address = !variables["existingCluster"].is_null();
    let wanted = Wanted {
        plan,
        version: &version,
        only: &only,
        settle_seconds,
        step_seconds_max,
        by_address,
    };
    let mut found = documents::of_plan(&wanted);
    if !variables[RELEASE_VARIABLE].is_null() {
        found.retain(|(path, document)| {
            let obstacle = kubernetes_obstacle(document);
            obstacle.inspect(|obstacle| note!("skipped {path}: {obstacle}")).is_none()
        });
    }
    if found.is_empty() {
        return JobOutcome::Fail {
            retries: Some(0),
            backoff: Duration::ZERO,
            message: format!("No experiments found for cluster plan '{plan}'"),
            variables: String::new(),
        };
    }
    let found: Vec<Value> = found.into_iter().map(|(_, document)| document).collect();
    JobOutcome::complete_with(json!({ "experiments": found }))
}
