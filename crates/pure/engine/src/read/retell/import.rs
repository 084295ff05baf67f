//! The source keys of imported entities.

use skep_protocol::{ImportedKeyIntent, ImportedKeyRecord, Key, Payload};

use super::Page;
use crate::state::{Rows, State};

/// Those of an element instance, and of its job, user task and incident.
pub(super) fn tell(state: &State, element: Key, page: &mut Page) {
    if state.import_origins.is_unused() {
        return;
    }
    state.import_origins.under(element).for_each(|(_, key), origin| {
        // The entity may have ended. If not, its own event has the date.
        let value = ImportedKeyRecord { started_ms: 0, ..origin.clone() };
        page.event(*key, 0, Payload::ImportedKey(ImportedKeyIntent::Mapped, value));
    });
}
