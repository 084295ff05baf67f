//! The recorded steps of a process instance.

use serde_json::Value;
use skep_rest_model::search::Truncation;
use skep_view::entity::{INSTANCE_STEPS, PROCESS_INSTANCES, STEP_OF_INSTANCE};

use super::search::values;
use crate::error::Result;
use crate::json::Json;
use crate::service::query::ViewSearch;
use crate::service::{Call, Operation};
use crate::transport::http::{OptionalBody, PathKey, Query};

pub(super) async fn search(
    call: Call,
    PathKey(key): PathKey,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchInstanceSteps, async |scope| {
        let search = ViewSearch::read(&INSTANCE_STEPS, &request, values(&truncation))?;
        scope.get(&PROCESS_INSTANCES, key).await?;
        let page = scope.search_view(&search.with_key(STEP_OF_INSTANCE, key)).await?;
        Ok(page.complete()?.json())
    })
    .await
}
