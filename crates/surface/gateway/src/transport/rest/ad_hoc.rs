//! Activating elements of an ad-hoc sub-process.

use http::StatusCode;
use skep_protocol::AdHocSubProcessInstructionRecord;
use skep_rest_model::ad_hoc::Activation;

use super::job_result::element_to_activate;
use crate::error::Result;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, PathKey};

pub(super) async fn activate(
    call: Call,
    PathKey(key): PathKey,
    Body(request): Body<Activation>,
) -> Result<StatusCode> {
    call.run(Operation::ActivateAdHocElements, async |scope| {
        let elements = request.elements.into_iter().map(element_to_activate);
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
