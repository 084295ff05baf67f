//! The durable state of connector runtimes. Paths and token ids are secrets, so they are in bodies and not in URLs.

use skep_rest_model::connectors::{Assignment, Claim, Report, StoredToken, Swap, WebhookPathOwner};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::service::{Call, Operation as Op, Scope};
use crate::transport::http::{Body, PathKey, Route, route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    const INTERNAL: &str = "A Skep extension, for its connector runtimes.";
    vec![
        scoped("POST /v2/connectors/webhook-paths/assignment", "Hand a shared webhook path to a tenant",
            Op::AssignWebhookPath, assign_path).errors(&[404, 501]).note("A Skep extension."),
        scoped("POST /v2/connectors/webhook-paths/claim", "Get or claim the owner of a shared webhook path",
            Op::ClaimWebhookPath, claim_path).returns::<WebhookPathOwner>().errors(&[501]).note(INTERNAL),
        scoped("PUT /v2/connectors/webhook-problems/{processDefinitionKey}", "Report webhooks that cannot listen",
            Op::ReportWebhookProblems, report_problems).errors(&[501]).note(INTERNAL),
        route("POST /v2/connectors/tokens/swap", "Compare and swap an encrypted OAuth token", swap_token)
            .returns::<StoredToken>().errors(&[501]).note(INTERNAL),
    ]
}

async fn claim_path(scope: Scope, Body(claim): Body<Claim>) -> Result<Json> {
    let key = claim.process_definition_key.as_deref().map(str::parse).transpose();
    let key =
        key.map_err(|_| GatewayError::invalid("Expected processDefinitionKey to be a key"))?;
    scope.claim_webhook_path(&claim.path_hash, key).await
}

async fn assign_path(scope: Scope, Body(assignment): Body<Assignment>) -> Result<()> {
    scope.assign_webhook_path(&assignment.path, &assignment.tenant_id).await
}

async fn report_problems(
    scope: Scope,
    PathKey(key): PathKey,
    Body(report): Body<Report>,
) -> Result<()> {
    scope.report_webhook_problems(key, &report.problems).await
}

async fn swap_token(call: Call, Body(swap): Body<Swap>) -> Result<Json> {
    let Swap { id, tenant_id, process_definition_id, expected, value } = swap;
    call.for_tenants(tenant_id)
        .run(Op::SwapConnectorToken, async |scope| {
            let stored =
                scope.swap_connector_token(&process_definition_id, &id, expected, value).await?;
            Ok(Json::of(&StoredToken { value: stored.filter(|it| !it.is_empty()) }))
        })
        .await
}
