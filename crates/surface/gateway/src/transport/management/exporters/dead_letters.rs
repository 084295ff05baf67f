//! Routes that list, retry and discard the records that an exporter's sink rejected.

use axum::extract::{Path, State};
use http::StatusCode;
use skep_broker_api::{DeadLetterAction, DeadLetterRequest, ManageRequest};
use skep_rest_model::management::exporters::{
    DeadLetterPage as Page, DeadLetterSelection as Selection,
};

use super::{Management, Reply, ask};
use crate::limits::{DEAD_LETTERS_LISTED, DEAD_LETTERS_LISTED_MAX};
use crate::service::Operation;
use crate::transport::http::{Problem, Query};
use crate::transport::management::route::{Route, Rule, route};

async fn list(
    State(management): State<Management>,
    Path(exporter): Path<String>,
    Query(Page { partition, position, after, limit }): Query<Page>,
) -> Reply {
    let limit = limit.unwrap_or(DEAD_LETTERS_LISTED);
    if limit > DEAD_LETTERS_LISTED_MAX {
        return Err(Problem::bad_request(format!(
            "Expected a limit of at most {DEAD_LETTERS_LISTED_MAX}; partition and after select the next page"
        )));
    }
    if after.is_some() && partition.is_none() {
        return Err(needs_partition("after"));
    }
    let action = DeadLetterAction::List { after: after.unwrap_or(0), limit };
    ask(&management, StatusCode::OK, request(exporter, &Selection { partition, position }, action)?)
        .await
}

async fn retry(
    State(management): State<Management>,
    Path(exporter): Path<String>,
    Query(selection): Query<Selection>,
) -> Reply {
    let request = request(exporter, &selection, DeadLetterAction::Retry)?;
    ask(&management, StatusCode::ACCEPTED, request).await
}

async fn discard(
    State(management): State<Management>,
    Path(exporter): Path<String>,
    Query(selection): Query<Selection>,
) -> Reply {
    let request = request(exporter, &selection, DeadLetterAction::Discard)?;
    ask(&management, StatusCode::ACCEPTED, request).await
}

fn request(
    exporter: String,
    selection: &Selection,
    action: DeadLetterAction,
) -> Result<ManageRequest, Problem> {
    let Selection { partition, position } = *selection;
    if position.is_some() && partition.is_none() {
        return Err(needs_partition("position"));
    }
    Ok(ManageRequest::DeadLetters(DeadLetterRequest { exporter, partition, position, action }))
}

fn needs_partition(parameter: &str) -> Problem {
    Problem::bad_request(format!(
        "Expected partition together with {parameter}: each partition has its own positions"
    ))
}

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let change = Rule::AllData(Operation::ChangeDeadLetters);
    vec![
        route("GET /actuator/exporters/{exporter}/dead-letters", Rule::AllData(Operation::ReadRecords), list),
        route("POST /actuator/exporters/{exporter}/dead-letters/retry", change, retry),
        route("POST /actuator/exporters/{exporter}/dead-letters/discard", change, discard),
    ]
}
