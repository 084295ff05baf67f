//! Deployed files other than processes, decisions and forms.

use skep_protocol::permission;

use super::{Access, Column, Entity, integer, key, tenant, tenant_of, text};

/// The resources that are not deleted.
pub const RESOURCES: Entity = Entity {
    name: "resources",
    one: "a resource",
    from: "(SELECT * FROM resource WHERE NOT is_deleted) r",
    access: Access::Definition(permission!(Resource: Read), "r.key"),
    columns: COLUMNS,
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

const COLUMNS: &[Column] = &[
    key("resourceKey", "r.key").lookup(),
    text("resourceName", "r.name"),
    text("resourceId", "r.id"),
    integer("version", "r.version"),
    text("versionTag", "nullif(r.version_tag, '')").or_null(),
    key("deploymentKey", "r.deployment").hidden(),
    tenant(tenant_of!("r.key")),
];
