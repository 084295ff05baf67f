//! One step of an experiment: a verb of `skep zbchaos`, done once.

use std::ffi::OsString;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use skep_client::JobOutcome;
use skep_client::proto::ActivatedJob;
use skep_env::process::ProcessIdentity;
use skep_terminal::failure::Failure;

use super::ledger::{Earlier, Ledger, Outcome};
use crate::cluster::launch;

/// How long a step may take when it does not say.
const STEP_SECONDS: u64 = 900;

/// Longest step.
const STEP_MAX: Duration = Duration::from_secs(3_600);

/// How long a failed step waits before it is tried again.
const BACKOFF: Duration = Duration::from_secs(10);

/// Pause between two looks at a step that another worker began.
const LOOK_PAUSE: Duration = Duration::from_millis(200);

/// Verbs that would take more from a cluster when they are done twice than the experiment means to.
const ONCE: [&[&str]; 4] =
    [&["dataloss"], &["cluster", "scale"], &["cluster", "forceFailover"], &["backup", "restore"]];

/// Where steps are done.
pub(crate) struct Ground<'a> {
    pub(crate) ledger: &'a Ledger,
    /// For the process of each step; also where the cluster is that is troubled.
    pub(crate) environment: Vec<(&'static str, OsString)>,
}

/// What a job asks for.
#[derive(Debug, PartialEq, Eq)]
struct Asked {
    arguments: Vec<String>,
    patience: Duration,
}

/// Does the step of a job.
pub(crate) async fn run(job: &ActivatedJob, ground: &Ground<'_>) -> JobOutcome {
    let asked = match asked(&job.variables) {
        Ok(asked) => asked,
        // Nobody gets further with these variables: whoever sees the incident can change them.
        Err(reason) => return failed(0, reason),
    };
    let outcome = match earlier(job.key, ground.ledger, asked.patience).await {
        // What failed may be tried again; what was done is only answered once more.
        Earlier::Done(Outcome { failure: None }) => Ok(()),
        Earlier::Unknown if !may_repeat(&asked.arguments) => {
            ground.ledger.forget(job.key);
            return failed(
                0,
                format!(
                    "the worker was stopped while it ran '{}', so the outcome is unknown. Check \
                     the cluster; resolve this incident to run the step again",
                    asked.arguments.join(" ")
                ),
            );
        }
        Earlier::Nothing | Earlier::Running | Earlier::Unknown | Earlier::Done(_) => {
            ground.ledger.forget(job.key);
            execute(job.key, &asked, ground).await
        }
    };
    match outcome {
        Ok(()) => JobOutcome::complete(),
        Err(message) => failed(job.retries, message),
    }
}

fn failed(retries: i32, message: String) -> JobOutcome {
    JobOutcome::Fail { retries: Some(retries), backoff: BACKOFF, message, variables: String::new() }
}

/// Reads the variables of a job; an error names the one that is wrong.
fn asked(variables: &str) -> Result<Asked, String> {
    let variables: Value = serde_json::from_str(variables)
        .map_err(|error| format!("the variables cannot be read: {error}"))?;
    let provider = &variables["provider"];
    if !provider.is_object() {
        return Err(format!("the variable 'provider' has to be an object, but is {provider}"));
    }
    let arguments = match &provider["arguments"] {
        Value::Array(words) => words.iter().map(word).collect(),
        Value::Null => Vec::new(),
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
    Ok(Asked { arguments, patience: Duration::from_secs(seconds).min(STEP_MAX) })
}

fn word(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned)
}

fn may_repeat(arguments: &[String]) -> bool {
    !ONCE.iter().any(|verb| {
        verb.len() <= arguments.len() && verb.iter().zip(arguments).all(|(one, other)| one == other)
    })
}

/// What became of the step when it was begun before; one that is at work is waited for.
async fn earlier(job: i64, ledger: &Ledger, patience: Duration) -> Earlier {
    let wait = async {
        loop {
            match ledger.earlier(job) {
                Earlier::Running => tokio::time::sleep(LOOK_PAUSE).await,
                known => return known,
            }
        }
    };
    tokio::time::timeout(patience, wait).await.unwrap_or(Earlier::Unknown)
}

async fn execute(job: i64, asked: &Asked, ground: &Ground<'_>) -> Result<(), String> {
    let command = launch::own_command().map_err(|failure| failure.text())?;
    let (variable, file) = ground.ledger.variable(job);
    let child = tokio::process::Command::from(command)
        .arg("zbchaos")
        .args(["--verbose", "--jsonLogging"])
        .args(&asked.arguments)
        .env(variable, file)
        .envs(ground.environment.iter().map(|(name, value)| (name, value)))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .map_err(|error| format!("cannot start the step: {error}"))?;
    if let Some(process) = child.id().and_then(ProcessIdentity::of) {
        ground.ledger.begin(job, process.into()).map_err(|failure: Failure| failure.text())?;
    }
    match tokio::time::timeout(asked.patience, child.wait_with_output()).await {
        Err(_) => Err(format!("timed out after {:?}", asked.patience)),
        Ok(Err(error)) => Err(format!("cannot wait for the step's process: {error}")),
        Ok(Ok(output)) if output.status.success() => Ok(()),
        Ok(Ok(output)) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
    }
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
            let reason = asked(variables).expect_err(variables);
            assert!(reason.contains(words), "{reason}");
        }
        let asked =
            asked(r#"{"provider":{"arguments":["publish","--partitionId",3]}}"#).expect("read");
        assert_eq!(asked.arguments, ["publish", "--partitionId", "3"]);
        assert_eq!(asked.patience, Duration::from_secs(900));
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
