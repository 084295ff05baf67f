//! Buffered messages.

use http::StatusCode;
use serde_json::Value;
use skep_broker_api::read::BufferedMessage;

use crate::error::Result;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::{OptionalBody, PathKey};

pub(super) async fn search(call: Call, OptionalBody(request): OptionalBody<Value>) -> Result<Json> {
    call.run(Operation::SearchBufferedMessages, async |scope| {
        Ok(scope.search_state::<BufferedMessage>(&request).await?.complete()?.json())
    })
    .await
}

pub(super) async fn get(call: Call, PathKey(key): PathKey) -> Result<Json> {
    call.run(Operation::GetBufferedMessage, async |scope| scope.buffered_message(key).await).await
}

pub(super) async fn explain(call: Call, PathKey(key): PathKey) -> Result<Json> {
    call.run(Operation::ExplainMessage, async |scope| {
        Ok(Json::of(&scope.explain_message(key).await?))
    })
    .await
}

pub(super) async fn delete(call: Call, PathKey(key): PathKey) -> Result<StatusCode> {
    call.run(Operation::DeleteMessage, async |scope| scope.delete_message(key).await).await?;
    Ok(StatusCode::NO_CONTENT)
}
