//! Buffered messages.

use crate::error::Result;
use crate::json::Json;
use crate::service::Scope;
use crate::transport::http::PathKey;

pub(super) async fn get(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    scope.buffered_message(key).await
}

pub(super) async fn explain(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(Json::of(&scope.explain_message(key).await?))
}

pub(super) async fn delete(scope: Scope, PathKey(key): PathKey) -> Result<()> {
    scope.delete_message(key).await
}
