//! Changes to running process instances: modification, migration, and the same for many of them.

use bytes::Bytes;

use crate::fields::Field;
use crate::{JobRecord, Key};

/// Variables for one scope of an activated element.
#[derive(Clone, PartialEq, prost::Message)]
pub struct VariableInstruction {
    /// The scope; empty means the process instance.
    #[prost(string, tag = "1")]
    pub element_id: String,
    /// Its variables.
    #[prost(bytes = "bytes", tag = "2")]
    pub variables: Bytes,
}

/// An element to activate.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ActivateInstruction {
    /// The element.
    #[prost(string, tag = "1")]
    pub element_id: String,
    /// Element instance that it is to be in, directly or not; 0 when there is only one.
    #[prost(uint64, tag = "2")]
    pub ancestor_scope_key: Key,
    /// Variables of its scopes.
    #[prost(message, repeated, tag = "3")]
    pub variable_instructions: Vec<VariableInstruction>,
}

/// An element instance to terminate, or all of an element.
#[derive(Clone, PartialEq, prost::Message)]
pub struct TerminateInstruction {
    /// The element instance; 0 when the element is named.
    #[prost(uint64, tag = "1")]
    pub element_instance_key: Key,
    /// The element; empty when the instance is named.
    #[prost(string, tag = "2")]
    pub element_id: String,
}

/// Tokens to move: what they are at is terminated, the target is activated once for each.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MoveInstruction {
    /// Where they are.
    #[prost(message, optional, tag = "1")]
    pub source: Option<TerminateInstruction>,
    /// Where they go.
    #[prost(message, optional, tag = "2")]
    pub target: Option<ActivateInstruction>,
    /// The target is in the same scopes as the source, as far as both have them in common.
    #[prost(bool, tag = "3")]
    pub infers_ancestor: bool,
}

/// Value of PROCESS_INSTANCE_BUSINESS_ID: an instance that began without one gets it.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceBusinessIdRecord {
    /// Process instance.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// What it is called from then on.
    #[prost(string, tag = "2")]
    pub business_id: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "3")]
    pub tenant_id: String,
    /// ASSIGNED: entities of the instance with a lower key do not get the id. 0 if it had the id already.
    #[prost(uint64, tag = "4")]
    pub first_key: Key,
}

/// Value of PROCESS_INSTANCE_MODIFICATION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceModificationRecord {
    /// Process instance.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// What to activate.
    #[prost(message, repeated, tag = "2")]
    pub activate_instructions: Vec<ActivateInstruction>,
    /// What to terminate.
    #[prost(message, repeated, tag = "3")]
    pub terminate_instructions: Vec<TerminateInstruction>,
    /// What to move.
    #[prost(message, repeated, tag = "4")]
    pub move_instructions: Vec<MoveInstruction>,
    /// Say what would stand in the way, and change nothing.
    #[prost(bool, tag = "5")]
    pub dry_run: bool,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "6")]
    pub tenant_id: String,
}

/// Which element of the new definition takes the place of an old one.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MappingInstruction {
    /// Element of the old definition.
    #[prost(string, tag = "1")]
    pub source_element_id: String,
    /// Element of the new one.
    #[prost(string, tag = "2")]
    pub target_element_id: String,
}

/// Value of PROCESS_INSTANCE_MIGRATION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceMigrationRecord {
    /// Process instance.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// The new definition.
    #[prost(uint64, tag = "2")]
    pub target_process_definition_key: Key,
    /// Elements, old to new.
    #[prost(message, repeated, tag = "3")]
    pub mapping_instructions: Vec<MappingInstruction>,
    /// Say what would stand in the way, and change nothing.
    #[prost(bool, tag = "4")]
    pub dry_run: bool,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "5")]
    pub tenant_id: String,
}

/// What the past of is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum HistoryType {
    ProcessInstance = 0,
    ProcessDefinition = 1,
    DecisionInstance = 2,
    DecisionRequirements = 3,
}

impl HistoryType {
    /// The name that exporters show.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::ProcessInstance => "PROCESS_INSTANCE",
            Self::ProcessDefinition => "PROCESS_DEFINITION",
            Self::DecisionInstance => "DECISION_INSTANCE",
            Self::DecisionRequirements => "DECISION_REQUIREMENTS",
        }
    }
}

/// Value of HISTORY_DELETION: whoever keeps what has ended forgets this.
#[derive(Clone, PartialEq, prost::Message)]
pub struct HistoryDeletionRecord {
    /// What is forgotten.
    #[prost(uint64, tag = "1")]
    pub resource_key: Key,
    /// What it is.
    #[prost(enumeration = "HistoryType", tag = "2")]
    pub resource_type: i32,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "3")]
    pub tenant_id: String,
    /// AWAITING, CONFIRM and CONFIRMED: the partition that may still use the definition.
    #[prost(uint32, tag = "4")]
    pub partition_id: crate::PartitionId,
    /// The batch operation that has to complete first, if any.
    #[prost(uint64, tag = "5")]
    pub batch_operation_key: Key,
}

impl HistoryDeletionRecord {
    /// Whether it deletes a process definition or a decision requirements graph, with all their instances.
    #[must_use]
    pub fn is_of_definition(&self) -> bool {
        matches!(
            self.resource_type(),
            HistoryType::ProcessDefinition | HistoryType::DecisionRequirements
        )
    }

    /// Whether its key is that of a decision evaluation.
    #[must_use]
    pub fn is_of_decision(&self) -> bool {
        self.resource_type() == HistoryType::DecisionInstance
    }
}

/// What is done to many process instances; names and numbers are those of the contract.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum BatchOperationType {
    Unspecified = 0,
    CancelProcessInstance = 1,
    DeleteProcessInstance = 4,
    MigrateProcessInstance = 5,
    ModifyProcessInstance = 6,
    ResolveIncident = 7,
    DeleteDecisionInstance = 9,
    UpdateJob = 10,
    // The contract has no numbers for these.
    SuspendProcessInstance = 11,
    ResumeProcessInstance = 12,
}

impl BatchOperationType {
    /// The name that clients and exporters see.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Unspecified => "UNSPECIFIED",
            Self::CancelProcessInstance => "CANCEL_PROCESS_INSTANCE",
            Self::DeleteProcessInstance => "DELETE_PROCESS_INSTANCE",
            Self::MigrateProcessInstance => "MIGRATE_PROCESS_INSTANCE",
            Self::ModifyProcessInstance => "MODIFY_PROCESS_INSTANCE",
            Self::ResolveIncident => "RESOLVE_INCIDENT",
            Self::DeleteDecisionInstance => "DELETE_DECISION_INSTANCE",
            Self::UpdateJob => "UPDATE_JOB",
            Self::SuspendProcessInstance => "SUSPEND_PROCESS_INSTANCE",
            Self::ResumeProcessInstance => "RESUME_PROCESS_INSTANCE",
        }
    }
}

/// Value of BATCH_OPERATION_CREATION, BATCH_OPERATION_EXECUTION and BATCH_OPERATION_LIFECYCLE_MANAGEMENT.
#[derive(Clone, PartialEq, prost::Message)]
pub struct BatchOperationRecord {
    /// The operation; the same on all partitions.
    #[prost(uint64, tag = "1")]
    pub batch_operation_key: Key,
    /// What is done.
    #[prost(enumeration = "BatchOperationType", tag = "2")]
    pub batch_operation_type: i32,
    /// CREATE: to which process instances, or incidents. EXECUTED: to which of them now.
    #[prost(uint64, repeated, tag = "3")]
    pub item_keys: Vec<Key>,
    /// How a migration is done.
    #[prost(message, optional, boxed, tag = "4")]
    pub migration: Option<Box<ProcessInstanceMigrationRecord>>,
    /// How a modification is done.
    #[prost(message, optional, boxed, tag = "5")]
    pub modification: Option<Box<ProcessInstanceModificationRecord>>,
    /// At most so many items a second; 0 means as many as there is time for.
    #[prost(uint32, tag = "6")]
    pub items_per_second: u32,
    /// EXECUTED: why the item was not done; empty when it was.
    #[prost(string, tag = "7")]
    pub error_message: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "8")]
    pub tenant_id: String,
    /// How jobs are updated.
    #[prost(message, optional, boxed, tag = "9")]
    pub job: Option<Box<JobRecord>>,
    /// The user or client that created the operation; empty if the API is unprotected.
    #[prost(string, tag = "10")]
    pub actor_id: String,
    /// Whether `actor_id` is a client id.
    #[prost(bool, tag = "11")]
    pub actor_is_client: bool,
    /// Variables to set before each incident is resolved.
    #[prost(bytes = "bytes", tag = "12")]
    pub variables: Bytes,
    /// The definition whose history deletion waits for this operation, if any.
    #[prost(uint64, tag = "13")]
    pub resource_key: Key,
    /// CREATED with a rate: the items of all partitions, which share the rate in proportion to theirs.
    #[prost(uint32, tag = "14")]
    pub total_items: u32,
    /// CREATED with a rate: how many partitions take their first turn before this one.
    #[prost(uint32, tag = "15")]
    pub rate_slot: u32,
}

/// A process instance that an evaluation of conditions started.
#[derive(Clone, PartialEq, prost::Message)]
pub struct StartedInstance {
    /// Process definition.
    #[prost(uint64, tag = "1")]
    pub process_definition_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "2")]
    pub process_instance_key: Key,
}

/// Value of CONDITIONAL_EVALUATION: starts the processes whose conditional start event holds.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ConditionalEvaluationRecord {
    /// Only this process definition; 0 means the latest version of each.
    #[prost(uint64, tag = "1")]
    pub process_definition_key: Key,
    /// Variables that the conditions are asked over, and that the instances get.
    #[prost(bytes = "bytes", tag = "2")]
    pub variables: Bytes,
    /// EVALUATED: the instances.
    #[prost(message, repeated, tag = "3")]
    pub started: Vec<StartedInstance>,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "4")]
    pub tenant_id: String,
}

crate::fields::fields! {
    VariableInstruction {
        variables "variables": Document,
        element_id "elementId",
    }
    ActivateInstruction {
        element_id "elementId",
        ancestor_scope_key "ancestorScopeKey",
        variable_instructions "variableInstructions",
    }
    TerminateInstruction {
        element_instance_key "elementInstanceKey",
        element_id "elementId",
    }
    MoveInstruction {
        source "source",
        target "target",
        infers_ancestor "infersAncestor",
    }
    ProcessInstanceBusinessIdRecord {
        process_instance_key "processInstanceKey",
        business_id "businessId",
        tenant_id "tenantId": Tenant,
    } {
        first_key "firstKey",
    }
    ProcessInstanceModificationRecord {
        process_instance_key "processInstanceKey",
        terminate_instructions "terminateInstructions",
        activate_instructions "activateInstructions",
        move_instructions "moveInstructions",
        tenant_id "tenantId": Tenant,
    } {
        dry_run "dryRun",
    }
    MappingInstruction {
        source_element_id "sourceElementId",
        target_element_id "targetElementId",
    }
    ProcessInstanceMigrationRecord {
        process_instance_key "processInstanceKey",
        target_process_definition_key "targetProcessDefinitionKey",
        mapping_instructions "mappingInstructions",
        tenant_id "tenantId": Tenant,
    } {
        dry_run "dryRun",
    }
    BatchOperationRecord {
        batch_operation_key "batchOperationKey",
        batch_operation_type "batchOperationType": BatchOperationType,
        item_keys "itemKeys",
        migration "migrationPlan",
        modification "modificationPlan",
        items_per_second "itemsPerSecond",
        error_message "errorMessage",
        tenant_id "tenantId": Tenant,
    } {
        job "jobChangeset",
        actor_id "actorId",
        actor_is_client "actorIsClient",
        variables "variables": Document,
        resource_key "resourceKey",
        total_items "totalItems",
        rate_slot "rateSlot",
    }
    HistoryDeletionRecord {
        resource_key "resourceKey",
        resource_type "resourceType": HistoryType,
        + "processId" Field::Text(""),
        + "decisionDefinitionId" Field::Text(""),
        tenant_id "tenantId": Tenant,
    } {
        partition_id "partitionId",
        batch_operation_key "batchOperationKey",
    }
    StartedInstance {
        process_definition_key "processDefinitionKey",
        process_instance_key "processInstanceKey",
    }
    ConditionalEvaluationRecord {
        process_definition_key "processDefinitionKey",
        variables "variables": Document,
        started "processInstances",
        tenant_id "tenantId": Tenant,
    }
}

#[cfg(test)]
mod tests {
    use prost::Message;

    use super::*;

    #[test]
    fn a_batch_operation_without_variables_keeps_its_encoding() {
        // Key 7, RESOLVE_INCIDENT, item 9, actor "ada".
        let stored = b"\x08\x07\x10\x07\x1a\x01\x09\x52\x03ada";
        let record = BatchOperationRecord::decode(&stored[..]).unwrap();
        assert_eq!(record.batch_operation_type(), BatchOperationType::ResolveIncident);
        assert!(record.variables.is_empty());
        assert_eq!(record.encode_to_vec(), stored);
    }
}
