//! A gateway that accepts one `Authorization` header at a time, and a token endpoint that sets it.

use std::sync::{Arc, Mutex, MutexGuard};

use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect};
use axum::routing::post;
use futures::StreamExt;
use serde_json::json;
use skep_client::{Client, ClientBuilder, Credentials, OAuth};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::codegen::BoxStream;
use tonic::transport::{Server, ServerTlsConfig};
use tonic::{Request, Response, Status};

#[allow(unreachable_pub, unused_qualifications, dead_code, clippy::all)]
mod proto {
    include!(concat!(env!("OUT_DIR"), "/fake_gateway/gateway_protocol.rs"));
}
use proto::gateway_server::{Gateway, GatewayServer};
use proto::*;

pub(crate) const SECRET: &str = "s3cret &=";

#[derive(Default)]
pub(crate) struct State {
    /// The header that the gateway requires; `None` accepts every call.
    pub(crate) accepted: Option<String>,
    /// Whether the gateway accepts the tokens that the provider issues.
    pub(crate) rejects_tokens: bool,
    /// The forms that the token endpoint received.
    pub(crate) token_requests: Vec<String>,
    /// The tenants of each request.
    pub(crate) tenants: Vec<String>,
    pub(crate) calls: usize,
}

/// The server's end of a job stream.
pub(crate) struct OpenStream(mpsc::Sender<Result<ActivatedJob, Status>>);

impl OpenStream {
    pub(crate) fn push(&self, key: i64) {
        self.0.try_send(Ok(ActivatedJob { key, ..Default::default() })).unwrap();
    }

    pub(crate) fn end(self, status: Status) {
        self.0.try_send(Err(status)).unwrap();
    }
}

pub(crate) struct Mock {
    pub(crate) port: u16,
    pub(crate) provider: String,
    pub(crate) streams: mpsc::Receiver<OpenStream>,
    pub(crate) completed: mpsc::Receiver<i64>,
    state: Arc<Mutex<State>>,
}

struct Service {
    state: Arc<Mutex<State>>,
    streams: mpsc::Sender<OpenStream>,
    completed: mpsc::Sender<i64>,
}

impl Mock {
    pub(crate) async fn start(tls: Option<ServerTlsConfig>) -> Self {
        let state = Arc::<Mutex<State>>::default();
        let ((send_stream, streams), (send_key, completed)) =
            (mpsc::channel(64), mpsc::channel(64));
        let service = Service { state: state.clone(), streams: send_stream, completed: send_key };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let mut server = match tls {
            Some(tls) => Server::builder().tls_config(tls).unwrap(),
            None => Server::builder(),
        };
        let router = server.add_service(GatewayServer::new(service));
        tokio::spawn(router.serve_with_incoming(TcpListenerStream::new(listener)));
        Self { port, provider: start_provider(state.clone()).await, streams, completed, state }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(crate) fn expire_token(&self) {
        self.state().accepted = Some("expired".to_owned());
    }

    pub(crate) fn builder(&self) -> ClientBuilder {
        Client::builder(&format!("127.0.0.1:{}", self.port))
    }

    pub(crate) fn oauth(&self, path: &str) -> OAuth {
        OAuth::new(format!("{}{path}", self.provider), "billing", SECRET)
    }

    pub(crate) async fn client(&self, oauth: OAuth) -> Client {
        self.builder().with_credentials(Credentials::oauth(oauth).unwrap()).connect().await.unwrap()
    }
}

async fn start_provider(state: Arc<Mutex<State>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let issue = move |form: String| {
        let mut state = state.lock().unwrap();
        state.token_requests.push(form);
        let token = format!("t0ken-{}", state.token_requests.len());
        if !state.rejects_tokens {
            state.accepted = Some(format!("Bearer {token}"));
        }
        std::future::ready(axum::Json(json!({"access_token": token, "expires_in": 3600})))
    };
    let reject = |form: String| async move {
        let error =
            json!({"error": "invalid_client", "error_description": format!("{form} {SECRET}")});
        (StatusCode::UNAUTHORIZED, axum::Json(error)).into_response()
    };
    let elsewhere =
        move || async move { Redirect::temporary(&format!("http://localhost:{port}/token")) };
    let router = axum::Router::new()
        .route("/token", post(issue))
        .route("/rejects", post(reject))
        .route("/overloaded", post(|| async { StatusCode::SERVICE_UNAVAILABLE }))
        .route("/page", post(|| async { "<html>" }))
        .route("/moved", post(elsewhere));
    tokio::spawn(async move { axum::serve(listener, router).await });
    format!("http://127.0.0.1:{port}")
}

impl Service {
    fn admit<T>(&self, request: &Request<T>, tenants: &str) -> Result<(), Status> {
        let mut state = self.state.lock().unwrap();
        state.calls += 1;
        let header = request.metadata().get("authorization").map(|it| it.to_str().unwrap());
        if state.accepted.is_some() && state.accepted.as_deref() != header {
            return Err(Status::unauthenticated("invalid credentials"));
        }
        if tenants.contains("forbidden") {
            return Err(Status::permission_denied("not a member"));
        }
        state.tenants.push(tenants.to_owned());
        Ok(())
    }

    fn respond<T, R: Default>(&self, request: &Request<T>, tenant: &str) -> Reply<R> {
        self.admit(request, tenant).map(|()| Response::new(R::default()))
    }
}

type Reply<T> = Result<Response<T>, Status>;

fn job_tenants(ids: &[String], filter: TenantFilter) -> String {
    format!("{} {}", filter.as_str_name(), ids.join(","))
}

#[tonic::async_trait]
impl Gateway for Service {
    async fn topology(&self, request: Request<TopologyRequest>) -> Reply<TopologyResponse> {
        self.respond(&request, "")
    }

    async fn deploy_resource(
        &self,
        request: Request<DeployResourceRequest>,
    ) -> Reply<DeployResourceResponse> {
        self.respond(&request, &request.get_ref().tenant_id)
    }

    async fn create_process_instance(
        &self,
        request: Request<CreateProcessInstanceRequest>,
    ) -> Reply<CreateProcessInstanceResponse> {
        self.respond(&request, &request.get_ref().tenant_id)
    }

    async fn create_process_instance_with_result(
        &self,
        request: Request<CreateProcessInstanceWithResultRequest>,
    ) -> Reply<CreateProcessInstanceWithResultResponse> {
        self.respond(&request, &request.get_ref().request.as_ref().unwrap().tenant_id)
    }

    async fn publish_message(
        &self,
        request: Request<PublishMessageRequest>,
    ) -> Reply<PublishMessageResponse> {
        self.respond(&request, &request.get_ref().tenant_id)
    }

    async fn broadcast_signal(
        &self,
        request: Request<BroadcastSignalRequest>,
    ) -> Reply<BroadcastSignalResponse> {
        self.respond(&request, &request.get_ref().tenant_id)
    }

    async fn evaluate_decision(
        &self,
        request: Request<EvaluateDecisionRequest>,
    ) -> Reply<EvaluateDecisionResponse> {
        self.respond(&request, &request.get_ref().tenant_id)
    }

    async fn evaluate_conditional(
        &self,
        request: Request<EvaluateConditionalRequest>,
    ) -> Reply<EvaluateConditionalResponse> {
        self.respond(&request, &request.get_ref().tenant_id)
    }

    async fn complete_job(
        &self,
        request: Request<CompleteJobRequest>,
    ) -> Reply<CompleteJobResponse> {
        let response = self.respond(&request, "")?;
        self.completed.try_send(request.get_ref().job_key).unwrap();
        Ok(response)
    }

    async fn activate_jobs(
        &self,
        request: Request<ActivateJobsRequest>,
    ) -> Reply<BoxStream<ActivateJobsResponse>> {
        let message = request.get_ref();
        self.admit(&request, &job_tenants(&message.tenant_ids, message.tenant_filter()))?;
        Ok(Response::new(futures::stream::empty().boxed()))
    }

    async fn stream_activated_jobs(
        &self,
        request: Request<StreamActivatedJobsRequest>,
    ) -> Reply<BoxStream<ActivatedJob>> {
        let message = request.get_ref();
        self.admit(&request, &job_tenants(&message.tenant_ids, message.tenant_filter()))?;
        let (sender, jobs) = mpsc::channel(8);
        self.streams.try_send(OpenStream(sender)).unwrap();
        Ok(Response::new(ReceiverStream::new(jobs).boxed()))
    }
}
