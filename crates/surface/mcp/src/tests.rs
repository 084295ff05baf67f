//! The servers over HTTP, with a scripted REST API. `tests/compat/mcp` runs them against a real server.

use std::sync::Arc;

use async_trait::async_trait;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{Extensions, StatusCode};
use axum::response::{IntoResponse, Response};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tower::ServiceExt;

use crate::catalog::{Action, TOOLS};
use crate::limits::{LISTED_TOOLS_MAX, MCP_REQUEST_BYTES_MAX, TOOL_RESULT_BYTES_MAX};
use crate::{ToolCall, Transport};

const CLUSTER: &str = "/mcp/cluster";
const PROCESSES: &str = "/mcp/processes";

/// Status and body for `METHOD URI` and a request body.
type Script = Box<dyn Fn(&str, &Value) -> (u16, Value) + Send + Sync>;

struct Scripted {
    script: Script,
    /// `CALLER TOOL METHOD URI` of each request.
    requests: Mutex<Vec<String>>,
    last_body: Mutex<String>,
    audited: Mutex<Vec<ToolCall>>,
}

#[async_trait]
impl Transport for Scripted {
    async fn send(&self, caller: &Extensions, tool: &str, request: Request) -> Response {
        let endpoint = format!("{} {}", request.method(), request.uri());
        self.requests.lock().push(format!("{} {tool} {endpoint}", caller.get::<&str>().unwrap()));
        let body = to_bytes(request.into_body(), usize::MAX).await.unwrap();
        *self.last_body.lock() = String::from_utf8(body.to_vec()).unwrap();
        let (status, body) =
            (self.script)(&endpoint, &serde_json::from_slice(&body).unwrap_or_default());
        let body = match body {
            Value::Null => String::new(),
            Value::String(text) => text,
            json => json.to_string(),
        };
        (StatusCode::from_u16(status).unwrap(), body).into_response()
    }

    fn audit(&self, _: &Extensions, call: ToolCall) {
        self.audited.lock().push(call);
    }
}

fn openapi() -> Value {
    let operators = json!({"type": "object", "properties": {"$eq": {"type": "string"}}});
    let key = json!({"type": ["string", "null"], "pattern": "^[0-9]+$"});
    let filter =
        json!({"type": "object", "properties": {"key": {"anyOf": [key, operators]}, "$or": {}}});
    let mut document = json!({"components": {"schemas": {"Filter": filter}}});
    for spec in TOOLS {
        let properties = match spec.action {
            Action::Search => json!({"filter": {"$ref": "#/components/schemas/Filter"}}),
            _ => spec.arguments.iter().map(|(name, _)| (*name, json!({}))).collect(),
        };
        let content = json!({"application/json": {"schema": {"properties": properties}}});
        document["paths"][spec.path][spec.method.to_lowercase()] =
            json!({"requestBody": {"content": content}});
    }
    document
}

struct Servers {
    api: Arc<Scripted>,
    router: Router,
}

impl Servers {
    fn new(script: impl Fn(&str, &Value) -> (u16, Value) + Send + Sync + 'static) -> Self {
        let api = Arc::new(Scripted {
            script: Box::new(script),
            requests: Mutex::default(),
            last_body: Mutex::default(),
            audited: Mutex::default(),
        });
        Self { router: crate::router(api.clone(), &openapi().to_string()).unwrap(), api }
    }

    async fn post(&self, path: &str, headers: &[(&str, &str)], body: String) -> Response {
        let request = Request::post(path)
            .header("host", "balancer.example")
            .header("content-type", "application/json")
            .header("accept", "application/json, text/event-stream")
            .extension("ada");
        let request = headers.iter().fold(request, |it, (name, value)| it.header(*name, *value));
        self.router.clone().oneshot(request.body(Body::from(body)).unwrap()).await.unwrap()
    }

    async fn rpc(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        method: &str,
        params: Value,
    ) -> Value {
        let message = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
        let response = self.post(path, headers, message.to_string()).await;
        assert!(!response.headers().contains_key("mcp-session-id"));
        serde_json::from_slice(&to_bytes(response.into_body(), usize::MAX).await.unwrap()).unwrap()
    }

    /// The result of a call, or the error of the protocol.
    async fn call(&self, path: &str, name: &str, arguments: Value) -> Value {
        let params = json!({"name": name, "arguments": arguments});
        let mut response = self.rpc(path, &[], "tools/call", params).await;
        response.get_mut("result").map(Value::take).unwrap_or_else(|| response["error"].take())
    }

    async fn data(&self, name: &str, arguments: Value) -> Value {
        let mut result = self.call(CLUSTER, name, arguments).await;
        assert!(result["content"][0]["text"].as_str().unwrap().len() <= TOOL_RESULT_BYTES_MAX);
        result["structuredContent"].take()
    }

    async fn tools(&self, path: &str, cursor: Value) -> Value {
        self.rpc(path, &[], "tools/list", json!({"cursor": cursor})).await["result"].take()
    }

    fn requests(&self) -> Vec<String> {
        std::mem::take(&mut self.api.requests.lock())
    }
}

fn page(items: &[Value]) -> Value {
    json!({"items": items, "page": {"totalItems": items.len()}})
}

fn names(list: &Value) -> Vec<&str> {
    list["tools"].as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect()
}

#[track_caller]
fn assert_has(text: &Value, part: &str) {
    assert!(text.as_str().is_some_and(|it| it.contains(part)), "{text} lacks {part}");
}

#[tokio::test]
async fn both_protocol_generations_work_without_a_session() {
    let servers = Servers::new(|_, _| (204, Value::Null));
    let client = json!({"name": "test", "version": "1"});
    for version in ["2025-03-26", "2025-11-25"] {
        let params = json!({"protocolVersion": version, "capabilities": {}, "clientInfo": client});
        let response = servers.rpc(CLUSTER, &[], "initialize", params).await;
        assert_eq!(response["result"]["protocolVersion"], version);
        assert_eq!(response["result"]["capabilities"], json!({"tools": {}}));
    }
    assert_eq!(servers.data("getClusterStatus", json!({})).await, json!({"healthy": true}));

    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": "2026-07-28",
        "io.modelcontextprotocol/clientInfo": client,
        "io.modelcontextprotocol/clientCapabilities": {},
    });
    let headers = [
        ("mcp-protocol-version", "2026-07-28"),
        ("mcp-method", "tools/call"),
        ("mcp-name", "getClusterStatus"),
    ];
    let params = json!({"name": "getClusterStatus", "_meta": meta});
    let response = servers.rpc(CLUSTER, &headers, "tools/call", params).await;
    assert_eq!(response["result"]["resultType"], "complete", "{response}");
    assert_eq!(servers.requests(), ["ada getClusterStatus GET /v2/status"; 2]);
}

#[tokio::test]
async fn schemas_are_plain_and_need_their_routes() {
    let servers = Servers::new(|_, _| unreachable!());
    let list = servers.tools(CLUSTER, Value::Null).await;
    let tools = list["tools"].as_array().unwrap();
    let search = tools.iter().find(|it| it["name"] == "searchUserTaskVariables").unwrap();
    assert_eq!(search["inputSchema"]["required"], json!(["userTaskKey"]));
    assert_eq!(
        search["inputSchema"]["properties"]["filter"]["properties"],
        json!({"key": {"anyOf": [{"type": "string"}, {"type": "object"}]}})
    );
    let writers = tools.iter().filter(|it| it["annotations"]["readOnlyHint"] != true);
    assert_eq!(
        writers.map(|it| &it["name"]).collect::<Vec<_>>(),
        ["resolveIncident", "createProcessInstance", "assignUserTask", "completeUserTask"]
    );
    assert!(crate::router(servers.api, "{}").unwrap_err().contains("GET /v2/status"));
}

#[tokio::test]
async fn bad_input_names_its_cause_and_reaches_no_route() {
    let servers = Servers::new(|_, _| unreachable!());
    for (tool, arguments, cause) in [
        ("getIncident", json!({}), "'incidentKey' is required"),
        ("getIncident", json!({"incidentKey": "1/../../users"}), "a decimal key"),
        ("searchIncidents", json!({"state": "ACTIVE"}), "'state'; searchIncidents takes: filter"),
        ("searchIncidents", json!({"page": 2}), "page to be an object"),
        ("getVariable", json!({"variableKey": 1, "offset": -1}), "an integer from 0"),
        ("assignUserTask", json!({"userTaskKey": 1, "assignee": null}), "'assignee' is required"),
    ] {
        let result = servers.call(CLUSTER, tool, arguments).await;
        assert_eq!(result["isError"], true);
        assert_has(&result["structuredContent"]["detail"], cause);
    }
    assert_eq!(servers.call(CLUSTER, "dropEverything", json!({})).await["code"], -32602);
    assert_eq!(servers.post(CLUSTER, &[], "{".to_owned()).await.status(), 400);
    let large = " ".repeat(MCP_REQUEST_BYTES_MAX + 1);
    assert_eq!(servers.post(CLUSTER, &[], large).await.status(), 413);
}

#[tokio::test]
async fn a_rest_error_is_a_tool_error_but_no_leader_is_a_status() {
    let problem = json!({"status": 503, "title": "UNAVAILABLE", "detail": "No leader", "mayHaveBeenApplied": true});
    let sent = problem.clone();
    let servers = Servers::new(move |_, _| (503, sent.clone()));
    let result = servers.call(CLUSTER, "completeUserTask", json!({"userTaskKey": "1"})).await;
    assert_eq!((&result["isError"], &result["structuredContent"]), (&json!(true), &problem));
    let status = servers.data("getClusterStatus", json!({})).await;
    assert_eq!(status, json!({"healthy": false, "reason": "No leader"}));
    let list = servers.rpc(PROCESSES, &[], "tools/list", json!({})).await;
    assert_has(&list["error"]["message"], "No leader");
}

#[tokio::test]
async fn reduced_pages_skip_no_item() {
    let servers = Servers::new(|_, request| {
        let start = request["page"]["after"].as_str().map_or(0, |it| it.parse().unwrap());
        let end = (start + request["page"]["limit"].as_u64().unwrap()).min(300);
        let text = |key| {
            "é".repeat([10, 9_000, 100_000][usize::from(key > 150) + usize::from(key == 200)])
        };
        let items: Value = (start..end).map(|key| json!({"key": key, "text": text(key)})).collect();
        (200, json!({"items": items, "page": {"totalItems": 300, "endCursor": end.to_string()}}))
    });
    let first = servers.data("searchIncidents", json!({})).await;
    assert_eq!((first["items"].as_array().unwrap().len(), first.get("truncated")), (20, None));
    let first = servers.data("searchIncidents", json!({"page": {"limit": 1000}})).await;
    assert_has(&first["truncated"], "reduced to 100");
    let mut next = 140;
    while next < 205 {
        let arguments = json!({"page": {"after": next.to_string()}});
        let result = servers.data("searchIncidents", arguments).await;
        assert_has(
            &result["truncated"],
            if next == 200 { "cut: /items/0/text" } else { "reduced" },
        );
        for item in result["items"].as_array().unwrap() {
            assert_eq!(item["key"], next);
            next += 1;
        }
        assert_eq!(result["page"]["endCursor"], next.to_string());
    }
}

#[tokio::test]
async fn a_large_result_of_any_shape_keeps_its_key_and_names_its_cuts() {
    let wide: Value = (0..20_000).map(|it| (it.to_string(), it)).collect();
    let nested = (0..3).fold(json!(12345), |inner, _| vec![inner; 30].into());
    for (variables, cut) in [
        (json!({"text": "x".repeat(100_000)}), "cut: /variables/text."),
        (wide, "cut: /variables."),
        (json!({"nested": nested}), "cut: /variables (all of it)."),
    ] {
        let response = json!({"variables": variables, "processInstanceKey": "7"});
        let servers = Servers::new(move |_, _| (200, response.clone()));
        let result = servers.data("createProcessInstance", json!({})).await;
        assert_eq!(result["processInstanceKey"], "7");
        assert_has(&result["truncated"], cut);
    }
}

#[tokio::test]
async fn the_parts_of_a_long_value_add_up_to_it() {
    let whole = json!("\"€\"".repeat(30_000)).to_string();
    let variable = json!({"name": "n", "value": whole});
    let servers = Servers::new(move |_, _| (200, variable.clone()));
    let mut read = String::new();
    while read.len() < whole.len() {
        let arguments = json!({"variableKey": "1", "offset": read.chars().count()});
        let part = servers.data("getVariable", arguments).await;
        read += part["value"].as_str().unwrap();
        if read.len() < whole.len() {
            assert_has(&part["truncated"], &format!("with offset {}.", read.chars().count()));
        }
    }
    assert_eq!(read, whole);
    let beyond = servers.data("getVariable", json!({"variableKey": "1", "offset": 1 << 30})).await;
    assert_has(&beyond["detail"], "an offset of at most");
}

#[tokio::test]
async fn only_a_job_without_retries_gets_one() {
    for (read_status, retries, is_updated) in [(200, 0, true), (200, 5, false), (403, 0, false)] {
        let servers = Servers::new(move |endpoint, _| match endpoint {
            "GET /v2/incidents/1" => {
                let incident = json!({"state": "ACTIVE", "errorType": "JOB_NO_RETRIES", "jobKey": "2", "status": read_status});
                (read_status, incident)
            }
            "POST /v2/jobs/search" => (200, page(&[json!({"retries": retries})])),
            _ => (204, Value::Null),
        });
        assert_eq!(
            servers.data("resolveIncident", json!({"incidentKey": 1})).await["success"],
            true
        );
        let requests = servers.requests();
        assert_eq!(requests.iter().any(|it| it.ends_with("PATCH /v2/jobs/2")), is_updated);
        assert_eq!(requests.last().unwrap(), "ada resolveIncident POST /v2/incidents/1/resolution");
    }
}

#[tokio::test]
async fn an_explanation_says_what_it_could_not_read() {
    let servers = Servers::new(|_, _| {
        let waits = json!({"items": [], "problem": "no leader"});
        (
            200,
            json!({"instance": {"processInstanceKey": "1", "state": "ACTIVE"}, "waitStates": waits}),
        )
    });
    let result = servers.data("explainProcessInstance", json!({"processInstanceKey": 1})).await;
    assert_has(&result["summary"], "could not be read");
    assert_has(&result["truncated"], "no leader");
}

#[tokio::test]
async fn an_explanation_names_a_cancel_listener_and_its_backoff() {
    let servers = Servers::new(|_, _| {
        let details = json!({
            "waitStateType": "JOB", "jobKey": "7", "jobType": "undo", "retries": 2, "listenerEventType": "CANCEL",
            "dueDate": 1000,
        });
        let job = json!({"jobKey": "7", "errorMessage": "status 429", "creationTime": "then"});
        let instance = json!({"processInstanceKey": "1", "state": "ACTIVE"});
        let waits = page(&[json!({"processInstanceKey": "1", "details": details})]);
        (200, json!({"instance": instance, "waitStates": waits, "jobs": page(&[job])}))
    });
    let result = servers.data("explainProcessInstance", json!({"processInstanceKey": 1})).await;
    for part in ["It is terminating", "retried at 1970-01-01T00:00:01Z", "status 429"] {
        assert_has(&result["summary"], part);
    }
    assert_eq!(result["waits"][0]["since"], "then");
}

fn start_event(key: usize, name: &str, version: u32) -> Value {
    json!({
        "messageSubscriptionKey": key.to_string(), "messageName": format!("m{key}"), "tenantId": "red",
        "processDefinitionId": format!("p{key}"), "processDefinitionVersion": version, "toolName": name,
        "toolProperties": {"io.camunda.tool:name": name, "io.camunda.tool:when_to_use": "Always."},
    })
}

fn with_start_events(events: Vec<Value>) -> Servers {
    Servers::new(move |endpoint, request| match endpoint {
        "POST /v2/messages/correlation" => {
            assert_eq!(request, &json!({"name": "m2", "tenantId": "red", "variables": {"a": 1}}));
            (200, json!({"processInstanceKey": "9"}))
        }
        _ if request["filter"]["messageName"] == "m1" => (200, page(&events[..2])),
        _ if request["filter"]["messageName"].is_string() => (200, page(&[])),
        _ => (200, page(&events)),
    })
}

#[tokio::test]
async fn process_tools_have_unique_names_that_change_with_their_version() {
    let declared = [
        ("order", 1),
        ("refund", 3),
        ("twin", 1),
        ("twin", 1),
        ("searchVariables", 1),
        ("a b/ü", 1),
        ("twin_3", 1),
    ];
    let events = (1..).zip(declared).map(|(key, (name, version))| start_event(key, name, version));
    let servers = with_start_events(events.collect());
    let list = servers.tools(PROCESSES, Value::Null).await;
    assert_eq!(
        names(&list)[3..],
        ["a_b__", "order", "refund_v3", "searchVariables_5", "twin_3", "twin_3_7", "twin_4"]
    );
    assert_has(&list["tools"][3]["description"], "When to use: Always.\n\nA call starts");

    let started = servers.call(PROCESSES, "refund_v3", json!({"a": 1})).await;
    assert_eq!(started["structuredContent"]["processInstanceKey"], "9");
    assert_eq!(servers.requests().last().unwrap(), "ada refund POST /v2/messages/correlation");
    for stale in ["refund", "refund_v2"] {
        assert_has(&servers.call(PROCESSES, stale, json!({})).await["message"], "see 'refund_v3'");
    }
    let ambiguous = servers.call(PROCESSES, "twin", json!({})).await;
    assert_has(&ambiguous["message"], "see 'twin_3' (tenant red), 'twin_4' (tenant red)");
    assert_has(&servers.call(PROCESSES, "resolveIncident", json!({})).await["message"], "Refresh");
    let shared = servers.call(PROCESSES, "order", json!({})).await;
    assert_has(&shared["structuredContent"]["detail"], "would also start the process 'p2'");
}

#[tokio::test]
async fn many_process_tools_are_listed_in_pages() {
    let events = (0..=LISTED_TOOLS_MAX).map(|key| start_event(key, &format!("t{key:05}"), 1));
    let servers = with_start_events(events.collect());
    let first = servers.tools(PROCESSES, Value::Null).await;
    assert_eq!(names(&first).len(), 3 + LISTED_TOOLS_MAX);
    let second = servers.tools(PROCESSES, first["nextCursor"].clone()).await;
    assert_eq!(names(&second), [format!("t{LISTED_TOOLS_MAX:05}")]);
    assert_eq!(second.get("nextCursor"), None);
}

/// Servers with the process tool `order`, whose REST API has no incident.
fn with_order() -> Servers {
    Servers::new(|endpoint, _| match endpoint {
        "POST /v2/message-subscriptions/search" => (200, page(&[start_event(1, "order", 1)])),
        "GET /v2/incidents/7" => (404, json!({"status": 404, "title": "NOT_FOUND", "detail": "7"})),
        _ => (200, json!({"processInstanceKey": "9"})),
    })
}

#[tokio::test]
async fn numbers_in_variables_reach_the_rest_api_as_they_were_written() {
    let servers = with_order();
    let variables = r#"{"id": 123456789012345678901234567890, "rate": 0.12345678901234567890123}"#;
    let fixed = format!(r#"{{"businessId": "a\"b", "variables": {variables}}}"#);
    for (path, tool, arguments) in
        [(CLUSTER, "createProcessInstance", fixed.as_str()), (PROCESSES, "order", variables)]
    {
        let params = format!(r#"{{"name": "{tool}", "arguments": {arguments}}}"#);
        let call =
            format!(r#"{{"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {params}}}"#);
        let response = servers.post(path, &[], call).await;
        to_bytes(response.into_body(), usize::MAX).await.unwrap();
        let body = servers.api.last_body.lock().clone();
        assert!(body.contains(variables) && serde_json::from_str::<Value>(&body).is_ok(), "{body}");
    }
}

#[tokio::test]
async fn every_call_is_audited_once_without_its_arguments() {
    let servers = with_order();
    servers.call(CLUSTER, "getProcessInstance", json!({"processInstanceKey": 9})).await;
    servers.call(CLUSTER, "getIncident", json!({"incidentKey": "7"})).await;
    servers.call(CLUSTER, "getIncident", json!({"incidentKey": "private"})).await;
    servers.call(PROCESSES, "order", json!({"card": "4111"})).await;
    servers.tools(PROCESSES, Value::Null).await;
    let audited = servers.api.audited.lock().clone();
    let audited = audited
        .iter()
        .map(|it| (&*it.tool, it.tenant_id.as_deref(), &*it.target, it.failure.as_deref()));
    assert_eq!(
        audited.collect::<Vec<_>>(),
        [
            ("getProcessInstance", None, "processInstanceKey 9", None),
            ("getIncident", None, "incidentKey 7", Some("NOT_FOUND")),
            ("getIncident", None, "", Some("INVALID_ARGUMENT")),
            ("order", Some("red"), "", None),
        ]
    );
}
