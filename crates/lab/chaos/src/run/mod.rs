//! Runs an experiment: hypothesis, method, hypothesis, rollbacks.

mod activity;
mod background;
mod configure;
mod during;
mod hypothesis;
mod method;
mod rollback;
mod strict;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use serde_json::Value;

use crate::clock::Moment;
use crate::document::{self, Document, check};
use crate::journal::{self, Journal, Status};
use crate::log::Level;
use crate::observer::{Event, Observer, Phase};
use crate::options::{HypothesisStrategy, Mode, RollbackStrategy, RunOptions};
use crate::outcome::{Outcome, RunError, RunReport};
use crate::program::Programs;
use crate::provider::Context;
use crate::redact::Redactor;
use crate::signal::{Signal, Signals};
use crate::template::Scope;

/// Why a phase ended early.
#[derive(Debug)]
pub(crate) enum Stop {
    Signal(Signal),
    /// An error that is an unhandled exception in the Chaos Toolkit.
    Crash(String),
}

/// The state of a run, shared with background activities.
pub(crate) struct Run {
    experiment: Value,
    scope: Scope,
    options: RunOptions,
    hypothesis_strategy: HypothesisStrategy,
    rollback_strategy: RollbackStrategy,
    programs: Arc<dyn Programs>,
    observer: Arc<dyn Observer>,
    signals: Signals,
    redactor: Redactor,
    journal: Mutex<Journal>,
    next_id: AtomicU64,
}

/// Validates an experiment without running it, and logs the findings.
///
/// # Errors
/// When it is invalid; the error has all findings.
pub fn validate(
    document: &Document,
    options: &RunOptions,
    programs: &dyn Programs,
    observer: &dyn Observer,
) -> Result<(), RunError> {
    let log = |level, message: &str| observer.notify(&Event::Log { level, message });
    log(Level::Info, "Validating the experiment's syntax");
    let findings = check::check(document, options.mode, programs, &options.variables);
    let strict = options.mode == Mode::Strict;
    let is_valid = findings.iter().all(|finding| finding.warning);
    for finding in &findings {
        let text = if strict { finding.to_string() } else { finding.message.clone() };
        if !finding.warning {
            log(Level::Error, &text);
            if !strict {
                break;
            }
        } else if is_valid || strict {
            log(Level::Warning, &text);
        }
    }
    if !is_valid {
        return Err(RunError::Invalid(findings));
    }
    log(Level::Info, "Experiment looks valid");
    Ok(())
}

/// Runs an experiment to its end.
///
/// # Errors
/// When it is not valid, or, with [`Mode::Compat`], where the Chaos Toolkit ends without a journal.
pub async fn run(
    document: Document,
    options: RunOptions,
    programs: Arc<dyn Programs>,
    observer: Arc<dyn Observer>,
    signals: Signals,
) -> Result<RunReport, RunError> {
    if options.validate {
        validate(&document, &options, programs.as_ref(), observer.as_ref())?;
    }
    let began = Moment::now();
    let run = Run::configure(document, options, programs, observer, signals).await?;
    Arc::new(run).play(began).await
}

impl Run {
    pub(crate) fn strict(&self) -> bool {
        self.options.mode == Mode::Strict
    }

    /// Logs a line, with secrets redacted.
    pub(crate) fn log(&self, level: Level, message: &str) {
        let message = &self.redactor.text(message);
        self.notify(&Event::Log { level, message });
    }

    pub(crate) fn info(&self, message: &str) {
        self.log(Level::Info, message);
    }

    pub(crate) fn warn(&self, message: &str) {
        self.log(Level::Warning, message);
    }

    pub(crate) fn notify(&self, event: &Event<'_>) {
        self.observer.notify(event);
    }

    pub(crate) fn status(&self) -> Option<Status> {
        self.journal.lock().status
    }

    pub(crate) fn set_status(&self, status: Status) {
        self.journal.lock().status = Some(status);
    }

    /// Whether the run has been asked to stop.
    pub(crate) fn is_ending(&self) -> bool {
        matches!(self.status(), Some(Status::Failed | Status::Interrupted | Status::Aborted))
    }

    pub(crate) fn context(&self) -> Context<'_> {
        Context { scope: &self.scope, options: &self.options, programs: self.programs.as_ref() }
    }

    /// Awaits `work` unless a signal arrives first. Background activities receive no signals.
    pub(crate) async fn unless_signalled<T>(
        &self,
        foreground: bool,
        future: impl Future<Output = T>,
    ) -> Result<T, Stop> {
        if !foreground {
            return Ok(future.await);
        }
        let signal = tokio::select! {
            biased;
            signal = self.signals.next() => signal,
            value = future => return Ok(value),
        };
        if signal == Signal::Terminate {
            self.warn("Caught SIGTERM signal, interrupting experiment now");
        }
        Err(Stop::Signal(signal))
    }

    fn phase_started(&self, phase: Phase, activities: usize) {
        self.notify(&Event::PhaseStarted { phase, activities });
    }

    fn probes(&self) -> &[Value] {
        document::probes(&self.experiment)
    }

    fn list(&self, name: &str) -> &[Value] {
        document::items(&self.experiment[name])
    }

    async fn play(self: Arc<Self>, began: Moment) -> Result<RunReport, RunError> {
        self.begin();
        let with_hypothesis = self.announce_strategies();
        let flow = self.flow(with_hypothesis).await;
        let with_rollbacks = match flow {
            Ok(()) => true,
            Err(Stop::Signal(signal)) => self.interrupted(signal),
            Err(Stop::Crash(message)) => return Err(RunError::Crashed(message)),
        };
        if with_rollbacks {
            self.roll_back().await.map_err(RunError::Crashed)?;
        }
        Ok(self.end(began))
    }

    fn begin(&self) {
        let title = self.journal.lock().title().to_owned();
        self.info(&format!("Running experiment: {title}"));
        self.notify(&Event::RunStarted { title: &title });
        if let Some(dry) = self.options.dry {
            self.warn(&format!("Running experiment with dry {dry}"));
        }
    }

    /// Logs the strategies. Returns whether there is a hypothesis to check.
    fn announce_strategies(&self) -> bool {
        self.info(&format!("Steady-state strategy: {}", self.hypothesis_strategy));
        self.info(&format!("Rollbacks strategy: {}", self.rollback_strategy));
        if self.hypothesis_strategy == HypothesisStrategy::Skip {
            self.info("Skipping Steady-State Hypothesis as requested");
            return false;
        }
        if self.probes().is_empty() {
            self.info("No steady state hypothesis defined. That's ok, just exploring.");
            return false;
        }
        true
    }

    /// Runs everything but the rollbacks.
    async fn flow(self: &Arc<Self>, with_hypothesis: bool) -> Result<(), Stop> {
        let strategy = self.hypothesis_strategy;
        if with_hypothesis && strategy.before() && !self.check_gate().await? {
            return Ok(());
        }
        let during = (with_hypothesis && strategy.during()).then(|| self.start_during());
        let played = self.play_method().await;
        if let Err(Stop::Signal(_)) = played {
            self.set_status(Status::Interrupted);
        }
        if let Some(during) = during {
            during.finish().await;
        }
        let may_check = !matches!(self.status(), Some(Status::Interrupted | Status::Aborted));
        if played? && may_check && with_hypothesis && strategy.after() {
            self.check_deviation().await?;
        }
        Ok(())
    }

    /// Logs the signal. Returns whether rollbacks may run.
    fn interrupted(&self, signal: Signal) -> bool {
        self.set_status(Status::Interrupted);
        match signal {
            Signal::Terminate => self.log(Level::Critical, "SIGTERM signal received"),
            Signal::Interrupt => self.warn("Received a termination signal (Ctrl-C)..."),
            Signal::Exit => self.warn("Received the exit signal: 20"),
            Signal::ExitNow => {
                self.warn("Received the exit signal: 30");
                self.warn("Ignoring rollbacks as per signal");
                return false;
            }
        }
        true
    }

    fn end(&self, began: Moment) -> RunReport {
        let now = Moment::now();
        let (journal, outcome) = {
            let mut journal = self.journal.lock();
            journal.end = Some(now.iso());
            journal.duration = Some(now.seconds_since(began));
            journal.status.get_or_insert(Status::Completed);
            let outcome = Outcome::of(self.options.mode, &journal);
            if self.strict() {
                strict::settle(&mut journal, outcome);
            }
            (journal.clone(), outcome)
        };
        let (status, deviated) = (journal.status.unwrap_or(Status::Completed), journal.deviated);
        let shown = if deviated { "deviated".to_owned() } else { status.to_string() };
        self.info(&format!("Experiment ended with status: {shown}"));
        if deviated {
            self.info("The steady-state has deviated, a weakness may have been discovered");
        }
        if self.strict() && outcome != Outcome::Passed {
            let code = outcome.exit_code();
            self.log(Level::Error, &format!("Outcome: {outcome} (exit code {code})"));
        }
        self.notify(&Event::Ended { status, deviated });
        RunReport { journal, outcome }
    }
}

/// An empty journal.
fn new_journal(experiment: Value, start: Moment) -> Journal {
    let machine = |name: &str| {
        let path = format!("/proc/sys/kernel/{name}");
        std::fs::read_to_string(path).map_or_else(|_| String::new(), |text| text.trim().to_owned())
    };
    Journal {
        chaoslib_version: journal::LIBRARY_VERSION.to_owned(),
        platform: format!(
            "{}-{}-{}",
            machine("ostype"),
            machine("osrelease"),
            std::env::consts::ARCH
        ),
        node: machine("hostname"),
        experiment,
        start: start.iso(),
        ..Journal::default()
    }
}

#[cfg(test)]
mod tests;
