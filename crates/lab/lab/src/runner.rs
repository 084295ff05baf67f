//! Runs experiments and their steps as child processes, for the suite, the soak and the testbench.

use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use skep_env::process::{ProcessIdentity, Signal};
use skep_env::{Clock, SystemClock};
use skep_terminal::failure::Failure;
use skep_terminal::signals::StopSignals;

use crate::cluster::launch;
use crate::files;
use crate::target::Target;
use crate::witness::{self, Watch, Witness, WitnessReport};

/// Environment variables of a child process.
pub(crate) type Environment = Vec<(&'static str, OsString)>;

/// The command that waits for a cluster to recover.
pub(crate) const READINESS: [&str; 5] = ["zbchaos", "verify", "readiness", "--timeoutInSec", "300"];

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Grace period for a process that was asked to exit, in which it runs its rollbacks.
const END_MAX: Duration = Duration::from_secs(60);

/// Set when a signal asks this process to stop.
#[derive(Clone)]
pub(crate) struct Stop(Arc<AtomicBool>);

impl Stop {
    /// Listens for termination signals.
    pub(crate) fn listen() -> Result<Self, Failure> {
        let stop = Self(Arc::default());
        let set = stop.clone();
        let failed = |error: std::io::Error| {
            Failure::Local(format!("cannot install signal handlers: {error}"))
        };
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
        let mut signals = runtime.block_on(async { StopSignals::new() })?;
        std::thread::Builder::new()
            .name("suite-signals".to_owned())
            .spawn(move || {
                runtime.block_on(signals.first());
                set.0.store(true, Ordering::Release);
            })
            .map_err(failed)?;
        Ok(stop)
    }

    pub(crate) fn is_set(&self) -> bool {
        self.0.load(Ordering::Acquire)
    }
}

/// A finished `skep chaos run`.
pub(crate) struct Execution {
    /// The exit code; `None` if a signal ended the process.
    pub(crate) code: Option<i32>,
    pub(crate) took: Duration,
    /// When the process exited, in epoch milliseconds.
    pub(crate) ended_ms: i64,
    pub(crate) witness: Option<WitnessReport>,
}

/// Runs `skep chaos run` with a witness beside it, if there is one.
pub(crate) fn run_experiment(
    command: &mut Command,
    log: &Path,
    target: &Target,
    witness: Option<&Witness>,
    stop: &Stop,
) -> Result<Execution, Failure> {
    command.envs(witness.map(Witness::quiet_variable));
    let watch = witness.map(|it| it.begin(&witness::gateways(target)?)).transpose()?;
    let began = Instant::now();
    let code = run(command, log, None, stop);
    let (took, ended_ms) = (began.elapsed(), SystemClock.now_ms());
    let witness = watch.map(Watch::end).transpose()?;
    Ok(Execution { code: code?, took, ended_ms, witness })
}

/// Runs a process to completion. Asks it to exit on timeout or on a stop request.
pub(crate) fn run(
    command: &mut Command,
    log: &Path,
    timeout: Option<Duration>,
    stop: &Stop,
) -> Result<Option<i32>, Failure> {
    files::log_to(command, log, false)?;
    let failed = |error| Failure::Local(format!("cannot run a step: {error}"));
    let mut child = command.spawn().map_err(failed)?;
    let identity = ProcessIdentity::of(child.id());
    let began = Instant::now();
    let mut terminated_at: Option<Instant> = None;
    loop {
        if let Some(status) = child.try_wait().map_err(failed)? {
            return Ok(status.code());
        }
        let is_late = timeout.is_some_and(|timeout| began.elapsed() > timeout);
        match terminated_at {
            None if stop.is_set() || is_late => {
                terminated_at = Some(Instant::now());
                if let Some(identity) = identity {
                    // It may have exited already.
                    let _ = identity.signal(Signal::Terminate);
                }
            }
            Some(since) if since.elapsed() > END_MAX => child.kill().map_err(failed)?,
            _ => {}
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// This program as a step of a job, which is killed when the job is dropped.
pub(crate) fn step(environment: &Environment) -> Result<tokio::process::Command, String> {
    let mut command = tokio::process::Command::from(launch::own_command().map_err(|it| it.text())?);
    command.envs(environment.clone()).kill_on_drop(true);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    Ok(command)
}

/// Waits for a [`step`]. If it fails, the error is its stderr.
pub(crate) async fn await_step(
    output: impl Future<Output = Result<Output, String>>,
    timeout: Duration,
) -> Result<(), String> {
    let output = tokio::time::timeout(timeout, output).await;
    let output = output.map_err(|_| format!("timed out after {timeout:?}"))??;
    if output.status.success() {
        return Ok(());
    }
    Err(String::from_utf8_lossy(&output.stderr).trim().to_owned())
}
