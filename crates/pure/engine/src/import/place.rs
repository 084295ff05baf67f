//! The place of an element instance in its model: what can be inside it, and which events it waits for.

use skep_bpmn::Process;
use skep_bpmn::model::{
    Element, ElementIndex, ElementKind, EventDefinition, JobTask, UserTaskDetails,
};
use skep_protocol::{ElementType, ProcessInstanceRecord};

use crate::model::current::AD_HOC_PATH;

/// Which of the instances that an element can have it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Plain,
    /// The body of a multi-instance activity.
    Body,
    /// One instance in such a body.
    Iteration,
    /// The inner instance of an ad-hoc sub-process.
    Path,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub(crate) index: ElementIndex,
    pub(crate) role: Role,
}

/// How an event belongs to the element instance that subscribes to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    /// The element itself, or a target of an event-based gateway.
    Own,
    /// The start event of an event sub-process.
    Handler,
    Boundary,
}

/// A message, timer, signal or conditional event.
#[derive(Clone, Copy)]
pub(crate) struct Event<'a> {
    pub(crate) id: &'a str,
    pub(crate) definition: &'a EventDefinition,
    pub(crate) relation: Relation,
    pub(crate) interrupting: bool,
}

/// The job of an activated element.
#[derive(Clone, Copy)]
pub(super) enum Work<'a> {
    Task(&'a JobTask),
    UserTask(&'a UserTaskDetails),
    /// An ad-hoc sub-process has its job only while its worker decides.
    AdHoc(&'a JobTask),
}

impl Place {
    pub(crate) const PROCESS: Self = Self { index: ElementIndex::PROCESS, role: Role::Plain };

    /// The place of an element instance in the state.
    pub(crate) fn of(process: &Process, record: &ProcessInstanceRecord) -> Option<Self> {
        let role = match record.element_type() {
            ElementType::Process => return Some(Self::PROCESS),
            ElementType::MultiInstanceBody => Role::Body,
            ElementType::AdHocSubProcessInnerInstance => Role::Path,
            _ if record.loop_counter > 0 => Role::Iteration,
            _ => Role::Plain,
        };
        let id = record.element_id.strip_suffix(AD_HOC_PATH).unwrap_or(&record.element_id);
        Some(Self { index: process.find(id)?.0, role })
    }

    /// Whether it runs the behavior of its element, and is no scope that the engine has added.
    pub(super) fn is_element(self) -> bool {
        matches!(self.role, Role::Plain | Role::Iteration)
    }

    /// The place of an instance of `id` directly inside this one; otherwise why there is none.
    pub(super) fn child(self, process: &Process, id: &str) -> Result<Self, String> {
        let parent = process.element(self.index);
        let is_ad_hoc = matches!(parent.kind, ElementKind::AdHocSubProcess(_));
        if is_ad_hoc && self.is_element() && id.strip_suffix(AD_HOC_PATH) == Some(&*parent.id) {
            return Ok(Self { index: self.index, role: Role::Path });
        }
        let Some((index, element)) = process.find(id) else {
            return Err(format!("is not an element of this version of '{}'", process.id));
        };
        if self.role == Role::Body {
            return if index == self.index {
                Ok(Self { index, role: Role::Iteration })
            } else {
                Err(format!(
                    "is directly inside the multi-instance body of '{}'; its parent has to be an instance in that body",
                    parent.id
                ))
            };
        }
        let role = if element.multi_instance.is_some() { Role::Body } else { Role::Plain };
        // A compensation handler whose own scope has ended runs in that of the throw event.
        let is_guest = || parent.kind.scope().is_some() && is_handler(process, index);
        let is_event_sub_process = matches!(element.kind, ElementKind::EventSubProcess(_));
        let is_child = element.scope == Some(self.index);
        if is_child && (!is_ad_hoc || is_event_sub_process != (self.role == Role::Path))
            || is_guest()
        {
            Ok(Self { index, role })
        } else if is_child && !is_event_sub_process {
            Err(format!("needs a parent with the element id '{}{AD_HOC_PATH}'", parent.id))
        } else {
            Err(format!("is not directly inside '{}' in the model", parent.id))
        }
    }

    /// The job that it has while it is activated.
    pub(super) fn work(self, process: &Process) -> Option<Work<'_>> {
        if !self.is_element() {
            return None;
        }
        match &process.element(self.index).kind {
            ElementKind::ServiceTask(task)
            | ElementKind::SendTask(task)
            | ElementKind::ScriptTaskJob(task)
            | ElementKind::BusinessRuleTaskJob(task)
            | ElementKind::IntermediateThrowEvent(EventDefinition::MessageJob(task))
            | ElementKind::EndEvent(EventDefinition::MessageJob(task)) => Some(Work::Task(task)),
            ElementKind::UserTaskJob(details) => Some(Work::UserTask(details)),
            ElementKind::AdHocSubProcess(ad_hoc) => ad_hoc.job.as_ref().map(Work::AdHoc),
            _ => None,
        }
    }

    /// The events that it subscribes to when it is activated.
    pub(crate) fn events(self, process: &Process) -> Vec<Event<'_>> {
        let element = process.element(self.index);
        let mut found: Vec<(&Element, Relation, bool)> = Vec::new();
        if self.is_element() {
            let own = match &element.kind {
                ElementKind::IntermediateCatchEvent(_) | ElementKind::ReceiveTask(_) => {
                    std::slice::from_ref(&self.index)
                }
                ElementKind::EventBasedGateway { targets } => targets.as_slice(),
                _ => &[],
            };
            found.extend(own.iter().map(|index| (process.element(*index), Relation::Own, true)));
            for index in element.kind.scope().iter().flat_map(|it| &it.event_sub_processes) {
                if let ElementKind::EventSubProcess(it) = &process.element(*index).kind {
                    found.push((process.element(it.start), Relation::Handler, it.interrupting));
                }
            }
        }
        let passes_through = matches!(
            element.kind,
            ElementKind::ManualTask
                | ElementKind::UndefinedTask
                | ElementKind::ScriptTaskExpression(_)
                | ElementKind::BusinessRuleTaskDecision(_)
        );
        if self.role == Role::Body || self.role == Role::Plain && !passes_through {
            for boundary in element.boundary_events.iter().map(|index| process.element(*index)) {
                if let ElementKind::BoundaryEvent(it) = &boundary.kind {
                    found.push((boundary, Relation::Boundary, it.interrupting));
                }
            }
        }
        found.into_iter().filter_map(subscribed).collect()
    }
}

fn subscribed((element, relation, interrupting): (&Element, Relation, bool)) -> Option<Event<'_>> {
    let definition = element.kind.event()?;
    let subscribes = matches!(
        definition,
        EventDefinition::Message(_)
            | EventDefinition::Timer(_)
            | EventDefinition::Signal(_)
            | EventDefinition::Conditional(_)
    );
    subscribes.then_some(Event { id: &element.id, definition, relation, interrupting })
}

/// Whether an element compensates another.
pub(super) fn is_handler(process: &Process, index: ElementIndex) -> bool {
    process.has_compensation
        && process.elements.iter().any(|other| other.compensation_handler == Some(index))
}
