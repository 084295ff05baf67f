//! Resolution of one incident.

use bytes::Bytes;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::error::GatewayError;
use crate::service::{Call, Operation};
use crate::transport::http::{Object, OperationReference, OptionalBody, PathKey, document};

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Resolution {
    /// Variables to set first, each in the nearest scope that has it, or else in the process instance. A Skep extension.
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    #[serde(default)]
    operation_reference: OperationReference,
}

/// The variables of a resolution. Without any, its record is the same as in earlier releases.
pub(super) fn variables(json: Option<&RawValue>) -> Result<Bytes, GatewayError> {
    json.map_or(Ok(Bytes::new()), |json| document("variables", Some(json)))
}

pub(super) async fn resolve(
    call: Call,
    PathKey(incident_key): PathKey,
    OptionalBody(request): OptionalBody<Resolution>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::ResolveIncident, async |scope| {
        let variables = variables(request.variables.as_deref())?;
        scope.resolve_incident(incident_key, request.operation_reference.0, variables).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
