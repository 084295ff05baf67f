//! The jobs of the testbench's processes, by their types.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use skep_client::proto::{ActivatedJob, PublishMessageRequest};
use skep_client::{JobOutcome, Worker, WorkerHandle};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use super::bench::{Bench, Given};
use super::course::{self, Experiment, Place};
use super::history::UsedIds;
use super::sequential::{self, Demand};
use super::subject::{self, Subject};
use super::{builds, cluster, models, report};
use crate::automation::documents::STEP_JOB;
use crate::automation::renewal::{JOB_TIMEOUT, renewed};
use crate::automation::step::{self, Ground};
use crate::cluster::plan::PlanName;
use crate::zbchaos;

/// The error that a cluster cannot be had, as the model catches it.
const PREPARE_FAILED: &str = "prepareFailed";

/// Every type of job.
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

/// How long a failed job waits before it is tried again.
const BACKOFF: Duration = Duration::from_secs(5);

/// Why a job is not done.
enum Trouble {
    /// It may work later.
    Again(String),
    /// Somebody has to look.
    Stuck(String),
    /// The process knows what to do.
    Unprepared(String),
}

impl From<Failure> for Trouble {
    fn from(failure: Failure) -> Self {
        Self::Again(failure.text())
    }
}

/// Works on all of them.
pub(super) fn start(bench: &Arc<Bench>) -> Vec<WorkerHandle> {
    let worker = |job_type: &&str| {
        let bench = Arc::clone(bench);
        Worker::new(bench.client.clone(), *job_type)
            .with_name("testbench")
            .with_jobs_active_max(1)
            .with_job_timeout(JOB_TIMEOUT)
            .start(move |job| {
                let bench = Arc::clone(&bench);
                async move { renewed(&bench.client, job.key, work(&bench, &job)).await }
            })
    };
    TYPES.iter().map(worker).collect()
}

async fn work(bench: &Arc<Bench>, job: &ActivatedJob) -> JobOutcome {
    let given = match Given::of(job) {
        Ok(given) => given,
        Err(reason) => return outcome(job, Err(Trouble::Stuck(reason))),
    };
    let done = match job.r#type.as_str() {
        STEP_JOB => return step(bench, job, &given).await,
        "readExperiments" => {
            let scene = match Subject::of(bench, &given) {
                Ok(subject) => subject.scene().await,
                Err(reason) => return outcome(job, Err(Trouble::Stuck(reason))),
            };
            return zbchaos::read_experiments(job, scene).await;
        }
        "testbench-begin" => begin(bench, job, &given).await,
        "testbench-create-cluster" => create_cluster(bench, job, &given).await,
        "testbench-cluster-state" => cluster_state(bench, &given).await,
        "testbench-warm-up" => sequential_test(bench, &given, Demand::WARM_UP).await,
        "testbench-sequential-test" => sequential_test(bench, &given, Demand::TEST).await,
        "testbench-destroy-cluster" => destroy_cluster(bench, &given).await,
        "testbench-keep-cluster" => keep_cluster(bench, job, &given).await,
        "testbench-report" => write_report(bench, &given).await,
        "testbench-notify" => {
            note!("a test has not ended after 6 hours: run {}", given.value("run"));
            Ok(json!({}))
        }
        other => Err(Trouble::Stuck(format!("unknown job type '{other}'"))),
    };
    outcome(job, done)
}

fn outcome(job: &ActivatedJob, done: Result<Value, Trouble>) -> JobOutcome {
    let failed = |message: String, retries: i32| JobOutcome::Fail {
        message,
        retries: Some(retries),
        backoff: BACKOFF,
        variables: String::new(),
    };
    match done {
        Ok(variables) => JobOutcome::complete_with(variables),
        Err(Trouble::Again(reason)) => failed(reason, job.retries - 1),
        Err(Trouble::Stuck(reason)) => failed(reason, 0),
        Err(Trouble::Unprepared(reason)) => JobOutcome::Error {
            code: PREPARE_FAILED.to_owned(),
            variables: json!({ "failure": reason }).to_string(),
            message: reason,
        },
    }
}

/// The name of the cluster under test, unless the test starts its own.
fn existing_name(bench: &Bench, given: &Given) -> Result<Option<String>, Trouble> {
    if let Some(release) = bench.release(given).map_err(Trouble::Stuck)? {
        return Ok(Some(release.to_string()));
    }
    let existing = subject::existing(given).map_err(Trouble::Stuck)?;
    Ok(existing.map(|existing| existing.addresses.join(", ")))
}

async fn begin(bench: &Bench, job: &ActivatedJob, given: &Given) -> Result<Value, Trouble> {
    let run = UsedIds::read(&bench.folder)?.new_id(job.process_instance_key);
    if let Some(name) = existing_name(bench, given)? {
        let scene = Subject::of(bench, given).map_err(Trouble::Stuck)?.scene().await?;
        let build = builds::Build { binary: PathBuf::new(), version: scene.version().await? };
        report::begin(&bench.run(&run), &build, &name)?;
        return Ok(json!({ "run": run, "zeebeImage": build.version }));
    }
    let image = given.text("image").map_err(Trouble::Stuck)?;
    let build = builds::take(&bench.folder, image.as_ref(), &run).map_err(Trouble::Stuck)?;
    report::begin(&bench.run(&run), &build, image)?;
    Ok(json!({ "run": run, "binary": build.binary, "zeebeImage": build.version }))
}

async fn create_cluster(
    bench: &Bench,
    job: &ActivatedJob,
    given: &Given,
) -> Result<Value, Trouble> {
    let plan = given.text("clusterPlan").map_err(Trouble::Stuck)?;
    let known: PlanName = serde_json::from_value(json!(plan)).map_err(|_| {
        Trouble::Unprepared(format!(
            "There is no cluster plan '{plan}': see `skep cluster start --help`"
        ))
    })?;
    let id = format!("{}-{}", known.text(), job.process_instance_key);
    if let Some(name) = existing_name(bench, given)? {
        // What is remembered of the test goes there.
        let folder = bench.cluster(&id);
        std::fs::create_dir_all(&folder).map_err(|error| Failure::file("make", &folder, error))?;
        return Ok(json!({ "clusterId": id, "clusterName": name }));
    }
    let binary = given.text("binary").map_err(Trouble::Stuck)?;
    cluster::create(binary.as_ref(), &bench.cluster(&id), known.text(), given.is("hasNamespaces"))
        .await
        .map_err(Trouble::Unprepared)?;
    note!("{plan}: the cluster is {}", bench.cluster(&id).display());
    Ok(json!({ "clusterId": id, "clusterName": id }))
}

async fn cluster_state(bench: &Bench, given: &Given) -> Result<Value, Trouble> {
    let subject = Subject::of(bench, given).map_err(Trouble::Stuck)?;
    Ok(match course::blocking(move || subject.trouble()).await?? {
        None => json!({ "clusterStatus": "Healthy" }),
        Some(trouble) => json!({ "clusterStatus": trouble }),
    })
}

async fn sequential_test(bench: &Bench, given: &Given, demand: Demand) -> Result<Value, Trouble> {
    let subject = Subject::of(bench, given).map_err(Trouble::Stuck)?;
    let report = sequential::test(&subject.scene().await?, demand).await?;
    if demand == Demand::TEST {
        return Ok(json!({ "testReport": report }));
    }
    match report["failureMessages"][0].as_str() {
        None => Ok(json!({})),
        Some(reason) => {
            Err(Trouble::Unprepared(format!("The warm-up of the cluster failed: {reason}")))
        }
    }
}

/// A step of an experiment, with a witness beside it.
async fn step(bench: &Bench, job: &ActivatedJob, given: &Given) -> JobOutcome {
    let (place, subject) = match (Place::of(given), Subject::of(bench, given)) {
        (Ok(place), Ok(subject)) => (place, subject),
        (Err(reason), _) | (_, Err(reason)) => {
            return outcome(job, Err(Trouble::Stuck(reason)));
        }
    };
    let ledger = match bench.ledger(&place.run) {
        Ok(ledger) => ledger,
        Err(failure) => return outcome(job, Err(failure.into())),
    };
    let environment = match course::enter(bench, &place, &subject, Experiment::of(given)).await {
        Ok(environment) => environment,
        Err(failure) => return outcome(job, Err(failure.into())),
    };
    let ground = Ground { ledger: &ledger, environment };
    let done = step::run(job, &ground).await;
    let failure = match &done {
        JobOutcome::Fail { message, .. } => Some(message.as_str()),
        _ => None,
    };
    if let Some(course) = bench.courses.lock().get_mut(&place.cluster) {
        course.done(failure);
    }
    done
}

async fn destroy_cluster(bench: &Arc<Bench>, given: &Given) -> Result<Value, Trouble> {
    // A cluster that could not be prepared has no id.
    if given.value("clusterId").is_null() {
        return Ok(json!({}));
    }
    let id = given.id("clusterId").map_err(Trouble::Stuck)?;
    course::leave(bench, id, &Subject::of(bench, given).map_err(Trouble::Stuck)?).await?;
    cluster::destroy(&bench.cluster(id)).await?;
    // Those of the next plan are not to be taken for this one's.
    Ok(json!({ "clusterId": null }))
}

async fn keep_cluster(
    bench: &Arc<Bench>,
    job: &ActivatedJob,
    given: &Given,
) -> Result<Value, Trouble> {
    if given.value("clusterId").is_null() {
        return Ok(json!({}));
    }
    let id = given.id("clusterId").map_err(Trouble::Stuck)?;
    let subject = Subject::of(bench, given).map_err(Trouble::Stuck)?;
    course::leave(bench, id, &subject).await?;
    if let Some(name) = existing_name(bench, given)? {
        note!("{name} is as the test left it, without faults");
        cluster::destroy(&bench.cluster(id)).await?;
        return Ok(json!({ "clusterId": null }));
    }
    let variables = json!({
        "clusterId": id, "folder": bench.cluster(id), "testReport": given.value("testReport"),
    });
    let message = PublishMessageRequest::new(models::CLUSTER_FAILED, "")
        .with_message_id(job.key.to_string())
        .with_time_to_live(Duration::from_secs(60))
        .with_variables(variables);
    bench.client.publish_message(message).await.map_err(Failure::from)?;
    note!("the cluster is kept for analysis: {}", bench.cluster(id).display());
    Ok(json!({}))
}

async fn write_report(bench: &Arc<Bench>, given: &Given) -> Result<Value, Trouble> {
    let run = given.id("run").map_err(Trouble::Stuck)?;
    let results = given.value("testResults").as_array().cloned().unwrap_or_default();
    let result = report::finish(&bench.run(run), &results)?;
    // The console shows what stands in the process.
    let report = report::read(&bench.run(run))?;
    builds::clean(&bench.folder, "");
    if let Some(url) = given.value("webhook").as_str() {
        skep_chaos::post(url, &report).await.map_err(|reason| {
            let url = skep_http::redact(url);
            Trouble::Again(format!("the result cannot be sent to {url}: {reason}"))
        })?;
    }
    Ok(json!({ "aggregatedTestResult": result, "report": report }))
}
