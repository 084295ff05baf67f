//! Checks the hypothesis repeatedly, concurrently with the method.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::hypothesis::last_probe;
use super::{Run, Stop};
use crate::journal::Status;
use crate::limits::TIMEOUT_SECONDS_MAX;
use crate::log::Level;
use crate::observer::Phase;
use crate::outcome::VerdictKind;
use crate::python;

/// The running check loop.
pub(super) struct During {
    finish: watch::Sender<bool>,
    task: JoinHandle<()>,
}

impl During {
    /// Stops the loop and waits for the check in progress.
    pub(super) async fn finish(self) {
        // The receiver is gone if the loop has already ended.
        let _ = self.finish.send(true);
        let _ = self.task.await;
    }
}

impl Run {
    pub(super) fn start_during(self: &Arc<Self>) -> During {
        let (finish, finished) = watch::channel(false);
        let run = self.clone();
        let task = skep_env::task::spawn(async move {
            if let Err(Stop::Crash(message)) = run.check_continuously(finished).await {
                run.set_status(Status::Aborted);
                run.log(Level::Critical, &message);
            }
            run.info("Continuous steady state hypothesis terminated");
        });
        During { finish, task }
    }

    async fn check_continuously(&self, mut finished: watch::Receiver<bool>) -> Result<(), Stop> {
        let frequency = self.options.hypothesis_frequency;
        self.info(&format!(
            "Executing the steady-state hypothesis continuously every {} seconds",
            python::float_text(frequency)
        ));
        let pause = Duration::from_secs_f64(frequency.clamp(0.0, TIMEOUT_SECONDS_MAX));
        let (mut iterations, mut failed) = (0_u32, 0_u32);
        while !*finished.borrow() && !self.is_ending() {
            let state = self.check_hypothesis(Phase::During, false).await?;
            iterations = iterations.saturating_add(1);
            let met = state.steady_state_met == Some(true);
            self.journal.lock().steady_states.during.push(state.clone());
            if !met {
                failed = failed.saturating_add(1);
                let name = last_probe(&state);
                let message =
                    format!("Continuous steady state probe '{name}' is not in the given tolerance");
                self.warn(&message);
                let message =
                    format!("probe '{name}' is not in the given tolerance while the method runs");
                self.add_verdict(VerdictKind::Deviation, &name, message, false);
                if self.options.fail_fast {
                    let ratio = f64::from(failed) * 100.0 / f64::from(iterations);
                    self.info(&format!(
                        "Terminating immediately the experiment after {ratio:.1}% hypothesis deviated"
                    ));
                    self.set_status(Status::Failed);
                    return Ok(());
                }
            }
            // On a stop request or a timeout alike, the loop condition decides.
            let _ = tokio::time::timeout(pause, finished.changed()).await;
        }
        Ok(())
    }
}
