//! Ad-hoc sub-processes.

use skep_xml::Report;

use crate::model::{AdHocSubProcess, ElementKind, Scope};
use crate::read::extensions::Extensions;
use crate::read::multi_instance::{collected, completion_condition};
use crate::read::scope::is_true_or_absent;
use crate::read::tasks::job_task;
use crate::read::value::expression;
use crate::xml::Node;

/// Reads what an ad-hoc sub-process has besides the elements inside.
pub(crate) fn read<'a>(
    report: &mut Report,
    node: Node<'a>,
    extensions: &Extensions<'a>,
) -> Option<ElementKind> {
    let job = if extensions.has("taskDefinition") {
        Some(job_task(report, node, extensions)?)
    } else {
        None
    };
    let holder = extensions.one(report, "adHoc");
    let active = holder.and_then(|holder| holder.attribute("activeElementsCollection"));
    let active_elements = match (holder, active.filter(|text| !text.trim().is_empty())) {
        (Some(holder), Some(text)) => {
            Some(expression(report, holder, "the activeElementsCollection", text)?)
        }
        _ => None,
    };
    let output = match holder {
        Some(holder) => collected(report, holder)?,
        None => None,
    };
    let completion_condition = completion_condition(report, node)?;
    if job.is_some() && (active_elements.is_some() || completion_condition.is_some()) {
        let text = "the job worker selects the activities to run; activeElementsCollection and \
                    completionCondition are ignored";
        report.warn(node, text);
    }
    Some(ElementKind::AdHocSubProcess(Box::new(AdHocSubProcess {
        scope: Scope::default(),
        job,
        active_elements,
        completion_condition,
        cancel_remaining_instances: is_true_or_absent(node, "cancelRemainingInstances"),
        output,
        tools: super::tools::read(report, node),
    })))
}
