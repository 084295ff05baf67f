//! The audit log over a real broker.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use http::Request;
use serde_json::{Value, json};
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::permission;

use super::send;
use crate::service::Gateway;
use crate::service::access::Peer;
use crate::testing::{FakeIdentity, real, user};
use crate::transport::rest::router;

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="audit">
  <process id="order" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="flow" sourceRef="start" targetRef="check"/>
    <userTask id="check"><extensionElements><zeebe:userTask/></extensionElements></userTask>
  </process></definitions>"#;

struct Server {
    identity: Arc<FakeIdentity>,
    gateway: Gateway,
    router: Router,
    broker: skep_node::RunningNode,
}

impl Server {
    /// `root` may do everything, and has deployed the process `order` to the tenant `red`.
    async fn start() -> Self {
        let identity = Arc::new(FakeIdentity::default());
        let broker = real(2).await.1;
        let gateway = identity.protect(Arc::new(broker.clone()));
        identity.grant("root", Rights::unrestricted());
        let server = Self { identity, router: router(gateway.clone()), gateway, broker };
        server.deploy(MODEL).await;
        server
    }

    async fn deploy(&self, model: &str) {
        let body = format!(
            "--b\r\nContent-Disposition: form-data; name=\"tenantId\"\r\n\r\nred\r\n\
             --b\r\nContent-Disposition: form-data; name=\"resources\"; filename=\"order.bpmn\"\r\n\r\n{model}\r\n--b--\r\n"
        );
        let kind = "multipart/form-data; boundary=b";
        assert_eq!(self.send("root", "POST /v2/deployments", kind, body).await.0, 200);
    }

    async fn send(&self, name: &str, endpoint: &str, kind: &str, body: String) -> (u16, Value) {
        let (method, path) = endpoint.split_once(' ').unwrap();
        let peer = Peer { address: [192, 0, 2, 7].into(), is_encrypted: false, certificate: None };
        let request = Request::builder().method(method).uri(path).header("content-type", kind);
        let request = request.extension(user(name)).extension(peer).body(Body::from(body));
        let (status, body) = send(&self.router, request.unwrap()).await;
        (status.as_u16(), body)
    }

    async fn call(&self, name: &str, endpoint: &str, body: Value) -> (u16, Value) {
        self.send(name, endpoint, "application/json", body.to_string()).await
    }

    async fn create(&self) -> String {
        let body = json!({"processDefinitionId": "order", "tenantId": "red", "variables": {"card": "4111"}});
        let (_, created) = self.call("root", "POST /v2/process-instances", body).await;
        created["processInstanceKey"].as_str().unwrap().to_owned()
    }

    async fn entries(&self, name: &str, filter: Value) -> Vec<Value> {
        self.gateway.flush_audit_log().await;
        let (status, page) =
            self.call(name, "POST /v2/audit-logs/search", json!({"filter": filter})).await;
        assert_eq!(status, 200, "{page}");
        assert_eq!(page["page"]["totalItems"], page["items"].as_array().unwrap().len());
        page["items"].as_array().unwrap().clone()
    }

    async fn actions(&self, name: &str) -> Vec<String> {
        let entries = self.entries(name, json!({})).await;
        let mut actions: Vec<_> =
            entries.iter().map(|it| it["action"].as_str().unwrap().to_owned()).collect();
        actions.sort();
        actions
    }

    /// Runs a batch operation of `ada` to its end, and returns its key.
    async fn batch(&self, kind: &str, body: Value) -> Value {
        let (status, created) =
            self.call("ada", &format!("POST /v2/process-instances/{kind}"), body).await;
        assert_eq!(status, 200, "{created}");
        self.broker.quiesce().await;
        created["batchOperationKey"].clone()
    }

    fn grant(&self, name: &str, tenant: &str, permissions: &[(Permission, &str)]) {
        let permissions = permissions.iter().map(|(it, id)| (*it, Ids::from_iter([*id]))).collect();
        let (tenants, username) = (Ids::from_iter([tenant]), Some(name.into()));
        self.identity.grant(name, Rights { tenants, permissions, username, groups: Ids::None });
    }
}

fn has(entry: &Value, expected: &Value) {
    for (name, value) in expected.as_object().unwrap() {
        assert_eq!(&entry[name], value, "{name} of {entry}");
    }
}

#[tokio::test]
async fn an_entry_says_who_did_what_from_where_and_outlives_its_instance() {
    let server = Server::start().await;
    let key = server.create().await;
    server.grant("clerk", "red", &[]);
    let cancel = format!("POST /v2/process-instances/{key}/cancellation");
    assert_eq!(server.call("clerk", &cancel, json!({})).await.0, 403);
    assert_eq!(server.call("root", &cancel, json!({})).await.0, 204);
    let delete = format!("POST /v2/process-instances/{key}/deletion");
    assert_eq!(server.call("root", &delete, json!({})).await.0, 204);

    let entries = server.entries("root", json!({"entityKey": key})).await;
    let summary = |it: &Value| json!([it["actorId"], it["operationType"], it["result"]]);
    assert_eq!(
        entries.iter().map(summary).collect::<Value>(),
        json!([
            ["root", "CREATE", "SUCCESS"],
            ["clerk", "CANCEL", "FAIL"],
            ["root", "CANCEL", "SUCCESS"],
            ["root", "DELETE", "SUCCESS"]
        ])
    );
    let expected = json!({
        "actorType": "USER", "sourceAddress": "192.0.2.7", "tenantId": "red", "category": "DEPLOYED_RESOURCES",
        "entityType": "PROCESS_INSTANCE", "processInstanceKey": key, "processDefinitionId": "order",
    });
    entries.iter().for_each(|entry| has(entry, &expected));
    assert!(entries[1]["reason"].as_str().unwrap().contains("CANCEL_PROCESS_INSTANCE"));
    assert_eq!(server.entries("root", json!({"actorId": "clerk"})).await.len(), 1);
    assert!(!Value::from(server.entries("root", json!({})).await).to_string().contains("\\\"4111"));
}

#[tokio::test]
async fn changes_of_job_limits_are_entries_of_their_tenant() {
    let server = Server::start().await;
    server.grant("ops", "red", &[(permission!(System: Update), "pay")]);
    let limit = json!({"tenantId": "red", "maxActive": 2, "perHeader": "bank"});
    assert_eq!(server.call("ops", "PUT /v2/job-limits/pay", limit).await.0, 200);
    for (endpoint, status) in [
        ("POST /v2/job-limits/pay/pause", 200),
        ("POST /v2/job-limits/pay/resume", 204),
        ("POST /v2/job-limits/mail/pause", 403),
        ("DELETE /v2/job-limits/pay", 204),
    ] {
        assert_eq!(server.call("ops", endpoint, json!({"tenantId": "red"})).await.0, status);
    }
    let entries = server.entries("root", json!({"actorId": "ops"})).await;
    let summary = |it: &Value| json!([it["action"], it["entityDescription"], it["result"]]);
    assert_eq!(
        entries.iter().map(summary).collect::<Value>(),
        json!([
            ["set_job_limit", "pay, 2 active, per header bank", "SUCCESS"],
            ["pause_job_type", "pay", "SUCCESS"],
            ["resume_job_type", "pay", "SUCCESS"],
            ["pause_job_type", "mail", "FAIL"],
            ["delete_job_limit", "pay", "SUCCESS"]
        ])
    );
    entries.iter().for_each(|entry| has(entry, &json!({"tenantId": "red", "category": "ADMIN"})));
}

#[tokio::test]
async fn denials_in_the_gateway_and_identity_changes_are_entries() {
    let server = Server::start().await;
    let ada = json!({"username": "ada", "password": "correct horse"});
    for _ in 0..3 {
        assert_eq!(server.call("clerk", "POST /v2/users", ada.clone()).await.0, 403);
    }
    assert_eq!(server.call("root", "POST /v2/users", ada).await.0, 201);
    assert_eq!(server.call("root", "PUT /v2/roles/rpa/users/ada", json!({})).await.0, 204);

    let denials = server.entries("root", json!({"result": "FAIL"})).await;
    assert_eq!(denials.iter().map(|it| it["count"].as_u64().unwrap()).sum::<u64>(), 3);
    has(
        &denials[0],
        &json!({"actorId": "clerk", "action": "create_user", "entityDescription": "POST /v2/users"}),
    );
    let changes = server.entries("root", json!({"category": "ADMIN", "result": "SUCCESS"})).await;
    assert_eq!(changes.len(), 2);
    has(
        &changes[0],
        &json!({"entityType": "USER", "entityKey": "ada", "operationType": "CREATE", "tenantId": null}),
    );
    has(
        &changes[1],
        &json!({"action": "assign_role", "entityKey": "rpa", "relatedEntityKey": "ada"}),
    );
    let text = Value::from(changes).to_string();
    assert!(!text.contains("horse") && !text.contains("argon2"), "{text}");
}

#[tokio::test]
async fn a_caller_reads_its_categories_processes_and_tasks_in_its_tenants() {
    let server = Server::start().await;
    server.create().await;
    let (_, tasks) = server.call("root", "POST /v2/user-tasks/search", json!({})).await;
    let task = format!("/v2/user-tasks/{}", tasks["items"][0]["userTaskKey"].as_str().unwrap());
    let assigned =
        server.call("root", &format!("POST {task}/assignment"), json!({"assignee": "ada"})).await;
    assert_eq!(assigned.0, 204);

    let by_category = [(permission!(AuditLog: Read), "DEPLOYED_RESOURCES")];
    let by_process = [(permission!(ProcessDefinition: ReadProcessInstance), "order")];
    let by_task = [(permission!(UserTask: Read), "assignee")];
    for (permissions, expected) in [
        (&[][..], &[][..]),
        (&by_category, &["create_instance", "deploy"]),
        (&by_process, &["assign_user_task", "create_instance"]),
        (&by_task, &["assign_user_task"]),
    ] {
        server.grant("ada", "blue", permissions);
        assert_eq!(server.actions("ada").await, [""; 0]);
        server.grant("ada", "red", permissions);
        assert_eq!(server.actions("ada").await, expected);
    }

    let of_task = format!("POST {task}/audit-logs/search");
    let (_, page) = server.call("ada", &of_task, json!({})).await;
    has(
        &page["items"][0],
        &json!({"operationType": "ASSIGN", "relatedEntityKey": "ada", "category": "USER_TASKS"}),
    );
    let get = format!("GET /v2/audit-logs/{}", page["items"][0]["auditLogKey"].as_str().unwrap());
    server.grant("bob", "red", &by_task);
    server.grant("eve", "blue", &by_process);
    for (name, status) in [("ada", 200), ("bob", 403), ("eve", 404)] {
        assert_eq!(server.call(name, &get, json!({})).await.0, status, "{name}");
        assert_eq!(server.call(name, &of_task, json!({})).await.0, status, "{name}");
    }
}

#[tokio::test]
async fn the_result_is_that_of_the_response_and_a_dry_run_has_no_entry() {
    let server = Server::start().await;
    let body = json!({"processDefinitionId": "order", "tenantId": "red", "operationReference": 7});
    let (_, created) = server.call("root", "POST /v2/process-instances", body.clone()).await;
    assert_eq!(server.call("root", "POST /v2/process-instances", body).await.0, 200);
    let key = created["processInstanceKey"].as_str().unwrap();
    let dry_run = format!("POST /v2/process-instances/{key}/modification?dryRun=true");
    let body = json!({"activateInstructions": [{"elementId": "check"}]});
    assert!(server.call("root", &dry_run, body).await.0 < 300);
    let body = json!({"name": "paid", "correlationKey": "1", "tenantId": "red"});
    assert_eq!(server.call("root", "POST /v2/messages/correlation", body).await.0, 404);

    let entries = server.entries("root", json!({"entityKey": key, "result": "SUCCESS"})).await;
    assert_eq!(entries.iter().map(|it| &it["action"]).collect::<Vec<_>>(), ["create_instance"; 2]);
    let failed = server.entries("root", json!({"result": "FAIL"})).await;
    assert_eq!(failed.iter().map(|it| &it["action"]).collect::<Vec<_>>(), ["correlate_message"]);
}

#[tokio::test]
async fn a_foreign_key_puts_nothing_of_its_tenant_into_the_callers_entries() {
    let server = Server::start().await;
    let keys = [server.create().await, server.create().await];
    server.grant("eve", "<default>", &[(permission!(AuditLog: Read), "DEPLOYED_RESOURCES")]);
    for key in keys {
        for path in
            [format!("resources/{key}/deletion"), format!("process-instances/{key}/cancellation")]
        {
            assert_eq!(server.call("eve", &format!("POST /v2/{path}"), json!({})).await.0, 404);
        }
    }
    let entries = server.entries("eve", json!({})).await;
    assert!(!entries.is_empty());
    for entry in entries {
        has(
            &entry,
            &json!({"action": "delete_resource", "processDefinitionId": null, "processInstanceKey": null}),
        );
    }
    let of_red = server.entries("root", json!({"actorId": "eve", "tenantId": "red"})).await;
    assert_eq!(of_red.len(), 2);
}

#[tokio::test]
async fn each_item_of_a_batch_operation_is_an_entry_of_its_creator() {
    let server = Server::start().await;
    server.identity.grant("ada", Rights::unrestricted());
    let keys = [server.create().await, server.create().await];
    let filter = json!({"processInstanceKey": {"$in": keys}});
    let (_, definitions) =
        server.call("root", "POST /v2/process-definitions/search", json!({})).await;
    let step = json!([{"sourceElementId": "check", "targetElementId": "check"}]);
    let target = &definitions["items"][0]["processDefinitionKey"];
    let plan = json!({"targetProcessDefinitionKey": target, "mappingInstructions": step});
    let mut expected = Vec::new();
    for (kind, body, operation, result) in [
        ("modification", json!({"filter": filter, "moveInstructions": step}), "MODIFY", "SUCCESS"),
        ("suspension", json!({"filter": filter}), "SUSPEND", "SUCCESS"),
        ("resumption", json!({"filter": filter}), "RESUME", "SUCCESS"),
        ("cancellation", json!({"filter": filter}), "CANCEL", "SUCCESS"),
        ("migration", json!({"filter": filter, "migrationPlan": plan}), "MIGRATE", "FAIL"),
        ("deletion", json!({"filter": filter}), "DELETE", "SUCCESS"),
    ] {
        expected.push(json!({
            "operationType": operation, "result": result, "batchOperationKey": server.batch(kind, body).await,
            "actorType": "USER", "tenantId": "red", "processDefinitionId": "order", "entityType": "PROCESS_INSTANCE",
        }));
    }
    for key in keys {
        let filter = json!({"processInstanceKey": key, "actorId": "ada"});
        let trail = server.entries("root", filter.clone()).await;
        assert_eq!(trail.len(), expected.len(), "{trail:?}");
        trail.iter().zip(&expected).for_each(|(entry, expected)| has(entry, expected));
        for (tenant, count) in [("red", expected.len()), ("<default>", 0)] {
            server.grant("auditor", tenant, &[(permission!(AuditLog: Read), "DEPLOYED_RESOURCES")]);
            assert_eq!(server.entries("auditor", filter.clone()).await.len(), count, "{tenant}");
        }
    }
}

#[tokio::test]
async fn a_batch_resolution_has_an_entry_for_each_incident() {
    let server = Server::start().await;
    server.identity.grant("ada", Rights::unrestricted());
    let task = r#"<zeebe:userTask/><zeebe:ioMapping><zeebe:input source="=assert(a, false)" target="a"/></zeebe:ioMapping>"#;
    server.deploy(&MODEL.replace("<zeebe:userTask/>", task)).await;
    let key = server.create().await;
    let filter = json!({"processInstanceKey": key});
    let (_, incidents) = server.call("root", "POST /v2/incidents/search", json!({})).await;
    let operation = server.batch("incident-resolution", json!({"filter": filter})).await;
    let trail = server.entries("root", json!({"processInstanceKey": key, "actorId": "ada"})).await;
    let [entry] = trail.as_slice() else { panic!("{trail:?}") };
    let expected = json!({
        "operationType": "RESOLVE", "entityKey": incidents["items"][0]["incidentKey"], "tenantId": "red",
        "batchOperationKey": operation, "batchOperationType": "RESOLVE_INCIDENT",
    });
    has(entry, &expected);
}

#[tokio::test]
async fn the_history_of_a_deleted_definition_needs_its_tenant_and_the_permission_on_its_id() {
    let server = Server::start().await;
    let key = server.create().await;
    let instance = format!("/v2/process-instances/{key}");
    let (_, row) = server.call("root", &format!("GET {instance}"), json!({})).await;
    let delete =
        format!("POST /v2/resources/{}/deletion", row["processDefinitionKey"].as_str().unwrap());
    assert_eq!(
        server.call("root", &format!("POST {instance}/cancellation"), json!({})).await.0,
        204
    );
    assert_eq!(server.call("root", &delete, json!({})).await.0, 200);
    for (tenant, permission, id, status, afterwards) in [
        ("blue", permission!(Resource: DeleteProcess), "order", 404, 200),
        ("red", permission!(Resource: DeleteProcess), "other", 403, 200),
        ("red", permission!(Resource: DeleteDrd), "order", 403, 200),
        ("red", permission!(Resource: DeleteProcess), "order", 200, 404),
    ] {
        server.grant("ada", tenant, &[(permission, id)]);
        assert_eq!(server.call("ada", &delete, json!({"deleteHistory": true})).await.0, status);
        server.broker.quiesce().await;
        assert_eq!(server.call("root", &format!("GET {instance}"), json!({})).await.0, afterwards);
    }
    let trail = server.entries("root", json!({"processInstanceKey": key, "actorId": "ada"})).await;
    let [entry] = trail.as_slice() else { panic!("{trail:?}") };
    has(
        entry,
        &json!({"operationType": "DELETE", "tenantId": "red", "processDefinitionId": "order"}),
    );
}

#[tokio::test]
async fn every_reference_of_a_resolution_is_recorded_without_its_value() {
    let server = Server::start().await;
    let environment = [("S_red__A".to_owned(), "s3cr3t".to_owned())].into();
    server.gateway.set_secrets(skep_secrets::Secrets::of_cluster("S_", &environment));
    let references = ["camunda.secrets.A", "camunda.secrets.B", "s3cr3t"];
    let body = json!({"references": references, "tenantId": "red"});
    let (_, response) = server.call("root", "POST /v2/secrets/resolve", body).await;
    assert_eq!(response["resolved"][0]["value"], "s3cr3t");

    let entries = server.entries("root", json!({"action": "resolve_secrets"})).await;
    assert_eq!(entries.len(), 3);
    for (reference, result) in [(references[0], "SUCCESS"), (references[1], "FAIL")] {
        let entry = entries.iter().find(|it| it["entityDescription"] == reference).unwrap();
        assert_eq!((&entry["result"], &entry["tenantId"]), (&json!(result), &json!("red")));
    }
    assert!(!json!(entries).to_string().contains("s3cr3t"));
}

#[tokio::test]
async fn a_tool_call_is_recorded_with_its_caller() {
    let server = Server::start().await;
    let mut caller = http::Extensions::new();
    caller.insert(user("root"));
    let api = crate::server::ApiForMcp::new(&server.gateway, Default::default());
    api.audit(&caller, "getVariable".to_owned(), None, "variableKey 7", None);
    let entries = server.entries("root", json!({"inboundChannelToolName": "getVariable"})).await;
    let fields = ["action", "actorId", "entityDescription", "result", "inboundChannelType"];
    assert_eq!(
        fields.map(|name| entries[0][name].as_str().unwrap()),
        ["call_mcp_tool", "root", "variableKey 7", "SUCCESS", "MCP"]
    );
}
