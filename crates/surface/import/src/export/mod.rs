//! Writes the deployments and running instances of a cluster as a file.

use std::io::Write;

use serde::Serialize;
use skep_rest_model::hierarchy::DefinitionType;
use skep_rest_model::imports::{
    DeploymentExport, DeploymentPage, ExportedHierarchy, HierarchyPage, InstanceExport,
};
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, to_json};
use crate::file::{Blocked, Entry, Header};
use crate::report::{Outcome, Report, Status};
use crate::unmoved;

/// What is exported.
#[derive(Clone, Debug, Default)]
pub struct ExportOptions {
    /// The name of the cluster in the file.
    pub source: String,
    /// `None` for all tenants of the caller.
    pub tenant_id: Option<String>,
    /// Only the hierarchies whose root is an instance of this process. All definitions are exported nevertheless.
    pub process_id: Option<String>,
}

fn write(out: &mut dyn Write, entry: &impl Serialize) -> Result<(), Failure> {
    writeln!(out, "{}", to_json(entry)).map_err(unwritable)
}

fn unwritable(error: std::io::Error) -> Failure {
    Failure::Local(format!("cannot write the export: {error}"))
}

/// Exports without changing the cluster. Each hierarchy is consistent; the file as a whole is no snapshot.
///
/// # Errors
/// When the cluster or `out` fails. The last entry is missing then, so an import knows that the file is incomplete.
pub fn export(
    cluster: &Cluster,
    options: &ExportOptions,
    out: &mut dyn Write,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    let tenants = cluster.tenants(options.tenant_id.as_deref())?;
    write(out, &Header::new(&options.source, options.process_id.is_some()))?;
    let warnings = unmoved::warnings(cluster, &tenants);
    let mut missing_process = options.process_id.as_deref();
    for tenant_id in tenants {
        let mut request = DeploymentExport { tenant_id: tenant_id.clone(), after: None };
        loop {
            let page: DeploymentPage = cluster.post("/v2/exports/deployments", &request)?;
            for deployment in page.items {
                let mut processes =
                    deployment.versions.iter().filter(|it| it.r#type == DefinitionType::Process);
                if processes.any(|it| Some(it.id.as_str()) == missing_process) {
                    missing_process = None;
                }
                report.add(&Outcome::of_deployment(&tenant_id, &deployment, Status::Exported))?;
                let deployment = Some(deployment);
                write(
                    out,
                    &Entry { tenant_id: tenant_id.clone(), deployment, ..Entry::default() },
                )?;
            }
            report.progress(None);
            request.after = page.next;
            if page.next.is_none() {
                break;
            }
        }
        let process_definition_id = options.process_id.clone().unwrap_or_default();
        let mut request = InstanceExport { tenant_id, process_definition_id, after: None };
        loop {
            let page: HierarchyPage = cluster.post("/v2/exports/instances", &request)?;
            for item in page.items {
                let (entry, outcome) = entry_of(&request.tenant_id, item);
                write(out, &entry)?;
                report.add(&outcome)?;
            }
            report.progress(None);
            request.after = page.next;
            if page.next.is_none() {
                break;
            }
        }
    }
    if let Some(id) = missing_process {
        let advice = "Check --process and --tenant against `skep list definitions`.";
        return Err(Failure::guided(4, format!("no process '{id}' is deployed"), advice));
    }
    report.summary.run_warnings.extend(warnings.iter().cloned());
    write(out, &Entry { end: true, warnings, ..Entry::default() })?;
    out.flush().map_err(unwritable)
}

fn entry_of(tenant_id: &str, item: ExportedHierarchy) -> (Entry, Outcome) {
    let key = item.process_instance_key.unwrap_or_default().to_string();
    let entry = Entry { tenant_id: tenant_id.to_owned(), ..Entry::default() };
    if item.hierarchy.is_some() {
        let warnings: Vec<String> = item.reason.into_iter().collect();
        let outcome = Outcome::of_instance(tenant_id, &key, Status::Exported);
        let outcome = Outcome { warnings: warnings.clone(), ..outcome };
        return (Entry { hierarchy: item.hierarchy, warnings, ..entry }, outcome);
    }
    let reason = format!("it cannot be exported, because {}", item.reason.unwrap_or_default());
    let outcome = Outcome::of_instance(tenant_id, &key, Status::Rejected).because(reason.clone());
    (Entry { blocked: Some(Blocked { key, reason }), ..entry }, outcome)
}
