//! FORM and RESOURCE. Every write is an upsert: the same event applied twice leaves the state of once.

use skep_protocol::{DeployedResourceRecord, FormIntent, FormRecord, Key, ResourceIntent};

use crate::state::{DefinitionKind, State, Table, TableValue, TenantName};

/// The tables of something that has versions.
struct Versions<'a, V> {
    rows: &'a mut Table<Key, V>,
    keys: &'a mut Table<(TenantName, u32), Key>,
    highest: &'a mut Table<TenantName, u32>,
}

impl<V: TableValue> Versions<'_, V> {
    fn create(&mut self, key: Key, id: TenantName, version: u32, value: V) {
        self.rows.insert(key, value);
        self.keys.insert((id.clone(), version), key);
        let highest = self.highest.get(&id).unwrap_or_default();
        self.highest.insert(id, highest.max(version));
    }

    fn delete(&mut self, key: Key, id: TenantName, version: u32) {
        self.rows.remove(&key);
        self.keys.remove(&(id, version));
    }
}

pub(crate) fn apply(state: &mut State, key: Key, intent: FormIntent, value: &FormRecord) {
    let mut versions = Versions {
        rows: &mut state.forms,
        keys: &mut state.form_versions,
        highest: &mut state.form_versions_highest,
    };
    let id = TenantName::new(&value.tenant_id, &value.form_id);
    match intent {
        FormIntent::Created => {
            versions.create(key, id.clone(), value.version, value.clone());
            state.version_created(
                DefinitionKind::Form,
                &id,
                value.deployment_key,
                &value.version_tag,
            );
        }
        FormIntent::Deleted => {
            versions.delete(key, id, value.version);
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
    let mut versions = Versions {
        rows: &mut state.resources,
        keys: &mut state.resource_versions,
        highest: &mut state.resource_versions_highest,
    };
    let id = TenantName::new(&value.tenant_id, &value.resource_id);
    match intent {
        ResourceIntent::Created => {
            versions.create(key, id.clone(), value.version, value.clone());
            state.version_created(
                DefinitionKind::Resource,
                &id,
                value.deployment_key,
                &value.version_tag,
            );
        }
        ResourceIntent::Deleted => {
            versions.delete(key, id, value.version);
            state.version_deleted(key);
        }
    }
}
