//! OTLP clients for gRPC and for protobuf over HTTP, with the official message definitions.
//!
//! `opentelemetry-otlp` does not return the count of spans that a collector rejects, and does not read the variables
//! for certificates. These clients also share the TLS and proxy rules of `skep-http` (ADR 27).

use std::error::Error;
use std::io::Write;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_client::TraceServiceClient;
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use prost::Message;
use skep_config::TraceConfig;
use skep_http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderMap, HeaderValue};
use skep_http::tls::Tls;
use skep_http::{Endpoint, ErrorKind, Method, Options, Request};
use tonic::codec::CompressionEncoding;
use tonic::metadata::MetadataMap;
use tonic::transport::{Channel, Uri};
use tonic::{Code, Status};

use crate::limits::{TRACE_KEEPALIVE_INTERVAL, TRACE_REASON_CHARS};

/// The part of an accepted batch that the collector has discarded: OTLP's partial success.
pub(super) struct Rejected {
    pub(super) spans: u64,
    pub(super) reason: String,
}

impl From<ExportTraceServiceResponse> for Rejected {
    fn from(response: ExportTraceServiceResponse) -> Self {
        let partial = response.partial_success.unwrap_or_default();
        let reason = partial.error_message.chars().take(TRACE_REASON_CHARS).collect();
        Self { spans: partial.rejected_spans.try_into().unwrap_or(0), reason }
    }
}

/// A failed export. The message quotes no response, which could echo the credentials.
pub(super) struct ExportError {
    pub(super) message: String,
    /// The shortest pause before a retry; `None` if OTLP forbids one.
    pub(super) retry_after: Option<Duration>,
}

impl ExportError {
    pub(super) fn permanent(message: String) -> Self {
        Self { message, retry_after: None }
    }
}

pub(super) enum Client {
    Grpc(Box<GrpcClient>),
    Http(Box<HttpClient>),
}

impl Client {
    pub(super) fn new(config: &TraceConfig) -> Result<Self, Box<dyn Error>> {
        Ok(match config.is_grpc {
            true => Self::Grpc(Box::new(GrpcClient::new(config)?)),
            false => Self::Http(Box::new(HttpClient::new(config)?)),
        })
    }

    /// Makes one attempt, without a deadline.
    pub(super) async fn export(
        &self,
        spans: &ExportTraceServiceRequest,
    ) -> Result<Rejected, ExportError> {
        match self {
            Self::Grpc(client) => client.export(spans).await,
            Self::Http(client) => client.export(spans).await,
        }
    }
}

pub(super) struct GrpcClient {
    client: TraceServiceClient<Channel>,
    headers: HeaderMap,
    host: String,
    tls: Tls,
}

impl GrpcClient {
    fn new(config: &TraceConfig) -> Result<Self, Box<dyn Error>> {
        let endpoint = Endpoint::parse(&config.url.0)?;
        let address = endpoint.to_string();
        let (host, port) = address.rsplit_once(':').ok_or("the URL has no port")?;
        let (host, port): (String, u16) = (host.to_owned(), port.parse()?);
        let tls = endpoint.is_tls().then(|| config.tls.clone());
        let origin = format!("{}://{address}", if tls.is_some() { "https" } else { "http" });
        let dialed = host.clone();
        let connector = tower::service_fn(move |_: Uri| {
            let (host, tls) = (dialed.clone(), tls.clone());
            async move {
                skep_http::tls::connect(&host, port, tls.as_ref(), "h2").await.map(TokioIo::new)
            }
        });
        // With `https` in its URI tonic would add its own TLS, so only the origin has that scheme.
        let channel = Channel::from_shared(format!("http://{address}"))?
            .origin(origin.parse()?)
            .user_agent(concat!("skep/", env!("CARGO_PKG_VERSION")))?
            .connect_timeout(config.timeout)
            .http2_keep_alive_interval(TRACE_KEEPALIVE_INTERVAL)
            .connect_with_connector_lazy(connector);
        let mut client =
            TraceServiceClient::new(channel).accept_compressed(CompressionEncoding::Gzip);
        if config.is_compressed {
            client = client.send_compressed(CompressionEncoding::Gzip);
        }
        Ok(Self { client, headers: config.headers.clone(), host, tls: config.tls.clone() })
    }

    async fn export(&self, spans: &ExportTraceServiceRequest) -> Result<Rejected, ExportError> {
        let mut request = tonic::Request::new(spans.clone());
        *request.metadata_mut() = MetadataMap::from_headers(self.headers.clone());
        let response = self.client.clone().export(request).await;
        response.map(|it| it.into_inner().into()).map_err(|status| self.describe(&status))
    }

    fn describe(&self, status: &Status) -> ExportError {
        // Only a transport failure has a cause on this side.
        let Some(cause) = std::iter::successors(status.source(), |it| (*it).source()).last() else {
            let is_transient = matches!(
                status.code(),
                Code::Cancelled
                    | Code::DeadlineExceeded
                    | Code::Aborted
                    | Code::OutOfRange
                    | Code::Unavailable
                    | Code::DataLoss
            );
            let message = format!("gRPC status {:?}", status.code());
            return ExportError { message, retry_after: is_transient.then_some(Duration::ZERO) };
        };
        let explained = self.tls.diagnose(status, &self.host);
        let message = explained.map_or_else(|| cause.to_string(), |(_, message)| message);
        ExportError { message, retry_after: Some(Duration::ZERO) }
    }
}

pub(super) struct HttpClient {
    client: skep_http::Client,
    /// Without a body.
    template: Request,
    is_compressed: bool,
}

impl HttpClient {
    fn new(config: &TraceConfig) -> Result<Self, Box<dyn Error>> {
        let options = Options { tls: config.tls.clone(), timeout: None, ..Options::default() };
        let mut template = Request::new(Method::POST, Endpoint::parse(&config.url.0)?);
        template.headers = config.headers.clone();
        template.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-protobuf"));
        if config.is_compressed {
            template.headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        Ok(Self {
            client: skep_http::Client::new(options)?,
            template,
            is_compressed: config.is_compressed,
        })
    }

    async fn export(&self, spans: &ExportTraceServiceRequest) -> Result<Rejected, ExportError> {
        let mut body = spans.encode_to_vec();
        if self.is_compressed {
            body = gzip(&body).map_err(|error| ExportError::permanent(error.to_string()))?;
        }
        let request = Request { body: body.into(), ..self.template.clone() };
        let response = self.client.send(request).await.map_err(|error| {
            let is_transient = matches!(error.kind(), ErrorKind::Connect | ErrorKind::Transport);
            ExportError {
                message: error.to_string(),
                retry_after: is_transient.then_some(Duration::ZERO),
            }
        })?;
        if response.status.is_success() {
            // Some back ends respond with JSON or text.
            return Ok(ExportTraceServiceResponse::decode(response.body)
                .unwrap_or_default()
                .into());
        }
        let is_transient = matches!(response.status.as_u16(), 429 | 502 | 503 | 504);
        Err(ExportError {
            message: format!("HTTP status {}", response.status),
            retry_after: is_transient.then(|| response.retry_after().unwrap_or_default()),
        })
    }
}

fn gzip(bytes: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes)?;
    encoder.finish()
}
