//! `cargo xtask compat`: the official clients of the field against a real server.
//!
//! Each suite is a small program in `tests/compat/`, with its client from its own registry. Every suite gets a server of its own, so
//! that they run side by side and none sees what another does. The example job workers of `examples/` follow, see [`workers`].

mod cluster;
mod connector_runtime;
mod email;
pub(crate) mod feel_oracle;
pub(crate) mod launchers;
pub(crate) mod login;
pub(crate) mod operaton;
mod options;
pub(crate) mod placement;
mod process_test;
pub(crate) mod toolchains;
pub(crate) mod workers;

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;
use skep_system_tests::server::{Ports, Server};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

pub(crate) use options::Options;

/// A client of the field: where its program is, what it needs, how it runs.
#[derive(Clone, Copy)]
pub(crate) struct Suite {
    name: &'static str,
    /// Programs that have to be installed.
    tools: &'static [&'static str],
    prepare: fn(&Places) -> Outcome,
    run: fn(&Places) -> Command,
    /// Arguments with which it only searches for what it has just created, if it can.
    searches: Option<&'static [&'static str]>,
    /// Flags of its `skep serve`. A suite that needs any runs on no other server.
    server_flags: &'static [&'static str],
    /// Whether it gets a second server of its own, with authentication, virtual time and a backup store.
    has_protected_server: bool,
    /// The folder of the repository that has its sources, under its name.
    parent: &'static str,
    /// Whether the program is an example job worker, which [`workers::verify`] tests from outside.
    is_worker: bool,
}

impl Suite {
    /// A client in [`CLIENTS`] that runs against any server.
    const fn new(
        name: &'static str,
        tools: &'static [&'static str],
        prepare: fn(&Places) -> Outcome,
        run: fn(&Places) -> Command,
    ) -> Self {
        Self {
            name,
            tools,
            prepare,
            run,
            searches: None,
            server_flags: &[],
            has_protected_server: false,
            parent: CLIENTS,
            is_worker: false,
        }
    }

    const fn java(name: &'static str) -> Self {
        Self::new(name, &["java", "mvn"], toolchains::maven_compile, toolchains::maven_run)
    }

    const fn node(name: &'static str) -> Self {
        Self::new(name, &["node", "npm"], toolchains::node_install, toolchains::node_run)
    }

    const fn python(name: &'static str) -> Self {
        Self::new(name, &["python3"], toolchains::python_install, toolchains::python_run)
    }

    const fn go(name: &'static str) -> Self {
        Self::new(name, &["go"], toolchains::go_build, toolchains::go_run)
    }

    pub(crate) fn name(&self) -> &'static str {
        self.name
    }

    /// The first required program that is not installed.
    pub(crate) fn missing_tool(&self) -> Option<&'static str> {
        toolchains::missing(self.tools)
    }

    /// Installs the dependencies and builds the program below `target`.
    pub(crate) fn build(&self, root: &Path, target: &Path) -> Result<Places, String> {
        let places = Places {
            sources: root.join(self.parent).join(self.name),
            made: target.join("compat").join(self.name),
            target: target.to_owned(),
        };
        std::fs::create_dir_all(&places.made).map_err(shell::cannot("create", &places.made))?;
        (self.prepare)(&places)?;
        Ok(places)
    }
}

/// The folder of the programs for official clients.
const CLIENTS: &str = "tests/compat";

/// The server flags of a suite that starts servers from `SKEP_BINARY`, and so cannot run against an existing one.
const OWN_SERVERS: &[&str] = &["--in-memory"];

const SUITES: [Suite; 13] = [
    Suite::java("java-8.5"),
    Suite { searches: Some(&["-Dexec.args=searches"]), ..Suite::java("java-8.9") },
    process_test::SUITE,
    Suite { searches: Some(&["searches"]), ..Suite::node("node") },
    Suite::python("python"),
    Suite { searches: Some(&[]), ..Suite::python("python-rest") },
    Suite::go("go"),
    Suite { has_protected_server: true, ..Suite::python("contract") },
    Suite { tools: &["python3", "curl"], server_flags: OWN_SERVERS, ..Suite::python("camunda8") },
    Suite { server_flags: OWN_SERVERS, ..Suite::python("mcp") },
    connector_runtime::SUITE,
    Suite {
        tools: &["python3", "openssl"],
        server_flags: OWN_SERVERS,
        ..Suite::python("connectors")
    },
    email::SUITE,
];

/// Where a suite finds its sources and keeps what it makes.
pub(crate) struct Places {
    pub(crate) sources: PathBuf,
    pub(crate) made: PathBuf,
    /// Cargo's target directory.
    pub(crate) target: PathBuf,
}

/// An address of a server that is there already, instead of one that is started here.
#[derive(Clone, Default)]
struct Against {
    grpc: String,
    rest: String,
    /// Known only of a server that is started here.
    management: Option<String>,
    /// REST addresses of all gateways, with commas, for those that go from one to the other.
    gateways: Option<String>,
    /// The REST address of a second server with authentication, and the file with the password of its `admin`.
    protected: Option<(String, PathBuf)>,
}

/// What all suites of a run have in common.
struct Session<'a> {
    root: &'a Path,
    target: &'a Path,
    binary: &'a Path,
    against: Option<&'a Against>,
    searches: Option<u32>,
}

/// How a suite ended.
enum Verdict {
    Ran { passed: u64, failed: u64, time: Duration },
    Broken(String),
    Skipped(String),
}

/// Runs the clients named, or all.
pub(crate) fn run(options: &Options) -> Outcome {
    if options.cluster {
        return cluster::run(options);
    }
    run_suites(options, options.against().as_ref())
}

/// Downloads and builds the clients ahead of [`run`], which reports what fails here.
pub(crate) fn prefetch(options: &Options) -> Outcome {
    let (root, target) = (workspace::root(), workspace::target()?);
    for suite in chosen(&options.clients, false)?.iter().filter(|suite| !suite.is_worker) {
        let _ = suite.build(&root, &target);
    }
    Ok(())
}

/// Runs the suites that are asked for, each on a server of its own or all on the one that is there, and prints a table.
fn run_suites(options: &Options, against: Option<&Against>) -> Outcome {
    let suites = chosen(&options.clients, options.searches.is_some())?;
    let root = workspace::root();
    let target = workspace::target()?;
    let binary = match against {
        Some(_) => PathBuf::new(),
        None => server_binary(options)?,
    };
    let session = Session {
        root: &root,
        target: &target,
        binary: &binary,
        against,
        searches: options.searches,
    };
    let run_one = |suite: &Suite| (suite.name, run_suite(suite, &session));
    // One server is shared by nobody else, and a server that is there already by one at a time.
    let verdicts: Vec<(&str, Verdict)> = if against.is_some() {
        suites.iter().map(run_one).collect()
    } else {
        // The connector suites, and building the example workers, would starve the client suites, which have timeouts.
        let group = |suite: &Suite| (suite.is_worker, suite.name.starts_with("connector"));
        let mut verdicts = Vec::new();
        for group in suites.chunk_by(|one, next| group(one) == group(next)) {
            verdicts.extend(shell::in_parallel("a suite", group.iter(), |it| Ok(run_one(it)))?);
        }
        verdicts
    };
    report(&verdicts)
}

fn chosen(names: &[String], only_searches: bool) -> Result<Vec<Suite>, String> {
    let all = SUITES.into_iter().chain(workers::SUITES);
    let suites: Vec<Suite> =
        all.filter(|suite| !only_searches || suite.searches.is_some()).collect();
    if names.is_empty() {
        return Ok(suites);
    }
    names
        .iter()
        .map(|name| {
            suites.iter().find(|suite| suite.name == name).copied().ok_or_else(|| {
                let known: Vec<&str> = suites.iter().map(|suite| suite.name).collect();
                let what = if only_searches { "suite with searches" } else { "suite" };
                format!("no {what} is called {name}; there are {}", known.join(", "))
            })
        })
        .collect()
}

/// The server to run: one that is named, or a new build.
fn server_binary(options: &Options) -> Result<PathBuf, String> {
    let profile = if options.release { Profile::Release } else { Profile::Debug };
    profile.build_unless(options.binary.as_deref())
}

fn run_suite(suite: &Suite, session: &Session<'_>) -> Verdict {
    if (suite.is_worker || !suite.server_flags.is_empty()) && session.against.is_some() {
        return Verdict::Skipped("it runs only on a server of its own".to_owned());
    }
    if let Some(tool) = suite.missing_tool() {
        return skipped(&format!("{tool} is not installed"));
    }
    if let Some(reason) = connector_runtime::missing_jdk(suite) {
        return skipped(&reason);
    }
    let outcome =
        suite.build(session.root, session.target).and_then(|places| match session.against {
            Some(against) => execute(suite, &places, session, against),
            None => execute_on_own_server(suite, &places, session),
        });
    conclude(suite.name, outcome)
}

/// Prints a suite's output and reads its summary.
fn conclude(name: &str, outcome: Result<(String, Duration), String>) -> Verdict {
    let (text, verdict) = match outcome {
        Ok((text, time)) => match last_counts(&text) {
            Some((passed, failed)) => (text, Verdict::Ran { passed, failed, time }),
            None => {
                let lacks = text.lines().find_map(|line| line.strip_prefix("SKIPPED: "));
                let broken = || Verdict::Broken("it ended without a summary".to_owned());
                let verdict = lacks.map_or_else(broken, skipped);
                (text, verdict)
            }
        },
        Err(message) => (String::new(), Verdict::Broken(message)),
    };
    // One call, so that a suite's lines stay together.
    print!("--- {name}\n{text}");
    verdict
}

/// Something that a suite needs is not there. Where the clients have to run, that is no excuse.
fn skipped(reason: &str) -> Verdict {
    if shell::is_ci() {
        Verdict::Broken(format!("{reason}, and CI=true"))
    } else {
        Verdict::Skipped(reason.to_owned())
    }
}

fn execute_on_own_server(
    suite: &Suite,
    places: &Places,
    session: &Session<'_>,
) -> Result<(String, Duration), String> {
    let data = places.made.join(format!("servers-{}", std::process::id()));
    let start = |name: &str, flags: &[&str]| -> Result<(Server, Ports), String> {
        let (log, ports) = (places.made.join(format!("{name}.log")), Ports::reserve()?);
        let _ = std::fs::remove_file(&log);
        Ok((Server::start(session.binary, &data.join(name), &log, ports, flags)?, ports))
    };
    let outcome = start("server", suite.server_flags).and_then(|(server, ports)| {
        let backups = data.join("backups").display().to_string();
        let flags = ["--auth", "basic", "--virtual-time", "--backup-dir", &backups];
        let protected = suite.has_protected_server.then(|| start("protected", &flags));
        let protected = protected.transpose()?;
        let password_file = data.join("protected/admin-password");
        let against = Against {
            grpc: server.grpc_address(),
            rest: server.rest_address(),
            management: Some(format!("127.0.0.1:{}", ports.management)),
            gateways: None,
            protected: protected.as_ref().map(|(it, _)| (it.rest_address(), password_file)),
        };
        execute(suite, places, session, &against)
    });
    let _ = std::fs::remove_dir_all(&data);
    outcome
}

/// Runs the suite's program; its output and how long it took.
fn execute(
    suite: &Suite,
    places: &Places,
    session: &Session<'_>,
    against: &Against,
) -> Result<(String, Duration), String> {
    if suite.is_worker {
        return workers::verify(suite, places, session, against);
    }
    let mut command = (suite.run)(places);
    command
        .env("SKEP_GRPC_ADDRESS", &against.grpc)
        .env("SKEP_REST_ADDRESS", &against.rest)
        .env("SKEP_BINARY", session.binary)
        .env("SKEP_COMPAT_MODELS", session.root.join("models/compat"))
        .stdin(Stdio::null());
    command.envs(against.management.iter().map(|it| ("SKEP_MANAGEMENT_ADDRESS", it)));
    command.envs(against.gateways.iter().map(|it| ("SKEP_COMPAT_GATEWAYS", it)));
    if let Some((address, password_file)) = &against.protected {
        command.env("SKEP_COMPAT_PROTECTED_ADDRESS", address);
        command.env("SKEP_COMPAT_PASSWORD_FILE", password_file);
    }
    if let (Some(count), Some(arguments)) = (session.searches, suite.searches) {
        command.env("SKEP_COMPAT_SEARCHES", count.to_string()).args(arguments);
    }
    let started = Instant::now();
    let output = command
        .output()
        .map_err(|error| format!("cannot start `{}`: {error}", shell::shown(&command)))?;
    let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
    if last_counts(&text).is_none_or(|(_, failed)| failed > 0) {
        text.push_str(&String::from_utf8_lossy(&output.stderr));
    }
    Ok((text, started.elapsed()))
}

/// The counts of the last line `N passed, N failed`, or of Surefire's summary.
fn last_counts(text: &str) -> Option<(u64, u64)> {
    let counts = |line: &str| {
        let (passed, failed) = line.trim().split_once(" passed, ")?;
        Some((passed.parse().ok()?, failed.strip_suffix(" failed")?.parse().ok()?))
    };
    text.lines().rev().find_map(|line| counts(line).or_else(|| process_test::counts(line)))
}

fn report(verdicts: &[(&str, Verdict)]) -> Outcome {
    println!("\n{:<17} {:>7} {:>7} {:>8}", "client", "passed", "failed", "seconds");
    let mut wrong = Vec::new();
    for (name, verdict) in verdicts {
        match verdict {
            Verdict::Ran { passed, failed, time } => {
                println!("{name:<17} {passed:>7} {failed:>7} {:>8.1}", time.as_secs_f64());
                if *failed > 0 {
                    wrong.push(*name);
                }
            }
            Verdict::Broken(message) => {
                println!("{name:<17} BROKEN: {message}");
                wrong.push(*name);
            }
            Verdict::Skipped(reason) => println!("{name:<17} SKIPPED: {reason}"),
        }
    }
    if wrong.is_empty() { Ok(()) } else { Err(format!("{} failed", wrong.join(", "))) }
}

#[cfg(test)]
mod tests {
    use super::last_counts;

    #[test]
    fn reads_the_summary_of_a_suite() {
        assert_eq!(last_counts("ok   a\n12 passed, 3 failed\n\x1b[0m"), Some((12, 3)));
        assert_eq!(last_counts("ok   a\n"), None);
    }
}
