//! Deployed files that are neither process, decision nor form.

use super::{Column, Entity, integer, key, tenant, text};

/// See the module.
pub const RESOURCES: Entity = Entity {
    name: "resources",
    one: "a resource",
    from: "(SELECT * FROM resource WHERE NOT is_deleted) r",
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
    tenant(),
];
