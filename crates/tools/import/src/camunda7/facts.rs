//! What a verification looks for in the copy. It comes from the rows alone, and shares no code with `convert`.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::Process;

use super::catalog::Catalog;
use super::rows::{Activity, Variable};
use super::snapshot::Snapshot;
use crate::verify::Fact;

/// They become the progress of a multi-instance body.
const COUNTERS: [&str; 4] =
    ["loopCounter", "nrOfInstances", "nrOfActiveInstances", "nrOfCompletedInstances"];

/// Adds the leaves of a tree, and the executions whose variables are kept. The engine checks the scopes around a leaf.
fn add_activities<'a>(
    activity: &'a Activity,
    model: &Process,
    facts: &mut Vec<Fact>,
    executions: &mut BTreeSet<&'a str>,
) {
    executions.extend(activity.execution_ids.iter().map(String::as_str));
    for child in &activity.child_activity_instances {
        match model.find(&child.activity_id) {
            Some((_, element)) if element.kind.joins() => {
                facts.push(Fact::Token(child.activity_id.clone()))
            }
            Some(_)
                if child.child_activity_instances.is_empty()
                    && child.child_transition_instances.is_empty() =>
            {
                facts.push(Fact::Active(child.id.clone(), child.activity_id.clone()));
                executions.extend(child.execution_ids.iter().map(String::as_str));
            }
            _ => add_activities(child, model, facts, executions),
        }
    }
    for finished in &activity.child_transition_instances {
        if activity.execution_ids.first() != Some(&finished.execution_id) {
            executions.remove(finished.execution_id.as_str());
        }
    }
}

/// The JSON of a variable whose type has one.
fn json(variable: &Variable) -> Option<String> {
    let raw = variable.value.as_ref().map_or("null", |it| it.get());
    match variable.r#type.as_deref()? {
        "String" | "Boolean" | "Short" | "Integer" | "Long" | "Double" | "Null" | "Xml" => {
            Some(raw.to_owned())
        }
        "Json" => serde_json::from_str(raw).ok(),
        _ => None,
    }
}

/// `is_changed` names the variables that the user has asked to map or to leave out.
pub(super) fn of(
    snapshot: &Snapshot,
    model: &Process,
    catalog: &Catalog,
    is_changed: &dyn Fn(&str) -> bool,
) -> Vec<Fact> {
    let (mut facts, mut executions) = (Vec::new(), BTreeSet::new());
    add_activities(&snapshot.tree, model, &mut facts, &mut executions);
    for it in &snapshot.variables {
        let is_kept = it.execution_id.as_deref().is_some_and(|id| executions.contains(id));
        if is_kept && !COUNTERS.contains(&it.name.as_str()) && !is_changed(&it.name) {
            facts.push(Fact::Variable(it.name.clone(), json(it)));
        }
    }
    for job in &snapshot.jobs {
        let definition =
            job.job_definition_id.as_ref().and_then(|id| catalog.job_definitions.get(id));
        let timer = definition
            .filter(|it| it.job_type.starts_with("timer-") && it.job_type != "timer-task-listener");
        let id = timer.and_then(|it| it.activity_id.clone());
        facts.extend(id.zip(job.due_date).map(|(id, due)| Fact::Timer(id, due.ms)));
    }
    for it in snapshot.tasks.iter().filter(|it| it.parent_task_id.is_none()) {
        facts.push(Fact::Task(
            it.id.clone(),
            it.assignee.clone().unwrap_or_default(),
            it.due.map(|it| it.ms),
        ));
    }
    let mut handlers = BTreeMap::<&str, usize>::new();
    for it in &snapshot.subscriptions {
        match it.event_type.as_str() {
            "compensate" => *handlers.entry(&it.activity_id).or_default() += 1,
            "conditional" => facts.push(Fact::Subscription(it.activity_id.clone(), None)),
            _ => facts.push(Fact::Subscription(it.activity_id.clone(), it.event_name.clone())),
        }
    }
    for activity in model.elements.iter().filter(|it| it.multi_instance.is_none()) {
        let count =
            activity.compensation_handler.and_then(|it| handlers.get(&*model.element(it).id));
        facts.extend(count.map(|count| Fact::Compensable(activity.id.to_string(), *count)));
    }
    facts
}
