//! Element and event types as records name them.

use skep_bpmn::model::{Element, ElementKind, EventDefinition};
use skep_protocol::{ElementType, EventType};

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
