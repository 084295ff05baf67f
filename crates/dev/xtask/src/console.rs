//! `cargo xtask console`: installs the console's npm packages, and builds, lints and tests it.
//!
//! The binary gets its own copy of the console from `crates/surface/server/build.rs`.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;
use skep_system_tests::server::{Ports, Server};

/// The major version in `engines` of the console.
const NODE_MIN: u32 = 26;

/// Names under which systems install a browser that `playwright-core` can drive, the fastest first.
const BROWSERS: [&str; 5] = [
    "chromium-headless-shell",
    "chromium",
    "chromium-browser",
    "google-chrome",
    "google-chrome-stable",
];

/// The browser tests of a quick run: every page once, the login, and the main actions.
const QUICK_FILES: [&str; 8] = [
    "test/access.test.ts",
    "test/actions.test.ts",
    "test/api-types.test.ts",
    "test/base-path.test.ts",
    "test/instance-diagram.test.ts",
    "test/page-errors.test.ts",
    "test/pages.test.ts",
    "test/tasks.test.ts",
];

/// Tests by how they ended.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) passed: u64,
    pub(crate) failed: u64,
    pub(crate) skipped: u64,
}

/// Builds the pack, and tests the pages if asked to.
pub(crate) fn run(test: bool) -> Outcome {
    lacks().map_or(Ok(()), Err)?;
    build()?;
    if !test {
        return Ok(());
    }
    check()?;
    let counts = self::test(&Profile::Debug.build()?, false)?;
    println!("{} passed, {} failed", counts.passed, counts.failed);
    if counts.failed == 0 { Ok(()) } else { Err("the console's tests failed".to_owned()) }
}

/// What is missing on this machine to build the pages.
pub(crate) fn lacks() -> Option<String> {
    let advice = format!("install Node {NODE_MIN} or newer, with npm");
    let Ok(version) = shell::output(Command::new("node").arg("--version")) else {
        return Some(format!("Node is not installed: {advice}"));
    };
    let mut numbers = version.trim().trim_start_matches('v').split('.').map(str::parse::<u32>);
    let Some(Ok(major)) = numbers.next() else {
        return Some(format!("Node says '{}' of itself: {advice}", version.trim()));
    };
    if major < NODE_MIN {
        return Some(format!("Node {} is too old: {advice}", version.trim()));
    }
    (!shell::is_installed("npm", "--version")).then(|| format!("npm is not installed: {advice}"))
}

fn folder() -> PathBuf {
    workspace::root().join("console")
}

fn npm(arguments: &[&str]) -> Outcome {
    shell::run(Command::new("npm").args(arguments).current_dir(folder()))
}

/// Installs what the pages are built with, unless that is there, and packs them.
pub(crate) fn build() -> Outcome {
    let (lock, installed) =
        (folder().join("package-lock.json"), folder().join("node_modules/.package-lock.json"));
    if is_newer(&lock, &installed) {
        npm(&["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--silent"])?;
    }
    npm(&["run", "build", "--silent"])
}

/// Whether a file is newer than what was made from it.
fn is_newer(source: &Path, made: &Path) -> bool {
    let time = |path: &Path| path.metadata().and_then(|about| about.modified()).ok();
    time(made).is_none_or(|made| time(source).is_some_and(|source| source > made))
}

/// Types, lints and format of the pages.
pub(crate) fn check() -> Outcome {
    npm(&["run", "check", "--silent"])
}

/// The tests of the parts, and those in a browser against this `skep` binary. Each file that is left out counts as one
/// skipped test.
pub(crate) fn test(binary: &Path, quick: bool) -> Result<Counts, String> {
    let mut counts = vitest("parts", &[], &[])?;
    let Some(browser) = BROWSERS.iter().find(|name| shell::is_installed(name, "--version")) else {
        shell::skip_missing("console browser tests", "Chromium is not installed")?;
        counts.skipped += test_files(&folder().join("test"));
        return Ok(counts);
    };
    let target = workspace::target()?;
    let files: &[&str] = if quick { &QUICK_FILES } else { &[] };
    if quick {
        counts.skipped += test_files(&folder().join("test")).saturating_sub(files.len() as u64);
    }
    let made = target.join("console");
    std::fs::create_dir_all(&made).map_err(shell::cannot("create", &made))?;
    let data = made.join(format!("server-{}", std::process::id()));
    let log = made.join("server.log");
    let _ = std::fs::remove_file(&log);
    let pages = Server::start(binary, &data, &log, Ports::reserve()?, &["--virtual-time"])
        .and_then(|server| {
            let address = format!("http://{}", server.rest_address());
            let mut environment =
                vec![("SKEP_REST_ADDRESS", address.as_str()), ("SKEP_BROWSER", browser)];
            environment.extend(quick.then_some(("SKEP_FILL", "off")));
            vitest("pages", files, &environment)
        });
    let _ = std::fs::remove_dir_all(&data);
    let pages = pages?;
    counts.passed += pages.passed;
    counts.failed += pages.failed;
    counts.skipped += pages.skipped;
    Ok(counts)
}

/// How many tests are skipped when none can run: each test file counts as one.
pub(crate) fn all_skipped() -> u64 {
    ["build", "src", "test"].iter().map(|name| test_files(&folder().join(name))).sum()
}

fn test_files(path: &Path) -> u64 {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| test_files(&entry.path())).sum(),
        Err(_) => u64::from(path.to_string_lossy().contains(".test.")),
    }
}

/// What Vitest writes about a run.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Report {
    num_passed_tests: u64,
    num_failed_tests: u64,
    num_pending_tests: u64,
    num_failed_test_suites: u64,
}

/// Runs a project of `console/vitest.config.ts`: these files, or all if there are none.
fn vitest(project: &str, files: &[&str], environment: &[(&str, &str)]) -> Result<Counts, String> {
    let report = folder().join("node_modules").join(format!(".{project}.json"));
    let _ = std::fs::remove_file(&report);
    let outcome = shell::run(
        Command::new("npx")
            .args(["--no-install", "vitest", "run", "--project", project])
            .args(["--reporter=default", "--reporter=json"])
            .arg(format!("--outputFile.json={}", report.display()))
            .args(files)
            .envs(environment.iter().copied())
            .current_dir(folder()),
    );
    let unread =
        |error: &dyn std::fmt::Display| format!("the {project} of the console: no report: {error}");
    let text = std::fs::read(&report).map_err(|error| unread(&error))?;
    let found: Report = serde_json::from_slice(&text).map_err(|error| unread(&error))?;
    // A file that cannot be loaded has no tests that could fail.
    let broken = if found.num_failed_tests == 0 { found.num_failed_test_suites } else { 0 };
    let failed = found.num_failed_tests + broken;
    match outcome {
        Err(message) if failed == 0 => Err(message),
        _ => {
            Ok(Counts { passed: found.num_passed_tests, failed, skipped: found.num_pending_tests })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_a_quick_run_exist() {
        for file in QUICK_FILES {
            assert!(folder().join(file).is_file(), "{file}");
        }
    }
}
