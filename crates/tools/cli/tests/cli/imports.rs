//! Moving running instances from one server to another.

use std::time::Duration;

use serde_json::{Value, json};
use skep_terminal::http;

use crate::server::{Server, flow, task};

/// The exit code, the summary, and what is on stderr.
fn run(server: &Server, arguments: &[&str]) -> (i32, Value, String) {
    let output = server.skep(arguments);
    let summary = serde_json::from_slice(&output.stdout).unwrap_or_default();
    (output.status.code().unwrap(), summary, String::from_utf8(output.stderr).unwrap())
}

fn count(server: &Server, state: &str) -> usize {
    server.json(&["list", "instances", "--state", state]).as_array().unwrap().len()
}

#[test]
fn instances_are_exported_imported_verified_and_resumed() {
    let (source, target) =
        (Server::start(&["--partitions", "2"]), Server::start(&["--partitions", "3"]));
    let call = r#"<callActivity id="call"><extensionElements><z:calledElement processId="child"/></extensionElements></callActivity>"#;
    source.deploy("child", &task("start", "pay"));
    source.deploy("order", &(flow("start", "call") + call));
    let first =
        source.create(&["order", "--variables", r#"{"note":"größe\n{","id":12345678901234567}"#]);
    let deleted = source.deploy("order", &task("start", "pack"));
    let second = source.create(&["order"]);
    source.create(&["order"]);
    source.json(&["delete", "resource", &deleted]);
    source.json(&["suspend", "instance", &second]);
    let path = source.folder().join("instances.ndjson");
    let file = path.to_str().unwrap();
    let export = ["export", "instances", "--source", "old", "--file", file];
    assert_eq!(source.json(&export)["instances"]["exported"], 3);

    let planned = target.json(&["import", file, "--dry-run"]);
    assert_eq!(planned["grades"], json!({"exact": 3, "derived": 0, "atRisk": 0, "blocked": 0}));
    assert_eq!(target.json(&["list", "definitions"]), json!([]));

    // The last hierarchy is cut.
    let text = std::fs::read_to_string(file).unwrap();
    let cut = text.rfind("}]}}").unwrap();
    std::fs::write(target.folder().join("cut.ndjson"), &text[..cut]).unwrap();
    let (code, summary, errors) = run(&target, &["import", "cut.ndjson"]);
    assert_eq!((code, &summary["complete"]), (2, &json!(false)), "{errors}");
    assert_eq!([&summary["instances"]["imported"], &summary["instances"]["rejected"]], [2, 1]);
    assert!(errors.contains("it is incomplete") && errors.contains("truncated"), "{errors}");
    assert_eq!(run(&target, &["import", file, "--verify"]).0, 8);

    let summary = target.json(&["import", file, "--report", "report.ndjson"]);
    assert_eq!([&summary["instances"]["imported"], &summary["instances"]["duplicate"]], [1, 2]);
    let report = std::fs::read_to_string(target.folder().join("report.ndjson")).unwrap();
    let mut outcomes = report.lines().map(|line| line.parse::<Value>().unwrap());
    let outcome = outcomes.find(|it| it["sourceKey"] == first).unwrap();
    let shown = target.json(&["show", outcome["processInstanceKey"].as_str().unwrap()]);
    assert_eq!(shown["startDate"], source.json(&["show", &first])["startDate"]);
    assert_eq!(target.json(&["import", file, "--verify"])["instances"]["equal"], 3);
    assert_eq!((count(&target, "suspended"), count(&target, "active")), (4, 0));

    // The source has moved on.
    source.json(&["set", "variables", &first, r#"{"id":2}"#]);
    source.json(&["cancel", "instance", &second]);
    source.json(&export);
    let (code, summary, errors) = run(&target, &["import", file, "--verify"]);
    assert_eq!((code, &summary["instances"]["different"]), (8, &json!(2)), "{errors}");
    assert!(
        errors.contains("variables.id is 2 in the source, and 12345678901234567 here"),
        "{errors}"
    );
    assert!(errors.contains("the source no longer has it"), "{errors}");

    assert_eq!(target.json(&["resume", "import", "old"])["resumed"], 3);
    assert_eq!((count(&target, "suspended"), count(&target, "active")), (1, 3));
    let jobs = target.json(&["activate", "jobs", "pay", "--wait", "50s"]);
    target.json(&["complete", "job", jobs[0]["jobKey"].as_str().unwrap()]);
    assert_eq!(count(&target, "completed"), 2);
    // Version 2 is deleted here too.
    assert_eq!(target.json(&["create", "instance", "order"])["processDefinitionVersion"], 1);
}

#[test]
fn schedules_messages_and_pauses_move_and_typos_fail() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    source.deploy("order", &task("start", "pay"));
    let timer = r#"<startEvent id="hourly"><timerEventDefinition><timeCycle>R2/PT1H</timeCycle></timerEventDefinition></startEvent>"#;
    source.deploy("report", &(task("start", "print") + timer));
    source.create(&["order"]);
    source.json(&["job-limits", "pause", "pay"]);
    source.json(&["job-limits", "set", "pay", "--rate", "5/1m"]);
    source.json(&["publish", "message", "paid", "--correlation-key", "7", "--ttl", "1h"]);
    let path = source.folder().join("instances.ndjson");
    let file = path.to_str().unwrap();
    let exported = source.json(&["export", "instances", "--file", file]);
    assert_eq!(source.exit_code(&["export", "instances", "--process", "typo", "--file", file]), 4);
    let (code, missing, _) = run(&target, &["import", file, "--verify"]);
    assert_eq!(code, 8);
    let (imported, verified) =
        (target.json(&["import", file]), target.json(&["import", file, "--verify"]));
    for (summary, status) in [
        (exported, "exported"),
        (missing, "different"),
        (imported, "imported"),
        (verified, "equal"),
    ] {
        assert_eq!(
            [&summary["messages"][status], &summary["jobLimits"][status]],
            [1, 1],
            "{summary}"
        );
    }
    assert_eq!(target.json(&["list", "timers"]), json!([]));
    let limit = target.json(&["job-limits", "show", "pay"]);
    assert_eq!((&limit["paused"], &limit["rate"]["count"]), (&json!(true), &json!(5)));

    assert_eq!(target.exit_code(&["resume", "import", "typo"]), 4);
    let copies = target.json(&["list", "instances", "--state", "suspended"]);
    let copy = copies[0]["processInstanceKey"].as_str().unwrap();
    target.json(&["resume", "instance", copy]);
    target.json(&["suspend", "instance", copy]);
    target.json(&["resume", "import", "skep"]);
    assert_eq!(count(&target, "suspended"), 1);
    let schedule = |server: &Server| {
        let timer = &server.json(&["list", "timers"])[0];
        (timer["dueDate"].as_str().unwrap().to_owned(), timer["repetitions"].clone())
    };
    assert_eq!(schedule(&target), schedule(&source));

    target.json(&["job-limits", "delete", "pay"]);
    assert_eq!(target.json(&["import", file])["jobLimits"]["duplicate"], 1);
    assert_eq!(target.exit_code(&["job-limits", "show", "pay"]), 4);
}

#[test]
fn a_dry_run_fails_for_an_instance_at_risk() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    let call = r#"<callActivity id="call"><extensionElements><z:calledElement processId="child"/></extensionElements></callActivity>"#;
    source.deploy("order", &(task("start", "pay") + &flow("pay", "call") + call));
    source.create(&["order"]);
    let path = source.folder().join("instances.ndjson");
    let file = path.to_str().unwrap();
    source.json(&["export", "instances", "--file", file]);
    let (code, summary, _) = run(&target, &["import", file, "--dry-run"]);
    assert_eq!((code, &summary["grades"]["atRisk"]), (3, &json!(1)));
    assert_eq!(
        summary["risks"],
        json!({"'call' in 'order' needs the process 'child', which is not deployed": 1})
    );
    target.deploy("child", &task("start", "pack"));
    assert_eq!(target.json(&["import", file, "--dry-run"])["grades"]["exact"], 1);
}

#[test]
fn lint_checks_the_versions_of_a_converted_model_apart() {
    let server = Server::start(&[]);
    let xml = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
        <process id="order" isExecutable="true"><startEvent id="start"/></process></definitions>"#;
    let folder = server.folder().join("models");
    std::fs::create_dir(&folder).unwrap();
    for name in ["order@1.bpmn", "order.bpmn", "order@2.bpmn"] {
        std::fs::write(folder.join(name), xml).unwrap();
        assert_eq!(server.exit_code(&["lint", "models"]), 0, "{name}");
    }
    std::fs::write(folder.join("order@1.bpmn"), xml.replace("startEvent", "endEvent")).unwrap();
    assert_eq!(server.exit_code(&["lint", "models"]), 1);
}

/// The release 7789150c has written it.
#[test]
fn a_file_of_version_1_is_imported() {
    let target = Server::start(&[]);
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/instances-1.ndjson");
    assert_eq!(target.json(&["import", file])["grades"]["exact"], 1);
    assert_eq!(target.json(&["import", file, "--verify"])["instances"]["equal"], 1);
    target.json(&["resume", "import", "old"]);
    let jobs = target.json(&["activate", "jobs", "pay", "--wait", "50s"]);
    assert_eq!(jobs[0]["variables"], json!({"amount": 12.5}));
}

#[test]
fn a_leased_job_still_needs_a_lease_after_a_move() {
    let post = |server: &Server, path: &str, body: Value| {
        let timeout = Duration::from_secs(60);
        http::request(server.rest, "POST", path, Some(&body.to_string()), timeout).unwrap()
    };
    let activate = |server: &Server, with_lease: bool| {
        let request = json!({
            "type": "pay", "timeout": 600_000, "maxJobsToActivate": 9, "requestTimeout": -1, "withLease": with_lease,
        });
        let response: Value = post(server, "/v2/jobs/activation", request).1.parse().unwrap();
        let [job] = &response["jobs"].as_array().unwrap()[..] else { panic!("{response}") };
        job.clone()
    };
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    source.deploy("order", &task("start", "pay"));
    source.create(&["order", "--variables", r#"{"leased":true}"#]);
    let stale = activate(&source, true);
    source.create(&["order"]);
    let path = source.folder().join("instances.ndjson");
    let file = path.to_str().unwrap();
    source.json(&["export", "instances", "--file", file]);
    target.json(&["import", file]);
    assert_eq!(target.json(&["import", file, "--verify"])["instances"]["equal"], 2);
    target.json(&["resume", "import", "skep"]);

    assert_eq!(activate(&target, false)["variables"], json!({}));
    let job = activate(&target, true);
    let path = format!("/v2/jobs/{}/completion", job["jobKey"].as_str().unwrap());
    let complete =
        |of: &Value| post(&target, &path, json!({"jobLeaseToken": of["jobLeaseToken"]})).0;
    assert_eq!([complete(&stale), complete(&job)], [409, 204]);
}
