//! PROCESS.

use skep_protocol::{Key, ProcessIntent, ProcessRecord};

use crate::state::{DefinitionKind, State, TenantName, add_version};

pub(crate) fn apply(state: &mut State, key: Key, intent: ProcessIntent, value: &ProcessRecord) {
    let id = TenantName::new(&value.tenant_id, &value.bpmn_process_id);
    match intent {
        ProcessIntent::Created => {
            state.version_created(
                DefinitionKind::Process,
                &id,
                value.deployment_key,
                &value.version_tag,
            );
            state.processes.insert(key, value.clone());
            let version = (id, value.version);
            add_version(
                &mut state.process_versions,
                &mut state.process_versions_highest,
                &version,
                key,
            );
        }
        // No new instances: the version is not found any more, but what runs can go on.
        ProcessIntent::Deleting => {
            state.version_deleted(key);
            state.process_versions.remove(&(id, value.version));
            state.definition_holds.remove_if_there(&key);
        }
        ProcessIntent::Deleted => {
            state.version_deleted(key);
            // DELETING took the version already, and an import may have given it to another definition since.
            let version = (id, value.version);
            if state.process_versions.get(&version) == Some(key) {
                state.process_versions.remove(&version);
            }
            state.processes.remove(&key);
        }
    }
}
