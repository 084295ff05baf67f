//! User tasks: those that the engine keeps, and job-based ones.

use skep_xml::{Report, shorten};

use crate::model::{ElementKind, Form, UserTask, UserTaskDetails, Value};
use crate::read::extensions::Extensions;
use crate::read::listeners;
use crate::read::references::binding;
use crate::read::tasks::headers;
use crate::read::value::{braced_hint, static_text, value};
use crate::timer;
use crate::xml::Node;

/// Highest priority of a user task (rule 26).
const PRIORITY_MAX: i64 = 100;

/// Reads an attribute from its element, name and text.
type AttributeReader = fn(&mut Report, Node<'_>, &str, &str) -> Option<Value>;

/// Reads a user task.
pub(crate) fn user_task<'a>(
    report: &mut Report,
    extensions: &Extensions<'a>,
) -> Option<ElementKind> {
    let before = report.violations_count();
    let is_native = extensions.one(report, "userTask").is_some();
    let assignment = extensions.one(report, "assignmentDefinition");
    let schedule = extensions.one(report, "taskSchedule");
    let mut read = |holder: Option<Node<'a>>, name: &str, reader: AttributeReader| {
        let text = holder?.attribute(name).filter(|text| !text.trim().is_empty())?;
        reader(report, holder?, name, text)
    };
    let assignee = read(assignment, "assignee", |report, node, _, text| {
        value(report, node, "the assignee", text)
    });
    let candidate_groups = read(assignment, "candidateGroups", candidates);
    let candidate_users = read(assignment, "candidateUsers", candidates);
    let due_date = read(schedule, "dueDate", date);
    let follow_up_date = read(schedule, "followUpDate", date);
    let form = extensions
        .one(report, "formDefinition")
        .and_then(|form| read_form(report, form, is_native));
    let headers = headers(report, extensions);
    let listeners = listeners::of_user_task(report, extensions);
    let priority = extensions.one(report, "priorityDefinition");
    let priority = priority.and_then(|holder| read_priority(report, holder));
    if report.violations_count() > before {
        return None;
    }
    let details = UserTaskDetails {
        headers,
        form,
        assignee,
        candidate_groups,
        candidate_users,
        due_date,
        follow_up_date,
    };
    if is_native {
        return Some(ElementKind::UserTask(Box::new(UserTask { details, priority, listeners })));
    }
    for name in ["taskListeners", "priorityDefinition"] {
        if let Some(holder) = extensions.one(report, name) {
            let text =
                "has no meaning on this element and is ignored, as there is no zeebe:userTask";
            report.warn(holder, text);
        }
    }
    Some(ElementKind::UserTaskJob(details))
}

/// Reads the form of a user task. One that is embedded is for job-based tasks, one that somebody else keeps for the
/// others.
fn read_form(report: &mut Report, form: Node<'_>, is_native: bool) -> Option<Form> {
    let text = |name: &str| form.attribute(name).filter(|text| !text.trim().is_empty());
    match (text("formId"), text("externalReference"), text("formKey")) {
        (Some(_), Some(_), _) => {
            report.refused(form, "has both formId and externalReference; keep one")
        }
        (Some(id), None, _) => {
            let id = value(report, form, "the formId", id);
            let binding = binding(report, form);
            Some(Form::Deployed { id: id?, binding: binding? })
        }
        (None, Some(reference), _) if is_native => {
            value(report, form, "the externalReference", reference).map(Form::External)
        }
        (None, Some(_), _) => {
            let reason = "externalReference is for user tasks with zeebe:userTask; use formKey";
            report.refused(form, reason)
        }
        (None, None, Some(_)) if is_native => {
            let reason = "a user task with zeebe:userTask cannot have a formKey; use formId for a deployed form, or externalReference";
            report.refused(form, reason)
        }
        (None, None, Some(key)) => static_text(report, form, "the form key", key).map(Form::Key),
        (None, None, None) => {
            report.refused(form, "names no form; set formId or formKey, or remove the form")
        }
    }
}

fn read_priority(report: &mut Report, holder: Node<'_>) -> Option<Value> {
    let text = holder.attribute("priority").filter(|text| !text.trim().is_empty())?;
    let priority = value(report, holder, "the priority", text)?;
    if let Value::Static(text) = &priority
        && !text.trim().parse().is_ok_and(|number| (0..=PRIORITY_MAX).contains(&number))
    {
        let text = shorten(text);
        let reason = format!("the priority `{text}` is not an integer from 0 to {PRIORITY_MAX}");
        return report.refused(holder, reason);
    }
    Some(priority)
}

/// Reads a list of names: an expression, or static text separated by commas.
fn candidates(report: &mut Report, node: Node<'_>, what: &str, text: &str) -> Option<Value> {
    let value = value(report, node, what, text)?;
    if let Value::Static(list) = &value
        && list.split(',').any(|name| name.trim().is_empty())
    {
        let reason = format!(
            "{what} `{}` is not a list of names separated by commas: a name is empty",
            shorten(list)
        );
        return report.refused(node, reason);
    }
    Some(value)
}

fn date(report: &mut Report, node: Node<'_>, what: &str, text: &str) -> Option<Value> {
    let value = value(report, node, what, text)?;
    if let Value::Static(text) = &value
        && let Err(error) = timer::parse_date(text)
    {
        return report.refused(node, format!("{what} is not valid: {error}{}", braced_hint(text)));
    }
    Some(value)
}
