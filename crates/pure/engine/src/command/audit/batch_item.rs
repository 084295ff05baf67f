//! Entries for the items of a batch operation. Their actor is the operation's creator.

use skep_protocol::{
    AuditIntent, AuditRecord, BatchOperationRecord, BatchOperationType, Command, Feature, NO_KEY,
    Payload, tenant_or_default,
};

use crate::context::Context;
use crate::state::target;

/// The entry of an item that is not processed yet; empty if the operation is not audited.
pub(crate) struct ItemEntry(Option<AuditRecord>);

impl ItemEntry {
    /// Begins the entry that the item's single command would get, while its target still exists.
    pub(crate) fn begin(
        context: &Context<'_>,
        operation: &BatchOperationRecord,
        command: &Command,
    ) -> Self {
        if operation.actor_id.is_empty() {
            return Self(None);
        }
        let tenant_id =
            target::read(&context.state, command, |it| tenant_or_default(it.tenant_id).to_owned());
        let feature =
            if tenant_id.is_some() { Feature::AUDIT_LOG } else { Feature::ENDED_ITEM_AUDIT };
        if context.feature_level < feature.level {
            return Self(None);
        }
        let kind = operation.batch_operation_type();
        let mut entry = AuditRecord {
            actor_type: if operation.actor_is_client { "CLIENT" } else { "USER" }.to_owned(),
            actor_id: operation.actor_id.clone(),
            related_entity_type: "BATCH".to_owned(),
            related_entity_key: operation.batch_operation_key.to_string(),
            batch_operation_type: kind.name().to_owned(),
            // Only the view knows the tenant of what has ended.
            tenant_id: tenant_id.unwrap_or_default(),
            ..super::begin(context, command).entry
        };
        let is_instance = !matches!(
            kind,
            BatchOperationType::ResolveIncident
                | BatchOperationType::UpdateJob
                | BatchOperationType::DeleteDecisionInstance
        );
        if is_instance && entry.process_instance_key == NO_KEY {
            entry.process_instance_key = command.key;
        }
        Self(Some(entry))
    }

    /// Writes it, with the reason if the item failed.
    pub(crate) fn write(self, context: &mut Context<'_>, failure: Option<&str>) {
        let Some(entry) = self.0 else { return };
        let entry = AuditRecord { reason: failure.unwrap_or_default().to_owned(), ..entry };
        context.new_event(Payload::Audit(AuditIntent::Recorded, Box::new(entry.bounded())));
    }
}
