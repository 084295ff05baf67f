//! `skep test`.

use serde_json::json;

use crate::server::{Mock, Server, flow, task, timer};

const CALL: &str = r#"<callActivity id="ship"><extensionElements><z:calledElement processId="shipping"/></extensionElements></callActivity>
    <boundaryEvent id="lost" attachedToRef="ship"><errorEventDefinition/></boundaryEvent>
    <userTask id="review"><extensionElements><z:userTask/></extensionElements></userTask>"#;

fn start() -> Server {
    let server = Server::start(&["--in-memory", "--virtual-time"]);
    server.deploy(
        "order",
        &(task("start", "pay") + CALL + &flow("pay", "ship") + &flow("lost", "review")),
    );
    server
}

/// The stdout and stderr of an assertion that does not hold.
fn unmet(server: &Server, arguments: &[&str]) -> (String, String) {
    let arguments = [&["test", "await", "--timeout", "0s"], arguments].concat();
    let output = server.command(&arguments).output().unwrap();
    assert_eq!(output.status.code(), Some(8), "{output:?}");
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}

#[test]
fn mocks_complete_and_assertions_compare_whole_values() {
    let server = start();
    let long = json!({"text": "ä".repeat(20_000), "fee": 2}).to_string();
    let _pay = Mock::start(&server, &["job", "pay", "--variables", &long]);
    let _ship = Mock::start(&server, &["process", "shipping", "--variables", r#"{"parcel": [1]}"#]);
    let key = server.create(&["order"]);
    server.json(&["test", "await", &key, "--completed", "--no-incident", "--variables", &long]);
    server.json(&[
        "test",
        "await",
        "order",
        "--passed",
        "ship",
        "--variables",
        r#"{"parcel": [1.0]}"#,
    ]);

    let (instance, error) = unmet(
        &server,
        &[&key, "--active", "pay", "--incident", "--variables", r#"{"fee": 3, "x": null}"#],
    );
    for part in [
        "active element 'pay'",
        "an incident",
        "fee = 3, but that is 2",
        "x = null, but that is not set",
    ] {
        assert!(error.contains(part), "{error}");
    }
    assert!(instance.contains("of order") && instance.contains("of shipping"), "{instance}");
    assert!(unmet(&server, &["other", "--completed"]).1.contains("no process instance"));
    assert_eq!(server.exit_code(&["test", "await", &key]), 2, "an assertion needs a condition");
    assert_eq!(server.exit_code(&["test", "await", &key, "--variables", "{}"]), 2);
}

#[test]
fn a_called_process_throws_to_its_caller_or_blocks_it() {
    let server = start();
    let _pay = Mock::start(&server, &["job", "pay"]);
    let ship = Mock::start(&server, &["process", "shipping", "--throw", "LOST"]);
    let caught = server.create(&["order"]);
    let open = server.json(&["test", "await", &caught, "--user-task", "review"]);
    assert_eq!(open["userTask"]["userTaskKey"], server.json(&["list", "tasks"])[0]["userTaskKey"]);

    drop(ship);
    let _ship = Mock::start(&server, &["process", "shipping", "--fail", "no carrier"]);
    let blocked = server.create(&["order"]);
    let (instances, error) = unmet(&server, &[&blocked, "--no-incident"]);
    assert!(
        error.contains("a called instance has one") && instances.contains("no carrier"),
        "{error}{instances}"
    );
    let (report, _) = server.text(&["test", "report"]);
    assert!(report.find("no carrier").unwrap() < report.find(&caught).unwrap(), "{report}");
    assert_eq!(server.json(&["list", "jobs", "--type", "pay"]).as_array().unwrap().len(), 2);
}

#[test]
fn coverage_adds_up_the_tests_of_one_model() {
    let server = Server::start(&["--in-memory", "--virtual-time"]);
    let race = flow("start", "first") + r#"<eventBasedGateway id="first"/>"#;
    let run = |first: &str, second: &str| {
        server.deploy(
            "race",
            &(race.clone() + &timer("first", "a", first) + &timer("first", "b", second)),
        );
        let _stub = Mock::start(&server, &["process", "stub"]);
        server.json(&["test", "await", &server.create(&["race"]), "--completed"]);
        server.text(&["test", "record", "records"]);
        server.http("POST /actuator/cluster/purge", &json!(null));
    };
    run("PT0S", "P1D");
    let partial =
        "race: 3 of 4 elements, 2 of 3 flows\n  missed elements: b\n  missed flows: first-b\n";
    assert_eq!(server.text(&["test", "coverage", "records", "--keep"]).0, partial);
    run("P1D", "PT0S");
    assert_eq!(
        server.text(&["test", "coverage", "records"]).0,
        "race: 4 of 4 elements, 3 of 3 flows\n"
    );
    assert_eq!(server.exit_code(&["test", "coverage", "records"]), 4);
}

#[test]
fn neither_one_iteration_nor_a_held_job_satisfies_an_assertion() {
    let server = Server::start(&["--in-memory", "--virtual-time"]);
    let each = r#"<multiInstanceLoopCharacteristics><extensionElements>
        <z:loopCharacteristics inputCollection="=[1, 2]"/></extensionElements></multiInstanceLoopCharacteristics></serviceTask>"#;
    server.deploy(
        "each",
        &(task("start", "pick").replace("</serviceTask>", each) + &task("pick", "ship")),
    );
    let key = server.create(&["each"]);
    let activation =
        json!({"type": "pick", "worker": "w", "timeout": 60_000, "maxJobsToActivate": 2});
    let (_, activated) = server.http("POST /v2/jobs/activation", &activation);
    let complete = |index: usize| {
        server.json(&["complete", "job", activated["jobs"][index]["jobKey"].as_str().unwrap()])
    };

    complete(0);
    let (_, error) = unmet(&server, &[&key, "--passed", "pick", "--no-incident"]);
    assert!(error.contains("completed element 'pick'"), "{error}");
    assert!(error.contains(r#"the worker "w" holds a job of type "pick""#), "{error}");
    complete(1);
    server.json(&["test", "await", &key, "--passed", "pick", "--no-incident"]);
}

#[test]
fn a_compensation_boundary_event_is_covered_by_its_handler() {
    let server = Server::start(&["--in-memory", "--virtual-time"]);
    let model =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../../examples/modeling/compensation.bpmn");
    server.json(&["deploy", model]);
    let _reserve = Mock::start(&server, &["job", "reserve"]);
    server.json(&["test", "await", &server.create(&["compensation"]), "--active", "release"]);
    server.text(&["test", "record", "records"]);
    assert_eq!(server.json(&["test", "coverage", "records"])[0]["elements"]["undo"], true);
}
