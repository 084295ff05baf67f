//! Pauses and resumes all exporters.

use http::StatusCode;
use skep_broker_api::ExportingState;
use skep_rest_model::cluster_admin::{ExportingPause, ExportingStatus};

use crate::error::Result;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::Query;

pub(crate) async fn status(call: Call) -> Result<Json> {
    let state = call.run(Operation::ReadExporting, async |scope| scope.exporting().await).await?;
    Ok(Json::of(&ExportingStatus {
        status: state.map_or("MIXED", ExportingState::name).to_owned(),
    }))
}

async fn set(call: Call, state: ExportingState) -> Result<StatusCode> {
    call.run(Operation::PauseExporting, async |scope| scope.desired_exporting(Some(state)).await)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn pause(call: Call, Query(pause): Query<ExportingPause>) -> Result<StatusCode> {
    let is_soft = pause.soft.unwrap_or_default();
    set(call, if is_soft { ExportingState::SoftPaused } else { ExportingState::Paused }).await
}

pub(crate) async fn resume(call: Call) -> Result<StatusCode> {
    set(call, ExportingState::Exporting).await
}
