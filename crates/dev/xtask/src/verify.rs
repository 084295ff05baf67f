//! `cargo xtask verify`: everything that a change has to pass, read-only, each step with its time.

use crate::shell::{self, Outcome};
use crate::{chaos_compat, compat, console, deny, lint, portable, suite, tidy, workspace};
use std::time::Instant;

/// A step of the gate, in the order in which they run: what fails fast comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Step {
    /// The code is formatted
    Fmt,
    /// No lint speaks up
    Clippy,
    /// The build for other systems, and without the lab feature
    Portable,
    /// The rules that compilers do not check
    Tidy,
    /// The crates that we depend on
    Deny,
    /// The documentation builds, without a dead link
    Doc,
    /// Types, lints and format of the console's pages, where Node is
    Console,
    /// Linters and type checkers of the example job workers
    Lint,
    /// The official clients against a real server
    Compat,
    /// The golden files of `skep chaos run --compat` against the real Chaos Toolkit
    ChaosCompat,
    /// Every test of the workspace
    Test,
}

/// Last comes the one with the summary that a script reads.
const STEPS: [Step; 11] = [
    Step::Fmt,
    Step::Console,
    Step::Clippy,
    Step::Portable,
    Step::Tidy,
    Step::Deny,
    Step::Doc,
    Step::Lint,
    Step::Compat,
    Step::ChaosCompat,
    Step::Test,
];

/// The steps that `--quick` leaves to `cargo xtask nightly`.
const SLOW_STEPS: [Step; 3] = [Step::Portable, Step::Doc, Step::ChaosCompat];

/// The code that the default features leave out: that without a Kubernetes client, as in the demo, and the mutations.
const OTHER_FEATURES: [&str; 6] = [
    "--workspace",
    "--bin=skep",
    "--bin=skep-sim",
    "--no-default-features",
    "--features",
    "skep-cli/lab,skep-cli/mutation,skep-sim/mutation,skep-system-tests/unify-with-kube",
];

/// The clients of a quick run: one for each language, the REST contract, and the connectors.
const QUICK_CLIENTS: [&str; 7] =
    ["java-8.9", "node", "python", "go", "contract", "mcp", "connectors"];

/// Runs the steps but those to be skipped, and stops at the first that fails.
pub(crate) fn run(skip: &[Step], quick: bool) -> Outcome {
    let is_left_out = |step: &Step| skip.contains(step) || (quick && SLOW_STEPS.contains(step));
    let run_those = |is_due: fn(&Step) -> bool| {
        let mut steps = STEPS.into_iter().filter(|step| is_due(step) && !is_left_out(step));
        steps.try_for_each(|step| run_timed(step, quick))
    };
    // The examples and the clients wait for downloads, while the other checks keep the compiler busy.
    let (downloads, checks) = shell::concurrently(
        || {
            run_those(|step| *step == Step::Lint)?;
            if is_left_out(&Step::Compat) { Ok(()) } else { compat::prefetch(&clients(quick)) }
        },
        || run_those(|step| *step != Step::Lint && !needs_a_server(step)),
    );
    checks.and(downloads)?;
    run_those(needs_a_server)
}

fn needs_a_server(step: &Step) -> bool {
    [Step::Compat, Step::ChaosCompat, Step::Test].contains(step)
}

fn clients(quick: bool) -> compat::Options {
    compat::Options::of(if quick { &QUICK_CLIENTS } else { &[] })
}

fn run_timed(step: Step, quick: bool) -> Outcome {
    let name = format!("{step:?}").to_lowercase();
    println!("==> {name}");
    let started = Instant::now();
    let outcome = run_step(step, quick);
    let seconds = started.elapsed().as_secs();
    outcome.map_err(|message| format!("{name} failed after {seconds} s: {message}"))?;
    // The tests print their own times, and end with their summary.
    if step != Step::Test {
        println!("<== {name}: {seconds} s");
    }
    Ok(())
}

fn run_step(step: Step, quick: bool) -> Outcome {
    let root = workspace::root();
    let mut cargo = shell::cargo(&root);
    match step {
        Step::Fmt => shell::run(cargo.args(["fmt", "--all", "--check"])),
        // The other steps build, and so lint, the remaining targets.
        Step::Clippy if are_builds_linted() => {
            build(&["--workspace", "--examples"]).and_then(|()| build(&OTHER_FEATURES))
        }
        Step::Clippy => {
            clippy(&["--workspace", "--all-targets"]).and_then(|()| clippy(&OTHER_FEATURES))
        }
        Step::Console => console::lacks().map_or_else(
            || console::build().and_then(|()| console::check()),
            |reason| shell::skip_missing("console", &reason),
        ),
        Step::Portable => portable::lint(),
        Step::Lint => lint::run(),
        Step::Tidy => tidy::run(false),
        Step::Deny => deny::run(false),
        Step::Doc => shell::run(
            cargo
                .args(["doc", "--workspace", "--no-deps", "--locked"])
                .env("RUSTDOCFLAGS", "-D warnings"),
        ),
        Step::Compat if quick => compat::run(&clients(quick)),
        // Every client against one node; a cluster has to look the same to three of them.
        Step::Compat => compat::run(&clients(quick))
            .and_then(|()| compat::run(&compat::Options::on_cluster(&["go", "node", "python"]))),
        Step::ChaosCompat => chaos_compat::run(None, false),
        Step::Test => suite::run(quick),
    }
}

/// Whether Clippy is the compiler of the workspace, and its warnings are errors, as in `.ci/run`.
fn are_builds_linted() -> bool {
    let has = |name, text| std::env::var(name).is_ok_and(|value| value.contains(text));
    has("RUSTC_WORKSPACE_WRAPPER", "clippy-driver") && has("RUSTFLAGS", "-D warnings")
}

fn build(selection: &[&str]) -> Outcome {
    shell::run(shell::cargo(&workspace::root()).args(["build", "--locked"]).args(selection))
}

fn clippy(selection: &[&str]) -> Outcome {
    let mut cargo = shell::cargo(&workspace::root());
    shell::run(cargo.args(["clippy", "--locked"]).args(selection).args(["--", "-D", "warnings"]))
}
