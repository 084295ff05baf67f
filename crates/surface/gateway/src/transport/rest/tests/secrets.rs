//! Secrets: workers get their values, and nothing else has them.

use futures::StreamExt;
use skep_secrets::{CLUSTER_PREFIX, Secrets};

use super::engine::Engine;
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="call"/><zeebe:ioMapping>
        <zeebe:input source='=note + " " + camunda.secrets.TOKEN' target="auth.header"/>
        <zeebe:input source='=if file then [camunda.secrets.`in-file`] else []' target="list"/>
    </zeebe:ioMapping></extensionElements></serviceTask></process>"#;

const NOTE: &str = "camunda.secrets.TOKEN";
const HEADER: &str = "camunda.secrets.TOKEN s3cr3t";

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="g" name="G" namespace="n">
    <decision id="d" name="D"><literalExpression><text>camunda.vars.env.api.key</text></literalExpression></decision>
    </definitions>"#;

const JOB: &str = r#"<zeebe:taskDefinition type="call"/>"#;

async fn start() -> (Engine, tempfile::TempDir) {
    start_with(PROCESS).await
}

/// Starts an instance of a process with one element. The cluster variable `api` has a `url`, and a reference as `key`.
async fn run(element: &str, extension: &str, inputs: &[(&str, &str)], variables: Value) -> Engine {
    let input = |(target, source): &(&str, &str)| {
        format!("<zeebe:input target='{target}' source='={source}'/>")
    };
    let inputs = inputs.iter().map(input).collect::<Vec<_>>().concat();
    let process = format!(
        r#"<process id="p" isExecutable="true">
        <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="it"/>
        <{element} id="it"><extensionElements>{extension}<zeebe:ioMapping>{inputs}</zeebe:ioMapping>
        </extensionElements></{element}></process>"#
    );
    let (engine, _) = start_with(&process).await;
    let api =
        json!({"name": "api", "kind": "SECRET_REFERENCE", "value": {"url": "u", "key": NOTE}});
    assert_eq!(engine.post("/v2/cluster-variables/global", api).await.0, 200);
    engine.create(json!({"variables": variables})).await;
    engine
}

async fn assert_incident(engine: &Engine, cause: &str) {
    let incidents = items(engine, "incidents").await;
    let message = incidents[0]["errorMessage"].as_str().unwrap_or_default();
    assert!(message.contains(cause), "{incidents} lacks {cause}");
}

async fn start_with(process: &str) -> (Engine, tempfile::TempDir) {
    let engine = Engine::with_files(process, &[("d.dmn", DECISION)]).await;
    let folder = tempfile::tempdir().unwrap();
    let environment = [
        ("SKEP_SECRET_TOKEN", "s3cr3t"),
        ("SKEP_SECRET_red__OTHER", "red"),
        ("SECRET_OTHER", "of connectors"),
    ];
    let environment = environment.map(|(name, value)| (name.to_owned(), value.to_owned()));
    engine.gateway.set_secrets(
        Secrets::of_cluster(CLUSTER_PREFIX, &environment.into())
            .with_folder(Some(folder.path().into())),
    );
    (engine, folder)
}

async fn create(engine: &Engine, file: bool) {
    engine.create(json!({"variables": {"note": NOTE, "file": file}})).await;
}

async fn items(engine: &Engine, list: &str) -> Value {
    engine.broker.quiesce().await;
    engine.post(&format!("/v2/{list}/search"), json!({})).await.1["items"].take()
}

#[tokio::test]
async fn every_kind_of_activation_gets_the_value_and_the_state_does_not() {
    let (engine, _folder) = start().await;
    let header = |variables: &str| {
        serde_json::from_str::<Value>(variables).unwrap()["auth"]["header"].take()
    };
    create(&engine, false).await;
    let (job, _) = engine.job("call", false).await;
    assert_eq!(
        job["variables"],
        json!({"auth": {"header": HEADER}, "list": [], "note": NOTE, "file": false})
    );
    assert_eq!(job["customHeaders"], json!({}));

    let (waited, ()) = tokio::join!(engine.grpc_job("call"), create(&engine, false));
    assert_eq!(header(&waited.variables), HEADER);

    let request = proto::StreamActivatedJobsRequest {
        r#type: "call".to_owned(),
        worker: "skep-connectors".to_owned(),
        timeout: 60_000,
        ..Default::default()
    };
    let mut stream =
        engine.grpc.stream_activated_jobs(tonic::Request::new(request)).await.unwrap().into_inner();
    create(&engine, false).await;
    let pushed = stream.next().await.unwrap().unwrap();
    assert_eq!(header(&pushed.variables), HEADER);
    let headers: Value = serde_json::from_str(&pushed.custom_headers).unwrap();
    assert_eq!(headers["io.camunda.zeebe:secrets"], r#"[[["auth","header"],22,28]]"#);

    assert!(!items(&engine, "variables").await.to_string().contains("s3cr3t"));
    let rows = engine.broker.inspect(1).await.unwrap().rows;
    assert!(rows.iter().all(|(_, _, value)| !String::from_utf8_lossy(value).contains("s3cr3t")));
}

#[tokio::test]
async fn a_missing_secret_is_an_incident_that_holds_up_no_other_job() {
    let (engine, folder) = start().await;
    create(&engine, true).await;
    create(&engine, false).await;
    assert_eq!(engine.job("call", false).await.0["variables"]["file"], false);
    let incident = items(&engine, "incidents").await[0].take();
    assert_eq!(incident["errorType"], "SECRET_RESOLUTION_ERROR");
    let message = incident["errorMessage"].as_str().unwrap();
    assert!(
        message.contains("'camunda.secrets.in-file' for the variable at '/list/0'"),
        "{message}"
    );
    assert!(message.contains("add the file in-file to --secrets-dir"), "{message}");
    assert!(!engine.has_job("call").await);

    std::fs::write(folder.path().join("in-file"), "added\n").unwrap();
    let path = format!("/v2/incidents/{}/resolution", incident["incidentKey"].as_str().unwrap());
    assert_eq!(engine.post(&path, json!({})).await.0, 204);
    let (job, _) = engine.job("call", false).await;
    assert_eq!((&job["variables"]["list"], &job["retries"]), (&json!(["added"]), &json!(3)));
}

#[tokio::test]
async fn jobs_that_the_values_crowd_out_wait_for_the_next_activation() {
    let (engine, folder) = start().await;
    std::fs::write(folder.path().join("in-file"), "x".repeat(1_000_000)).unwrap();
    for _ in 0..6 {
        create(&engine, true).await;
    }
    let body = json!({"type": "call", "timeout": 60_000, "maxJobsToActivate": 10});
    for expected in [4, 2] {
        let (_, answer) = engine.post("/v2/jobs/activation", body.clone()).await;
        assert_eq!(answer["jobs"].as_array().unwrap().len(), expected);
    }
}

#[tokio::test]
async fn references_are_listed_and_resolved_one_by_one() {
    let (engine, folder) = start().await;
    std::fs::write(folder.path().join("tls.key"), "has a dot").unwrap();
    assert_eq!(engine.post("/v2/secrets/list", json!({})).await.1, json!({"references": [NOTE]}));
    let references = [NOTE, NOTE, "camunda.secrets.OTHER", "camunda.secrets.tls.key", "TOKEN"];
    let (_, answer) = engine.post("/v2/secrets/resolve", json!({"references": references})).await;
    assert_eq!(answer["resolved"], json!([{"reference": NOTE, "value": "s3cr3t"}]));
    let codes: Vec<_> = answer["errors"].as_array().unwrap().iter().map(|it| &it["code"]).collect();
    assert_eq!(codes, ["NOT_FOUND", "INVALID_REFERENCE", "INVALID_REFERENCE"]);
    assert_eq!(
        engine.post("/v2/secrets/resolve", json!({"references": vec![NOTE; 21]})).await.0,
        400
    );
}

#[tokio::test]
async fn an_evaluation_names_its_secrets_and_reveals_none() {
    let (engine, _folder) = start().await;
    for (name, kind) in [("api", "SECRET_REFERENCE"), ("plain", "JSON")] {
        let variable =
            json!({"name": name, "kind": kind, "value": format!("camunda.secrets.{name}")});
        assert_eq!(engine.post("/v2/cluster-variables/global", variable).await.1["kind"], kind);
        let (_, found) =
            engine.post("/v2/cluster-variables/search", json!({"filter": {"kind": kind}})).await;
        assert_eq!(
            (&found["items"][0]["name"], &found["page"]["totalItems"]),
            (&json!(name), &json!(1))
        );
    }
    let expression = "=[camunda.secrets.TOKEN, camunda.vars.env.api, camunda.vars.env.plain]";
    let (_, answer) =
        engine.post("/v2/expression/evaluation", json!({"expression": expression})).await;
    assert_eq!(answer["result"], json!([NOTE, "camunda.secrets.api", "camunda.secrets.plain"]));
    let secret = |name| json!({"storeId": "default", "secretName": name});
    assert_eq!(answer["referencedSecrets"], json!([secret("TOKEN"), secret("api")]));
}

#[tokio::test]
async fn a_later_mapping_copies_a_reference_but_makes_none_of_process_data() {
    let inputs = [
        ("token", "camunda.secrets.TOKEN"),
        ("api", "camunda.vars.env.api"),
        ("auth.own", r#"note + " " + token"#),
        ("auth.beside", "own"),
        ("auth.shared", "if api != null then api.key else note"),
        ("token", "note"),
        ("replaced", "token"),
    ];
    let engine = run("serviceTask", JOB, &inputs, json!({"note": NOTE})).await;
    let variables = engine.job("call", false).await.0["variables"].take();
    assert_eq!(variables["auth"], json!({"own": HEADER, "beside": HEADER, "shared": "s3cr3t"}));
    assert_eq!([&variables["token"], &variables["replaced"]], [NOTE; 2]);
}

#[tokio::test]
async fn a_reference_that_is_measured_hidden_or_forged_is_an_incident() {
    let forged = json!({"guess": NOTE, "same": NOTE, "other": "\u{fdd0}TOKEN\u{fdd1}"});
    for (source, variables, cause) in [
        ("string length(camunda.vars.env.api.key)", json!({}), "transforms one"),
        ("camunda.secrets.TOKEN", json!({"camunda": {"secrets": {"TOKEN": "mine"}}}), "hides it"),
        ("if guess = camunda.vars.env.api.key then same else other", forged, "U+FDD0"),
    ] {
        let engine = run("serviceTask", JOB, &[("x", source)], variables).await;
        assert_incident(&engine, cause).await;
        assert!(!engine.has_job("call").await);
    }
}

#[tokio::test]
async fn the_reference_of_a_cluster_variable_is_an_incident_where_nothing_resolves_it() {
    let script = |feel: &str| format!("<zeebe:script expression='={feel}' resultVariable='x'/>");
    let (copying, plain) =
        (script("camunda.vars.env.api"), script("[camunda.vars.env.api.url, note]"));
    let decision = "<zeebe:calledDecision decisionId='d' resultVariable='x'/>";
    for (element, extension, source) in [
        ("userTask", "<zeebe:userTask/>", "camunda.vars.env.api.key"),
        ("scriptTask", copying.as_str(), "1"),
        ("businessRuleTask", decision, "1"),
    ] {
        let engine = run(element, extension, &[("y", source)], json!({})).await;
        assert_incident(&engine, "not to depend on a secret reference").await;
    }
    let engine = run("scriptTask", &plain, &[("y", "1")], json!({"note": NOTE})).await;
    assert_eq!(items(&engine, "process-instances").await[0]["state"], "COMPLETED");
}
