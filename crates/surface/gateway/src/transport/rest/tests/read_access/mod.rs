//! Authorization of reads, over the real broker.

mod batches;
mod console;
mod parts;
mod routes;
mod waits;

use axum::body::Body;
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::{
    Command, DEFAULT_TENANT, DeploymentIntent, NO_KEY, ProcessInstanceCreationIntent,
    ResourceRecord, permission,
};

use super::engine::Engine;
use super::scaling::{Read, every_read};
use super::*;
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::testing::{FakeIdentity, user};
use crate::transport::console::Console;

const READ: Permission = permission!(ProcessDefinition: ReadProcessInstance);

/// All routes of the REST port.
fn port(gateway: &Gateway) -> Router {
    let api = crate::transport::rest::router(gateway.clone());
    let searches = layered_router(gateway.clone());
    api.merge(crate::transport::console::router(gateway.clone(), Console::default(), searches))
}

/// Rights in the default tenant; no ids mean `*`.
fn rights(permissions: &[(Permission, &[&str])]) -> Rights {
    let ids = |ids: &[&str]| if ids.is_empty() { Ids::All } else { ids.iter().copied().collect() };
    Rights {
        tenants: Ids::from_iter([DEFAULT_TENANT]),
        permissions: permissions.iter().map(|(permission, it)| (*permission, ids(it))).collect(),
        ..Rights::default()
    }
}

fn admin_of(tenants: &[&str]) -> Rights {
    Rights { tenants: tenants.iter().copied().collect(), ..Rights::unrestricted() }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no string"))
}

/// One field of each item of a page.
fn each<'a>(page: &'a Value, field: &str) -> Vec<&'a str> {
    let items = page["items"].as_array().unwrap_or_else(|| panic!("{page} is no page"));
    items.iter().map(|item| text(&item[field])).collect()
}

/// A user of a gateway.
struct Client {
    name: &'static str,
    identity: Arc<FakeIdentity>,
    gateway: Gateway,
    port: Router,
}

impl Client {
    fn unprotected(gateway: &Gateway) -> Self {
        Self {
            name: "nobody",
            identity: Arc::default(),
            gateway: gateway.clone(),
            port: port(gateway),
        }
    }

    fn new(engine: &Engine, name: &'static str, rights: Rights) -> Self {
        let identity = Arc::<FakeIdentity>::default();
        let gateway = identity.protect(Arc::new(engine.broker.clone()));
        let client = Self { name, identity, port: port(&gateway), gateway };
        client.grant(rights);
        client
    }

    fn grant(&self, rights: Rights) {
        self.identity.grant(self.name, Rights { username: Some(self.name.into()), ..rights });
    }

    async fn open(&self, method: &str, uri: &str, body: &Value) -> http::Response<Body> {
        let mut request =
            Request::builder().method(method).uri(uri).header("content-type", "application/json");
        if self.gateway.policy().authenticates {
            request = request.extension(user(self.name));
        }
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.port.clone().oneshot(request.body(Body::from(body)).unwrap()).await.unwrap()
    }

    /// The status and the body, which is a string unless it is JSON.
    async fn send(&self, method: &str, uri: &str, body: &Value) -> (u16, Value) {
        let response = self.open(method, uri, body).await;
        let status = response.status().as_u16();
        let bytes = response.into_body().collect().await.unwrap().to_bytes();
        let body = serde_json::from_slice(&bytes);
        (status, body.unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into()))
    }

    async fn get(&self, uri: &str) -> (u16, Value) {
        self.send("GET", uri, &Value::Null).await
    }

    async fn post(&self, uri: &str, body: Value) -> (u16, Value) {
        self.send("POST", uri, &body).await
    }

    async fn search(&self, list: &str, filter: Value) -> Value {
        let (status, page) =
            self.post(&format!("/v2/{list}/search"), json!({"filter": filter})).await;
        assert_eq!(status, 200, "{list}: {page}");
        page
    }

    /// A field of the first match.
    async fn first(&self, list: &str, filter: Value, field: &str) -> String {
        text(&self.search(list, filter).await["items"][0][field]).to_owned()
    }
}

/// Deploys the same files in the tenant `red`, and starts an instance of `p` that gets an incident and is the item of a
/// batch operation. Returns the key of the instance.
async fn add_red_tenant(engine: &Engine) -> String {
    let all = Client::unprotected(&engine.gateway);
    let submit = async |payload| {
        let response =
            engine.broker.submit(1, Command::new(NO_KEY, payload), REQUEST_TIMEOUT_DEFAULT).await;
        assert!(matches!(response, Ok(skep_broker_api::Response::Accepted { .. })), "{response:?}");
        engine.broker.quiesce().await;
    };
    let mut files = vec![
        ("ask.form", r#"{"id": "ask", "components": []}"#.to_owned()),
        ("robot.rpa", r#"{"id": "robot", "script": "red"}"#.to_owned()),
    ];
    for (name, list, field) in [
        ("p.bpmn", "process-definitions", "processDefinitionKey"),
        ("fee.dmn", "decision-requirements", "decisionRequirementsKey"),
    ] {
        let (_, xml) =
            all.get(&format!("/v2/{list}/{}/xml", all.first(list, json!({}), field).await)).await;
        files.push((name, format!("{}<!-- red -->", text(&xml))));
    }
    let file = |(name, content): (&str, String)| ResourceRecord {
        name: name.to_owned(),
        content: content.into(),
    };
    let resources = files.into_iter().map(file).collect();
    let deployment =
        DeploymentRecord { resources, tenant_id: "red".to_owned(), ..Default::default() };
    submit(Payload::Deployment(DeploymentIntent::Create, deployment)).await;

    let red_p = json!({"tenantId": "red", "processDefinitionId": "p"});
    let definition = all.first("process-definitions", red_p.clone(), "processDefinitionKey").await;
    let variables = r#"{"kind": "rare", "orderId": "red-1", "amount": 50, "a": "a"}"#;
    let creation = ProcessInstanceCreationRecord {
        process_definition_key: definition.parse().unwrap(),
        variables: skep_transcode::document_to_msgpack(variables).unwrap().into(),
        tenant_id: "red".to_owned(),
        ..Default::default()
    };
    submit(Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, creation)).await;
    let job = all.first("jobs", json!({"tenantId": "red", "type": "rare"}), "jobKey").await;
    let failure = json!({"retries": 0, "errorMessage": "rare"});
    assert_eq!(all.post(&format!("/v2/jobs/{job}/failure"), failure).await.0, 204);
    let instance = all.first("process-instances", red_p, "processInstanceKey").await;
    let resumption = json!({"filter": {"processInstanceKey": instance}});
    assert_eq!(all.post("/v2/process-instances/resumption", resumption).await.0, 200);
    engine.broker.quiesce().await;
    instance
}
