//! Background activities.

use std::sync::Arc;

use serde_json::Value;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::activity::Execution;
use super::{Run, Stop};
use crate::log::Level;
use crate::observer::Phase;
use crate::outcome::VerdictKind;
use crate::python;

/// The background activities of one phase.
#[derive(Default)]
pub(super) struct Background(Vec<JoinHandle<()>>);

impl Background {
    /// Starts an activity and waits for its first log line.
    pub(super) async fn start(&mut self, run: &Arc<Run>, activity: &Value, phase: Phase) {
        let (sender, started) = oneshot::channel();
        let (run, activity) = (run.clone(), activity.clone());
        self.0.push(skep_env::task::spawn(async move {
            let execution = Execution { phase, foreground: false, started: Some(sender) };
            if let Err(Stop::Crash(message)) = run.execute(&activity, execution).await {
                // The Chaos Toolkit logs nothing here.
                run.log(Level::Debug, &format!("Activity failed: {message}"));
                let name = python::text(&activity["name"]);
                let message = format!("activity '{name}' cannot be run: {message}");
                run.add_verdict(VerdictKind::Activity, &name, message, true);
            }
        }));
        // A dropped sender also means that the activity has started.
        let _ = started.await;
    }

    /// Waits for all activities. A signal aborts them.
    pub(super) async fn finish(&mut self, run: &Run) -> Result<(), Stop> {
        let waited = run.unless_signalled(true, self.wait()).await;
        if waited.is_err() {
            self.end().await;
        }
        waited
    }

    async fn wait(&mut self) {
        while let Some(task) = self.0.last_mut() {
            let _ = task.await;
            self.0.pop();
        }
    }

    /// Aborts all activities and their child processes.
    pub(super) async fn end(&mut self) {
        for task in &self.0 {
            task.abort();
        }
        self.wait().await;
    }
}
