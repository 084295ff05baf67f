//! DEFINITION_DRAIN.

use skep_protocol::{DefinitionDrainIntent as Intent, DefinitionDrainRecord};

use crate::state::State;

pub(super) fn apply(state: &mut State, intent: Intent, value: &DefinitionDrainRecord) {
    let id = (value.process_definition_key, value.partition_id);
    match intent {
        Intent::Awaiting => state.definition_drains.insert(id, ()),
        Intent::Confirmed => state.definition_drains.remove(&id),
        Intent::Await | Intent::Confirm => {}
    }
}
