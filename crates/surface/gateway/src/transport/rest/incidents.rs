//! Resolution of one incident.

use bytes::Bytes;
use http::StatusCode;
use serde_json::value::RawValue;
use skep_rest_model::incidents::Resolution;

use crate::error::Result;
use crate::service::{Call, Operation};
use crate::transport::http::{OptionalBody, PathKey, document};

/// The variables of a resolution. Without any, its record is the same as in earlier releases.
pub(super) fn variables(json: Option<&RawValue>) -> Result<Bytes> {
    json.map_or(Ok(Bytes::new()), |json| document("variables", Some(json)))
}

pub(super) async fn resolve(
    call: Call,
    PathKey(incident_key): PathKey,
    OptionalBody(request): OptionalBody<Resolution>,
) -> Result<StatusCode> {
    call.run(Operation::ResolveIncident, async |scope| {
        let variables = variables(request.variables.as_deref())?;
        scope.resolve_incident(incident_key, request.operation_reference.0, variables).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
