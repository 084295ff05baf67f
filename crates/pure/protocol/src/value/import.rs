//! Imports of running process instances and their definitions (ADR 60).

use bytes::Bytes;

use crate::{Key, MessageRecord, MessageStartEventSubscriptionRecord};

crate::records! {
    /// Intents of PROCESS_INSTANCE_IMPORT.
    pub enum ProcessInstanceImportIntent: u8 {
        Import = 20, Imported = 21, Resume = 22, Resumed = 23,
    }

    /// Value of PROCESS_INSTANCE_IMPORT.
    pub struct ProcessInstanceImportRecord {
        /// The name of the system that the instance comes from.
        pub source: String = 1,
        /// The key of the root process instance there.
        pub source_key: String = 2,
        /// Its key here.
        pub process_instance_key: Key = 3,
        /// Process id of the root.
        pub bpmn_process_id: String = 4,
        /// Process definition of the root.
        pub process_definition_key: Key = 5,
        /// The values that the engine has derived from the model.
        pub derived: Vec<String> = 10,
        /// Warnings about what may be unintended.
        pub warnings: Vec<String> = 11,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 6 [tenant],
        /// IMPORT: an encoded [`crate::hierarchy::Hierarchy`]. The log has the command without it.
        pub hierarchy: Bytes = 7 [internal],
        /// IMPORT: only respond with the outcome, and log nothing.
        pub is_dry_run: bool = 8 [name = "dryRun", internal],
        /// In a response: an earlier command has imported it.
        pub is_duplicate: bool = 9 [name = "duplicate", internal],
        /// The start of the root in the source, epoch milliseconds; 0 if it is unknown.
        pub started_ms: i64 = 12 [name = "startDate", internal],
        /// The correlation key of the message that started the root.
        pub correlation_key: String = 13 [internal],
        /// Elements after which the root is terminated.
        pub terminate_after_element_ids: Vec<String> = 14 [name = "terminateAfter", internal],
        /// The instances that RESUME resumes: those that are not suspended in the source. In its response, the roots.
        pub resumed_keys: Vec<Key> = 15 [internal],
        /// IMPORT: the input mappings have not run in the source, so they set the local variables that an element lacks.
        pub maps_inputs: bool = 16 [internal],
        /// IMPORT: the hierarchy has a leased job, which a leader at level 3 would give to any worker.
        pub has_leased_job: bool = 18 [internal, requires = v4("importing a leased job")],
        /// In a response to RESUME: the process definitions whose hold has ended. It has resumed no instance then.
        pub released_keys: Vec<Key> = 17 [internal],
    }

    /// The kind of entity that an imported key identifies.
    pub enum ImportedKind: i32 {
        ProcessInstance = 0,
        ElementInstance = 1,
        Job = 2,
        UserTask = 3,
        Incident = 4,
    }

    /// Intents of IMPORTED_KEY.
    pub enum ImportedKeyIntent: u8 { Mapped = 20 }

    /// Value of IMPORTED_KEY: the origin of the entity with the record's key. It follows the event that creates that entity.
    pub struct ImportedKeyRecord {
        /// The kind of the entity.
        pub kind: i32 = 1 [name = "type", enum = ImportedKind],
        /// The name of the system that the entity comes from.
        pub source: String = 2 [counted],
        /// Its key there; empty if the import has given none.
        pub source_key: String = 3 [counted],
        /// When it was created there, epoch milliseconds; 0 if that is unknown.
        pub started_ms: i64 = 4 [name = "startDate"],
        /// The element instance that it is or belongs to.
        pub element_instance_key: Key = 5,
        /// Process instance.
        pub process_instance_key: Key = 6,
        /// Process definition.
        pub process_definition_key: Key = 7,
        /// Process id.
        pub bpmn_process_id: String = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
    }

    /// The kind of a versioned definition, with its name in error messages.
    pub enum VersionedKind: i32 {
        Process = 0 [name = "process"],
        DecisionRequirements = 1 [name = "decision requirements graph"],
        Decision = 2 [name = "decision"],
        Form = 3 [name = "form"],
        Resource = 4 [name = "resource"],
    }

    /// The version number that a definition has in the source.
    pub struct ImportedVersion {
        /// Its type.
        pub kind: i32 = 1 [name = "type", enum = VersionedKind],
        /// Its id in the file.
        pub id: String = 2,
        /// From 1.
        pub version: u32 = 3,
        /// It is not the latest version of its process, so it opens no start events.
        pub is_superseded: bool = 4 [name = "superseded"],
        /// In an export: the source keeps it only for its running instances.
        pub is_deleted: bool = 5 [name = "deleted"],
        /// The process is suspended in the source, so its start events stay closed after the resumption.
        pub is_suspended: bool = 6 [name = "suspended"],
        /// What the source knows of its timer start events.
        pub start_timers: Vec<StartTimer> = 7,
    }

    /// The schedule of a timer start event in the source.
    pub struct StartTimer {
        /// The start event.
        pub element_id: String = 1,
        /// It has fired for the last time.
        pub is_closed: bool = 2 [name = "closed"],
        /// Its next firing, epoch milliseconds.
        pub due_date_ms: Option<i64> = 3 [name = "dueDate"],
        /// The due date before a client changed it.
        pub original_due_date_ms: Option<i64> = 4 [name = "originalDueDate"],
        /// From when the intervals of a cycle are counted.
        pub counted_from_ms: Option<i64> = 5 [name = "countedFrom"],
        /// The firings that are left: -1 for no end, and 0 if that is unknown.
        pub repetitions: i32 = 6,
        /// The firings so far.
        pub firings: u32 = 7,
    }

    /// Intents of DEFINITION_HOLD. RELEASE carries a resumption to the other partitions.
    pub enum DefinitionHoldIntent: u8 { Updated = 20, Release = 21, Released = 22 }

    /// Value of DEFINITION_HOLD: an imported process definition whose start events are closed (ADR 70).
    pub struct DefinitionHoldRecord {
        /// The definition.
        pub process_definition_key: Key = 1,
        /// Its process id.
        pub bpmn_process_id: String = 2,
        /// The version of the definition.
        pub version: u32 = 9,
        /// The import whose resumption it waits for; empty after that.
        pub source: String = 4,
        /// The resumption does not open its start events.
        pub stays_closed: bool = 5,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 3 [tenant],
        /// See [`ImportedVersion::start_timers`].
        pub start_timers: Vec<StartTimer> = 6 [internal],
        /// The time of the import, epoch milliseconds. Earlier firings count as those of the source.
        pub imported_ms: i64 = 7 [name = "importDate", internal],
        /// RELEASE: the subscriptions of the message start events on the deployment partition.
        pub start_subscriptions: Vec<MessageStartEventSubscriptionRecord> = 8 [internal],
    }

    /// Intents of MESSAGE_IMPORT.
    pub enum MessageImportIntent: u8 { Import = 20, Imported = 21 }

    /// Value of MESSAGE_IMPORT: a message from the buffer of another cluster.
    pub struct MessageImportRecord {
        /// The name of the system that the message comes from.
        pub source: String = 1,
        /// Its key there.
        pub source_key: String = 2,
        /// The processes that have taken it.
        pub correlated_process_ids: Vec<String> = 4,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 5 [tenant],
        /// IMPORT: the message, with its deadline.
        pub message: Option<MessageRecord> = 3 [internal],
        /// IMPORT: only respond with the outcome, and log nothing.
        pub is_dry_run: bool = 6 [name = "dryRun", internal],
        /// In a response: there was nothing to do.
        pub is_duplicate: bool = 7 [name = "duplicate", internal],
        /// Warnings about what may be unintended.
        pub warnings: Vec<String> = 8 [internal],
    }

    /// The part of a deployment that makes it an import: only the listed definitions are deployed, with these versions.
    pub struct DeploymentImport {
        /// The definitions.
        pub versions: Vec<ImportedVersion> = 1,
        /// Only respond with the outcome, and log nothing.
        pub is_dry_run: bool = 2 [name = "dryRun"],
        /// The import whose resumption opens the start events; empty if they open at once.
        pub source: String = 3,
    }
}

impl DeploymentImport {
    /// The entry of a definition.
    #[must_use]
    pub fn find(&self, kind: VersionedKind, id: &str) -> Option<&ImportedVersion> {
        self.versions.iter().find(|it| it.kind == kind as i32 && it.id == id)
    }
}
