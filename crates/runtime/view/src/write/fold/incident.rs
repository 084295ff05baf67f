//! INCIDENT.

use skep_protocol::{IncidentIntent as Intent, IncidentRecord, Key};

use crate::batch::Batch;
use crate::entity::state::IncidentState;

pub(super) fn fold(batch: &mut Batch, key: Key, now: i64, intent: Intent, value: &IncidentRecord) {
    let state = match intent {
        Intent::Created | Intent::Migrated => IncidentState::Active,
        Intent::Resolved => IncidentState::Resolved,
        Intent::Resolve => return,
    };
    let row = batch.incidents.entry(key).or_default().copy(value);
    row.state = Some(state.number());
    if intent == Intent::Created {
        row.created = Some(now);
    } else if intent == Intent::Resolved {
        row.ended = Some(now);
        batch.resolved.insert(key);
    }
}
