//! Migrates the event that triggered an element, while the element still waits for a listener.

use skep_bpmn::model::ElementKind;
use skep_protocol::{Key, Payload, ProcessEventIntent, ProcessEventRecord};

use super::plan::Planner;
use crate::context::Context;
use crate::model::current::Current;
use crate::state::{Lifecycle, Rows};

/// An event that is kept with an element, and the one in its place.
pub(super) struct MovedStart {
    key: Key,
    from: ProcessEventRecord,
    to: ProcessEventRecord,
}

impl Planner<'_, '_> {
    /// Everything that has happened to an element and is not dealt with yet.
    pub(super) fn place_starts(&mut self, current: &Current, next: &Current) -> Vec<MovedStart> {
        let happened = self.context.state.event_triggers.under(current.key).entries();
        let mut moved = Vec::new();
        for (key, from) in happened {
            let Some(target_element_id) = self.start_in_place_of(current, next, &from) else {
                let id = &current.element().id;
                self.block(format!("an event of '{id}' was triggered and is not yet processed"));
                continue;
            };
            let process_definition_key = next.definition.key;
            let to =
                ProcessEventRecord { target_element_id, process_definition_key, ..from.clone() };
            moved.push(MovedStart { key, from, to });
        }
        moved
    }

    fn start_in_place_of(
        &self,
        current: &Current,
        next: &Current,
        happened: &ProcessEventRecord,
    ) -> Option<String> {
        if !current.instance.is(Lifecycle::Activating) || happened.interrupts_scope {
            return None;
        }
        let process = &next.definition.process;
        let id = &happened.target_element_id;
        if *id == *current.element().id {
            return Some(next.element().id.to_string());
        }
        if let ElementKind::EventSubProcess(event) = &next.element().kind {
            return Some(process.element(event.start).id.to_string());
        }
        // The start event of the process: others have variables for what is around them.
        let id = self.mapping.get(&**id).copied().unwrap_or(id);
        let (_, start) = process.find(id)?;
        let fits =
            matches!(start.kind, ElementKind::StartEvent(_)) && start.scope == Some(next.index);
        fits.then(|| id.to_owned())
    }
}

pub(super) fn move_starts(context: &mut Context<'_>, starts: Vec<MovedStart>) {
    for MovedStart { key, from, to } in starts {
        context.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggered, from));
        context.new_event(Payload::ProcessEvent(ProcessEventIntent::Triggering, to));
    }
}
