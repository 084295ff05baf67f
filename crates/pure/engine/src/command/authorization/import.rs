//! The rules of imports.

use skep_protocol::access::Permission;
use skep_protocol::hierarchy::Hierarchy;
use skep_protocol::{
    DeploymentRecord, MessageImportRecord, ProcessInstanceImportIntent,
    ProcessInstanceImportRecord, permission,
};

use super::Check;
use crate::command::rejection::Verdict;

/// Official clients reject permission types outside their contract, so imports use one that no process definition has there.
const IMPORT: Permission = permission!(ProcessDefinition: Restore);

impl Check<'_, '_> {
    pub(super) fn on_import(
        &self,
        intent: ProcessInstanceImportIntent,
        value: &ProcessInstanceImportRecord,
    ) -> Verdict {
        match intent {
            ProcessInstanceImportIntent::Import => {
                self.member_of(&value.tenant_id)?;
                self.on_any(IMPORT)?;
                // It states job types, headers and mapped inputs, so it can send a secret anywhere, as a model can.
                self.on_all(permission!(Resource: Create))?;
                let hierarchy = Hierarchy::from_bytes(&value.hierarchy).unwrap_or_default();
                hierarchy.processes().try_for_each(|process| self.on_named(IMPORT, &process.id))
            }
            ProcessInstanceImportIntent::Resume => {
                self.member_of(&value.tenant_id)?;
                self.on_all(IMPORT)
            }
            ProcessInstanceImportIntent::Imported | ProcessInstanceImportIntent::Resumed => {
                self.internal()
            }
        }
    }

    pub(super) fn on_message_import(&self, value: &MessageImportRecord) -> Verdict {
        self.member_of(&value.tenant_id)?;
        self.on_all(IMPORT)?;
        self.on_named(
            permission!(Message: Create),
            value.message.as_ref().map_or("", |it| &it.name),
        )
    }

    pub(super) fn on_deployment(&self, value: &DeploymentRecord) -> Verdict {
        self.member_of(&value.tenant_id)?;
        self.on_all(permission!(Resource: Create))?;
        if value.import.is_some() { self.on_all(IMPORT) } else { Ok(()) }
    }
}
