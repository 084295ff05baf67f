//! Classifies the response to a bulk request.

use serde::Deserialize;
use serde_json::Value;
use skep_http::{Response, StatusCode};

use crate::sink::http::summary;
use crate::sink::{Refused, SinkError};

/// Errors that are about the record. Everything else, such as a full disk or too many shards, passes once somebody has
/// looked after it, and no record may be lost for that.
const OF_RECORDS: [&str; 4] = [
    "document_parsing_exception",
    "mapper_parsing_exception",
    "strict_dynamic_mapping_exception",
    "illegal_argument_exception",
];

/// Texts of errors that have one of those types and are about the cluster: an alias without a write index, the shard
/// limit as a node other than the master reports it, a missing ingest pipeline. They hit only some indices, so the
/// acceptance of other records does not show that they are a record's fault.
const OF_CLUSTER: [&str; 3] = ["write index", "this action would add", "pipeline with id"];

#[derive(Deserialize)]
struct Bulk {
    errors: bool,
    #[serde(default)]
    items: Vec<Item>,
}

#[derive(Deserialize)]
struct Item {
    index: Outcome,
}

#[derive(Deserialize)]
struct Outcome {
    status: u16,
    #[serde(default)]
    error: Value,
}

/// The permanently rejected records, or an error when the request must be retried.
pub(super) fn classify(response: &Response) -> Result<Vec<Refused>, SinkError> {
    match response.status {
        StatusCode::OK => {}
        StatusCode::PAYLOAD_TOO_LARGE => return Err(SinkError::Rejected(summary(response))),
        StatusCode::TOO_MANY_REQUESTS => return Err(SinkError::Overloaded(summary(response))),
        status if status.is_server_error() => return Err(SinkError::Overloaded(summary(response))),
        _ => return Err(SinkError::Unavailable(summary(response))),
    }
    let bulk: Bulk = serde_json::from_slice(&response.body)
        .map_err(|error| SinkError::Unavailable(format!("invalid bulk response: {error}")))?;
    if !bulk.errors {
        return Ok(Vec::new());
    }
    let mut refused = Vec::new();
    for (index, Item { index: outcome }) in bulk.items.into_iter().enumerate() {
        if outcome.status < 300 {
            continue;
        }
        let reason = reason(&outcome.error);
        let kind = outcome.error["type"].as_str().unwrap_or_default();
        if outcome.status == 429 || outcome.status >= 500 {
            return Err(SinkError::Overloaded(reason));
        }
        let is_of_cluster = kind == "illegal_argument_exception"
            && OF_CLUSTER.iter().any(|text| reason.contains(text));
        if outcome.status != 400 || !OF_RECORDS.contains(&kind) || is_of_cluster {
            return Err(SinkError::Unavailable(reason));
        }
        refused.push(Refused { index, reason });
    }
    Ok(refused)
}

/// The error with what it comes from.
fn reason(error: &Value) -> String {
    let text = |error: &Value| {
        let part = |name: &str| error[name].as_str().unwrap_or_default().to_owned();
        format!("{}: {}", part("type"), part("reason"))
    };
    match error.get("caused_by") {
        Some(cause) => format!("{} ({})", text(error), text(cause)),
        None => text(error),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn answer(status: u16, body: &Value) -> Result<Vec<Refused>, SinkError> {
        let status = StatusCode::from_u16(status).expect("a status");
        classify(&Response { status, body: body.to_string().into(), ..Response::default() })
    }

    fn items(outcomes: &[(u16, &str)]) -> Value {
        let item = |(status, kind): &(u16, &str)| match *kind {
            "" => json!({"index": {"status": status}}),
            kind => json!({"index": {"status": status, "error": {"type": kind, "reason": "why"}}}),
        };
        json!({"errors": true, "items": outcomes.iter().map(item).collect::<Vec<_>>()})
    }

    #[test]
    fn only_what_is_wrong_with_a_record_is_its_fault() {
        assert_eq!(answer(200, &json!({"errors": false})), Ok(Vec::new()));
        let refused = answer(200, &items(&[(201, ""), (400, "document_parsing_exception")]));
        let reason = "document_parsing_exception: why".to_owned();
        assert_eq!(refused, Ok(vec![Refused { index: 1, reason }]));
        for (status, kind) in [
            (400, "validation_exception"),
            (403, "cluster_block_exception"),
            (404, "index_not_found_exception"),
        ] {
            assert!(
                matches!(answer(200, &items(&[(status, kind)])), Err(SinkError::Unavailable(_))),
                "{kind}"
            );
        }
        let busy =
            items(&[(400, "mapper_parsing_exception"), (429, "es_rejected_execution_exception")]);
        assert!(matches!(answer(200, &busy), Err(SinkError::Overloaded(_))));
    }

    #[test]
    fn a_cluster_without_room_for_one_index_is_an_outage() {
        let reason = "Validation Failed: 1: this action would add [3] shards, but this cluster currently has \
                      [1000]/[1000] maximum normal shards open;";
        let error = json!({"type": "illegal_argument_exception", "reason": reason});
        let items = json!([{"index": {"status": 201}}, {"index": {"status": 400, "error": error}}]);
        let answer = answer(200, &json!({"errors": true, "items": items}));
        assert!(matches!(answer, Err(SinkError::Unavailable(_))), "{answer:?}");
    }

    #[test]
    fn a_whole_request_can_be_refused() {
        let none = json!({});
        assert!(matches!(answer(413, &none), Err(SinkError::Rejected(_))));
        assert!(matches!(answer(429, &none), Err(SinkError::Overloaded(_))));
        assert!(matches!(answer(503, &none), Err(SinkError::Overloaded(_))));
        assert!(matches!(answer(401, &none), Err(SinkError::Unavailable(_))));
        assert!(matches!(answer(200, &json!("a proxy's page")), Err(SinkError::Unavailable(_))));
    }
}
