//! Rules about events that have to fit each other: in event sub-processes, links and compensation.

use std::collections::BTreeSet;

use skep_xml::{Report, shorten};

use super::{refuse_incoming, refuse_outgoing, refuse_repeated_names, start_events};
use crate::model::{ElementKind, EventDefinition, Value};
use crate::read::draft::{ElementDraft, ProcessDraft};
use crate::read::globals::Globals;
use crate::read::tag::Tag;
use crate::xml::Node;

/// Rule 4: one start event, and no flow leads there or away.
pub(super) fn check_event_sub_process(
    report: &mut Report,
    draft: &ProcessDraft<'_>,
    event_sub_process: &ElementDraft<'_>,
) {
    let what = "an event sub-process";
    refuse_incoming(report, event_sub_process, what);
    refuse_outgoing(report, event_sub_process, what);
    let starts = start_events(draft, event_sub_process).count();
    if starts != 1 {
        let reason = format!("{what} needs exactly one start event, this has {starts}");
        report.refuse(event_sub_process.node, reason);
    }
}

/// What the events directly inside a scope must not repeat, and what they name.
pub(super) fn check_scope<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    draft: &ProcessDraft<'a>,
    scope: &ElementDraft<'a>,
) {
    let event_sub_processes =
        draft.select(&scope.children).filter(|child| child.tag == Tag::EventSubProcess);
    let starts: Vec<&ElementDraft<'a>> =
        event_sub_processes.flat_map(|child| start_events(draft, child)).collect();
    if !starts.is_empty() {
        let nodes = starts.iter().map(|start| start.node);
        refuse_repeated_names(
            report,
            globals,
            nodes,
            "of another event sub-process in the same scope",
        );
        let catching = starts.iter().filter_map(|start| match &start.kind {
            Some(ElementKind::StartEvent(definition)) => Some((start.node, definition)),
            _ => None,
        });
        refuse_repeated_codes(report, catching, "another event sub-process in the same scope");
    }
    check_links(report, draft, scope);
    check_compensated(report, draft, scope);
}

/// Rule 13: one event for each code, and one for all others.
pub(super) fn refuse_repeated_codes<'d, 'a: 'd>(
    report: &mut Report,
    catching: impl Iterator<Item = (Node<'a>, &'d EventDefinition)>,
    place: &str,
) {
    let mut codes: BTreeSet<(&str, Option<&str>)> = BTreeSet::new();
    for (node, definition) in catching {
        let (kind, code) = match definition {
            EventDefinition::Error { code } => ("error", code),
            EventDefinition::Escalation { code } => ("escalation", code),
            _ => continue,
        };
        let code = code.as_ref().and_then(Value::as_static).map(|code| &**code);
        if codes.insert((kind, code)) {
            continue;
        }
        let reason = match code {
            Some(code) => format!(
                "catches the {kind} code `{}`, which {place} catches already; keep one",
                shorten(code)
            ),
            None => format!("catches all {kind}s, which {place} does already; keep one"),
        };
        report.refuse(node, reason);
    }
}

/// Rule 14: a link leads to one place of the same scope.
fn check_links(report: &mut Report, draft: &ProcessDraft<'_>, scope: &ElementDraft<'_>) {
    let mut caught = BTreeSet::new();
    for child in draft.select(&scope.children) {
        if let Some(ElementKind::IntermediateCatchEvent(EventDefinition::Link { name })) =
            &child.kind
            && !caught.insert(name.clone())
        {
            let name = shorten(name);
            let reason =
                format!("another catch event of this scope has the link `{name}` too; rename one");
            report.refuse(child.node, reason);
        }
    }
    for child in draft.select(&scope.children) {
        if let Some(ElementKind::IntermediateThrowEvent(EventDefinition::Link { name })) =
            &child.kind
            && !caught.contains(name)
        {
            let reason = format!(
                "the link `{}` has no target; add an intermediate catch event with this link to \
                 the same scope",
                shorten(name)
            );
            report.refuse(child.node, reason);
        }
    }
}

/// A condition starts a process at one place.
pub(super) fn check_start_conditions(
    report: &mut Report,
    draft: &ProcessDraft<'_>,
    process: &ElementDraft<'_>,
) {
    let mut conditions = BTreeSet::new();
    for start in start_events(draft, process) {
        if let Some(ElementKind::StartEvent(EventDefinition::Conditional(event))) = &start.kind
            && !conditions.insert(event.condition.text().trim())
        {
            let reason = format!(
                "the condition `{}` is that of another start event of this process; keep one",
                shorten(event.condition.text().trim())
            );
            report.refuse_deployment(start.node, reason);
        }
    }
}

/// Rule 15: what is named to be compensated can be.
fn check_compensated(report: &mut Report, draft: &ProcessDraft<'_>, scope: &ElementDraft<'_>) {
    for child in draft.select(&scope.children) {
        let Some(
            ElementKind::IntermediateThrowEvent(EventDefinition::Compensation { activity })
            | ElementKind::EndEvent(EventDefinition::Compensation { activity }),
        ) = &child.kind
        else {
            continue;
        };
        let Some(activity) = activity else { continue };
        let found = draft.elements_by_id.get(&**activity).and_then(|index| draft.element(*index));
        let fits = found.is_some_and(|found| {
            let is_around = scope.tag == Tag::EventSubProcess && found.scope == scope.scope;
            (found.scope == child.scope || is_around)
                && (found.compensation_handler.is_some()
                    || matches!(found.tag, Tag::SubProcess | Tag::AdHocSubProcess))
        });
        if !fits {
            let reason = format!(
                "activityRef names `{}`, which is neither an activity of the same scope with a \
                 compensation boundary event nor a sub-process",
                shorten(activity)
            );
            report.refuse(child.node, reason);
        }
    }
}
