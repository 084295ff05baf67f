//! The converted models: the files of a folder, or the processes that are deployed in the cluster.

use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;

use skep_bpmn::Process;
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, VersionedDeployment, VersionedResource,
};
use skep_rest_model::imports::DeploymentExport;
use skep_terminal::failure::Failure;

use crate::cluster::Cluster;
use crate::models::{self, version};

/// One process of a converted file.
pub(super) struct Converted {
    pub(super) file: Rc<VersionedResource>,
    pub(super) process: Rc<Process>,
    /// The version in the cluster, or the one in a file name such as `order@3.bpmn`.
    pub(super) version: Option<u32>,
    /// The source's tenant that it is limited to.
    pub(super) tenant_id: Option<String>,
}

#[derive(Default)]
pub(super) struct Models {
    pub(super) processes: Vec<Converted>,
    /// Forms and decision graphs, each with the tenant that it is limited to.
    pub(super) others: Vec<(Option<String>, VersionedDeployment)>,
    pub(super) are_deployed: bool,
}

fn form_versions(bytes: &[u8]) -> Result<Vec<DefinitionVersion>, String> {
    let text = skep_text::plain(bytes).map_err(|it| it.reason)?;
    let form: serde_json::Value = serde_json::from_str(&text).map_err(|it| it.to_string())?;
    let id = form["id"].as_str().ok_or("the form has no id")?;
    Ok(vec![version(DefinitionType::Form, id, 1)])
}

fn decision_versions(bytes: &[u8]) -> Result<Vec<DefinitionVersion>, String> {
    let text = skep_text::xml(bytes).map_err(|it| it.reason)?;
    let document = roxmltree::Document::parse(&text).map_err(|it| it.to_string())?;
    let graph = document.root_element();
    let id = graph.attribute("id").ok_or("its definitions have no id")?;
    let decisions = graph.children().filter(|it| it.tag_name().name() == "decision");
    let ids = decisions.filter_map(|it| it.attribute("id"));
    let mut versions = vec![version(DefinitionType::DecisionRequirements, id, 1)];
    versions.extend(ids.map(|id| version(DefinitionType::Decision, id, 1)));
    Ok(versions)
}

impl Models {
    /// Reads a folder and those inside it. One that is named like a tenant applies to that tenant alone.
    pub(super) fn of_folder(folder: &Path, tenants: &BTreeSet<String>) -> Result<Self, Failure> {
        let mut models = Self::default();
        let walk = walkdir::WalkDir::new(folder).follow_links(true).sort_by_file_name().into_iter();
        let is_visible = |it: &walkdir::DirEntry| {
            it.depth() == 0 || !it.file_name().to_string_lossy().starts_with('.')
        };
        for entry in walk.filter_entry(is_visible) {
            let entry = entry.map_err(|error| Failure::file("read", folder, error))?;
            let path = entry.path();
            let mut parts: Vec<_> = path.iter().rev().take(entry.depth().max(1)).collect();
            parts.reverse();
            let parts: Vec<_> = parts.into_iter().map(|it| it.to_string_lossy()).collect();
            let name = parts.join("/");
            let is_model = [".bpmn", ".bpmn20.xml", ".dmn", ".form"]
                .iter()
                .any(|ending| name.to_ascii_lowercase().ends_with(ending));
            if !entry.file_type().is_file() || !is_model {
                continue;
            }
            let tenant = name.split_once('/').map(|it| it.0.to_owned());
            let bytes = std::fs::read(path).map_err(|error| Failure::file("read", path, error))?;
            models.add(name, tenant.filter(|it| tenants.contains(it)), bytes).map_err(|cause| {
                let message = format!("{} cannot be deployed: {cause}", path.display());
                let advice = "Nothing was imported. Convert or remove it; `skep lint FOLDER` checks all files.";
                Failure::guided(2, message, advice)
            })?;
        }
        if models.processes.is_empty() {
            return Err(Failure::Usage(format!("{} has no BPMN file", folder.display())));
        }
        Ok(models)
    }

    pub(super) fn add(
        &mut self,
        name: String,
        tenant_id: Option<String>,
        bytes: Vec<u8>,
    ) -> Result<(), String> {
        let versions = match name.to_ascii_lowercase().rsplit('.').next() {
            Some("form") => Some(form_versions(&bytes)?),
            Some("dmn") => Some(decision_versions(&bytes)?),
            _ => None,
        };
        if let Some(versions) = versions {
            let resources = vec![VersionedResource::new(name, &bytes)];
            self.others.push((tenant_id, VersionedDeployment { resources, versions }));
            return Ok(());
        }
        let text = skep_text::xml(&bytes).map_err(|it| it.reason)?;
        let processes = skep_bpmn::parse(&text).map_err(|it| it.to_string())?;
        let marker = name.rsplit_once('@').and_then(|it| it.1.split_once('.'));
        let version = marker.and_then(|it| it.0.parse().ok());
        let file = Rc::new(VersionedResource::new(name, &bytes));
        self.processes.extend(processes.into_iter().map(|process| Converted {
            file: Rc::clone(&file),
            process: Rc::new(process),
            version,
            tenant_id: tenant_id.clone(),
        }));
        Ok(())
    }

    /// Adds what is deployed in a tenant of the cluster, for a tenant of the source.
    pub(super) fn add_deployed(
        &mut self,
        cluster: &Cluster,
        source_tenant: &str,
        tenant_id: &str,
    ) -> Result<(), Failure> {
        let request = DeploymentExport { tenant_id: tenant_id.to_owned(), after: None };
        cluster.pages("/v2/exports/deployments", &request, |page| {
            for VersionedDeployment { resources, versions } in page {
                for file in resources {
                    let processes = models::processes(&file);
                    let file = Rc::new(VersionedResource { name: file.name, ..Default::default() });
                    for process in processes {
                        let mut live = versions.iter().filter(|it| !it.deleted);
                        let found = live.find(|it| {
                            it.r#type == DefinitionType::Process && it.id == *process.id
                        });
                        self.processes.extend(found.map(|it| Converted {
                            file: Rc::clone(&file),
                            process: Rc::new(process),
                            version: Some(it.version),
                            tenant_id: Some(source_tenant.to_owned()),
                        }));
                    }
                }
            }
            Ok(())
        })
    }
}
