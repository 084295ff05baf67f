//! A caller's effective permissions and tenants, resolved from its groups, roles and authorizations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use prost::Message;

use super::{Permission, PermissionType, ResourceType};
use crate::tenant_or_default;

/// A set of resource ids or tenant ids. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Ids {
    /// No id.
    #[default]
    None,
    /// These ids; at least one.
    Only(Arc<BTreeSet<String>>),
    /// Every id: `*`.
    All,
}

impl Ids {
    /// Whether the set has this id.
    #[must_use]
    pub fn contains(&self, id: &str) -> bool {
        match self {
            Self::None => false,
            Self::Only(ids) => ids.contains(id),
            Self::All => true,
        }
    }
}

impl<T: Into<String>> FromIterator<T> for Ids {
    fn from_iter<I: IntoIterator<Item = T>>(ids: I) -> Self {
        let ids: BTreeSet<String> = ids.into_iter().map(Into::into).collect();
        if ids.is_empty() { Self::None } else { Self::Only(Arc::new(ids)) }
    }
}

/// A property of a user task by which an authorization selects tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TaskProperty {
    /// The caller is the assignee.
    Assignee,
    /// The caller is a candidate user.
    CandidateUsers,
    /// One of the caller's groups is a candidate group.
    CandidateGroups,
}

impl TaskProperty {
    /// All properties.
    pub const ALL: [Self; 3] = [Self::Assignee, Self::CandidateUsers, Self::CandidateGroups];

    /// The `resourcePropertyName` of an authorization.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Assignee => "assignee",
            Self::CandidateUsers => "candidateUsers",
            Self::CandidateGroups => "candidateGroups",
        }
    }
}

/// The rights of one caller. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rights {
    /// The caller's tenants, the default one as `<default>`; all if multi-tenancy is off and there is no other.
    pub tenants: Ids,
    /// Resource ids by permission. The ids of USER_TASK are names of [`TaskProperty`].
    pub permissions: BTreeMap<Permission, Ids>,
    /// The username that task properties are compared with; `None` for a client.
    pub username: Option<Arc<str>>,
    /// The ids of the caller's groups, for [`TaskProperty::CandidateGroups`].
    pub groups: Ids,
}

impl Rights {
    /// Every permission on every resource of every tenant.
    #[must_use]
    pub fn unrestricted() -> Self {
        let permissions = Permission::all().map(|it| (it, Ids::All)).collect();
        Self { tenants: Ids::All, permissions, ..Self::default() }
    }

    /// The resources on which the caller has this permission.
    #[must_use]
    pub fn ids(&self, permission: Permission) -> &Ids {
        self.permissions.get(&permission).unwrap_or(&Ids::None)
    }

    /// Whether the caller has this permission on this resource.
    #[must_use]
    pub fn allows(&self, permission: Permission, id: &str) -> bool {
        self.ids(permission).contains(id)
    }

    /// Whether the caller is a member of this tenant. An empty id is the default tenant, as in records.
    #[must_use]
    pub fn has_tenant(&self, tenant_id: &str) -> bool {
        self.tenants.contains(tenant_or_default(tenant_id))
    }

    /// Whether a USER_TASK authorization of this type selects a task with these properties.
    #[must_use]
    pub fn allows_task(
        &self,
        kind: PermissionType,
        assignee: &str,
        candidate_users: &[String],
        candidate_groups: &[String],
    ) -> bool {
        let properties = self.ids(Permission(ResourceType::UserTask, kind));
        let is_caller = |name: &str| self.username.as_deref() == Some(name);
        let selects = |property: TaskProperty| match property {
            TaskProperty::Assignee => is_caller(assignee),
            TaskProperty::CandidateUsers => candidate_users.iter().any(|it| is_caller(it)),
            TaskProperty::CandidateGroups => {
                candidate_groups.iter().any(|it| self.groups.contains(it))
            }
        };
        *properties == Ids::All
            || TaskProperty::ALL.into_iter().any(|it| properties.contains(it.name()) && selects(it))
    }

    /// The same rights without any other permission: what a command takes to its partition.
    #[must_use]
    pub fn only(&self, permissions: &[Permission]) -> Self {
        let held = |it: &Permission| Some((*it, self.permissions.get(it)?.clone()));
        let has_tasks = permissions.iter().any(|it| it.0 == ResourceType::UserTask);
        Self {
            tenants: self.tenants.clone(),
            permissions: permissions.iter().filter_map(held).collect(),
            username: self.username.clone(),
            groups: if has_tasks { self.groups.clone() } else { Ids::None },
        }
    }

    /// The bytes that are sent to another node.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let permissions = self.permissions.iter().map(|(permission, ids)| WirePermission {
            resource_type: permission.0.name().to_owned(),
            permission_type: permission.1.name().to_owned(),
            ids: ids.into(),
        });
        WireRights {
            tenants: (&self.tenants).into(),
            permissions: permissions.collect(),
            username: self.username.as_deref().map(str::to_owned),
            groups: (&self.groups).into(),
        }
        .encode_to_vec()
    }

    /// Reads [`Rights::to_bytes`]; `None` if they are damaged. Unknown permissions grant nothing.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let wire = WireRights::decode(bytes).ok()?;
        let known = |it: WirePermission| {
            let resource = ResourceType::from_name(&it.resource_type)?;
            let kind = PermissionType::from_name(&it.permission_type)?;
            Some((Permission(resource, kind), it.ids.into()))
        };
        Some(Self {
            tenants: wire.tenants.into(),
            permissions: wire.permissions.into_iter().filter_map(known).collect(),
            username: wire.username.map(Arc::from),
            groups: wire.groups.into(),
        })
    }
}

#[derive(Clone, PartialEq, Message)]
struct WireRights {
    #[prost(message, required, tag = "1")]
    tenants: WireIds,
    #[prost(message, repeated, tag = "2")]
    permissions: Vec<WirePermission>,
    #[prost(string, optional, tag = "3")]
    username: Option<String>,
    #[prost(message, required, tag = "4")]
    groups: WireIds,
}

#[derive(Clone, PartialEq, Message)]
struct WirePermission {
    #[prost(string, tag = "1")]
    resource_type: String,
    #[prost(string, tag = "2")]
    permission_type: String,
    #[prost(message, required, tag = "3")]
    ids: WireIds,
}

#[derive(Clone, PartialEq, Message)]
struct WireIds {
    #[prost(bool, tag = "1")]
    is_all: bool,
    #[prost(string, repeated, tag = "2")]
    ids: Vec<String>,
}

impl From<&Ids> for WireIds {
    fn from(ids: &Ids) -> Self {
        match ids {
            Ids::None | Ids::All => Self { is_all: *ids == Ids::All, ids: Vec::new() },
            Ids::Only(ids) => Self { is_all: false, ids: ids.iter().cloned().collect() },
        }
    }
}

impl From<WireIds> for Ids {
    fn from(wire: WireIds) -> Self {
        if wire.is_all { Self::All } else { wire.ids.into_iter().collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{DEFAULT_TENANT, permission};

    const READ: Permission = permission!(ProcessDefinition: ReadProcessInstance);
    const CLAIM: Permission = permission!(UserTask: Claim);

    fn clerk() -> Rights {
        Rights {
            tenants: Ids::from_iter([DEFAULT_TENANT]),
            permissions: [
                (READ, Ids::from_iter(["order*"])),
                (CLAIM, Ids::from_iter(["candidateGroups"])),
            ]
            .into(),
            username: Some("clerk".into()),
            groups: Ids::from_iter(["sales"]),
        }
    }

    #[test]
    fn an_id_is_no_pattern() {
        assert!(clerk().allows(READ, "order*"));
        assert!(!clerk().allows(READ, "orders"));
        assert!(clerk().has_tenant("") && !clerk().has_tenant("red"));
    }

    #[test]
    fn a_task_is_selected_only_by_the_authorized_property() {
        let (me, sales) = (["clerk".to_owned()], ["sales".to_owned()]);
        assert!(clerk().allows_task(PermissionType::Claim, "", &[], &sales));
        assert!(!clerk().allows_task(PermissionType::Claim, "clerk", &me, &[]));
        assert!(!clerk().allows_task(PermissionType::Complete, "clerk", &me, &sales));
    }

    #[test]
    fn rights_survive_the_wire_and_empty_bytes_grant_nothing() {
        for rights in [clerk(), clerk().only(&[READ]), Rights::unrestricted()] {
            assert_eq!(Rights::from_bytes(&rights.to_bytes()), Some(rights));
        }
        assert_eq!(Rights::from_bytes(&[]), Some(Rights::default()));
        assert!(!clerk().only(&[CLAIM]).allows(READ, "order*"));
    }
}
