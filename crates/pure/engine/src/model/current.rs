//! An element instance together with its model.

use std::sync::Arc;

use skep_bpmn::model::{Element, ElementIndex, ElementKind};
use skep_protocol::{ElementType, Key, NO_KEY};

use super::definitions::Definition;
use crate::state::{ElementInstance, Lifecycle, State};

/// An element instance together with its model.
pub(crate) struct Current {
    pub(crate) key: Key,
    pub(crate) instance: ElementInstance,
    pub(crate) definition: Arc<Definition>,
    pub(crate) index: ElementIndex,
}

impl Current {
    pub(crate) fn element(&self) -> &Element {
        self.definition.process.element(self.index)
    }

    pub(crate) fn flow_scope_key(&self) -> Key {
        self.instance.record.flow_scope_key
    }

    pub(crate) fn is_of(&self, element_type: ElementType) -> bool {
        self.instance.record.element_type == element_type as i32
    }

    /// Whether it is the body of a multi-instance activity: what is around its instances.
    pub(crate) fn is_body(&self) -> bool {
        self.is_of(ElementType::MultiInstanceBody)
    }

    /// Whether it is one of the instances of a multi-instance activity.
    pub(crate) fn is_iteration(&self) -> bool {
        self.instance.record.loop_counter > 0
    }

    /// Whether it is around one path inside an ad-hoc sub-process.
    pub(crate) fn is_ad_hoc_path(&self) -> bool {
        self.is_of(ElementType::AdHocSubProcessInnerInstance)
    }

    /// Events at its boundary. Those of a multi-instance activity are at the boundary of all its instances.
    pub(crate) fn boundary_events(&self) -> &[ElementIndex] {
        if self.is_iteration() || self.is_ad_hoc_path() {
            &[]
        } else {
            &self.element().boundary_events
        }
    }

    /// Event sub-processes directly inside, with their start events.
    pub(crate) fn event_sub_processes(&self) -> impl Iterator<Item = EventStart<'_>> {
        let has_inside = !self.is_body() && !self.is_ad_hoc_path();
        let scope = self.element().kind.scope().filter(|_| has_inside);
        let inside = scope.map_or(&[][..], |scope| &scope.event_sub_processes);
        inside.iter().filter_map(|index| self.event_start(*index))
    }

    /// Whether an event starts one of them.
    pub(crate) fn has_handler(&self, event_id: &str) -> bool {
        self.event_sub_processes().any(|event| *event.start.id == *event_id)
    }

    /// Whether an event that it waits for ends it, or what is in it; those of its own do.
    pub(crate) fn is_interrupted_by(&self, event_id: &str) -> bool {
        let process = &self.definition.process;
        let at_boundary = self.boundary_events().iter().map(|index| process.element(*index));
        let boundary = at_boundary.into_iter().find(|element| *element.id == *event_id);
        if let Some(ElementKind::BoundaryEvent(event)) = boundary.map(|element| &element.kind) {
            return event.interrupting;
        }
        let start = self.event_sub_processes().find(|event| *event.start.id == *event_id);
        start.is_none_or(|event| event.interrupting)
    }

    fn event_start(&self, index: ElementIndex) -> Option<EventStart<'_>> {
        let process = &self.definition.process;
        let ElementKind::EventSubProcess(event) = &process.element(index).kind else { return None };
        let start = process.element(event.start);
        Some(EventStart { sub_process: index, start, interrupting: event.interrupting })
    }

    /// Whether one of its events may still fire. One that starts an event sub-process does so only while the scope
    /// around that runs.
    pub(crate) fn takes_trigger(&self, state: &State, event_id: &str) -> bool {
        let hears = self.instance.runs() && !self.instance.event_taken;
        // End listeners run. A trigger that a suspension held may come after its subscription was closed.
        let is_done = self.instance.is(Lifecycle::Completing) && self.instance.job_key != NO_KEY;
        self.takes_triggers(state) && !is_done && (hears || !self.has_handler(event_id))
    }

    /// Whether it and the scope around it still run.
    pub(crate) fn takes_triggers(&self, state: &State) -> bool {
        !self.instance.is(Lifecycle::Terminating) && state.scope_runs(self.flow_scope_key())
    }
}

/// An event sub-process and what starts it.
pub(crate) struct EventStart<'a> {
    pub(crate) sub_process: ElementIndex,
    pub(crate) start: &'a Element,
    pub(crate) interrupting: bool,
}

/// The suffix that turns the id of an ad-hoc sub-process into the id of its inner instances.
pub(crate) const AD_HOC_PATH: &str = "#innerInstance";
