//! Commands over both protocols run in the tenant that they name, and their responses report it.

use std::collections::BTreeSet;

use skep_node::RunningNode;
use skep_protocol::access::Rights;

use super::engine::model;
use super::*;
use crate::proto;
use crate::proto::deployment::Metadata;
use crate::proto::gateway_server::Gateway as _;
use crate::testing::{FakeIdentity, real, user};
use crate::transport::grpc::GrpcService;

const PROCESSES: &str = r#"<message id="m" name="ordered"/><signal id="s" name="alarm"/>
    <process id="order" isExecutable="true">
      <startEvent id="plain"/>
      <startEvent id="ordered"><messageEventDefinition messageRef="m"/></startEvent>
      <startEvent id="high"><conditionalEventDefinition><condition>=amount &gt; 10</condition></conditionalEventDefinition></startEvent>
    </process>
    <process id="alarmed" isExecutable="true">
      <startEvent id="heard"><signalEventDefinition signalRef="s"/></startEvent>
      <sequenceFlow id="f" sourceRef="heard" targetRef="work"/>
      <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    </process>"#;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="fees" name="fees" namespace="urn:fees">
    <decision id="fee" name="fee"><variable name="fee"/><literalExpression><text>1</text></literalExpression></decision>
    </definitions>"#;

struct Server {
    router: Router,
    grpc: GrpcService,
    _broker: RunningNode,
}

impl Server {
    /// With the user `admin`, who may do everything in every tenant.
    async fn start() -> Self {
        let (_, broker) = real(2).await;
        let identity = Arc::new(FakeIdentity::default());
        identity.grant("admin", Rights::unrestricted());
        let gateway = identity.protect(Arc::new(broker.clone()));
        Self { router: router(gateway.clone()), grpc: GrpcService::new(gateway), _broker: broker }
    }

    async fn send(&self, path: &str, content_type: &str, body: String) -> (StatusCode, Value) {
        let request =
            Request::post(path).header("content-type", content_type).extension(user("admin"));
        send(&self.router, request.body(axum::body::Body::from(body)).unwrap()).await
    }

    async fn post(&self, path: &str, body: &Value) -> (StatusCode, Value) {
        self.send(path, "application/json", body.to_string()).await
    }

    async fn deploy(&self, tenant_id: &str) -> Value {
        let part = |name: &str, text: &str| {
            format!("--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{text}\r\n")
        };
        let files =
            files().map(|(name, text)| part(&format!("resources; filename=\"{name}\""), &text));
        let body = format!("{}{}--b--\r\n", files.concat(), part("tenantId", tenant_id));
        let (status, deployed) =
            self.send("/v2/deployments", "multipart/form-data; boundary=b", body).await;
        assert_eq!(status, 200, "{deployed}");
        deployed
    }
}

fn files() -> [(&'static str, String); 4] {
    [
        ("order.bpmn", model(PROCESSES)),
        ("fees.dmn", DECISION.to_owned()),
        ("approve.form", r#"{"id": "approve"}"#.to_owned()),
        ("notes.txt", "text".to_owned()),
    ]
}

/// Every `tenantId` of a response, at any depth.
fn tenants_in(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::Array(items) => items.iter().flat_map(tenants_in).collect(),
        Value::Object(fields) => {
            fields.values().flat_map(tenants_in).chain(value["tenantId"].as_str()).collect()
        }
        _ => BTreeSet::new(),
    }
}

fn as_admin<T>(message: T) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.extensions_mut().insert(user("admin"));
    request
}

#[tokio::test]
async fn rest_commands_run_in_the_tenant_that_they_name() {
    let server = Server::start().await;
    let deployed = server.deploy("red").await;
    let red = BTreeSet::from(["red"]);
    assert_eq!(tenants_in(&deployed), red);
    let key = &deployed["deployments"][0]["processDefinition"]["processDefinitionKey"];
    for (path, mut body) in [
        ("/v2/process-instances", json!({"processDefinitionId": "order"})),
        ("/v2/process-instances", json!({"processDefinitionKey": key})),
        ("/v2/process-instances", json!({"processDefinitionId": "order", "awaitCompletion": true})),
        ("/v2/messages/correlation", json!({"name": "ordered"})),
        ("/v2/decision-definitions/evaluation", json!({"decisionDefinitionId": "fee"})),
        (
            "/v2/conditionals/evaluation",
            json!({"processDefinitionKey": key, "variables": {"amount": 20}}),
        ),
    ] {
        for (tenant_id, expected) in [("<default>", 404), ("blue", 404), ("red", 200)] {
            body["tenantId"] = json!(tenant_id);
            let (status, response) = server.post(path, &body).await;
            assert_eq!(status, expected, "{path} {body}: {response}");
            assert!(status != 200 || tenants_in(&response) == red, "{path}: {response}");
        }
    }
    for (tenant_id, expected) in [("red", 200), ("<default>", 200), ("red", 409)] {
        let body =
            json!({"name": "paid", "messageId": "m1", "timeToLive": 60_000, "tenantId": tenant_id});
        let (status, response) = server.post("/v2/messages/publication", &body).await;
        assert_eq!(status, expected, "{response}");
        assert!(status != 200 || response["tenantId"] == tenant_id, "{response}");
    }
    let body = json!({"signalName": "alarm", "tenantId": "red"});
    assert_eq!(tenants_in(&server.post("/v2/signals/broadcast", &body).await.1), red);
    let body =
        json!({"type": "work", "timeout": 60_000, "maxJobsToActivate": 1, "tenantIds": ["red"]});
    assert_eq!(tenants_in(&server.post("/v2/jobs/activation", &body).await.1), red);
}

#[tokio::test]
async fn grpc_responses_report_the_tenant() {
    let server = Server::start().await;
    let (grpc, red) = (&server.grpc, || "red".to_owned());
    let resource = |(name, text): (&str, String)| proto::Resource {
        name: name.to_owned(),
        content: text.into(),
    };
    let request =
        proto::DeployResourceRequest { resources: files().map(resource).into(), tenant_id: red() };
    let deployed = grpc.deploy_resource(as_admin(request)).await.unwrap().into_inner();
    let mut tenants = vec![deployed.tenant_id];
    tenants.extend(deployed.resources.into_iter().map(|it| it.tenant_id));
    tenants.extend(deployed.deployments.into_iter().map(|it| match it.metadata.unwrap() {
        Metadata::Process(it) => it.tenant_id,
        Metadata::Decision(it) => it.tenant_id,
        Metadata::DecisionRequirements(it) => it.tenant_id,
        Metadata::Form(it) => it.tenant_id,
    }));

    let mut request = proto::CreateProcessInstanceRequest {
        bpmn_process_id: "order".to_owned(),
        version: -1,
        ..Default::default()
    };
    let missing = grpc.create_process_instance(as_admin(request.clone())).await.unwrap_err();
    assert_eq!(missing.code(), tonic::Code::NotFound);
    request.tenant_id = red();
    tenants.push(
        grpc.create_process_instance(as_admin(request.clone()))
            .await
            .unwrap()
            .into_inner()
            .tenant_id,
    );
    let request = proto::CreateProcessInstanceWithResultRequest {
        request: Some(request),
        ..Default::default()
    };
    let result = grpc.create_process_instance_with_result(as_admin(request)).await;
    tenants.push(result.unwrap().into_inner().tenant_id);

    let request = proto::PublishMessageRequest {
        name: "ordered".to_owned(),
        tenant_id: red(),
        ..Default::default()
    };
    tenants.push(grpc.publish_message(as_admin(request)).await.unwrap().into_inner().tenant_id);
    let request = proto::BroadcastSignalRequest {
        signal_name: "alarm".to_owned(),
        tenant_id: red(),
        ..Default::default()
    };
    tenants.push(grpc.broadcast_signal(as_admin(request)).await.unwrap().into_inner().tenant_id);

    let request = proto::EvaluateDecisionRequest {
        decision_id: "fee".to_owned(),
        tenant_id: red(),
        ..Default::default()
    };
    let mut evaluated = grpc.evaluate_decision(as_admin(request)).await.unwrap().into_inner();
    tenants.extend([evaluated.evaluated_decisions.remove(0).tenant_id, evaluated.tenant_id]);

    let variables = r#"{"amount": 20}"#.to_owned();
    let request = proto::EvaluateConditionalRequest {
        variables,
        tenant_id: red(),
        process_definition_key: None,
    };
    let evaluated = grpc.evaluate_conditional(as_admin(request)).await.unwrap().into_inner();
    assert_eq!(evaluated.process_instances.len(), 1);
    tenants.push(evaluated.tenant_id);
    assert_eq!(tenants, ["red"; 14]);
}
