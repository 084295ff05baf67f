//! Tasks that wait for a job or a message, and script tasks.

use std::sync::Arc;

use skep_xml::{Report, ZEEBE, shorten};

use crate::limits::{CONTENT_BYTES_MAX, HEADERS_BYTES_MAX};
use crate::model::{
    AgentKind, ElementKind, JobTask, LinkedResource, MessageEvent, ScriptExpression, Value,
};
use crate::read::extensions::{Extensions, check_extension_attributes};
use crate::read::globals::{Globals, MessageUse};
use crate::read::references::binding;
use crate::read::scope::is_true;
use crate::read::skep_settings;
use crate::read::value::{
    bounded_text, braced_hint, expression, required_value, static_text, value, variable_path,
};
use crate::xml::{Node, bpmn_child, text_of, zeebe_children};

/// Start of the header keys that the engine itself writes (rule 25).
const RESERVED_HEADERS: &str = "io.camunda.zeebe:";

/// Reads the definition of a job: type, retries, headers.
pub(crate) fn job_task<'a>(
    report: &mut Report,
    node: Node<'a>,
    extensions: &Extensions<'a>,
) -> Option<JobTask> {
    let headers = headers(report, extensions);
    let linked_resources = linked_resources(report, extensions);
    let Some(definition) = extensions.one(report, "taskDefinition") else {
        let reason =
            "needs a job type; add a zeebe:taskDefinition with a type to its extension elements";
        return report.refused(node, reason);
    };
    let priority = job_priority(report, extensions);
    Some(JobTask { priority, ..job_of(report, definition, headers, linked_resources)? })
}

/// Reads the marker of an AI agent.
pub(crate) fn agent(report: &mut Report, extensions: &Extensions<'_>) -> Option<AgentKind> {
    let definition = extensions.one(report, "agentDefinition")?;
    match definition.attribute("agentType").unwrap_or_default() {
        "aiAgentSubProcess" => Some(AgentKind::SubProcess),
        "aiAgentTask" => Some(AgentKind::Task),
        "external" => Some(AgentKind::External),
        other => {
            let reason = format!(
                "the agentType `{}` is not known; use `aiAgentSubProcess`, `aiAgentTask` or `external`",
                shorten(other)
            );
            report.refused(definition, reason)
        }
    }
}

/// Reads which jobs workers get first: those with a higher number.
pub(crate) fn job_priority(report: &mut Report, extensions: &Extensions<'_>) -> Option<Value> {
    let definition = extensions.one(report, "jobPriorityDefinition")?;
    let text = definition.attribute("priority").filter(|text| !text.is_empty())?;
    let value = value(report, definition, "the priority of a job", text)?;
    if value.as_static().is_some_and(|text| text.trim().parse::<i32>().is_err()) {
        let reason = format!(
            "the priority `{}` is not an integer from {} to {}",
            shorten(text),
            i32::MIN,
            i32::MAX
        );
        return report.refused(definition, reason);
    }
    Some(value)
}

/// Reads type and retries of a job from the attributes of an element.
pub(crate) fn job_of(
    report: &mut Report,
    definition: Node<'_>,
    headers: Headers,
    linked_resources: Vec<LinkedResource>,
) -> Option<JobTask> {
    let job_type = required_value(report, definition, "the job type", definition.attribute("type"));
    let retries = match definition.attribute("retries").filter(|text| !text.is_empty()) {
        Some(text) => Some(retries(report, definition, text)?),
        None => None,
    };
    Some(JobTask { job_type: job_type?, retries, headers, linked_resources, priority: None })
}

/// Reads the deployed files that a worker needs.
fn linked_resources(report: &mut Report, extensions: &Extensions<'_>) -> Vec<LinkedResource> {
    let Some(holder) = extensions.one(report, "linkedResources") else { return Vec::new() };
    let mut linked = Vec::new();
    for child in zeebe_children(holder) {
        if child.tag_name().name() != "linkedResource" {
            report.refuse(child, "this Zeebe extension is not known here; remove it");
            continue;
        }
        let known = ["resourceId", "resourceType", "linkName", "bindingType", "versionTag"];
        check_extension_attributes(report, child, &known);
        let mut text = |name: &str| {
            let text = child.attribute(name).unwrap_or_default();
            static_text(report, child, name, text)
        };
        let (id, resource_type, link_name) =
            (text("resourceId"), text("resourceType"), text("linkName"));
        let binding = binding(report, child);
        if id.as_ref().is_some_and(|id| id.trim().is_empty()) {
            report.refuse(child, "the resourceId is missing or empty; name a deployed resource");
        }
        if let (Some(id), Some(resource_type), Some(link_name), Some(binding)) =
            (id, resource_type, link_name, binding)
        {
            linked.push(LinkedResource { id, resource_type, link_name, binding });
        }
    }
    linked
}

fn retries(report: &mut Report, definition: Node<'_>, text: &str) -> Option<Value> {
    let value = value(report, definition, "the number of retries", text)?;
    let Value::Static(text) = &value else { return Some(value) };
    if text.trim().parse::<i32>().is_ok_and(|retries| retries >= 0) {
        return Some(Value::Static(Arc::from(text.trim())));
    }
    let reason = format!(
        "the number of retries `{}` is not an integer from 0 to {}{}",
        shorten(text),
        i32::MAX,
        braced_hint(text)
    );
    report.refused(definition, reason)
}

/// Static headers, in document order.
pub(crate) type Headers = Vec<(Arc<str>, Arc<str>)>;

/// Reads the static headers of a job.
pub(crate) fn headers(report: &mut Report, extensions: &Extensions<'_>) -> Headers {
    let holder = extensions.one(report, "taskHeaders");
    holder.map(|holder| headers_in(report, holder)).unwrap_or_default()
}

/// Whether the Modeler writes this header also when its field is left empty.
fn is_template_field(holder: Node<'_>, key: &str) -> bool {
    ["resultVariable", "resultExpression", "errorExpression", "retryBackoff"].contains(&key)
        || holder.ancestors().take(3).any(|it| it.has_attribute((ZEEBE, "modelerTemplate")))
}

/// Reads the headers in a `zeebe:taskHeaders`. Empty ones are dropped with a warning (rule 25).
pub(crate) fn headers_in(report: &mut Report, holder: Node<'_>) -> Headers {
    let mut headers: Headers = Vec::new();
    let mut keys = std::collections::BTreeSet::new();
    for child in zeebe_children(holder) {
        if child.tag_name().name() != "header" {
            report.refuse(child, "this Zeebe extension is not known here; remove it");
            continue;
        }
        let (key, text) = (child.attribute("key"), child.attribute("value"));
        let (Some(key), Some(text)) =
            (key.filter(|key| !key.is_empty()), text.filter(|text| !text.is_empty()))
        else {
            if key.is_some_and(|key| is_template_field(holder, key)) {
                continue;
            }
            let shown = shorten(key.unwrap_or_default());
            report
                .warn(child, format!("the header `{shown}` has no key or no value and is dropped"));
            continue;
        };
        if key.starts_with(RESERVED_HEADERS) {
            let reason = format!(
                "the header `{}` starts with `{RESERVED_HEADERS}`, which is reserved; choose another key",
                shorten(key)
            );
            report.refuse(child, reason);
        }
        if !keys.insert(key) {
            let reason =
                format!("the header `{}` is defined more than once; keep one", shorten(key));
            report.refuse(child, reason);
        }
        let key = static_text(report, child, "the header key", key);
        let text = bounded_text(report, child, "the header value", text, CONTENT_BYTES_MAX);
        if let (Some(key), Some(text)) = (key, text) {
            headers.push((key, text));
        }
    }
    skep_settings::check_headers(report, holder);
    let bytes: usize = headers.iter().map(|(key, text)| key.len() + text.len()).sum();
    if bytes > HEADERS_BYTES_MAX {
        let reason = format!(
            "the headers have {bytes} bytes together, at most {HEADERS_BYTES_MAX} are allowed, as each job carries them; shorten them"
        );
        report.refuse_deployment(holder, reason);
    }
    headers
}

/// Reads a script task: FEEL or a job, not both (rule 17).
pub(crate) fn script_task<'a>(
    report: &mut Report,
    node: Node<'a>,
    extensions: &Extensions<'a>,
) -> Option<ElementKind> {
    let body = bpmn_child(node, "script");
    if body.is_some_and(|body| !text_of(body).is_empty()) {
        report.warn(
            node,
            "the bpmn:script is not run; zeebe:script or the job worker of its type decides",
        );
    }
    if is_job(report, node, extensions, "script", "a FEEL expression")? {
        return job_task(report, node, extensions).map(ElementKind::ScriptTaskJob);
    }
    let script = extensions.one(report, "script")?;
    let text = script.attribute("expression").unwrap_or_default();
    let expression = expression(report, script, "the script expression", text);
    let result_variable = result_variable(report, script)?;
    Some(ElementKind::ScriptTaskExpression(ScriptExpression {
        expression: expression?,
        result_variable,
    }))
}

/// Whether a job implements a task, and not the extension `other`, which needs `content`. It has exactly one of them.
pub(crate) fn is_job(
    report: &mut Report,
    node: Node<'_>,
    extensions: &Extensions<'_>,
    other: &str,
    content: &str,
) -> Option<bool> {
    let has_job = extensions.has("taskDefinition");
    if has_job == extensions.has(other) {
        let reason = match has_job {
            true => format!("has both zeebe:{other} and zeebe:taskDefinition; keep one"),
            false => format!(
                "needs an implementation; add zeebe:{other} with {content}, or zeebe:taskDefinition for a job worker"
            ),
        };
        return report.refused(node, reason);
    }
    if !has_job && extensions.has("taskHeaders") {
        report.warn(node, "task headers have no meaning without a job");
    }
    Some(has_job)
}

/// Reads the `resultVariable` of a script or a called decision.
pub(crate) fn result_variable(report: &mut Report, node: Node<'_>) -> Option<Arc<str>> {
    let name = node.attribute("resultVariable").unwrap_or_default();
    variable_path(report, node, "the result variable", name).map(|_| name.into())
}

/// Reads a receive task.
pub(crate) fn receive_task<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    node: Node<'a>,
) -> Option<MessageEvent> {
    if is_true(node, "instantiate") {
        let reason =
            "a receive task that starts the process is not supported; use a message start event";
        report.refuse(node, reason);
    }
    globals.message(report, node, node, MessageUse::Catch)
}
