//! The null server's REST API. It parses no JSON: a job's variables are the body of its instance's creation.

use std::convert::Infallible;
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, Request, Response, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

use super::JobQueue;
use crate::limits::JOBS_PER_POLL;

/// The keys and variables of the instances whose job no poll has taken yet.
type Jobs = JobQueue<(i64, Bytes)>;

pub(super) async fn serve(stream: TcpStream, jobs: Arc<Jobs>) {
    let service =
        service_fn(|request| async { Ok::<_, Infallible>(respond(request, &jobs).await) });
    // A client that has gone away needs no response.
    let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
}

async fn respond(request: Request<Incoming>, jobs: &Jobs) -> Response<Full<Bytes>> {
    let (head, body) = request.into_parts();
    let body = body.collect().await.map(|it| it.to_bytes()).unwrap_or_default();
    let mut response = Response::default();
    let json = match head.uri.path() {
        "/v2/process-instances" => {
            let key = jobs.next_key.fetch_add(1, Ordering::Relaxed);
            let _ = jobs.send.send((key, body)).await;
            format!(r#"{{"processInstanceKey":"{key}"}}"#).into_bytes()
        }
        "/v2/jobs/activation" => activate(jobs).await,
        _ => {
            *response.status_mut() = StatusCode::NO_CONTENT;
            return response;
        }
    };
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response.map(|_| json.into())
}

async fn activate(jobs: &Jobs) -> Vec<u8> {
    let mut taken = Vec::new();
    jobs.receive.lock().await.recv_many(&mut taken, JOBS_PER_POLL as usize).await;
    let mut json = br#"{"jobs":["#.to_vec();
    for (index, (key, variables)) in taken.iter().enumerate() {
        let comma = if index == 0 { "" } else { "," };
        let _ =
            write!(json, r#"{comma}{{"jobKey":"{key}","processInstanceKey":"{key}","variables":"#);
        json.extend_from_slice(variables);
        json.push(b'}');
    }
    json.extend_from_slice(b"]}");
    json
}
