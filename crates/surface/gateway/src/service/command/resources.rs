//! Deployment and deletion of resources.

use skep_protocol::{
    BatchOperationRecord, DeploymentIntent, DeploymentRecord, NO_KEY, Payload,
    ResourceDeletionIntent, ResourceDeletionRecord, ResourceRecord,
};

use super::FIRST_PARTITION;
use super::analysis::RunningAnalysis;
use crate::error::{GatewayError, Result};
use crate::limits::DEPLOYMENT_RESOURCES_MAX;
use crate::service::{Scope, validate};

/// The HTTP header or gRPC metadata entry that selects a [`WaitFor`].
pub(crate) const WAIT_FOR: &str = "skep-wait-for";

const ALL_PARTITIONS: &str = "all-partitions";

/// The partitions that must have a deployment before the response is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WaitFor {
    /// Those that are reachable.
    Reachable,
    /// All, until the request times out.
    AllPartitions,
}

impl WaitFor {
    /// Parses the header.
    pub(crate) fn read(value: Option<&[u8]>) -> Result<Self> {
        match value {
            None => Ok(Self::Reachable),
            Some(value) if value == ALL_PARTITIONS.as_bytes() => Ok(Self::AllPartitions),
            Some(value) => Err(GatewayError::invalid(format!(
                "Expected the header '{WAIT_FOR}' to be '{ALL_PARTITIONS}', but it is '{}'",
                String::from_utf8_lossy(value)
            ))),
        }
    }
}

impl Scope {
    /// Deploys resources atomically. A timeout while waiting for partitions does not undo it.
    pub(crate) async fn deploy(
        &self,
        resources: Vec<ResourceRecord>,
        wait_for: WaitFor,
    ) -> Result<DeploymentRecord> {
        if resources.is_empty() {
            return Err(GatewayError::invalid(
                "Expected to deploy at least one resource, but none was given",
            ));
        }
        if resources.len() > DEPLOYMENT_RESOURCES_MAX {
            return Err(GatewayError::invalid(format!(
                "Expected to deploy at most {DEPLOYMENT_RESOURCES_MAX} resources at once, but found {}",
                resources.len()
            )));
        }
        for resource in &resources {
            validate::name("the name of a resource", &resource.name)?;
        }
        let analysis = RunningAnalysis::start(&resources);
        let record = DeploymentRecord {
            resources,
            awaits_all_partitions: wait_for == WaitFor::AllPartitions,
            tenant_id: self.record_tenant(),
            ..DeploymentRecord::default()
        };
        let payload = Payload::Deployment(DeploymentIntent::Create, record);
        let accepted = self.execute(FIRST_PARTITION, 0, payload).await?;
        match accepted.payload {
            Payload::Deployment(_, mut deployed) => {
                if deployed.deployment_key == NO_KEY {
                    deployed.deployment_key = accepted.key;
                }
                deployed.warnings.extend(analysis.warnings().await);
                Ok(deployed)
            }
            _ => Err(GatewayError::unexpected_response("DEPLOYMENT CREATE")),
        }
    }

    /// Deletes a resource. Returns the batch operation that deletes its history, if one was created.
    pub(crate) async fn delete_resource(
        &self,
        resource_key: i64,
        operation_reference: u64,
        delete_history: bool,
    ) -> Result<Option<Box<BatchOperationRecord>>> {
        let (_, resource_key) = self.gateway().locate(resource_key)?;
        let mut record =
            ResourceDeletionRecord { resource_key, delete_history, ..Default::default() };
        if delete_history {
            self.describe_history(&mut record).await?;
        }
        let payload = Payload::ResourceDeletion(ResourceDeletionIntent::Delete, record);
        match self.execute(FIRST_PARTITION, operation_reference, payload).await?.payload {
            Payload::ResourceDeletion(_, deleted) => Ok(deleted.batch_operation),
            _ => Err(GatewayError::unexpected_response("RESOURCE_DELETION DELETE")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_known_can_be_waited_for() {
        assert_eq!(WaitFor::read(None).unwrap(), WaitFor::Reachable);
        assert_eq!(WaitFor::read(Some(b"all-partitions")).unwrap(), WaitFor::AllPartitions);
        assert!(WaitFor::read(Some(b"all")).is_err());
    }
}
