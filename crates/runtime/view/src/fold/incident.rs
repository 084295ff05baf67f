//! INCIDENT.

use skep_protocol::{IncidentIntent, IncidentRecord, Key};

use crate::batch::Batch;
use crate::cause::without_values;
use crate::entity::state::IncidentState;
use crate::functions::java_hash;

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: IncidentIntent,
    value: &IncidentRecord,
) {
    let row = match intent {
        IncidentIntent::Created | IncidentIntent::Migrated | IncidentIntent::Resolved => {
            batch.incidents.entry(key).or_default()
        }
        IncidentIntent::Resolve => return,
    };
    row.instance = Some(value.process_instance_key);
    row.definition = Some(value.process_definition_key);
    row.element_id = Some(value.element_id.clone());
    row.element = Some(value.element_instance_key);
    row.job = Some(value.job_key);
    row.error_type = Some(value.error_type);
    row.error_message = Some(value.error_message.clone());
    row.error_hash = Some(java_hash(&without_values(&value.error_message)));
    if intent == IncidentIntent::Resolved {
        row.state = Some(IncidentState::Resolved.number());
        row.ended = Some(now);
        batch.resolved.insert(key);
    } else {
        row.state = Some(IncidentState::Active.number());
    }
    if intent == IncidentIntent::Created {
        row.created = Some(now);
    }
}
