//! The overhead of the view: alternating runs of a server with and without it.

use super::load::{Load, Run};
use super::system::Instance;
use crate::package::files;
use skep_system_tests::http::Http;
use skep_system_tests::server::Ports;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// Far above the time of a count.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Servers with and without a view, one after the other: machines drift.
const TURNS: usize = 2;

/// Instances in flight.
const IN_FLIGHT: u32 = 128;

/// How long a view may take until it has caught up.
const CATCH_UP_MAX: Duration = Duration::from_secs(600);

/// Between two looks whether it has.
const PAUSE: Duration = Duration::from_millis(20);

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

/// The table of `--publish`.
pub(super) fn table(binary: &Path, load: &Load, seconds: u32) -> Result<String, String> {
    let rows = rows(binary, load, seconds)?.map(|(name, value)| format!("| {name} | {value} |\n"));
    Ok(format!("| figure | Skep |\n|---|---|\n{}", rows.concat()))
}

/// The names and values of the results.
pub(super) fn rows(
    binary: &Path,
    load: &Load,
    seconds: u32,
) -> Result<[(&'static str, String); 5], String> {
    let mut turns = Vec::new();
    for turn in 1..=TURNS {
        eprintln!("turn {turn} of {TURNS}: without the view, then with it ...");
        turns.push((cost(binary, load, seconds, false)?, cost(binary, load, seconds, true)?));
    }
    let range = |figure: fn(&(Cost, Cost)) -> f64, digits: usize, unit: &str| {
        let mut figures: Vec<f64> = turns.iter().map(figure).collect();
        figures.sort_by(f64::total_cmp);
        format!("{:.digits$} to {:.digits$} {unit}", figures[0], figures[figures.len() - 1])
    };
    let share = range(|(without, with)| with.rate / without.rate * 100.0, 0, "%");
    let cpu = range(|(without, with)| with.cpu_us - without.cpu_us, 0, "us");
    let kilobytes = range(|(_, with)| with.bytes / 1_000.0, 2, "KB");
    let behind = range(|(_, with)| with.behind.as_secs_f64(), 1, "s");
    let catching_up = range(|(_, with)| with.catching_up.as_secs_f64(), 1, "s");
    Ok([
        ("throughput with the view, of that without it", share),
        ("CPU of the view per instance", cpu),
        ("view on disk per instance, 14 variables each", kilobytes),
        ("behind the log at the end of that load", behind),
        ("caught up after", catching_up),
    ])
}

fn cost(binary: &Path, load: &Load, seconds: u32, has_view: bool) -> Result<Cost, String> {
    let (data, log) = (load.folder.join("data"), load.folder.join("server.log"));
    files::remove(&data)?;
    let (ports, flags) = (Ports::reserve()?, ["--view", if has_view { "on" } else { "off" }]);
    let instance = Instance::launch(Command::new(binary), &data, &log, ports, &flags)?;
    let report = load.run(&instance, &Run::closed_loop(IN_FLIGHT, seconds))?;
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
