//! Deploys and evaluates probes on a broker.

use std::time::Duration;

use futures::StreamExt;
use serde_json::Value;
use skep_client::proto::deployment::Metadata;
use skep_client::proto::{
    CreateProcessInstanceRequest, DeleteResourceRequest, DeployResourceRequest,
    EvaluateDecisionRequest,
};
use skep_client::{Client, Error, ErrorKind};

use super::model::{id_of, resource};
use super::probe::{Probe, Query, TEXT_VARIABLE, TIMEOUT_VARIABLE, VALUE_VARIABLE};
use super::verdict::Response;
use crate::limits::{
    COMPAT_IN_FLIGHT, COMPAT_PROBES_PER_DEPLOYMENT, COMPAT_RESPONSE_WAIT,
    COMPAT_RETRY_TIMEOUT_SECONDS, COMPAT_TIMEOUT_SECONDS,
};

/// The broker under test.
pub(crate) struct Broker {
    client: Client,
    /// The keys of the deployed resources, which are deleted at the end.
    deployed: Vec<i64>,
}

/// The result of deploying the probes of one kind.
pub(crate) struct Deployed {
    /// The probes that can be evaluated.
    pub(crate) accepted: Vec<Probe>,
    /// The probes that the broker refuses.
    pub(crate) refused: Vec<Probe>,
}

impl Broker {
    /// Uses this client.
    pub(crate) fn new(client: Client) -> Self {
        Self { client, deployed: Vec::new() }
    }

    /// Deploys the probes in batches, and bisects a rejected batch to find the invalid probes. `progress` receives the
    /// number of newly settled probes.
    pub(crate) async fn deploy(
        &mut self,
        probes: &[Probe],
        mut progress: impl FnMut(usize),
    ) -> Result<Deployed, Error> {
        let (mut accepted, mut refused) = (Vec::new(), Vec::new());
        let mut open: Vec<&[Probe]> = probes.chunks(COMPAT_PROBES_PER_DEPLOYMENT).rev().collect();
        while let Some(part) = open.pop() {
            let (name, text) = resource(part);
            match self.client.deploy_resource(DeployResourceRequest::new(name, text)).await {
                Ok(response) => {
                    self.deployed.extend(
                        response.deployments.into_iter().filter_map(|it| key_of(it.metadata?)),
                    );
                    accepted.extend(part.iter().cloned());
                    progress(part.len());
                }
                Err(error) if error.kind() == ErrorKind::Invalid => match part {
                    [one] => {
                        refused.push(one.clone());
                        progress(1);
                    }
                    many => {
                        let (left, right) = many.split_at(many.len() / 2);
                        open.extend([right, left]);
                    }
                },
                Err(error) => return Err(error),
            }
        }
        Ok(Deployed { accepted, refused })
    }

    /// Evaluates the probes concurrently. `progress` is called for each response.
    pub(crate) async fn evaluate_all(
        &self,
        probes: Vec<Probe>,
        mut progress: impl FnMut(),
    ) -> Result<Vec<(Probe, Response)>, Error> {
        let mut responses = futures::stream::iter(probes)
            .map(|probe| async move {
                let response = self.evaluate(&probe, COMPAT_TIMEOUT_SECONDS).await;
                (probe, response)
            })
            .buffer_unordered(COMPAT_IN_FLIGHT);
        let mut all = Vec::new();
        while let Some((probe, response)) = responses.next().await {
            all.push((probe, response?));
            progress();
        }
        Ok(all)
    }

    /// Evaluates one probe alone, with a longer timeout.
    pub(crate) async fn retry(&self, probe: &Probe) -> Result<Response, Error> {
        self.evaluate(probe, COMPAT_RETRY_TIMEOUT_SECONDS).await
    }

    async fn evaluate(&self, probe: &Probe, timeout_seconds: u64) -> Result<Response, Error> {
        let mut variables = probe.variables.clone();
        match &probe.query {
            Query::Expression { .. } => {
                let timeout = format!("PT{timeout_seconds}S");
                variables.insert(TIMEOUT_VARIABLE.to_owned(), timeout.into());
                let wait = COMPAT_RESPONSE_WAIT + Duration::from_secs(timeout_seconds);
                let names = vec![TEXT_VARIABLE.to_owned(), VALUE_VARIABLE.to_owned()];
                let request = CreateProcessInstanceRequest::latest(id_of(probe))
                    .with_variables(Value::Object(variables))
                    .awaiting_result(wait, names);
                let response = self.client.create_process_instance_with_result(request).await?;
                match serde_json::from_str(&response.variables) {
                    Ok(Value::Object(variables)) => Ok(Response::Variables(variables)),
                    _ => Ok(Response::Failed),
                }
            }
            Query::UnaryTests { .. } => {
                let request = EvaluateDecisionRequest::latest(id_of(probe))
                    .with_variables(Value::Object(variables));
                let response = self.client.evaluate_decision(request).await?;
                Ok(match response.decision_output.as_str() {
                    "true" => Response::Hit(true),
                    "false" => Response::Hit(false),
                    _ => Response::Failed,
                })
            }
        }
    }

    /// Deletes the deployed resources. It stops at the first error: leftovers are harmless.
    pub(crate) async fn clean_up(&self) {
        for key in &self.deployed {
            let request = DeleteResourceRequest { resource_key: *key, ..Default::default() };
            if self.client.delete_resource(request).await.is_err() {
                break;
            }
        }
    }
}

/// The key that deletes a resource. Decisions are deleted with their requirements graph.
fn key_of(metadata: Metadata) -> Option<i64> {
    match metadata {
        Metadata::Process(process) => Some(process.process_definition_key),
        Metadata::DecisionRequirements(graph) => Some(graph.decision_requirements_key),
        Metadata::Decision(_) | Metadata::Form(_) => None,
    }
}
