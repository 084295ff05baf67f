//! Events that have begun an element go along with it while a listener comes first.

use std::ops::ControlFlow;

use skep_bpmn::model::ElementKind;
use skep_protocol::{Key, NO_KEY, Payload, ProcessEventIntent, ProcessEventRecord};

use super::plan::Planner;
use crate::context::Context;
use crate::element::Current;
use crate::state::Lifecycle;

/// An event that is kept with an element, and the one in its place.
pub(super) struct MovedStart {
    key: Key,
    from: ProcessEventRecord,
    to: ProcessEventRecord,
}

impl Planner<'_, '_> {
    /// Everything that has happened to an element and is not dealt with yet.
    pub(super) fn place_starts(&mut self, current: &Current, next: &Current) -> Vec<MovedStart> {
        let mut happened = Vec::new();
        let (from, to) = ((current.key, NO_KEY), (current.key + 1, NO_KEY));
        self.context.state.event_triggers.scan(&from, Some(&to), &mut |(_, key), trigger| {
            happened.push((*key, trigger.clone()));
            ControlFlow::Continue(())
        });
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

impl Context<'_> {
    pub(super) fn move_starts(&mut self, starts: Vec<MovedStart>) {
        for MovedStart { key, from, to } in starts {
            self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggered, from));
            let key = self.next_key();
            self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggering, to));
        }
    }
}
