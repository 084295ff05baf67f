//! `--sizing`: how the cost of three brokers grows with the number of partitions, each with a replica on every broker.

use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::json;

use super::brokers::{self, Brokers};
use super::load::{Load, Run};
use crate::shell::{self, Outcome};

/// Searches that are timed for each row.
const SEARCHES: u32 = 100;

/// How long the views may take to catch up with the instances.
const VIEW_LAG_MAX: Duration = Duration::from_secs(60);

/// Brokers that are killed for each row.
const FAILOVERS: usize = 3;

/// The options of `--sizing`.
#[derive(clap::Args)]
#[group(id = "sizing-options")]
pub(super) struct Options {
    /// Measure idle CPU, memory, threads, search latency and failover of three brokers by partition count; Linux only
    #[arg(long, conflicts_with_all = ["against", "decisions", "view", "access", "only"])]
    pub(super) sizing: bool,
    /// Measure traffic and failover of up to 30 brokers in the simulator instead
    #[arg(long, requires = "sizing", conflicts_with_all = ["binary", "output"])]
    pub(super) simulated: bool,
    /// The partition counts of `--sizing`
    #[arg(
        long,
        value_name = "N,...",
        value_delimiter = ',',
        default_value = "3,8,16,32,64,128",
        requires = "sizing"
    )]
    partition_counts: Vec<u32>,
    /// Instances among which `--sizing` searches
    #[arg(long, value_name = "N", default_value_t = 2_000, requires = "sizing")]
    sizing_instances: u64,
    /// The first of the 12 ports of a cluster; outside the ephemeral range, so that a killed broker finds its ports free
    #[arg(long, value_name = "PORT", default_value_t = brokers::FIRST_PORT,
          value_parser = clap::value_parser!(u16).range(1..=65_500))]
    pub(super) first_port: u16,
}

/// Runs the simulator's example, which prints its own table.
pub(super) fn simulate(root: &Path) -> Outcome {
    let example = ["--package", "skep-sim", "--example", "sizing"];
    shell::run(shell::cargo(root).args(["run", "--release", "--locked", "--quiet"]).args(example))
}

/// Measures a row for each partition count.
pub(super) fn run(binary: &Path, load: &Load, options: &super::Options) -> Result<String, String> {
    let mut table = "| partitions | start | idle CPU | idle RSS | threads | descriptors | \
                     search p50 / p99 | failover, median / max |\n\
                     |---|---|---|---|---|---|---|---|\n"
        .to_owned();
    for &partitions in &options.sizing.partition_counts {
        let row = row(binary, load, options, partitions)
            .map_err(|error| format!("with {partitions} partitions: {error}"))?;
        eprint!("{row}");
        table.push_str(&row);
    }
    Ok(table)
}

fn row(
    binary: &Path,
    load: &Load,
    options: &super::Options,
    partitions: u32,
) -> Result<String, String> {
    let started = Instant::now();
    let folder = load.folder.join("sizing");
    let mut brokers = Brokers::start(binary, &folder, options.sizing.first_port, partitions)?;
    let start = started.elapsed().as_secs_f64();
    std::thread::sleep(Duration::from_secs(options.warm_up_seconds.into()));

    let (before, idle) = (brokers.cpu_time()?, Instant::now());
    std::thread::sleep(Duration::from_secs(options.seconds.into()));
    let idle_cores = (brokers.cpu_time()? - before).div_duration_f64(idle.elapsed());
    let percent = 100.0 * idle_cores / f64::from(brokers::COUNT);
    let memory = brokers.first().memory_mb()?;
    let (threads, descriptors) = (brokers.count_in_proc("task")?, brokers.count_in_proc("fd")?);

    load.run(brokers.first(), &Run::filling(options.sizing.sizing_instances))?;
    let filled = Instant::now();
    while let Err(error) = search(&brokers) {
        if filled.elapsed() > VIEW_LAG_MAX {
            return Err(error);
        }
        std::thread::sleep(Duration::from_millis(200));
    }
    let mut searches = (0..SEARCHES).map(|_| search(&brokers)).collect::<Result<Vec<_>, _>>()?;
    searches.sort();

    let mut failovers =
        (0..FAILOVERS).map(|_| brokers.fail_over()).collect::<Result<Vec<_>, _>>()?;
    failovers.sort();
    let ms = |time: Duration| time.as_secs_f64() * 1_000.0;
    let at =
        |times: &[Duration], percent: usize| ms(times[(times.len() * percent).div_ceil(100) - 1]);
    Ok(format!(
        "| {partitions} | {start:.1} s | {percent:.1} % | {memory} MB | {threads} | {descriptors} | \
         {:.1} / {:.1} ms | {:.0} / {:.0} ms |\n",
        at(&searches, 50),
        at(&searches, 99),
        at(&failovers, 50),
        at(&failovers, 100),
    ))
}

/// Times the console's first search, which covers all partitions.
fn search(brokers: &Brokers) -> Result<Duration, String> {
    let newest = json!({"sort": [{"field": "startDate", "order": "DESC"}], "page": {"limit": 50}});
    let started = Instant::now();
    let page = brokers.rest.post("/v2/process-instances/search", &newest)?;
    let time = started.elapsed();
    match page["items"].as_array() {
        Some(items) if !items.is_empty() => Ok(time),
        _ => Err(format!("the search found nothing: {page}")),
    }
}
