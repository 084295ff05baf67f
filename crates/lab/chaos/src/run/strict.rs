//! Strict mode: verdicts for failures that the Chaos Toolkit ignores.

use serde_json::Value;

use super::Run;
use crate::journal::{ActivityStatus, Journal, RunEntry, Status};
use crate::log::Level;
use crate::observer::{Event, Phase};
use crate::outcome::{Outcome, Verdict, VerdictKind};
use crate::provider::{self, Failure};
use crate::python;
use crate::tolerance::{self, Judgement};

impl Run {
    /// Records a verdict, and logs it unless it has been logged already.
    pub(super) fn add_verdict(
        &self,
        kind: VerdictKind,
        activity: &str,
        message: String,
        is_logged: bool,
    ) {
        if !self.strict() {
            return;
        }
        let message = self.redactor.text(&message);
        if is_logged {
            self.log(Level::Error, &format!("Verdict: {message}"));
        }
        let verdict = Verdict { kind, activity: activity.to_owned(), message };
        self.notify(&Event::Judged(&verdict));
        let mut journal = self.journal.lock();
        // A hypothesis that fails repeatedly during the method is one verdict.
        if !journal.verdicts.contains(&verdict) {
            journal.verdicts.push(verdict);
        }
    }

    /// Records a verdict if an activity of the method or the rollbacks failed.
    pub(super) async fn judge_activity(
        &self,
        activity: &Value,
        entry: &mut RunEntry,
        phase: Phase,
    ) {
        if !matches!(phase, Phase::Method | Phase::Rollbacks) {
            return;
        }
        let kind = if entry.kind() == "probe" { "probe" } else { "action" };
        let name = entry.name().to_owned();
        let add_verdict = |reason: &str| {
            let message = format!("{kind} '{name}' {reason}");
            self.add_verdict(VerdictKind::Activity, &name, message, true);
        };
        if entry.status == Some(ActivityStatus::Failed) {
            if activity.get("tolerance").is_some() {
                entry.tolerance_met = Some(false);
            }
            return add_verdict("failed");
        }
        if let Some(tolerance) = activity.get("tolerance") {
            let met = self.within(tolerance, &entry.output).await;
            entry.tolerance_met = Some(matches!(met, Ok(true)));
            match met {
                Ok(true) => {}
                Ok(false) => add_verdict("is not in the given tolerance"),
                Err(message) => {
                    add_verdict(&format!("has a tolerance that cannot be checked: {message}"))
                }
            }
            return;
        }
        if kind == "action"
            && let Some(reason) = failure_of(activity, &entry.output)
        {
            add_verdict(&format!("failed: {reason}"));
        }
    }

    /// Whether a result is within a tolerance.
    pub(super) async fn within(&self, tolerance: &Value, output: &Value) -> Result<bool, String> {
        let mut probe = match tolerance::judge(tolerance, output, &self.scope) {
            Judgement::Met(met) => return Ok(met),
            Judgement::Crash(message) => return Err(message),
            Judgement::Probe(probe) => probe,
        };
        match probe.get_mut("provider").and_then(|provider| provider.get_mut("arguments")) {
            Some(Value::Object(arguments)) => {
                arguments.insert("value".to_owned(), output.clone());
            }
            _ => return Err("the tolerance's probe has no `arguments` map".to_owned()),
        }
        match provider::run(&probe, self.context()).await {
            Ok(answer) => {
                if let Some(warning) = answer.warning {
                    self.warn(warning);
                }
                // A process or an HTTP call returns a non-empty map, which is truthy in the Chaos Toolkit.
                Ok(if self.strict() {
                    failure_of(&probe, &answer.output).is_none()
                } else {
                    python::truth(&answer.output)
                })
            }
            Err(Failure::Failed(_)) => Ok(false),
            Err(Failure::Crash(message)) => Err(message),
        }
    }
}

/// The failure that a result reports, if any.
fn failure_of(activity: &Value, output: &Value) -> Option<String> {
    let status = output.get("status")?.as_i64()?;
    match activity.get("provider")?.get("type")?.as_str()? {
        "process" if status < 0 => Some(format!("it was terminated by signal {}", -status)),
        "process" if status != 0 => Some(format!("its exit code is {status}")),
        "http" if status > 399 => Some(format!("the response status is {status}")),
        _ => None,
    }
}

/// Adjusts the Chaos Toolkit's status according to the verdicts.
pub(super) fn settle(journal: &mut Journal, outcome: Outcome) {
    match outcome {
        Outcome::Deviated => journal.deviated = true,
        Outcome::GateFailed | Outcome::ActivityFailed
            if journal.status == Some(Status::Completed) =>
        {
            journal.status = Some(Status::Failed);
        }
        _ => {}
    }
    journal.outcome = Some(outcome);
}
