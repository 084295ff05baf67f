//! Imports and exports of running process instances and their definitions. A Skep extension.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Key;
use crate::hierarchy::{DefinitionType, Hierarchy, MovedMessage, StartTimer, VersionedDeployment};

documents! {
    InstanceImport {
        /// A name of your choice for the system that the instances come from. With their keys, it makes imports idempotent.
        source: String,
        hierarchies: Vec<Hierarchy>,
    } {
        tenant_id: String,
        /// Validate, and change nothing.
        dry_run: bool,
    }

    DeploymentImport {
        deployment: VersionedDeployment,
    } {
        /// The import whose resumption opens the start events. Without it, they open at once.
        source: String,
        tenant_id: String,
        /// Validate, and change nothing.
        dry_run: bool,
    }

    MessageImport {
        source: String,
        messages: Vec<MovedMessage>,
    } {
        tenant_id: String,
        /// Validate, and change nothing.
        dry_run: bool,
    }

    ImportResumption {
        source: String,
    } {
        tenant_id: String,
    }

    ImportReadback {
        source: String,
        /// Of root process instances.
        source_keys: Vec<String>,
    } {
        tenant_id: String,
    }

    SuspendedImports {
        source: String,
    } {
        tenant_id: String,
        /// The `next` of the previous page.
        after: Option<Key>,
    }

    InstanceExport {} {
        tenant_id: String,
        /// Only the hierarchies whose root is an instance of this process.
        process_definition_id: String,
        /// The `next` of the previous page.
        after: Option<Key>,
    }

    TenantPage {} {
        tenant_id: String,
        /// The `next` of the previous page.
        after: Option<Key>,
    }

    DeploymentExport {} {
        tenant_id: String,
        /// The `next` of the previous page.
        after: Option<Key>,
    }
}

/// `VALID`: a dry run would import it. `DUPLICATE`: an earlier request has imported it. `MISSING_DEFINITION`: it is
/// rejected, because a process, form or resource is not deployed. `RETRY`: send it again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ImportStatus {
    Imported,
    Valid,
    Duplicate,
    #[default]
    Rejected,
    MissingDefinition,
    Retry,
}

responses! {
    pub struct ImportResult {
        pub source_key: String,
        pub status: ImportStatus,
        /// The key of the root process instance here; null for a message.
        pub process_instance_key: Option<Key>,
        /// Why it was not imported.
        pub reason: Option<String>,
        /// The absent values that the engine has derived from the model.
        pub derived: Vec<String>,
        pub warnings: Vec<String>,
    }

    pub struct ImportedDeployment {
        pub definitions: Vec<ImportedDefinition>,
        pub warnings: Vec<String>,
    }

    pub struct ImportedDefinition {
        pub r#type: DefinitionType,
        pub id: String,
        pub version: u32,
        /// Null for a new definition in a dry run.
        pub key: Option<Key>,
        /// This version was deployed already, with the same content.
        pub is_duplicate: bool,
        /// It is a duplicate whose start events are still closed, and the request has another schedule for them.
        pub updates_start_events: bool,
    }

    pub struct ResumedImports {
        /// The call hierarchies that this request has resumed. Repeat it until that is 0.
        pub resumed: i64,
        /// The process definitions that no longer wait for the resumption.
        pub resumed_definitions: i64,
    }

    pub struct HoldPage {
        /// It may be empty although more follows.
        pub items: Vec<DefinitionHold>,
        /// Null on the last page.
        pub next: Option<Key>,
    }

    /// An imported process definition whose start events are closed.
    pub struct DefinitionHold {
        pub process_definition_key: Key,
        pub process_definition_id: String,
        pub process_definition_version: u32,
        /// The import whose resumption it waits for. Null after that: only a new version has start events again.
        pub source: Option<String>,
        /// The resumption does not open its start events.
        pub stays_closed: bool,
        pub start_timers: Vec<StartTimer>,
    }

    pub struct MessagePage {
        /// It may be empty although more follows.
        pub items: Vec<ExportedMessage>,
        /// Null on the last page.
        pub next: Option<Key>,
    }

    pub struct ExportedMessage {
        pub message: MovedMessage,
        /// What an import will not restore.
        pub warnings: Vec<String>,
    }

    pub struct HierarchyPage {
        /// It may be empty although more follows.
        pub items: Vec<ExportedHierarchy>,
        /// Null on the last page.
        pub next: Option<Key>,
    }

    pub struct ExportedHierarchy {
        /// Of the root; null for a source key that was not imported.
        pub process_instance_key: Option<Key>,
        /// Null in an export.
        pub source_key: Option<String>,
        pub hierarchy: Option<Hierarchy>,
        /// Why there is no hierarchy, or what it leaves out.
        pub reason: Option<String>,
    }

    pub struct DeploymentPage {
        /// The oldest first. It may be empty although more follows.
        pub items: Vec<VersionedDeployment>,
        /// Null on the last page.
        pub next: Option<Key>,
    }
}
