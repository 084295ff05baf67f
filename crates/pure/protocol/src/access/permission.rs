//! Resource types and permission types, by the names of the REST API.

use std::fmt;

macro_rules! named {
    ($($(#[$doc:meta])* $name:ident { $($variant:ident $text:literal,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        pub enum $name { $($variant,)* }

        impl $name {
            /// All values.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// All names, in the order of [`Self::ALL`].
            pub const NAMES: &[&str] = &[$($text,)*];

            /// The name in the API, in records and between nodes.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $text,)* }
            }

            /// The value with this name.
            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                match name { $($text => Some(Self::$variant),)* _ => None }
            }
        }
    )*};
}

named! {
    /// What an authorization is about.
    ResourceType {
        AuditLog "AUDIT_LOG", Authorization "AUTHORIZATION", Backup "BACKUP", Batch "BATCH",
        ClusterVariable "CLUSTER_VARIABLE", Component "COMPONENT", DecisionDefinition "DECISION_DEFINITION",
        DecisionRequirementsDefinition "DECISION_REQUIREMENTS_DEFINITION", Document "DOCUMENT",
        Exporter "EXPORTER", Expression "EXPRESSION", GlobalListener "GLOBAL_LISTENER", Group "GROUP",
        MappingRule "MAPPING_RULE", Message "MESSAGE", ProcessDefinition "PROCESS_DEFINITION",
        Resource "RESOURCE", Role "ROLE", Secret "SECRET", System "SYSTEM", Tenant "TENANT", User "USER",
        UserTask "USER_TASK",
    }
    /// What an authorization allows.
    PermissionType {
        Access "ACCESS", CancelProcessInstance "CANCEL_PROCESS_INSTANCE", Claim "CLAIM",
        ClaimUserTask "CLAIM_USER_TASK", Complete "COMPLETE", CompleteUserTask "COMPLETE_USER_TASK",
        Create "CREATE",
        CreateBatchOperationCancelProcessInstance "CREATE_BATCH_OPERATION_CANCEL_PROCESS_INSTANCE",
        CreateBatchOperationDeleteDecisionDefinition "CREATE_BATCH_OPERATION_DELETE_DECISION_DEFINITION",
        CreateBatchOperationDeleteDecisionInstance "CREATE_BATCH_OPERATION_DELETE_DECISION_INSTANCE",
        CreateBatchOperationDeleteProcessDefinition "CREATE_BATCH_OPERATION_DELETE_PROCESS_DEFINITION",
        CreateBatchOperationDeleteProcessInstance "CREATE_BATCH_OPERATION_DELETE_PROCESS_INSTANCE",
        CreateBatchOperationMigrateProcessInstance "CREATE_BATCH_OPERATION_MIGRATE_PROCESS_INSTANCE",
        CreateBatchOperationModifyProcessInstance "CREATE_BATCH_OPERATION_MODIFY_PROCESS_INSTANCE",
        CreateBatchOperationResolveIncident "CREATE_BATCH_OPERATION_RESOLVE_INCIDENT",
        CreateBatchOperationSuspendProcessInstance "CREATE_BATCH_OPERATION_SUSPEND_PROCESS_INSTANCE",
        CreateBatchOperationUpdateJob "CREATE_BATCH_OPERATION_UPDATE_JOB",
        CreateDecisionInstance "CREATE_DECISION_INSTANCE", CreateProcessInstance "CREATE_PROCESS_INSTANCE",
        CreateTaskListener "CREATE_TASK_LISTENER", Delete "DELETE",
        DeleteDecisionInstance "DELETE_DECISION_INSTANCE", DeleteDrd "DELETE_DRD", DeleteForm "DELETE_FORM",
        DeleteProcess "DELETE_PROCESS", DeleteProcessInstance "DELETE_PROCESS_INSTANCE",
        DeleteResource "DELETE_RESOURCE", DeleteTaskListener "DELETE_TASK_LISTENER", Evaluate "EVALUATE",
        ModifyProcessInstance "MODIFY_PROCESS_INSTANCE", Pause "PAUSE", Read "READ",
        ReadDecisionDefinition "READ_DECISION_DEFINITION", ReadDecisionInstance "READ_DECISION_INSTANCE",
        ReadJobMetric "READ_JOB_METRIC", ReadProcessDefinition "READ_PROCESS_DEFINITION",
        ReadProcessInstance "READ_PROCESS_INSTANCE", ReadTaskListener "READ_TASK_LISTENER",
        ReadUsageMetric "READ_USAGE_METRIC", ReadUserTask "READ_USER_TASK", Restore "RESTORE", Reveal "REVEAL",
        SuspendProcessInstance "SUSPEND_PROCESS_INSTANCE", Update "UPDATE",
        UpdateProcessInstance "UPDATE_PROCESS_INSTANCE", UpdateTaskListener "UPDATE_TASK_LISTENER",
        UpdateUserTask "UPDATE_USER_TASK",
    }
}

impl ResourceType {
    /// The permission types that exist for this resource type.
    #[must_use]
    #[rustfmt::skip]
    pub fn permission_types(self) -> &'static [PermissionType] {
        use PermissionType::*;
        match self {
            Self::AuditLog => &[Read],
            Self::Authorization => &[Create, Read, Update, Delete],
            Self::Backup => &[Create, Read, Delete, Restore],
            Self::Batch => &[Create, Read, Update, CreateBatchOperationCancelProcessInstance,
                CreateBatchOperationDeleteProcessInstance, CreateBatchOperationMigrateProcessInstance,
                CreateBatchOperationModifyProcessInstance, CreateBatchOperationResolveIncident,
                CreateBatchOperationDeleteProcessDefinition, CreateBatchOperationDeleteDecisionDefinition,
                CreateBatchOperationDeleteDecisionInstance, CreateBatchOperationSuspendProcessInstance,
                CreateBatchOperationUpdateJob],
            Self::ClusterVariable => &[Create, Read, Update, Delete],
            Self::Component => &[Access],
            Self::DecisionDefinition => &[ReadDecisionDefinition, CreateDecisionInstance, ReadDecisionInstance,
                DeleteDecisionInstance],
            Self::DecisionRequirementsDefinition => &[Read],
            Self::Document => &[Create, Read, Delete],
            Self::Exporter => &[Pause],
            Self::Expression => &[Evaluate],
            Self::GlobalListener => &[CreateTaskListener, ReadTaskListener, UpdateTaskListener, DeleteTaskListener],
            Self::Group => &[Create, Read, Update, Delete],
            Self::MappingRule => &[Create, Read, Update, Delete],
            Self::Message => &[Create, Read, Delete],
            Self::ProcessDefinition => &[ReadProcessDefinition, CreateProcessInstance, ReadProcessInstance,
                UpdateProcessInstance, ModifyProcessInstance, CancelProcessInstance, DeleteProcessInstance,
                SuspendProcessInstance, ReadUserTask, UpdateUserTask, ClaimUserTask, CompleteUserTask, Restore],
            Self::Resource => &[Create, Read, DeleteProcess, DeleteDrd, DeleteForm, DeleteResource],
            Self::Role => &[Create, Read, Update, Delete],
            Self::Secret => &[Read, Reveal],
            Self::System => &[Read, Update, ReadUsageMetric, ReadJobMetric],
            Self::Tenant => &[Create, Read, Update, Delete],
            Self::User => &[Create, Read, Update, Delete],
            Self::UserTask => &[Read, Update, Claim, Complete],
        }
    }
}

/// A permission type on a resource type, displayed as `RESOURCE_TYPE:PERMISSION_TYPE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Permission(pub ResourceType, pub PermissionType);

/// A [`Permission`](crate::access::Permission), as in `permission!(ProcessDefinition: ReadUserTask)`.
#[macro_export]
macro_rules! permission {
    ($resource:ident: $permission:ident) => {
        $crate::access::Permission(
            $crate::access::ResourceType::$resource,
            $crate::access::PermissionType::$permission,
        )
    };
}

impl Permission {
    /// Every permission that exists.
    pub fn all() -> impl Iterator<Item = Self> {
        let of = |resource: &'static ResourceType| {
            resource.permission_types().iter().map(|kind| Self(*resource, *kind))
        };
        ResourceType::ALL.iter().flat_map(of)
    }

    /// The reason of a denial. Clients match on its beginning. Pass `id` only if the caller named it.
    #[must_use]
    pub fn denial(self, id: Option<&str>) -> String {
        let (operation, resource) = (self.1.name(), self.0.name());
        let ids = id.map(|id| format!(", required resource identifiers are one of '[*, {id}]'"));
        format!(
            "Insufficient permissions to perform operation '{operation}' on resource '{resource}'{}",
            ids.unwrap_or_default()
        )
    }
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.0.name(), self.1.name())
    }
}
