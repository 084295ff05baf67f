//! `skep deploy FILE...`: one deployment of all files. `skep deploy FOLDER...`: what is valid in a folder.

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

use crate::connection::ConnectionArgs;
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
    pub(crate) async fn run(
        mut self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        self.files = zbctl::without_keyword(self.files)?;
        if self.files.iter().any(|path| path.is_dir()) {
            return folder::deploy(&self, connection, format).await;
        }
        let read = |path: &PathBuf| {
            Ok((variables::read_file(path)?, path.clone(), models::plain_name(path)?))
        };
        let mut files = models::tried(self.files.iter().map(read).collect::<Result<_, Failure>>()?);
        let client = connection.connect().await?;
        let answer = self.send(&client, &files.iter().collect::<Vec<_>>()).await?;
        let resources = resources_of(&answer);
        models::connectors::warn_unserved(&client, &mut files, &resources).await;
        let warnings = warnings_of(&files);
        match format {
            Format::Json => format.record(&json!({
                "deploymentKey": answer.key.to_string(),
                "tenantId": answer.tenant_id,
                "resources": resources,
                "warnings": warnings,
            })),
            Format::Table => {
                format.list(&["kind", "id", "version", "key", "resource"], &resources)?;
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

/// What is odd about models that can be deployed; a server says only why it refuses one.
fn warnings_of<'a>(files: impl IntoIterator<Item = &'a ModelFile>) -> Vec<String> {
    let of_file = |file: &'a ModelFile| {
        let told = |warning: &Violation| format!("'{}': {}", file.resource.name, warning.told());
        file.trial.warnings.iter().map(told)
    };
    files.into_iter().flat_map(of_file).collect()
}

fn resources_of(answer: &DeployResourceResponse) -> Vec<Value> {
    let one = |kind: &str, id: &str, version: i32, key: i64, resource: &str| {
        let key = key.to_string();
        json!({"kind": kind, "id": id, "version": version, "key": key, "resource": resource})
    };
    let metadata = || answer.deployments.iter().filter_map(|it| it.metadata.as_ref());
    let graphs: BTreeMap<i64, &str> = metadata()
        .filter_map(|metadata| match metadata {
            Metadata::DecisionRequirements(it) => {
                Some((it.decision_requirements_key, it.resource_name.as_str()))
            }
            _ => None,
        })
        .collect();
    let others = answer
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
