//! FORM and RESOURCE. Every write is an upsert, so applying an event is idempotent.

use skep_protocol::{DeployedResourceRecord, FormIntent, FormRecord, Key, ResourceIntent};

use crate::state::{DefinitionKind, State, TenantName, add_version};

pub(crate) fn apply(state: &mut State, key: Key, intent: FormIntent, value: &FormRecord) {
    let id = (TenantName::new(&value.tenant_id, &value.form_id), value.version);
    match intent {
        FormIntent::Created => {
            // A bootstrap after a forced reconfiguration may undo a deletion.
            state.retained_forms.remove_if_there(&key);
            state.forms.insert(key, value.clone());
            add_version(&mut state.form_versions, &mut state.form_versions_highest, &id, key);
            let kind = DefinitionKind::Form;
            state.version_created(kind, &id.0, value.deployment_key, &value.version_tag);
        }
        FormIntent::Deleted if state.retained_forms.contains(&key) => {
            state.retained_forms.remove(&key);
        }
        FormIntent::Deleted => {
            if value.is_retained {
                let form = state.forms.expect(&key);
                state.retained_forms.insert(key, form);
            }
            state.forms.remove(&key);
            state.form_versions.remove(&id);
            state.version_deleted(key);
        }
    }
}

pub(crate) fn apply_resource(
    state: &mut State,
    key: Key,
    intent: ResourceIntent,
    value: &DeployedResourceRecord,
) {
    let id = (TenantName::new(&value.tenant_id, &value.resource_id), value.version);
    match intent {
        ResourceIntent::Created => {
            state.resources.insert(key, value.clone());
            add_version(
                &mut state.resource_versions,
                &mut state.resource_versions_highest,
                &id,
                key,
            );
            let kind = DefinitionKind::Resource;
            state.version_created(kind, &id.0, value.deployment_key, &value.version_tag);
        }
        ResourceIntent::Deleted => {
            state.resources.remove(&key);
            state.resource_versions.remove(&id);
            state.version_deleted(key);
        }
    }
}
