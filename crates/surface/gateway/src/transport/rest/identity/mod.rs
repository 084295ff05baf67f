//! Users, groups, roles, mapping rules, tenants and authorizations. The entity types share their handlers.

mod requests;
mod routes;

use axum::extract::State;
use http::StatusCode;
use serde_json::Value;
use skep_protocol::access::WILDCARD;
use skep_protocol::{EntityType, IdentityIntent, IdentityRecord};
use skep_rest_model::identity::{NewUser, OwnAuthorizations, PermissionCheck, PermissionDecision};

use self::requests::{Draft, new_user};
pub(super) use self::routes::routes;
use super::cluster;
use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::service::identity::{PermissionQuery, access_of};
use crate::service::query::identity::entity_json;
use crate::service::{Call, Gateway, Scope};
use crate::transport::http::{Body, OptionalBody};

/// The id in a path. An authorization's is a key.
fn path_id(of: EntityType, text: String) -> Result<String> {
    if of != EntityType::Authorization {
        return Ok(text);
    }
    let invalid = |_| GatewayError::invalid("Expected an authorization key in decimal digits");
    text.parse::<i64>().map(|key| key.to_string()).map_err(invalid)
}

/// Runs a command on the entity with this id, or on the one that the draft names.
async fn change(
    call: Call,
    (of, id): (EntityType, Option<String>),
    intent: IdentityIntent,
    draft: Result<Draft>,
) -> Result<IdentityRecord> {
    call.run(access_of(of).operation(intent), async |scope| {
        let (mut row, password) = draft?;
        row.set_entity_type(of);
        if let Some(id) = id {
            row.id = path_id(of, id)?;
        }
        scope.change_identity(intent, row, password).await
    })
    .await
}

/// Responds with the caller; without authentication, with the same anonymous user for all.
pub(super) async fn me(scope: Scope) -> Result<Json> {
    Ok(scope.profile().await?.unwrap_or_else(cluster::anonymous))
}

async fn own_authorizations(
    scope: Scope,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let found = scope.search_own_authorizations(&request).await?.result();
    let authorizations_enabled = scope.gateway().policy().authorizes;
    Ok(Json::of(&OwnAuthorizations { found, authorizations_enabled }))
}

async fn check(scope: Scope, Body(request): Body<PermissionCheck>) -> Result<Json> {
    let PermissionCheck { username, client_id, groups, permission, resource_id, tenant_id } =
        request;
    let (id, is_client) = match (username, client_id) {
        (Some(id), None) => (id, false),
        (None, Some(id)) => (id, true),
        _ => return Err(GatewayError::invalid("Expected either username or clientId")),
    };
    let resource_id = resource_id.unwrap_or_else(|| WILDCARD.to_owned());
    let query = PermissionQuery { id, is_client, groups, permission, resource_id, tenant_id };
    let explanation = scope.explain_permission(query).await?;
    Ok(Json::of(&PermissionDecision {
        allowed: explanation.is_allowed,
        permission: explanation.permission.to_string(),
        authorization_keys: explanation
            .authorization_keys
            .iter()
            .map(|key| (*key).into())
            .collect(),
        reasons: explanation.reasons,
    }))
}

/// Needs no login: there is nobody who could log in yet.
async fn set_up(
    State(gateway): State<Gateway>,
    Body(request): Body<NewUser>,
) -> Result<(StatusCode, Json)> {
    let (user, password) = new_user(request)?;
    Ok((StatusCode::CREATED, entity_json(&gateway.set_up(user, password).await?)))
}
