//! The job handlers of the testbench's processes.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use skep_client::proto::{ActivatedJob, PublishMessageRequest};
use skep_client::{JobOutcome, WorkerHandle};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use super::context::{Context, Variables};
use super::history::UsedIds;
use super::sequential::{self, Parameters};
use super::{builds, cluster, models, report, sequence};
use crate::automation::documents::STEP_JOB;
use crate::automation::job::{self, renewed};
use crate::automation::step;
use crate::cluster::plan::PlanName;
use crate::{files, zbchaos};

/// The BPMN error code for a cluster that cannot be prepared.
const PREPARE_FAILED: &str = "prepareFailed";

const TYPES: [&str; 11] = [
    STEP_JOB,
    "readExperiments",
    "testbench-begin",
    "testbench-create-cluster",
    "testbench-cluster-state",
    "testbench-warm-up",
    "testbench-sequential-test",
    "testbench-destroy-cluster",
    "testbench-keep-cluster",
    "testbench-report",
    "testbench-notify",
];

/// Retry backoff of a failed job.
const BACKOFF: Duration = Duration::from_secs(5);

/// Why a job failed.
enum JobError {
    /// A transient failure.
    Retry(String),
    /// A failure that needs an operator.
    Incident(String),
    /// Thrown as a BPMN error, which the process catches.
    PrepareFailed(String),
}

impl From<Failure> for JobError {
    fn from(failure: Failure) -> Self {
        Self::Retry(failure.text())
    }
}

/// An invalid variable, or a build that cannot be used.
impl From<String> for JobError {
    fn from(reason: String) -> Self {
        Self::Incident(reason)
    }
}

/// Starts workers for all job types.
pub(super) fn start(context: &Arc<Context>) -> Vec<WorkerHandle> {
    let worker = |job_type: &&str| {
        let context = Arc::clone(context);
        job::worker(&context.client, "testbench", job_type).start(move |job| {
            let context = Arc::clone(&context);
            async move {
                let done = renewed(&context.client, job.key, work(&context, &job)).await;
                done.unwrap_or_else(|error| error.outcome(&job))
            }
        })
    };
    TYPES.iter().map(worker).collect()
}

async fn work(context: &Context, job: &ActivatedJob) -> Result<JobOutcome, JobError> {
    let variables = Variables::of(job)?;
    let done = match job.r#type.as_str() {
        STEP_JOB => return step(context, job, &variables).await,
        "readExperiments" => {
            return Ok(zbchaos::read_experiments(job, &context.target(&variables)?).await);
        }
        "testbench-begin" => begin(context, job, &variables).await,
        "testbench-create-cluster" => create_cluster(context, job, &variables).await,
        "testbench-cluster-state" => cluster_state(context, &variables).await,
        "testbench-warm-up" => sequential_test(context, &variables, Parameters::WARM_UP).await,
        "testbench-sequential-test" => sequential_test(context, &variables, Parameters::TEST).await,
        "testbench-destroy-cluster" => destroy_cluster(context, &variables).await,
        "testbench-keep-cluster" => keep_cluster(context, job, &variables).await,
        "testbench-report" => write_report(context, &variables).await,
        "testbench-notify" => {
            note!("a test has not ended after 6 hours: run {}", variables.value("run"));
            Ok(json!({}))
        }
        other => Err(JobError::Incident(format!("unknown job type '{other}'"))),
    };
    done.map(JobOutcome::complete_with)
}

impl JobError {
    fn outcome(self, job: &ActivatedJob) -> JobOutcome {
        match self {
            Self::Retry(reason) => job::fail(job.retries - 1, BACKOFF, reason),
            Self::Incident(reason) => job::fail(0, BACKOFF, reason),
            Self::PrepareFailed(reason) => JobOutcome::Error {
                code: PREPARE_FAILED.to_owned(),
                variables: json!({ "failure": reason }).to_string(),
                message: reason,
            },
        }
    }
}

async fn begin(
    context: &Context,
    job: &ActivatedJob,
    variables: &Variables,
) -> Result<Value, JobError> {
    let run = UsedIds::read(&context.folder)?.new_id(job.process_instance_key);
    if let Some((target, name)) = context.existing(variables)? {
        let version = target.gateways().await?.topology().await?.gateway_version;
        report::begin(&context.run(&run), &version, &name)?;
        return Ok(json!({ "run": run, "zeebeImage": version }));
    }
    let image = variables.text("image")?;
    let build = builds::take(&context.folder, image.as_ref(), &run)?;
    report::begin(&context.run(&run), &build.version, image)?;
    Ok(json!({ "run": run, "binary": build.binary, "zeebeImage": build.version }))
}

async fn create_cluster(
    context: &Context,
    job: &ActivatedJob,
    variables: &Variables,
) -> Result<Value, JobError> {
    let plan = variables.text("clusterPlan")?;
    let known: PlanName = serde_json::from_value(json!(plan)).map_err(|_| {
        JobError::PrepareFailed(format!(
            "There is no cluster plan '{plan}': see `skep cluster start --help`"
        ))
    })?;
    let id = format!("{}-{}", known.text(), job.process_instance_key);
    if let Some((_, name)) = context.existing(variables)? {
        // The test's state is stored there.
        files::create_dir(&context.cluster(&id))?;
        return Ok(json!({ "clusterId": id, "clusterName": name }));
    }
    let binary = variables.text("binary")?;
    let (folder, has_namespaces) = (context.cluster(&id), variables.value("hasNamespaces") == true);
    let created = cluster::create(binary.as_ref(), &folder, known.text(), has_namespaces).await;
    created.map_err(JobError::PrepareFailed)?;
    note!("{plan}: the cluster is {}", folder.display());
    Ok(json!({ "clusterId": id, "clusterName": id }))
}

async fn cluster_state(context: &Context, variables: &Variables) -> Result<Value, JobError> {
    let target = context.target(variables)?;
    let unready = sequence::blocking(move || target.unready()).await??;
    Ok(json!({ "clusterStatus": unready.as_deref().unwrap_or("Healthy") }))
}

async fn sequential_test(
    context: &Context,
    variables: &Variables,
    parameters: Parameters,
) -> Result<Value, JobError> {
    let target = context.target(variables)?;
    let report = sequential::test(&target.gateways().await?, parameters).await?;
    if parameters == Parameters::TEST {
        return Ok(json!({ "testReport": report }));
    }
    match report["failureMessages"][0].as_str() {
        None => Ok(json!({})),
        Some(reason) => {
            Err(JobError::PrepareFailed(format!("The warm-up of the cluster failed: {reason}")))
        }
    }
}

/// Runs a step of an experiment, with a witness beside it.
async fn step(
    context: &Context,
    job: &ActivatedJob,
    variables: &Variables,
) -> Result<JobOutcome, JobError> {
    let (id, run, target) =
        (variables.id("clusterId")?, variables.id("run")?, context.target(variables)?);
    let steps = context.steps(run)?;
    let environment = sequence::enter(context, (id, run), &target, variables).await?;
    let done = step::run(job, &steps, &environment).await;
    let failure = match &done {
        JobOutcome::Fail { message, .. } => Some(message.as_str()),
        _ => None,
    };
    if let Some(sequence) = context.sequences.lock().get_mut(id) {
        sequence.done(failure);
    }
    Ok(done)
}

async fn destroy_cluster(context: &Context, variables: &Variables) -> Result<Value, JobError> {
    // A cluster that could not be prepared has no id.
    if variables.value("clusterId").is_null() {
        return Ok(json!({}));
    }
    let id = variables.id("clusterId")?;
    sequence::leave(context, id, &context.target(variables)?, variables).await?;
    cluster::destroy(&context.cluster(id)).await?;
    // Keep the next plan from using this cluster's id.
    Ok(json!({ "clusterId": null }))
}

async fn keep_cluster(
    context: &Context,
    job: &ActivatedJob,
    variables: &Variables,
) -> Result<Value, JobError> {
    if variables.value("clusterId").is_null() {
        return Ok(json!({}));
    }
    let id = variables.id("clusterId")?;
    let target = context.target(variables)?;
    sequence::leave(context, id, &target, variables).await?;
    if let Some((_, name)) = context.existing(variables)? {
        note!("{name} is as the test left it, without faults");
        cluster::destroy(&context.cluster(id)).await?;
        return Ok(json!({ "clusterId": null }));
    }
    let variables = json!({
        "clusterId": id, "folder": context.cluster(id), "testReport": variables.value("testReport"),
    });
    let message = PublishMessageRequest::new(models::CLUSTER_FAILED, "")
        .with_message_id(job.key.to_string())
        .with_time_to_live(Duration::from_secs(60))
        .with_variables(variables);
    context.client.publish_message(message).await.map_err(Failure::from)?;
    note!("the cluster is kept for analysis: {}", context.cluster(id).display());
    Ok(json!({}))
}

async fn write_report(context: &Context, variables: &Variables) -> Result<Value, JobError> {
    let run = variables.id("run")?;
    let results = variables.value("testResults").as_array().cloned().unwrap_or_default();
    let result = report::finish(&context.run(run), &results)?;
    // The console shows the process variables.
    let report = report::read(&context.run(run))?;
    builds::clean(&context.folder);
    if let Some(url) = variables.value("webhook").as_str() {
        skep_chaos::post(url, &report).await.map_err(|reason| {
            let url = skep_http::redact(url);
            JobError::Retry(format!("the result cannot be sent to {url}: {reason}"))
        })?;
    }
    Ok(json!({ "aggregatedTestResult": result, "report": report }))
}
