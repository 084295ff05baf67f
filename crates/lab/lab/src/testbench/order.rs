//! Order after an experiment: what it left broken must not be held against the next one.

use std::process::Stdio;
use std::time::Duration;

use skep_terminal::print::note;
use tokio::process::Command;

use super::course::{Environment, blocking};
use super::subject::Subject;
use crate::cluster::launch;

/// How long one rollback may take.
const ROLLBACK_MAX: Duration = Duration::from_secs(300);

/// How long the cluster may take to be ready.
const READY_SECONDS: &str = "300";

/// Plays the rollbacks of an experiment, ends every fault, and waits until the cluster is ready. What does not work is said:
/// a cluster that is not well fails the next hypothesis.
pub(super) async fn make(subject: &Subject, of_experiment: Environment, rollbacks: &[Vec<String>]) {
    let mut environment = subject.environment();
    environment.extend(of_experiment);
    for arguments in rollbacks {
        play(&environment, arguments).await;
    }
    let faults = subject.clone();
    let cleared = blocking(move || faults.clear_faults()).await;
    if let Err(failure) | Ok(Err(failure)) = cleared {
        note!("  rollback: faults may remain: {}", failure.text());
    }
    let ready = ["verify", "readiness", "--timeoutInSec", READY_SECONDS];
    play(&environment, &ready.map(str::to_owned)).await;
}

async fn play(environment: &Environment, arguments: &[String]) {
    if let Err(reason) = run(environment, arguments).await {
        note!("  rollback: {}: {reason}", arguments.join(" "));
    }
}

async fn run(environment: &Environment, arguments: &[String]) -> Result<(), String> {
    let mut command = Command::from(launch::own_command().map_err(|failure| failure.text())?);
    command
        .arg("zbchaos")
        .args(arguments)
        .envs(environment.iter().map(|(name, value)| (name, value)))
        .stdin(Stdio::null())
        .kill_on_drop(true);
    match tokio::time::timeout(ROLLBACK_MAX, command.output()).await {
        Err(_) => Err(format!("timed out after {ROLLBACK_MAX:?}")),
        Ok(Err(error)) => Err(error.to_string()),
        Ok(Ok(output)) if output.status.success() => Ok(()),
        Ok(Ok(output)) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
    }
}
