//! Changes to running process instances: modification, migration, and the same for many of them.

use bytes::Bytes;

use crate::fields::Field;
use crate::{JobRecord, Key, VariableDocumentRecord};

crate::records! {
    /// Variables for one scope of an activated element.
    pub struct VariableInstruction {
        /// The variables.
        pub variables: Bytes = 2 [document],
        /// The scope; empty means the process instance.
        pub element_id: String = 1,
    }

    /// An element to activate.
    pub struct ActivateInstruction {
        /// The element.
        pub element_id: String = 1,
        /// Element instance that it is to be in, directly or not; 0 when there is only one.
        pub ancestor_scope_key: Key = 2,
        /// Variables of its scopes.
        pub variable_instructions: Vec<VariableInstruction> = 3,
    }

    /// An element instance to terminate, or all of an element.
    pub struct TerminateInstruction {
        /// The element instance; 0 when the element is named.
        pub element_instance_key: Key = 1,
        /// The element; empty when the instance is named.
        pub element_id: String = 2,
    }

    /// Tokens to move: their element instances are terminated, and the target is activated once for each.
    pub struct MoveInstruction {
        /// Their element instances.
        pub source: Option<TerminateInstruction> = 1,
        /// The target element.
        pub target: Option<ActivateInstruction> = 2,
        /// The target is in the same scopes as the source, as far as both have them in common.
        pub infers_ancestor: bool = 3,
        "sourceElementId" => Field::Text(self.source.as_ref().map_or("", |it| &it.element_id)),
        "targetElementId" => Field::Text(self.target.as_ref().map_or("", |it| &it.element_id)),
    }

    /// Intents of PROCESS_INSTANCE_BUSINESS_ID.
    pub enum ProcessInstanceBusinessIdIntent: u8 { Assign = 0, Assigned = 1, Shared = 21 }

    /// Value of PROCESS_INSTANCE_BUSINESS_ID: an instance that began without one gets it.
    pub struct ProcessInstanceBusinessIdRecord {
        /// Process instance.
        pub process_instance_key: Key = 1,
        /// The new business id.
        pub business_id: String = 2 [counted],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 3 [tenant],
        /// ASSIGNED: entities of the instance with a lower key do not get the id. 0 if it had the id already.
        pub first_key: Key = 4 [internal],
    }

    /// Intents of PROCESS_INSTANCE_MODIFICATION.
    pub enum ProcessInstanceModificationIntent: u8 { Modify = 0, Modified = 1 }

    /// Value of PROCESS_INSTANCE_MODIFICATION.
    pub struct ProcessInstanceModificationRecord {
        /// Process instance.
        pub process_instance_key: Key = 1,
        /// Element instances to terminate.
        pub terminate_instructions: Vec<TerminateInstruction> = 3,
        /// Elements to activate.
        pub activate_instructions: Vec<ActivateInstruction> = 2,
        /// Tokens to move.
        pub move_instructions: Vec<MoveInstruction> = 4,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 6 [tenant],
        /// Only validate the command, and change nothing.
        pub dry_run: bool = 5 [internal],
    }

    /// Maps an element of the old definition to one of the new.
    pub struct MappingInstruction {
        /// Element of the old definition.
        pub source_element_id: String = 1,
        /// Element of the new one.
        pub target_element_id: String = 2,
    }

    /// Intents of PROCESS_INSTANCE_MIGRATION.
    pub enum ProcessInstanceMigrationIntent: u8 { Migrate = 0, Migrated = 1 }

    /// Value of PROCESS_INSTANCE_MIGRATION.
    pub struct ProcessInstanceMigrationRecord {
        /// Process instance.
        pub process_instance_key: Key = 1,
        /// The new definition.
        pub target_process_definition_key: Key = 2,
        /// Elements, old to new.
        pub mapping_instructions: Vec<MappingInstruction> = 3,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 5 [tenant],
        /// Only validate the command, and change nothing.
        pub dry_run: bool = 4 [internal],
    }

    /// The type of resource whose history is deleted.
    pub enum HistoryType: i32 {
        ProcessInstance = 0,
        ProcessDefinition = 1,
        DecisionInstance = 2,
        DecisionRequirements = 3,
    }

    /// Intents of HISTORY_DELETION.
    pub enum HistoryDeletionIntent: u8 {
        Delete = 0, Deleted = 1, Awaiting = 20, Confirm = 21, Confirmed = 22,
    }

    /// Value of HISTORY_DELETION: views and exporters delete the history of a resource.
    pub struct HistoryDeletionRecord {
        /// The resource.
        pub resource_key: Key = 1,
        /// Its type.
        pub resource_type: i32 = 2 [enum = HistoryType],
        "processId" => Field::Text(""),
        "decisionDefinitionId" => Field::Text(""),
        /// Tenant; empty for the default one.
        pub tenant_id: String = 3 [tenant],
        /// AWAITING, CONFIRM and CONFIRMED: the partition that may still use the definition.
        pub partition_id: crate::PartitionId = 4 [internal],
        /// The batch operation that has to complete first, if any.
        pub batch_operation_key: Key = 5 [internal],
    }

    /// The type of a batch operation; names and numbers are those of Zeebe's protocol.
    pub enum BatchOperationType: i32 {
        Unspecified = 0,
        CancelProcessInstance = 1,
        DeleteProcessInstance = 4,
        MigrateProcessInstance = 5,
        ModifyProcessInstance = 6,
        ResolveIncident = 7,
        DeleteDecisionInstance = 9,
        UpdateJob = 10,
        // That protocol has no numbers for these.
        SuspendProcessInstance = 11,
        ResumeProcessInstance = 12,
    }

    /// Intents of BATCH_OPERATION_CREATION.
    pub enum BatchOperationCreationIntent: u8 {
        Create = 0, Created = 1, Append = 20, Appended = 21, Start = 22, Started = 23, Abort = 24,
    }

    /// Intents of BATCH_OPERATION_EXECUTION.
    pub enum BatchOperationExecutionIntent: u8 {
        Execute = 0, Executing = 1, Executed = 2, Discarded = 20,
    }

    /// Intents of BATCH_OPERATION_LIFECYCLE_MANAGEMENT.
    pub enum BatchOperationLifecycleIntent: u8 {
        Cancel = 8, Canceled = 9, Suspend = 10, Suspended = 11, Resume = 12, Resumed = 13,
        Completed = 15,
    }

    /// Value of BATCH_OPERATION_CREATION, BATCH_OPERATION_EXECUTION and BATCH_OPERATION_LIFECYCLE_MANAGEMENT.
    pub struct BatchOperationRecord {
        /// The operation; the same on all partitions.
        pub batch_operation_key: Key = 1,
        /// Its type.
        pub batch_operation_type: i32 = 2 [enum = BatchOperationType],
        /// CREATE and APPEND: the process instances or incidents. EXECUTED: those of this step. DISCARDED: the last one
        /// that leaves the state.
        pub item_keys: Vec<Key> = 3,
        /// The plan of a migration.
        pub migration: Option<Box<ProcessInstanceMigrationRecord>> = 4 [name = "migrationPlan"],
        /// The plan of a modification.
        pub modification: Option<Box<ProcessInstanceModificationRecord>> = 5 [name = "modificationPlan"],
        /// The rate limit in items per second; 0 for none.
        pub items_per_second: u32 = 6,
        /// EXECUTED: why the item was not done; empty when it was.
        pub error_message: String = 7,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 8 [tenant],
        /// The changes of a job update.
        pub job: Option<Box<JobRecord>> = 9 [name = "jobChangeset", internal],
        /// The user or client that created the operation; empty if the API is unprotected.
        pub actor_id: String = 10 [internal],
        /// Whether `actor_id` is a client id.
        pub actor_is_client: bool = 11 [internal],
        /// Variables to set before each incident is resolved.
        pub variables: Bytes = 12 [document, internal],
        /// The definition whose history deletion waits for this operation, if any.
        pub resource_key: Key = 13 [internal],
        /// CREATED with a rate, and START: the items of all partitions, which share the rate in proportion to theirs.
        pub total_items: u32 = 14 [internal],
        /// CREATED and STARTED with a rate: how many partitions take their first turn before this one.
        pub rate_slot: u32 = 15 [internal],
        /// CREATE: the items follow with APPEND, and none is executed before START.
        pub is_selecting: bool = 16 [internal],
        /// CREATED and APPENDED on the origin: when it cancels a selection that has not continued, epoch milliseconds.
        pub deadline_ms: i64 = 17 [internal],
        /// APPENDED: the items that this partition has now.
        pub item_count: u32 = 18 [internal],
        /// A modification in which each item has its own plan.
        pub is_correction: bool = 19 [internal],
        /// CREATE and CREATED of a correction: the plans.
        pub corrections: Vec<Correction> = 20 [hidden],
    }

    /// The changes to one call hierarchy. Either all of them are applied, or none.
    #[no_export]
    pub struct Correction {
        /// The item of the batch operation.
        pub process_instance_key: Key = 1,
        /// The process instances that it depends on or changes.
        pub instances: Vec<CorrectedInstance> = 2,
        /// The sender has seen a change that the expected state does not cover, so the item fails.
        pub is_stale: bool = 3,
    }

    /// The state in which a correction expects a process instance, and its changes.
    #[no_export]
    pub struct CorrectedInstance {
        /// The process instance.
        pub process_instance_key: Key = 1,
        /// Expected: exactly these element instances are active inside it.
        pub active_keys: Vec<Key> = 2,
        /// Expected: the variables that these scopes see. Null also matches a missing variable.
        pub expected: Vec<VariableDocumentRecord> = 3,
        /// Applied first, in all instances.
        pub migration: Option<Box<ProcessInstanceMigrationRecord>> = 4,
        /// Applied second.
        pub writes: Vec<VariableDocumentRecord> = 5,
        /// Applied last.
        pub modification: Option<Box<ProcessInstanceModificationRecord>> = 6,
        /// Expected: no worker has activated the jobs of these element instances.
        pub unactivated_keys: Vec<Key> = 7,
        /// Expected: its process definition. 0 for any.
        pub process_definition_key: Key = 8,
    }

    /// A process instance that an evaluation of conditions started.
    pub struct StartedInstance {
        /// Process definition.
        pub process_definition_key: Key = 1,
        /// Process instance.
        pub process_instance_key: Key = 2,
    }

    /// Intents of CONDITIONAL_EVALUATION.
    pub enum ConditionalEvaluationIntent: u8 { Evaluate = 0, Evaluated = 1 }

    /// Value of CONDITIONAL_EVALUATION: starts the processes whose conditional start event holds.
    pub struct ConditionalEvaluationRecord {
        /// Only this process definition; 0 means the latest version of each.
        pub process_definition_key: Key = 1,
        /// Variables that the conditions are evaluated with, and that the instances get.
        pub variables: Bytes = 2 [document, counted],
        /// EVALUATED: the instances.
        pub started: Vec<StartedInstance> = 3 [name = "processInstances"],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 4 [tenant],
    }
}

impl BatchOperationRecord {
    /// The same without its items and their plans.
    #[must_use]
    pub fn without_items(&self) -> Self {
        Self { item_keys: Vec::new(), corrections: Vec::new(), ..self.clone() }
    }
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
