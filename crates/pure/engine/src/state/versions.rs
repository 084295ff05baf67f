//! Version resolution for processes, decisions, forms and other resources.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_bpmn::model::Binding;
use skep_protocol::{DeployedResourceRecord, FormRecord, Key, NO_KEY, ProcessRecord};

use super::{Rows, State, Table, TenantName};
use crate::limits::BINDINGS_CACHED_MAX;

/// The kinds of definitions without a stored index by version tag and deployment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DefinitionKind {
    Process,
    Form,
    Resource,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Selector {
    Latest,
    Deployment(Key),
    VersionTag(Arc<str>),
}

/// Resolved bindings. Resolving one reads every newer version with its whole file. Derived, never stored.
#[derive(Default)]
pub(super) struct BindingCache(BTreeMap<(DefinitionKind, TenantName, Selector), Option<Key>>);

impl State {
    /// Whether a process definition is still deployed. A deleted one keeps its row while instances run.
    pub(crate) fn is_deployed(&self, process: &ProcessRecord) -> bool {
        let id = TenantName::new(&process.tenant_id, &process.bpmn_process_id);
        self.process_versions.get(&(id, process.version)) == Some(process.process_definition_key)
    }

    /// The latest version of a decision.
    pub(crate) fn latest_decision(&self, id: &TenantName) -> Option<Key> {
        let highest = self.decision_versions_highest.get(id)?;
        newest_first(&self.decision_versions, id, highest).next()
    }

    /// The latest version of a decision requirements graph.
    pub(crate) fn latest_decision_requirements(&self, id: &TenantName) -> Option<Key> {
        let highest = self.decision_requirements_versions_highest.get(id)?;
        newest_first(&self.decision_requirements_versions, id, highest).next()
    }

    /// The latest version of a form.
    pub(crate) fn latest_form(&self, id: &TenantName) -> Option<FormRecord> {
        self.forms.get(&self.bound_version(DefinitionKind::Form, id, &Binding::Latest, NO_KEY)?)
    }

    /// Reads a form by its key, deployed or retained.
    pub(crate) fn read_form<T>(&self, key: Key, read: impl Fn(&FormRecord) -> T) -> Option<T> {
        self.forms.read(&key, &read).or_else(|| self.retained_forms.read(&key, &read))
    }

    /// The latest version of another file.
    pub(crate) fn latest_resource(&self, id: &TenantName) -> Option<DeployedResourceRecord> {
        let key = self.bound_version(DefinitionKind::Resource, id, &Binding::Latest, NO_KEY)?;
        self.resources.get(&key)
    }

    /// The version that a model of the given deployment refers to.
    pub(crate) fn bound_version(
        &self,
        kind: DefinitionKind,
        id: &TenantName,
        binding: &Binding,
        deployment_key: Key,
    ) -> Option<Key> {
        let selector = match binding {
            Binding::Latest => Selector::Latest,
            Binding::Deployment => Selector::Deployment(deployment_key),
            Binding::VersionTag(tag) => Selector::VersionTag(tag.clone()),
        };
        let (cache, entry) =
            (&mut self.caches.bindings.borrow_mut().0, (kind, id.clone(), selector));
        if let Some(found) = cache.get(&entry) {
            return *found;
        }
        let (highest, versions) = match kind {
            DefinitionKind::Process => (&self.process_versions_highest, &self.process_versions),
            DefinitionKind::Form => (&self.form_versions_highest, &self.form_versions),
            DefinitionKind::Resource => (&self.resource_versions_highest, &self.resource_versions),
        };
        // Ids that were never deployed stay out of the cache: clients can name any number.
        let mut keys = newest_first(versions, id, highest.get(id)?);
        let found = keys.find(|key| self.is_selected(kind, *key, &entry.2));
        if cache.len() >= BINDINGS_CACHED_MAX {
            cache.clear();
        }
        cache.insert(entry, found);
        found
    }

    fn is_selected(&self, kind: DefinitionKind, key: Key, selector: &Selector) -> bool {
        let fits = |deployment_key: Key, version_tag: &str| match selector {
            Selector::Latest => true,
            Selector::Deployment(wanted) => *wanted == deployment_key,
            Selector::VersionTag(wanted) => **wanted == *version_tag,
        };
        let found = match kind {
            _ if *selector == Selector::Latest => Some(true),
            DefinitionKind::Process => {
                self.processes.read(&key, |it| fits(it.deployment_key, &it.version_tag))
            }
            DefinitionKind::Form => {
                self.forms.read(&key, |it| fits(it.deployment_key, &it.version_tag))
            }
            DefinitionKind::Resource => {
                self.resources.read(&key, |it| fits(it.deployment_key, &it.version_tag))
            }
        };
        found == Some(true)
    }

    /// Invalidates the bindings that a new version may take over.
    pub(crate) fn version_created(
        &mut self,
        kind: DefinitionKind,
        id: &TenantName,
        deployment_key: Key,
        version_tag: &str,
    ) {
        let tag = Selector::VersionTag(version_tag.into());
        for selector in [Selector::Latest, Selector::Deployment(deployment_key), tag] {
            self.caches.bindings.get_mut().0.remove(&(kind, id.clone(), selector));
        }
    }

    /// Invalidates the bindings to a version.
    pub(crate) fn version_deleted(&mut self, key: Key) {
        self.caches.bindings.get_mut().0.retain(|_, bound| *bound != Some(key));
    }

    /// The latest version of a process.
    pub(crate) fn latest_definition_key(&self, id: &TenantName) -> Option<Key> {
        self.bound_version(DefinitionKind::Process, id, &Binding::Latest, NO_KEY)
    }
}

/// The keys of the versions that are still deployed.
fn newest_first(
    versions: &Table<(TenantName, u32), Key>,
    id: &TenantName,
    highest: u32,
) -> impl Iterator<Item = Key> {
    (1..=highest).rev().filter_map(move |version| versions.get(&(id.clone(), version)))
}

/// The decisions of a graph, in the order of the file.
pub(crate) fn decisions_of(state: &State, requirements_key: Key) -> Vec<Key> {
    state.decisions_by_requirements.under(requirements_key).map(|(_, key), ()| *key)
}

/// Adds a version of a definition to its two indexes.
pub(crate) fn add_version(
    versions: &mut Table<(TenantName, u32), Key>,
    highest: &mut Table<TenantName, u32>,
    (id, version): &(TenantName, u32),
    key: Key,
) {
    versions.insert((id.clone(), *version), key);
    let before = highest.get(id).unwrap_or_default();
    highest.insert(id.clone(), before.max(*version));
}
