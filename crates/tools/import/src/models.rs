//! The parsed processes of deployments, and the definitions that they can refer to.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use skep_bpmn::analysis::Analysis;
use skep_bpmn::analysis::uses::{self, ReferenceKind};
use skep_bpmn::model::{Binding, Element, ElementKind, EventDefinition, Form, Value};
use skep_bpmn::{Process, Violation};
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, HierarchyProcess, VersionedDeployment, VersionedResource,
};
use skep_rest_model::imports::ImportedDefinition;
use skep_terminal::failure::Failure;

use crate::cluster::Cluster;

pub(crate) fn text(file: &VersionedResource) -> Option<String> {
    let bytes = match &file.content {
        Some(text) => text.clone().into_bytes(),
        None => STANDARD.decode(file.content_base64.as_ref()?).ok()?,
    };
    let text = skep_text::xml(&bytes).or_else(|_| skep_text::plain(&bytes)).ok()?;
    Some(text.into_owned())
}

/// Empty for a file that is no BPMN.
pub(crate) fn processes(file: &VersionedResource) -> Vec<Process> {
    text(file).and_then(|xml| skep_bpmn::parse_deployed(&xml).ok()).unwrap_or_default()
}

/// Empty for a file that is no DMN.
pub(crate) fn decision_ids(xml: &str) -> Vec<String> {
    let Ok(document) = roxmltree::Document::parse(xml) else { return Vec::new() };
    let decisions = document.root_element().children().filter(|it| it.has_tag_name("decision"));
    decisions.filter_map(|it| it.attribute("id")).map(str::to_owned).collect()
}

/// Whether it is a gateway that waits for the tokens of several flows.
pub(crate) fn is_join(element: &Element) -> bool {
    element.kind.joins() && element.incoming.len() > 1
}

pub(crate) fn throws_compensation(element: &Element) -> bool {
    matches!(element.kind, ElementKind::IntermediateThrowEvent(_) | ElementKind::EndEvent(_))
        && matches!(element.kind.event(), Some(EventDefinition::Compensation { .. }))
}

/// The type, the id and the binding of a definition that a model uses.
pub(crate) type Reference<'a> = (DefinitionType, &'a Value, &'a Binding);

/// The process or decision that an element calls, or the form of a user task.
pub(crate) fn reference(element: &Element) -> Option<Reference<'_>> {
    uses::reference(element).map(typed)
}

pub(crate) fn form_reference(form: &Form) -> Option<Reference<'_>> {
    uses::form_reference(form).map(typed)
}

fn typed(reference: uses::Reference<'_>) -> Reference<'_> {
    let kind = match reference.kind {
        ReferenceKind::Process => DefinitionType::Process,
        ReferenceKind::Decision => DefinitionType::Decision,
        ReferenceKind::Form => DefinitionType::Form,
    };
    (kind, reference.id, reference.binding)
}

pub(crate) fn version(r#type: DefinitionType, id: &str, version: u32) -> DefinitionVersion {
    DefinitionVersion { r#type, id: id.to_owned(), version, ..DefinitionVersion::default() }
}

/// The version tag of a decision or a form, if this file has it.
fn version_tag(text: &str, definition: &DefinitionVersion) -> Option<String> {
    if definition.r#type == DefinitionType::Decision {
        let document = roxmltree::Document::parse(text).ok()?;
        let mut decisions = document.root_element().children();
        let decision = decisions.find(|it| it.attribute("id") == Some(&definition.id))?;
        let tag = decision.descendants().find(|it| it.tag_name().name() == "versionTag")?;
        return tag.attribute("value").map(str::to_owned);
    }
    let form: serde_json::Value = serde_json::from_str(text).ok()?;
    form["versionTag"].as_str().filter(|_| form["id"] == definition.id).map(str::to_owned)
}

/// A version of a definition.
pub(crate) struct Version {
    pub(crate) number: u32,
    pub(crate) process: Option<Rc<Process>>,
    pub(crate) tag: String,
    /// The ordinals of the deployments that list it.
    deployments: Vec<usize>,
    /// The ordinal of the request of this run that has created it.
    created_by: Option<usize>,
    pub(crate) is_deleted: bool,
    warnings: OnceCell<Vec<Violation>>,
}

impl Version {
    /// The findings of `skep lint`'s analysis in its process.
    pub(crate) fn warnings(&self) -> &[Violation] {
        let analyse = |process| Analysis::default().warnings(process, &|_| None);
        self.warnings.get_or_init(|| self.process.as_deref().map(analyse).unwrap_or_default())
    }

    /// Whether the binding `deployment` finds the other. A duplicate stays in the deployment that created it.
    pub(crate) fn is_deployed_with(&self, other: &Self) -> bool {
        self.created_by == other.created_by
            && self.deployments.iter().any(|it| other.deployments.contains(it))
    }
}

/// The tenant, type and id of a definition.
pub(crate) type Name = (String, u8, String);

pub(crate) fn name(tenant_id: &str, kind: DefinitionType, id: &str) -> Name {
    (tenant_id.to_owned(), kind as u8, id.to_owned())
}

/// What the cluster has after an import.
#[derive(Default)]
pub(crate) struct Definitions {
    versions: BTreeMap<Name, BTreeMap<u32, Version>>,
    deployments: usize,
    /// By tenant: whether the caller may read the cluster's definitions.
    loaded: BTreeMap<String, bool>,
}

impl Definitions {
    pub(crate) fn add(&mut self, tenant_id: &str, deployment: &VersionedDeployment) {
        self.deployments += 1;
        let mut parsed: Option<Vec<Rc<Process>>> = None;
        let files = || deployment.resources.iter();
        for definition in &deployment.versions {
            let name = name(tenant_id, definition.r#type, &definition.id);
            let version = self.versions.entry(name).or_default().entry(definition.version);
            let version = version.or_insert_with(|| {
                let (mut process, mut tag) = (None, None);
                match definition.r#type {
                    DefinitionType::Process => {
                        let parse = || files().flat_map(processes).map(Rc::new).collect();
                        let mut all = parsed.get_or_insert_with(parse).iter();
                        process = all.find(|it| *it.id == *definition.id).cloned();
                        tag = process.as_ref().map(|it| it.version_tag.to_string());
                    }
                    DefinitionType::Decision | DefinitionType::Form => {
                        let mut texts = files().filter_map(text);
                        tag = texts.find_map(|it| version_tag(&it, definition));
                    }
                    DefinitionType::DecisionRequirements | DefinitionType::Resource => {}
                }
                let (tag, is_deleted) = (tag.unwrap_or_default(), definition.deleted);
                Version {
                    number: definition.version,
                    process,
                    tag,
                    deployments: Vec::new(),
                    created_by: None,
                    is_deleted,
                    warnings: OnceCell::new(),
                }
            });
            version.deployments.push(self.deployments);
        }
    }

    /// Notes which of the added definitions one request has created.
    pub(crate) fn note_created(&mut self, tenant_id: &str, response: &[ImportedDefinition]) {
        self.deployments += 1;
        for it in response.iter().filter(|it| !it.is_duplicate) {
            let versions = self.versions.get_mut(&name(tenant_id, it.r#type, &it.id));
            if let Some(version) = versions.and_then(|all| all.get_mut(&it.version)) {
                // A dry run reports a definition as new in each entry that lists it.
                version.created_by.get_or_insert(self.deployments);
            }
        }
    }

    /// Adds the cluster's definitions of a tenant, once.
    pub(crate) fn load(&mut self, cluster: &Cluster, tenant_id: &str) -> Result<(), Failure> {
        if !self.loaded.contains_key(tenant_id) {
            let read = cluster.optional_items("/v2/exports/deployments", tenant_id, |it| {
                self.add(tenant_id, &it);
                Ok(())
            })?;
            self.loaded.insert(tenant_id.to_owned(), read.is_ok());
        }
        Ok(())
    }

    pub(crate) fn is_denied(&self, tenant_id: &str) -> bool {
        self.loaded.get(tenant_id) == Some(&false)
    }

    pub(crate) fn is_complete(&self, tenant_id: &str) -> bool {
        self.loaded.get(tenant_id) == Some(&true)
    }

    /// The versions that can be started or used, the latest first.
    pub(crate) fn usable(&self, tenant_id: &str, kind: DefinitionType, id: &str) -> Vec<&Version> {
        let versions = self.versions.get(&name(tenant_id, kind, id));
        versions.iter().flat_map(|it| it.values().rev()).filter(|it| !it.is_deleted).collect()
    }

    /// The version that a process instance runs on.
    pub(crate) fn of(&self, tenant_id: &str, process: &HierarchyProcess) -> Option<&Version> {
        let kind = DefinitionType::Process;
        if process.version == 0 {
            return self.usable(tenant_id, kind, &process.id).first().copied();
        }
        self.versions.get(&name(tenant_id, kind, &process.id))?.get(&process.version)
    }
}
