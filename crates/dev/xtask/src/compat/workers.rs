//! The example job workers. Each runs against its own server and must handle the tutorial's process alike.
//!
//! The workers contain no test code: the checks create instances with the `skep` CLI and observe the results.

use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{Against, Places, Session, Suite, toolchains};
use crate::shell::{self, Outcome, run_quietly};
use crate::workspace;

/// Longest wait for a result. It includes the start of a JVM on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Well below the time that the workers' simulated payment takes, so that SIGTERM reaches a running handler.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Between two runs of `skep show`, each of which is a process and perhaps a login.
const SHOW_INTERVAL: Duration = Duration::from_millis(400);

/// `retries` of the service task in the model.
const ATTEMPTS: usize = 3;

/// The JVM exits with 128 + SIGTERM even after its shutdown hooks have run.
const EXIT_CODES_GRACEFUL: [i32; 2] = [0, 143];

const RUST_EXAMPLE: &str = "payment_worker";

pub(crate) const JAVA: Suite = worker(Suite::java("java-worker"));

pub(crate) const PYTHON: Suite = worker(Suite {
    run: |places| {
        let mut command = Command::new(places.made.join("venv/bin/python"));
        command.arg(places.sources.join("worker.py"));
        command
    },
    ..Suite::python("python-worker")
});

pub(crate) const NODE: Suite = worker(Suite {
    prepare: |places| {
        toolchains::node_install(places)?;
        run_quietly(Command::new("npm").args(["run", "build"]).current_dir(&places.made))
    },
    run: |places| {
        let mut command = Command::new("node");
        command.arg(places.made.join("dist/worker.js"));
        command
    },
    ..Suite::node("node-worker")
});

pub(crate) const GO: Suite = worker(Suite::go("go-worker"));

const RUST: Suite = worker(Suite::new(
    "rust-worker",
    &[],
    // `--workspace` selects the features of `cargo xtask test`, so both share their dependencies.
    |_| {
        let arguments = ["build", "--locked", "--workspace", "--example", RUST_EXAMPLE];
        run_quietly(shell::cargo(&workspace::root()).args(arguments))
    },
    |places| Command::new(places.target.join("debug/examples").join(RUST_EXAMPLE)),
));

pub(super) const SUITES: [Suite; 5] = [JAVA, PYTHON, NODE, GO, RUST];

const fn worker(program: Suite) -> Suite {
    Suite { parent: "examples", is_worker: true, ..program }
}

pub(super) type Check<'a> = (&'a str, &'a dyn Fn(&mut Fixture<'_>) -> Outcome);

/// The last check stops the worker.
pub(super) const CHECKS: [Check<'static>; 4] = [
    ("completes a job with variables", &completes),
    ("throws a BPMN error", &throws_bpmn_error),
    ("fails a job until an incident is raised, and completes it after the repair", &fails),
    ("finishes its job on SIGTERM", &shuts_down_gracefully),
];

/// Starts the worker and runs the checks. Returns a report in the format of the client suites, and its duration.
pub(super) fn verify(
    suite: &Suite,
    places: &Places,
    session: &Session<'_>,
    against: &Against,
) -> Result<(String, Duration), String> {
    let started = Instant::now();
    let mut command = (suite.run)(places);
    clear_client_variables(&mut command);
    // Each client reads its address from its own variable.
    let (variable, address) = match suite.name {
        "java-worker" => ("CAMUNDA_REST_ADDRESS", format!("http://{}", against.rest)),
        "node-worker" => ("ZEEBE_GRPC_ADDRESS", format!("grpc://{}", against.grpc)),
        _ => ("ZEEBE_ADDRESS", against.grpc.clone()),
    };
    command.env(variable, address);
    let log = places.made.join("worker.log");
    let mut fixture = Fixture::start(session, &["--address", &against.grpc], command, log)?;
    Ok((fixture.check(&CHECKS), started.elapsed()))
}

/// Removes inherited settings of the official clients, which could name another cluster.
pub(super) fn clear_client_variables(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        if ["ZEEBE_", "CAMUNDA_"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
}

/// A report in the format of the client suites. `details` is added if a check has failed.
pub(super) fn report(results: &[(&str, Outcome)], details: impl FnOnce() -> String) -> String {
    let line = |(name, outcome): &(&str, Outcome)| match outcome {
        Ok(()) => format!("ok   {name}\n"),
        Err(message) => format!("FAIL {name}: {message}\n"),
    };
    let lines: String = results.iter().map(line).collect();
    let failed = results.iter().filter(|(_, outcome)| outcome.is_err()).count();
    let details = if failed > 0 { details() } else { String::new() };
    format!("{lines}{details}{} passed, {failed} failed\n", results.len() - failed)
}

fn completes(fixture: &mut Fixture<'_>) -> Outcome {
    fixture.pay("A-1")
}

fn throws_bpmn_error(fixture: &mut Fixture<'_>) -> Outcome {
    let key = fixture.place_order("A-2", 5000.0, "EUR")?;
    let instance = fixture.settled(&key)?;
    expect(end_event(&instance) == Some("rejected"), "the end event `rejected`", &instance)
}

fn fails(fixture: &mut Fixture<'_>) -> Outcome {
    let key = fixture.place_order("A-3", 30.0, "EURO")?;
    let instance = fixture.settled(&key)?;
    let incident = &instance["incidents"][0];
    let names_cause = text(incident, "errorMessage").contains("unknown currency EURO");
    let is_expected = incident["errorType"] == "JOB_NO_RETRIES" && names_cause;
    expect(is_expected, "an incident with the worker's message", &instance)?;
    let attempts = fixture.attempts("A-3");
    expect(attempts == ATTEMPTS, &format!("{ATTEMPTS} attempts"), &attempts.into())?;

    fixture.skep(&["set", "variables", &key, r#"{"currency": "EUR"}"#])?;
    fixture.skep(&["update", "retries", text(incident, "jobKey"), "1"])?;
    fixture.skep(&["resolve", "incident", text(incident, "incidentKey")])?;
    expect_paid(&fixture.settled(&key)?, "A-3")
}

fn shuts_down_gracefully(fixture: &mut Fixture<'_>) -> Outcome {
    let key = fixture.place_order("A-4", 30.0, "EUR")?;
    poll("the handler to start", || {
        fixture.expect_running()?;
        Ok((fixture.attempts("A-4") > 0).then_some(()))
    })?;
    shell::run(Command::new("kill").args(["-TERM", &fixture.worker.id().to_string()]))?;
    let status =
        poll("the worker to exit", || fixture.worker.try_wait().map_err(|it| it.to_string()))?;
    if !status.code().is_some_and(|code| EXIT_CODES_GRACEFUL.contains(&code)) {
        return Err(format!("the worker ended with {status}"));
    }
    expect_paid(&fixture.skep(&["show", &key])?, "A-4")
}

/// A running worker and its server. The worker is killed on drop.
pub(super) struct Fixture<'a> {
    session: &'a Session<'a>,
    /// Options with which the CLI reaches the server.
    connection: Vec<String>,
    worker: Child,
    log: PathBuf,
}

impl<'a> Fixture<'a> {
    /// Starts the worker and deploys its process.
    pub(super) fn start(
        session: &'a Session<'a>,
        connection: &[&str],
        mut command: Command,
        log: PathBuf,
    ) -> Result<Self, String> {
        let unwritable = |error| format!("cannot write {}: {error}", log.display());
        let output = File::create(&log).map_err(unwritable)?;
        let worker = command
            .stdin(Stdio::null())
            .stderr(output.try_clone().map_err(unwritable)?)
            .stdout(output)
            .spawn()
            .map_err(|error| format!("cannot start `{}`: {error}", shell::shown(&command)))?;
        let connection = connection.iter().map(ToString::to_string).collect();
        let fixture = Self { session, connection, worker, log };
        let model = session.root.join("models/order/checkout.bpmn");
        fixture.skep(&["deploy", &model.to_string_lossy()])?;
        Ok(fixture)
    }

    /// Runs the checks in order and returns their report.
    pub(super) fn check(&mut self, checks: &[Check<'_>]) -> String {
        let results: Vec<_> = checks.iter().map(|(name, check)| (*name, check(self))).collect();
        report(&results, || format!("output of the worker:\n{}\n", self.output()))
    }

    /// Places a valid order and waits until the worker has completed it.
    pub(super) fn pay(&mut self, order: &str) -> Outcome {
        let key = self.place_order(order, 30.5, "EUR")?;
        expect_paid(&self.settled(&key)?, order)
    }

    fn skep(&self, arguments: &[&str]) -> Result<Value, String> {
        let output = shell::output(
            Command::new(self.session.binary)
                .args(arguments)
                .args(&self.connection)
                .args(["--output", "json"]),
        )?;
        serde_json::from_str(&output)
            .map_err(|error| format!("`skep {}` printed no JSON: {error}", arguments.join(" ")))
    }

    /// Creates a process instance and returns its key.
    fn place_order(&self, id: &str, amount: f64, currency: &str) -> Result<String, String> {
        let variables = json!({"orderId": id, "amount": amount, "currency": currency}).to_string();
        let created = self.skep(&["create", "instance", "checkout", "--variables", &variables])?;
        Ok(text(&created, "processInstanceKey").to_owned())
    }

    /// Waits until the instance has completed or has an incident.
    fn settled(&mut self, key: &str) -> Result<Value, String> {
        poll("the instance to complete or raise an incident", || {
            std::thread::sleep(SHOW_INTERVAL);
            self.expect_running()?;
            let instance = self.skep(&["show", key])?;
            let is_settled = instance["state"] == "COMPLETED" || instance["hasIncident"] == true;
            Ok(is_settled.then_some(instance))
        })
    }

    fn expect_running(&mut self) -> Outcome {
        let status = self.worker.try_wait().map_err(|error| error.to_string())?;
        status.map_or(Ok(()), |status| Err(format!("the worker ended with {status}")))
    }

    pub(super) fn output(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// How often the handler has started for this order.
    fn attempts(&self, order: &str) -> usize {
        self.output().matches(&format!("charging order {order}\n")).count()
    }
}

impl Drop for Fixture<'_> {
    fn drop(&mut self) {
        // It has usually exited already.
        let _ = self.worker.kill();
        let _ = self.worker.wait();
    }
}

pub(super) fn poll<T>(
    awaited: &str,
    mut attempt: impl FnMut() -> Result<Option<T>, String>,
) -> Result<T, String> {
    let started = Instant::now();
    while started.elapsed() < TIMEOUT {
        if let Some(result) = attempt()? {
            return Ok(result);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Err(format!("timed out after {TIMEOUT:?} waiting for {awaited}"))
}

fn expect_paid(instance: &Value, order: &str) -> Outcome {
    let receipt = find(&instance["variables"], "name", "receipt").map(|it| text(it, "value"));
    let expected = format!("\"R-{order}\"");
    let is_paid = end_event(instance) == Some("paid") && receipt == Some(&expected);
    expect(is_paid, &format!("the end event `paid` and the receipt {expected}"), instance)
}

pub(super) fn expect(holds: bool, expected: &str, actual: &Value) -> Outcome {
    if holds { Ok(()) } else { Err(format!("expected {expected}, got {actual}")) }
}

fn end_event(instance: &Value) -> Option<&str> {
    find(&instance["elements"], "type", "END_EVENT").map(|element| text(element, "elementId"))
}

fn find<'a>(items: &'a Value, field: &str, value: &str) -> Option<&'a Value> {
    items.as_array()?.iter().find(|item| item[field] == value)
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field].as_str().unwrap_or_default()
}
