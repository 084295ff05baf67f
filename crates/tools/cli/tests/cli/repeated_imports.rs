//! Repeating an import after its resumption, with versions that are deleted in the source or in the target.

use serde_json::{Value, json};

use crate::server::{Server, flow, task};

const TIMER: &str = r#"<startEvent id="hourly"><timerEventDefinition><timeCycle>R2/PT1H</timeCycle></timerEventDefinition></startEvent>"#;

/// Returns the path of the file.
fn export(source: &Server) -> String {
    let file = source.folder().join("instances.ndjson").to_str().unwrap().to_owned();
    source.json(&["export", "instances", "--file", &file]);
    file
}

fn move_to(target: &Server, file: &str) {
    target.json(&["import", file]);
    target.json(&["resume", "import", "skep"]);
}

/// The stderr of an import that exits with code 3.
fn failure(target: &Server, file: &str) -> String {
    let output = target.skep(&["import", file]);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

/// Version 1 of `order` has these further elements. Version 2 has an instance, and its key is returned.
fn two_versions(source: &Server, elements: &str) -> String {
    source.deploy("order", &(task("start", "pay") + elements));
    let key = source.deploy("order", &task("start", "pack"));
    source.create(&["order"]);
    key
}

fn start_timer(server: &Server) -> Value {
    let timers = server.json(&["list", "timers"]);
    let [timer] = &timers.as_array().unwrap()[..] else { panic!("{timers}") };
    timer.clone()
}

fn latest_version(server: &Server) -> Value {
    server.json(&["create", "instance", "order"])["processDefinitionVersion"].clone()
}

#[test]
fn a_version_that_is_deleted_in_the_source_restarts_no_timer_and_no_pause() {
    let source = Server::start(&[]);
    source.json(&["delete", "resource", &two_versions(&source, TIMER)]);
    source.json(&["pause", "jobs", "pay"]);
    let file = export(&source);
    for options in [["--partitions", "2"], ["--view", "off"]] {
        let target = Server::start(&options);
        move_to(&target, &file);
        target.json(&["resume", "jobs", "pay"]);
        let timer = start_timer(&target);
        assert_eq!(timer["dueDate"], start_timer(&source)["dueDate"]);

        let summary = target.json(&["import", &file]);
        let duplicates =
            ["deployments", "instances", "jobLimits"].map(|it| &summary[it]["duplicate"]);
        assert_eq!(duplicates, [2, 1, 1], "{summary}");
        assert_eq!(start_timer(&target), timer);
        assert_eq!(target.exit_code(&["job-limits", "show", "pay"]), 4);
    }
}

#[test]
fn a_new_instance_of_a_deleted_version_is_imported_unless_timers_would_restart() {
    for (elements, statuses) in [("", ["valid", "imported"]), (TIMER, ["rejected"; 2])] {
        let (source, target) = (Server::start(&[]), Server::start(&[]));
        let key = two_versions(&source, elements);
        source.json(&["pause", "jobs", "pay"]);
        move_to(&target, &export(&source));
        target.json(&["resume", "jobs", "pay"]);
        target.json(&["delete", "resource", &target.deploy("order", &task("start", "pack"))]);
        let timers = target.json(&["list", "timers"]);
        source.create(&["order"]);
        source.create(&["order"]);
        source.json(&["delete", "resource", &key]);
        let file = export(&source);

        for (options, status) in [&["--dry-run"][..], &[]].into_iter().zip(statuses) {
            let output = target.skep(&[&["import", &file], options].concat());
            let summary: Value = serde_json::from_slice(&output.stdout).unwrap();
            let counts = ["duplicate", status].map(|it| &summary["instances"][it]);
            assert_eq!(counts, [1, 2], "{output:?}");
            let has_cause =
                String::from_utf8_lossy(&output.stderr).contains("restart the start timers");
            assert_eq!(has_cause, status == "rejected");
        }
        assert_eq!((latest_version(&target), target.json(&["list", "timers"])), (json!(1), timers));
        assert_eq!(target.exit_code(&["job-limits", "show", "pay"]), 4);
    }
}

#[test]
fn a_deletion_in_the_target_is_undone_only_before_the_resumption() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    two_versions(&source, "");
    let dmn = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../models/order/order-decisions.dmn");
    source.json(&["deploy", dmn]);
    let file = export(&source);
    let delete = || {
        target.json(&["delete", "resource", &target.deploy("order", &task("start", "pack"))]);
        let deployed = target.json(&["deploy", dmn]);
        let mut resources = deployed["resources"].as_array().unwrap().iter();
        let graph = resources.find(|it| it["kind"] == "decision requirements").unwrap();
        target.json(&["delete", "resource", graph["key"].as_str().unwrap()]);
    };
    target.json(&["import", &file]);
    delete();
    move_to(&target, &file);
    assert_eq!(latest_version(&target), 2);

    delete();
    let summary = target.json(&["import", &file]);
    assert_eq!(summary["deployments"]["duplicate"], 3, "{summary}");
    assert_eq!(summary["warnings"]["version 2 of 'order' was deleted here, and stays deleted"], 1);
    assert_eq!(latest_version(&target), 1);
    assert_eq!(target.exit_code(&["evaluate", "decision", "price"]), 4);

    let late = source.create(&["order"]);
    assert!(failure(&target, &export(&source)).contains("was deleted here"));
    source.json(&["cancel", "instance", &late]);
    source.deploy("order", &task("start", "ship"));
    move_to(&target, &export(&source));
    assert_eq!(latest_version(&target), 3);
}

#[test]
fn an_interrupted_import_that_was_resumed_restarts_no_timer() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    source.json(&["delete", "resource", &two_versions(&source, TIMER)]);
    let file = export(&source);
    let text = std::fs::read_to_string(&file).unwrap();
    let without_end = text.trim_end().rsplit_once('\n').unwrap().0;
    std::fs::write(target.folder().join("cut.ndjson"), without_end).unwrap();
    assert_eq!(target.exit_code(&["import", "cut.ndjson"]), 2);
    target.json(&["resume", "import", "skep"]);

    assert!(failure(&target, &file).contains("still deployed here: version 2 of 'order'"));
    assert_eq!(target.json(&["list", "timers"]), json!([]));
}

#[test]
fn a_version_that_the_source_no_longer_has_is_named() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    source.deploy("order", &task("start", "pay"));
    let key = source.deploy("order", &task("start", "pack"));
    assert_eq!(target.json(&["import", &export(&source)])["runWarnings"], json!([]));
    source.json(&["delete", "resource", &key]);
    let warnings = target.json(&["import", &export(&source)])["runWarnings"].to_string();
    assert!(warnings.contains("version 2 of 'order' was imported earlier"), "{warnings}");
}

#[test]
fn an_instance_is_at_risk_if_its_version_is_redeployed_without_what_it_binds() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    let call = r#"<callActivity id="call"><extensionElements><z:calledElement processId="child" bindingType="deployment"/></extensionElements></callActivity>"#;
    let order =
        source.write_process("order", &(task("start", "pay") + &flow("pay", "call") + call));
    let deployed = source.json(&["deploy", &order, &source.write_process("child", "")]);
    source.create(&["order"]);
    source.json(&["delete", "resource", deployed["resources"][0]["key"].as_str().unwrap()]);
    let file = export(&source);
    assert_eq!(target.json(&["import", &file])["grades"]["exact"], 1);

    // Under another name, the same instance is a new one.
    assert_eq!(target.exit_code(&["import", &file, "--source", "late", "--dry-run"]), 3);
    let risks = target.json(&["import", &file, "--source", "late"])["risks"].to_string();
    assert!(risks.contains("needs the process 'child' from its own deployment"), "{risks}");
}

#[test]
fn a_verification_names_the_messages_and_pauses_that_the_source_has_dropped() {
    let (source, target) = (Server::start(&[]), Server::start(&[]));
    source.deploy("order", &task("start", "pay"));
    for name in ["kept", "dropped"] {
        source.json(&["publish", "message", name, "--correlation-key", "a", "--ttl", "1h"]);
        source.json(&["pause", "jobs", name]);
    }
    target.json(&["import", &export(&source)]);
    let warnings = || target.json(&["import", &export(&source), "--verify"])["runWarnings"].clone();
    assert_eq!(warnings(), json!([]));

    let dropped = |server: &Server| {
        let messages = server.json(&["list", "buffered-messages"]);
        let found = messages.as_array().unwrap().iter().find(|it| it["name"] == "dropped");
        found.unwrap()["messageKey"].as_str().unwrap().to_owned()
    };
    let remove = |server: &Server| {
        server.json(&["delete", "message", &dropped(server)]);
        server.json(&["resume", "jobs", "dropped"]);
    };
    remove(&source);
    let text = warnings().to_string();
    for named in [dropped(&target), "'dropped'".to_owned()] {
        assert!(text.contains(&format!("(1, such as {named})")), "{text}");
    }
    remove(&target);
    assert_eq!(warnings(), json!([]));
}
