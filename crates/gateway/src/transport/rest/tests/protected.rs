//! A protected gateway over a real engine, with a model for every kind of command.

use skep_broker::RunningNode;
use skep_protocol::DEFAULT_TENANT;
use skep_protocol::access::{Ids, Permission, Rights};

use super::engine::model;
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;
use crate::testing::{FakeIdentity, real, user};
use crate::transport::grpc::GrpcService;

/// `p` waits in a job, a user task, an ad-hoc sub-process, a message and an incident at once.
const PROCESSES: &str = r#"
    <message id="paid" name="paid"><extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message>
    <message id="order" name="order"/><signal id="alarm" name="alarm"/>
    <process id="p" isExecutable="true"><startEvent id="start"/><parallelGateway id="fork"/>
        <serviceTask id="job"><extensionElements><zeebe:taskDefinition type="p"/></extensionElements></serviceTask>
        <serviceTask id="broken"><extensionElements><zeebe:taskDefinition type="=missing"/></extensionElements></serviceTask>
        <userTask id="task"><extensionElements><zeebe:userTask/>
            <zeebe:assignmentDefinition candidateGroups="sales"/></extensionElements></userTask>
        <adHocSubProcess id="choice"><task id="option"/></adHocSubProcess>
        <receiveTask id="wait" messageRef="paid"/>
        <sequenceFlow id="f0" sourceRef="start" targetRef="fork"/><sequenceFlow id="f1" sourceRef="fork" targetRef="job"/>
        <sequenceFlow id="f2" sourceRef="fork" targetRef="broken"/><sequenceFlow id="f3" sourceRef="fork" targetRef="task"/>
        <sequenceFlow id="f4" sourceRef="fork" targetRef="choice"/><sequenceFlow id="f5" sourceRef="fork" targetRef="wait"/>
    </process>
    <process id="quick" isExecutable="true"><startEvent id="quick_start"/></process>
    <process id="triggered" isExecutable="true">
        <startEvent id="by_message"><messageEventDefinition messageRef="order"/></startEvent>
        <startEvent id="by_signal"><signalEventDefinition signalRef="alarm"/></startEvent>
        <startEvent id="by_condition"><conditionalEventDefinition><condition>=cold</condition></conditionalEventDefinition></startEvent>
    </process>"#;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="fees" name="Fees"
    namespace="test"><decision id="fee" name="Fee"><variable name="fee"/>
    <literalExpression><text>1</text></literalExpression></decision></definitions>"#;

const FORM: &str = r#"{"id": "sheet", "type": "default", "components": []}"#;

/// A process with one job of the type `work`.
pub(super) fn one_task(id: &str) -> String {
    model(&format!(
        r#"<process id="{id}" isExecutable="true"><startEvent id="start"/>
        <sequenceFlow id="f" sourceRef="start" targetRef="work"/><serviceTask id="work">
        <extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask></process>"#
    ))
}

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
    /// An unprotected gateway to the same broker.
    pub(super) open: Router,
    router: Router,
}

impl Protected {
    pub(super) async fn start(partitions: u32) -> Self {
        let (open, broker) = real(partitions).await;
        let identity = Arc::new(FakeIdentity::default());
        identity.grant("admin", Rights::unrestricted());
        let gateway = identity.protect(Arc::new(broker.clone()));
        let (grpc, open, router) =
            (GrpcService::new(gateway.clone()), router(open), router(gateway.clone()));
        let server = Self { identity, gateway, grpc, broker, open, router };
        let files = [
            ("p.bpmn", model(PROCESSES)),
            ("a.bpmn", one_task("a")),
            ("b.bpmn", one_task("b")),
            ("fees.dmn", DECISION.to_owned()),
            ("sheet.form", FORM.to_owned()),
            ("notes.txt", "notes".to_owned()),
        ];
        let resources = files
            .map(|(name, text)| proto::Resource { name: name.to_owned(), content: text.into() });
        let request =
            proto::DeployResourceRequest { resources: resources.into(), tenant_id: String::new() };
        let mut request = grpc_request("admin", request);
        request.metadata_mut().insert("skep-wait-for", "all-partitions".parse().unwrap());
        server.grpc.deploy_resource(request).await.unwrap();
        server
    }

    /// Sends `METHOD /path BODY` as a user, or anonymously.
    pub(super) async fn send(&self, name: Option<&str>, line: &str) -> (u16, Value) {
        send_line(&self.router, name, line).await
    }

    /// Sends a request as `ada`, with these rights.
    pub(super) async fn with(&self, rights: Rights, line: &str) -> (u16, Value) {
        self.identity.grant("ada", rights);
        self.send(Some("ada"), line).await
    }

    pub(super) async fn admin(&self, line: &str) -> Value {
        let (status, body) = self.send(Some("admin"), line).await;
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

pub(super) async fn send_line(router: &Router, name: Option<&str>, line: &str) -> (u16, Value) {
    let mut parts = line.splitn(3, ' ');
    let mut request = Request::builder().method(parts.next().unwrap()).uri(parts.next().unwrap());
    if let Some(name) = name {
        request = request.extension(user(name));
    }
    let body = parts.next().unwrap_or_default().to_owned();
    let request = request.header("content-type", "application/json").body(body.into());
    let (status, body) = send(router, request.unwrap()).await;
    (status.as_u16(), body)
}
