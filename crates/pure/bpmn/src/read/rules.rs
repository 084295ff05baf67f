//! Rules about how elements stand to each other.

use skep_xml::{Report, shorten};

use crate::limits::TEXT_BYTES_MAX;
use crate::model::{ElementKind, ExclusiveGateway};
use crate::read::draft::{ElementDraft, ProcessDraft};
use crate::read::globals::Globals;
use crate::read::scope::is_true;
use crate::read::tag::Tag;
use crate::xml::{Node, bpmn_children, has_child, is_bpmn};

mod events;
mod loops;

/// Checks a process whose elements have been read. An element that could not be read has its reason
/// already; rules that need its kind leave it out.
pub(crate) fn check<'a>(report: &mut Report, globals: &Globals<'a>, draft: &ProcessDraft<'a>) {
    for element in &draft.elements {
        match element.tag {
            Tag::Process => {
                check_process_starts(report, draft, element);
                // Rule 12: a message or signal starts a process at one place.
                let starts = start_events(draft, element).map(|start| start.node);
                let place = "of another start event of this process";
                refuse_repeated_names(report, globals, starts, place);
                events::check_start_conditions(report, draft, element);
            }
            Tag::SubProcess => check_sub_process_start(report, draft, element),
            Tag::EventSubProcess => events::check_event_sub_process(report, draft, element),
            Tag::AdHocSubProcess => check_ad_hoc(report, draft, element),
            Tag::StartEvent => refuse_incoming(report, element, "a start event"),
            Tag::BoundaryEvent => {
                refuse_incoming(report, element, "a boundary event");

                if has_child(element.node, "compensateEventDefinition") {
                    refuse_outgoing(report, element, "a compensation boundary event");
                }
            }
            Tag::EndEvent if !element.outgoing.is_empty() => {
                let reason = "an end event cannot have outgoing sequence flows; use an intermediate throw event";
                report.refuse(element.node, reason);
            }
            Tag::ExclusiveGateway | Tag::InclusiveGateway => {
                check_conditions(report, draft, element);
            }
            Tag::EventBasedGateway if !report.is_refused(element.node) => {
                check_event_based_gateway(report, globals, draft, element);
            }
            _ => {}
        }
        if element.tag.is_activity() {
            check_boundary_events(report, globals, draft, element);
            if is_true(element.node, "isForCompensation") {
                let what = "a compensation handler";
                refuse_incoming(report, element, what);
                refuse_outgoing(report, element, what);
            }
        }
        if element.tag.is_scope() {
            events::check_scope(report, globals, draft, element);
        }
    }
    refuse_stray_conditions(report, draft);
    warn_of_unreached(report, draft);
    loops::warn(report, draft);
}

fn refuse_incoming(report: &mut Report, element: &ElementDraft<'_>, what: &str) {
    if !element.incoming.is_empty() {
        let reason = format!("{what} cannot have incoming sequence flows; remove them");
        report.refuse(element.node, reason);
    }
}

fn refuse_outgoing(report: &mut Report, element: &ElementDraft<'_>, what: &str) {
    if !element.outgoing.is_empty() {
        let reason = format!("{what} cannot have outgoing sequence flows; remove them");
        report.refuse(element.node, reason);
    }
}

/// Rule 24: something to do, and no order of its own.
fn check_ad_hoc(report: &mut Report, draft: &ProcessDraft<'_>, ad_hoc: &ElementDraft<'_>) {
    let children = || draft.select(&ad_hoc.children);
    if !children().any(|child| child.tag.is_activity() || child.tag == Tag::Unsupported) {
        report.refuse(ad_hoc.node, "an ad-hoc sub-process needs at least one activity inside");
    }
    if let Some(event) = children().find(|it| matches!(it.tag, Tag::StartEvent | Tag::EndEvent)) {
        let reason = "an ad-hoc sub-process has no start and end events; remove it";
        report.refuse(event.node, reason);
    }
}

fn start_events<'d, 'a>(
    draft: &'d ProcessDraft<'a>,
    scope: &'d ElementDraft<'a>,
) -> impl Iterator<Item = &'d ElementDraft<'a>> {
    draft.select(&scope.children).filter(|child| child.tag == Tag::StartEvent)
}

/// Whether this is a refused element that stands where a start event would.
fn might_start(element: &ElementDraft<'_>) -> bool {
    element.tag == Tag::Unsupported && element.incoming.is_empty() && !element.outgoing.is_empty()
}

fn has_trigger(event: Node<'_>) -> bool {
    bpmn_children(event).any(|child| child.tag_name().name().ends_with("EventDefinition"))
}

/// Rule 3: at least one start event, at most one without a trigger.
fn check_process_starts(report: &mut Report, draft: &ProcessDraft<'_>, process: &ElementDraft<'_>) {
    let starts_refused = draft.select(&process.children).any(might_start);
    if start_events(draft, process).next().is_none() && !starts_refused {
        report.refuse(process.node, "the process has no start event; add one");
    }
    let without_trigger = start_events(draft, process).filter(|start| !has_trigger(start.node));
    for start in without_trigger.skip(1) {
        let reason = "the process has more than one start event without a trigger; keep one";
        report.refuse(start.node, reason);
    }
}

/// Rule 4: exactly one start event, without a trigger.
fn check_sub_process_start(
    report: &mut Report,
    draft: &ProcessDraft<'_>,
    sub_process: &ElementDraft<'_>,
) {
    let starts = start_events(draft, sub_process).count();
    let starts_refused = draft.select(&sub_process.children).any(might_start);
    if starts != 1 && !starts_refused {
        let reason = format!(
            "a sub-process needs exactly one start event without a trigger, this has {starts}"
        );
        report.refuse(sub_process.node, reason);
    }
}

/// Rule 10: with several ways out each but the default one needs a condition. Which one that is, is not
/// known of a gateway that is refused.
fn check_conditions(report: &mut Report, draft: &ProcessDraft<'_>, gateway: &ElementDraft<'_>) {
    if gateway.outgoing.len() < 2 {
        return;
    }
    let Some(
        ElementKind::ExclusiveGateway(ExclusiveGateway { default_flow })
        | ElementKind::InclusiveGateway(ExclusiveGateway { default_flow }),
    ) = &gateway.kind
    else {
        return;
    };
    let others = gateway.outgoing.iter().filter(|flow| Some(**flow) != *default_flow);
    for flow in others.filter_map(|flow| draft.flow(*flow)) {
        if !flow.has_condition {
            let reason = format!(
                "leaves the gateway `{}`, which has several outgoing sequence flows, without a condition; add a \
                 conditionExpression or make it the default flow",
                gateway.id
            );
            report.refuse(flow.node, reason);
        }
    }
}

/// Conditions are for the flows behind exclusive gateways. Behind anything else nobody would
/// evaluate them.
fn refuse_stray_conditions(report: &mut Report, draft: &ProcessDraft<'_>) {
    for flow in draft.flows.iter().filter(|flow| flow.has_condition) {
        let source = flow.source.and_then(|source| draft.element(source));
        let allowed = source.is_none_or(|source| {
            matches!(source.tag, Tag::ExclusiveGateway | Tag::InclusiveGateway | Tag::Unsupported)
        });
        if !allowed {
            let reason = "has a condition, but its source is not an exclusive or inclusive \
                          gateway; add such a gateway";
            report.refuse(flow.node, reason);
        }
    }
}

/// An element that nothing leads to is valid, but never runs.
fn warn_of_unreached(report: &mut Report, draft: &ProcessDraft<'_>) {
    for element in draft.elements.iter().filter(|element| element.incoming.is_empty()) {
        let starts_itself = matches!(
            element.tag,
            Tag::Process
                | Tag::EventSubProcess
                | Tag::StartEvent
                | Tag::BoundaryEvent
                | Tag::Unsupported
        );
        let around = element.scope.and_then(|scope| draft.element(scope));
        let is_chosen = around.is_some_and(|scope| scope.tag == Tag::AdHocSubProcess);
        let is_called = is_true(element.node, "isForCompensation")
            || has_child(element.node, "linkEventDefinition");
        if !starts_itself && !is_chosen && !is_called {
            report.warn(
                element.node,
                "is unreachable: no sequence flow leads here, so it never runs",
            );
        }
    }
}

/// Rule 9, and of rule 12 the part about event-based gateways.
fn check_event_based_gateway<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    draft: &ProcessDraft<'a>,
    gateway: &ElementDraft<'a>,
) {
    if gateway.outgoing.len() < 2 {
        let reason = "an event-based gateway needs at least two outgoing sequence flows";
        report.refuse(gateway.node, reason);
    }
    let targets = draft.targets_of(gateway);
    for target in draft.select(&targets) {
        match target.tag {
            Tag::IntermediateCatchEvent if target.incoming.len() > 1 => {
                let reason = format!(
                    "follows the event-based gateway `{}` and has other incoming sequence flows \
                     too; use a separate event for them",
                    gateway.id
                );
                report.refuse(target.node, reason);
            }
            Tag::IntermediateCatchEvent if !has_child(target.node, "linkEventDefinition") => {}
            Tag::Unsupported => {}
            _ => {
                let reason = format!(
                    "follows the event-based gateway `{}`, which only message, timer, signal and \
                     conditional intermediate catch events may follow",
                    gateway.id
                );
                report.refuse(target.node, reason);
            }
        }
    }
    let events = draft.select(&targets).map(|target| target.node);
    let place = format!("of another event after the event-based gateway `{}`", gateway.id);
    refuse_repeated_names(report, globals, events, &place);
}

/// Of rules 12 and 13 the parts about boundary events of one activity.
fn check_boundary_events<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    draft: &ProcessDraft<'a>,
    activity: &ElementDraft<'a>,
) {
    let events = || draft.select(&activity.boundary_events);
    let own_message = (activity.tag == Tag::ReceiveTask).then_some(activity.node);
    let waiting = own_message.into_iter().chain(events().map(|event| event.node));
    let place = format!("of `{}` or of another boundary event of it", activity.id);
    refuse_repeated_names(report, globals, waiting, &place);

    for event in events().filter(|it| has_child(it.node, "compensateEventDefinition")).skip(1) {
        let reason = format!(
            "`{}` has another compensation boundary event; keep one, with a sub-process as its handler for several steps",
            activity.id
        );
        report.refuse_deployment(event.node, reason);
    }

    let catching = events().filter_map(|event| {
        let Some(ElementKind::BoundaryEvent(boundary)) = &event.kind else { return None };
        Some((event.node, &boundary.definition))
    });
    let place = format!("another boundary event of `{}`", activity.id);
    events::refuse_repeated_codes(report, catching, &place);
    for event in events() {
        let escalates = has_child(event.node, "escalationEventDefinition");
        let has_inside =
            matches!(activity.tag, Tag::SubProcess | Tag::AdHocSubProcess | Tag::CallActivity);
        if escalates && !has_inside {
            let reason = "an escalation boundary event can only be attached to a sub-process or a call activity";
            report.refuse(event.node, reason);
        }
    }
}

/// Refuses the second and later ones of the nodes that wait for the same message or signal.
fn refuse_repeated_names<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    waiting: impl Iterator<Item = Node<'a>>,
    place: &str,
) {
    let mut names = std::collections::BTreeSet::new();
    for node in waiting {
        let definition = bpmn_children(node).find(|child| {
            is_bpmn(*child, "messageEventDefinition") || is_bpmn(*child, "signalEventDefinition")
        });
        let Some((kind, name)) = globals.awaited_name(definition.unwrap_or(node)) else { continue };
        if name.len() <= TEXT_BYTES_MAX && !names.insert((kind, name)) {
            let reason = format!(
                "the {kind} name `{}` is that {place}; give each its own {kind}",
                shorten(name)
            );
            report.refuse(node, reason);
        }
    }
}
