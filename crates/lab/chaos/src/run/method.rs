//! The method: runs its activities in order.

use std::sync::Arc;

use super::activity::Execution;
use super::background::Background;
use super::{Run, Stop};
use crate::journal::Status;
use crate::log::Level;
use crate::observer::Phase;
use crate::outcome::VerdictKind;
use crate::python;
use crate::signal::Signal;

impl Run {
    /// Runs the method; `false` when an unexpected error aborted it.
    pub(super) async fn play_method(self: &Arc<Self>) -> Result<bool, Stop> {
        self.info("Playing your experiment's method now...");
        self.phase_started(Phase::Method, self.list("method").len());
        let mut background = Background::default();
        let played = self.play_activities(&mut background).await;
        let waited = if matches!(played, Err(Stop::Signal(Signal::ExitNow))) {
            background.end().await;
            Ok(())
        } else {
            background.finish(self).await
        };
        match played.and(waited) {
            Ok(()) => Ok(true),
            Err(Stop::Crash(message)) => {
                self.set_status(Status::Aborted);
                self.log(
                    Level::Critical,
                    &format!(
                        "Experiment ran into an un expected fatal error, aborting now.\n{message}"
                    ),
                );
                let message = format!("the method was aborted: {message}");
                self.add_verdict(VerdictKind::Activity, "", message, false);
                Ok(false)
            }
            Err(signal) => Err(signal),
        }
    }

    async fn play_activities(self: &Arc<Self>, background: &mut Background) -> Result<(), Stop> {
        let method = self.list("method");
        if method.is_empty() {
            self.info("No declared activities, let's move on.");
        }
        for activity in method {
            if python::truth(&activity["background"]) {
                background.start(self, activity, Phase::Method).await;
            } else {
                self.execute(activity, Execution::foreground(Phase::Method)).await?;
            }
            if self.is_ending() {
                break;
            }
        }
        Ok(())
    }
}
