//! IMPORTED_KEY: the source key and the original start date of an imported entity.

use skep_protocol::{ImportedKeyRecord, ImportedKind, Key};

use crate::batch::Batch;

pub(super) fn fold(batch: &mut Batch, key: Key, value: &ImportedKeyRecord) {
    if !value.source_key.is_empty() {
        batch.imported_keys.entry(key).or_default().copy(value);
    }
    if value.started_ms == 0 {
        return;
    }
    let started = match value.kind() {
        ImportedKind::ProcessInstance => &mut batch.process_instances.row(key).started,
        ImportedKind::ElementInstance => &mut batch.element_instances.row(key).started,
        ImportedKind::Job => &mut batch.jobs.row(key).created,
        ImportedKind::UserTask => &mut batch.user_tasks.entry(key).or_default().created,
        ImportedKind::Incident => &mut batch.incidents.entry(key).or_default().created,
    };
    // A batch can end between the event that creates the row and this one.
    if started.replace(value.started_ms).is_none() {
        batch.redated.insert(key);
    }
}
