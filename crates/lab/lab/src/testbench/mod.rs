//! `skep testbench`: one Skep runs BPMN processes that test other builds, nightly or once.
//!
//! The processes are in `experiments/models/testbench`. They copy the build under test, create a cluster for each plan,
//! run a smoke test and the chaos experiments (`chaosToolkit`), and report. This module is their job worker
//! ([`work`](self)), starts the engine that they run on (`orchestrator`), and lists the results (`history`).

mod builds;
mod cluster;
mod context;
mod history;
mod models;
mod orchestrator;
mod report;
mod run;
mod sequence;
mod sequential;
mod work;

use std::path::PathBuf;
use std::time::Duration;

use serde_json::{Value, json};
use skep_protocol::COMPATIBLE_VERSION;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use crate::automation::documents::{self, CLUSTER_VARIABLE, RELEASE_VARIABLE, Selection};
use crate::kubernetes::Release;
use crate::target::Endpoints;
pub use history::{Run, running, runs};
pub(crate) use run::{every, once};

/// Options of the testbench.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Folder for clusters, reports and the engine that runs the processes.
    pub folder: PathBuf,
    /// gRPC address of an engine that runs the processes; else one is started.
    pub on: Option<String>,
    /// The binary under test.
    pub image: PathBuf,
    /// An existing cluster to test, instead of clusters started from the binary.
    pub(crate) existing: Option<Endpoints>,
    /// A release on Kubernetes to test instead. It has its own TLS settings and credentials.
    pub release: Option<Release>,
    /// TLS and credentials for `existing`, or without it for `on`.
    pub connection: ConnectionArgs,
    /// Cluster plans, one after the other.
    pub plans: Vec<String>,
    /// Glob patterns for experiment paths; empty selects all.
    pub only: Vec<String>,
    /// Give each node a network namespace of its own.
    pub has_namespaces: bool,
    /// Keep a cluster that failed until its user task is completed.
    pub keep_failed: bool,
    /// A URL to post the result to, as JSON.
    pub webhook: Option<String>,
    /// Length of the long pauses in Zeebe's experiments, seconds.
    pub settle: u64,
    /// Caps the timeout of every step.
    pub step_max: Duration,
}

impl Settings {
    /// The initial process variables.
    fn variables(&self) -> Value {
        json!({
            "image": self.image,
            CLUSTER_VARIABLE: self.existing,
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
            let selection = Selection {
                plan,
                version: COMPATIBLE_VERSION,
                only: std::slice::from_ref(pattern),
                settle_seconds: self.settle,
                step_seconds_max: None,
                is_remote: false,
            };
            !documents::of_plan(&selection).is_empty()
        })
    }
}
