//! One activity: pause, result, journal entry, pause.

use std::sync::atomic::Ordering;
use std::time::Duration;

use serde_json::Value;
use tokio::sync::oneshot;

use super::{Run, Stop};
use crate::clock::Moment;
use crate::document;
use crate::journal::{ActivityStatus, RunEntry};
use crate::limits::TIMEOUT_SECONDS_MAX;
use crate::log::Level;
use crate::observer::{Event, Phase};
use crate::options::Dry;
use crate::provider::{self, Failure};
use crate::python;

/// An activity's phase, and how it is run.
pub(super) struct Execution {
    pub(super) phase: Phase,
    /// Whether signals interrupt it.
    pub(super) foreground: bool,
    /// Notified once the activity has logged its first line.
    pub(super) started: Option<oneshot::Sender<()>>,
}

impl Execution {
    pub(super) fn foreground(phase: Phase) -> Self {
        Self { phase, foreground: true, started: None }
    }
}

/// The parts of an activity that a dry run skips.
#[derive(Clone, Copy)]
struct Skipped {
    activity: bool,
    pauses: bool,
}

impl Run {
    /// Runs an activity, resolving a reference first.
    pub(super) async fn execute(
        &self,
        activity: &Value,
        execution: Execution,
    ) -> Result<RunEntry, Stop> {
        let Execution { phase, foreground, mut started } = execution;
        let reference = activity["ref"].as_str().filter(|name| !name.is_empty());
        let activity = match reference {
            None => activity,
            Some(name) => document::referenced(&self.experiment, name).ok_or_else(|| {
                Stop::Crash(format!("could not find referenced activity '{name}'"))
            })?,
        };
        let skipped = self.skipped(activity);
        let pauses = self.scope.substitute(&activity["pauses"]);
        let pause = |when: &str| pauses.get(when).filter(|value| python::truth(value));
        if let Some(pause) = pause("before") {
            self.info(&format!("Pausing before next activity for {}s...", python::text(pause)));
            drop(started.take());
            self.pause(pause, skipped, foreground).await?;
        }
        self.announce(activity);
        drop(started.take());
        let began = Moment::now();
        let mut entry = RunEntry {
            activity: self.redactor.value(activity),
            start: began.iso(),
            ..RunEntry::default()
        };
        let index = self.journal.lock().entries(phase).map(|entries| {
            entries.push(entry.clone());
            entries.len() - 1
        });
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        self.notify(&Event::ActivityStarted { phase, id, activity: &entry.activity });
        let outcome = self.run_provider(activity, &mut entry, skipped, foreground).await;
        let now = Moment::now();
        entry.end = Some(now.iso());
        entry.duration = Some(now.seconds_since(began));
        if outcome.is_ok() && self.strict() && !skipped.activity {
            self.judge_activity(activity, &mut entry, phase).await;
        }
        if let Some((entries, index)) = self.journal.lock().entries(phase).zip(index) {
            entries[index] = entry.clone();
        }
        self.notify(&Event::ActivityEnded { id, entry: &entry });
        // The Chaos Toolkit pauses even after an interrupt.
        if let Some(pause) = pause("after").filter(|_| outcome.is_ok() || !self.strict()) {
            self.info(&format!("Pausing after activity for {}s...", python::text(pause)));
            self.pause(pause, skipped, foreground).await?;
        }
        outcome.map(|()| entry)
    }

    fn skipped(&self, activity: &Value) -> Skipped {
        // The Chaos Toolkit compares the file's string with an enum, which never matches, so nothing is skipped.
        let dry = if activity.get("dry").is_some() { None } else { self.options.dry };
        let is = |kind: &str| activity["type"].as_str() == Some(kind);
        let skipped = match dry {
            Some(Dry::Actions) => is("action"),
            Some(Dry::Probes) => is("probe"),
            Some(Dry::Activities) => true,
            Some(Dry::Pause) | None => false,
        };
        Skipped { activity: skipped, pauses: skipped || dry == Some(Dry::Pause) }
    }

    fn announce(&self, activity: &Value) {
        let kind = if activity["type"] == "probe" { "Probe" } else { "Action" };
        let name = python::text(&activity["name"]);
        let suffix = if python::truth(&activity["background"]) { " [in background]" } else { "" };
        self.info(&format!("{kind}: {name}{suffix}"));
    }

    async fn pause(&self, pause: &Value, skipped: Skipped, foreground: bool) -> Result<(), Stop> {
        let seconds = if skipped.pauses { 0.0 } else { self.pause_seconds(pause)? };
        self.notify(&Event::Pausing { seconds });
        if skipped.pauses {
            return Ok(());
        }
        let duration = Duration::from_secs_f64(seconds.min(TIMEOUT_SECONDS_MAX));
        self.unless_signalled(foreground, tokio::time::sleep(duration)).await
    }

    fn pause_seconds(&self, pause: &Value) -> Result<f64, Stop> {
        let seconds = match pause {
            Value::Number(number) => number.as_f64(),
            Value::Bool(_) => Some(1.0),
            Value::String(text) if self.strict() => text.trim().parse().ok(),
            _ => None,
        };
        match seconds {
            Some(seconds) if seconds >= 0.0 => Ok(seconds),
            Some(_) => Err(Stop::Crash("sleep length must be non-negative".to_owned())),
            None => Err(Stop::Crash(format!(
                "'{}' object cannot be interpreted as an integer",
                python::type_name(pause)
            ))),
        }
    }

    async fn run_provider(
        &self,
        activity: &Value,
        entry: &mut RunEntry,
        skipped: Skipped,
        foreground: bool,
    ) -> Result<(), Stop> {
        if skipped.activity {
            entry.status = Some(ActivityStatus::Succeeded);
            return Ok(());
        }
        let provided = provider::run(activity, self.context());
        let message = match self.unless_signalled(foreground, provided).await? {
            Ok(answer) => {
                if let Some(warning) = answer.warning {
                    self.warn(warning);
                }
                entry.output = self.redactor.value(&answer.output);
                entry.status = Some(ActivityStatus::Succeeded);
                return Ok(());
            }
            Err(Failure::Crash(message)) if !self.strict() => return Err(Stop::Crash(message)),
            Err(Failure::Crash(message) | Failure::Failed(message)) => self.redactor.text(&message),
        };
        entry.status = Some(ActivityStatus::Failed);
        entry.exception = vec![format!("chaoslib.exceptions.ActivityFailed: {message}\n")];
        self.log(Level::Error, &format!("  => failed: {message}"));
        Ok(())
    }
}
