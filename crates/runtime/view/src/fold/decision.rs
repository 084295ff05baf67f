//! DECISION and DECISION_REQUIREMENTS: definitions.

use skep_protocol::{
    DecisionIntent, DecisionRecord, DecisionRequirementsIntent, DecisionRequirementsRecord, Key,
};

use crate::batch::Batch;

pub(super) fn fold(batch: &mut Batch, key: Key, intent: DecisionIntent, value: &DecisionRecord) {
    batch.set_tenant(key, &value.tenant_id);
    let row = batch.decision_definitions.entry(key).or_default();
    row.is_deleted = Some(intent == DecisionIntent::Deleted);
    row.id = Some(value.decision_id.clone());
    row.name = Some(value.decision_name.clone());
    row.version = Some(value.version);
    row.requirements = Some(value.decision_requirements_key);
}

pub(super) fn fold_requirements(
    batch: &mut Batch,
    key: Key,
    intent: DecisionRequirementsIntent,
    value: &DecisionRequirementsRecord,
) {
    if intent == DecisionRequirementsIntent::Deleted {
        return;
    }
    batch.bytes += value.resource.len();
    batch.set_tenant(key, &value.tenant_id);
    let row = batch.decision_requirements.entry(key).or_default();
    row.id = Some(value.decision_requirements_id.clone());
    row.name = Some(value.decision_requirements_name.clone());
    row.version = Some(value.version);
    row.resource_name = Some(value.resource_name.clone());
    row.resource = Some(value.resource.to_vec());
}
