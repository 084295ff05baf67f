//! The null server's gRPC API. A job is pushed at once.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use h2::SendStream;
use h2::server::{self, SendResponse};
use http::{HeaderMap, HeaderValue, Request, Response};
use skep_client::proto::{ActivatedJob, CreateProcessInstanceResponse};
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;
use tokio::net::TcpStream;

use super::JobQueue;
use crate::grpc::GrpcConnection;
use crate::wire;

/// Calls that the probe keeps in flight.
const CALLS_IN_FLIGHT: usize = 64;

/// The encoded jobs that no stream has taken yet.
type Jobs = JobQueue<Bytes>;

/// The throughput of unary calls between the generator's client and a null server, per second.
pub(crate) async fn calls_per_s(server: &Server, time: Duration) -> Result<f64, Failure> {
    let connection = GrpcConnection::open(server).await?;
    let rpc = connection.rpc("CompleteJob")?;
    let begin = Instant::now();
    let mut count = 0_u64;
    let call = || connection.unary(&rpc, wire::framed_key(1, &[0; 100]));
    let mut calls: FuturesUnordered<_> = (0..CALLS_IN_FLIGHT).map(|_| call()).collect();
    while let Some(outcome) = calls.next().await {
        outcome.map_err(|refusal| {
            Failure::Local(format!("the gRPC probe failed: {}", refusal.message))
        })?;
        count += 1;
        if begin.elapsed() < time {
            calls.push(call());
        }
    }
    Ok(count as f64 / begin.elapsed().as_secs_f64())
}

pub(super) async fn serve(stream: TcpStream, jobs: Arc<Jobs>) {
    let Ok(mut connection) = server::handshake(stream).await else { return };
    while let Some(Ok((request, respond))) = connection.accept().await {
        let jobs = Arc::clone(&jobs);
        tokio::spawn(async move {
            // A disconnected client needs no response.
            let _ = handle(request, respond, &jobs).await;
        });
    }
}

async fn handle(
    request: Request<h2::RecvStream>,
    mut respond: SendResponse<Bytes>,
    jobs: &Jobs,
) -> Result<(), h2::Error> {
    let (head, mut content) = request.into_parts();
    // Dropping a request that is still arriving would reset it.
    while let Some(data) = content.data().await {
        content.flow_control().release_capacity(data?.len())?;
    }
    let mut body = begin(&mut respond)?;
    let frame = match head.uri.path().rsplit('/').next() {
        Some("StreamActivatedJobs") => return push(body, jobs).await,
        Some("CreateProcessInstance") => create(jobs),
        _ => Bytes::from_static(&[0; 5]),
    };
    body.send_data(frame, false)?;
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from_static("0"));
    body.send_trailers(trailers)
}

fn create(jobs: &Jobs) -> Bytes {
    let key = jobs.next_key.fetch_add(2, Ordering::Relaxed);
    let job = ActivatedJob { key: key + 1, process_instance_key: key, ..Default::default() };
    // Without a stream the queue fills up, and jobs are dropped.
    let _ = jobs.send.try_send(wire::framed(&job));
    let created = CreateProcessInstanceResponse { process_instance_key: key, ..Default::default() };
    wire::framed(&created)
}

async fn push(mut body: SendStream<Bytes>, jobs: &Jobs) -> Result<(), h2::Error> {
    let mut waiting = jobs.receive.lock().await;
    while let Some(frame) = waiting.recv().await {
        body.send_data(frame, false)?;
    }
    Ok(())
}

fn begin(respond: &mut SendResponse<Bytes>) -> Result<SendStream<Bytes>, h2::Error> {
    let mut head = Response::new(());
    head.headers_mut().insert("content-type", HeaderValue::from_static("application/grpc"));
    respond.send_response(head, false)
}
