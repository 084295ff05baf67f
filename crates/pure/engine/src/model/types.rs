//! Element types, event types and listener events as records name them.

use std::sync::Arc;

use skep_bpmn::model::{Element, ElementKind, EventDefinition, Listening};
use skep_protocol::{ElementType, EventType, ListenerEvent};

/// Element type and event type of an element.
pub(crate) fn of(element: &Element) -> (ElementType, EventType) {
    let element_type = match &element.kind {
        ElementKind::Process(_) => ElementType::Process,
        ElementKind::SubProcess(_) => ElementType::SubProcess,
        ElementKind::EventSubProcess(_) => ElementType::EventSubProcess,
        ElementKind::AdHocSubProcess(_) => ElementType::AdHocSubProcess,
        ElementKind::StartEvent(_) => ElementType::StartEvent,
        ElementKind::IntermediateCatchEvent(_) => ElementType::IntermediateCatchEvent,
        ElementKind::IntermediateThrowEvent(_) => ElementType::IntermediateThrowEvent,
        ElementKind::BoundaryEvent(_) => ElementType::BoundaryEvent,
        ElementKind::EndEvent(_) => ElementType::EndEvent,
        ElementKind::ServiceTask(_) => ElementType::ServiceTask,
        ElementKind::SendTask(_) => ElementType::SendTask,
        ElementKind::ScriptTaskJob(_) | ElementKind::ScriptTaskExpression(_) => {
            ElementType::ScriptTask
        }
        ElementKind::BusinessRuleTaskJob(_) | ElementKind::BusinessRuleTaskDecision(_) => {
            ElementType::BusinessRuleTask
        }
        ElementKind::UserTask(_) | ElementKind::UserTaskJob(_) => ElementType::UserTask,
        ElementKind::ReceiveTask(_) => ElementType::ReceiveTask,
        ElementKind::ManualTask => ElementType::ManualTask,
        ElementKind::UndefinedTask => ElementType::Task,
        ElementKind::CallActivity(_) => ElementType::CallActivity,
        ElementKind::ExclusiveGateway(_) => ElementType::ExclusiveGateway,
        ElementKind::InclusiveGateway(_) => ElementType::InclusiveGateway,
        ElementKind::ParallelGateway => ElementType::ParallelGateway,
        ElementKind::EventBasedGateway { .. } => ElementType::EventBasedGateway,
    };
    (element_type, element.kind.event().map_or(EventType::Unspecified, event_type))
}

fn event_type(event: &EventDefinition) -> EventType {
    match event {
        EventDefinition::None => EventType::None,
        EventDefinition::Message(_) | EventDefinition::MessageJob(_) => EventType::Message,
        EventDefinition::Timer(_) => EventType::Timer,
        EventDefinition::Signal(_) => EventType::Signal,
        EventDefinition::Error { .. } => EventType::Error,
        EventDefinition::Escalation { .. } => EventType::Escalation,
        EventDefinition::Link { .. } => EventType::Link,
        EventDefinition::Compensation { .. } => EventType::Compensation,
        EventDefinition::Conditional(_) => EventType::Conditional,
        EventDefinition::Terminate => EventType::Terminate,
    }
}

/// Converts a listener's event type from the model to its record form.
pub(crate) fn event_of(event: Listening) -> ListenerEvent {
    match event {
        Listening::BeforeAll => ListenerEvent::BeforeAll,
        Listening::Start => ListenerEvent::Start,
        Listening::End => ListenerEvent::End,
        Listening::Cancel => ListenerEvent::Cancel,
        Listening::Creating => ListenerEvent::Creating,
        Listening::Assigning => ListenerEvent::Assigning,
        Listening::Updating => ListenerEvent::Updating,
        Listening::Completing => ListenerEvent::Completing,
        Listening::Canceling => ListenerEvent::Canceling,
    }
}

/// Headers that the model gives to the work of an element: workers of its listeners see them, too.
pub(crate) fn work_headers(kind: &ElementKind) -> &[(Arc<str>, Arc<str>)] {
    if let ElementKind::ServiceTask(task)
    | ElementKind::SendTask(task)
    | ElementKind::ScriptTaskJob(task)
    | ElementKind::BusinessRuleTaskJob(task) = kind
    {
        &task.headers
    } else if let ElementKind::UserTask(task) = kind {
        &task.details.headers
    } else if let ElementKind::UserTaskJob(task) = kind {
        &task.headers
    } else if let Some(EventDefinition::MessageJob(task)) = kind.event() {
        &task.headers
    } else if let ElementKind::AdHocSubProcess(ad_hoc) = kind
        && let Some(task) = &ad_hoc.job
    {
        &task.headers
    } else {
        &[]
    }
}
