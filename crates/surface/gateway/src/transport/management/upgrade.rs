//! The feature level and the progress of a rolling upgrade.

use axum::extract::State;

use super::Management;
use crate::json::Json;

/// `GET /actuator/upgrade`.
pub(super) async fn status(State(management): State<Management>) -> Json {
    Json::of(&management.gateway().node().upgrade_status())
}
