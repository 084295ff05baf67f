//! The states that an element instance can be imported in.
//!
//! An element between two states has exactly one thing that continues it: with none it would stall, and with two it would
//! create its job twice or end before its job. An activated element waits for something.

use std::collections::BTreeSet;

use skep_bpmn::model::{ElementKind, EventDefinition};
use skep_protocol::hierarchy::{ElementState, Process, Step, StepKind, TaskTransition};

use super::place::{Event, Relation, Role};
use super::plan::{Node, Plan};
use super::{Checked, check_name};
use crate::model::navigation::{closed_between, startable, way};
use crate::model::start_events::none_start;

pub(super) fn check(plan: &Plan<'_>, node: &Node<'_>) -> Checked {
    check_parts(node)?;
    if let Some(process) = &node.given.process {
        check_process(node, process)?;
    }
    check_subscriptions(node)?;
    node.steps.iter().try_for_each(|step| check_step(node, step))?;
    if let Some(retry) = node.given.incident.as_ref().and_then(|it| it.retry.as_ref()) {
        if !continues(retry) && !matches!(retry.kind(), StepKind::RepeatTimer | StepKind::Subscribe)
        {
            return Err(node.invalid("has an incident whose retry is a step that cannot fail"));
        }
        check_step(node, retry)?;
    }
    if node.is(ElementState::Activated) && node.transition().is_none() {
        require(
            node,
            node.given.incident.as_ref().is_none_or(|it| it.retry.is_some()),
            "is activated, so resolving its incident would repeat nothing. Make it activating or completing, or \
             move the incident to its job",
        )?;
        check_wait(plan, node)
    } else {
        check_transition(node)
    }
}

fn require(node: &Node<'_>, holds: bool, otherwise: &str) -> Checked {
    if holds { Ok(()) } else { Err(node.invalid(otherwise)) }
}

/// A gateway that chooses flows leaves at once, and would take all of them if it completed like other elements.
fn chooses_flows(node: &Node<'_>) -> bool {
    matches!(
        node.element().kind,
        ElementKind::ExclusiveGateway(_)
            | ElementKind::InclusiveGateway(_)
            | ElementKind::EventBasedGateway { .. }
    )
}

/// Checks that it has only the parts that its element and its state allow.
fn check_parts(node: &Node<'_>) -> Checked {
    let (given, role, kind) = (node.given, node.place.role, &node.element().kind);
    let is_activated = node.is(ElementState::Activated);
    let is_ad_hoc = node.place.is_element() && matches!(kind, ElementKind::AdHocSubProcess(_));
    let is_passed = match given.state() {
        ElementState::Activating => role == Role::Path,
        ElementState::Activated => false,
        ElementState::Completing => role == Role::Body || chooses_flows(node),
    };
    require(node, !is_passed, "is in a state that it never waits in")?;
    require(
        node,
        is_activated || node.children.is_empty() && given.tokens.is_empty(),
        "has children or tokens, but is not activated",
    )?;
    require(
        node,
        given.tokens.is_empty() || kind.scope().is_some() && role != Role::Body && !is_ad_hoc,
        "has tokens, but sequence flows are not directly inside it",
    )?;
    require(
        node,
        given.multi_instance.is_none() || role == Role::Body && is_activated,
        "has multi-instance progress, but is no activated multi-instance body",
    )?;
    require(
        node,
        !given.is_fulfilled || is_ad_hoc && !node.is(ElementState::Activating),
        "has a fulfilled completion condition, but is no activated ad-hoc sub-process",
    )?;
    if given.user_task.is_some() {
        let is_task = node.place.is_element() && matches!(kind, ElementKind::UserTask(_));
        require(node, is_task, "has a user task, but is no Camunda user task in the model")?;
        let is_created = node.transition() == Some(TaskTransition::Creating);
        require(
            node,
            is_activated || node.is(ElementState::Activating) && is_created,
            "has a user task, so it has to be activated, or activating while the task is being created",
        )?;
    }
    let has_work = is_activated && !given.is_fulfilled;
    let has_work = has_work && node.place.work(&node.definition.process).is_some();
    require(
        node,
        given.job.is_none() || has_work || node.listening().is_some(),
        "has a job, but the model gives it none in this state. For the job of a listener, set the element's state \
         or the change of its user task",
    )
}

fn check_process(node: &Node<'_>, process: &Process) -> Checked {
    require(
        node,
        node.parent.is_none()
            || process.correlation_key.is_empty() && process.terminate_after.is_empty(),
        "is called, so it can have neither a correlation key nor elements to terminate after",
    )?;
    check_name(node, "correlation key", &process.correlation_key)?;
    check_name(node, "business id", &process.business_id)?;
    let model = &node.definition.process;
    if let Some(id) = process.terminate_after.iter().find(|id| model.find(id).is_none()) {
        return Err(node.invalid(format!("is to terminate after the unknown element '{id}'")));
    }
    require(
        node,
        !node.is(ElementState::Activating)
            || none_start(&node.definition).is_some()
            || node.has_step(StepKind::StartAt),
        "is activating and has no none start event, so it needs a step START_AT",
    )
}

fn check_subscriptions(node: &Node<'_>) -> Checked {
    if node.given.subscriptions.is_empty() {
        return Ok(());
    }
    let mut events: BTreeSet<&str> = node.events().iter().map(|event| event.id).collect();
    for subscription in &node.given.subscriptions {
        let id = subscription.element_id.as_str();
        if !events.remove(id) {
            return Err(node.invalid(format!(
                "lists a subscription of '{id}' twice, or does not wait for that event in this state"
            )));
        }
    }
    Ok(())
}

/// Whether a step continues the transition of its element.
fn continues(step: &Step) -> bool {
    matches!(
        step.kind(),
        StepKind::Activate
            | StepKind::Reactivate
            | StepKind::RunListener
            | StepKind::ResumeCompletion
    )
}

fn check_step(node: &Node<'_>, step: &Step) -> Checked {
    let has_variables = !node.variables(&step.variables)?.is_empty();
    let event = || node.events().into_iter().find(|event| event.id == step.element_id);
    let job = node.given.job.as_ref();
    let fits = match step.kind() {
        StepKind::Activate | StepKind::Reactivate => {
            node.is(ElementState::Activating) && node.given.user_task.is_none()
        }
        StepKind::RunListener => node.listening().is_some(),
        StepKind::ResumeCompletion => node.is(ElementState::Completing),
        StepKind::Complete => {
            let calls = matches!(node.element().kind, ElementKind::CallActivity(_))
                && node.place.is_element()
                && !node.children.is_empty();
            let is_busy = job.is_some() || node.given.user_task.is_some() || calls;
            node.is(ElementState::Activated) && !is_busy && !chooses_flows(node)
        }
        StepKind::Trigger => event().is_some(),
        StepKind::FireCondition => {
            event().is_some_and(|it| matches!(it.definition, EventDefinition::Conditional(_)))
        }
        StepKind::RepeatTimer => {
            let repeats = |it: Event<'_>| it.relation != Relation::Own;
            event()
                .is_some_and(|it| matches!(it.definition, EventDefinition::Timer(_)) && repeats(it))
                && step.timer.is_some_and(|it| it.due_ms.is_some() && it.repetitions.is_some())
        }
        StepKind::ThrowError => job.is_some_and(|job| job.error_code.is_some()),
        StepKind::Subscribe => node.element().kind.scope().is_some(),
        StepKind::StartAt => can_start_at(node, &step.element_id, has_variables),
    };
    if fits {
        return Ok(());
    }
    Err(node.invalid(format!(
        "has a step {:?} that does not fit its element, its state or its other parts",
        step.kind()
    )))
}

fn can_start_at(node: &Node<'_>, id: &str, has_variables: bool) -> bool {
    let process = &node.definition.process;
    let Some((index, target)) = process.find(id) else { return false };
    if !node.is(ElementState::Activating) || !node.place.is_element() {
        return false;
    }
    match target.kind {
        // An event-based gateway has taken its event already.
        ElementKind::IntermediateCatchEvent(_) if index == node.place.index => true,
        ElementKind::StartEvent(_) => target.scope == Some(node.place.index),
        _ => {
            let way = way(process, node.place.index, index);
            !has_variables
                && !way.is_empty()
                && startable(process, id).is_ok()
                && closed_between(process, &way).is_none()
        }
    }
}

fn check_transition(node: &Node<'_>) -> Checked {
    let given = node.given;
    let retry = given.incident.as_ref().map(|incident| incident.retry.as_ref());
    let incident_continues = match retry {
        None => false,
        Some(Some(step)) => continues(step),
        Some(None) if node.is(ElementState::Activated) => false,
        Some(None) => {
            // Resolving it would create the task again.
            let reason = "has an incident while its user task is created, which needs the retry RUN_LISTENER";
            require(node, given.user_task.is_none(), reason)?;
            true
        }
    };
    let steps = node.steps.iter().filter(|step| continues(step)).count();
    match usize::from(given.job.is_some()) + usize::from(incident_continues) + steps {
        1 => Ok(()),
        0 => Err(node.invalid(
            "is between two states, and nothing continues it: it needs a listener's job, an incident or a step",
        )),
        _ => Err(node.invalid(
            "is between two states, and more than one of a listener's job, an incident and a step continues it",
        )),
    }
}

/// Checks that an activated element waits for something. Bodies and throw events of compensation are checked as they are
/// installed, and omitted jobs and user tasks are derived.
fn check_wait(plan: &Plan<'_>, node: &Node<'_>) -> Checked {
    let (given, kind) = (node.given, &node.element().kind);
    if node.has_step(StepKind::Complete) || node.place.role == Role::Body {
        return Ok(());
    }
    let has_children = !node.children.is_empty();
    let (waits, lack) = match kind {
        ElementKind::AdHocSubProcess(_) if node.place.is_element() => {
            (has_children || !given.is_fulfilled, "has a fulfilled condition, and nothing inside")
        }
        _ if kind.scope().is_some() => (
            has_children || !given.tokens.is_empty(),
            "has no active element and no token inside. The source may have changed while it was read",
        ),
        ElementKind::CallActivity(_) => (has_children, "has no called instance"),
        ElementKind::UserTask(_)
        | ElementKind::IntermediateThrowEvent(EventDefinition::Compensation { .. })
        | ElementKind::EndEvent(EventDefinition::Compensation { .. }) => return Ok(()),
        _ if node.place.work(&node.definition.process).is_some() => return Ok(()),
        _ => (
            awaits_own_event(node) || is_about_to_be_interrupted(plan, node),
            "is activated, but waits for nothing. If it has an incident, it is activating or completing",
        ),
    };
    require(node, waits, lack)
}

fn awaits_own_event(node: &Node<'_>) -> bool {
    let closed = node.given.subscriptions.iter().filter(|it| it.is_closed);
    let closed: BTreeSet<&str> = closed.map(|it| it.element_id.as_str()).collect();
    node.events().iter().any(|event| {
        event.relation == Relation::Own && (!closed.contains(event.id) || node.is_triggered(event))
    })
}

/// A held interruption closes the message subscriptions inside its element.
fn is_about_to_be_interrupted(plan: &Plan<'_>, node: &Node<'_>) -> bool {
    let mut around = std::iter::successors(Some(node), |it| it.parent.map(|at| plan.node(at)));
    around.any(|it| {
        it.has_step(StepKind::Trigger)
            && it.events().iter().any(|event| {
                let is_deaf = event.relation == Relation::Handler && it.is_taken_over;
                event.interrupting && !is_deaf && it.is_triggered(event)
            })
    })
}
