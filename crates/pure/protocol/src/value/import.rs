//! Imports of running process instances and their definitions (ADR 60).

use bytes::Bytes;

use crate::{Key, MessageRecord, MessageStartEventSubscriptionRecord};

/// Value of PROCESS_INSTANCE_IMPORT.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceImportRecord {
    /// The name of the system that the instance comes from.
    #[prost(string, tag = "1")]
    pub source: String,
    /// The key of the root process instance there.
    #[prost(string, tag = "2")]
    pub source_key: String,
    /// Its key here.
    #[prost(uint64, tag = "3")]
    pub process_instance_key: Key,
    /// Process id of the root.
    #[prost(string, tag = "4")]
    pub bpmn_process_id: String,
    /// Process definition of the root.
    #[prost(uint64, tag = "5")]
    pub process_definition_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "6")]
    pub tenant_id: String,
    /// IMPORT: an encoded [`crate::hierarchy::Hierarchy`]. The log has the command without it.
    #[prost(bytes = "bytes", tag = "7")]
    pub hierarchy: Bytes,
    /// IMPORT: only respond with the outcome, and log nothing.
    #[prost(bool, tag = "8")]
    pub is_dry_run: bool,
    /// In a response: an earlier command has imported it.
    #[prost(bool, tag = "9")]
    pub is_duplicate: bool,
    /// The values that the engine has derived from the model.
    #[prost(string, repeated, tag = "10")]
    pub derived: Vec<String>,
    /// What may not be intended.
    #[prost(string, repeated, tag = "11")]
    pub warnings: Vec<String>,
    /// The start of the root in the source, epoch milliseconds; 0 if it is unknown.
    #[prost(int64, tag = "12")]
    pub started_ms: i64,
    /// The correlation key of the message that started the root.
    #[prost(string, tag = "13")]
    pub correlation_key: String,
    /// Elements after which the root is terminated.
    #[prost(string, repeated, tag = "14")]
    pub terminate_after_element_ids: Vec<String>,
    /// The instances that RESUME resumes: those that are not suspended in the source. In its response, the roots.
    #[prost(uint64, repeated, tag = "15")]
    pub resumed_keys: Vec<Key>,
    /// IMPORT: the input mappings have not run in the source, so they set the local variables that an element lacks.
    #[prost(bool, tag = "16")]
    pub maps_inputs: bool,
    /// In a response to RESUME: the process definitions whose hold has ended. It has resumed no instance then.
    #[prost(uint64, repeated, tag = "17")]
    pub released_keys: Vec<Key>,
}

/// What an imported key names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum ImportedKind {
    ProcessInstance = 0,
    ElementInstance = 1,
    Job = 2,
    UserTask = 3,
    Incident = 4,
}

impl ImportedKind {
    /// The names that clients and exporters see, by number.
    pub const NAMES: &[&str] =
        &["PROCESS_INSTANCE", "ELEMENT_INSTANCE", "JOB", "USER_TASK", "INCIDENT"];

    /// Its name.
    #[must_use]
    pub fn name(self) -> &'static str {
        Self::NAMES.get(self as usize).copied().unwrap_or_default()
    }
}

/// Value of IMPORTED_KEY: the origin of the entity with the record's key. It follows the event that creates that entity.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ImportedKeyRecord {
    /// What the key names.
    #[prost(enumeration = "ImportedKind", tag = "1")]
    pub kind: i32,
    /// The name of the system that the entity comes from.
    #[prost(string, tag = "2")]
    pub source: String,
    /// Its key there; empty if the import has given none.
    #[prost(string, tag = "3")]
    pub source_key: String,
    /// When it was created there, epoch milliseconds; 0 if that is unknown.
    #[prost(int64, tag = "4")]
    pub started_ms: i64,
    /// The element instance that it is or belongs to.
    #[prost(uint64, tag = "5")]
    pub element_instance_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "6")]
    pub process_instance_key: Key,
    /// Process definition.
    #[prost(uint64, tag = "7")]
    pub process_definition_key: Key,
    /// Process id.
    #[prost(string, tag = "8")]
    pub bpmn_process_id: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "9")]
    pub tenant_id: String,
}

/// What has versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum VersionedKind {
    Process = 0,
    DecisionRequirements = 1,
    Decision = 2,
    Form = 3,
    Resource = 4,
}

impl VersionedKind {
    /// Its name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Process => "process",
            Self::DecisionRequirements => "decision requirements graph",
            Self::Decision => "decision",
            Self::Form => "form",
            Self::Resource => "resource",
        }
    }
}

/// The version number that a definition has in the source.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ImportedVersion {
    /// What it is.
    #[prost(enumeration = "VersionedKind", tag = "1")]
    pub kind: i32,
    /// Its id in the file.
    #[prost(string, tag = "2")]
    pub id: String,
    /// From 1.
    #[prost(uint32, tag = "3")]
    pub version: u32,
    /// It is not the latest version of its process, so it opens no start events.
    #[prost(bool, tag = "4")]
    pub is_superseded: bool,
    /// In an export: the source keeps it only for its running instances.
    #[prost(bool, tag = "5")]
    pub is_deleted: bool,
    /// The process is suspended in the source, so its start events stay closed after the resumption.
    #[prost(bool, tag = "6")]
    pub is_suspended: bool,
    /// What the source knows of its timer start events.
    #[prost(message, repeated, tag = "7")]
    pub start_timers: Vec<StartTimer>,
}

/// The schedule of a timer start event in the source.
#[derive(Clone, PartialEq, prost::Message)]
pub struct StartTimer {
    /// The start event.
    #[prost(string, tag = "1")]
    pub element_id: String,
    /// It has fired for the last time.
    #[prost(bool, tag = "2")]
    pub is_closed: bool,
    /// Its next firing, epoch milliseconds.
    #[prost(int64, optional, tag = "3")]
    pub due_date_ms: Option<i64>,
    /// The due date before a client changed it.
    #[prost(int64, optional, tag = "4")]
    pub original_due_date_ms: Option<i64>,
    /// From when the intervals of a cycle are counted.
    #[prost(int64, optional, tag = "5")]
    pub counted_from_ms: Option<i64>,
    /// The firings that are left: -1 for no end, and 0 if that is unknown.
    #[prost(int32, tag = "6")]
    pub repetitions: i32,
    /// The firings so far.
    #[prost(uint32, tag = "7")]
    pub firings: u32,
}

/// Value of DEFINITION_HOLD: an imported process definition whose start events are closed (ADR 70).
#[derive(Clone, PartialEq, prost::Message)]
pub struct DefinitionHoldRecord {
    /// The definition.
    #[prost(uint64, tag = "1")]
    pub process_definition_key: Key,
    /// Its process id.
    #[prost(string, tag = "2")]
    pub bpmn_process_id: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "3")]
    pub tenant_id: String,
    /// The import whose resumption it waits for; empty after that.
    #[prost(string, tag = "4")]
    pub source: String,
    /// The resumption does not open its start events.
    #[prost(bool, tag = "5")]
    pub stays_closed: bool,
    /// See [`ImportedVersion::start_timers`].
    #[prost(message, repeated, tag = "6")]
    pub start_timers: Vec<StartTimer>,
    /// The time of the import, epoch milliseconds. Earlier firings count as those of the source.
    #[prost(int64, tag = "7")]
    pub imported_ms: i64,
    /// RELEASE: the subscriptions of the message start events on the deployment partition.
    #[prost(message, repeated, tag = "8")]
    pub start_subscriptions: Vec<MessageStartEventSubscriptionRecord>,
    /// The version of the definition.
    #[prost(uint32, tag = "9")]
    pub version: u32,
}

/// Value of MESSAGE_IMPORT: a message from the buffer of another cluster.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MessageImportRecord {
    /// The name of the system that the message comes from.
    #[prost(string, tag = "1")]
    pub source: String,
    /// Its key there.
    #[prost(string, tag = "2")]
    pub source_key: String,
    /// IMPORT: the message, with its deadline.
    #[prost(message, optional, tag = "3")]
    pub message: Option<MessageRecord>,
    /// The processes that have taken it.
    #[prost(string, repeated, tag = "4")]
    pub correlated_process_ids: Vec<String>,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "5")]
    pub tenant_id: String,
    /// IMPORT: only respond with the outcome, and log nothing.
    #[prost(bool, tag = "6")]
    pub is_dry_run: bool,
    /// In a response: there was nothing to do.
    #[prost(bool, tag = "7")]
    pub is_duplicate: bool,
    /// What may not be intended.
    #[prost(string, repeated, tag = "8")]
    pub warnings: Vec<String>,
}

/// The part of a deployment that makes it an import: only the listed definitions are deployed, with these versions.
#[derive(Clone, PartialEq, prost::Message)]
pub struct DeploymentImport {
    /// The definitions.
    #[prost(message, repeated, tag = "1")]
    pub versions: Vec<ImportedVersion>,
    /// Only respond with the outcome, and log nothing.
    #[prost(bool, tag = "2")]
    pub is_dry_run: bool,
    /// The import whose resumption opens the start events; empty if they open at once.
    #[prost(string, tag = "3")]
    pub source: String,
}

impl DeploymentImport {
    /// The entry of a definition.
    #[must_use]
    pub fn find(&self, kind: VersionedKind, id: &str) -> Option<&ImportedVersion> {
        self.versions.iter().find(|it| it.kind == kind as i32 && it.id == id)
    }
}

crate::fields::fields! {
    ProcessInstanceImportRecord {
        source "source",
        source_key "sourceKey",
        process_instance_key "processInstanceKey",
        bpmn_process_id "bpmnProcessId",
        process_definition_key "processDefinitionKey",
        derived "derived",
        warnings "warnings",
        tenant_id "tenantId": Tenant,
    } {
        hierarchy "hierarchy",
        is_dry_run "dryRun",
        is_duplicate "duplicate",
        started_ms "startDate",
        correlation_key "correlationKey",
        terminate_after_element_ids "terminateAfter",
        resumed_keys "resumedKeys",
        maps_inputs "mapsInputs",
        released_keys "releasedKeys",
    }
    ImportedKeyRecord {
        kind "type": ImportedKind,
        source "source",
        source_key "sourceKey",
        started_ms "startDate",
        element_instance_key "elementInstanceKey",
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        bpmn_process_id "bpmnProcessId",
        tenant_id "tenantId": Tenant,
    }
    ImportedVersion {
        kind "type": VersionedKind,
        id "id",
        version "version",
        is_superseded "superseded",
        is_deleted "deleted",
        is_suspended "suspended",
        start_timers "startTimers",
    }
    StartTimer {
        element_id "elementId",
        is_closed "closed",
        due_date_ms "dueDate",
        original_due_date_ms "originalDueDate",
        counted_from_ms "countedFrom",
        repetitions "repetitions",
        firings "firings",
    }
    DefinitionHoldRecord {
        process_definition_key "processDefinitionKey",
        bpmn_process_id "bpmnProcessId",
        version "version",
        source "source",
        stays_closed "staysClosed",
        tenant_id "tenantId": Tenant,
    } {
        start_timers "startTimers",
        imported_ms "importDate",
        start_subscriptions "startSubscriptions",
    }
    MessageImportRecord {
        source "source",
        source_key "sourceKey",
        correlated_process_ids "correlatedProcessIds",
        tenant_id "tenantId": Tenant,
    } {
        message "message",
        is_dry_run "dryRun",
        is_duplicate "duplicate",
        warnings "warnings",
    }
    DeploymentImport {
        versions "versions",
        is_dry_run "dryRun",
        source "source",
    }
}
