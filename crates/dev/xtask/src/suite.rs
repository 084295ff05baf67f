//! `cargo xtask test`: the tests of the whole workspace, closed by one line that sums them up.
//!
//! Plain `cargo test`, so that a newcomer has nothing to install. It prints a summary per test binary;
//! the sum over all of them is the last line, alone and without decoration, so that a script can read it.

use crate::shell::{self, Outcome};
use crate::{console, workspace};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

/// Tests counted over all binaries.
#[derive(Debug, Default, PartialEq, Eq)]
struct Tally {
    passed: u64,
    failed: u64,
    skipped: u64,
    /// Tests of the current binary that skipped themselves (`skep-testing`), which its summary counts as passed.
    skipping: BTreeSet<String>,
}

impl Tally {
    /// Adds a line such as `test result: ok. 12 passed; 0 failed; 1 ignored; 0 measured; ...`.
    fn add_line(&mut self, line: &str) {
        if let Some((test, _)) =
            line.strip_prefix("SKIPPED ").and_then(|rest| rest.split_once(": "))
        {
            self.skipping.insert(test.to_owned());
        }
        let Some(result) = line.strip_prefix("test result: ") else { return };
        let skipping = std::mem::take(&mut self.skipping).len() as u64;
        for part in result.split([';', '.']) {
            let mut words = part.split_whitespace();
            let (Some(number), Some(what)) = (words.next(), words.next()) else { continue };
            let Ok(number) = number.parse::<u64>() else { continue };
            match what {
                "passed" => {
                    let skipped = skipping.min(number);
                    self.passed += number - skipped;
                    self.skipped += skipped;
                }
                "failed" => self.failed += number,
                "ignored" => self.skipped += number,
                _ => {}
            }
        }
    }
}

/// Runs the tests of the workspace and the console, or `cargo test --workspace` with these arguments, and prints the
/// sum as the last line.
pub(crate) fn run(arguments: &[String]) -> Outcome {
    let mut tally = Tally::default();
    let outcomes = if arguments.is_empty() {
        // Without `--tests`, Cargo would also link every example.
        vec![
            cargo_test(&["--tests".to_owned()], &mut tally),
            cargo_test(&["--doc".to_owned()], &mut tally),
            test_console(&mut tally),
        ]
    } else {
        vec![cargo_test(arguments, &mut tally)]
    };
    println!("{} passed, {} failed, {} skipped", tally.passed, tally.failed, tally.skipped);
    if tally.failed > 0 {
        return Err(format!("{} tests failed; their output is above", tally.failed));
    }
    outcomes.into_iter().collect()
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

fn test_console(tally: &mut Tally) -> Outcome {
    if let Some(reason) = console::lacks() {
        tally.skipped += console::all_skipped();
        return shell::skip_missing("console tests", &reason);
    }
    console::build()?;
    let counts = console::test()?;
    tally.passed += counts.passed;
    tally.failed += counts.failed;
    tally.skipped += counts.skipped;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::Tally;

    #[test]
    fn sums_the_summaries_of_all_binaries() {
        let mut tally = Tally::default();
        tally.add_line("running 3 tests");
        tally.add_line(
            "test result: ok. 3 passed; 0 failed; 1 ignored; 0 measured; 7 filtered out; finished in 0.00s",
        );
        tally.add_line(
            "test result: FAILED. 10 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out",
        );
        assert_eq!(tally, Tally { passed: 13, failed: 2, skipped: 1, ..Tally::default() });
    }

    #[test]
    fn a_test_that_skips_itself_has_not_passed() {
        let mut tally = Tally::default();
        for _binary in 0..2 {
            tally.add_line("SKIPPED postgres::pooler: needs PostgreSQL");
            tally.add_line("SKIPPED postgres::pooler: needs PgBouncer");
            tally.add_line("test result: ok. 3 passed; 0 failed; 0 ignored");
        }
        assert_eq!(tally, Tally { passed: 4, skipped: 2, ..Tally::default() });
    }
}
