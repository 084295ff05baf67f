//! OpenTelemetry traces of real brokers and gateways, as an OTLP receiver sees them.

mod collector;

use std::net::SocketAddr;
use std::time::Duration;

use opentelemetry_proto::tonic::trace::v1::Span;
use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use opentelemetry_proto::tonic::trace::v1::status::StatusCode;
use skep_http::{Client, Endpoint, Method, Options, Request};
use tonic::transport::{Certificate, Channel, Identity, ServerTlsConfig};

use self::collector::{Collector, Reply, texts};
use crate::server::{Server, task};

const TRACE_ID: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
const PARENT_ID: &str = "00f067aa0ba902b7";
const SAMPLED: (&str, &str) =
    ("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01");
const UNSAMPLED: (&str, &str) =
    ("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00");
const PROTOCOLS: [&str; 2] = ["grpc", "http/protobuf"];

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The longest delay and timeout: with them, only a shutdown exports a batch that is not full.
const A_DAY_MS: &str = "86400000";

fn start(
    role: &str,
    options: &[&str],
    collector: SocketAddr,
    variables: &[(&str, &str)],
) -> Server {
    let url = format!("http://{collector}");
    let defaults = [
        ("OTEL_EXPORTER_OTLP_ENDPOINT", url.as_str()),
        ("OTEL_BSP_SCHEDULE_DELAY", A_DAY_MS),
        ("OTEL_EXPORTER_OTLP_TIMEOUT", A_DAY_MS),
    ];
    Server::start_as(role, options, &[&defaults, variables].concat())
}

fn broker(collector: SocketAddr, variables: &[(&str, &str)]) -> Server {
    start("serve", &["--in-memory"], collector, variables)
}

/// A port that refuses connections for as long as the socket lives.
fn closed_port() -> (tokio::net::TcpSocket, SocketAddr) {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = socket.local_addr().unwrap();
    (socket, address)
}

async fn send(
    url: &str,
    method: &str,
    headers: &[(&'static str, &str)],
    body: &str,
) -> (u16, String) {
    let mut request =
        Request::new(method.parse::<Method>().unwrap(), Endpoint::parse(url).unwrap());
    for (name, value) in [("content-type", "application/json")].iter().chain(headers) {
        request.headers.insert(*name, value.parse().unwrap());
    }
    request.body = body.to_owned().into();
    let response = Client::new(Options::default()).unwrap().send(request).await.unwrap();
    (response.status.as_u16(), response.text().into_owned())
}

/// Sends a request like `GET /v2/topology` without a body, and returns its status.
async fn rest(server: &Server, line: &str, headers: &[(&'static str, &str)]) -> u16 {
    let (method, path) = line.split_once(' ').unwrap();
    send(&format!("http://{}{path}", server.rest), method, headers, "").await.0
}

/// The fields of `StreamActivatedJobsRequest`; empty, it is any other request too.
#[derive(prost::Message)]
struct GrpcRequest {
    #[prost(string, tag = "1")]
    job_type: String,
    #[prost(int64, tag = "3")]
    timeout: i64,
}

/// Calls a method in the sampled trace, and returns its responses.
async fn grpc(
    server: &Server,
    path: &str,
    message: GrpcRequest,
) -> Result<tonic::Streaming<()>, tonic::Code> {
    let channel = Channel::from_shared(format!("http://{}", server.grpc)).unwrap();
    let mut client = tonic::client::Grpc::new(channel.connect().await.unwrap());
    client.ready().await.unwrap();
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert(SAMPLED.0, SAMPLED.1.parse().unwrap());
    let codec = tonic_prost::ProstCodec::default();
    let response = client.server_streaming(request, path.parse().unwrap(), codec).await;
    response.map(tonic::Response::into_inner).map_err(|status| status.code())
}

async fn unary(server: &Server, path: &str) -> Result<(), tonic::Code> {
    let mut responses = grpc(server, path, GrpcRequest::default()).await?;
    responses.trailers().await.map(drop).map_err(|status| status.code())
}

async fn until(what: &str, mut is_so: impl AsyncFnMut() -> bool) {
    let polling = async {
        while !is_so().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, polling).await.expect(what);
}

/// Waits until `/metrics` has this line.
async fn until_metric(server: &Server, line: &str) {
    let url = format!("http://{}/metrics", server.management);
    until(line, async || send(&url, "GET", &[], "").await.1.lines().any(|it| it == line)).await;
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |text, byte| format!("{text}{byte:02x}"))
}

#[track_caller]
fn assert_span(span: &Span, is_error: bool, expected: &[(&str, &str)]) {
    let attributes = texts(&span.attributes);
    for (key, value) in expected {
        assert_eq!(
            attributes.get(*key).map(String::as_str),
            Some(*value),
            "{key} of {}",
            span.name
        );
    }
    assert_eq!(span.kind(), SpanKind::Server);
    let status = span.status.clone().unwrap_or_default().code();
    assert_eq!(
        (status == StatusCode::Error, attributes.contains_key("error.type")),
        (is_error, is_error)
    );
}

#[track_caller]
fn assert_continues_the_trace(span: &Span) {
    assert_eq!((&*hex(&span.trace_id), &*hex(&span.parent_span_id)), (TRACE_ID, PARENT_ID));
}

#[tokio::test(flavor = "multi_thread")]
async fn rest_spans_have_route_templates_and_no_data_of_the_caller() {
    let (collector, address) = Collector::start(None);
    let server = broker(address, &[]);
    server.deploy("s3cret", &task("start", "work"));
    let body = r#"{"processDefinitionId": "s3cret", "variables": {"card": "s3cret"}}"#;
    let headers =
        [SAMPLED, ("tracestate", "vendor=a"), ("cookie", "s3cret"), ("user-agent", "s3cret")];
    let (_, created) =
        send(&format!("http://{}/v2/process-instances", server.rest), "POST", &headers, body).await;
    let created: serde_json::Value = serde_json::from_str(&created).unwrap();
    let key = created["processInstanceKey"].as_str().unwrap();
    let malformed = [("traceparent", "00-1-1-01")];
    assert_eq!(rest(&server, "GET /v2/process-instances/s3cret?s3cret", &malformed).await, 400);
    assert_eq!(rest(&server, "GET /s3cret", &[]).await, 404);
    assert_eq!(rest(&server, "s3cret /v2/license", &[]).await, 405);
    assert_eq!(rest(&server, "GET /v2/topology", &[UNSAMPLED]).await, 200);
    assert_eq!(
        send(&format!("http://{}/ready", server.management), "GET", &[SAMPLED], "").await.0,
        200
    );
    server.stop();

    let create = collector.span("POST /v2/process-instances");
    assert_continues_the_trace(&create);
    assert_eq!(create.trace_state, "vendor=a");
    let expected = [
        ("http.request.method", "POST"),
        ("http.route", "/v2/process-instances"),
        ("http.response.status_code", "200"),
        ("url.scheme", "http"),
        ("network.peer.address", "127.0.0.1"),
        ("skep.partition.id", "1"),
        ("skep.process_instance.key", key),
    ];
    assert_span(&create, false, &expected);
    let get = collector.span("GET /v2/process-instances/{processInstanceKey}");
    assert!(get.parent_span_id.is_empty(), "a malformed traceparent starts a new trace");
    assert_span(&get, false, &[("http.response.status_code", "400")]);
    assert_span(&collector.span("GET"), false, &[("http.response.status_code", "404")]);
    assert_span(&collector.span("HTTP /v2/license"), false, &[("http.request.method", "_OTHER")]);
    assert_eq!(collector.spans().iter().filter(|it| hex(&it.trace_id) == TRACE_ID).count(), 1);
    let exported = format!("{:?}", collector.exports.lock());
    assert!(!exported.contains("s3cret"), "{exported}");
    let resource = collector.resource();
    assert_eq!(
        (&*resource["service.name"], &*resource["service.instance.id"]),
        ("skep", "skep-cluster/broker-0")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_spans_have_the_final_status_of_calls_and_streams() {
    let (collector, address) = Collector::start(None);
    let server = broker(
        address,
        &[("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"), ("OTEL_BSP_SCHEDULE_DELAY", "1")],
    );
    assert_eq!(unary(&server, "/gateway_protocol.Gateway/Topology").await, Ok(()));
    assert!(unary(&server, "/gateway_protocol.Gateway/PublishMessage").await.is_err());
    assert!(unary(&server, "/gateway_protocol.Gateway/s3cret").await.is_err());
    assert_eq!(unary(&server, "/grpc.health.v1.Health/Check").await, Ok(()));
    let name = "gateway_protocol.Gateway/StreamActivatedJobs";
    let request = GrpcRequest { job_type: "s3cret".to_owned(), timeout: 1_000 };
    drop(grpc(&server, &format!("/{name}"), request).await.unwrap());
    until("the stream's span ends", async || collector.spans().iter().any(|it| it.name == name))
        .await;
    server.stop();

    let topology = collector.span("gateway_protocol.Gateway/Topology");
    assert_continues_the_trace(&topology);
    let status = |name| ("rpc.response.status_code", name);
    assert_span(
        &topology,
        false,
        &[("rpc.system.name", "grpc"), ("rpc.method", &topology.name), status("OK")],
    );
    assert_span(
        &collector.span("gateway_protocol.Gateway/PublishMessage"),
        false,
        &[status("INVALID_ARGUMENT")],
    );
    assert_span(
        &collector.span("grpc"),
        true,
        &[("rpc.method", "_OTHER"), ("error.type", "UNIMPLEMENTED")],
    );
    assert_span(&collector.span(name), false, &[status("CANCELLED")]);
    assert_eq!(collector.spans().len(), 4, "health checks have no span");
    assert!(!format!("{:?}", collector.exports.lock()).contains("s3cret"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_standalone_gateway_traces_with_its_sampler_and_resource() {
    let (collector, address) = Collector::start(None);
    let (_socket, nobody) = closed_port();
    let variables = [
        ("OTEL_TRACES_SAMPLER", "parentbased_traceidratio"),
        ("OTEL_TRACES_SAMPLER_ARG", "0"),
        ("OTEL_SERVICE_NAME", "payments"),
        ("OTEL_RESOURCE_ATTRIBUTES", "deployment.environment.name=staging"),
    ];
    let gateway = start("gateway", &["--brokers", &nobody.to_string()], address, &variables);
    assert_eq!(rest(&gateway, "GET /v2/status", &[]).await, 503);
    assert_eq!(rest(&gateway, "GET /v2/status", &[SAMPLED]).await, 503);
    gateway.stop();

    let span = collector.span("GET /v2/status");
    assert_continues_the_trace(&span);
    assert_span(&span, true, &[("error.type", "503")]);
    let resource = collector.resource();
    let values = ["service.name", "skep.node.role", "deployment.environment.name"]
        .map(|key| &*resource[key]);
    assert_eq!(values, ["payments", "gateway", "staging"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_that_fail_authentication_have_spans() {
    let (collector, address) = Collector::start(None);
    let server = start("serve", &["--auth", "basic"], address, &[]);
    assert_eq!(rest(&server, "GET /v2/topology", &[("authorization", "Bearer s3cret")]).await, 401);
    assert!(unary(&server, "/gateway_protocol.Gateway/Topology").await.is_err());
    server.stop();

    assert_span(
        &collector.span("GET /v2/topology"),
        false,
        &[("http.response.status_code", "401")],
    );
    let expected = [("rpc.response.status_code", "UNAUTHENTICATED")];
    assert_span(&collector.span("gateway_protocol.Gateway/Topology"), false, &expected);
    assert!(!format!("{:?}", collector.exports.lock()).contains("s3cret"));
}

#[tokio::test(flavor = "multi_thread")]
async fn exports_use_mutual_tls_headers_and_compression() {
    let folder = tempfile::tempdir().unwrap();
    let issue = |name: &str| {
        let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let pem = issued.cert.pem() + &issued.signing_key.serialize_pem();
        let file = folder.path().join(name);
        std::fs::write(&file, &pem).unwrap();
        (pem, file.display().to_string())
    };
    let [(server_pem, server_file), (client_pem, client_file)] = ["server", "client"].map(issue);
    let tls = ServerTlsConfig::new()
        .identity(Identity::from_pem(&server_pem, &server_pem))
        .client_ca_root(Certificate::from_pem(client_pem));
    for (protocol, encoding) in PROTOCOLS.into_iter().zip(["grpc-encoding", "content-encoding"]) {
        for (trusted, expected_spans) in [(&server_file, 1), (&client_file, 0)] {
            let (collector, address) = Collector::start(Some(tls.clone()));
            let url = format!("https://{address}");
            let variables = [
                ("OTEL_EXPORTER_OTLP_ENDPOINT", url.as_str()),
                ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
                ("OTEL_EXPORTER_OTLP_CERTIFICATE", trusted),
                ("OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", &client_file),
                ("OTEL_EXPORTER_OTLP_CLIENT_KEY", &client_file),
                ("OTEL_EXPORTER_OTLP_HEADERS", "Authorization=Bearer%20token"),
                ("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"),
            ];
            let server = broker(address, &variables);
            assert_eq!(rest(&server, "GET /v2/topology", &[]).await, 200);
            server.stop();
            assert_eq!(collector.spans().len(), expected_spans, "{protocol}, trusting {trusted}");
            for (headers, _) in collector.exports.lock().iter() {
                assert_eq!(
                    [&headers["authorization"], &headers[encoding]],
                    ["Bearer token", "gzip"]
                );
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_transient_failures_are_retried_and_every_lost_span_is_counted() {
    for protocol in PROTOCOLS {
        let (collector, address) = Collector::start(None);
        collector.replies.lock().extend([
            Reply::Unauthenticated,
            Reply::Unavailable,
            Reply::RejectOne,
        ]);
        let variables =
            [("OTEL_EXPORTER_OTLP_PROTOCOL", protocol), ("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "2")];
        let server = broker(address, &variables);
        for _ in 0..6 {
            assert_eq!(rest(&server, "GET /v2/topology", &[]).await, 200);
        }
        until_metric(&server, "skep_trace_spans_exported_total 3").await;
        until_metric(&server, r#"skep_trace_spans_dropped_total{reason="export_failed"} 2"#).await;
        until_metric(&server, r#"skep_trace_spans_dropped_total{reason="rejected"} 1"#).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_collector_that_hangs_blocks_neither_requests_nor_the_shutdown() {
    let (collector, address) = Collector::start(None);
    collector.replies.lock().push_back(Reply::Hang);
    let server = broker(address, &[("OTEL_BSP_MAX_QUEUE_SIZE", "1")]);
    assert_eq!(rest(&server, "GET /v2/topology", &[]).await, 200);
    until("the export hangs", async || collector.replies.lock().is_empty()).await;
    for _ in 0..10 {
        assert_eq!(rest(&server, "GET /v2/topology", &[]).await, 200);
    }
    until_metric(&server, r#"skep_trace_spans_dropped_total{reason="queue_full"} 9"#).await;
    server.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn spans_for_a_collector_that_is_down_are_dropped_at_the_timeout() {
    let (_socket, address) = closed_port();
    for protocol in PROTOCOLS {
        let variables = [
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
            ("OTEL_EXPORTER_OTLP_TIMEOUT", "100"),
            ("OTEL_BSP_SCHEDULE_DELAY", "1"),
        ];
        let server = broker(address, &variables);
        assert_eq!(rest(&server, "GET /v2/topology", &[]).await, 200);
        until_metric(&server, r#"skep_trace_spans_dropped_total{reason="export_failed"} 1"#).await;
        server.stop();
    }
}

/// Creates an instance of a process that passes its trace on, and returns the headers of its job.
async fn job_headers(server: &Server, headers: &[(&'static str, &str)]) -> serde_json::Value {
    let property =
        r#"<z:properties><z:property name="skep.traceContext" value="true"/></z:properties>"#;
    server.deploy(
        "p",
        &format!("<extensionElements>{property}</extensionElements>{}", task("start", "work")),
    );
    let url = |path| format!("http://{}/v2/{path}", server.rest);
    let creation = r#"{"processDefinitionId": "p"}"#;
    assert_eq!(send(&url("process-instances"), "POST", headers, creation).await.0, 200);
    let activation = r#"{"type": "work", "timeout": 60000, "maxJobsToActivate": 1}"#;
    let (_, jobs) = send(&url("jobs/activation"), "POST", &[], activation).await;
    serde_json::from_str::<serde_json::Value>(&jobs).unwrap()["jobs"][0]["customHeaders"].take()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_continues_the_span_of_its_creation_or_else_the_callers() {
    let (collector, address) = Collector::start(None);
    let server = broker(address, &[]);
    let sampled = job_headers(&server, &[SAMPLED]).await;
    assert_eq!(job_headers(&server, &[UNSAMPLED]).await["traceparent"], UNSAMPLED.1);
    server.stop();
    let span_id = hex(&collector.span("POST /v2/process-instances").span_id);
    assert_eq!(sampled, serde_json::json!({"traceparent": format!("00-{TRACE_ID}-{span_id}-01")}));

    let untraced = Server::start(&["--in-memory"]);
    let passed = job_headers(&untraced, &[SAMPLED, ("tracestate", "vendor=a")]).await;
    assert_eq!(passed, serde_json::json!({"traceparent": SAMPLED.1, "tracestate": "vendor=a"}));
    let malformed = job_headers(&untraced, &[("traceparent", "00-1-2-01")]).await;
    assert_eq!(malformed, serde_json::json!({}));
}
