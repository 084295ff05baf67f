//! `skep deploy`: deploys files atomically, or the valid files of folders.

mod folder;
mod parts;
mod refused;
mod report;
mod zbctl;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use serde_json::{Value, json};
use skep_bpmn::Violation;
use skep_client::Client;
use skep_client::proto::deployment::Metadata;
use skep_client::proto::{DeployResourceRequest, DeployResourceResponse};

use crate::context::Context;
use crate::failure::Failure;
use crate::models::{self, ModelFile};
use crate::output::{Format, note};
use crate::variables;

#[derive(Debug, Args)]
#[command(after_help = "\
Files are deployed atomically: all or none.

A folder is searched for .bpmn, .dmn and .form files, up to 32 levels deep, skipping hidden folders,
node_modules and target. Its valid files are deployed, together with any files named beside it, and
a table lists what was deployed, unchanged or refused. Exit code 3: at least one file was refused.

As in zbctl, the word resource may precede the files. If a file or folder of that name exists, it is
deployed too.

Examples:
  skep deploy order.bpmn discount.dmn
  skep deploy models
  skep deploy resource order.bpmn --insecure")]
pub(crate) struct DeployArgs {
    /// BPMN, DMN, form and other files, and folders of models
    #[arg(required = true, value_name = "FILE|FOLDER")]
    files: Vec<PathBuf>,

    /// Wait until the reachable partitions have the deployment, or until all have it, up to --request-timeout
    #[arg(long, value_enum, default_value_t = Wait::Reachable)]
    wait: Wait,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Wait {
    Reachable,
    AllPartitions,
}

impl DeployArgs {
    pub(crate) async fn run(mut self, cx: &Context) -> Result<(), Failure> {
        self.files = zbctl::without_keyword(self.files)?;
        if self.files.iter().any(|path| path.is_dir()) {
            return folder::deploy(&self, cx).await;
        }
        let read = |path: &PathBuf| {
            Ok((variables::read_file(path)?, path.clone(), models::plain_name(path)?))
        };
        let mut files =
            models::validate(self.files.iter().map(read).collect::<Result<_, Failure>>()?);
        let client = cx.connect().await?;
        let response = self.send(&client, &files.iter().collect::<Vec<_>>()).await?;
        let resources = resources_of(&response);
        models::connectors::warn_unserved(&client, &mut files, &resources).await;
        let warnings = warnings_of(&files, &response.warnings);
        match cx.format {
            Format::Json => cx.format.record(&json!({
                "deploymentKey": response.key.to_string(),
                "tenantId": response.tenant_id,
                "resources": resources,
                "warnings": warnings,
            })),
            Format::Table => {
                cx.format.list(&["kind", "id", "version", "key", "resource"], &resources)?;
                warnings.iter().for_each(|warning| note!("warning: {warning}"));
                Ok(())
            }
        }
    }

    /// Deploys files, all or none.
    async fn send(
        &self,
        client: &Client,
        files: &[&ModelFile],
    ) -> Result<DeployResourceResponse, skep_client::Error> {
        let mut request = DeployResourceRequest::default();
        for ModelFile { resource, .. } in files {
            request = request.with_resource(&resource.name, resource.content.to_vec());
        }
        match self.wait {
            Wait::Reachable => client.deploy_resource(request).await,
            Wait::AllPartitions => client.deploy_resource_everywhere(request).await,
        }
    }
}

/// The warnings of the local validation, and those that only the server can know, such as a missing form.
fn warnings_of<'a>(
    files: impl IntoIterator<Item = &'a ModelFile>,
    of_server: &[String],
) -> Vec<String> {
    let of_file = |file: &'a ModelFile| {
        let line = |warning: &Violation| format!("'{}': {}", file.resource.name, warning.told());
        file.trial.warnings.iter().map(line)
    };
    let local: Vec<String> = files.into_iter().flat_map(of_file).collect();
    let others: Vec<String> = of_server.iter().filter(|it| !local.contains(it)).cloned().collect();
    [local, others].concat()
}

fn resources_of(response: &DeployResourceResponse) -> Vec<Value> {
    let one = |kind: &str, id: &str, version: i32, key: i64, resource: &str| {
        let key = key.to_string();
        json!({"kind": kind, "id": id, "version": version, "key": key, "resource": resource})
    };
    let metadata = || response.deployments.iter().filter_map(|it| it.metadata.as_ref());
    let graphs: BTreeMap<i64, &str> = metadata()
        .filter_map(|metadata| match metadata {
            Metadata::DecisionRequirements(it) => {
                Some((it.decision_requirements_key, it.resource_name.as_str()))
            }
            _ => None,
        })
        .collect();
    let others = response
        .resources
        .iter()
        .map(|it| one("resource", &it.resource_id, it.version, it.resource_key, &it.resource_name));
    metadata()
        .map(|metadata| match metadata {
            Metadata::Process(it) => one(
                "process",
                &it.bpmn_process_id,
                it.version,
                it.process_definition_key,
                &it.resource_name,
            ),
            Metadata::Decision(it) => {
                let file = graphs.get(&it.decision_requirements_key).copied().unwrap_or_default();
                one("decision", &it.dmn_decision_id, it.version, it.decision_key, file)
            }
            Metadata::DecisionRequirements(it) => one(
                "decision requirements",
                &it.dmn_decision_requirements_id,
                it.version,
                it.decision_requirements_key,
                &it.resource_name,
            ),
            Metadata::Form(it) => {
                one("form", &it.form_id, it.version, it.form_key, &it.resource_name)
            }
        })
        .chain(others)
        .collect()
}
