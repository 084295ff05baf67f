//! The default roles and the default tenant. They are code, not state, so they exist without a record and gain the
//! permissions of later releases.

use super::{Permission, PermissionType, ResourceType, TaskProperty};
use crate::{DEFAULT_TENANT, EntityType, IdentityRecord, Key, key};

/// The role that has every permission.
pub const ADMIN_ROLE: &str = "admin";

/// The user that a broker creates if there is no administrator.
pub const ADMIN_USERNAME: &str = "admin";

/// The resource id that stands for every resource.
pub const WILDCARD: &str = "*";

/// A default role: id, name, and the permissions that it has on `*`.
type DefaultRole = (&'static str, &'static str, fn(Permission) -> bool);

/// The role whose authorizations select user tasks by property.
const TASK_WORKER: &str = "task-worker";

#[rustfmt::skip]
const DEFAULT_ROLES: [DefaultRole; 6] = {
    use PermissionType::*;
    use ResourceType::{Document, Message, ProcessDefinition, Resource};
    [
        (ADMIN_ROLE, "Admin", |_| true),
        ("readonly-admin", "Readonly Admin", |it| it.1.name().starts_with("READ")),
        (TASK_WORKER, "Task Worker", |_| false),
        ("rpa", "RPA", |it| matches!((it.0, it.1), (Resource, Read) | (ProcessDefinition, UpdateProcessInstance))),
        ("connectors", "Connectors", |it| matches!((it.0, it.1),
            (ProcessDefinition, ReadProcessDefinition | CreateProcessInstance | ReadProcessInstance | UpdateProcessInstance)
            | (Message, Create) | (Document, _))),
        ("app-integrations", "App Integrations", |it| matches!((it.0, it.1), (Document, Create) | (ProcessDefinition,
            ReadProcessDefinition | CreateProcessInstance | ReadProcessInstance | UpdateProcessInstance | ReadUserTask
            | UpdateUserTask | ClaimUserTask | CompleteUserTask))),
    ]
};

/// The ids of the default roles.
pub fn default_roles() -> impl Iterator<Item = &'static str> {
    DEFAULT_ROLES.iter().map(|role| role.0)
}

/// Whether this entity or membership is built in.
#[must_use]
pub fn is_built_in(record: &IdentityRecord) -> bool {
    let is_default_role = |id: &str| default_roles().any(|it| it == id);
    match (record.entity_type(), record.is_membership()) {
        (EntityType::Role, false) => is_default_role(&record.id),
        (EntityType::Tenant, false) => record.id == DEFAULT_TENANT,
        (EntityType::Tenant, true) => {
            record.id == DEFAULT_TENANT
                && record.member_type() == EntityType::Role
                && is_default_role(&record.member_id)
        }
        (EntityType::Authorization, _) => {
            record.id.parse().is_ok_and(|it| key::partition_of(it) == 0)
                && built_in_rows().iter().any(|it| it.row_key() == record.row_key())
        }
        _ => false,
    }
}

/// Whether this is a built-in membership that can be removed. A stored row with its key means that it is removed.
#[must_use]
pub fn is_revocable(record: &IdentityRecord) -> bool {
    record.is_membership() && record.member_id != ADMIN_ROLE && is_built_in(record)
}

/// All built-in entities, memberships and authorizations.
#[must_use]
pub fn built_in_rows() -> Vec<IdentityRecord> {
    let named = |entity_type, id, name: &str| IdentityRecord {
        name: name.to_owned(),
        ..IdentityRecord::entity(entity_type, id)
    };
    let mut rows = vec![named(EntityType::Tenant, DEFAULT_TENANT, "Default")];
    // No partition generates keys this small.
    let mut keys = 1..Key::MAX;
    for (id, name, has) in DEFAULT_ROLES {
        let tenant = IdentityRecord::entity(EntityType::Tenant, DEFAULT_TENANT);
        rows.extend([named(EntityType::Role, id, name), tenant.with_member(EntityType::Role, id)]);
        let mut grant = |resource: ResourceType, property: &str, kinds: &[PermissionType]| {
            let key = keys.next().unwrap_or_default();
            let authorization = IdentityRecord::entity(EntityType::Authorization, &key.to_string());
            rows.push(IdentityRecord {
                key,
                resource_type: resource.name().to_owned(),
                resource_id: if property.is_empty() { WILDCARD } else { "" }.to_owned(),
                resource_property_name: property.to_owned(),
                permission_types: kinds.iter().map(|it| it.name().to_owned()).collect(),
                ..authorization.with_member(EntityType::Role, id)
            });
        };
        for &resource in ResourceType::ALL {
            let mut kinds = resource.permission_types().to_vec();
            kinds.retain(|kind| has(Permission(resource, *kind)));
            if !kinds.is_empty() {
                grant(resource, "", &kinds);
            }
        }
        for property in TaskProperty::ALL.into_iter().filter(|_| id == TASK_WORKER) {
            let kinds = [PermissionType::Read, PermissionType::Claim, PermissionType::Complete];
            grant(ResourceType::UserTask, property.name(), &kinds);
        }
    }
    rows
}
