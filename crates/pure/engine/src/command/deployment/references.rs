//! References from a process to resources of its own deployment.

use skep_bpmn::Process;
use skep_bpmn::model::{Binding, ElementKind, Form, Value};

/// Ids of the processes, decisions, forms and files that a process wants as they were deployed with it; nothing in
/// place of one that an expression gives.
pub(super) fn to_own_deployment(process: &Process) -> Vec<Option<&str>> {
    let mut found = Vec::new();
    let mut add = |id, binding: &Binding| {
        if *binding == Binding::Deployment {
            found.push(id);
        }
    };
    for element in &process.elements {
        let form = match &element.kind {
            ElementKind::CallActivity(call) => {
                add(constant(&call.process_id), &call.binding);
                continue;
            }
            ElementKind::BusinessRuleTaskDecision(decision) => {
                add(constant(&decision.decision_id), &decision.binding);
                continue;
            }
            ElementKind::ServiceTask(task) => {
                for resource in &task.linked_resources {
                    add(Some(&resource.id), &resource.binding);
                }
                continue;
            }
            ElementKind::UserTask(task) => &task.details.form,
            ElementKind::UserTaskJob(task) => &task.form,
            _ => continue,
        };
        if let Some(Form::Deployed { id, binding }) = form {
            add(constant(id), binding);
        }
    }
    found
}

fn constant(value: &Value) -> Option<&str> {
    match value {
        Value::Static(text) => Some(text),
        Value::Expression(_) => None,
    }
}
