//! What refers to something else that is deployed: call activities and business rule tasks.

use skep_feel::Expression;
use skep_xml::{Report, shorten};

use crate::limits::BUSINESS_ID_CHARS_MAX;
use crate::model::{Binding, CallActivity, CalledDecision, ElementKind, Value};
use crate::read::extensions::Extensions;
use crate::read::tasks::{is_job, job_task, result_variable};
use crate::read::value::{expression_text, required_value, static_text, value};
use crate::xml::Node;

/// Reads a business rule task: a decision or a job, not both (rule 17).
pub(crate) fn business_rule_task<'a>(
    report: &mut Report,
    node: Node<'a>,
    extensions: &Extensions<'a>,
) -> Option<ElementKind> {
    if is_job(report, node, extensions, "calledDecision", "a decisionId")? {
        return job_task(report, node, extensions).map(ElementKind::BusinessRuleTaskJob);
    }
    let called = extensions.one(report, "calledDecision")?;
    let id = required_value(report, called, "the decisionId", called.attribute("decisionId"));
    let result = result_variable(report, called);
    let binding = binding(report, called)?;
    let decision = CalledDecision { decision_id: id?, result_variable: result?, binding };
    Some(ElementKind::BusinessRuleTaskDecision(decision))
}

/// Reads a call activity.
pub(crate) fn call_activity<'a>(
    report: &mut Report,
    node: Node<'a>,
    extensions: &Extensions<'a>,
) -> Option<ElementKind> {
    let Some(called) = extensions.one(report, "calledElement") else {
        let reason = "needs a process to call; add a zeebe:calledElement with a processId to its extension elements";
        return report.refused(node, reason);
    };
    let process_id = required_value(report, called, "the processId", called.attribute("processId"));
    let propagate_all_child_variables = boolean(report, called, "propagateAllChildVariables");
    let propagate_all_parent_variables = boolean(report, called, "propagateAllParentVariables");
    let binding = binding(report, called);
    let business_id = business_id(report, called);
    Some(ElementKind::CallActivity(CallActivity {
        business_id,
        process_id: process_id?,
        propagate_all_parent_variables: propagate_all_parent_variables?,
        propagate_all_child_variables: propagate_all_child_variables?,
        binding: binding?,
    }))
}

fn business_id(report: &mut Report, called: Node<'_>) -> Option<Value> {
    let value = value(report, called, "the businessId", called.attribute("businessId")?)?;
    if value.as_static().is_some_and(|text| text.chars().count() > BUSINESS_ID_CHARS_MAX) {
        let reason =
            format!("the businessId is longer than {BUSINESS_ID_CHARS_MAX} characters; shorten it");
        report.refuse(called, reason);
    }
    Some(value)
}

/// Reads a boolean whose default is true.
fn boolean(report: &mut Report, node: Node<'_>, attribute: &str) -> Option<bool> {
    match node.attribute(attribute).map(str::trim) {
        None | Some("true" | "1") => Some(true),
        Some("false" | "0") => Some(false),
        Some(other) => {
            let reason = format!("`{attribute}` is `{}`; set `true` or `false`", shorten(other));
            report.refused(node, reason)
        }
    }
}

/// Reads which version a reference means.
pub(crate) fn binding(report: &mut Report, node: Node<'_>) -> Option<Binding> {
    let tag = node.attribute("versionTag").filter(|tag| !tag.is_empty());
    let binding_type = node.attribute("bindingType").unwrap_or("latest");
    match (binding_type, tag) {
        ("versionTag", Some(tag)) => {
            if let Some(Err(error)) = expression_text(tag).map(Expression::parse) {
                report
                    .refuse_deployment(node, format!("the version tag is not valid FEEL: {error}"));
            }
            static_text(report, node, "the version tag", tag).map(Binding::VersionTag)
        }
        ("versionTag", None) => {
            let reason = "bindingType `versionTag` needs a tag; set versionTag";
            report.refused(node, reason)
        }
        ("latest" | "deployment", tag) => {
            if tag.is_some() {
                let text = "the versionTag has no meaning without the bindingType `versionTag`";
                report.warn(node, text);
            }
            Some(if binding_type == "latest" { Binding::Latest } else { Binding::Deployment })
        }
        (other, _) => {
            let reason = format!(
                "bindingType `{}` is not known; use `latest`, `deployment` or `versionTag`",
                shorten(other)
            );
            report.refused(node, reason)
        }
    }
}
