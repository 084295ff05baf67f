//! Runs the handler program for one job and reads its outcome. The help of `skep worker` describes the protocol.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use skep_bpmn::retry_policy::RetryPolicy;
use skep_client::JobOutcome;
use skep_client::proto::ActivatedJob;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, Command};

use crate::limits::{HANDLER_STDERR_BYTES_MAX, HANDLER_STDOUT_BYTES_MAX, SCRIPT_HEAD_BYTES};

/// Exit code by which a handler throws a BPMN error.
const EXIT_CODE_BPMN_ERROR: i32 = 100;

/// Exit codes of a shell that could not execute a program.
const EXIT_CODES_NOT_RUN: [i32; 2] = [126, 127];

/// The handler's command, timeout and retry backoff.
#[derive(Debug, Clone)]
pub(super) struct Handler {
    command: Arc<str>,
    timeout: Duration,
    backoff: Duration,
}

/// Why the handler cannot be executed. It does not count as a failure of the job.
#[derive(Debug)]
pub(super) struct Missing(pub(super) String);

/// The stdout of a handler that throws a BPMN error.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct ThrownError {
    error_code: String,
    #[serde(default)]
    error_message: String,
    /// Raw JSON, so that numbers keep their digits.
    #[serde(default)]
    variables: Option<Box<RawValue>>,
}

impl Handler {
    /// Without a backoff, it is the model's, or else exponential.
    pub(super) fn new(command: &str, timeout: Duration, backoff: Option<Duration>) -> Self {
        Self { command: command.into(), timeout, backoff: backoff.unwrap_or(JobOutcome::GROWING) }
    }

    /// Why the program cannot be executed, if the command begins with a literal name.
    pub(super) async fn missing(&self) -> Option<String> {
        let program = program(&self.command)?;
        if program.contains('/') {
            return not_executable(Path::new(program));
        }
        let found = Command::new("sh")
            .args(["-c", "command -v -- \"$1\"", "sh", program])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .await;
        match found {
            Ok(status) if status.success() => None,
            Ok(_) => Some(format!("{program}: command not found")),
            Err(error) => Some(format!("sh: {error}")),
        }
    }

    /// Runs the program and returns the job's outcome. Any error of the program fails the job.
    ///
    /// # Errors
    /// When there is no program to run.
    pub(super) async fn run(&self, job: &ActivatedJob) -> Result<JobOutcome, Missing> {
        let child = self.spawn(job).map_err(|error| Missing(format!("sh: {error}")))?;
        let exit = tokio::time::timeout(self.timeout, communicate(child, &job.variables)).await;
        let mut outcome = match exit {
            Ok(Ok((status, stdout, stderr))) => {
                if status.code().is_some_and(|code| EXIT_CODES_NOT_RUN.contains(&code))
                    && let Some(reason) = self.missing().await
                {
                    return Err(Missing(reason));
                }
                self.verdict(status, &stdout, &stderr)
            }
            Ok(Err(error)) => self.fail(format!("I/O with the handler failed: {error}")),
            // Dropping the child has killed it.
            Err(_) => self.fail(format!("the handler timed out after {:?}", self.timeout)),
        };
        if let JobOutcome::Fail { backoff: backoff @ JobOutcome::GROWING, .. } = &mut outcome {
            *backoff = backoff_of_model(job).unwrap_or(*backoff);
        }
        Ok(outcome)
    }

    fn spawn(&self, job: &ActivatedJob) -> std::io::Result<Child> {
        Command::new("sh")
            .args(["-c", &*self.command])
            .envs(environment(job))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            // A process group of its own, so that Ctrl-C at the terminal does not interrupt it.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
    }

    fn verdict(&self, status: ExitStatus, stdout: &[u8], stderr: &str) -> JobOutcome {
        match status.code() {
            Some(0) => match result_variables(stdout) {
                Ok(variables) => JobOutcome::Complete { variables },
                Err(reason) => self.fail(reason),
            },
            Some(EXIT_CODE_BPMN_ERROR) => match thrown_error(stdout) {
                Ok(thrown) => JobOutcome::Error {
                    code: thrown.error_code,
                    message: thrown.error_message,
                    variables: thrown.variables.map(|it| it.get().to_owned()).unwrap_or_default(),
                },
                Err(error) => self.fail(format!(
                    "the handler exited with {EXIT_CODE_BPMN_ERROR} (BPMN error) but its stdout is \
                     not {{\"errorCode\": ...}}: {error}"
                )),
            },
            code if stderr.trim().is_empty() => self.fail(match code {
                Some(code) => format!("the handler exited with code {code}"),
                None => "the handler was killed by a signal".into(),
            }),
            _ => self.fail(stderr.trim().to_owned()),
        }
    }

    fn fail(&self, message: String) -> JobOutcome {
        let backoff = self.backoff;
        JobOutcome::Fail { message, retries: None, backoff, variables: String::new() }
    }
}

/// The job's header `retryBackoff`. The server lets it grow, and one without retry policies still applies it.
fn backoff_of_model(job: &ActivatedJob) -> Option<Duration> {
    let headers: BTreeMap<String, String> = serde_json::from_str(&job.custom_headers).ok()?;
    let policy = RetryPolicy::of(headers.iter().map(|(key, value)| (&**key, &**value)));
    u64::try_from(policy.first_backoff_ms()?).ok().map(Duration::from_millis)
}

/// The program at the start of a shell command; `None` if only a shell could determine it.
fn program(command: &str) -> Option<&str> {
    let is_plain = |word: &&str| {
        word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/._-+@%,:".contains(&byte))
    };
    command.split_ascii_whitespace().next().filter(is_plain)
}

/// Why this file cannot be run.
fn not_executable(path: &Path) -> Option<String> {
    let shown = path.display();
    match std::fs::metadata(path) {
        Err(error) => Some(format!("{shown}: {error}")),
        Ok(file) if file.is_dir() => Some(format!("{shown} is a folder")),
        Ok(file) if file.permissions().mode() & 0o111 == 0 => {
            Some(format!("{shown} is not executable; run chmod +x {shown}"))
        }
        Ok(_) => interpreter(path).filter(|interpreter| !interpreter.exists()).map(|interpreter| {
            format!("the interpreter of {shown}, {}, does not exist", interpreter.display())
        }),
    }
}

/// The interpreter in a script's shebang line.
fn interpreter(path: &Path) -> Option<PathBuf> {
    let mut head = Vec::new();
    std::fs::File::open(path).ok()?.take(SCRIPT_HEAD_BYTES).read_to_end(&mut head).ok()?;
    let line = head.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?;
    let name = std::str::from_utf8(line).ok()?.split_ascii_whitespace().next()?;
    Some(PathBuf::from(name))
}

fn environment(job: &ActivatedJob) -> [(&'static str, String); 12] {
    [
        ("SKEP_JOB_KEY", job.key.to_string()),
        ("SKEP_JOB_TYPE", job.r#type.clone()),
        ("SKEP_JOB_RETRIES", job.retries.to_string()),
        ("SKEP_JOB_DEADLINE_MS", job.deadline.to_string()),
        ("SKEP_JOB_HEADERS", job.custom_headers.clone()),
        ("SKEP_PROCESS_ID", job.bpmn_process_id.clone()),
        ("SKEP_PROCESS_VERSION", job.process_definition_version.to_string()),
        ("SKEP_PROCESS_DEFINITION_KEY", job.process_definition_key.to_string()),
        ("SKEP_PROCESS_INSTANCE_KEY", job.process_instance_key.to_string()),
        ("SKEP_ELEMENT_ID", job.element_id.clone()),
        ("SKEP_ELEMENT_INSTANCE_KEY", job.element_instance_key.to_string()),
        ("SKEP_TENANT_ID", job.tenant_id.clone()),
    ]
}

/// Writes stdin while reading stdout and stderr, so that no pipe can fill up and block.
async fn communicate(
    mut child: Child,
    input: &str,
) -> std::io::Result<(ExitStatus, Vec<u8>, String)> {
    let stdin = child.stdin.take();
    let (stdout, stderr) = (child.stdout.take(), child.stderr.take());
    let write = async {
        if let Some(mut stdin) = stdin {
            // A handler may well exit without reading its input.
            let _ = stdin.write_all(input.as_bytes()).await;
        }
    };
    let ((), stdout, stderr) = tokio::join!(write, head_of(stdout), tail_of(stderr));
    let status = child.wait().await?;
    Ok((status, stdout?, String::from_utf8_lossy(&stderr?).into_owned()))
}

/// The output up to the limit, and one more byte to detect an excess. The rest is discarded.
async fn head_of(pipe: Option<impl AsyncRead + Unpin>) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(mut pipe) = pipe {
        (&mut pipe).take(HANDLER_STDOUT_BYTES_MAX + 1).read_to_end(&mut bytes).await?;
        tokio::io::copy(&mut pipe, &mut tokio::io::sink()).await?;
    }
    Ok(bytes)
}

/// The tail of the output, which usually has the cause of an error.
async fn tail_of(pipe: Option<impl AsyncRead + Unpin>) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let Some(mut pipe) = pipe else { return Ok(bytes) };
    let mut chunk = [0; 4096];
    loop {
        let length = pipe.read(&mut chunk).await?;
        if length == 0 {
            return Ok(bytes);
        }
        bytes.extend_from_slice(&chunk[..length]);
        let excess = bytes.len().saturating_sub(HANDLER_STDERR_BYTES_MAX);
        bytes.drain(..excess);
    }
}

/// Decodes a handler's stdout, whose encoding depends on its language.
fn printed(stdout: &[u8]) -> Result<Cow<'_, str>, String> {
    skep_text::plain(stdout)
        .map_err(|error| format!("the handler's stdout cannot be decoded: {error}"))
}

fn thrown_error(stdout: &[u8]) -> Result<ThrownError, String> {
    let thrown: ThrownError =
        serde_json::from_str(&printed(stdout)?).map_err(|error| error.to_string())?;
    match &thrown.variables {
        Some(variables) if !variables.get().starts_with('{') => {
            Err("its variables are not an object".to_owned())
        }
        _ => Ok(thrown),
    }
}

fn result_variables(stdout: &[u8]) -> Result<String, String> {
    if stdout.len() as u64 > HANDLER_STDOUT_BYTES_MAX {
        let limit = HANDLER_STDOUT_BYTES_MAX / (1024 * 1024);
        return Err(format!("the handler printed more than {limit} MB on stdout"));
    }
    let text = printed(stdout)?;
    let text = text.trim();
    if text.is_empty() {
        return Ok(String::new());
    }
    match serde_json::from_str::<Value>(text) {
        Ok(Value::Object(_)) => Ok(text.to_owned()),
        Ok(_) => Err("the handler's stdout is JSON but not an object".into()),
        Err(error) => Err(format!("the handler's stdout is not valid JSON: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn outcome_of(command: &str) -> JobOutcome {
        let job = ActivatedJob {
            key: 42,
            variables: r#"{"items":3}"#.into(),
            element_id: "charge".into(),
            ..ActivatedJob::default()
        };
        let handler = Handler::new(command, Duration::from_secs(60), Some(Duration::ZERO));
        handler.run(&job).await.unwrap()
    }

    fn message_of(outcome: JobOutcome) -> String {
        let JobOutcome::Fail { message, retries: None, .. } = outcome else {
            panic!("not a failure with one retry less: {outcome:?}")
        };
        message
    }

    #[tokio::test]
    async fn the_backoff_of_the_model_replaces_only_the_default() {
        let (own, of_model) = (Duration::from_secs(7), Duration::from_secs(3));
        for (flag, headers, expected) in [
            (None, r#"{"retryBackoff":"PT3S"}"#, of_model),
            (Some(own), r#"{"retryBackoff":"PT3S"}"#, own),
            (None, r#"{"retryBackoff":"soon"}"#, JobOutcome::GROWING),
            (None, "{}", JobOutcome::GROWING),
        ] {
            let job = ActivatedJob { custom_headers: headers.into(), ..ActivatedJob::default() };
            let outcome = Handler::new("false", Duration::from_secs(60), flag).run(&job).await;
            let Ok(JobOutcome::Fail { backoff, .. }) = outcome else { panic!("{outcome:?}") };
            assert_eq!(backoff, expected, "{headers}");
        }
    }

    #[tokio::test]
    async fn stdin_becomes_stdout_becomes_the_result() {
        assert_eq!(outcome_of("cat").await, JobOutcome::complete_with(r#"{"items":3}"#));
        assert_eq!(outcome_of("true").await, JobOutcome::complete());
    }

    #[tokio::test]
    async fn the_environment_describes_the_job() {
        let outcome = outcome_of(r#"printf '{"k":"%s","e":"%s"}' $SKEP_JOB_KEY $SKEP_ELEMENT_ID"#);
        assert_eq!(outcome.await, JobOutcome::complete_with(r#"{"k":"42","e":"charge"}"#));
    }

    #[tokio::test]
    async fn other_exit_codes_fail_with_stderr_as_message() {
        assert_eq!(message_of(outcome_of("echo oops >&2; exit 3").await), "oops");
        assert!(message_of(outcome_of("exit 3").await).contains("code 3"));
        assert!(message_of(outcome_of("kill -9 $$").await).contains("signal"));
    }

    #[tokio::test]
    async fn a_handler_that_is_not_there_is_no_failure_of_the_job() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str, mode| {
            let path = folder.path().join(name);
            std::fs::write(&path, text).unwrap();
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            path.display().to_string()
        };
        let no_right = file("right", "exit 0", 0o644);
        let no_shell = file("shell", "#!/no/such/shell -e\nexit 0", 0o755);
        let own_fault = file("fault", "#!/bin/sh\n/no/such/program", 0o755);
        for (command, why) in [
            ("/no/such/program --flag", "No such file"),
            ("no-such-program-anywhere", "not found"),
            (&no_right, "chmod +x"),
            (&no_shell, "/no/such/shell"),
            ("/", "folder"),
        ] {
            let handler = Handler::new(command, Duration::from_secs(60), None);
            let Missing(reason) = handler.run(&ActivatedJob::default()).await.unwrap_err();
            assert!(reason.contains(why), "{command}: {reason}");
            assert_eq!(handler.missing().await, Some(reason));
        }
        assert!(message_of(outcome_of(&own_fault).await).contains("/no/such/program"));
        for command in [own_fault.as_str(), "A=1 x", "if true; then :; fi", "\"$0\" x", "exit 3"] {
            let handler = Handler::new(command, Duration::from_secs(60), None);
            assert_eq!(handler.missing().await, None, "{command}");
        }
    }

    #[tokio::test]
    async fn exit_100_throws_a_bpmn_error() {
        let outcome = outcome_of(
            r#"echo '{"errorCode":"E1","errorMessage":"m","variables":{"a":1}}'; exit 100"#,
        );
        let expected = JobOutcome::Error {
            code: "E1".into(),
            message: "m".into(),
            variables: r#"{"a":1}"#.into(),
        };
        assert_eq!(outcome.await, expected);
        assert!(message_of(outcome_of("exit 100").await).contains("errorCode"));
    }

    #[tokio::test]
    async fn output_that_is_no_object_fails_the_job() {
        assert!(message_of(outcome_of("echo hello").await).contains("not valid JSON"));
        assert!(message_of(outcome_of("echo '[1]'").await).contains("not an object"));
    }

    #[tokio::test]
    async fn only_the_end_of_a_long_stderr_is_kept() {
        let outcome = outcome_of("seq 1 100000 >&2; echo the end >&2; exit 1").await;
        let message = message_of(outcome);
        assert!(message.ends_with("the end"));
        assert!(message.len() <= HANDLER_STDERR_BYTES_MAX);
    }

    #[tokio::test]
    async fn a_handler_that_takes_too_long_is_killed_and_fails_its_job() {
        let handler = Handler::new("sleep 600", Duration::from_millis(10), None);
        let message = message_of(handler.run(&ActivatedJob::default()).await.unwrap());
        assert!(message.contains("timed out"));
    }
}
