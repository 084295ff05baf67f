//! The feature level and the progress of a rolling upgrade.

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};

use super::Management;

/// `GET /actuator/upgrade`.
pub(super) async fn status(State(management): State<Management>) -> Response {
    Json(management.gateway().node().upgrade_status()).into_response()
}
