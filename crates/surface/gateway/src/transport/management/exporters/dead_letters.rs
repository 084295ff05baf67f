//! Routes that list, retry and discard the records that an exporter's sink rejected.

use axum::extract::Path;
use http::StatusCode;
use skep_broker_api::{DeadLetterAction, DeadLetterRequest, ManageRequest};
use skep_rest_model::management::exporters::{
    DeadLetterPage as Page, DeadLetterSelection as Selection,
};

use super::{Management, Reply, forward};
use crate::limits::{DEAD_LETTERS_LISTED, DEAD_LETTERS_LISTED_MAX};
use crate::service::Operation;
use crate::transport::http::{Problem, Query};
use crate::transport::management::route::{Route, Rule, route};

async fn list(
    management: Management,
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
    let request = request(exporter, &Selection { partition, position }, action)?;
    forward(management, StatusCode::OK, request).await
}

/// A route that retries or discards.
fn change(endpoint: &str, action: DeadLetterAction) -> Route {
    let handler = move |management: Management,
                        Path(exporter): Path<String>,
                        Query(selection): Query<Selection>| async move {
        forward(management, StatusCode::ACCEPTED, request(exporter, &selection, action)?).await
    };
    route(endpoint, Rule::AllData(Operation::ChangeDeadLetters), handler)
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
    vec![
        route("GET /actuator/exporters/{exporter}/dead-letters", Rule::AllData(Operation::ReadRecords), list),
        change("POST /actuator/exporters/{exporter}/dead-letters/retry", DeadLetterAction::Retry),
        change("POST /actuator/exporters/{exporter}/dead-letters/discard", DeadLetterAction::Discard),
    ]
}
