//! The tracing middleware: one OpenTelemetry server span for each gRPC and REST request.
//!
//! Names and attributes follow the semantic conventions for HTTP and gRPC. Nothing that a caller chooses is recorded
//! except the trace context: paths, queries, headers and error messages can hold names, variables and secrets.

use std::pin::Pin;
use std::task::{self, Poll, ready};

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use http::{HeaderMap, HeaderName, Version};
use hyper::body::{Frame, SizeHint};
use opentelemetry::context::FutureExt;
use opentelemetry::propagation::{Extractor, TextMapPropagator};
use opentelemetry::trace::{SpanBuilder, SpanKind, Status, TraceContextExt};
use opentelemetry::{Context, KeyValue};
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::SdkTracer;
use tonic::Code;

use super::endpoint::Purpose;
use super::tls::scheme;
use crate::limits::TRACESTATE_BYTES_MAX;
use crate::service::access::Peer;

/// The methods of `proto/`, as `package.Service/Method`.
const GRPC_METHODS: &[&str] = &include!(concat!(env!("OUT_DIR"), "/grpc_methods.rs"));

/// The names of the gRPC status codes, by number.
#[rustfmt::skip]
const GRPC_CODES: [&str; 17] = [
    "OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
    "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED",
    "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED",
];

const HTTP_METHODS: [&str; 9] =
    ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS", "CONNECT", "TRACE"];

/// The conventional value for an unknown method.
const OTHER: &str = "_OTHER";

/// Adds the middleware if there is a tracer. It must wrap authentication, so that rejected requests have spans.
pub(super) fn around(tracer: Option<&SdkTracer>, purpose: Purpose, router: Router) -> Router {
    match (tracer.cloned(), purpose) {
        (Some(tracer), Purpose::Grpc) => router.layer(from_fn_with_state(tracer, grpc)),
        (Some(tracer), Purpose::Rest) => router.layer(from_fn_with_state(tracer, rest)),
        (None, _) | (_, Purpose::Management) => router,
    }
}

async fn grpc(State(tracer): State<SdkTracer>, request: Request, next: Next) -> Response {
    let path = request.uri().path().trim_start_matches('/');
    if path.starts_with("grpc.health.v1.Health/") {
        return next.run(request).await;
    }
    let method = GRPC_METHODS.iter().copied().find(|known| *known == path);
    let Some(context) = start(&tracer, method.unwrap_or("grpc").to_owned(), &request) else {
        return next.run(request).await;
    };
    context.span().set_attributes([
        KeyValue::new("rpc.system.name", "grpc"),
        KeyValue::new("rpc.method", method.unwrap_or(OTHER)),
        // Many back ends know only the earlier conventions.
        KeyValue::new("rpc.system", "grpc"),
    ]);
    if let Some((service, _)) = method.and_then(|method| method.split_once('/')) {
        context.span().set_attribute(KeyValue::new("rpc.service", service));
    }
    let mut span =
        RequestSpan { context: context.clone(), outcome: Outcome::Grpc(Code::Cancelled) };
    let response = next.run(request).with_context(context).await;
    span.read_grpc_status(response.headers());
    response.map(|body| Body::new(TracedBody { body, span }))
}

async fn rest(State(tracer): State<SdkTracer>, request: Request, next: Next) -> Response {
    let method = HTTP_METHODS.into_iter().find(|known| *known == request.method().as_str());
    let route = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let verb = method.unwrap_or("HTTP");
    let name = route.map_or_else(|| verb.to_owned(), |route| format!("{verb} {route}"));
    let Some(context) = start(&tracer, name, &request) else { return next.run(request).await };
    let is_encrypted = request.extensions().get::<Peer>().is_some_and(|peer| peer.is_encrypted);
    let version = match request.version() {
        Version::HTTP_10 => "1.0",
        Version::HTTP_2 => "2",
        _ => "1.1",
    };
    context.span().set_attributes([
        KeyValue::new("http.request.method", method.unwrap_or(OTHER)),
        KeyValue::new("url.scheme", scheme(is_encrypted)),
        KeyValue::new("network.protocol.version", version),
    ]);
    context.span().set_attributes(route.map(|route| KeyValue::new("http.route", route.to_owned())));
    let mut span = RequestSpan { context: context.clone(), outcome: Outcome::Http(None) };
    let response = next.run(request).with_context(context).await;
    span.outcome = Outcome::Http(Some(response.status()));
    response.map(|body| Body::new(TracedBody { body, span }))
}

/// Starts a span in the caller's trace. `None` if it is not sampled.
fn start(tracer: &SdkTracer, name: String, request: &Request) -> Option<Context> {
    let parent = caller_context(request.headers());
    let span = SpanBuilder::from_name(name).with_kind(SpanKind::Server);
    let context = parent.with_span(span.start_with_context(tracer, &parent));
    if !context.span().is_recording() {
        return None;
    }
    let peer = request.extensions().get::<Peer>();
    let address = peer.map(|peer| KeyValue::new("network.peer.address", peer.address.to_string()));
    context.span().set_attributes(address);
    Some(context)
}

/// The caller's trace, if the request creates a process instance. It is the context of that request even without a
/// span of this node, so that the instance can pass it on to its jobs.
pub(super) fn of_creation<B>(request: &http::Request<B>) -> Option<Context> {
    let path = request.uri().path();
    let is_traced =
        request.headers().contains_key(const { HeaderName::from_static("traceparent") })
            && (path.ends_with("/process-instances") || path.contains("/CreateProcessInstance"));
    is_traced.then(|| caller_context(request.headers()))
}

fn caller_context(headers: &HeaderMap) -> Context {
    TraceContextPropagator::new().extract_with_context(&Context::new(), &TraceHeaders(headers))
}

/// The W3C Trace Context headers of a request.
struct TraceHeaders<'a>(&'a HeaderMap);

impl Extractor for TraceHeaders<'_> {
    fn get(&self, key: &str) -> Option<&str> {
        let value = self.0.get(key)?.to_str().ok()?;
        let is_valid = match key {
            // The propagator would pad short ids with zeros, and so join a trace that does not exist.
            "traceparent" => value.split('-').map(str::len).take(4).eq([2, 32, 16, 2]),
            _ => value.len() <= TRACESTATE_BYTES_MAX,
        };
        is_valid.then_some(value)
    }

    fn keys(&self) -> Vec<&str> {
        self.0.keys().map(HeaderName::as_str).collect()
    }
}

/// The result of a request so far. It starts as a cancellation, because nothing reports one.
enum Outcome {
    Grpc(Code),
    Http(Option<http::StatusCode>),
}

/// Ends the span when it is dropped: with the response body, or with the request if the client goes away.
struct RequestSpan {
    context: Context,
    outcome: Outcome,
}

impl RequestSpan {
    /// The status is in the trailers, or in the headers of a response without messages.
    fn read_grpc_status(&mut self, headers: &HeaderMap) {
        if let (Outcome::Grpc(code), Some(status)) = (&mut self.outcome, headers.get("grpc-status"))
        {
            *code = Code::from_bytes(status.as_bytes());
        }
    }
}

impl Drop for RequestSpan {
    fn drop(&mut self) {
        let span = self.context.span();
        // The conventions count only the server's failures as errors.
        let error = match self.outcome {
            Outcome::Grpc(code) => {
                let name = GRPC_CODES[code as usize];
                span.set_attribute(KeyValue::new("rpc.response.status_code", name));
                span.set_attribute(KeyValue::new("rpc.grpc.status_code", code as i64));
                let is_error = matches!(
                    code,
                    Code::Unknown
                        | Code::DeadlineExceeded
                        | Code::Unimplemented
                        | Code::Internal
                        | Code::Unavailable
                        | Code::DataLoss
                );
                is_error.then(|| name.to_owned())
            }
            Outcome::Http(Some(status)) => {
                let number = i64::from(status.as_u16());
                span.set_attribute(KeyValue::new("http.response.status_code", number));
                status.is_server_error().then(|| number.to_string())
            }
            Outcome::Http(None) => None,
        };
        if let Some(error) = error {
            span.set_attribute(KeyValue::new("error.type", error));
            span.set_status(Status::error(""));
        }
        span.end();
    }
}

/// A response body that keeps its span open, so that the span of a stream covers the whole stream.
struct TracedBody {
    body: Body,
    span: RequestSpan,
}

impl hyper::body::Body for TracedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut task::Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(trailers) = frame.as_ref().and_then(|it| it.as_ref().ok()?.trailers_ref()) {
            self.span.read_grpc_status(trailers);
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
