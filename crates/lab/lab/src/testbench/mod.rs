//! `skep testbench`: one Skep runs processes that test others, every night or once.
//!
//! The processes are in `experiments/models/testbench`: they take the build under test, prepare a cluster for each plan, try
//! it, run the chaos plan on it (`chaosToolkit`) and report. This module is their worker ([`work`](self)), starts the engine
//! that they run on (`orchestrator`), and shows what came of them (`history`).

mod bench;
mod builds;
mod cluster;
mod course;
mod history;
mod models;
mod orchestrator;
mod order;
mod report;
mod run;
mod sequential;
mod subject;
mod work;

use std::path::PathBuf;
use std::time::Duration;

use serde_json::{Value, json};
use skep_protocol::COMPATIBLE_VERSION;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use crate::automation::documents::{self, RELEASE_VARIABLE, Wanted};
use crate::kubernetes::Release;
pub use history::{Run, runs, under_way};
pub use run::Tested;
pub use subject::Existing;

/// What is tested, and how.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Folder for clusters, reports and the engine that runs the processes.
    pub folder: PathBuf,
    /// gRPC address of an engine that runs the processes; else one is started.
    pub on: Option<String>,
    /// The binary under test.
    pub image: PathBuf,
    /// A cluster that is tested in place of those that are made of the binary.
    pub existing: Option<Existing>,
    /// A release on Kubernetes that is tested in their place. It has its own TLS settings and credentials.
    pub release: Option<Release>,
    /// TLS and credentials for `existing`, or without it for `on`.
    pub connection: ConnectionArgs,
    /// Cluster plans, one after the other.
    pub plans: Vec<String>,
    /// Only experiments whose path is like one of these, if there are any.
    pub only: Vec<String>,
    /// Give each node a network namespace of its own.
    pub has_namespaces: bool,
    /// Keep a cluster that failed until its user task is completed.
    pub keep_failed: bool,
    /// Where the result is posted to, as JSON.
    pub webhook: Option<String>,
    /// Seconds of the long pauses of the field's experiments.
    pub settle: u64,
    /// Longest time of a step of an experiment.
    pub step_max: Duration,
}

impl Settings {
    /// What the processes begin with.
    fn variables(&self) -> Value {
        json!({
            "image": self.image,
            "existingCluster": self.existing,
            RELEASE_VARIABLE: self.release.as_ref().map(Release::to_string),
            "clusterPlans": self.plans,
            "only": self.only,
            "hasNamespaces": self.has_namespaces,
            "keepFailed": self.keep_failed,
            "webhook": self.webhook,
            "settle": self.settle,
            "stepSecondsMax": self.step_max.as_secs().max(1),
        })
    }

    /// Rejects an empty selection, and warns about a pattern that adds nothing to it.
    fn check_selection(&self) -> Result<(), Failure> {
        let unmatched: Vec<_> = self.only.iter().filter(|it| !self.is_matched(it)).collect();
        if unmatched.is_empty() {
            return Ok(());
        }
        let patterns: Vec<_> = unmatched.iter().map(|pattern| format!("'{pattern}'")).collect();
        let message = format!(
            "no experiment of {} matches {}; `skep chaos suite --list` shows them",
            self.plans.join(" or "),
            patterns.join(" or ")
        );
        if unmatched.len() == self.only.len() {
            return Err(Failure::Usage(message));
        }
        note!("warning: {message}");
        Ok(())
    }

    fn is_matched(&self, pattern: &String) -> bool {
        self.plans.iter().any(|plan| {
            let wanted = Wanted {
                plan,
                version: COMPATIBLE_VERSION,
                only: std::slice::from_ref(pattern),
                settle_seconds: self.settle,
                step_seconds_max: None,
                by_address: false,
            };
            !documents::of_plan(&wanted).is_empty()
        })
    }

    /// Tests once, and tells what came of it.
    ///
    /// # Errors
    /// When it cannot be run. A build that fails is in the answer.
    pub async fn once(&self) -> Result<Tested, Failure> {
        run::once(self).await
    }

    /// Tests again and again, until somebody ends it.
    ///
    /// # Errors
    /// When it cannot begin.
    pub async fn every(&self, time: Duration) -> Result<(), Failure> {
        run::every(self, Some(time)).await
    }

    /// Works on the jobs of tests that others begin, until somebody ends it.
    ///
    /// # Errors
    /// When it cannot begin.
    pub async fn work(&self) -> Result<(), Failure> {
        run::every(self, None).await
    }
}
