//! Open job streams: one overview, and the two lists that Zeebe clients expect.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::header;
use serde_json::{Value, json};
use skep_protocol::DEFAULT_TENANT;
use skep_rest_model::management::{JobStream, JobStreams};

use super::Management;
use crate::backend::OpenStream;
use crate::json::Json;

pub(super) async fn all(State(management): State<Management>) -> Response {
    let streams = management.gateway().node().job_streams();
    let entry = |stream: &OpenStream| JobStream {
        job_type: stream.job_type.clone(),
        worker: stream.worker.clone(),
        timeout_ms: stream.timeout_ms,
        jobs_in_flight: stream.jobs_in_flight.into(),
        caller: stream.caller.clone(),
        is_authorized: stream.caller.is_some().then_some(stream.is_authorized),
    };
    let [client, remote] = [false, true].map(|elsewhere| {
        streams.iter().filter(|it| it.elsewhere == elsewhere).map(entry).collect()
    });
    Json::of(&JobStreams { client, remote }).into_response()
}

/// The streams of clients of this node, and the brokers that push to them.
pub(super) async fn of_clients(State(management): State<Management>) -> Response {
    let backend = management.gateway().node();
    let brokers = backend.topology().brokers;
    let brokers: Vec<_> = brokers.iter().map(|broker| broker.node_id.to_string()).collect();
    let mine = backend.job_streams().into_iter().filter(|stream| !stream.elsewhere);
    let entry = |stream: OpenStream| {
        json!({
            "jobType": stream.job_type,
            "id": stream.id.to_string(),
            "metadata": metadata(&stream),
            "connectedTo": brokers,
        })
    };
    answer(mine.map(entry).collect())
}

/// The streams that this broker pushes jobs to, wherever their clients are; a gateway pushes to none.
pub(super) async fn served(State(management): State<Management>) -> Response {
    let backend = management.gateway().node();
    let streams = if backend.replicas().is_empty() { Vec::new() } else { backend.job_streams() };
    let entry = |stream: OpenStream| {
        let receiver = if stream.elsewhere { "another node" } else { "this node" };
        json!({
            "jobType": stream.job_type,
            "metadata": metadata(&stream),
            "consumers": [{"id": stream.id.to_string(), "receiver": receiver}],
        })
    };
    answer(streams.into_iter().map(entry).collect())
}

fn metadata(stream: &OpenStream) -> Value {
    json!({
        "worker": stream.worker,
        "timeout": format!("PT{}S", stream.timeout_ms as f64 / 1000.0),
        "fetchVariables": stream.fetch_variables,
        "tenantIds": if stream.tenant_ids.is_empty() { json!([DEFAULT_TENANT]) } else { json!(stream.tenant_ids) },
    })
}

fn answer(streams: Value) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], streams.to_string()).into_response()
}
