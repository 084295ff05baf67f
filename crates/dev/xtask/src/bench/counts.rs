//! `--counts`: instructions and allocations per instance, counted by Valgrind's Callgrind.
//!
//! The server runs twice, with few and with many instances. The difference leaves out startup and shutdown. Only user space
//! is counted. Batching depends on timing, so the counts vary a little, but much less than CPU time on a shared machine.
//! Each layer has threads of its own, so Callgrind's profile per thread gives its share.

use std::path::Path;
use std::process::Command;

use super::Build;
use super::load::{Load, Run};
use super::system::Instance;
use crate::package::files;
use crate::shell::{self, Outcome};
use skep_system_tests::server::Ports;

/// Name, workload, payload and the instances of the shorter run. The longer one has three times as many.
const WORKLOADS: [(&str, &str, &str, u64); 3] = [
    ("one task", "one_task", "typical", 1_000),
    ("ten tasks", "ten_tasks", "typical", 200),
    (WIDE, "one_task", "wide", 100),
];

/// The workload whose view depends on timing: it commits by the clock, and one more commit may merge the variable index.
const WIDE: &str = "46 KB in 770 variables";

/// The first workload on the generator's null server.
const FLOOR: &str = "one task on a no-op server";

/// Few enough that a server which runs fifty times slower rejects nothing.
const IN_FLIGHT: u32 = 16;

/// Not counted: the upkeep of metrics, which runs on a timer, so that its share would grow with the machine's slowness;
/// and their rendering, which the load generator requests before and after a run. Each has its name under v0 symbol
/// mangling, and under the legacy mangling of the compiler that builds older commits.
const UNCOUNTED: [[&str; 2]; 2] = [
    [
        "skep_server::node::metrics_upkeep::{closure#0}",
        "skep_server::node::metrics_upkeep::{{closure}}",
    ],
    [
        "<metrics_exporter_prometheus::recorder::PrometheusHandle>::render",
        "metrics_exporter_prometheus::recorder::PrometheusHandle::render",
    ],
];

/// Only the functions of [`UNCOUNTED`] call this one.
const UNCOUNTED_CALLEE: &str = "::drain_histograms_to_distributions";

/// Growth of a count at which `--check` fails, in percent.
const GROWTH_MAX_PERCENT: u64 = 5;

/// The same for allocations, which differ by about 8 % between runs on an idle machine.
const ALLOCATIONS_GROWTH_MAX_PERCENT: u64 = 10;

/// The same for the counts of [`WIDE`] that include the view.
const WIDE_GROWTH_MAX_PERCENT: u64 = 30;

/// The layers, each with the starts of functions that only its threads run. A thread belongs to the first that it has.
/// Older commits are measured too, so a layer lists the path of its function in each layout.
const LAYERS: [(&str, &[&str]); 3] = [
    ("network", &["<hyper::proto::h1::role::Server"]),
    ("partition", &["skep_engine::apply"]),
    ("view", &["skep_view::write::fold", "skep_view::fold"]),
];

/// The counts of a process by layer; the last is that of its other threads.
type Layers = [Counts; LAYERS.len() + 1];

/// Callgrind's totals.
#[derive(Debug, Default, PartialEq, Eq)]
struct Counts {
    instructions: u64,
    allocations: u64,
}

/// Counts for each build, and returns a table in Markdown.
pub(super) fn run(
    builds: &[Build<'_>],
    load: &Load,
    options: &super::Options,
) -> Result<String, String> {
    if !shell::is_installed("valgrind", "--version") {
        return Err("--counts needs Valgrind: apt-get install valgrind".to_owned());
    }
    let names = LAYERS.map(|(name, _)| name).join(" | ");
    let mut table = format!(
        "| workload | build | instructions | allocations | {names} | other threads |\n{}|\n",
        "|---".repeat(5 + LAYERS.len())
    );
    let run = |instances| Run {
        in_flight: IN_FLIGHT,
        rest: true,
        instances: Some(instances),
        ..Run::default()
    };
    for (name, workload, payload, few) in WORKLOADS.into_iter().filter(|it| options.wants(it.0)) {
        for (build, binary) in builds {
            let count =
                |instances| count(binary, load, &Run { workload, payload, ..run(instances) });
            table += &row(name, build, few, count)?;
        }
    }
    if options.wants(FLOOR) {
        table +=
            &row(FLOOR, "Skep", WORKLOADS[0].3, |instances| count_floor(load, &run(instances)))?;
    }
    Ok(table)
}

/// The counts per instance, from a run with `few` instances and one with three times as many.
fn row(
    workload: &str,
    build: &str,
    few: u64,
    count: impl Fn(u64) -> Result<Layers, String>,
) -> Result<String, String> {
    let (short, long) = (count(few)?, count(3 * few)?);
    let each = |of: fn(&Counts) -> u64| {
        long.iter().zip(&short).map(move |(long, short)| of(long).saturating_sub(of(short)))
    };
    let totals = [each(|it| it.instructions).sum(), each(|it| it.allocations).sum()];
    let cells = totals.into_iter().chain(each(|it| it.instructions));
    let cells: Vec<String> = cells.map(|it: u64| (it / (2 * few)).to_string()).collect();
    let row = format!("| {workload} | {build} | {} |\n", cells.join(" | "));
    eprint!("{row}");
    Ok(row)
}

/// Compares a table of [`run`] with the published one.
pub(super) fn check(measured: &str, published: &str) -> Outcome {
    let mut problems = Vec::new();
    for (workload, now) in rows(measured) {
        let Some((_, before)) = rows(published).find(|(name, _)| *name == workload) else {
            problems.push(format!("{workload}: nothing is published"));
            continue;
        };
        let total_max = if workload == WIDE { WIDE_GROWTH_MAX_PERCENT } else { GROWTH_MAX_PERCENT };
        let allocations_max = total_max.max(ALLOCATIONS_GROWTH_MAX_PERCENT);
        for (what, now, before, max) in [
            ("instructions", now.instructions, before.instructions, total_max),
            ("allocations", now.allocations, before.allocations, allocations_max),
            (
                "instructions outside the view",
                now.without_view,
                before.without_view,
                GROWTH_MAX_PERCENT,
            ),
        ] {
            // Counts are rounded down, so the published one may have been almost 1 higher.
            if now * 100 > (before + 1) * (100 + max) {
                problems.push(format!(
                    "{workload}: {now} {what} instead of {before}, over {max} % more"
                ));
            }
        }
    }
    if rows(measured).next().is_none() {
        problems.push("--only matches no workload".to_owned());
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(format!(
        "{}\nProfile the change, or accept it with `cargo xtask bench --publish`.",
        problems.join("\n")
    ))
}

/// What `--check` compares.
struct Checked {
    instructions: u64,
    allocations: u64,
    without_view: u64,
}

fn rows(table: &str) -> impl Iterator<Item = (&str, Checked)> {
    table.lines().filter_map(|line| {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        let [_, workload, _, instructions, allocations, _, _, view, ..] = cells[..] else {
            return None;
        };
        let (instructions, allocations): (u64, _) =
            (instructions.parse().ok()?, allocations.parse().ok()?);
        let without_view = instructions.checked_sub(view.parse().ok()?)?;
        Some((workload, Checked { instructions, allocations, without_view }))
    })
}

/// Valgrind, which writes a profile per thread into `folder`.
fn callgrind(folder: &Path) -> Result<Command, String> {
    files::empty_folder(folder)?;
    let mut valgrind = Command::new("valgrind");
    valgrind.args([
        "--quiet",
        "--tool=callgrind",
        "--fair-sched=yes",
        "--compress-strings=no",
        "--separate-threads=yes",
        // A call count includes the calls that are not collected, unless they have a context of their own.
        "--separate-callers12=mi_*alloc*",
    ]);
    // In this order: the first flags alone would count nothing else.
    valgrind.args(UNCOUNTED.as_flattened().iter().map(|it| format!("--toggle-collect={it}")));
    valgrind.arg("--collect-atstart=yes");
    valgrind.arg(format!("--callgrind-out-file={}", folder.join("thread").display()));
    Ok(valgrind)
}

/// Sums the profiles in `folder` by layer.
fn layers(folder: &Path) -> Result<Layers, String> {
    let mut layers = Layers::default();
    for file in files::walk(folder)? {
        let profile = files::read(&file)?;
        // Callgrind leaves an empty file for the process.
        if profile.is_empty() {
            continue;
        }
        if counts_metrics(&profile) {
            let profile = file.display();
            return Err(format!("{profile} counts the metrics; update UNCOUNTED in {}", file!()));
        }
        let counts = parse(&profile).ok_or_else(|| format!("{} has no totals", file.display()))?;
        let layer = &mut layers[layer_of(&profile)];
        layer.instructions += counts.instructions;
        layer.allocations += counts.allocations;
    }
    Ok(layers)
}

/// Callgrind ignores a name in [`UNCOUNTED`] that matches no function.
fn counts_metrics(profile: &str) -> bool {
    let mut lines = profile.lines().filter(|line| line.starts_with("fn="));
    lines.any(|line| without_callers(line).ends_with(UNCOUNTED_CALLEE))
}

/// The index in [`Layers`] of the thread that has this profile.
fn layer_of(profile: &str) -> usize {
    let has = |function: &&str| profile.contains(&format!("\nfn={function}"));
    LAYERS.iter().position(|(_, functions)| functions.iter().any(has)).unwrap_or(LAYERS.len())
}

fn count_floor(load: &Load, run: &Run) -> Result<Layers, String> {
    let profiles = load.folder.join("counts/profiles");
    load.run_on_null_server(Some(callgrind(&profiles)?), run)?;
    // The other threads are the generator's.
    let [network, ..] = layers(&profiles)?;
    Ok([network, Counts::default(), Counts::default(), Counts::default()])
}

fn count(binary: &Path, load: &Load, run: &Run) -> Result<Layers, String> {
    let folder = load.folder.join("counts");
    files::empty_folder(&folder)?;
    let (data, log, ports) = (folder.join("data"), folder.join("server.log"), Ports::reserve()?);
    let profiles = folder.join("profiles");
    let mut valgrind = callgrind(&profiles)?;
    valgrind.arg(binary);
    let mut instance = Instance::launch(valgrind, &data, &log, ports, &[])?;
    let report = load.run(&instance, run)?;
    if report.has_rejections() || Some(report.number("completed")? as u64) != run.instances {
        return Err(format!("not all instances completed; see {}", log.display()));
    }
    instance.await_history()?;
    instance.stop()?;
    layers(&profiles)
}

/// Reads a Callgrind profile. An allocation is a call from other code into an allocator.
fn parse(profile: &str) -> Option<Counts> {
    let (mut caller, mut callee) = ("", "");
    let (mut instructions, mut allocations) = (None, 0);
    for line in profile.lines() {
        match line.split_once(['=', ':']) {
            Some(("fn", name)) => caller = without_callers(name),
            Some(("cfn", name)) => callee = without_callers(name),
            Some(("calls", calls)) if allocates(callee) && !is_allocator(caller) => {
                allocations += calls.split(' ').next()?.parse::<u64>().ok()?;
            }
            Some(("totals", total)) => instructions = total.trim().parse().ok(),
            _ => {}
        }
    }
    Some(Counts { instructions: instructions?, allocations })
}

/// Callgrind appends the callers of a function to its name, each after an apostrophe.
fn without_callers(name: &str) -> &str {
    name.split_once('\'').map_or(name, |(function, _)| function)
}

/// Rust allocates from mimalloc, and SQLite from the C library.
fn is_allocator(function: &str) -> bool {
    function.trim_start_matches('_').starts_with("mi_")
        || ["malloc", "calloc", "realloc"].contains(&function)
}

fn allocates(function: &str) -> bool {
    is_allocator(function) && function.contains("alloc")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn growth_beyond_the_limit_fails_the_check() {
        let row = |workload: &str, instructions: u64, allocations: u64, view: u64| {
            format!(
                "| {workload} | Skep | {instructions} | {allocations} | 1 | 1 | {view} | 1 |
"
            )
        };
        let header = "| workload | build | a | b | c | d | e | f |
|---|---|
"
        .to_owned();
        let published = header + &row("one", 1000, 18, 0) + &row(WIDE, 1000, 100, 500);
        for measured in [row("one", 1050, 20, 0), row(WIDE, 1200, 120, 700)] {
            assert_eq!(check(&measured, &published), Ok(()));
        }
        for (measured, problem) in [
            (row("one", 1052, 18, 52), "1052 instructions instead of 1000"),
            (row("one", 900, 21, 0), "21 allocations instead of 18"),
            (row(WIDE, 1030, 100, 500), "530 instructions outside the view instead of 500"),
            (row(WIDE, 1400, 100, 900), "1400 instructions instead of 1000"),
            (row("ten", 1, 1, 0), "nothing is published"),
            (String::new(), "no workload"),
        ] {
            assert!(check(&measured, &published).unwrap_err().contains(problem), "{problem}");
        }
    }

    #[test]
    fn the_thread_of_the_view_is_recognised_in_both_layouts() {
        let layer = |function| LAYERS.get(layer_of(&format!("\nfn={function}\n"))).map(|it| it.0);
        assert_eq!(layer("skep_view::write::fold::fold"), Some("view"));
        assert_eq!(layer("skep_view::fold::fold"), Some("view"));
        assert_eq!(layer("skep_view::search::run"), None);
    }

    #[test]
    fn a_profile_with_the_upkeep_of_metrics_is_recognised() {
        let callee = format!("<metrics_exporter_prometheus::recorder::Inner>{UNCOUNTED_CALLEE}");
        assert!(counts_metrics(&format!("fn=main\n0 5\nfn={callee}\n0 9\n")));
        assert!(!counts_metrics(&format!("fn=main\n0 5\nfn=mi_malloc'{callee}\n0 0\n")));
    }

    #[test]
    fn calls_within_an_allocator_and_frees_are_no_allocations() {
        let profile = "fn=skep::run\n0 5\ncfn=mi_malloc_aligned\ncalls=7 0\n0 70\n\
                       cfn=mi_free\ncalls=7 0\n0 30\ncfn=malloc'skep::run\ncalls=2 0\n0 9\n\
                       fn=mi_malloc_aligned\ncfn=_mi_malloc_generic\ncalls=1 0\n0 40\n\
                       totals: 114\n";
        assert_eq!(parse(profile), Some(Counts { instructions: 114, allocations: 9 }));
        assert_eq!(parse("fn=main\n0 5\n"), None);
    }
}
