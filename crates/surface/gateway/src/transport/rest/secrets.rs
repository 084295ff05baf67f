//! Secrets, for clients that resolve references themselves.

use skep_rest_model::secrets::{
    ResolvedSecrets, SecretListing, SecretReferences, SecretResolution,
};

use crate::error::Result;
use crate::json::Json;
use crate::service::{Call, Operation as Op};
use crate::transport::http::{Body, OptionalBody, Route, route};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("POST /v2/secrets/resolve", "Get the values of secrets", resolve)
            .note("Each reference succeeds or fails on its own.").returns::<ResolvedSecrets>(),
        route("POST /v2/secrets/list", "List the references of secrets", list).returns::<SecretReferences>(),
    ]
}

async fn resolve(call: Call, Body(request): Body<SecretResolution>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Op::ResolveSecrets, async |scope| {
            Ok(Json::of(&scope.resolve_secrets(request.references).await?))
        })
        .await
}

async fn list(call: Call, OptionalBody(request): OptionalBody<SecretListing>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Op::ListSecrets, async |scope| {
            Ok(Json::of(&SecretReferences { references: scope.secret_references().await? }))
        })
        .await
}
