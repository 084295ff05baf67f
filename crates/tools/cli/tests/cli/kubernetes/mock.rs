//! A mock API server with the namespace `team`. It replaces a deleted pod at once.

use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::http::{Method, StatusCode, Uri};
use axum::{Json, Router};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

use skep_testing::port_forward;

#[derive(Default)]
pub(super) struct State {
    pub(super) pods: Vec<Value>,
    pub(super) deployments: Vec<Value>,
    /// Requests whose line contains this text get 403.
    pub(super) forbidden: Option<&'static str>,
    /// Port-forwards fail, as they do without a kubelet.
    pub(super) lacks_kubelet: bool,
    /// The line of each request.
    pub(super) requests: Vec<String>,
    /// The name of each deleted pod, with the options of the request.
    pub(super) deletions: Vec<(String, Value)>,
}

pub(super) struct Api {
    pub(super) state: Arc<Mutex<State>>,
    pub(super) url: String,
    _runtime: Runtime,
}

impl Api {
    pub(super) fn start(pods: Vec<Value>) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(State { pods, ..State::default() }));
        let shared = Arc::clone(&state);
        runtime.spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(serve(client, Arc::clone(&shared)));
            }
        });
        Self { state, url, _runtime: runtime }
    }
}

pub(super) fn labels(release: &str, component: &str) -> Value {
    json!({
        "app.kubernetes.io/name": "skep",
        "app.kubernetes.io/instance": release,
        "app.kubernetes.io/component": component,
    })
}

/// A ready pod called `RELEASE-COMPONENT-SUFFIX`, without ports.
pub(super) fn pod(name: &str) -> Value {
    let parts: Vec<&str> = name.split('-').collect();
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "uid": format!("uid-{name}"), "labels": labels(parts[0], parts[1])},
        "spec": {"containers": [{"name": "skep"}]},
        "status": {
            "phase": "Running", "podIP": "127.0.0.1", "conditions": [{"type": "Ready", "status": "True"}],
        },
    })
}

async fn serve(client: TcpStream, state: Arc<Mutex<State>>) {
    client.set_nodelay(true).unwrap();
    let mut head = [0; 256];
    let length = client.peek(&mut head).await.unwrap_or(0);
    let line = String::from_utf8_lossy(&head[..length]).lines().next().unwrap_or("").to_owned();
    let (is_forbidden, has_kubelet) = {
        let mut state = state.lock();
        state.requests.push(line.clone());
        (state.forbidden.is_some_and(|text| line.contains(text)), !state.lacks_kubelet)
    };
    if line.contains("/portforward") && has_kubelet && !is_forbidden {
        port_forward::serve(client, |_| Some(Ipv4Addr::LOCALHOST.into())).await;
        return;
    }
    let router = Router::new().fallback(move |method: Method, uri: Uri, body: String| async move {
        if is_forbidden {
            return failure(StatusCode::FORBIDDEN, "User \"ada\" lacks that right");
        }
        respond(&mut state.lock(), &method, uri.path(), &body)
    });
    let mut server = hyper::server::conn::http1::Builder::new();
    // One request on each connection, so that its first line tells a port-forward from the others.
    server.keep_alive(false);
    let _ = server.serve_connection(TokioIo::new(client), TowerToHyperService::new(router)).await;
}

fn respond(
    state: &mut State,
    method: &Method,
    path: &str,
    body: &str,
) -> (StatusCode, Json<Value>) {
    let list = |items: &[Value]| (StatusCode::OK, Json(json!({"metadata": {}, "items": items})));
    let Some((_, resource)) = path.split_once("/namespaces/team/") else { return list(&[]) };
    match (resource, resource.strip_prefix("pods/")) {
        ("pods", _) => list(&state.pods),
        ("deployments", _) => list(&state.deployments),
        ("statefulsets", _) => list(&[]),
        ("services", _) => list(&[json!({
            "metadata": {"name": "blue-gateway"},
            "spec": {"selector": labels("blue", "broker"), "ports": [{"name": "grpc", "port": 26500}]},
        })]),
        (_, Some(name)) if method == Method::DELETE => {
            state.deletions.push((name.to_owned(), serde_json::from_str(body).unwrap()));
            let pod = state.pods.iter_mut().find(|pod| pod["metadata"]["name"] == name).unwrap();
            let old = pod.clone();
            pod["metadata"]["uid"] = json!(format!("after-{}", old["metadata"]["uid"]));
            if name.contains("gateway") {
                pod["metadata"]["name"] = json!(format!("{name}x"));
            }
            (StatusCode::OK, Json(old))
        }
        _ => failure(StatusCode::INTERNAL_SERVER_ERROR, "error dialing backend"),
    }
}

fn failure(status: StatusCode, message: &str) -> (StatusCode, Json<Value>) {
    let body =
        json!({"kind": "Status", "status": "Failure", "message": message, "code": status.as_u16()});
    (status, Json(body))
}
