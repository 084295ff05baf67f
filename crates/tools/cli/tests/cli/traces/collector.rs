//! An OTLP receiver for gRPC and HTTP on one port, built on the official protobuf definitions.

use std::collections::{BTreeMap, VecDeque};
use std::io::Read;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{
    TraceService, TraceServiceServer,
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTracePartialSuccess, ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use opentelemetry_proto::tonic::common::v1::KeyValue;
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::trace::v1::Span;
use parking_lot::Mutex;
use prost::Message;
use tonic::codec::CompressionEncoding;
use tonic::service::Routes;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Server, ServerTlsConfig};
use tonic::{Request, Response, Status};

/// A scripted response to one export.
pub(super) enum Reply {
    Unavailable,
    Unauthenticated,
    /// A partial success that rejects one span.
    RejectOne,
    Hang,
}

#[derive(Default)]
pub(super) struct Collector {
    /// Exports beyond this script succeed.
    pub(super) replies: Mutex<VecDeque<Reply>>,
    /// The accepted exports.
    pub(super) exports: Mutex<Vec<(HeaderMap, ExportTraceServiceRequest)>>,
}

impl Collector {
    pub(super) fn start(tls: Option<ServerTlsConfig>) -> (Arc<Self>, SocketAddr) {
        let collector = Arc::new(Self::default());
        let grpc = TraceServiceServer::from_arc(collector.clone())
            .accept_compressed(CompressionEncoding::Gzip);
        let http = axum::routing::post(export_http).with_state(collector.clone());
        let routes = Routes::from(Routes::new(grpc).into_axum_router().route("/v1/traces", http));
        let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).unwrap();
        let address = incoming.local_addr().unwrap();
        let mut server = Server::builder().accept_http1(true);
        if let Some(tls) = tls {
            server = server.tls_config(tls).unwrap();
        }
        tokio::spawn(server.add_routes(routes).serve_with_incoming(incoming));
        (collector, address)
    }

    async fn receive(
        &self,
        headers: HeaderMap,
        request: ExportTraceServiceRequest,
    ) -> Result<ExportTraceServiceResponse, (StatusCode, tonic::Code)> {
        let reply = self.replies.lock().pop_front();
        let partial_success = match reply {
            Some(Reply::Unavailable) => {
                return Err((StatusCode::SERVICE_UNAVAILABLE, tonic::Code::Unavailable));
            }
            Some(Reply::Unauthenticated) => {
                return Err((StatusCode::UNAUTHORIZED, tonic::Code::Unauthenticated));
            }
            Some(Reply::Hang) => std::future::pending().await,
            Some(Reply::RejectOne) => Some(ExportTracePartialSuccess {
                rejected_spans: 1,
                error_message: "too old".to_owned(),
            }),
            None => None,
        };
        self.exports.lock().push((headers, request));
        Ok(ExportTraceServiceResponse { partial_success })
    }

    pub(super) fn spans(&self) -> Vec<Span> {
        let exports = self.exports.lock();
        let resources = exports.iter().flat_map(|(_, request)| &request.resource_spans);
        resources.flat_map(|it| &it.scope_spans).flat_map(|it| it.spans.clone()).collect()
    }

    /// The only span of this name.
    pub(super) fn span(&self, name: &str) -> Span {
        let spans = self.spans();
        let named: Vec<_> = spans.iter().filter(|span| span.name == name).collect();
        assert_eq!(
            named.len(),
            1,
            "{name} in {:?}",
            spans.iter().map(|it| &it.name).collect::<Vec<_>>()
        );
        named[0].clone()
    }

    pub(super) fn resource(&self) -> BTreeMap<String, String> {
        texts(&self.exports.lock()[0].1.resource_spans[0].resource.as_ref().unwrap().attributes)
    }
}

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let (metadata, _, request) = request.into_parts();
        let received = self.receive(metadata.into_headers(), request).await;
        received.map(Response::new).map_err(|(_, code)| Status::new(code, "scripted"))
    }
}

async fn export_http(
    State(collector): State<Arc<Collector>>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Vec<u8>, StatusCode> {
    assert_eq!(headers["content-type"], "application/x-protobuf");
    let mut plain = Vec::new();
    if headers.contains_key("content-encoding") {
        flate2::read::GzDecoder::new(&body[..]).read_to_end(&mut plain).unwrap();
    } else {
        plain.extend(body);
    }
    let request = ExportTraceServiceRequest::decode(&plain[..]).unwrap();
    let received = collector.receive(headers, request).await;
    received.map(|response| response.encode_to_vec()).map_err(|(status, _)| status)
}

/// Attributes as text.
pub(super) fn texts(attributes: &[KeyValue]) -> BTreeMap<String, String> {
    let text = |attribute: &KeyValue| match attribute.value.clone().and_then(|it| it.value) {
        Some(Value::StringValue(text)) => text,
        Some(Value::IntValue(number)) => number.to_string(),
        other => panic!("{}: {other:?}", attribute.key),
    };
    attributes.iter().map(|attribute| (attribute.key.clone(), text(attribute))).collect()
}
