//! Deploys the files of a workload. Both functions return the key of the process that is started.

use std::fmt::Write;

use serde::Deserialize;
use skep_client::Client;
use skep_client::proto::DeployResourceRequest;
use skep_client::proto::deployment::Metadata;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use crate::rest::RestPool;
use crate::target::Key;
use crate::workload::Workload;

/// No built-in file contains this boundary.
const FORM: &str = "multipart/form-data; boundary=skep-bench-part";
const DELIMITER: &str = "--skep-bench-part";

pub(crate) async fn over_grpc(client: &Client, workload: Workload) -> Result<i64, Failure> {
    let add = |request: DeployResourceRequest, (name, text): &(&str, &str)| {
        request.with_resource(*name, *text)
    };
    let request = workload.resources().iter().fold(DeployResourceRequest::default(), add);
    let deployed = client.deploy_resource(request).await?.deployments;
    let processes = deployed.into_iter().filter_map(|deployment| match deployment.metadata {
        Some(Metadata::Process(it)) => Some((it.bpmn_process_id, it.process_definition_key)),
        _ => None,
    });
    started(workload, processes)
}

pub(crate) async fn over_rest(server: &Server, workload: Workload) -> Result<i64, Failure> {
    // A request would only report a rejected handshake, without its cause.
    server.connect("http/1.1").await?;
    let pool = RestPool::new(server, 1)?.sending(FORM);
    let response = pool.post("/v2/deployments", form(workload, server.tenant()).into()).await;
    let response = response.map_err(|refusal| refusal.into_failure("the deployment"))?;
    let deployment: Deployment = serde_json::from_slice(&response).map_err(|error| {
        Failure::Answer(format!("unexpected response to the deployment: {error}"))
    })?;
    let processes = deployment.deployments.into_iter().filter_map(|it| it.process_definition);
    started(workload, processes.map(|it| (it.process_definition_id, it.process_definition_key.0)))
}

fn form(workload: Workload, tenant: Option<&str>) -> String {
    let files = workload.resources().iter();
    let files = files.map(|(name, text)| (format!(r#""resources"; filename="{name}""#), *text));
    let mut form = String::new();
    for (name, text) in files.chain(tenant.map(|id| (r#""tenantId""#.to_owned(), id))) {
        let _ = write!(
            form,
            "{DELIMITER}\r\nContent-Disposition: form-data; name={name}\r\n\r\n{text}\r\n"
        );
    }
    form + DELIMITER + "--\r\n"
}

fn started(
    workload: Workload,
    mut processes: impl Iterator<Item = (String, i64)>,
) -> Result<i64, Failure> {
    let wanted = workload.process_id();
    let key = processes.find_map(|(id, key)| (id == wanted).then_some(key));
    key.ok_or_else(|| Failure::Answer(format!("the cluster did not deploy the process {wanted}")))
}

#[derive(Deserialize)]
struct Deployment {
    deployments: Vec<Resource>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Resource {
    process_definition: Option<Process>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Process {
    process_definition_id: String,
    process_definition_key: Key,
}
