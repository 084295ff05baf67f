//! The commands of both protocols: checked records in, records out.
//!
//! What arrives here has the shape that the contract asks for; whether it makes sense is the
//! engine's decision, whose rejections reach the client word for word.

use std::time::Duration;

use bytes::Bytes;
use skep_protocol::{
    Caller, Command, DeploymentIntent, DeploymentRecord, IncidentIntent, IncidentRecord, JobIntent,
    JobRecord, Key, MessageCorrelationIntent, MessageCorrelationRecord, MessageIntent,
    MessageRecord, NO_KEY, PartitionId, Payload, ProcessInstanceCreationIntent,
    ProcessInstanceCreationRecord, ProcessInstanceIntent, ProcessInstanceRecord,
    ProcessInstanceResultRecord, ResourceDeletionIntent, ResourceDeletionRecord, ResourceRecord,
    SignalIntent, SignalRecord, UpdateSemantics, VariableDocumentIntent, VariableDocumentRecord,
    key,
};

use crate::check;
use crate::error::{ErrorKind, GatewayError};
use crate::gateway::{Accepted, Gateway};
use crate::limits::{DEPLOYMENT_RESOURCES_MAX, REQUEST_TIMEOUT_DEFAULT};
use crate::wait::WaitFor;

/// The partition that deployments are made on and distributed from.
const DEPLOYMENT_PARTITION: PartitionId = 1;

impl Gateway {
    /// A command about a job.
    pub(crate) async fn job(
        &self,
        caller: &Caller,
        job_key: i64,
        operation_reference: u64,
        intent: JobIntent,
        record: JobRecord,
    ) -> Result<(), GatewayError> {
        check::text("an error code", &record.error_code)?;
        self.execute_by_key(caller, job_key, operation_reference, Payload::Job(intent, record))
            .await?;
        Ok(())
    }

    /// Creates a process instance.
    pub(crate) async fn create_instance(
        &self,
        caller: &Caller,
        operation_reference: u64,
        record: ProcessInstanceCreationRecord,
    ) -> Result<ProcessInstanceCreationRecord, GatewayError> {
        let intent = ProcessInstanceCreationIntent::Create;
        let accepted = self
            .create(caller, operation_reference, intent, record, REQUEST_TIMEOUT_DEFAULT)
            .await?;
        match accepted.payload {
            Payload::ProcessInstanceCreation(_, created) => Ok(created),
            _ => Err(GatewayError::unexpected_answer("CREATE")),
        }
    }

    /// Creates a process instance and waits until it has completed.
    pub(crate) async fn create_instance_with_result(
        &self,
        caller: &Caller,
        operation_reference: u64,
        record: ProcessInstanceCreationRecord,
        timeout: Duration,
    ) -> Result<ProcessInstanceResultRecord, GatewayError> {
        let intent = ProcessInstanceCreationIntent::CreateWithAwaitingResult;
        let awaited_as = self.backend().next_awaited();
        let record = ProcessInstanceCreationRecord { awaited_as, ..record };
        let result = self.create(caller, operation_reference, intent, record, timeout);
        let answer = self.unless_stopping(Duration::ZERO, result).await.unwrap_or_else(|| {
            Err(GatewayError::stopping(
                "The process instance may have been created; then it goes on, and only its result is \
                 missing here. Look for it before creating another one; a request with an \
                 operationReference can be sent again as it is",
            ))
        });
        let accepted = match answer {
            Err(error) if error.kind == ErrorKind::DeadlineExceeded => {
                return Err(self.explain(awaited_as, timeout).await.unwrap_or(error));
            }
            answer => answer?,
        };
        match accepted.payload {
            Payload::ProcessInstanceResult(_, result) => Ok(result),
            _ => Err(GatewayError::unexpected_answer("CREATE_WITH_AWAITING_RESULT")),
        }
    }

    async fn create(
        &self,
        caller: &Caller,
        operation_reference: u64,
        intent: ProcessInstanceCreationIntent,
        mut record: ProcessInstanceCreationRecord,
        timeout: Duration,
    ) -> Result<Accepted, GatewayError> {
        record.tags = check::tags(&record.tags)?;
        check::text("a process id", &record.bpmn_process_id)?;
        check::texts("the name of a variable", &record.fetch_variables)?;
        check::texts("the id of a start element", &record.start_element_ids)?;
        check::texts("the id of an element to end after", &record.terminate_after_element_ids)?;
        let home = home_of_creation(operation_reference, &record.business_id, self.homes()?);
        let payload = Payload::ProcessInstanceCreation(intent, record);
        let caller = caller.clone();
        let command = Command { operation_reference, caller, ..Command::new(NO_KEY, payload) };
        match home {
            Some(partition) => self.execute(partition, command, timeout).await,
            None => self.execute_anywhere(command, timeout).await,
        }
    }

    /// Cancels a process instance.
    pub(crate) async fn cancel_instance(
        &self,
        caller: &Caller,
        process_instance_key: i64,
        operation_reference: u64,
    ) -> Result<(), GatewayError> {
        let record = ProcessInstanceRecord {
            process_instance_key: Key::try_from(process_instance_key).unwrap_or(NO_KEY),
            ..ProcessInstanceRecord::default()
        };
        let payload = Payload::ProcessInstance(ProcessInstanceIntent::Cancel, record);
        self.execute_by_key(caller, process_instance_key, operation_reference, payload).await?;
        Ok(())
    }

    /// Deploys files, all or none. When the answer waits for all partitions and that takes too long,
    /// they are deployed all the same.
    pub(crate) async fn deploy(
        &self,
        caller: &Caller,
        resources: Vec<ResourceRecord>,
        wait_for: WaitFor,
    ) -> Result<DeploymentRecord, GatewayError> {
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
            check::name("the name of a resource", &resource.name)?;
        }
        let record = DeploymentRecord {
            resources,
            awaits_all_partitions: wait_for == WaitFor::AllPartitions,
            ..DeploymentRecord::default()
        };
        let payload = Payload::Deployment(DeploymentIntent::Create, record);
        let command = Command { caller: caller.clone(), ..Command::new(NO_KEY, payload) };
        let accepted = self.execute(DEPLOYMENT_PARTITION, command, REQUEST_TIMEOUT_DEFAULT).await?;
        match accepted.payload {
            Payload::Deployment(_, mut deployed) => {
                if deployed.deployment_key == NO_KEY {
                    deployed.deployment_key = accepted.key;
                }
                Ok(deployed)
            }
            _ => Err(GatewayError::unexpected_answer("DEPLOYMENT CREATE")),
        }
    }

    /// Deletes a definition.
    pub(crate) async fn delete_resource(
        &self,
        caller: &Caller,
        resource_key: i64,
        operation_reference: u64,
    ) -> Result<(), GatewayError> {
        let (_, resource_key) = self.locate(resource_key)?;
        let record = ResourceDeletionRecord { resource_key };
        let payload = Payload::ResourceDeletion(ResourceDeletionIntent::Delete, record);
        let caller = caller.clone();
        let command = Command { operation_reference, caller, ..Command::new(NO_KEY, payload) };
        self.execute(DEPLOYMENT_PARTITION, command, REQUEST_TIMEOUT_DEFAULT).await?;
        Ok(())
    }

    /// Publishes a message; gives its key.
    pub(crate) async fn publish_message(
        &self,
        caller: &Caller,
        record: MessageRecord,
    ) -> Result<Key, GatewayError> {
        check::name("the name of a message", &record.name)?;
        check::text("a correlation key", &record.correlation_key)?;
        check::text("the id of a message", &record.message_id)?;
        let partition = self.partition_of_message(&record.correlation_key)?;
        let payload = Payload::Message(MessageIntent::Publish, record);
        let command = Command { caller: caller.clone(), ..Command::new(NO_KEY, payload) };
        Ok(self.execute(partition, command, REQUEST_TIMEOUT_DEFAULT).await?.key)
    }

    /// Publishes a message and waits until it has correlated.
    pub(crate) async fn correlate_message(
        &self,
        caller: &Caller,
        record: MessageCorrelationRecord,
    ) -> Result<MessageCorrelationRecord, GatewayError> {
        check::name("the name of a message", &record.name)?;
        check::text("a correlation key", &record.correlation_key)?;
        let partition = self.partition_of_message(&record.correlation_key)?;
        let payload = Payload::MessageCorrelation(MessageCorrelationIntent::Correlate, record);
        let command = Command { caller: caller.clone(), ..Command::new(NO_KEY, payload) };
        let accepted = self.execute(partition, command, REQUEST_TIMEOUT_DEFAULT).await?;
        match accepted.payload {
            Payload::MessageCorrelation(_, mut correlated) => {
                if correlated.message_key == NO_KEY {
                    correlated.message_key = accepted.key;
                }
                Ok(correlated)
            }
            _ => Err(GatewayError::unexpected_answer("MESSAGE_CORRELATION CORRELATE")),
        }
    }

    fn partition_of_message(&self, correlation_key: &str) -> Result<PartitionId, GatewayError> {
        Ok(key::partition_of_correlation_key(correlation_key, self.homes()?))
    }

    /// Broadcasts a signal; gives its key.
    pub(crate) async fn broadcast_signal(
        &self,
        caller: &Caller,
        record: SignalRecord,
    ) -> Result<Key, GatewayError> {
        check::name("the name of a signal", &record.signal_name)?;
        let payload = Payload::Signal(SignalIntent::Broadcast, record);
        let command = Command { caller: caller.clone(), ..Command::new(NO_KEY, payload) };
        Ok(self.execute_anywhere(command, REQUEST_TIMEOUT_DEFAULT).await?.key)
    }

    /// Sets variables of a scope, in itself only or where they are known; gives the key of the event.
    pub(crate) async fn set_variables(
        &self,
        caller: &Caller,
        (element_instance_key, local): (i64, bool),
        operation_reference: u64,
        variables: Bytes,
    ) -> Result<Key, GatewayError> {
        let (_, scope_key) = self.locate(element_instance_key)?;
        let update_semantics =
            if local { UpdateSemantics::Local } else { UpdateSemantics::Propagate } as i32;
        let record = VariableDocumentRecord { scope_key, update_semantics, variables };
        let payload = Payload::VariableDocument(VariableDocumentIntent::Update, record);
        Ok(self
            .execute_by_key(caller, element_instance_key, operation_reference, payload)
            .await?
            .key)
    }

    /// Resolves an incident.
    pub(crate) async fn resolve_incident(
        &self,
        caller: &Caller,
        incident_key: i64,
        operation_reference: u64,
    ) -> Result<(), GatewayError> {
        let payload = Payload::Incident(IncidentIntent::Resolve, IncidentRecord::default());
        self.execute_by_key(caller, incident_key, operation_reference, payload).await?;
        Ok(())
    }
}

/// Where a creation has to go when a retry must meet its first attempt: by business id, which is
/// unique among running instances, else by operation reference. None: anywhere.
fn home_of_creation(
    operation_reference: u64,
    business_id: &str,
    partitions: u32,
) -> Option<PartitionId> {
    if !business_id.is_empty() {
        return Some(key::partition_of_correlation_key(business_id, partitions));
    }
    if operation_reference == 0 {
        return None;
    }
    // References are often consecutive or share their low bits; multiplying by an odd constant
    // and taking the high half spreads both.
    let mixed = operation_reference.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    u32::try_from(mixed % u64::from(partitions.max(1)) + 1).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn creations_that_may_be_repeated_have_one_home() {
        assert_eq!(home_of_creation(0, "", 3), None);
        for reference in 1..200 {
            let home = home_of_creation(reference, "", 3);
            assert_eq!(home, home_of_creation(reference, "", 3));
            assert!(home.is_some_and(|partition| (1..=3).contains(&partition)));
        }
        let homes: std::collections::BTreeSet<_> =
            (1..50).map(|reference| home_of_creation(reference * 1_000, "", 3)).collect();
        assert_eq!(homes.len(), 3);
        assert_eq!(home_of_creation(5, "order-1", 3), home_of_creation(0, "order-1", 3));
    }
}
