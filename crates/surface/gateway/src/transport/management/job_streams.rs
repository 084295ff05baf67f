//! Open job streams: one overview, and the two lists that Zeebe clients expect.

use skep_protocol::DEFAULT_TENANT;
use skep_rest_model::management::{
    ClientStream, JobStream, JobStreams, RemoteStream, StreamConsumer, StreamMetadata,
};

use super::Management;
use crate::backend::OpenStream;
use crate::json::Json;

pub(super) async fn all(management: Management) -> Json {
    let streams = management.node().job_streams();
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
    Json::of(&JobStreams { client, remote })
}

/// The streams of clients of this node, and the brokers that push to them.
pub(super) async fn of_clients(management: Management) -> Json {
    let backend = management.node();
    let brokers = backend.topology().brokers;
    let brokers: Vec<_> = brokers.iter().map(|broker| broker.node_id.to_string()).collect();
    let mine = backend.job_streams().into_iter().filter(|stream| !stream.elsewhere);
    let streams = mine.map(|stream| ClientStream {
        id: stream.id.to_string(),
        metadata: metadata(&stream),
        job_type: stream.job_type,
        connected_to: brokers.clone(),
    });
    Json::of(&streams.collect::<Vec<_>>())
}

/// The streams that this broker pushes jobs to, wherever their clients are; a gateway pushes to none.
pub(super) async fn served(management: Management) -> Json {
    let backend = management.node();
    let streams = if backend.replicas().is_empty() { Vec::new() } else { backend.job_streams() };
    let streams = streams.into_iter().map(|stream| {
        let receiver = if stream.elsewhere { "another node" } else { "this node" }.to_owned();
        let consumers = vec![StreamConsumer { id: stream.id.to_string(), receiver }];
        RemoteStream { metadata: metadata(&stream), job_type: stream.job_type, consumers }
    });
    Json::of(&streams.collect::<Vec<_>>())
}

fn metadata(stream: &OpenStream) -> StreamMetadata {
    StreamMetadata {
        worker: stream.worker.clone(),
        timeout: format!("PT{}S", stream.timeout_ms as f64 / 1000.0),
        fetch_variables: stream.fetch_variables.clone(),
        tenant_ids: match stream.tenant_ids.as_slice() {
            [] => vec![DEFAULT_TENANT.to_owned()],
            ids => ids.to_vec(),
        },
    }
}
