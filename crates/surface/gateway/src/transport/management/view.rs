//! The status of each partition's view on this node.

use skep_rest_model::management::{ViewStatus, Views};
use skep_view::{Phase, Report};

use super::Management;
use crate::json::{Json, non_empty, saturate, time};

/// `GET /actuator/view`: empty without a view, and at a gateway.
pub(super) async fn all(management: Management) -> Json {
    let reports = management.node().views();
    Json::of(&Views { view: reports.iter().map(of_partition).collect() })
}

fn of_partition(report: &Report) -> ViewStatus {
    let (state, reason, position) = match &report.phase {
        Phase::Searchable(position) => ("searchable", None, Some(saturate(*position))),
        Phase::Seeding => ("seeding", None, None),
        Phase::Stopped(reason) => ("stopped", non_empty(reason), None),
    };
    let progress = &report.progress;
    ViewStatus {
        partition_id: report.partition.into(),
        state: state.to_owned(),
        reason,
        position,
        lag_records: saturate(progress.behind_records),
        lag_ms: saturate(progress.behind.as_millis()),
        history_since: progress.since_ms.map(time),
        history_complete: !progress.is_incomplete && !matches!(report.phase, Phase::Seeding),
        bytes: saturate(progress.bytes),
    }
}
