//! A protected gateway over a real engine, with a model for every kind of command.

use skep_node::RunningNode;
use skep_protocol::DEFAULT_TENANT;
use skep_protocol::access::{Ids, Permission, Rights};

use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;
use crate::testing::{FakeIdentity, models, real, user};
use crate::transport::grpc::GrpcService;

/// The rights of `ada` in the default tenant: each permission on one id, or on `*`.
pub(super) fn rights(permissions: &[(Permission, &str)]) -> Rights {
    let ids = |permission: &Permission| {
        let ids = permissions.iter().filter(|(it, _)| it == permission).map(|(_, id)| *id);
        if ids.clone().any(|id| id == "*") { Ids::All } else { ids.collect() }
    };
    Rights {
        tenants: Ids::from_iter([DEFAULT_TENANT]),
        permissions: permissions.iter().map(|(it, _)| (*it, ids(it))).collect(),
        username: Some("ada".into()),
        groups: Ids::from_iter(["sales"]),
    }
}

pub(super) fn grpc_request<T>(name: &str, message: T) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.extensions_mut().insert(user(name));
    request
}

/// Its user `admin` is unrestricted.
pub(super) struct Protected {
    pub(super) identity: Arc<FakeIdentity>,
    pub(super) gateway: Gateway,
    pub(super) grpc: GrpcService,
    pub(super) broker: RunningNode,
    router: Router,
}

impl Protected {
    pub(super) async fn start(partitions: u32) -> Self {
        let broker = real(partitions).await.1;
        let identity = Arc::new(FakeIdentity::default());
        identity.grant("admin", Rights::unrestricted());
        let gateway = identity.protect(Arc::new(broker.clone()));
        let (grpc, router) = (GrpcService::new(gateway.clone()), router(gateway.clone()));
        let server = Self { identity, gateway, grpc, broker, router };
        let resources = models::files()
            .map(|(name, text)| proto::Resource { name: name.to_owned(), content: text.into() });
        let request =
            proto::DeployResourceRequest { resources: resources.into(), tenant_id: String::new() };
        let mut request = grpc_request("admin", request);
        request.metadata_mut().insert("skep-wait-for", "all-partitions".parse().unwrap());
        server.grpc.deploy_resource(request).await.unwrap();
        server
    }

    /// Sends `METHOD /path BODY` as a user.
    pub(super) async fn send(&self, name: &str, line: &str) -> (u16, Value) {
        let mut parts = line.splitn(3, ' ');
        let request = Request::builder().method(parts.next().unwrap()).uri(parts.next().unwrap());
        let request = request.extension(user(name)).header("content-type", "application/json");
        let body = parts.next().unwrap_or_default().to_owned();
        let (status, body) = send(&self.router, request.body(body.into()).unwrap()).await;
        (status.as_u16(), body)
    }

    /// Sends a request as `ada`, with these rights.
    pub(super) async fn with(&self, rights: Rights, line: &str) -> (u16, Value) {
        self.identity.grant("ada", rights);
        self.send("ada", line).await
    }

    pub(super) async fn admin(&self, line: &str) -> Value {
        let (status, body) = self.send("admin", line).await;
        assert!(status < 300, "{line}: {body}");
        body
    }

    /// Starts an instance whose correlation key is `id`, and returns its key.
    pub(super) async fn create(&self, process: &str, id: &str) -> String {
        let body = json!({"processDefinitionId": process, "variables": {"id": id}});
        let created = self.admin(&format!("POST /v2/process-instances {body}")).await;
        created["processInstanceKey"].as_str().unwrap().to_owned()
    }

    /// A field of the first result of a search.
    pub(super) async fn find(&self, list: &str, filter: Value, field: &str) -> String {
        let page =
            self.admin(&format!("POST /v2/{list}/search {}", json!({"filter": filter}))).await;
        page["items"][0][field].as_str().unwrap_or_else(|| panic!("no {list}: {page}")).to_owned()
    }
}
