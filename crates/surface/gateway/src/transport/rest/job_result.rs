//! The JSON form of a job result, from a task listener or an ad-hoc sub-process.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_protocol::{ActivateElement, JobResultRecord};

use crate::error::GatewayError;
use crate::service::command::TaskAttributes;
use crate::service::validate;
use crate::transport::http::{Object, document};

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct JobResult {
    r#type: Option<String>,
    denied: Option<bool>,
    denied_reason: Option<String>,
    corrections: Option<TaskAttributes>,
    activate_elements: Option<Vec<ElementToActivate>>,
    is_completion_condition_fulfilled: Option<bool>,
    is_cancel_remaining_instances: Option<bool>,
}

impl JobResult {
    pub(super) fn record(self) -> Result<Option<Box<JobResultRecord>>, GatewayError> {
        let elements = self.activate_elements.unwrap_or_default().into_iter();
        crate::service::command::JobResult {
            kind: self.r#type.unwrap_or_default(),
            denied: self.denied.unwrap_or_default(),
            denied_reason: self.denied_reason.unwrap_or_default(),
            corrections: self.corrections.unwrap_or_default(),
            activate_elements: elements.map(ElementToActivate::record).collect::<Result<_, _>>()?,
            completion_condition_fulfilled: self
                .is_completion_condition_fulfilled
                .unwrap_or_default(),
            cancel_remaining_instances: self.is_cancel_remaining_instances.unwrap_or_default(),
        }
        .record()
    }
}

/// An element of an ad-hoc sub-process.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct ElementToActivate {
    element_id: String,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
}

impl ElementToActivate {
    pub(super) fn record(self) -> Result<ActivateElement, GatewayError> {
        validate::name("elementId", &self.element_id)?;
        let variables = document("the variables of an element", self.variables.as_deref())?;
        Ok(ActivateElement { element_id: self.element_id, variables })
    }
}
