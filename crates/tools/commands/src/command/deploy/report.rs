//! The outcome of each file of a folder deployment.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use skep_client::proto::DeployResourceResponse;

use super::refused::Refused;
use super::warnings_of;
use crate::failure::Failure;
use crate::models::{ModelFile, as_json, describe};
use crate::output::{Format, note, print_line, rows_as_cut_table};

/// The successful deployments.
#[derive(Debug, Default)]
pub(super) struct Report {
    deployment_keys: Vec<String>,
    tenant_id: String,
    /// The server's warnings of the last deployment. An earlier one may miss a file that a later one has brought.
    warnings: Vec<String>,
    /// Each with the index of its file.
    resources: Vec<(usize, Value)>,
}

impl Report {
    /// Adds a deployment of these files.
    pub(super) fn add(
        &mut self,
        response: &DeployResourceResponse,
        resources: Vec<Value>,
        part: &[usize],
        files: &[ModelFile],
    ) {
        self.deployment_keys.push(response.key.to_string());
        self.tenant_id.clone_from(&response.tenant_id);
        self.warnings.clone_from(&response.warnings);
        let name_of = |at: usize| files.get(at).map_or("", |file| &file.resource.name);
        let mut reported = BTreeSet::new();
        for mut resource in resources {
            let Some(at) = part.iter().find(|at| resource["resource"] == name_of(**at)) else {
                continue;
            };
            reported.insert(*at);
            // Keys ascend, and a deployment's key is generated before those of its new resources.
            let key: i64 = resource["key"].as_str().unwrap_or_default().parse().unwrap_or_default();
            resource["outcome"] = json!(if key < response.key { "unchanged" } else { "deployed" });
            self.resources.push((*at, resource));
        }
        // Other servers do not list files that are not models.
        for at in part.iter().filter(|at| !reported.contains(*at)) {
            let name = name_of(*at);
            let resource =
                json!({"kind": "resource", "id": name, "resource": name, "outcome": "deployed"});
            self.resources.push((*at, resource));
        }
    }

    pub(super) fn resources(&self) -> Vec<Value> {
        self.resources.iter().map(|(_, resource)| resource.clone()).collect()
    }

    pub(super) fn print(
        mut self,
        files: &[ModelFile],
        refused: &Refused,
        format: Format,
    ) -> Result<(), Failure> {
        self.resources.sort_by_key(|(at, _)| *at);
        let path_of = |at: usize| files.get(at).map(|file| file.path.display().to_string());
        for (at, resource) in &mut self.resources {
            resource["file"] = json!(path_of(*at));
        }
        let deployed: BTreeSet<usize> = self.resources.iter().map(|(at, _)| *at).collect();
        let warnings = warnings_of(deployed.iter().filter_map(|at| files.get(*at)), &self.warnings);
        if format == Format::Table {
            self.print_table(files, refused)?;
            warnings.iter().for_each(|warning| note!("warning: {warning}"));
            return Ok(());
        }
        let findings = refused.0.iter().flat_map(|(at, findings)| {
            let file = files.get(*at);
            findings.iter().filter_map(move |it| Some(as_json(&file?.path, "error", it)))
        });
        format.record(&json!({
            "deploymentKey": self.deployment_keys.first(),
            "deploymentKeys": self.deployment_keys,
            "tenantId": self.tenant_id,
            "resources": self.resources.iter().map(|(_, resource)| resource).collect::<Vec<_>>(),
            "refused": findings.collect::<Vec<_>>(),
            "warnings": warnings,
        }))
    }

    fn print_table(&self, files: &[ModelFile], refused: &Refused) -> Result<(), Failure> {
        let mut rows: Vec<(usize, Value)> = self.resources.clone();
        for (_, row) in &mut rows {
            let text = |name: &str| row[name].as_str().unwrap_or_default().to_owned();
            row["what"] = json!(format!("{} {}", text("kind"), text("id")));
        }
        for (at, findings) in &refused.0 {
            let (Some(file), Some(first)) = (files.get(*at), findings.first()) else { continue };
            let more = match findings.len() {
                1 => String::new(),
                count => format!(" (and {} more)", count - 1),
            };
            let line =
                if first.line > 0 { format!("line {}: ", first.line) } else { String::new() };
            let reason = describe(first).split_whitespace().collect::<Vec<_>>().join(" ");
            let row = json!({
                "outcome": "refused",
                "file": file.path.display().to_string(),
                "what": format!("{line}{reason}{more}"),
            });
            rows.push((*at, row));
        }
        rows.sort_by_key(|(at, _)| *at);
        let rows: Vec<Value> = rows.into_iter().map(|(_, row)| row).collect();
        print_line(&rows_as_cut_table(&["outcome", "file", "version", "key", "what"], &rows))?;
        let count = |outcome: &str| rows.iter().filter(|row| row["outcome"] == outcome).count();
        let advice = if refused.0.is_empty() { "" } else { "; `skep lint` lists all errors" };
        print_line(&format!(
            "\n{} deployed, {} unchanged, {} refused{advice}",
            count("deployed"),
            count("unchanged"),
            refused.0.len()
        ))
    }
}
