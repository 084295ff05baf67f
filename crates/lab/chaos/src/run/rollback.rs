//! Rollbacks and the strategy that decides whether they run.

use std::sync::Arc;

use super::activity::Execution;
use super::background::Background;
use super::{Run, Stop};
use crate::journal::Status;
use crate::log::Level;
use crate::observer::Phase;
use crate::options::RollbackStrategy;
use crate::outcome::VerdictKind;
use crate::python;
use crate::signal::Signal;

impl Run {
    /// Runs the rollbacks if the strategy says so.
    ///
    /// # Errors
    /// Where the Chaos Toolkit exits without a journal.
    pub(super) async fn roll_back(self: &Arc<Self>) -> Result<(), String> {
        if !self.are_rollbacks_wanted() {
            return Ok(());
        }
        self.info("Let's rollback...");
        self.phase_started(Phase::Rollbacks, self.list("rollbacks").len());
        let mut background = Background::default();
        let played = self.play_rollbacks(&mut background).await;
        let waited = background.finish(self).await;
        match played.and(waited) {
            Ok(()) => {}
            Err(Stop::Signal(signal)) => {
                self.set_status(Status::Interrupted);
                if signal == Signal::Terminate {
                    self.log(Level::Critical, "SIGTERM signal received");
                } else {
                    // The Chaos Toolkit omits the space too.
                    self.warn(
                        "Received an exit signal.Terminating now without running the remaining \
                         rollbacks.",
                    );
                }
            }
            Err(Stop::Crash(message)) => return Err(message),
        }
        Ok(())
    }

    fn are_rollbacks_wanted(&self) -> bool {
        let (status, deviated) = {
            let journal = self.journal.lock();
            (journal.status, journal.deviated)
        };
        let (wanted, message) = match self.rollback_strategy {
            RollbackStrategy::Always => (true, "Rollbacks were explicitly requested to be played"),
            RollbackStrategy::Never => {
                (false, "Rollbacks were explicitly requested to not be played")
            }
            RollbackStrategy::Default => {
                return !matches!(status, Some(Status::Failed | Status::Interrupted));
            }
            RollbackStrategy::Deviated if deviated => {
                (true, "Rollbacks will be played only because the experiment deviated")
            }
            RollbackStrategy::Deviated => (
                false,
                "Rollbacks were explicitely requested to be played only if the experiment \
                 deviated. Since this is not the case, we will not play them.",
            ),
        };
        self.warn(message);
        wanted
    }

    async fn play_rollbacks(self: &Arc<Self>, background: &mut Background) -> Result<(), Stop> {
        let rollbacks = self.list("rollbacks");
        if rollbacks.is_empty() {
            self.info("No declared rollbacks, let's move on.");
        }
        for activity in rollbacks {
            // The Chaos Toolkit logs a reference without a name.
            let reference = activity.get("ref").filter(|_| self.strict());
            let name = python::text(reference.unwrap_or(&activity["name"]));
            self.info(&format!("Rollback: {name}"));
            if python::truth(&activity["background"]) {
                background.start(self, activity, Phase::Rollbacks).await;
                continue;
            }
            match self.execute(activity, Execution::foreground(Phase::Rollbacks)).await {
                Ok(_) => {}
                // Keep going: each remaining rollback heals another fault.
                Err(Stop::Crash(message)) if self.strict() => {
                    let message = format!("rollback '{name}' cannot be run: {message}");
                    self.add_verdict(VerdictKind::Activity, &name, message, true);
                }
                Err(stop) => return Err(stop),
            }
        }
        Ok(())
    }
}
