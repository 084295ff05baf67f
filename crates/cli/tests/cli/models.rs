//! Models on the command line, as a user has them: lint says without a server what deploy says with one, and an instance
//! that does not end says what it waits for.

use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value, json};

use crate::server::Server;

const WAITS: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
  <message id="m" name="paid"><extensionElements><z:subscription correlationKey="=order"/></extensionElements></message>
  <process id="waits" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="pay"/>
    <intermediateCatchEvent id="pay" name="Paid?"><messageEventDefinition messageRef="m"/></intermediateCatchEvent>
  </process>
</definitions>"#;

/// A service task without a job type.
const WRONG: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
  <process id="wrong" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="work"/>
    <serviceTask id="work" name="Do it"/>
  </process>
</definitions>"#;

fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

fn skep(arguments: &[&str], path: &Path) -> (i32, Output) {
    let output = Command::new(env!("CARGO_BIN_EXE_skep"))
        .args(["--output", "json"])
        .args(arguments)
        .arg(path)
        .output()
        .unwrap();
    (output.status.code().unwrap(), output)
}

fn json(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("no JSON: {output:?}"))
}

#[test]
fn lint_has_findings_with_stable_fields_and_exit_codes() {
    let models = folder(&[("waits.bpmn", WAITS), ("wrong.bpmn", WRONG), ("pom.xml", "<project/>")]);
    let (code, output) = skep(&["lint"], models.path());
    let mut told = json(&output);
    let message = told["findings"][0]["message"].take();
    assert!(message.as_str().unwrap().contains("job type"), "{message}");
    let expected = json!({
        "files": 2, "errors": 1, "warnings": 0,
        "findings": [{
            "file": models.path().join("wrong.bpmn"), "line": 4, "severity": "error", "elementId": "work",
            "elementName": "Do it", "construct": "bpmn:serviceTask", "message": null,
        }],
    });
    assert_eq!((code, told), (1, expected));
    assert_eq!(skep(&["lint"], &models.path().join("waits.bpmn")).0, 0);
    assert_eq!(skep(&["lint"], &models.path().join("none.bpmn")).0, 2);
}

#[test]
fn a_folder_is_deployed_without_what_is_wrong_and_an_instance_says_what_it_waits_for() {
    let server = Server::start(&[]);
    let models =
        folder(&[("waits.bpmn", WAITS), ("wrong.bpmn", WRONG), ("ask.form", r#"{"id": "ask"}"#)]);
    for (outcome, version) in [("deployed", 1), ("unchanged", 1)] {
        let (code, output) = skep(&["--address", &server.grpc, "deploy"], models.path());
        let told = json(&output);
        let resources: Vec<_> = told["resources"].as_array().unwrap().iter().collect();
        let ids: Vec<_> = resources.iter().map(|it| it["id"].as_str().unwrap()).collect();
        assert_eq!((code, ids), (3, vec!["ask", "waits"]));
        for resource in resources {
            assert_eq!(
                (&resource["outcome"], &resource["version"]),
                (&json!(outcome), &json!(version))
            );
        }
        assert_eq!(told["refused"][0]["elementId"], "work");
    }
    let arguments = [
        "--address",
        &server.grpc,
        "create",
        "instance",
        "--variables",
        r#"{"order": "A-1"}"#,
        "--with-result",
        "--wait",
        "100ms",
    ];
    let (code, output) = skep(&arguments, Path::new("waits"));
    let told = json(&output);
    let element = &told["activeElements"][0];
    assert_eq!(
        (code, &told["completed"], &element["elementId"]),
        (7, &json!(false), &json!("pay"))
    );
    let expected = json!({
        "waitStateType": "MESSAGE", "elementId": "pay", "messageName": "paid", "correlationKey": "A-1",
    });
    assert_eq!(element["waitsFor"], json!([expected]));
}
