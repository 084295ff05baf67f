//! The feature level and the progress of a rolling upgrade.

use axum::extract::State;
use axum::response::{IntoResponse, Response};

use super::Management;
use crate::json::Json;

/// `GET /actuator/upgrade`.
pub(super) async fn status(State(management): State<Management>) -> Response {
    let status = management.gateway().node().upgrade_status();
    let mut json = Json::object();
    json.raw("upgrade", &serde_json::json!(status).to_string());
    json.into_response()
}
