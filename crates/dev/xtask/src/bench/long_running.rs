//! `--long-running`: many waiting instances of many definitions, and what background work does to a small neighbour.

mod site;

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, UNIX_EPOCH};

use serde_json::{Value, json};

use super::{Options, brokers};
use crate::package::files;
use crate::shell::{self, Outcome};
use site::{MEMORY, Observed, POLL, Site, until};

const PROCESSES: u64 = 1_000;
const VERSIONS: u64 = 20;

/// Instances that are created, by so many clients, to measure the CPU time of one.
const SAMPLE: u64 = 20_000;
const CLIENTS: u64 = 8;

/// A tenth of the instances.
const CANCELLED_VERSIONS: [u64; 2] = [4, 5];

/// A further version, whose timers fire at once. It gets as many instances as are cancelled.
const DUE_VERSION: u64 = VERSIONS + 1;

/// The timers of all others.
const LONG_WAIT: Duration = Duration::from_secs(900 * 86_400);

/// The longest time for which a view defers a write.
const VIEW_DELAY: Duration = Duration::from_secs(3);

/// Checkpoints that are observed: one is too short for a p99.
const CHECKPOINTS: u64 = 3;

/// A view that is so few records behind has caught up: the neighbour keeps writing.
const LAG_RECORDS: u64 = 20_000;

/// More records than the neighbour writes between two polls.
const QUIET_RECORDS: u64 = 1_000;

/// Measures a table for one server, and one for three brokers.
pub(super) fn run(binary: &Path, folder: &Path, options: &Options) -> Result<String, String> {
    let (folder, mut report) = (folder.join("long-running"), String::new());
    for (name, count) in [("one server", 1), ("three brokers", brokers::COUNT)] {
        if options.wants(name) {
            let port = options.sizing.first_port;
            let mut site = Site::start(binary, &folder, port, count)?;
            let start_empty =
                || Site::start(binary, &folder.join("empty"), port + 4 * count, count);
            report += &format!("{name}, {}\n", measure(&mut site, start_empty, options)?);
        }
    }
    files::empty_folder(&folder)?;
    Ok(report)
}

fn measure(
    site: &mut Site,
    start_empty: impl Fn() -> Result<Site, String>,
    options: &Options,
) -> Result<String, String> {
    let signals = options.waiting.div_ceil(PROCESSES * VERSIONS);
    prepare(site)?;
    let filling = site.observe(|| {
        (1..=VERSIONS)
            .try_for_each(|version| fill(site, version, signals, epoch_seconds_in(LONG_WAIT)))
    })?;
    let idle = site.observe(|| {
        sleep(Duration::from_secs(options.seconds.into()));
        Ok(())
    })?;
    // Not right after the searches of the filling: a view that is searched writes more often.
    let [empty, full] = compare_cpu(&start_empty()?, site)?;
    let mut table = format!(
        "{} waiting instances, --memory {MEMORY}. CPU per new instance: {} us when empty, {} us when full, ratio {:.2}.\n\n\
         | phase | duration | neighbour p99 | to idle | slowest | failed | anonymous memory |\n|---|---|---|---|---|---|---|\n",
        signals * PROCESSES * VERSIONS + SAMPLE,
        empty.as_micros(),
        full.as_micros(),
        full.div_duration_f64(empty)
    );
    table += &(row("idle", &idle, &idle) + &row("filling", &filling, &idle));
    eprint!("{table}");
    let mut report = |name, seen: Observed| {
        let row = row(name, &seen, &idle);
        eprint!("{row}");
        table += &row;
    };
    report("checkpoints", observe_checkpoints(site)?);
    report(
        "state digest",
        site.observe(|| site.management[0].get("/actuator/partitions/state").map(drop))?,
    );
    report("backup", site.observe(|| back_up(site))?);
    // Creating them takes about a tenth as long as the filling.
    await_due_timers(site, 2 * signals, filling.duration / 6 + Duration::from_secs(5))?;
    report("due timers", site.observe(|| until_none(site, &active(&[DUE_VERSION])))?);
    report("batch cancellation", site.observe(|| cancel(site))?);
    site.brokers.restart_with(&["--history", "1s"])?;
    report("retention", site.observe(|| until_none(site, &json!({"state": "TERMINATED"})))?);
    Ok(table)
}

fn prepare(site: &Site) -> Outcome {
    let neighbour = include_str!("long_running/neighbour.xml");
    site.client().deploy(std::iter::once(("neighbour.bpmn".to_owned(), neighbour.to_owned())))?;
    deploy(site, 1)
}

fn epoch_seconds_in(wait: Duration) -> u64 {
    (UNIX_EPOCH.elapsed().unwrap_or_default() + wait).as_secs()
}

/// Creates instances whose timers are all due after this time, and waits for it. A cluster has no virtual clock.
fn await_due_timers(site: &Site, signals: u64, wait: Duration) -> Outcome {
    let due = epoch_seconds_in(wait);
    fill(site, DUE_VERSION, signals, due)?;
    let left = Duration::from_secs(due).checked_sub(UNIX_EPOCH.elapsed().unwrap_or_default());
    sleep(left.ok_or("the timers were due before all existed; repeat the run on an idle machine")?);
    Ok(())
}

fn observe_checkpoints(site: &Site) -> Result<Observed, String> {
    (0..CHECKPOINTS).try_fold(Observed::default(), |all, n| {
        // The changes that it writes.
        create(site, &format!("changed-{n}"), SAMPLE / 4)?;
        Ok(all.and(site.observe(|| checkpoint(site))?))
    })
}

fn row(name: &str, seen: &Observed, idle: &Observed) -> String {
    format!(
        "| {name} | {:.1} s | {:.1} ms | {:.1} | {} ms | {} | {} MB |\n",
        seen.duration.as_secs_f64(),
        seen.percentile(99).as_secs_f64() * 1_000.0,
        seen.percentile(99).div_duration_f64(idle.percentile(99)),
        seen.percentile(100).as_millis(),
        seen.failures,
        seen.anonymous_mb
    )
}

fn deploy(site: &Site, version: u64) -> Outcome {
    let model = include_str!("long_running/waiting.xml").replace("$VERSION", &version.to_string());
    let file = |n| (format!("p{n}.bpmn"), model.replace("$ID", &format!("p{n}")));
    (0..PROCESSES)
        .step_by(50)
        .try_for_each(|first| site.client().deploy((first..first + 50).map(file)))?;
    // A signal starts the latest version that its partition has.
    until("the deployments", || {
        Ok(site.management[0].get("/actuator/distributions")?["distributions"] == json!([]))
    })
}

/// Each signal starts an instance of every process.
fn fill(site: &Site, version: u64, signals: u64, due: u64) -> Outcome {
    deploy(site, version)?;
    let (client, process) = (site.client(), format!("p{}", PROCESSES - 1));
    let filter = json!({"processDefinitionId": process, "processDefinitionVersion": version, "hasIncident": false});
    let search = json!({"filter": filter, "page": {"limit": 1}});
    for n in 0..signals {
        let variables = json!({"order": format!("{version}-{n}"), "due": due});
        client.post(
            "/v2/signals/broadcast",
            &json!({"signalName": "fill", "variables": variables}),
        )?;
    }
    until("the instances", || {
        let found =
            client.post("/v2/process-instances/search", &search)?["page"]["totalItems"].as_u64();
        Ok(found >= Some(signals))
    })?;
    eprintln!("version {version} has its instances");
    await_views(site)
}

fn await_views(site: &Site) -> Outcome {
    // Queued steps and subscriptions on other partitions outlast the requests that caused them.
    until("the views", || {
        let before = site.records()?;
        sleep(POLL);
        let is_quiet = site.records()? < before + QUIET_RECORDS;
        Ok(is_quiet && site.metric("skep_view_lag_records")? < LAG_RECORDS)
    })
}

fn create(site: &Site, name: &str, count: u64) -> Outcome {
    shell::in_parallel("a client", 0..CLIENTS, |first| {
        let client = site.client();
        (0..count).filter(|n| n % CLIENTS == first).try_for_each(|n| {
            let variables = json!({"order": format!("{name}-{n}"), "due": epoch_seconds_in(LONG_WAIT)});
            let body = json!({"processDefinitionId": format!("p{}", n % PROCESSES), "variables": variables});
            client.post("/v2/process-instances", &body).map(drop)
        })
    })?;
    await_views(site)
}

/// The CPU time of a new instance on both, with its view and checkpoint. They take turns, because a machine's speed drifts.
fn compare_cpu(empty: &Site, full: &Site) -> Result<[Duration; 2], String> {
    prepare(empty)?;
    let (sites, mut times) = ([empty, full], [Duration::ZERO; 2]);
    for (turn, index) in [1, 0, 0, 1].into_iter().enumerate() {
        let site = sites[index];
        site.observe(|| checkpoint(site))?;
        let before = site.brokers.cpu_time()?;
        create(site, &format!("sample-{turn}"), SAMPLE / 2)?;
        site.observe(|| checkpoint(site))?;
        // Without a search, the view writes its last rows later.
        sleep(VIEW_DELAY);
        times[index] += site.brokers.cpu_time()? - before;
    }
    Ok(times.map(|it| it / u32::try_from(SAMPLE).unwrap_or(u32::MAX)))
}

fn checkpoint(site: &Site) -> Outcome {
    let written = || site.metric("skep_checkpoints_total");
    let wanted = written()? + site.management.len().pow(2) as u64;
    site.post_to_all("/actuator/partitions/takeSnapshot", &json!({}))?;
    until("the checkpoints", || Ok(written()? >= wanted))
}

fn back_up(site: &Site) -> Outcome {
    let state = || Ok::<_, String>(site.management[0].get("/actuator/backups/1")?["state"].clone());
    site.management[0].post("/actuator/backups", &json!({"backupId": 1}))?;
    until("the backup", || Ok(state()? != "IN_PROGRESS"))?;
    let state = state()?;
    (state == "COMPLETED").then_some(()).ok_or_else(|| format!("the backup is {state}"))
}

fn active(versions: &[u64]) -> Value {
    json!({"state": "ACTIVE", "processDefinitionVersion": {"$in": versions}})
}

fn cancel(site: &Site) -> Outcome {
    let filter = active(&CANCELLED_VERSIONS);
    site.client().post("/v2/process-instances/cancellation", &json!({"filter": filter}))?;
    until_none(site, &filter)
}

fn until_none(site: &Site, filter: &Value) -> Outcome {
    let (client, search) = (site.client(), json!({"filter": filter, "page": {"limit": 1}}));
    until(&format!("the end of {filter}"), || {
        // Frequent searches would be a load of their own.
        await_views(site)?;
        sleep(Duration::from_secs(2));
        Ok(client.post("/v2/process-instances/search", &search)?["items"] == json!([]))
    })
}
