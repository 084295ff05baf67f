//! RESOURCE: files that are neither process, decision nor form.

use skep_protocol::{DeployedResourceRecord, Key, ResourceIntent};

use crate::batch::Batch;

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    intent: ResourceIntent,
    value: &DeployedResourceRecord,
) {
    batch.set_tenant(key, &value.tenant_id);
    let row = batch.resources.entry(key).or_default();
    row.is_deleted = Some(intent == ResourceIntent::Deleted);
    row.id = Some(value.resource_id.clone());
    row.name = Some(value.resource_name.clone());
    row.version = Some(value.version);
    row.version_tag = Some(value.version_tag.clone());
    row.deployment = Some(value.deployment_key);
}
