//! The steady-state hypothesis: before, during and after the method.

use serde_json::Value;

use super::activity::Execution;
use super::{Run, Stop};
use crate::journal::{ActivityStatus, State, Status};
use crate::log::Level;
use crate::observer::Phase;
use crate::options::Dry;
use crate::outcome::VerdictKind;
use crate::python;

impl Run {
    /// Runs the probes in order, stopping at the first that is not met.
    pub(super) async fn check_hypothesis(
        &self,
        phase: Phase,
        foreground: bool,
    ) -> Result<State, Stop> {
        let title = python::text(&self.experiment["steady-state-hypothesis"]["title"]);
        self.info(&format!("Steady state hypothesis: {title}"));
        self.phase_started(phase, self.probes().len());
        let mut state = State { steady_state_met: Some(true), probes: Vec::new() };
        for probe in self.probes() {
            if !self.check_probe(probe, phase, foreground, &mut state).await? {
                return Ok(State { steady_state_met: Some(false), ..state });
            }
        }
        self.info("Steady state hypothesis is met!");
        Ok(state)
    }

    async fn check_probe(
        &self,
        probe: &Value,
        phase: Phase,
        foreground: bool,
        state: &mut State,
    ) -> Result<bool, Stop> {
        let execution = Execution { phase, foreground, started: None };
        let mut entry = self.execute(probe, execution).await?;
        let mut met = true;
        if entry.status == Some(ActivityStatus::Failed) {
            met = false;
            self.warn("Probe terminated unexpectedly, so its tolerance could not be validated");
        } else if !matches!(self.options.dry, Some(Dry::Probes | Dry::Activities)) {
            let tolerance = &probe["tolerance"];
            let judged =
                self.unless_signalled(foreground, self.within(tolerance, &entry.output)).await?;
            met = match judged {
                Ok(met) => met,
                Err(message) if self.strict() => {
                    let message = format!("  => the tolerance cannot be checked: {message}");
                    self.log(Level::Error, &message);
                    false
                }
                Err(message) => return Err(Stop::Crash(message)),
            };
        }
        entry.tolerance_met = Some(met);
        state.probes.push(entry);
        Ok(met)
    }

    /// Checks the hypothesis before the method. Returns whether the method may run.
    pub(super) async fn check_gate(&self) -> Result<bool, Stop> {
        let state = self.check_hypothesis(Phase::Before, true).await?;
        let met = state.steady_state_met == Some(true);
        self.journal.lock().steady_states.before = Some(state.clone());
        if !met {
            self.set_status(status_of(&state));
            self.not_met(&state, VerdictKind::Gate, "before the method");
        }
        Ok(met)
    }

    /// Checks after the method.
    pub(super) async fn check_deviation(&self) -> Result<(), Stop> {
        let state = self.check_hypothesis(Phase::After, true).await?;
        self.journal.lock().steady_states.after = Some(state.clone());
        if state.steady_state_met == Some(false) {
            self.journal.lock().deviated = true;
            self.set_status(status_of(&state));
            self.not_met(&state, VerdictKind::Deviation, "after the method");
        }
        Ok(())
    }

    fn not_met(&self, state: &State, kind: VerdictKind, when: &str) {
        let name = last_probe(state);
        self.log(
            Level::Critical,
            &format!(
                "Steady state probe '{name}' is not in the given tolerance so failing this experiment"
            ),
        );
        let message = format!("probe '{name}' is not in the given tolerance {when}");
        self.add_verdict(kind, &name, message, false);
    }
}

/// The name of the probe that ended a check.
pub(super) fn last_probe(state: &State) -> String {
    state.probes.last().map_or(String::new(), |entry| entry.name().to_owned())
}

/// A probe that could not run fails the experiment; one that is merely not met does not.
fn status_of(state: &State) -> Status {
    let failed = state.probes.iter().any(|probe| probe.status != Some(ActivityStatus::Succeeded));
    if failed { Status::Failed } else { Status::Completed }
}
