//! What each element is: one case per kind.

use skep_xml::{Report, shorten};

use crate::model::{
    Binding, ElementIndex, ElementKind, EventDefinition, EventSubProcess, ExclusiveGateway, Form,
    Scope, Value,
};
use crate::read::ad_hoc;
use crate::read::compensation;
use crate::read::draft::ProcessDraft;
use crate::read::events::{self, Position};
use crate::read::extensions::{Extensions, Host};
use crate::read::globals::Globals;
use crate::read::listeners;
use crate::read::mappings;
use crate::read::multi_instance;
use crate::read::references;
use crate::read::scope::{is_true, is_true_or_absent};
use crate::read::skep_settings;
use crate::read::tag::Tag;
use crate::read::tasks;
use crate::read::user_tasks;
use crate::read::value::{expression_text, static_text};
use crate::xml::{Node, has_child};

/// Reads all elements of a process. Boundary events are attached, scopes know their start events.
pub(crate) fn read<'a>(report: &mut Report, globals: &Globals<'a>, draft: &mut ProcessDraft<'a>) {
    for index in draft.indexes() {
        let Some((node, tag)) = draft.element(index).map(|element| (element.node, element.tag))
        else {
            continue;
        };
        if tag == Tag::Unsupported {
            continue;
        }
        if node.attribute("id").is_none() {
            report.refuse(node, "has no id; set a unique id");
        }
        let host = match tag {
            Tag::EndEvent | Tag::IntermediateThrowEvent
                if has_child(node, "messageEventDefinition") =>
            {
                Host::ThrownMessage(tag)
            }
            tag => Host::Element(tag),
        };
        let extensions = Extensions::read(report, node, host);
        let (inputs, outputs) = mappings::read(report, &extensions, tag);
        let multi_instance = multi_instance::read(report, node, tag);
        let listeners = listeners::of_element(report, &extensions, tag, multi_instance.is_some());
        let agent = tasks::agent(report, &extensions);
        let kind = kind(report, globals, draft, index, node, tag, &extensions);
        listeners::check_reachable(report, node, kind.as_ref(), &listeners);
        let settings = skep_settings::of_element(report, node, tag == Tag::Process, kind.as_ref());
        if let Some(ElementKind::BoundaryEvent(boundary)) = &kind {
            let compensates = matches!(boundary.definition, EventDefinition::Compensation { .. });
            let handler =
                compensates.then(|| compensation::handler(report, draft, index)).flatten();
            if let Some(activity) = draft.element_mut(boundary.attached_to) {
                activity.boundary_events.push(index);
                activity.compensation_handler = activity.compensation_handler.or(handler);
            }
        }
        if let Some(element) = draft.element_mut(index) {
            element.inputs = inputs;
            element.outputs = outputs;
            element.multi_instance = multi_instance;
            element.listeners = listeners;
            element.agent = agent;
            element.settings = settings;
            element.kind = kind;
        }
    }
    read_scopes(draft);
    for flow in &draft.flows {
        if flow.id.is_empty() {
            report.refuse(flow.node, "has no id; set a unique id");
        }
    }
}

/// Processes and sub-processes need the kinds of their start events, which come after them.
fn read_scopes(draft: &mut ProcessDraft<'_>) {
    for index in draft.indexes() {
        let Some(element) = draft.element(index).filter(|it| it.tag.is_scope()) else { continue };
        let scope = scope_of(draft, &element.children);
        let kind = match element.tag {
            Tag::Process => Some(ElementKind::Process(scope)),
            Tag::SubProcess => Some(ElementKind::SubProcess(scope)),
            Tag::EventSubProcess => event_sub_process(draft, scope),
            _ => {
                if let Some(Some(ElementKind::AdHocSubProcess(ad_hoc))) =
                    draft.element_mut(index).map(|it| &mut it.kind)
                {
                    ad_hoc.scope = scope;
                }
                continue;
            }
        };
        if let Some(element) = draft.element_mut(index) {
            element.kind = kind;
        }
    }
}

/// The start events and event sub-processes among the children of a scope.
fn scope_of(draft: &ProcessDraft<'_>, children: &[ElementIndex]) -> Scope {
    let mut scope = Scope::default();
    for &index in children {
        let Some(child) = draft.element(index) else { continue };
        match &child.kind {
            Some(ElementKind::StartEvent(EventDefinition::None)) => {
                scope.none_start.get_or_insert(index);
            }
            Some(ElementKind::StartEvent(_)) => scope.event_starts.push(index),
            _ if child.tag == Tag::EventSubProcess => scope.event_sub_processes.push(index),
            _ => {}
        }
    }
    scope
}

/// One without a start event is refused by the rules.
fn event_sub_process(draft: &ProcessDraft<'_>, scope: Scope) -> Option<ElementKind> {
    let start = *scope.event_starts.first()?;
    let interrupting = is_true_or_absent(draft.element(start)?.node, "isInterrupting");
    Some(ElementKind::EventSubProcess(EventSubProcess { scope, start, interrupting }))
}

fn kind<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    draft: &mut ProcessDraft<'a>,
    index: ElementIndex,
    node: Node<'a>,
    tag: Tag,
    extensions: &Extensions<'a>,
) -> Option<ElementKind> {
    let scope = draft.element(index).and_then(|element| element.scope);
    let event = |report: &mut Report, position| {
        events::definition(report, globals, node, position, extensions)
    };
    match tag {
        Tag::Process => {
            draft.version_tag = version_tag(report, extensions);
            draft.job_priority = tasks::job_priority(report, extensions);
            None
        }
        Tag::SubProcess | Tag::EventSubProcess | Tag::Unsupported => None,
        Tag::AdHocSubProcess => ad_hoc::read(report, node, extensions),
        Tag::StartEvent => {
            let form = start_form(report, extensions);
            let around = scope.and_then(|scope| draft.element(scope)).map(|scope| scope.tag);
            let position = match around {
                Some(Tag::Process) => Position::Start,
                Some(Tag::EventSubProcess) => {
                    let interrupting = is_true_or_absent(node, "isInterrupting");
                    Position::EventSubProcessStart { interrupting }
                }
                _ => Position::SubProcessStart,
            };
            if matches!(position, Position::Start) {
                draft.start_form = draft.start_form.take().or(form);
            }
            event(report, position).map(ElementKind::StartEvent)
        }
        Tag::IntermediateCatchEvent => {
            refuse_parallel_multiple(report, node);
            event(report, Position::Catch).map(ElementKind::IntermediateCatchEvent)
        }
        Tag::IntermediateThrowEvent => {
            event(report, Position::Throw).map(ElementKind::IntermediateThrowEvent)
        }
        Tag::BoundaryEvent => {
            refuse_parallel_multiple(report, node);
            events::boundary_event(report, globals, draft, node, scope, extensions)
                .map(ElementKind::BoundaryEvent)
        }
        Tag::EndEvent => event(report, Position::End).map(ElementKind::EndEvent),
        Tag::ServiceTask => tasks::job_task(report, node, extensions).map(ElementKind::ServiceTask),
        Tag::SendTask => tasks::job_task(report, node, extensions).map(ElementKind::SendTask),
        Tag::ScriptTask => tasks::script_task(report, node, extensions),
        Tag::BusinessRuleTask => references::business_rule_task(report, node, extensions),
        Tag::UserTask => user_tasks::user_task(report, extensions),
        Tag::ReceiveTask => {
            let message = tasks::receive_task(report, globals, node)?;
            Some(ElementKind::ReceiveTask(EventDefinition::Message(message)))
        }
        Tag::ManualTask => Some(ElementKind::ManualTask),
        Tag::UndefinedTask => Some(ElementKind::UndefinedTask),
        Tag::CallActivity => references::call_activity(report, node, extensions),
        Tag::ExclusiveGateway => {
            exclusive_gateway(report, draft, index, node).map(ElementKind::ExclusiveGateway)
        }
        Tag::InclusiveGateway => {
            exclusive_gateway(report, draft, index, node).map(ElementKind::InclusiveGateway)
        }
        Tag::ParallelGateway => Some(ElementKind::ParallelGateway),
        Tag::EventBasedGateway => event_based_gateway(report, draft, index, node),
    }
}

fn version_tag(report: &mut Report, extensions: &Extensions<'_>) -> Option<std::sync::Arc<str>> {
    let tag = extensions.one(report, "versionTag")?;
    // Tools write an empty one when the field is left empty.
    let value = tag.attribute("value").filter(|value| !value.is_empty())?;
    static_text(report, tag, "the version tag", value)
}

/// The form of a start event, for whoever shows it to people who start the process. A process starts without
/// it, too, so a form that cannot be found is left out.
fn start_form(report: &mut Report, extensions: &Extensions<'_>) -> Option<Form> {
    let form = extensions.one(report, "formDefinition")?;
    let text = |name: &str| form.attribute(name).filter(|text| !text.trim().is_empty());
    let binding = match (text("bindingType").unwrap_or("latest"), text("versionTag")) {
        ("latest", _) => Some(Binding::Latest),
        ("deployment", _) => Some(Binding::Deployment),
        ("versionTag", Some(tag)) if expression_text(tag).is_none() => {
            Some(Binding::VersionTag(tag.into()))
        }
        _ => None,
    };
    match (text("formId").filter(|id| !id.trim_start().starts_with('=')), binding) {
        (Some(id), Some(binding)) => Some(Form::Deployed { id: Value::Static(id.into()), binding }),
        _ => {
            let text = "start forms are shown only when formId names a deployed form; the process starts without it";
            report.warn(form, text);
            None
        }
    }
}

fn refuse_parallel_multiple(report: &mut Report, node: Node<'_>) {
    if is_true(node, "parallelMultiple") {
        let reason = "parallel multiple events are not supported; use a parallel gateway and one event for each trigger";
        report.refuse(node, reason);
    }
}

fn exclusive_gateway<'a>(
    report: &mut Report,
    draft: &ProcessDraft<'a>,
    index: ElementIndex,
    node: Node<'a>,
) -> Option<ExclusiveGateway> {
    let Some(default) = node.attribute("default").filter(|default| !default.is_empty()) else {
        return Some(ExclusiveGateway { default_flow: None });
    };
    let outgoing = &draft.element(index)?.outgoing;
    let found = super::scope::find_by_reference(&draft.flows_by_id, default);
    let Some(flow) = found.filter(|flow| outgoing.contains(flow)) else {
        let reason = format!(
            "the default flow `{}` does not leave this gateway; name one of its outgoing flows",
            shorten(default)
        );
        return report.refused(node, reason);
    };
    Some(ExclusiveGateway { default_flow: Some(flow) })
}

fn event_based_gateway<'a>(
    report: &mut Report,
    draft: &ProcessDraft<'a>,
    index: ElementIndex,
    node: Node<'a>,
) -> Option<ElementKind> {
    if is_true(node, "instantiate") {
        let reason = "an event-based gateway that starts the process is not supported; use message start events";
        report.refuse(node, reason);
    }
    if node.attribute("eventGatewayType").is_some_and(|kind| kind != "Exclusive") {
        let reason = "only exclusive event-based gateways are supported; remove eventGatewayType";
        report.refuse(node, reason);
    }
    let targets = draft.targets_of(draft.element(index)?);
    Some(ElementKind::EventBasedGateway { targets })
}
