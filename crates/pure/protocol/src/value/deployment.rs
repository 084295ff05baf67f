//! Deployments, process definitions, deletion and distribution.

use bytes::Bytes;

use crate::fields::Field;
use crate::payload::names_of;
use crate::{
    AgentDefinitionRecord, BatchOperationRecord, DecisionMetadata, DecisionRequirementsMetadata,
    FormMetadata, HistoryType, Key, PartitionId, ResourceMetadata,
};

crate::records! {
    /// One file of a deployment.
    pub struct ResourceRecord {
        /// File name as the client sent it.
        pub name: String = 1 [name = "resourceName"],
        /// Content.
        pub content: Bytes = 2 [name = "resource"],
    }

    /// A process definition that a deployment has created, or found to be a duplicate.
    pub struct ProcessMetadata {
        /// Process id.
        pub bpmn_process_id: String = 1,
        /// Version, from 1.
        pub version: u32 = 2,
        /// Version tag of the model, empty when none.
        pub version_tag: String = 7,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// File that it came from.
        pub resource_name: String = 4,
        /// Checksum of the file.
        pub checksum: Bytes = 5,
        /// It is a duplicate of a deployed version.
        pub duplicate: bool = 6,
        /// The deployment that created it; for a duplicate an earlier one.
        pub deployment_key: Key = 10,
        "tenantId" => Field::RecordTenant,
        /// The agents of a new version.
        pub agent_definitions: Vec<AgentDefinitionRecord> = 8 [internal],
        /// Its start events wait for the resumption of an import. A duplicate has this only if its hold changes.
        pub hold: Option<Box<crate::DefinitionHoldRecord>> = 9 [internal],
    }

    /// Intents of DEPLOYMENT.
    pub enum DeploymentIntent: u8 {
        Create = 0, Created = 1, Distribute = 2, Distributed = 3, FullyDistributed = 4,
    }

    /// Value of DEPLOYMENT.
    pub struct DeploymentRecord {
        /// Files.
        pub resources: Vec<ResourceRecord> = 1,
        /// Processes, in the order of the files.
        pub processes: Vec<ProcessMetadata> = 2 [name = "processesMetadata"],
        /// Decisions, in the order of the files.
        pub decisions: Vec<DecisionMetadata> = 5 [name = "decisionsMetadata"],
        /// Decision requirements graphs, in the order of the files.
        pub decision_requirements: Vec<DecisionRequirementsMetadata> = 6 [name = "decisionRequirementsMetadata"],
        /// Forms, in the order of the files.
        pub forms: Vec<FormMetadata> = 8 [name = "formMetadata"],
        /// Other files, in their order.
        pub other_resources: Vec<ResourceMetadata> = 9 [name = "resourceMetadata"],
        /// The deployment itself.
        pub deployment_key: Key = 3,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 4 [tenant],
        /// In a distribution: the subscriptions of the message start events that it has opened on the deployment partition.
        pub start_subscriptions: Vec<crate::MessageStartEventSubscriptionRecord> = 12 [internal],
        /// CREATE: respond only when all partitions have it, without a timeout.
        pub awaits_all_partitions: bool = 7 [internal],
        /// CREATED: warnings about the files.
        pub warnings: Vec<String> = 10 [internal],
        /// The version numbers of another cluster, if it is an import.
        pub import: Option<Box<crate::DeploymentImport>> = 11 [internal],
    }

    /// Intents of PROCESS.
    pub enum ProcessIntent: u8 { Created = 0, Deleting = 1, Deleted = 2 }

    /// Value of PROCESS.
    pub struct ProcessRecord {
        /// Process id.
        pub bpmn_process_id: String = 1,
        /// Version, from 1.
        pub version: u32 = 2,
        /// Version tag, empty when none.
        pub version_tag: String = 8,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// File that it came from.
        pub resource_name: String = 4,
        /// The file's content; empty on deletion.
        pub resource: Bytes = 5 [counted],
        /// Checksum of the file.
        pub checksum: Bytes = 6,
        "duplicate" => Field::Flag(false),
        /// The deployment that created it.
        pub deployment_key: Key = 7,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
        /// Its agents.
        pub agent_definitions: Vec<AgentDefinitionRecord> = 10 [internal],
    }

    /// Intents of RESOURCE_DELETION.
    pub enum ResourceDeletionIntent: u8 { Delete = 0, Deleting = 1, Deleted = 2 }

    /// Value of RESOURCE_DELETION.
    pub struct ResourceDeletionRecord {
        /// The definition to delete.
        pub resource_key: Key = 1,
        /// Tenant; empty for the default one.
        pub tenant_id: String = 2 [tenant],
        /// Whether the definition and its instances are deleted from the history too.
        pub delete_history: bool = 3 [internal],
        /// The definition's id, if the gateway found it in the history. The state may not have it any more.
        pub resource_id: String = 4 [internal],
        /// The type of that definition.
        pub resource_type: i32 = 5 [enum = HistoryType, internal],
        /// The operation that deletes its instances. Only the client's command has the items.
        pub batch_operation: Option<Box<BatchOperationRecord>> = 6 [internal, counted],
        /// In a distribution: the subscriptions of the message start events that it has opened on the deployment partition.
        pub start_subscriptions: Vec<crate::MessageStartEventSubscriptionRecord> = 7 [internal],
    }

    /// Intents of COMMAND_DISTRIBUTION.
    pub enum CommandDistributionIntent: u8 {
        Started = 0, Distributing = 1, Acknowledge = 2, Acknowledged = 3, Finished = 4, Enqueued = 5,
        Received = 20, Skipped = 21, Discarded = 22,
    }

    /// Value of COMMAND_DISTRIBUTION: a command on its way to the other partitions. The key of the
    /// record is the distribution's; the receiver deduplicates by it.
    pub struct CommandDistributionRecord {
        /// Receiving partition; 0 on STARTED and FINISHED.
        pub partition_id: PartitionId = 1,
        "queueId" => Field::Record(None),
        /// Value type number of the command.
        pub value_type: u32 = 2 [hidden],
        "valueType" => Field::Text(names_of(self.value_type, self.intent).0),
        /// Intent number of the command.
        pub intent: u32 = 3 [hidden],
        "intent" => Field::Text(names_of(self.value_type, self.intent).1),
        /// Encoded value of the command (STARTED only).
        pub command: Bytes = 4 [hidden, counted],
        "commandValue" => Field::Command(self.value_type, self.intent, &self.command),
        /// Key of the command.
        pub command_key: Key = 5 [internal],
        /// DISTRIBUTING: the distribution to the same receiver before this one, 0 when there was none.
        pub predecessor: Key = 6 [internal],
        /// SKIPPED: what the command is about. Later distributions with one of these topics wait for it.
        pub topics: Vec<String> = 7 [internal],
        /// ACKNOWLEDGE: the distributions that it does not cover, ascending.
        pub skipped: Vec<Key> = 8 [internal],
    }
}

impl ResourceDeletionRecord {
    /// The type of the definition that the gateway found in the history, if any.
    #[must_use]
    pub fn type_in_history(&self) -> Option<HistoryType> {
        (self.delete_history && !self.resource_id.is_empty()).then(|| self.resource_type())
    }
}
