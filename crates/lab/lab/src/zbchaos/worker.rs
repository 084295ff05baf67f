//! `zbchaos worker`: runs experiment steps for the chaos processes of an orchestrating cluster.
//!
//! It handles two job types: `zbchaos` runs a command in a child process, and `readExperiments` returns the built-in
//! experiments of a cluster plan.

use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::JobOutcome;
use skep_client::proto::ActivatedJob;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::signals::StopSignals;

use super::context::Context;
use super::kubernetes_obstacle;
use crate::automation::documents::{
    self, CLUSTER_VARIABLE, RELEASE_VARIABLE, SETTLE_SECONDS, STEP_JOB, Selection,
};
use crate::automation::job::{self, renewed};
use crate::automation::step;
use crate::automation::store::StepStore;
use crate::target::Target;

/// Retry backoff of a job when the cluster does not respond.
const BACKOFF: Duration = Duration::from_secs(5);

/// The step store's folder, inside the cluster's folder.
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
        let steps = StepStore::new(&context.target.folder()?.join(STEPS))?;
        let (owner, target) = (client.clone(), context.target.clone());
        let environment = target.environment();
        let runners = job::worker(&client, "zbchaos", STEP_JOB).start(move |job| {
            let (client, steps, environment) = (owner.clone(), steps.clone(), environment.clone());
            async move { renewed(&client, job.key, step::run(&job, &steps, &environment)).await }
        });
        let readers = job::worker(&client, "zbchaos", "readExperiments").start(move |job| {
            let target = target.clone();
            async move { read(&job, &target).await }
        });
        context.info(&format!("Working on zbchaos and readExperiments jobs of {address}"))?;
        stop.first().await;
        runners.stop().await;
        readers.stop().await;
        Ok(())
    }
}

/// A plan's experiments, for the version that the process names or the cluster reports.
pub(crate) async fn read(job: &ActivatedJob, target: &Target) -> JobOutcome {
    let variables: Value = serde_json::from_str(&job.variables).unwrap_or_default();
    let version = match variables["targetVersion"].as_str() {
        Some(version) => version.to_owned(),
        None => match async { target.gateways().await?.topology().await }.await {
            Ok(topology) => topology.gateway_version,
            Err(failure) => {
                let message = format!("the cluster does not say its version: {}", failure.text());
                return job::fail(job.retries - 1, BACKOFF, message);
            }
        },
    };
    let plan = variables["clusterPlan"].as_str().unwrap_or_default();
    let only: Vec<String> = serde_json::from_value(variables["only"].clone()).unwrap_or_default();
    let selection = Selection {
        plan,
        version: &version,
        only: &only,
        settle_seconds: variables["settle"].as_u64().unwrap_or(SETTLE_SECONDS),
        step_seconds_max: variables["stepSecondsMax"].as_u64(),
        is_remote: !variables[CLUSTER_VARIABLE].is_null(),
    };
    let mut found = documents::of_plan(&selection);
    if !variables[RELEASE_VARIABLE].is_null() {
        found.retain(|(path, document)| {
            let obstacle = kubernetes_obstacle(document);
            obstacle.inspect(|obstacle| note!("skipped {path}: {obstacle}")).is_none()
        });
    }
    if found.is_empty() {
        let message = format!("No experiments found for cluster plan '{plan}'");
        return job::fail(0, Duration::ZERO, message);
    }
    let found: Vec<Value> = found.into_iter().map(|(_, document)| document).collect();
    JobOutcome::complete_with(json!({ "experiments": found }))
}
