//! Deployed files other than processes, decisions and forms.

use skep_protocol::{DeployedResourceRecord, permission};

use super::*;

row! {
    Resource in "resource", from resource: DeployedResourceRecord;
    id: String = resource.resource_id.clone(),
    name: String = resource.resource_name.clone(),
    version: u32 = resource.version,
    version_tag: String = resource.version_tag.clone(),
    deployment: u64 = resource.deployment_key,
    is_deleted: bool,
}

/// The resources that are not deleted.
pub const RESOURCES: Entity = Entity {
    name: "resources",
    one: "a resource",
    from: "(SELECT * FROM resource WHERE NOT is_deleted) r",
    owner: None,
    access: Access::Definition(permission!(Resource: Read), "r.key"),
    columns: &[
        key("resourceKey", "r.key").lookup(),
        text("resourceName", "r.name"),
        text("resourceId", "r.id"),
        integer("version", "r.version"),
        text("versionTag", "nullif(r.version_tag, '')").or_null(),
        key("deploymentKey", "r.deployment").hidden(),
        tenant(tenant_of!("r.key")),
    ],
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};
