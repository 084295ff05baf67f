//! From a command to processes and back: the engine, the worker, a run, and nothing left behind.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use skep_client::Client;
use skep_client::proto::CreateProcessInstanceRequest;
use skep_client::search_proto::SearchRequest;
use skep_rest_model::search::{Incident, SearchResult};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::signals::StopSignals;

use super::bench::Bench;
use super::history::UsedIds;
use super::orchestrator::Orchestrator;
use super::report::REPORT;
use super::{Settings, builds, cluster, models, report, work};
use crate::response::parse;

/// How long the engine may take until it serves.
const READY_MAX: Duration = Duration::from_secs(60);

/// Pause between two looks at a run.
const LOOK_PAUSE: Duration = Duration::from_millis(300);

/// What came of a test.
#[derive(Debug)]
pub struct Tested {
    /// Folder with the report.
    pub folder: PathBuf,
    /// As `report.json` has it.
    pub report: Value,
}

impl Tested {
    /// Whether the build passed.
    #[must_use]
    pub fn passed(&self) -> bool {
        self.report["result"] == "PASSED"
    }
}

/// An engine with a worker.
struct Stage {
    own: Option<Orchestrator>,
    bench: Arc<Bench>,
    workers: Vec<skep_client::WorkerHandle>,
}

impl Stage {
    async fn set(settings: &Settings, schedule: Option<Duration>) -> Result<Self, Failure> {
        settings.check_selection()?;
        let folder = &settings.folder;
        std::fs::create_dir_all(folder).map_err(|error| Failure::file("make", folder, error))?;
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
        let bench = Arc::new(Bench::new(&folder, client, settings));
        let workers = work::start(&bench);
        match &own {
            Some(own) => {
                note!("The tests run on {}, with the console at {}", own.address, own.console)
            }
            None => note!("The tests run on {address}"),
        }
        Ok(Self { own, bench, workers })
    }

    /// Ends worker and engine. What is at work ends with this program, or is finished before.
    async fn strike(self, finishes: bool) {
        for worker in self.workers {
            if finishes {
                worker.stop().await;
            }
        }
        if let Some(own) = self.own {
            own.stop().await;
        }
    }
}

async fn connect(connection: &ConnectionArgs) -> Result<Client, Failure> {
    let began = Instant::now();
    loop {
        let tried = match connection.connect().await {
            Ok(client) => client.topology().await.map(|_| client).map_err(Failure::from),
            Err(error) => Err(error),
        };
        match tried {
            Ok(client) => return Ok(client),
            Err(error) if error.is_access_error() || began.elapsed() > READY_MAX => {
                return Err(error);
            }
            Err(_) => tokio::time::sleep(LOOK_PAUSE).await,
        }
    }
}

/// See [`Settings::every`] and [`Settings::work`].
pub(super) async fn every(settings: &Settings, time: Option<Duration>) -> Result<(), Failure> {
    let mut stop = StopSignals::new()?;
    let stage = Stage::set(settings, time).await?;
    if let Some(time) = time {
        note!(
            "A test starts every {time:?}; ctrl-c stops this worker, and the tests wait for the \
             next one"
        );
    }
    stop.first().await;
    stage.strike(false).await;
    Ok(())
}

/// See [`Settings::once`].
pub(super) async fn once(settings: &Settings) -> Result<Tested, Failure> {
    let mut stop = StopSignals::new()?;
    let stage = Stage::set(settings, None).await?;
    let tested = tokio::select! {
        tested = test(&stage.bench, settings) => tested,
        () = stop.first() => Err(Failure::guided(
            13, "the test was interrupted".to_owned(), "Its clusters were destroyed; its folder has the results so far.",
        )),
    };
    let bench = Arc::clone(&stage.bench);
    let is_own = stage.own.is_some();
    stage.strike(false).await;
    if is_own && !settings.keep_failed || tested.is_err() {
        leave_nothing(&bench).await;
    }
    if is_own && !settings.keep_failed {
        // The report has what is wanted of them.
        for folder in ["engine", "steps", "clusters", "builds"] {
            let _ = std::fs::remove_dir_all(bench.folder.join(folder));
        }
    }
    tested
}

/// Runs the processes once, and waits for their report.
async fn test(bench: &Bench, settings: &Settings) -> Result<Tested, Failure> {
    let request = CreateProcessInstanceRequest::latest(models::TESTBENCH)
        .with_variables(settings.variables());
    // Read before the run can have results, so that its worker chooses the same id.
    let used = UsedIds::read(&bench.folder)?;
    let key = bench.client.create_process_instance(request).await?.process_instance_key;
    let folder = bench.run(&used.new_id(key));
    let mut told = BTreeSet::new();
    loop {
        if folder.join(REPORT).exists() {
            return Ok(Tested { report: report::read(&folder)?, folder });
        }
        // The engine may be away for a moment.
        for (incident, reason) in incidents(&bench.client).await.unwrap_or_default() {
            if !told.insert(incident.clone()) {
                continue;
            }
            if settings.on.is_none() {
                // Nobody else can repair what stands on an engine that ends with this command.
                return stuck(key, &folder, &reason);
            }
            note!(
                "A test is blocked by an incident: {reason}\nRepair it, then `skep resolve \
                 incident {incident}`"
            );
        }
        tokio::time::sleep(LOOK_PAUSE).await;
    }
}

fn stuck(key: i64, folder: &Path, reason: &str) -> Result<Tested, Failure> {
    let build = builds::Build { binary: PathBuf::new(), version: String::new() };
    if !folder.join(report::RUN).exists() {
        report::begin(folder, &build, "")?;
    }
    let failed = json!({ "testResult": "FAILED", "failureMessages": [reason] });
    report::finish(folder, &[failed])?;
    note!("Run {key} cannot continue: {reason}");
    Ok(Tested { report: report::read(folder)?, folder: folder.to_owned() })
}

/// Incidents of the tests' processes, with their messages.
async fn incidents(client: &Client) -> Result<Vec<(String, String)>, Failure> {
    let query = json!({
        "filter": { "state": "ACTIVE", "processDefinitionId": { "$in": models::PROCESSES } },
    });
    let request = SearchRequest {
        entity: "incidents".to_owned(),
        query: query.to_string(),
        history: true,
        ..SearchRequest::default()
    };
    let found: SearchResult<Incident> = parse(&client.search(request).await?.answer)?;
    Ok(found
        .items
        .into_iter()
        .map(|it| (it.incident_key.to_string(), it.error_message.into()))
        .collect())
}

/// Ends every cluster of the bench: whoever interrupted a test does not want any.
async fn leave_nothing(bench: &Bench) {
    let clusters = std::fs::read_dir(bench.folder.join("clusters")).into_iter().flatten().flatten();
    for entry in clusters {
        if let Err(failure) = cluster::destroy(&entry.path()).await {
            note!("{} was not destroyed: {}", entry.path().display(), failure.text());
        }
    }
    builds::clean(&bench.folder, "");
}
