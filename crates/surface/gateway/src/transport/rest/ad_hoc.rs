//! Activating elements of an ad-hoc sub-process.

use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use skep_protocol::AdHocSubProcessInstructionRecord;

use super::job_result::ElementToActivate;
use crate::error::GatewayError;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, PathKey};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Activation {
    elements: Vec<ElementToActivate>,
    cancel_remaining_instances: Option<bool>,
}

pub(super) async fn activate(
    call: Call,
    PathKey(key): PathKey,
    Body(request): Body<Activation>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::ActivateAdHocElements, async |scope| {
        let elements = request.elements.into_iter().map(ElementToActivate::record);
        let record = AdHocSubProcessInstructionRecord {
            activate_elements: elements.collect::<Result<_, _>>()?,
            cancel_remaining_instances: request.cancel_remaining_instances.unwrap_or(false),
            ..AdHocSubProcessInstructionRecord::default()
        };
        scope.activate_ad_hoc_elements(key, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
