//! Which version of a process, decision, form or other file is meant.

use skep_protocol::{DeployedResourceRecord, FormRecord, Key, ProcessRecord};

use super::{State, TenantName};

impl State {
    /// Whether a process definition is still deployed. A deleted one keeps its row while instances run.
    pub(crate) fn is_deployed(&self, process: &ProcessRecord) -> bool {
        let id = TenantName::new(&process.tenant_id, &process.bpmn_process_id);
        self.process_versions.get(&(id, process.version)) == Some(process.process_definition_key)
    }

    /// The latest version of a decision.
    pub(crate) fn latest_decision(&self, id: &TenantName) -> Option<Key> {
        let highest = self.decision_versions_highest.get(id)?;
        (1..=highest).rev().find_map(|version| self.decision_versions.get(&(id.clone(), version)))
    }

    /// The latest version of a decision requirements graph.
    pub(crate) fn latest_decision_requirements(&self, id: &TenantName) -> Option<Key> {
        let highest = self.decision_requirements_versions_highest.get(id)?;
        (1..=highest)
            .rev()
            .find_map(|version| self.decision_requirements_versions.get(&(id.clone(), version)))
    }

    /// The latest version of a form that fits.
    pub(crate) fn form_where(
        &self,
        id: &TenantName,
        wanted: impl Fn(&FormRecord) -> bool,
    ) -> Option<FormRecord> {
        let highest = self.form_versions_highest.get(id)?;
        (1..=highest).rev().find_map(|version| {
            let key = self.form_versions.get(&(id.clone(), version))?;
            self.forms.get(&key).filter(&wanted)
        })
    }

    /// The latest version of another file that fits.
    pub(crate) fn resource_where(
        &self,
        id: &TenantName,
        wanted: impl Fn(&DeployedResourceRecord) -> bool,
    ) -> Option<DeployedResourceRecord> {
        let highest = self.resource_versions_highest.get(id)?;
        (1..=highest).rev().find_map(|version| {
            let key = self.resource_versions.get(&(id.clone(), version))?;
            self.resources.get(&key).filter(&wanted)
        })
    }
}
