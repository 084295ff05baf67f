//! `zbchaos deploy`: deploys built-in or custom models, and starts workers.

mod multi_version;

use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use skep_client::ErrorKind;
use skep_client::proto::deployment::Metadata;
use skep_client::proto::{DeployResourceRequest, DeployResourceResponse};
use skep_terminal::failure::Failure;

use super::context::{Context, POLL_INTERVAL};
use super::{job_worker, models};

/// How long a deployment is retried; deploying is idempotent.
const RETRY_MAX: Duration = Duration::from_secs(60);

#[derive(Debug, Subcommand)]
pub(super) enum DeployCommand {
    /// Deploy a process model
    Process(ProcessArgs),
    /// Deploy successive versions of a process and its decision
    MultiVersion(multi_version::MultiVersionArgs),
    /// Start job workers for the built-in process
    Worker(WorkerArgs),
    /// Deploy the processes that run experiments
    #[command(after_help = "Example:\n  skep zbchaos deploy chaos")]
    Chaos,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep zbchaos deploy process
  skep zbchaos deploy process --processModelPath bpmn/msg-catch.bpmn
  skep zbchaos deploy process --processModelPath ./order.bpmn")]
pub(super) struct ProcessArgs {
    /// Model file, or a built-in model if the path contains `bpmn/`
    #[arg(long = "processModelPath", value_name = "PATH", default_value = "")]
    path: String,
}

impl ProcessArgs {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let path = if self.path.is_empty() { "bpmn/one_task.bpmn" } else { &self.path };
        let request = DeployResourceRequest::new(path, models::read(context, path)?);
        let answer = deploy(context, request).await?;
        let key = answer.deployments.iter().find_map(|deployed| match &deployed.metadata {
            Some(Metadata::Process(process)) => Some(process.process_definition_key),
            _ => None,
        });
        let key = key.unwrap_or(answer.key);
        context.info(&format!("Deployed given process model {path}, under key {key}!"))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos deploy worker --pollingDelay 86400000")]
pub(super) struct WorkerArgs {
    /// Polling interval in milliseconds; above one hour, workers get only streamed jobs
    #[arg(long = "pollingDelay", value_name = "MS", default_value_t = 1)]
    polling_delay: u64,

    /// Number of workers
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=20))]
    replicas: u32,
}

impl DeployCommand {
    /// The deployment of the built-in process.
    pub(super) fn one_task() -> Self {
        Self::Process(ProcessArgs { path: String::new() })
    }

    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Process(args) => args.run(context).await,
            Self::MultiVersion(args) => args.run(context).await,
            Self::Worker(args) => {
                job_worker::start(context, args.replicas, args.polling_delay).await?;
                let folder = context.target.folder()?.display();
                context.info(&format!(
                    "Worker successfully deployed to the current namespace: {folder}"
                ))
            }
            Self::Chaos => {
                let mut request = DeployResourceRequest::default();
                for name in ["actionRunner", "chaosExperiment", "chaosToolkit"] {
                    let name = format!("bpmn/chaos/{name}.bpmn");
                    let text = models::built_in(context, &name)?;
                    request = request.with_resource(name, text);
                }
                deploy(context, request).await?;
                context.info("Deployed successfully process models to run chaos experiments")
            }
        }
    }
}

/// Deploys, retrying when the outcome is unknown, and stores the resulting versions.
async fn deploy(
    context: &Context,
    request: DeployResourceRequest,
) -> Result<DeployResourceResponse, Failure> {
    let began = Instant::now();
    let answer = loop {
        let failure = match context.client().await {
            Ok(client) => match client.deploy_resource(request.clone()).await {
                Ok(answer) => break answer,
                Err(error) if !is_transient(error.kind()) => return Err(error.into()),
                Err(error) => error.into(),
            },
            Err(failure) if failure.is_access_error() => return Err(failure),
            Err(failure) => failure,
        };
        if began.elapsed() > RETRY_MAX {
            return Err(failure);
        }
        context.debug("No response to the deployment; retrying.")?;
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    context.store()?.change(|run| {
        let mut is_new = false;
        for deployed in &answer.deployments {
            let (known, id, version) = match &deployed.metadata {
                Some(Metadata::Process(it)) => {
                    (&mut run.processes, &it.bpmn_process_id, it.version)
                }
                Some(Metadata::Decision(it)) => {
                    (&mut run.decisions, &it.dmn_decision_id, it.version)
                }
                _ => continue,
            };
            is_new |= known.insert(id.clone(), version) != Some(version);
        }
        run.deployments += u64::from(is_new);
    })?;
    Ok(answer)
}

/// Whether a retry may succeed after this error.
pub(super) fn is_transient(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::Unavailable | ErrorKind::Exhausted)
}
