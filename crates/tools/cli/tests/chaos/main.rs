//! `skep chaos run --compat` does what the Chaos Toolkit does: the same log, the same journal, the same exit code.
//!
//! What the Chaos Toolkit does is in the golden files. `cargo xtask chaos-compat` installs it and holds them against it,
//! by the second test.
#![cfg(all(feature = "lab", target_os = "linux"))]
#![allow(
    clippy::disallowed_methods,
    reason = "the harness waits for other processes and serves them"
)]

mod harness;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

use harness::Case;
use serde_json::Value;

/// Cases at a time: most of them wait for something.
const AT_A_TIME: usize = 8;

fn toolkit() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../lab/chaos/tests/toolkit")
}

fn golden(case: &Case) -> PathBuf {
    toolkit().join("golden").join(format!("{}.json", case.name))
}

/// Runs a case by the program of `name`, and tells what is not as in its golden file.
fn difference(case: &Case, name: &str, command: Command) -> Option<String> {
    let folder = tempfile::tempdir().expect("a folder");
    let found = match case.run(command, folder.path()) {
        Ok(found) => found,
        Err(message) => return Some(message),
    };
    let text = std::fs::read_to_string(golden(case)).unwrap_or_default();
    let expected: Value = serde_json::from_str(&text).unwrap_or_default();
    (found != expected).then(|| format!("{}\ngolden: {expected:#}\n{name}: {found:#}", case.name))
}

/// What `check` has to say against the cases.
fn differences(cases: &[Case], check: impl Fn(&Case) -> Option<String> + Sync) -> Vec<String> {
    let (next, differences) = (Mutex::new(cases.iter()), Mutex::new(Vec::new()));
    std::thread::scope(|scope| {
        for _ in 0..AT_A_TIME {
            scope.spawn(|| {
                loop {
                    let case = next.lock().expect("no panic").next();
                    let Some(case) = case else { break };
                    let difference = check(case);
                    differences.lock().expect("no panic").extend(difference);
                }
            });
        }
    });
    differences.into_inner().expect("no panic")
}

fn assert_none(differences: &[String]) {
    assert!(differences.is_empty(), "{} differ:\n{}", differences.len(), differences.join("\n\n"));
}

#[test]
fn every_case_is_as_with_the_chaos_toolkit() {
    let cases = harness::cases(&toolkit().join("cases")).expect("cases");
    assert!(cases.len() >= 20, "the cases are gone");
    assert_none(&differences(&cases, |case| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
        command.args(["chaos", "run", "--compat"]);
        difference(case, "Skep", command)
    }));
}

#[test]
#[ignore = "needs the Chaos Toolkit: cargo xtask chaos-compat"]
fn every_golden_file_is_what_the_chaos_toolkit_does() {
    let variable = |name: &str| std::env::var(format!("SKEP_CHAOS_TOOLKIT{name}")).ok();
    let program = variable("").expect("`cargo xtask chaos-compat` names the program");
    let (only, writes) = (variable("_ONLY"), variable("_WRITE").is_some());
    let mut cases = harness::cases(&toolkit().join("cases")).expect("cases");
    cases.retain(|case| only.as_ref().is_none_or(|only| case.name.contains(only)));
    assert!(!cases.is_empty(), "no case has this name");
    assert_none(&differences(&cases, |case| {
        // Whatever started this may have told its children to ignore ctrl-c, and Python obeys.
        let mut command = Command::new("env");
        command.args(["--default-signal=INT", &program]);
        // Its settings are those of nobody, and it asks nobody for a newer version.
        command
            .args(["--no-version-check", "--no-log-file", "--settings", "no-settings.yaml", "run"])
            .env("PYTHONDONTWRITEBYTECODE", "1");
        if !writes {
            return difference(case, "the Chaos Toolkit", command);
        }
        let folder = tempfile::tempdir().expect("a folder");
        let written = case.run(command, folder.path()).and_then(|found| {
            std::fs::write(golden(case), format!("{found:#}\n")).map_err(|error| error.to_string())
        });
        written.err()
    }));
}
