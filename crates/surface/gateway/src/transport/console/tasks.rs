//! The instructions of a user task, for workers who may not read its model.

use skep_rest_model::console::Documentation;

use crate::error::Result;
use crate::json::Json;
use crate::service::Scope;
use crate::transport::http::PathKey;

pub(super) async fn documentation(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(Json::of(&Documentation { text: scope.user_task_documentation(key).await? }))
}
