//! What the view costs, and how quick it is: a server with and without it in turn, then searches in a long history while
//! instances run.

use super::load::{Load, Run};
use super::system::Instance;
use crate::package::files;
use crate::shell;
use serde_json::{Value, json};
use skep_system_tests::http::Http;
use skep_system_tests::server::Ports;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// Far above the server's own limit for a search.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Servers with and without a view, one after the other: machines drift.
const TURNS: usize = 2;

/// Instances in flight; searches are measured beside an eighth of them, which leaves the machine some room.
const IN_FLIGHT: u32 = 128;

/// How long a view may take until it has caught up.
const CATCH_UP_MAX: Duration = Duration::from_secs(600);

/// Between two looks whether it has, and between two searches.
const PAUSE: Duration = Duration::from_millis(20);

/// What one measurement needs.
pub(super) struct Measured<'a> {
    /// Where the sources are, when the program was built of them.
    pub(super) root: Option<&'a Path>,
    pub(super) binary: &'a Path,
    pub(super) load: &'a Load,
    pub(super) seconds: u32,
    /// Length of the history in which is searched.
    pub(super) instances: u64,
}

/// A run of the load.
#[derive(Default)]
struct Cost {
    rate: f64,
    cpu_us: f64,
    /// Bytes of the view for each instance; how far it was behind at the end, and how long it took to catch up.
    bytes: f64,
    behind: Duration,
    catching_up: Duration,
}

impl Measured<'_> {
    /// The table.
    pub(super) fn run(&self) -> Result<String, String> {
        let mut turns = Vec::new();
        for turn in 1..=TURNS {
            eprintln!("turn {turn} of {TURNS}: without the view, then with it ...");
            turns.push((self.cost(false)?, self.cost(true)?));
        }
        let of = |figure: fn(&(Cost, Cost)) -> f64| {
            let mut figures: Vec<f64> = turns.iter().map(figure).collect();
            figures.sort_by(f64::total_cmp);
            (figures[0], figures[figures.len() - 1])
        };
        let mut table = "| figure | Skep |\n|---|---|\n".to_owned();
        let mut row =
            |name: &str, value: String| table.push_str(&format!("| {name} | {value} |\n"));
        let shown = |(low, high): (f64, f64), digits: usize, unit: &str| {
            format!("{low:.digits$} to {high:.digits$} {unit}")
        };
        let share = of(|(without, with)| with.rate / without.rate * 100.0);
        row("throughput with the view, of that without it", shown(share, 0, "%"));
        let cpu = of(|(without, with)| with.cpu_us - without.cpu_us);
        row("CPU of the view per instance", shown(cpu, 0, "us"));
        let kilobytes = of(|(_, with)| with.bytes / 1_000.0);
        row("view on disk per instance, 14 variables each", shown(kilobytes, 2, "KB"));
        let behind = of(|(_, with)| with.behind.as_secs_f64());
        row("behind the log at the end of that load", shown(behind, 1, "s"));
        let catching_up = of(|(_, with)| with.catching_up.as_secs_f64());
        row("caught up after", shown(catching_up, 1, "s"));
        for (name, value) in self.searches()? {
            row(&name, value);
        }
        Ok(table)
    }

    fn data(&self) -> Result<PathBuf, String> {
        let data = self.load.folder.join("data");
        files::remove(&data)?;
        Ok(data)
    }

    /// The program that writes a history: built like the measured one, and beside it.
    fn history(&self) -> Result<PathBuf, String> {
        if let Some(root) = self.root {
            let mut build = shell::cargo(root);
            // With the features of the server, most of its artifacts are reused.
            build.args(["build", "--release", "--locked", "--package", "skep-cli"]);
            shell::run(build.args(["--package", "skep-view", "--example", "history"]))?;
        }
        Ok(self.binary.with_file_name("examples").join("history"))
    }

    fn start(&self, data: &Path, view: &str) -> Result<(Instance, Ports), String> {
        let ports = Ports::reserve()?;
        let log = self.load.folder.join("server.log");
        let command = Command::new(self.binary);
        Ok((Instance::launch(command, data, &log, ports, &["--view", view])?, ports))
    }

    fn cost(&self, has_view: bool) -> Result<Cost, String> {
        let data = self.data()?;
        let (instance, ports) = self.start(&data, if has_view { "on" } else { "off" })?;
        let run = Run::closed_loop(IN_FLIGHT, self.seconds);
        let report = self.load.run(&instance, &run)?;
        let mut cost = Cost {
            rate: report.number("instancesPerS")?,
            cpu_us: report.number("server.cpuUsPerInstance")?,
            ..Cost::default()
        };
        if has_view {
            let ended = Instant::now();
            cost.behind = lag(ports)?.1;
            while lag(ports)?.0 > 0 {
                if ended.elapsed() > CATCH_UP_MAX {
                    return Err(format!("the view has not caught up within {CATCH_UP_MAX:?}"));
                }
                std::thread::sleep(PAUSE);
            }
            cost.catching_up = ended.elapsed();
            // Those of the warm-up are in there, too.
            let instances = count(&Http::to(ports.rest, REQUEST_TIMEOUT))?;
            cost.bytes = size(&data.join("view"))? / instances;
        }
        Ok(cost)
    }

    /// The times of searches beside a load.
    fn searches(&self) -> Result<Vec<(String, String)>, String> {
        let data = self.data()?;
        // A server makes the folder, and its view is replaced.
        self.start(&data, "on")?.0.stop()?;
        let view = data.join("view");
        std::fs::remove_dir_all(&view).map_err(shell::cannot("empty", &view))?;
        eprintln!("writing a history of {} instances ...", self.instances);
        let mut history = Command::new(self.history()?);
        history.arg(&view).arg(self.instances.to_string());
        let written = shell::output(&mut history)?;
        eprint!("{written}");
        let analytics = analytics_path(&written)?;
        let (instance, ports) = self.start(&data, "on")?;
        let run = Run::closed_loop(IN_FLIGHT / 8, self.seconds);
        eprintln!("searching while instances run ...");
        let times = std::thread::scope(|scope| {
            let load = scope.spawn(|| self.load.run(&instance, &run));
            let times = search_until(ports, self.instances, &analytics, || load.is_finished());
            load.join().map_err(|_| "the load panicked".to_owned())??;
            times
        })?;
        let millions = self.instances as f64 / 1e6;
        let row = |(name, mut times): (String, Vec<Duration>)| {
            times.sort();
            let at = |share: usize| times[(times.len() - 1) * share / 100].as_secs_f64() * 1e3;
            let name = format!("{name}, {millions} M instances, under load: p50 / p99");
            (name, format!("{:.1} / {:.1} ms", at(50), at(99)))
        };
        Ok(times.into_iter().map(row).collect())
    }
}

/// The analytics of the whole history. Its buckets are not aligned to hours, so most rollups that it reads are minutes.
fn analytics_path(written: &str) -> Result<String, String> {
    let report: Value = serde_json::from_str(written).unwrap_or_default();
    let (from, to) = report["from"]
        .as_str()
        .zip(report["to"].as_str())
        .ok_or_else(|| format!("no time range in the report of the history: {written}"))?;
    Ok(format!(
        "/v2/process-definitions/1/statistics/analytics?from={from}&to={to}&resolution=PT6H"
    ))
}

/// Searches as the console does, one after the other, until the end.
fn search_until(
    ports: Ports,
    instances: u64,
    analytics: &str,
    has_ended: impl Fn() -> bool,
) -> Result<Vec<(String, Vec<Duration>)>, String> {
    let http = Http::to(ports.rest, REQUEST_TIMEOUT);
    // Whatever the load runs at first.
    let begun = Instant::now();
    let first = loop {
        let newest = json!({"sort": [{"field": "processInstanceKey", "order": "DESC"}], "page": {"limit": 1}});
        let found = match http.post("/v2/process-instances/search", &newest) {
            // The view of a long history is behind at first.
            Err(_) if begun.elapsed() < CATCH_UP_MAX => {
                std::thread::sleep(PAUSE);
                continue;
            }
            found => found?,
        };
        match found["items"][0]["processInstanceKey"].as_str() {
            Some(key) if found["items"][0]["processDefinitionId"] != "history" => {
                break key.to_owned();
            }
            _ => std::thread::sleep(PAUSE),
        }
    };
    let mut times: Vec<(String, Vec<Duration>)> =
        searches(&first, 0, instances).map(|(name, ..)| (name.to_owned(), Vec::new())).into();
    let mut analytics_times = Vec::new();
    for round in 0.. {
        for ((_, path, body), (_, times)) in
            searches(&first, round, instances).into_iter().zip(&mut times)
        {
            let begun = Instant::now();
            http.post(path, &body)?;
            times.push(begun.elapsed());
            std::thread::sleep(PAUSE);
        }
        let begun = Instant::now();
        let started = http.get(analytics)?["total"]["started"].take();
        analytics_times.push(begun.elapsed());
        if started != instances {
            return Err(format!("the analytics count {started} of {instances} instances"));
        }
        if has_ended() {
            break;
        }
    }
    times.push(("analytics of a definition over 28 days".to_owned(), analytics_times));
    Ok(times)
}

/// What people look for: name, path and request.
fn searches(
    instance: &str,
    round: u64,
    instances: u64,
) -> [(&'static str, &'static str, Value); 7] {
    let path = "/v2/process-instances/search";
    let newest = json!([{"field": "startDate", "order": "DESC"}]);
    // Anywhere in the history.
    let order = format!("order-{}", round.wrapping_mul(7_919_777) % instances);
    let of_instance = json!({"filter": {"processInstanceKey": instance}});
    [
        ("newest instances", path, json!({"sort": newest, "page": {"limit": 50}})),
        ("active instances", path, json!({"filter": {"state": "ACTIVE"}, "page": {"limit": 50}})),
        (
            "an instance by a variable",
            path,
            json!({"filter": {"variables": [{"name": "var1", "value": format!("\"{order}\"")}]}}),
        ),
        ("open incidents", "/v2/incidents/search", json!({"filter": {"state": "ACTIVE"}})),
        ("elements of an instance", "/v2/element-instances/search", of_instance.clone()),
        ("variables of an instance", "/v2/variables/search", of_instance),
        (
            "elements of a definition, counted",
            "/v2/process-definitions/1/statistics/element-instances",
            json!({}),
        ),
    ]
}

/// How many process instances there are.
fn count(http: &Http) -> Result<f64, String> {
    let counted = http.get(
        "/v2/system/usage-metrics?startTime=1970-01-01T00:00:00Z&endTime=9999-01-01T00:00:00Z",
    )?;
    counted["processInstances"].as_f64().ok_or_else(|| format!("no number of instances: {counted}"))
}

/// Records and time that the view is behind.
fn lag(ports: Ports) -> Result<(u64, Duration), String> {
    let report = Http::to(ports.management, REQUEST_TIMEOUT).get("/actuator/view")?;
    let number = |name: &str| report["view"][0][name].as_u64();
    number("lagRecords")
        .zip(number("lagMs"))
        .map(|(records, ms)| (records, Duration::from_millis(ms)))
        .ok_or_else(|| format!("no lag in {report}"))
}

/// Bytes of the databases in a folder.
fn size(folder: &Path) -> Result<f64, String> {
    let failed = |error| format!("cannot read {}: {error}", folder.display());
    let mut bytes = 0;
    for file in std::fs::read_dir(folder).map_err(failed)? {
        let file = file.map_err(failed)?;
        // The log and the ballast beside a database are of a fixed size.
        if file.path().extension().is_some_and(|extension| extension == "sqlite") {
            bytes += file.metadata().map_err(failed)?.len();
        }
    }
    Ok(bytes as f64)
}
