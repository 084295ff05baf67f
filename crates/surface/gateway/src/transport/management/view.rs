//! The status of each partition's view on this node.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use skep_env::rfc3339;
use skep_view::{Phase, Report};

use super::Management;
use crate::json::Json;

/// `GET /actuator/view`: empty without a view, and at a gateway.
pub(super) async fn all(State(management): State<Management>) -> Response {
    let reports = management.gateway().node().views();
    let mut json = Json::object();
    json.list("view", reports.iter().map(of_partition));
    json.into_response()
}

fn of_partition(report: &Report) -> String {
    let number = |number: u64| i64::try_from(number).unwrap_or(i64::MAX);
    let mut json = Json::object();
    json.integer("partitionId", i64::from(report.partition));
    let (state, reason) = match &report.phase {
        Phase::Searchable(_) => ("searchable", ""),
        Phase::Seeding => ("seeding", ""),
        Phase::Stopped(reason) => ("stopped", reason.as_str()),
    };
    json.string("state", state);
    json.string_or_null("reason", reason);
    match report.phase {
        Phase::Searchable(position) => json.integer("position", number(position)),
        Phase::Seeding | Phase::Stopped(_) => json.null("position"),
    }
    let progress = &report.progress;
    json.integer("lagRecords", number(progress.behind_records));
    json.integer("lagMs", i64::try_from(progress.behind.as_millis()).unwrap_or(i64::MAX));
    json.string_or_null("historySince", &progress.since_ms.map(rfc3339).unwrap_or_default());
    json.boolean(
        "historyComplete",
        !progress.is_incomplete && !matches!(report.phase, Phase::Seeding),
    );
    json.integer("bytes", number(progress.bytes));
    json.end()
}
