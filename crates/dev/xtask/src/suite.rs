//! `cargo xtask test`: the tests of the workspace and the console. The last line is their sum, for scripts to read.
//!
//! Tests with timeouts run one binary at a time, so that they do not starve each other. Work that only computes runs
//! beside them at the lowest priority, on the CPU time that they leave idle: first the build of the test binaries
//! beside the browser tests, then the tests of the pure crates and the simulator beside all others. cargo-nextest has
//! no such priorities, and a newcomer would have to install it.

mod binaries;
mod slow;
mod tally;

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::{console, workspace};
use binaries::Binary;
use tally::Tally;

/// The result of a test binary, or of another part of the suite.
struct Report {
    label: String,
    time: Duration,
    tally: Tally,
    outcome: Outcome,
}

impl Report {
    fn of(label: &str, run: impl FnOnce(&mut Tally) -> Outcome) -> Self {
        let (started, mut tally) = (Instant::now(), Tally::default());
        let outcome = run(&mut tally);
        Self { label: label.to_owned(), time: started.elapsed(), tally, outcome }
    }
}

/// Runs all tests, or with `quick` all but the slow ones.
pub(crate) fn run(quick: bool) -> Outcome {
    let started = Instant::now();
    let logs = log_folder()?;

    let mut server = None;
    let mut reports = vec![Report::of("build of skep", |_| {
        server = Some(Profile::Debug.build()?);
        Ok(())
    })];
    let Some(server) = server else { return conclude(&reports) };

    let mut binaries = Vec::new();
    let (built, console) = shell::concurrently(
        || Report::of("build of the tests", |_| binaries::build().map(|built| binaries = built)),
        || Report::of("console", |tally| test_console(&server, quick, tally)),
    );
    let is_built = built.outcome.is_ok();
    reports.extend([built, console]);
    if is_built {
        let (background, foreground) = test_rust(&binaries, quick, &logs);
        reports.extend(background.into_iter().chain(foreground));
    }
    for report in &mut reports {
        report.tally.skipped += report.tally.filtered;
    }
    reports.sort_by_key(|report| report.time);
    println!("\n{:>8}  part (some run concurrently)", "seconds");
    for Report { label, time, outcome, .. } in &reports {
        let verdict = if outcome.is_ok() { "" } else { "  FAILED" };
        println!("{:>8.1}  {label}{verdict}", time.as_secs_f64());
    }
    println!("{:>8.1}  in all\n", started.elapsed().as_secs_f64());
    if quick {
        println!("The slow tests count as skipped. `cargo xtask test --full` runs them too.");
    }
    conclude(&reports)
}

/// Runs `cargo test --workspace` with these arguments, and prints the sum.
pub(crate) fn run_selected(arguments: &[String]) -> Outcome {
    conclude(&[Report::of("cargo test", |tally| cargo_test(arguments, tally))])
}

/// Builds with a `cargo test` command, and runs the quick tests of the crates in `folders` under an emulator.
pub(crate) fn run_emulated(build: Command, emulator: &[&str], folders: &[&Path]) -> Outcome {
    let (binaries, logs) = (binaries::build_with(build)?, log_folder()?);
    let binaries = binaries.iter().filter(|it| it.is_in(folders));
    conclude(&Vec::from_iter(
        binaries.map(|it| run_logged(&it.label(), it.emulated(emulator), &logs)),
    ))
}

fn log_folder() -> Result<PathBuf, String> {
    let logs = workspace::target()?.join("test-logs");
    std::fs::create_dir_all(&logs).map_err(shell::cannot("create", &logs))?;
    Ok(logs)
}

fn conclude(reports: &[Report]) -> Outcome {
    let sum = |count: fn(&Tally) -> u64| reports.iter().map(|it| count(&it.tally)).sum::<u64>();
    let failed = sum(|it| it.failed);
    println!("{} passed, {failed} failed, {} skipped", sum(|it| it.passed), sum(|it| it.skipped));
    if failed > 0 {
        return Err(format!("{failed} tests failed; their output is above"));
    }
    reports.iter().try_for_each(|report| report.outcome.clone())
}

/// The reports of the background and of the foreground.
fn test_rust(binaries: &[Binary], quick: bool, logs: &Path) -> (Vec<Report>, Vec<Report>) {
    let (cpu_bound, others): (Vec<_>, Vec<_>) = binaries.iter().partition(|it| it.is_cpu_bound());
    let mut doctests = shell::cargo(&workspace::root());
    doctests.args(["test", "--workspace", "--doc", "--no-fail-fast"]);
    let background = cpu_bound.iter().map(|binary| (binary.label(), binary.command(quick)));
    let background = background.chain([("doctests".to_owned(), doctests)]);
    shell::concurrently(
        || {
            background
                .map(|(label, it)| run_logged(&label, shell::at_low_priority(&it), logs))
                .collect()
        },
        || others.iter().map(|it| run_logged(&it.label(), it.command(quick), logs)).collect(),
    )
}

/// Runs a command, and prints its output in one piece. That goes through a file: a server that a test leaves behind
/// would keep a pipe open.
fn run_logged(label: &str, mut command: Command, logs: &Path) -> Report {
    let path = logs.join(format!("{}.log", label.replace('/', "-")));
    let failed = |error| format!("cannot run {label} with the log {}: {error}", path.display());
    println!("--> {label}");
    Report::of(label, |tally| {
        let log = File::create(&path).map_err(failed)?;
        command.stdin(Stdio::null()).stderr(log.try_clone().map_err(failed)?).stdout(log);
        let status = command.status().map_err(failed)?;
        let output = std::fs::read(&path).map_err(failed)?;
        let output = String::from_utf8_lossy(&output);
        output.lines().for_each(|line| tally.add_line(line));
        println!("<-- {label}\n{output}");
        if status.success() { Ok(()) } else { Err(format!("{label} failed ({status}); see above")) }
    })
}

fn cargo_test(arguments: &[String], tally: &mut Tally) -> Outcome {
    let mut command = shell::cargo(&workspace::root());
    command.args(["test", "--workspace"]);
    if !arguments.iter().any(|argument| argument == "--") {
        // One failing binary must not hide the results of the others.
        command.arg("--no-fail-fast");
    }
    command.args(arguments).stdout(Stdio::piped());
    let text = shell::shown(&command);
    let mut child = command.spawn().map_err(|error| format!("cannot start `{text}`: {error}"))?;
    let stdout = child.stdout.take().ok_or("cargo test has no output")?;
    let mut terminal = std::io::stdout();
    for line in BufReader::new(stdout).split(b'\n') {
        let line = line.map_err(|error| format!("cannot read from `{text}`: {error}"))?;
        let line = String::from_utf8_lossy(&line);
        tally.add_line(&line);
        writeln!(terminal, "{line}").map_err(|error| format!("cannot print: {error}"))?;
    }
    let status = child.wait().map_err(|error| format!("lost `{text}`: {error}"))?;
    if status.success() { Ok(()) } else { Err(format!("`{text}` failed ({status}); see above")) }
}

fn test_console(server: &Path, quick: bool, tally: &mut Tally) -> Outcome {
    if let Some(reason) = console::lacks() {
        tally.skipped += console::all_skipped();
        return shell::skip_missing("console tests", &reason);
    }
    console::build()?;
    let counts = console::test(server, quick)?;
    tally.passed += counts.passed;
    tally.failed += counts.failed;
    tally.skipped += counts.skipped;
    if counts.failed == 0 { Ok(()) } else { Err("the console's tests failed".to_owned()) }
}
