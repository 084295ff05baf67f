//! A piece of a step: runs its command, and judges the exit status and the output.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::time::Duration;

use super::record::Verdict;

/// SIGHUP, SIGINT, SIGKILL and SIGTERM: they stop a piece from outside.
const INTERRUPTS: [i32; 4] = [1, 2, 9, 15];

/// The interval at which the log of a running piece is copied to the terminal.
const LOG_POLL: Duration = Duration::from_millis(50);

/// `sim --coverage` prints this, and a JSON list of the pairs and knobs that no seed reached.
pub(super) const UNREACHED: &str = "not reached: ";

/// The unit that is run and recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Piece {
    Cargo(Task),
    /// Follows the other pieces of a sweep, and fails if they all missed the same pair or knob.
    Coverage,
}

/// A Cargo command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Task {
    pub(super) arguments: Vec<String>,
    pub(super) evidence: Vec<Evidence>,
    /// Skipped checks are named in its result. Otherwise they mean that it cannot run.
    pub(super) may_skip: bool,
    /// Its build fails without the console.
    pub(super) needs_console: bool,
}

/// Required output, because a filter that matches nothing exits with 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    Text(String),
    PassedTest,
    /// A line that starts with [`UNREACHED`].
    Unreached,
}

/// The result of a piece.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Report {
    pub(super) verdict: Verdict,
    /// The reason of a verdict other than passed, or the skipped checks.
    pub(super) notes: Vec<String>,
    pub(super) unreached: Vec<String>,
}

impl Report {
    pub(super) fn new(verdict: Verdict, notes: Vec<String>) -> Self {
        Self { verdict, notes, unreached: Vec::new() }
    }

    /// The result of [`Piece::Coverage`], from what each other piece did not reach.
    pub(super) fn of_coverage(unreached: &[&[String]]) -> Self {
        let Some((first, others)) = unreached.split_first() else {
            return Self::new(Verdict::Failed, vec!["no seed was run".to_owned()]);
        };
        let never = first.iter().filter(|it| others.iter().all(|other| other.contains(it)));
        let notes: Vec<_> = never.map(|it| format!("never reached: {it}")).collect();
        Self::new(if notes.is_empty() { Verdict::Passed } else { Verdict::Failed }, notes)
    }
}

impl Piece {
    /// The command as a person would type it. It identifies the piece in the record.
    pub(super) fn label(&self) -> String {
        let Self::Cargo(task) = self else { return "coverage of the whole sweep".to_owned() };
        let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_/.:=".contains(it);
        let quote = |it: &String| match it.chars().all(is_plain) {
            true => format!(" {it}"),
            false => format!(" '{}'", it.replace('\'', r"'\''")),
        };
        std::iter::once("cargo".to_owned()).chain(task.arguments.iter().map(quote)).collect()
    }
}

impl Task {
    /// A command from words with spaces between them.
    pub(super) fn cargo(words: &str) -> Self {
        Self { arguments: words.split(' ').map(str::to_owned).collect(), ..Self::default() }
    }

    /// Adds an argument that may contain spaces.
    pub(super) fn with(mut self, argument: &str) -> Self {
        self.arguments.push(argument.to_owned());
        self
    }

    pub(super) fn requiring(mut self, evidence: Evidence) -> Self {
        self.evidence.push(evidence);
        self
    }

    /// Runs it with its output shown. An error, such as an interruption, is not a result.
    pub(super) fn run(&self, mut cargo: Command, log: &Path) -> Result<Report, String> {
        // With CI=true a missing program fails a test.
        cargo.args(&self.arguments).env("CI", "true");
        cargo.envs(self.needs_console.then_some(("SKEP_CONSOLE", "required")));
        let (status, output) = run_logged(cargo, log)
            .map_err(|error| format!("cannot run it with the log {}: {error}", log.display()))?;
        if status.signal().is_some_and(|signal| INTERRUPTS.contains(&signal)) {
            return Err(format!("interrupted ({status})"));
        }
        if !status.success() {
            return Ok(Report::new(Verdict::Failed, vec![status.to_string()]));
        }
        Ok(self.judge(&output))
    }

    fn judge(&self, output: &str) -> Report {
        let skipped: BTreeSet<_> = output.lines().filter_map(skipped).collect();
        let skipped = Vec::from_iter(skipped);
        if !skipped.is_empty() && !self.may_skip {
            return Report::new(Verdict::CannotRun, skipped);
        }
        let unreached = output.lines().find_map(|line| line.strip_prefix(UNREACHED));
        let unreached: Option<Vec<String>> = unreached.and_then(|it| serde_json::from_str(it).ok());
        let lacking = self.evidence.iter().find_map(|evidence| match evidence {
            Evidence::Text(text) => {
                (!output.contains(text)).then(|| format!("the output lacks `{text}`"))
            }
            Evidence::PassedTest => {
                (!output.lines().any(has_passed_test)).then(|| "no test ran".to_owned())
            }
            Evidence::Unreached => unreached.is_none().then(|| "no coverage report".to_owned()),
        });
        if let Some(problem) = lacking {
            return Report::new(Verdict::Failed, vec![problem]);
        }
        Report {
            verdict: Verdict::Passed,
            notes: skipped,
            unreached: unreached.unwrap_or_default(),
        }
    }
}

/// The check and the reason in `SKIPPED check: reason`, `SKIPPED: reason` or `check SKIPPED: reason`.
fn skipped(line: &str) -> Option<String> {
    let text = match line.strip_prefix("SKIPPED ") {
        Some(text) => text.to_owned(),
        None => match line.split_once("SKIPPED: ")? {
            ("", reason) => reason.to_owned(),
            (check, reason) => format!("{}: {reason}", check.trim()),
        },
    };
    Some(text.trim().to_owned())
}

fn has_passed_test(line: &str) -> bool {
    let count = line.strip_prefix("test result: ok. ").and_then(|it| it.split_once(" passed"));
    count.is_some_and(|(count, _)| count.parse::<u64>().is_ok_and(|count| count > 0))
}

/// The output goes through a file: a server that a test leaves behind would keep a pipe open.
fn run_logged(mut command: Command, path: &Path) -> std::io::Result<(ExitStatus, String)> {
    // A piece that outlived a killed run may still write to the old file.
    if path.exists() {
        std::fs::remove_file(path)?;
    }
    let log = File::create(path)?;
    let mut reader = File::open(path)?;
    let mut child = command.stderr(log.try_clone()?).stdout(log).spawn()?;
    let mut output = Vec::new();
    loop {
        let (status, shown) = (child.try_wait()?, output.len());
        reader.read_to_end(&mut output)?;
        print!("{}", String::from_utf8_lossy(&output[shown..]));
        match status {
            Some(status) => return Ok((status, String::from_utf8_lossy(&output).into_owned())),
            None => std::thread::sleep(LOG_POLL),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skipped_check_is_named_and_passes_only_where_allowed() {
        let output = "SKIPPED tck: no data\nok\nmcp    SKIPPED: no JDK\nSKIPPED: no models\nSKIPPED tck: no data";
        let names = ["mcp: no JDK", "no models", "tck: no data"].map(str::to_owned).to_vec();
        assert_eq!(Task::default().judge(output), Report::new(Verdict::CannotRun, names.clone()));
        let lenient = Task { may_skip: true, ..Task::default() };
        assert_eq!(lenient.judge(output), Report::new(Verdict::Passed, names));
    }

    #[test]
    fn success_without_the_evidence_is_a_failure() {
        for (evidence, with, without) in [
            (Evidence::Text("found".to_owned()), "it was found", ""),
            (Evidence::PassedTest, "test result: ok. 10 passed;", "test result: ok. 0 passed;"),
            (Evidence::Unreached, "not reached: []", "not reached: ?"),
        ] {
            let task = Task::default().requiring(evidence);
            assert_eq!(task.judge(with).verdict, Verdict::Passed, "{with}");
            assert_eq!(task.judge(without).verdict, Verdict::Failed, "{without}");
        }
    }

    #[test]
    fn a_label_can_be_pasted_into_a_shell() {
        let piece = Piece::Cargo(Task::cargo("xtask sim --only").with("a node's vote"));
        assert_eq!(piece.label(), r"cargo xtask sim --only 'a node'\''s vote'");
    }
}
