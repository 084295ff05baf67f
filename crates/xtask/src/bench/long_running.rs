//! `--long-running`: many waiting instances of many definitions, and what background work does to a small neighbour.

mod site;

use std::path::Path;
use std::thread::{scope, sleep};
use std::time::Duration;

use serde_json::{Value, json};

use super::{Options, brokers};
use crate::package::files;
use crate::shell::Outcome;
use site::{MEMORY, Observed, Site, until};

const PROCESSES: u64 = 1_000;
const VERSIONS: u64 = 20;

/// Instances that are created, by so many clients, to measure the CPU time of one.
const SAMPLE: u64 = 20_000;
const CLIENTS: u64 = 8;

/// The versions whose timers fire, and those that are cancelled: a tenth of the instances each.
const DUE_VERSIONS: [u64; 2] = [2, 3];
const CANCELLED_VERSIONS: [u64; 2] = [4, 5];

/// They advance the virtual clock, which a cluster does not have.
const CLOCK_PHASES: [&str; 2] = ["due timers", "retention"];

/// A view that is so few records behind has caught up: the neighbour keeps writing.
const LAG_RECORDS: u64 = 20_000;

/// Measures a table for one server, and one for three brokers.
pub(super) fn run(binary: &Path, folder: &Path, options: &Options) -> Result<String, String> {
    let (folder, mut report) = (folder.join("long-running"), String::new());
    for (name, count) in [("one server", 1), ("three brokers", brokers::COUNT)] {
        if options.wants(name) {
            let site = Site::start(binary, &folder, options.sizing.first_port, count)?;
            report += &format!("{name}, {}\n", measure(&site, options)?);
        }
    }
    files::empty_folder(&folder)?;
    Ok(report)
}

fn measure(site: &Site, options: &Options) -> Result<String, String> {
    let signals = options.waiting.div_ceil(PROCESSES * VERSIONS);
    let neighbour = include_str!("long_running/neighbour.xml");
    site.client().deploy(std::iter::once(("neighbour.bpmn".to_owned(), neighbour.to_owned())))?;
    deploy(site, 1)?;
    let empty = cpu_per_instance(site, "first")?;
    let filling =
        site.observe(|| (1..=VERSIONS).try_for_each(|version| fill(site, version, signals)))?;
    let full = cpu_per_instance(site, "last")?;
    let idle = site.observe(|| {
        sleep(Duration::from_secs(options.seconds.into()));
        Ok(())
    })?;
    let mut table = format!(
        "{} waiting instances, --memory {MEMORY}. CPU per new instance: {} us when empty, {} us when full, ratio {:.2}.\n\n\
         | phase | duration | neighbour p99 | to idle | slowest | failed | anonymous memory |\n|---|---|---|---|---|---|---|\n",
        signals * PROCESSES * VERSIONS + 2 * SAMPLE,
        empty.as_micros(),
        full.as_micros(),
        full.div_duration_f64(empty)
    );
    table += &(row("idle", &idle, &idle) + &row("filling", &filling, &idle));
    eprint!("{table}");
    // The checkpoint needs changes to write.
    create_sample(site, "changed")?;
    let phases: [(&str, &(dyn Fn() -> Outcome + Sync)); 6] = [
        ("checkpoint", &|| checkpoint(site)),
        ("state digest", &|| site.management[0].get("/actuator/partitions/state").map(drop)),
        ("backup", &|| back_up(site)),
        ("due timers", &|| advance(site, 2).and_then(|()| until_none(site, &active(DUE_VERSIONS)))),
        ("batch cancellation", &|| cancel(site)),
        ("retention", &|| {
            advance(site, 40).and_then(|()| until_none(site, &json!({"state": "TERMINATED"})))
        }),
    ];
    for (name, phase) in phases {
        if site.management.len() > 1 && CLOCK_PHASES.contains(&name) {
            table += &format!("| {name} | not measured | | | | | |\n");
            continue;
        }
        let row = row(name, &site.observe(phase)?, &idle);
        eprint!("{row}");
        table += &row;
    }
    Ok(table)
}

fn row(name: &str, seen: &Observed, idle: &Observed) -> String {
    format!(
        "| {name} | {:.1} s | {:.1} ms | {:.1} | {} ms | {} | {} MB |\n",
        seen.duration.as_secs_f64(),
        seen.p99.as_secs_f64() * 1_000.0,
        seen.p99.div_duration_f64(idle.p99),
        seen.slowest.as_millis(),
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
fn fill(site: &Site, version: u64, signals: u64) -> Outcome {
    deploy(site, version)?;
    let (client, wait) =
        (site.client(), if DUE_VERSIONS.contains(&version) { "P1D" } else { "P900D" });
    for n in 0..signals {
        let variables = json!({"order": format!("{version}-{n}"), "wait": wait});
        client.post(
            "/v2/signals/broadcast",
            &json!({"signalName": "fill", "variables": variables}),
        )?;
    }
    let process = format!("p{}", PROCESSES - 1);
    let search = json!({"filter": {"processDefinitionId": process}, "page": {"limit": 1}});
    until("the user tasks", || {
        let found = client.post("/v2/user-tasks/search", &search)?["page"]["totalItems"].as_u64();
        Ok(found >= Some(version * signals + SAMPLE / PROCESSES))
    })?;
    eprintln!("version {version} of {VERSIONS} has its instances");
    await_views(site)
}

fn await_views(site: &Site) -> Outcome {
    until("the views", || Ok(site.metric("skep_view_lag_records")? < LAG_RECORDS))
}

fn create_sample(site: &Site, name: &str) -> Outcome {
    let create = |first| {
        let client = site.client();
        (0..SAMPLE).filter(|n| n % CLIENTS == first).try_for_each(|n| {
            let variables = json!({"order": format!("{name}-{n}"), "wait": "P900D"});
            let body = json!({"processDefinitionId": format!("p{}", n % PROCESSES), "variables": variables});
            client.post("/v2/process-instances", &body).map(drop)
        })
    };
    scope(|scope| {
        let clients = Vec::from_iter((0..CLIENTS).map(|first| scope.spawn(move || create(first))));
        clients
            .into_iter()
            .try_for_each(|it| it.join().unwrap_or_else(|_| Err("a client panicked".to_owned())))
    })?;
    await_views(site)
}

/// It includes the view and the checkpoint.
fn cpu_per_instance(site: &Site, name: &str) -> Result<Duration, String> {
    site.observe(|| checkpoint(site))?;
    let before = site.brokers.cpu_time()?;
    create_sample(site, name)?;
    site.observe(|| checkpoint(site))?;
    Ok((site.brokers.cpu_time()? - before) / u32::try_from(SAMPLE).unwrap_or(u32::MAX))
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

fn advance(site: &Site, days: u64) -> Outcome {
    site.post_to_all("/actuator/clock/add", &json!({"offsetMilli": days * 86_400_000}))
}

fn active(versions: [u64; 2]) -> Value {
    json!({"state": "ACTIVE", "processDefinitionVersion": {"$in": versions}})
}

fn cancel(site: &Site) -> Outcome {
    let filter = active(CANCELLED_VERSIONS);
    site.client().post("/v2/process-instances/cancellation", &json!({"filter": filter}))?;
    until_none(site, &filter)
}

fn until_none(site: &Site, filter: &Value) -> Outcome {
    let (client, search) = (site.client(), json!({"filter": filter, "page": {"limit": 1}}));
    until(&format!("the end of {filter}"), || {
        // Frequent searches would be a load of their own.
        sleep(Duration::from_secs(2));
        Ok(client.post("/v2/process-instances/search", &search)?["items"] == json!([]))
    })
}
