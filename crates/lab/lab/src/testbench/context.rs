//! State shared by the testbench's job handlers, and access to job variables.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use serde_json::Value;
use skep_client::Client;
use skep_client::proto::ActivatedJob;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

use super::Settings;
use super::sequence::Sequence;
use crate::automation::documents::{CLUSTER_VARIABLE, RELEASE_VARIABLE};
use crate::automation::store::StepStore;
use crate::target::{Endpoints, Target};

/// The worker's folders and running experiments.
pub(super) struct Context {
    pub(super) folder: PathBuf,
    /// The engine that runs the processes.
    pub(super) client: Client,
    /// Running experiment sequences, by cluster id.
    pub(super) sequences: Mutex<BTreeMap<String, Sequence>>,
    settings: Settings,
}

impl Context {
    pub(super) fn new(folder: &Path, client: Client, settings: &Settings) -> Self {
        Self {
            folder: folder.to_owned(),
            client,
            sequences: Mutex::default(),
            settings: settings.clone(),
        }
    }

    /// The step store of a run. It is per run because steps are keyed by job key, which a new engine reuses.
    pub(super) fn steps(&self, run: &str) -> Result<StepStore, Failure> {
        StepStore::new(&self.folder.join("steps").join(run))
    }

    /// The cluster under test of a job.
    pub(super) fn target(&self, variables: &Variables) -> Result<Target, String> {
        match self.existing(variables)? {
            Some((target, _)) => Ok(target),
            None => Ok(Target::Local(self.cluster(variables.id("clusterId")?))),
        }
    }

    /// The cluster that a job names, and its name, unless the test starts its own. Anybody who starts a test can name one.
    /// So a release must be that of this command line, and only the addresses of this command line get its credentials.
    pub(super) fn existing(
        &self,
        variables: &Variables,
    ) -> Result<Option<(Target, String)>, String> {
        if !variables.value(RELEASE_VARIABLE).is_null() {
            let named = variables.text(RELEASE_VARIABLE)?;
            return match self.settings.release.clone().filter(|it| it.to_string() == named) {
                Some(release) => {
                    Ok(Some((Target::Kubernetes(Box::new(release)), named.to_owned())))
                }
                None => Err(format!(
                    "the test is for the release '{named}', which this worker was not started for: \
                     use `skep testbench start` with its --namespace"
                )),
            };
        }
        Ok(variables.endpoints()?.map(|endpoints| {
            let is_own = self.settings.existing.as_ref() == Some(&endpoints);
            let connection =
                if is_own { self.settings.connection.clone() } else { ConnectionArgs::anonymous() };
            let name = endpoints.addresses.join(", ");
            (Target::Remote(endpoints, Box::new(connection)), name)
        }))
    }

    /// The folder of a cluster.
    pub(super) fn cluster(&self, id: &str) -> PathBuf {
        self.folder.join("clusters").join(id)
    }

    /// The folder with a run's results.
    pub(super) fn run(&self, id: &str) -> PathBuf {
        self.folder.join("runs").join(id)
    }
}

/// A job's variables, with accessors whose errors name the variable.
pub(super) struct Variables(pub(super) Value);

impl Variables {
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

    /// A string that is safe to use as a folder name inside the testbench's folder.
    pub(super) fn id(&self, name: &str) -> Result<&str, String> {
        let text = self.text(name)?;
        let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
        if !text.is_empty() && text.chars().all(is_plain) {
            return Ok(text);
        }
        Err(format!("the variable '{name}' has to be letters, digits and '-', but is '{text}'"))
    }

    fn endpoints(&self) -> Result<Option<Endpoints>, String> {
        serde_json::from_value(self.value(CLUSTER_VARIABLE).clone())
            .map_err(|error| format!("the variable '{CLUSTER_VARIABLE}' names no cluster: {error}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_never_leaves_its_folder() {
        let variables =
            Variables(serde_json::json!({"a": "production-s-1", "b": "../x", "c": "", "d": 1}));
        assert_eq!(variables.id("a"), Ok("production-s-1"));
        for name in ["b", "c", "d", "e"] {
            assert!(
                variables.id(name).is_err_and(|reason| reason.contains(&format!("'{name}'"))),
                "{name}"
            );
        }
    }

    #[test]
    fn a_cluster_that_is_there_is_found_by_its_addresses_alone() {
        let reported = serde_json::json!({ "addresses": ["a:26500"], "management": ["a:9600", "b:9600"], "tokenFile": "/t" });
        let found = Variables(serde_json::json!({ CLUSTER_VARIABLE: reported }))
            .endpoints()
            .unwrap()
            .unwrap();
        let environment =
            Target::Remote(found, Box::new(ConnectionArgs::anonymous())).environment();
        let has = |name, value: &str| environment.contains(&(name, value.into()));
        assert!(has("SKEP_ADDRESS", "a:26500") && has("SKEP_MANAGEMENT", "a:9600,b:9600"));
        assert!(has("SKEP_CHAOS_TOKEN_FILE", "/t") && has("SKEP_TOKEN", ""));
        assert_eq!(Variables(serde_json::json!({})).endpoints(), Ok(None));
        let wrong = Variables(serde_json::json!({ CLUSTER_VARIABLE: 5 })).endpoints().unwrap_err();
        assert!(wrong.contains(CLUSTER_VARIABLE), "{wrong}");
    }
}
