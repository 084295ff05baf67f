//! The JSON form of a job result, from a task listener or an ad-hoc sub-process.

use skep_protocol::{ActivateElement, JobResultRecord};
use skep_rest_model::jobs::{ElementToActivate, JobResult};

use crate::error::Result;
use crate::service::validate;
use crate::transport::http::document;

pub(super) fn job_result(result: JobResult) -> Result<Option<Box<JobResultRecord>>> {
    let elements = result.activate_elements.unwrap_or_default().into_iter();
    crate::service::command::JobResult {
        kind: result.r#type.unwrap_or_default(),
        denied: result.denied.unwrap_or_default(),
        denied_reason: result.denied_reason.unwrap_or_default(),
        corrections: result.corrections.unwrap_or_default(),
        activate_elements: elements.map(element_to_activate).collect::<Result<_, _>>()?,
        completion_condition_fulfilled: result
            .is_completion_condition_fulfilled
            .unwrap_or_default(),
        cancel_remaining_instances: result.is_cancel_remaining_instances.unwrap_or_default(),
    }
    .record()
}

pub(super) fn element_to_activate(element: ElementToActivate) -> Result<ActivateElement> {
    validate::name("elementId", &element.element_id)?;
    let variables = document("the variables of an element", element.variables.as_deref())?;
    Ok(ActivateElement { element_id: element.element_id, variables })
}
