//! Deployments, process definitions, deletion and distribution.

use bytes::Bytes;

use crate::fields::Field;
use crate::payload::names_of;
use crate::{
    AgentDefinitionRecord, BatchOperationRecord, DecisionMetadata, DecisionRequirementsMetadata,
    FormMetadata, HistoryType, Key, PartitionId, ResourceMetadata,
};

/// One file of a deployment.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ResourceRecord {
    /// File name as the client sent it.
    #[prost(string, tag = "1")]
    pub name: String,
    /// Content.
    #[prost(bytes = "bytes", tag = "2")]
    pub content: Bytes,
}

/// A process definition that a deployment made or found again.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessMetadata {
    /// Process id.
    #[prost(string, tag = "1")]
    pub bpmn_process_id: String,
    /// Version, from 1.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// File that it came from.
    #[prost(string, tag = "4")]
    pub resource_name: String,
    /// Checksum of the file.
    #[prost(bytes = "bytes", tag = "5")]
    pub checksum: Bytes,
    /// It was there already.
    #[prost(bool, tag = "6")]
    pub duplicate: bool,
    /// Version tag of the model, empty when none.
    #[prost(string, tag = "7")]
    pub version_tag: String,
    /// The agents of a new version.
    #[prost(message, repeated, tag = "8")]
    pub agent_definitions: Vec<AgentDefinitionRecord>,
    /// Its start events wait for the resumption of an import. A duplicate has this only if its hold changes.
    #[prost(message, optional, boxed, tag = "9")]
    pub hold: Option<Box<crate::DefinitionHoldRecord>>,
}

/// Value of DEPLOYMENT.
#[derive(Clone, PartialEq, prost::Message)]
pub struct DeploymentRecord {
    /// Files.
    #[prost(message, repeated, tag = "1")]
    pub resources: Vec<ResourceRecord>,
    /// Processes, in the order of the files.
    #[prost(message, repeated, tag = "2")]
    pub processes: Vec<ProcessMetadata>,
    /// The deployment itself.
    #[prost(uint64, tag = "3")]
    pub deployment_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "4")]
    pub tenant_id: String,
    /// Decisions, in the order of the files.
    #[prost(message, repeated, tag = "5")]
    pub decisions: Vec<DecisionMetadata>,
    /// Decision requirements graphs, in the order of the files.
    #[prost(message, repeated, tag = "6")]
    pub decision_requirements: Vec<DecisionRequirementsMetadata>,
    /// CREATE: answer when all partitions have it, however long that takes.
    #[prost(bool, tag = "7")]
    pub awaits_all_partitions: bool,
    /// Forms, in the order of the files.
    #[prost(message, repeated, tag = "8")]
    pub forms: Vec<FormMetadata>,
    /// Other files, in their order.
    #[prost(message, repeated, tag = "9")]
    pub other_resources: Vec<ResourceMetadata>,
    /// CREATED: what is odd about the files and did not stop their deployment.
    #[prost(string, repeated, tag = "10")]
    pub warnings: Vec<String>,
    /// The version numbers of another cluster, if it is an import.
    #[prost(message, optional, boxed, tag = "11")]
    pub import: Option<Box<crate::DeploymentImport>>,
    /// In a distribution: the subscriptions of the message start events that it has opened on the deployment partition.
    #[prost(message, repeated, tag = "12")]
    pub start_subscriptions: Vec<crate::MessageStartEventSubscriptionRecord>,
}

/// Value of PROCESS.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessRecord {
    /// Process id.
    #[prost(string, tag = "1")]
    pub bpmn_process_id: String,
    /// Version, from 1.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// File that it came from.
    #[prost(string, tag = "4")]
    pub resource_name: String,
    /// The file's content; empty on deletion.
    #[prost(bytes = "bytes", tag = "5")]
    pub resource: Bytes,
    /// Checksum of the file.
    #[prost(bytes = "bytes", tag = "6")]
    pub checksum: Bytes,
    /// Deployment that made it.
    #[prost(uint64, tag = "7")]
    pub deployment_key: Key,
    /// Version tag, empty when none.
    #[prost(string, tag = "8")]
    pub version_tag: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "9")]
    pub tenant_id: String,
    /// Its agents.
    #[prost(message, repeated, tag = "10")]
    pub agent_definitions: Vec<AgentDefinitionRecord>,
}

/// Value of RESOURCE_DELETION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ResourceDeletionRecord {
    /// The definition to delete.
    #[prost(uint64, tag = "1")]
    pub resource_key: Key,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "2")]
    pub tenant_id: String,
    /// Whether the definition and its instances are deleted from the history too.
    #[prost(bool, tag = "3")]
    pub delete_history: bool,
    /// The definition's id, if the gateway found it in the history. The state may not have it any more.
    #[prost(string, tag = "4")]
    pub resource_id: String,
    /// The type of that definition.
    #[prost(enumeration = "HistoryType", tag = "5")]
    pub resource_type: i32,
    /// The operation that deletes its instances. Only the client's command has the items.
    #[prost(message, optional, boxed, tag = "6")]
    pub batch_operation: Option<Box<BatchOperationRecord>>,
    /// In a distribution: the subscriptions of the message start events that it has opened on the deployment partition.
    #[prost(message, repeated, tag = "7")]
    pub start_subscriptions: Vec<crate::MessageStartEventSubscriptionRecord>,
}

impl ResourceDeletionRecord {
    /// The type of the definition that the gateway found in the history, if any.
    #[must_use]
    pub fn type_in_history(&self) -> Option<HistoryType> {
        (self.delete_history && !self.resource_id.is_empty()).then(|| self.resource_type())
    }
}

/// Value of COMMAND_DISTRIBUTION: a command on its way to the other partitions. The key of the
/// record is the distribution's; the receiver knows a second delivery by it.
#[derive(Clone, PartialEq, prost::Message)]
pub struct CommandDistributionRecord {
    /// Receiving partition; 0 on STARTED and FINISHED.
    #[prost(uint32, tag = "1")]
    pub partition_id: PartitionId,
    /// Value type number of the command.
    #[prost(uint32, tag = "2")]
    pub value_type: u32,
    /// Intent number of the command.
    #[prost(uint32, tag = "3")]
    pub intent: u32,
    /// Encoded value of the command (STARTED only).
    #[prost(bytes = "bytes", tag = "4")]
    pub command: Bytes,
    /// Key of the command.
    #[prost(uint64, tag = "5")]
    pub command_key: Key,
    /// DISTRIBUTING: the distribution to the same receiver before this one, 0 when there was none.
    #[prost(uint64, tag = "6")]
    pub predecessor: Key,
    /// SKIPPED: what the command is about. Later distributions with one of these topics wait for it.
    #[prost(string, repeated, tag = "7")]
    pub topics: Vec<String>,
    /// ACKNOWLEDGE: the distributions that it does not stand for, ascending.
    #[prost(uint64, repeated, tag = "8")]
    pub skipped: Vec<Key>,
}

crate::fields::fields! {
    ResourceRecord {
        name "resourceName",
        content "resource",
    }
    ProcessMetadata {
        bpmn_process_id "bpmnProcessId",
        version "version",
        version_tag "versionTag",
        process_definition_key "processDefinitionKey",
        resource_name "resourceName",
        checksum "checksum",
        duplicate "duplicate",
    } {
        agent_definitions "agentDefinitions",
        hold "hold",
    }
    DeploymentRecord {
        resources "resources",
        processes "processesMetadata",
        decisions "decisionsMetadata",
        decision_requirements "decisionRequirementsMetadata",
        forms "formMetadata",
        other_resources "resourceMetadata",
        deployment_key "deploymentKey",
        tenant_id "tenantId": Tenant,
    } {
        start_subscriptions "startSubscriptions",
        awaits_all_partitions "awaitsAllPartitions",
        warnings "warnings",
        import "import",
    }
    ProcessRecord {
        bpmn_process_id "bpmnProcessId",
        version "version",
        version_tag "versionTag",
        process_definition_key "processDefinitionKey",
        resource_name "resourceName",
        resource "resource",
        checksum "checksum",
        + "duplicate" Field::Flag(false),
        deployment_key "deploymentKey",
        tenant_id "tenantId": Tenant,
    } {
        agent_definitions "agentDefinitions",
    }
    ResourceDeletionRecord {
        resource_key "resourceKey",
        tenant_id "tenantId": Tenant,
    } {
        delete_history "deleteHistory",
        resource_id "resourceId",
        resource_type "resourceType": HistoryType,
        batch_operation "batchOperation",
        start_subscriptions "startSubscriptions",
    }
    CommandDistributionRecord {
        partition_id "partitionId",
        + "queueId" Field::Record(None),
        value_type "valueType": Apart,
        + "valueType" Field::Text(names_of(*value_type, *intent).0),
        intent "intent": Apart,
        + "intent" Field::Text(names_of(*value_type, *intent).1),
        command "commandValue": Apart,
        + "commandValue" Field::Command(*value_type, *intent, command),
    } {
        command_key "commandKey",
        predecessor "predecessor",
        topics "topics",
        skipped "skipped",
    }
}
