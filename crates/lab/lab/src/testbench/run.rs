//! Runs the testbench from the command line: starts the engine and the worker, awaits a run, and cleans up.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use skep_client::Client;
use skep_client::proto::CreateProcessInstanceRequest;
use skep_rest_model::search::Incident;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::signals::StopSignals;

use super::context::Context;
use super::history::UsedIds;
use super::orchestrator::Orchestrator;
use super::report::REPORT;
use super::{Settings, builds, cluster, models, report, work};
use crate::files;
use crate::retry::{Attempt, retry};
use crate::target::search;

/// Timeout for the engine to become ready.
const READY_MAX: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(300);

#[derive(Debug)]
pub(crate) struct TestResult {
    /// Folder with the report.
    pub(crate) folder: PathBuf,
    /// The content of `report.json`.
    pub(crate) report: Value,
}

/// An engine with a worker.
struct Session {
    own: Option<Orchestrator>,
    context: Arc<Context>,
    workers: Vec<skep_client::WorkerHandle>,
}

impl Session {
    async fn start(settings: &Settings, schedule: Option<Duration>) -> Result<Self, Failure> {
        settings.check_selection()?;
        let folder = &settings.folder;
        files::create_dir(folder)?;
        let folder = crate::cluster::admin::full_path(folder)?;
        let own = match &settings.on {
            Some(_) => None,
            None => Some(Orchestrator::start(&folder.join("engine"))?),
        };
        let address = own
            .as_ref()
            .map_or_else(|| settings.on.clone().unwrap_or_default(), |own| own.address.clone());
        // Credentials are for one cluster: that under test if one is named, else the orchestrator.
        let connection = match (&settings.on, &settings.existing) {
            (Some(_), None) if settings.release.is_none() => settings.connection.clone(),
            _ => ConnectionArgs::anonymous(),
        };
        let client = connect(&connection.to(&address)).await?;
        let variables = settings.variables();
        models::deploy(&client, schedule.map(|time| (time, &variables))).await?;
        let context = Arc::new(Context::new(&folder, client, settings));
        let workers = work::start(&context);
        match &own {
            Some(own) => {
                note!("The tests run on {}, with the console at {}", own.address, own.console)
            }
            None => note!("The tests run on {address}"),
        }
        Ok(Self { own, context, workers })
    }

    /// Stops the workers without waiting for their jobs, and then the engine.
    async fn stop(self) {
        drop(self.workers);
        if let Some(own) = self.own {
            own.stop().await;
        }
    }
}

async fn connect(connection: &ConnectionArgs) -> Result<Client, Failure> {
    let connect = async || {
        let client = connection.connect().await?;
        client.topology().await?;
        Ok(client)
    };
    retry(READY_MAX, POLL_INTERVAL, async || Attempt::unless_denied(connect().await)).await
}

/// Works on the jobs of tests until it is interrupted. With an interval, it also starts a test that often.
pub(crate) async fn every(settings: &Settings, time: Option<Duration>) -> Result<(), Failure> {
    let mut stop = StopSignals::new()?;
    let session = Session::start(settings, time).await?;
    if let Some(time) = time {
        note!(
            "A test starts every {time:?}; ctrl-c stops this worker, and the tests wait for the \
             next one"
        );
    }
    stop.first().await;
    session.stop().await;
    Ok(())
}

/// Runs one test. A build that fails is reported in the result, not as an error.
pub(crate) async fn once(settings: &Settings) -> Result<TestResult, Failure> {
    let mut stop = StopSignals::new()?;
    let session = Session::start(settings, None).await?;
    let result = tokio::select! {
        result = test(&session.context, settings) => result,
        () = stop.first() => Err(Failure::guided(
            13, "the test was interrupted".to_owned(), "Its clusters were destroyed; its folder has the results so far.",
        )),
    };
    let context = Arc::clone(&session.context);
    let is_own = session.own.is_some();
    session.stop().await;
    if is_own && !settings.keep_failed || result.is_err() {
        destroy_clusters(&context).await;
    }
    if is_own && !settings.keep_failed {
        // The report has everything needed from these folders.
        for folder in ["engine", "steps", "clusters", "builds"] {
            let _ = std::fs::remove_dir_all(context.folder.join(folder));
        }
    }
    result
}

/// Runs the processes once, and waits for their report.
async fn test(context: &Context, settings: &Settings) -> Result<TestResult, Failure> {
    let request = CreateProcessInstanceRequest::latest(models::TESTBENCH)
        .with_variables(settings.variables());
    // Read before the run can have results, so that its worker chooses the same id.
    let used = UsedIds::read(&context.folder)?;
    let key = context.client.create_process_instance(request).await?.process_instance_key;
    let folder = context.run(&used.new_id(key));
    let mut reported = BTreeSet::new();
    loop {
        if folder.join(REPORT).exists() {
            return Ok(TestResult { report: report::read(&folder)?, folder });
        }
        // The engine may be down briefly.
        for (incident, reason) in incidents(&context.client).await.unwrap_or_default() {
            if !reported.insert(incident.clone()) {
                continue;
            }
            if settings.on.is_none() {
                // Nobody can resolve an incident on an engine that exits with this command.
                return stuck(key, &folder, &reason);
            }
            note!(
                "A test is blocked by an incident: {reason}\nRepair it, then `skep resolve \
                 incident {incident}`"
            );
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn stuck(key: i64, folder: &Path, reason: &str) -> Result<TestResult, Failure> {
    if !folder.join(report::RUN).exists() {
        report::begin(folder, "", "")?;
    }
    let failed = json!({ "testResult": "FAILED", "failureMessages": [reason] });
    report::finish(folder, &[failed])?;
    note!("Run {key} cannot continue: {reason}");
    Ok(TestResult { report: report::read(folder)?, folder: folder.to_owned() })
}

/// Incidents of the tests' processes, with their messages.
async fn incidents(client: &Client) -> Result<Vec<(String, String)>, Failure> {
    let query = json!({
        "filter": { "state": "ACTIVE", "processDefinitionId": { "$in": models::PROCESSES } },
    });
    let found: Vec<Incident> = search(client, "incidents", &query).await?;
    Ok(found.into_iter().map(|it| (it.incident_key.to_string(), it.error_message.into())).collect())
}

/// Destroys all of the testbench's clusters, after an interrupted test.
async fn destroy_clusters(context: &Context) {
    let clusters =
        std::fs::read_dir(context.folder.join("clusters")).into_iter().flatten().flatten();
    for entry in clusters {
        if let Err(failure) = cluster::destroy(&entry.path()).await {
            note!("{} was not destroyed: {}", entry.path().display(), failure.text());
        }
    }
    builds::clean(&context.folder);
}
