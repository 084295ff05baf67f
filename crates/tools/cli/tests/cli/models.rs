//! Models on the command line, as a user has them: lint says without a server what deploy says with one, and an instance
//! that does not end says what it waits for.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Output, Stdio};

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

#[test]
fn an_empty_file_is_named_as_such() {
    let server = Server::start(&["--in-memory"]);
    for content in [&b""[..], b" \r\n", b"\xef\xbb\xbf", b"\xff\xfe"] {
        for name in ["a.form", "a.bpmn", "a.dmn"] {
            std::fs::write(server.folder().join(name), content).unwrap();
            for command in ["lint", "deploy"] {
                let output = server.skep(&[command, name]);
                let is_named = format!("{output:?}").contains("an empty file");
                assert!(is_named && !output.status.success(), "{command} {name}: {output:?}");
            }
        }
    }
}

#[test]
fn a_worker_warns_of_a_job_type_that_no_process_has_and_keeps_running() {
    let server = Server::start(&["--in-memory"]);
    let task = |job_type: &str| {
        format!(
            r#"<sequenceFlow id="f" sourceRef="start" targetRef="t"/>
               <serviceTask id="t"><extensionElements><z:taskDefinition type="{job_type}"/></extensionElements></serviceTask>"#
        )
    };
    // Only an older version has the type.
    server.deploy("p", &task("payment"));
    server.deploy("p", &task("shipping"));
    let mut worker =
        server.command(&["worker", "paymnet", "--handler", "cat", "--exit-after", "1"]);
    let mut worker = worker.stderr(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    let mut lines = BufReader::new(worker.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert_eq!(
        lines.next().unwrap(),
        "warning: no deployed process has the job type \"paymnet\"; did you mean \"payment\"? The worker keeps running"
    );
    server.deploy("q", &task("paymnet"));
    server.create(&["q"]);
    assert!(worker.wait().unwrap().success());
    assert_eq!(lines.next(), None);
}

#[test]
fn lint_checks_the_projects_of_a_folder_apart() {
    let models = folder(&[]);
    let renamed = WAITS.replace("Paid?", "Settled?");
    let write = |name: &str, text: &str| {
        let path = models.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    };
    write("shop/src/waits.bpmn", WAITS);
    write("bank/src/waits.bpmn", &renamed);
    let (code, output) = skep(&["lint"], models.path());
    assert_eq!((code, &json(&output)["files"]), (0, &json!(2)), "{output:?}");
    write("bank/src/copy.bpmn", WAITS);
    let (code, output) = skep(&["lint"], models.path());
    assert_eq!((code, &json(&output)["errors"]), (1, &json!(2)), "{output:?}");
}

#[test]
fn convert_writes_a_folder_once_and_reports_what_is_left() {
    let old = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:c="http://camunda.org/schema/1.0/bpmn">
      <process id="old" isExecutable="true" c:candidateStarterGroups="sales">
        <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="work"/>
        <serviceTask id="work" c:asyncBefore="true" c:class="com.example.Work"/>
      </process>
    </definitions>"#;
    let (source, target) =
        (folder(&[("old.bpmn20.xml", old), ("pom.xml", "<project/>")]), folder(&[]));
    let convert = || skep(&["convert", source.path().to_str().unwrap()], target.path());
    let ((code, output), file) = (convert(), target.path().join("old.bpmn"));
    let report = json(&output);
    assert_eq!(
        (code, &report["errors"], &report["removed"]),
        (1, &json!(1), &json!({"asyncBefore": 1}))
    );
    assert_eq!(
        (&report["workers"][0]["jobType"], &report["workers"][0]["file"]),
        (&json!("com.example.Work"), &json!(file))
    );

    let text = std::fs::read_to_string(&file).unwrap();
    let settled: Vec<&str> = text.lines().filter(|it| !it.contains("skep.todo")).collect();
    std::fs::write(&file, settled.join("\n")).unwrap();
    assert_eq!(skep(&["lint"], target.path()).0, 0);
    assert_eq!(convert().0, 2);
    assert_eq!(std::fs::read_to_string(&file).unwrap(), settled.join("\n"));
}

#[test]
fn a_deployment_warns_of_a_form_until_that_is_deployed() {
    let task = r#"<userTask id="work"><extensionElements xmlns:z="http://camunda.org/schema/zeebe/1.0">
        <z:userTask/><z:formDefinition formId="ask"/></extensionElements></userTask>"#;
    let model = WRONG.replace(r#"<serviceTask id="work" name="Do it"/>"#, task);
    let models =
        folder(&[("ask.bpmn", &model), ("ask.form", r#"{"id": "ask", "components": []}"#)]);
    let server = Server::start(&["--in-memory"]);
    let warns = |name: &str| {
        let deployed = server.json(&["deploy", models.path().join(name).to_str().unwrap()]);
        deployed.to_string().contains("the form `ask` is not deployed")
    };
    assert_eq!([warns("ask.bpmn"), warns("ask.form"), warns("ask.bpmn")], [true, false, false]);
}
