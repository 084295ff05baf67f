//! Deployments, forms and other deployed files.

use crate::batch_operations::CreatedBatchOperation;
use crate::{File, Key, OperationReference};

requests! {
    #[derive(Default)]
    pub struct Deletion {
        #[serde(default)]
        pub operation_reference: OperationReference,
        /// Also deletes a process definition or decision requirements graph from the history, with its instances.
        pub delete_history: Option<bool>,
    }
}

forms! {
    pub struct DeploymentForm {
        pub resources: Vec<File>,
        #[serde(default)]
        pub tenant_id: String,
    }
}

responses! {
    pub struct Deployment {
        pub deployment_key: Key,
        pub tenant_id: String,
        pub deployments: Vec<DeploymentEntry>,
        /// A Skep extension, omitted when empty.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub warnings: Vec<String>,
    }

    /// One field is set, and the others are null.
    pub struct DeploymentEntry {
        pub process_definition: Option<DeployedProcess>,
        pub decision_definition: Option<DeployedDecision>,
        pub decision_requirements: Option<DeployedDecisionRequirements>,
        pub form: Option<DeployedForm>,
        pub resource: Option<DeployedResource>,
    }

    pub struct DeployedProcess {
        pub process_definition_id: String,
        pub process_definition_version: i64,
        pub resource_name: String,
        pub tenant_id: String,
        pub process_definition_key: Key,
    }

    pub struct DeployedDecision {
        pub decision_definition_id: String,
        pub version: i64,
        pub name: String,
        pub tenant_id: String,
        pub decision_requirements_id: String,
        pub decision_definition_key: Key,
        pub decision_requirements_key: Key,
    }

    pub struct DeployedDecisionRequirements {
        pub decision_requirements_id: String,
        pub decision_requirements_name: String,
        pub version: i64,
        pub resource_name: String,
        pub tenant_id: String,
        pub decision_requirements_key: Key,
    }

    pub struct DeployedForm {
        pub form_id: String,
        pub version: i64,
        pub resource_name: String,
        pub tenant_id: String,
        pub form_key: Key,
    }

    pub struct DeployedResource {
        pub resource_id: String,
        pub resource_name: String,
        pub version: i64,
        pub tenant_id: String,
        pub resource_key: Key,
    }

    pub struct ResourceDeletion {
        pub resource_key: Key,
        pub batch_operation: Option<CreatedBatchOperation>,
    }

    pub struct ResourceMetadata {
        pub resource_name: String,
        pub version: i64,
        pub version_tag: Option<String>,
        pub resource_id: String,
        pub tenant_id: String,
        pub resource_key: Key,
    }

    pub struct Form {
        pub tenant_id: String,
        pub form_id: String,
        /// JSON text.
        pub schema: String,
        pub version: i64,
        pub form_key: Key,
    }
}
