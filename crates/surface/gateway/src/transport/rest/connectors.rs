//! The durable state of connector runtimes. Paths and token ids are secrets, so they are in bodies and not in URLs.

use http::StatusCode;
use skep_rest_model::connectors::{Assignment, Claim, Report, StoredToken, Swap};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, PathKey};

pub(super) async fn claim_path(call: Call, Body(claim): Body<Claim>) -> Result<Json> {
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
) -> Result<StatusCode> {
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
) -> Result<StatusCode> {
    call.run(Operation::ReportWebhookProblems, async |scope| {
        scope.report_webhook_problems(key, &report.problems).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn swap_token(call: Call, Body(swap): Body<Swap>) -> Result<Json> {
    let Swap { id, tenant_id, process_definition_id, expected, value } = swap;
    call.for_tenants(tenant_id)
        .run(Operation::SwapConnectorToken, async |scope| {
            let stored =
                scope.swap_connector_token(&process_definition_id, &id, expected, value).await?;
            Ok(Json::of(&StoredToken { value: stored.filter(|it| !it.is_empty()) }))
        })
        .await
}
