//! The worker's place: folders, and the clusters that are troubled right now.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use serde_json::Value;
use skep_client::Client;
use skep_client::proto::ActivatedJob;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

use super::course::Course;
use super::{Existing, Settings};
use crate::automation::documents::RELEASE_VARIABLE;
use crate::automation::ledger::Ledger;
use crate::kubernetes::Release;

/// See the module.
pub(super) struct Bench {
    pub(super) folder: PathBuf,
    /// The engine that runs the processes.
    pub(super) client: Client,
    /// Experiments under way, by the id of their cluster.
    pub(super) courses: Mutex<BTreeMap<String, Course>>,
    settings: Settings,
}

impl Bench {
    pub(super) fn new(folder: &Path, client: Client, settings: &Settings) -> Self {
        Self {
            folder: folder.to_owned(),
            client,
            courses: Mutex::default(),
            settings: settings.clone(),
        }
    }

    /// The steps of a run. They are known by their job keys, which another engine issues again.
    pub(super) fn ledger(&self, run: &str) -> Result<Ledger, Failure> {
        Ledger::new(&self.folder.join("steps").join(run))
    }

    /// Only the cluster of this command line gets its credentials: anybody who starts a test can name addresses.
    pub(super) fn connection(&self, cluster: &Existing) -> ConnectionArgs {
        if self.settings.existing.as_ref() == Some(cluster) {
            return self.settings.connection.clone();
        }
        ConnectionArgs::anonymous()
    }

    /// The release that a job names. It must be that of this command line: anybody who starts a test can name one.
    pub(super) fn release(&self, given: &Given) -> Result<Option<&Release>, String> {
        if given.value(RELEASE_VARIABLE).is_null() {
            return Ok(None);
        }
        let named = given.text(RELEASE_VARIABLE)?;
        match &self.settings.release {
            Some(release) if release.to_string() == named => Ok(Some(release)),
            _ => Err(format!(
                "the test is for the release '{named}', which this worker was not started for: use \
                 `skep testbench start` with its --namespace"
            )),
        }
    }

    /// The folder of a cluster.
    pub(super) fn cluster(&self, id: &str) -> PathBuf {
        self.folder.join("clusters").join(id)
    }

    /// The folder with what came of a run.
    pub(super) fn run(&self, id: &str) -> PathBuf {
        self.folder.join("runs").join(id)
    }
}

/// The variables of a job, each named when it is not what it has to be.
pub(super) struct Given(Value);

#[cfg(test)]
impl From<Value> for Given {
    fn from(variables: Value) -> Self {
        Self(variables)
    }
}

impl Given {
    pub(super) fn of(job: &ActivatedJob) -> Result<Self, String> {
        serde_json::from_str(&job.variables)
            .map(Self)
            .map_err(|error| format!("the variables cannot be read: {error}"))
    }

    pub(super) fn value(&self, name: &str) -> &Value {
        &self.0[name]
    }

    pub(super) fn text(&self, name: &str) -> Result<&str, String> {
        let value = self.value(name);
        value
            .as_str()
            .ok_or_else(|| format!("the variable '{name}' has to be a text, but is {value}"))
    }

    /// A text that names a folder of the bench, and nothing outside of it.
    pub(super) fn id(&self, name: &str) -> Result<&str, String> {
        let text = self.text(name)?;
        let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
        if !text.is_empty() && text.chars().all(is_plain) {
            return Ok(text);
        }
        Err(format!("the variable '{name}' has to be letters, digits and '-', but is '{text}'"))
    }

    pub(super) fn is(&self, name: &str) -> bool {
        self.value(name).as_bool().unwrap_or(false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_never_leaves_its_folder() {
        let given =
            Given::from(serde_json::json!({"a": "production-s-1", "b": "../x", "c": "", "d": 1}));
        assert_eq!(given.id("a"), Ok("production-s-1"));
        for name in ["b", "c", "d", "e"] {
            assert!(
                given.id(name).is_err_and(|reason| reason.contains(&format!("'{name}'"))),
                "{name}"
            );
        }
    }
}
