//! Runs one step of an experiment, a `skep zbchaos` command, without repeating it.

use std::time::Duration;

use futures::TryFutureExt;
use serde_json::Value;
use skep_client::JobOutcome;
use skep_client::proto::ActivatedJob;
use skep_env::process::ProcessIdentity;

use super::job::fail;
use super::store::{Outcome, StepState, StepStore};
use crate::experiments;
use crate::runner::{self, Environment};

/// Default timeout of a step.
const STEP_SECONDS: u64 = 900;

/// Longest timeout of a step.
const STEP_MAX: Duration = Duration::from_secs(3_600);

/// Retry backoff of a failed step.
const BACKOFF: Duration = Duration::from_secs(10);

/// Poll interval for a step that another worker started.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Commands that are not idempotent: a repeat would inject a larger fault than the experiment intends.
const NOT_REPEATABLE: [&str; 4] =
    ["dataloss", "cluster scale", "cluster forceFailover", "backup restore"];

/// The step that a job describes.
#[derive(Debug, PartialEq, Eq)]
struct Step {
    arguments: Vec<String>,
    timeout: Duration,
}

/// Does the step of a job.
pub(crate) async fn run(
    job: &ActivatedJob,
    steps: &StepStore,
    environment: &Environment,
) -> JobOutcome {
    let step = match parse(&job.variables) {
        Ok(step) => step,
        // A retry cannot succeed with these variables; the incident lets an operator change them.
        Err(reason) => return fail(0, BACKOFF, reason),
    };
    let outcome = match await_state(job.key, steps, step.timeout).await {
        // A failed step may be retried; for a successful one only the completion is repeated.
        StepState::Done(Outcome { failure: None }) => Ok(()),
        StepState::Unknown if !may_repeat(&step.arguments) => {
            steps.forget(job.key);
            let message = format!(
                "the worker was stopped while it ran '{}', so the outcome is unknown. Check the \
                 cluster; resolve this incident to run the step again",
                step.arguments.join(" ")
            );
            return fail(0, BACKOFF, message);
        }
        StepState::New | StepState::Running | StepState::Unknown | StepState::Done(_) => {
            steps.forget(job.key);
            execute(job.key, &step, steps, environment).await
        }
    };
    match outcome {
        Ok(()) => JobOutcome::complete(),
        Err(message) => fail(job.retries, BACKOFF, message),
    }
}

/// Parses a job's variables; an error names the invalid one.
fn parse(variables: &str) -> Result<Step, String> {
    let variables: Value = serde_json::from_str(variables)
        .map_err(|error| format!("the variables cannot be read: {error}"))?;
    let provider = &variables["provider"];
    if !provider.is_object() {
        return Err(format!("the variable 'provider' has to be an object, but is {provider}"));
    }
    let arguments = match &provider["arguments"] {
        Value::Array(_) | Value::Null => experiments::arguments(provider),
        other => return Err(format!("'provider.arguments' has to be a list, but is {other}")),
    };
    let seconds = match &provider["timeout"] {
        Value::Null => STEP_SECONDS,
        given => given
            .as_f64()
            .filter(|seconds| *seconds >= 1.0)
            .map(|seconds| seconds as u64)
            .ok_or_else(|| format!("'provider.timeout' has to be seconds, but is {given}"))?,
    };
    Ok(Step { arguments, timeout: Duration::from_secs(seconds).min(STEP_MAX) })
}

fn may_repeat(arguments: &[String]) -> bool {
    !experiments::is_one_of(&NOT_REPEATABLE, arguments)
}

/// The state of an earlier attempt at the step, waiting for it if it is still running.
async fn await_state(job: i64, steps: &StepStore, timeout: Duration) -> StepState {
    let wait = async {
        loop {
            match steps.state(job) {
                StepState::Running => tokio::time::sleep(POLL_INTERVAL).await,
                known => return known,
            }
        }
    };
    tokio::time::timeout(timeout, wait).await.unwrap_or(StepState::Unknown)
}

async fn execute(
    job: i64,
    step: &Step,
    steps: &StepStore,
    environment: &Environment,
) -> Result<(), String> {
    let child = runner::step(environment)?
        .args(["zbchaos", "--verbose", "--jsonLogging"])
        .args(&step.arguments)
        .envs([steps.variable(job)])
        .spawn()
        .map_err(|error| format!("cannot start the step: {error}"))?;
    if let Some(process) = child.id().and_then(ProcessIdentity::of) {
        steps.begin(job, process.into()).map_err(|failure| failure.text())?;
    }
    let output = child.wait_with_output();
    let output = output.map_err(|error| format!("cannot wait for the step's process: {error}"));
    runner::await_step(output, step.timeout).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_wrong_with_the_variables_is_named() {
        for (variables, words) in [
            ("{}", "'provider' has to be an object, but is null"),
            (r#"{"provider":{"arguments":"verify"}}"#, "'provider.arguments' has to be a list"),
            (
                r#"{"provider":{"timeout":"soon"}}"#,
                "'provider.timeout' has to be seconds, but is \"soon\"",
            ),
            ("{", "cannot be read"),
        ] {
            let reason = parse(variables).expect_err(variables);
            assert!(reason.contains(words), "{reason}");
        }
        let step =
            parse(r#"{"provider":{"arguments":["publish","--partitionId",3]}}"#).expect("read");
        assert_eq!(step.arguments, ["publish", "--partitionId", "3"]);
        assert_eq!(step.timeout, Duration::from_secs(900));
    }

    #[test]
    fn what_takes_something_away_is_not_done_twice() {
        let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
        assert!(may_repeat(&words("verify readiness")));
        assert!(may_repeat(&words("cluster status")));
        assert!(!may_repeat(&words("dataloss delete --partition 1")));
        assert!(!may_repeat(&words("cluster scale --brokers 5")));
    }
}
