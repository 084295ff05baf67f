//! Exporter status and control. Any node responds for the whole cluster.

mod dead_letters;

use std::collections::BTreeMap;

use axum::extract::Path;
use http::StatusCode;
use skep_broker_api::{ExporterChange, ManageRequest};
use skep_rest_model::management::exporters::Details;

use super::route::{READ, Route, Rule, route};
use super::{Management, Reply, forward, forwarding};
use crate::service::Operation;
use crate::transport::http::{Problem, Query};

async fn change(
    management: Management,
    Path((exporter, action)): Path<(String, String)>,
    Query(details): Query<Details>,
) -> Reply {
    let now_ms = management.node().now_ms();
    let change = wanted(&action, &details, now_ms)?;
    let request = ManageRequest::Exporter { name: exporter, change };
    forward(management, StatusCode::ACCEPTED, request).await
}

fn wanted(action: &str, details: &Details, now_ms: i64) -> Result<ExporterChange, Problem> {
    let Details { for_ms, position, partition } = *details;
    if for_ms.is_some() && action != "pause" {
        return Err(Problem::bad_request("forMs is valid only with pause"));
    }
    if (position.is_some() || partition.is_some()) && action != "skip" {
        return Err(Problem::bad_request("position and partition are valid only with skip"));
    }
    Ok(match action {
        "enable" => ExporterChange::Enable,
        "disable" => ExporterChange::Disable,
        "pause" => {
            let length = |ms| now_ms.saturating_add_unsigned(ms);
            ExporterChange::Pause { until_ms: for_ms.map(length) }
        }
        "resume" => ExporterChange::Resume,
        "reset" => ExporterChange::Reset,
        "skip" => ExporterChange::Skip {
            to: match (partition, position) {
                (Some(partition), Some(position)) => [(partition, position)].into(),
                (None, None) => BTreeMap::new(),
                _ => {
                    return Err(Problem::bad_request(
                        "Expected a partition and a position, or neither to skip the records that currently fail",
                    ));
                }
            },
        },
        other => {
            return Err(Problem::not_found(format!(
                "Expected enable, disable, pause, resume, skip or reset, but found '{other}'"
            )));
        }
    })
}

/// The routes.
#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let by_action = Rule::PauseOr(["pause", "resume"], Operation::ChangeExporter);
    let own = [
        forwarding("GET /actuator/exporters", READ, ManageRequest::Exporters),
        route("POST /actuator/exporters/{exporter}/{action}", by_action, change),
    ];
    own.into_iter().chain(dead_letters::routes()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_take_what_belongs_to_them() {
        let details = |for_ms, position, partition| Details { for_ms, position, partition };
        let none = details(None, None, None);
        let pause = ExporterChange::Pause { until_ms: Some(1_050) };
        assert_eq!(wanted("pause", &details(Some(50), None, None), 1_000).ok(), Some(pause));
        let skip = ExporterChange::Skip { to: [(2, 7)].into() };
        assert_eq!(wanted("skip", &details(None, Some(7), Some(2)), 0).ok(), Some(skip));
        assert_eq!(wanted("reset", &none, 0).ok(), Some(ExporterChange::Reset));
        for (action, details) in [
            ("skip", details(None, Some(7), None)),
            ("enable", details(Some(5), None, None)),
            ("resume", details(None, Some(7), Some(2))),
            ("explode", none),
        ] {
            assert!(wanted(action, &details, 0).is_err(), "{action}");
        }
    }
}
