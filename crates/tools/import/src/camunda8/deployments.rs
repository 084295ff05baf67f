//! Groups definitions into deployments. The API does not say which were deployed together, and only the binding
//! `deployment` depends on it, so all others are imported alone.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::Process;
use skep_bpmn::model::{Binding, ElementKind, Value};
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, VersionedDeployment, VersionedResource,
};

use super::definitions::Definitions;
use super::rows::Key;
use crate::cluster::stored_tenant;
use crate::models::{self, Name, name};
use crate::source::{Item, Notes};

/// A version of a definition, with the file that has it.
pub(super) struct File {
    /// Keys ascend with the deployments.
    pub(super) key: Key,
    pub(super) tenant_id: String,
    pub(super) name: String,
    pub(super) content: Vec<u8>,
    /// Its own, and those of the decisions of a graph.
    pub(super) versions: Vec<DefinitionVersion>,
}

impl File {
    pub(super) fn new(
        key: Key,
        tenant_id: &str,
        name: &str,
        versions: Vec<DefinitionVersion>,
    ) -> Self {
        let (tenant_id, name) = (stored_tenant(tenant_id), name.to_owned());
        Self { key, tenant_id, name, content: Vec::new(), versions }
    }

    pub(super) fn describe(&self) -> String {
        let own = self.versions.first();
        own.map(|it| format!("version {} of '{}'", it.version, it.id)).unwrap_or_default()
    }

    fn names(&self) -> impl Iterator<Item = Name> {
        self.versions.iter().map(|it| name(&self.tenant_id, it.r#type, &it.id))
    }
}

/// The use of another definition by a process.
pub(super) struct Reference {
    /// That of the process for its start form.
    pub(super) element_id: String,
    pub(super) kind: DefinitionType,
    /// `None` for an expression.
    pub(super) id: Option<String>,
    is_bound: bool,
}

pub(super) fn references(process: &Process) -> Vec<Reference> {
    let mut found = Vec::new();
    for element in &process.elements {
        let mut add = |(kind, id, binding): models::Reference<'_>| {
            found.push(Reference {
                element_id: element.id.to_string(),
                kind,
                id: id.as_static().map(ToString::to_string),
                is_bound: *binding == Binding::Deployment,
            });
        };
        match &element.kind {
            ElementKind::ServiceTask(task) => {
                for it in &task.linked_resources {
                    add((DefinitionType::Resource, &Value::Static(it.id.clone()), &it.binding));
                }
            }
            ElementKind::Process(_) => {
                process.start_form.iter().filter_map(models::form_reference).for_each(add)
            }
            _ => models::reference(element).into_iter().for_each(add),
        }
    }
    found
}

/// Files by their positions, which are in the order of their keys.
struct Groups<'a> {
    files: &'a [File],
    versions: BTreeMap<Name, Vec<usize>>,
    /// For each file, the first of its group.
    leaders: Vec<usize>,
    /// For each first file, the group.
    members: Vec<Vec<usize>>,
}

impl Groups<'_> {
    /// Puts two files into one deployment, unless that would have two versions of a definition.
    fn join(&mut self, one: usize, other: usize) -> bool {
        let (one, other) = (self.leaders[one], self.leaders[other]);
        let (first, second) = (one.min(other), one.max(other));
        if first == second {
            return true;
        }
        let names = |leader: usize| -> BTreeSet<Name> {
            self.members[leader].iter().flat_map(|at| self.files[*at].names()).collect()
        };
        if !names(first).is_disjoint(&names(second)) {
            return false;
        }
        for at in std::mem::take(&mut self.members[second]) {
            self.leaders[at] = first;
            self.members[first].push(at);
        }
        true
    }

    /// Joins a process with what it binds to its deployment.
    fn bind(&mut self, at: usize, process: &Process) -> Notes {
        let files = self.files;
        let file = &files[at];
        let versions_of = |groups: &Self, kind: DefinitionType, id: &str| {
            groups.versions.get(&name(&file.tenant_id, kind, id)).cloned().unwrap_or_default()
        };
        let own = versions_of(self, DefinitionType::Process, &process.id);
        let mut notes = Notes::default();
        for Reference { element_id, kind, id, is_bound } in references(process) {
            let unbound = format!(
                "the binding `deployment` of '{element_id}' in '{}' cannot be restored, and raises an incident here; \
                 deploy the files together, and migrate the instances",
                process.id
            );
            let Some(id) = id else {
                notes.warnings.extend(is_bound.then_some(unbound));
                continue;
            };
            let candidates = versions_of(self, kind, &id);
            if !is_bound {
                if candidates.is_empty() {
                    notes.warnings.insert(format!(
                        "'{element_id}' in '{}' needs '{id}', which the source does not return; deploy it from its \
                         file before the resumption",
                        process.id
                    ));
                }
                continue;
            }
            // A deployment that changes one file gives all of its definitions a new version.
            let same_rank =
                own.iter().position(|it| *it == at).and_then(|rank| candidates.get(rank));
            let nearest = candidates.iter().min_by_key(|it| files[**it].key.0.abs_diff(file.key.0));
            let chosen = same_rank.filter(|_| own.len() == candidates.len()).or(nearest);
            if !chosen.is_some_and(|chosen| self.join(at, *chosen)) {
                notes.warnings.insert(unbound);
            } else if candidates.len() > 1 && !candidates.contains(&at) {
                notes.derived.insert(format!("bound version of '{element_id}'"));
            }
        }
        notes
    }
}

/// The deployments in their order. It adds the notes on each process to `definitions`.
pub(super) fn group(mut files: Vec<File>, definitions: &mut Definitions) -> Vec<Item> {
    files.sort_by_key(|it| it.key);
    let mut groups = Groups {
        files: &files,
        versions: BTreeMap::new(),
        leaders: (0..files.len()).collect(),
        members: (0..files.len()).map(|at| vec![at]).collect(),
    };
    for (at, file) in files.iter().enumerate() {
        for name in file.names() {
            groups.versions.entry(name).or_default().push(at);
        }
    }
    // The latest versions choose first: new instances use them.
    for (at, file) in files.iter().enumerate().rev() {
        let Some(process) = definitions.processes.get(&file.key) else { continue };
        let notes = groups.bind(at, process);
        definitions.warnings.extend(notes.warnings.iter().cloned());
        let guesses = notes
            .derived
            .iter()
            .map(|it| format!("the {it} is inferred from the order of deployments"));
        definitions.warnings.extend(guesses);
        definitions.notes.insert(file.key, notes);
    }
    let mut items = Vec::new();
    for members in &groups.members {
        let Some(first) = members.first() else { continue };
        let mut deployment = VersionedDeployment::default();
        for file in members.iter().map(|at| &files[*at]) {
            // A file may have several processes.
            let resource = VersionedResource::new(file.name.clone(), &file.content);
            if !deployment.resources.contains(&resource) {
                deployment.resources.push(resource);
            }
            deployment.versions.extend(file.versions.iter().cloned());
        }
        items.push(Item::Deployment { tenant_id: files[*first].tenant_id.clone(), deployment });
    }
    items
}
