//! Random models and paths in any number:
//! `cargo run --release -p skep-engine --example random_models -- --models 1000 --paths 100 [--seed FIRST_MODEL] [--kinds]`;
//! `--one SEED` runs one path and shows its records; `--messages N` runs the messages of `messages.rs`.
//! `--oracle` compares the engine with the interpreter of `oracle`, `--path N` on one path only.
//! `--unchanged` does the same for the interventions of `invariants::unchanged`, and `--import` for its round trip.
//!
//! After every step processed, replayed and recounted state are compared. Each failure is printed
//! with its seed; the exit code tells whether there was one. `--kinds` counts the records of each kind:
//! what is not among them was not tested.
#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that runs outside of the test harness"
)]

#[path = "../tests/random/backup.rs"]
mod backup;
#[path = "../tests/random/change.rs"]
mod change;
#[path = "../tests/random/compared.rs"]
mod compared;
#[path = "../tests/random/explore.rs"]
mod explore;
#[path = "../tests/random/invariants/mod.rs"]
mod invariants;
#[path = "../tests/random/messages.rs"]
mod messages;
#[path = "../tests/random/network.rs"]
mod network;
#[path = "../tests/random/oracle/mod.rs"]
mod oracle;
#[path = "../tests/random/path.rs"]
mod path;
#[path = "../tests/harness/store.rs"]
mod store;

use std::process::ExitCode;
use std::time::Instant;

/// As in the program itself: a third of a run is memory that comes and goes.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Failures after which a run stops: more of them say the same.
const FAILURES_MAX: usize = 20;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let number = |name: &str, default: u64| {
        let at = arguments.iter().position(|argument| argument == name);
        at.map_or(default, |at| {
            let text = arguments.get(at + 1).and_then(|text| text.parse().ok());
            text.unwrap_or_else(|| panic!("{name} needs a number"))
        })
    };
    if let Some(at) = arguments.iter().position(|argument| argument == "--one") {
        let seed = arguments.get(at + 1).and_then(|text| text.parse().ok());
        return match explore::run(seed.expect("--one needs the seed of a path")) {
            Ok(_) => ExitCode::SUCCESS,
            Err(failure) => {
                println!("{failure}");
                ExitCode::FAILURE
            }
        };
    }
    if arguments.iter().any(|argument| argument == "--messages") {
        return run_messages(number("--seed", 0), number("--messages", 1000));
    }
    let (models, paths) = (number("--models", 1000), number("--paths", 100));
    let first = number("--seed", 0);
    if arguments.iter().any(|argument| argument == "--oracle") {
        let one = number("--path", u64::MAX);
        if one != u64::MAX {
            oracle::run(first, one..one + 1, true);
            return ExitCode::SUCCESS;
        }
        return run_oracle(first, models, paths);
    }
    let one = Some(number("--path", u64::MAX)).filter(|path| *path != u64::MAX);
    if arguments.iter().any(|argument| argument == "--unchanged") {
        return run_unchanged(invariants::unchanged::run, (first, models, paths), one);
    }
    if arguments.iter().any(|argument| argument == "--import") {
        return run_unchanged(invariants::unchanged::round_trip::run, (first, models, paths), one);
    }
    let start = Instant::now();
    let mut work = path::Work::default();
    let (mut failures, mut done) = (0, 0);
    for model in first..first + models {
        for failure in explore::run_model(model, paths, &mut work) {
            failures += 1;
            println!("{failure}\n");
        }
        done += 1;
        if done % 50 == 0 {
            println!(
                "{done} of {models} models, {:.0} s, {failures} failures",
                start.elapsed().as_secs_f64()
            );
        }
        if failures >= FAILURES_MAX {
            println!("stopped after {failures} failures");
            break;
        }
    }
    if arguments.iter().any(|argument| argument == "--kinds") {
        for ((value_type, intent, about), count) in &work.kinds {
            println!("{count:10} {value_type} {intent} {about}");
        }
    }
    println!(
        "{done} models x {paths} paths: {} process instances, {} steps, {} commands, {} records compared in {:.1} s; {failures} failures",
        work.instances(),
        work.steps,
        work.commands,
        work.records(),
        start.elapsed().as_secs_f64()
    );
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_oracle(first: u64, models: u64, paths: u64) -> ExitCode {
    let start = Instant::now();
    let (mut failures, mut all) = (0, oracle::Work::default());
    for model in first..first + models {
        match std::panic::catch_unwind(|| oracle::run(model, 0..paths, false)) {
            Ok(work) => all.add(work),
            // The panic said what differs.
            Err(_) => failures += 1,
        }
        if failures >= FAILURES_MAX {
            println!("stopped after {failures} failures, at model {model}");
            break;
        }
    }
    println!("{all:?} in {:.1} s; {failures} models failed", start.elapsed().as_secs_f64());
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs a metamorphic test on all paths, or verbosely on `one` path of the first model.
fn run_unchanged<Work: Default + std::fmt::Debug>(
    test: fn(u64, u64, bool, &mut Work),
    (first, models, paths): (u64, u64, u64),
    one: Option<u64>,
) -> ExitCode {
    let start = Instant::now();
    let (mut failures, mut work) = (0, Work::default());
    if let Some(path) = one {
        test(first, path, true, &mut work);
        return ExitCode::SUCCESS;
    }
    for model in first..first + models {
        let run = || (0..paths).for_each(|path| test(model, path, false, &mut work));
        if std::panic::catch_unwind(std::panic::AssertUnwindSafe(run)).is_err() {
            failures += 1;
            println!("model {model} fails");
        }
        if failures >= FAILURES_MAX {
            break;
        }
    }
    println!("{work:?} in {:.1} s; {failures} models failed", start.elapsed().as_secs_f64());
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_messages(first: u64, count: u64) -> ExitCode {
    let start = Instant::now();
    let (mut failures, mut correlated) = (0, 0);
    for seed in first..first + count {
        match std::panic::catch_unwind(|| messages::run(seed, false)) {
            Ok(more) => correlated += more,
            Err(_) => {
                failures += 1;
                println!(
                    "seed {seed} fails; again: SKEP_MESSAGES_SEED={seed} cargo test -p skep-engine --test random \
                     one_run_of_messages -- --nocapture"
                );
            }
        }
        if failures >= FAILURES_MAX {
            break;
        }
    }
    println!(
        "{count} runs: {correlated} messages correlated in {:.1} s; {failures} failures",
        start.elapsed().as_secs_f64()
    );
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
