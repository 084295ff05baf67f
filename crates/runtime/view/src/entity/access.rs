//! Row-level access control: the permissions that each entity requires. `search/filter/access.rs` turns them into SQL.

use skep_protocol::access::Permission;
use skep_protocol::permission;

pub(crate) const READ_INSTANCE: Permission = permission!(ProcessDefinition: ReadProcessInstance);
pub(crate) const READ_TASK: Permission = permission!(ProcessDefinition: ReadUserTask);
pub(crate) const READ_AUDIT_LOG: Permission = permission!(AuditLog: Read);
pub(crate) const READ_BATCH: Permission = permission!(Batch: Read);

/// Who may read the rows of an entity. All rules also require the row's tenant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// A permission on the id of the row's definition, whose key this SQL yields.
    Definition(Permission, &'static str),
    /// READ_PROCESS_INSTANCE on the process of the instance `p`. The definition of instances has an index.
    ProcessInstance,
    /// READ_USER_TASK on the process of the task `u`, or an authorization by one of its properties.
    UserTask,
    /// The right to read the task that the search names, or READ_PROCESS_INSTANCE on the definition that this SQL yields.
    TaskVariable(&'static str),
    /// The right to read the task `u`, or READ_PROCESS_INSTANCE on its process.
    TaskSnapshot,
    /// A permission on `*`. The SQL yields the row's tenant.
    Global(Permission, &'static str),
    /// BATCH READ. The operation `b` has items in the caller's tenants, or the caller created it.
    BatchOperation,
    /// AUDIT_LOG READ on the category of the entry `a`, or the right to read the instance or the task that it is about.
    AuditLog,
}

impl Access {
    /// READ_PROCESS_INSTANCE on the process definition whose key this SQL yields.
    pub(crate) const fn of_process(definition: &'static str) -> Self {
        Self::Definition(READ_INSTANCE, definition)
    }

    /// The permission that a denial names.
    #[must_use]
    pub fn permission(self) -> Permission {
        match self {
            Self::Definition(permission, _) | Self::Global(permission, _) => permission,
            Self::ProcessInstance => READ_INSTANCE,
            Self::UserTask | Self::TaskVariable(_) | Self::TaskSnapshot => READ_TASK,
            Self::BatchOperation => READ_BATCH,
            Self::AuditLog => READ_AUDIT_LOG,
        }
    }

    /// All permissions that affect a result.
    #[must_use]
    pub fn permissions(self) -> Vec<Permission> {
        match self {
            Self::UserTask | Self::TaskVariable(_) | Self::TaskSnapshot => {
                vec![READ_TASK, permission!(UserTask: Read), READ_INSTANCE]
            }
            Self::AuditLog => [vec![READ_AUDIT_LOG], Self::UserTask.permissions()].concat(),
            Self::Definition(..)
            | Self::ProcessInstance
            | Self::Global(..)
            | Self::BatchOperation => {
                vec![self.permission()]
            }
        }
    }
}
