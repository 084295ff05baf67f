//! Pauses and resumes all exporters.

use skep_broker_api::ExportingState;
use skep_rest_model::cluster_admin::{ExportingPause, ExportingStatus};

use crate::error::Result;
use crate::json::Json;
use crate::service::Scope;
use crate::transport::http::Query;

pub(super) async fn status(scope: Scope) -> Result<Json> {
    let status = scope.exporting().await?.map_or("MIXED", ExportingState::name).to_owned();
    Ok(Json::of(&ExportingStatus { status }))
}

pub(super) async fn pause(scope: Scope, Query(pause): Query<ExportingPause>) -> Result<()> {
    let is_soft = pause.soft.unwrap_or_default();
    let state = if is_soft { ExportingState::SoftPaused } else { ExportingState::Paused };
    scope.desired_exporting(Some(state)).await.map(drop)
}

pub(super) async fn resume(scope: Scope) -> Result<()> {
    scope.desired_exporting(Some(ExportingState::Exporting)).await.map(drop)
}
