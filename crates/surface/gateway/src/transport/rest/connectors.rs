//! The durable state of connector runtimes. Paths and token ids are secrets, so they are in bodies and not in URLs.

use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::connector_state::Problems;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, PathKey};

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Claim {
    /// The SHA-256 of `inbound.context`, in base64url.
    path_hash: String,
    /// A definition with this webhook. Its tenant gets the path unless it has an owner.
    process_definition_key: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Assignment {
    /// `inbound.context`, with the values of its secrets.
    path: String,
    /// The new owner.
    tenant_id: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Report {
    /// Why webhooks get no events, by element id.
    problems: Problems,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Swap {
    /// Derived from the configured token.
    id: String,
    tenant_id: Option<String>,
    /// The process whose job needs the token.
    process_definition_id: String,
    /// The value to replace; null if there is none.
    expected: Option<String>,
    /// Null deletes it.
    value: Option<String>,
}

pub(super) async fn claim_path(call: Call, Body(claim): Body<Claim>) -> Result<Json, GatewayError> {
    call.run(Operation::ClaimWebhookPath, async |scope| {
        let key = claim.process_definition_key.as_deref().map(str::parse).transpose();
        let key =
            key.map_err(|_| GatewayError::invalid("Expected processDefinitionKey to be a key"))?;
        scope.claim_webhook_path(&claim.path_hash, key).await
    })
    .await
}

pub(super) async fn assign_path(
    call: Call,
    Body(assignment): Body<Assignment>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::AssignWebhookPath, async |scope| {
        scope.assign_webhook_path(&assignment.path, &assignment.tenant_id).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn report_problems(
    call: Call,
    PathKey(key): PathKey,
    Body(report): Body<Report>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::ReportWebhookProblems, async |scope| {
        scope.report_webhook_problems(key, &report.problems).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn swap_token(call: Call, Body(swap): Body<Swap>) -> Result<Json, GatewayError> {
    let Swap { id, tenant_id, process_definition_id, expected, value } = swap;
    call.for_tenants(tenant_id)
        .run(Operation::SwapConnectorToken, async |scope| {
            let stored =
                scope.swap_connector_token(&process_definition_id, &id, expected, value).await?;
            let mut json = Json::object();
            json.string_or_null("value", &stored.unwrap_or_default());
            Ok(json)
        })
        .await
}
