//! `cargo xtask nightly`: the checks that are too long for `.ci/run`, or need more than it installs.
//!
//! Each step runs other tasks as child processes, so the summary names a command that reproduces a failure.

use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::time::{Instant, UNIX_EPOCH};

use clap::ValueEnum;

use crate::shell::{self, Outcome};
use crate::workspace;

/// Seeds of a sweep. From this number on, the simulator also checks its coverage.
const SEEDS: u64 = 10_000;

/// Random models that are compared with Operaton; each takes a second or two.
const MODELS: u64 = 500;

/// Instances that are imported from Operaton and run to their end.
const IMPORTED: u64 = 10_000;

/// A step, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Step {
    Verify,
    Advisories,
    Sim,
    Mutations,
    Counts,
    Crash,
    Cluster,
    Chaos,
    Upgrade,
    S3,
    Login,
    Operaton,
    Kubernetes,
    Fuzz,
}

impl Step {
    fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// Its command lines of `cargo xtask`.
    fn tasks(self, seed: u64) -> Vec<String> {
        match self {
            Self::Verify => vec!["verify".to_owned()],
            Self::Advisories => vec!["deny --advisories".to_owned()],
            Self::Sim => vec![format!("sim --seed {seed} --seeds {SEEDS}")],
            // The seed budget of the mutations is measured from the default seed.
            Self::Mutations => vec!["sim --mutations".to_owned()],
            Self::Counts => vec!["bench --counts --check".to_owned()],
            Self::Crash => vec![format!("crash-test --seed {seed}")],
            Self::Cluster => vec![format!("cluster-test --seed {seed}")],
            Self::Chaos => vec!["chaos-test".to_owned()],
            Self::Upgrade => {
                vec!["upgrade-test".to_owned(), "upgrade-test --from 11899db".to_owned()]
            }
            Self::S3 => vec!["backup-test".to_owned()],
            Self::Login => vec!["login-test".to_owned()],
            Self::Operaton => {
                vec![format!("operaton-test --seed {seed} --models {MODELS} --imported {IMPORTED}")]
            }
            Self::Kubernetes => vec!["kube-test".to_owned()],
            Self::Fuzz => vec!["fuzz".to_owned()],
        }
    }

    /// Programs whose absence its tasks would notice only after a long build.
    fn programs(self) -> &'static [&'static str] {
        match self {
            Self::Counts => &["valgrind"],
            Self::S3 => &["weed"],
            Self::Kubernetes => &[
                "etcd",
                "kube-apiserver",
                "kube-controller-manager",
                "kube-scheduler",
                "kubectl",
                "helm",
                "bwrap",
            ],
            _ => &[],
        }
    }
}

/// Arguments of `nightly`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only these steps, with commas between them
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    only: Vec<Step>,
    /// Leave out these steps
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    skip: Vec<Step>,
    /// Print the selected steps with their commands, and run nothing
    #[arg(long)]
    list: bool,
    /// First seed of the sweep, and the seed of the crash, cluster and Operaton tests [default: new, from the clock]
    #[arg(long, value_parser = clap::value_parser!(u64).range(..1 << 53))]
    seed: Option<u64>,
}

impl Options {
    fn selects(&self, step: Step) -> bool {
        (self.only.is_empty() || self.only.contains(&step)) && !self.skip.contains(&step)
    }
}

/// Runs the selected steps, also after a failure, and prints a summary.
pub(crate) fn run(options: &Options) -> Outcome {
    let steps = Step::value_variants().iter().copied();
    let (selected, left_out): (Vec<_>, Vec<_>) = steps.partition(|step| options.selects(*step));
    if selected.is_empty() {
        return Err("--only and --skip leave no step to run".to_owned());
    }
    let now = UNIX_EPOCH.elapsed().map_err(|error| format!("the clock is wrong: {error}"))?;
    // Runs that start in different seconds share no seed.
    let seed = options.seed.unwrap_or(now.as_secs() * SEEDS);
    if options.list {
        for step in selected {
            println!("{:<12}cargo xtask {}", step.name(), step.tasks(seed).join("; cargo xtask "));
        }
        return Ok(());
    }
    let mut results = Vec::new();
    for step in selected {
        println!("==> {}", step.name());
        let started = Instant::now();
        let problems = run_step(step, seed);
        results.push((step, started.elapsed().as_secs(), problems));
    }
    println!("\nnightly, seed {seed}");
    for (step, seconds, problems) in &results {
        let verdict = if problems.is_empty() { "passed" } else { "FAILED" };
        println!("{:<12}{verdict} in {seconds} s", step.name());
        problems.iter().for_each(|problem| println!("{:<14}{problem}", ""));
    }
    left_out.iter().for_each(|step| println!("{:<12}not selected", step.name()));
    let failed = results.iter().filter(|(.., problems)| !problems.is_empty()).count();
    println!("{} passed, {failed} failed, {} not selected", results.len() - failed, left_out.len());
    if failed > 0 {
        return Err(format!("{failed} of {} steps failed", results.len()));
    }
    Ok(())
}

/// Returns the step's problems; none if it passed.
fn run_step(step: Step, seed: u64) -> Vec<String> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = |name: &&str| !std::env::split_paths(&path).any(|it| it.join(name).is_file());
    let missing: Vec<_> = step.programs().iter().copied().filter(is_missing).collect();
    if !missing.is_empty() {
        return vec![format!("cannot run: install {} on PATH", missing.join(", "))];
    }
    let run_task = |task: &String| {
        let mut command = shell::cargo(&workspace::root());
        // With CI=true a missing program fails a test.
        command.arg("xtask").args(task.split(' ')).env("CI", "true");
        if step == Step::Verify {
            // Its tests may skip the public data that is kept outside the repository.
            return Vec::from_iter(shell::run(&mut command).err());
        }
        problems_of(&mut command).unwrap_or_else(|error| vec![error])
    };
    step.tasks(seed).iter().flat_map(run_task).collect()
}

/// Runs a command with its output shown. A check that skips itself is a problem too: nothing else would run it.
fn problems_of(command: &mut Command) -> Result<Vec<String>, String> {
    let text = shell::shown(command);
    let failed = |error: std::io::Error| format!("cannot run `{text}`: {error}");
    let mut child = command.stdout(Stdio::piped()).spawn().map_err(failed)?;
    let stdout = child.stdout.take().ok_or_else(|| format!("`{text}` has no output"))?;
    let mut problems = Vec::new();
    for line in BufReader::new(stdout).split(b'\n') {
        let line = String::from_utf8_lossy(&line.map_err(failed)?).into_owned();
        problems.extend(line.strip_prefix("SKIPPED ").map(|what| format!("cannot run {what}")));
        writeln!(std::io::stdout(), "{line}").map_err(failed)?;
    }
    let status = child.wait().map_err(failed)?;
    problems.extend((!status.success()).then(|| format!("`{text}` failed ({status})")));
    Ok(problems)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn every_step_is_a_valid_task_and_a_job_of_the_workflow() {
        for task in Step::value_variants().iter().flat_map(|step| step.tasks(7)) {
            let words = std::iter::once("xtask").chain(task.split(' '));
            assert!(crate::Arguments::try_parse_from(words).is_ok(), "{task}");
        }
        let workflow = workspace::root().join(".github/workflows/nightly.yml");
        let workflow = std::fs::read_to_string(workflow).unwrap();
        // `verify` is a job of its own, with the set-up of the CI workflow.
        let steps = Step::value_variants().iter().filter(|step| **step != Step::Verify);
        let names: Vec<_> = steps.map(|step| step.name()).collect();
        let matrix = format!("step: [{}]", names.join(", "));
        assert!(workflow.contains(&matrix) && workflow.contains("full: true"), "{matrix}");
    }

    #[cfg(unix)]
    #[test]
    fn a_task_passes_only_if_it_succeeds_and_skips_nothing() {
        let problems = |script| problems_of(Command::new("sh").args(["-c", script])).unwrap();
        assert_eq!(problems("true"), [""; 0]);
        assert!(problems("exit 3")[0].contains("failed"));
        // Without the colon, `cargo xtask test` does not count this line.
        assert_eq!(problems("echo SKIPPED example"), ["cannot run example"]);
        assert!(problems_of(&mut Command::new("/no/such/program")).is_err());
    }
}
