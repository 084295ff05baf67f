//! The instructions of a user task, for workers who may not read its model.

use skep_rest_model::console::Documentation;

use crate::error::Result;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::PathKey;

pub(super) async fn documentation(call: Call, PathKey(key): PathKey) -> Result<Json> {
    let text =
        call.run(Operation::GetUserTask, async |scope| scope.user_task_documentation(key).await);
    Ok(Json::of(&Documentation { text: text.await? }))
}
