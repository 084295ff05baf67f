//! Creating, finding, showing, suspending and migrating process instances.

use serde_json::{Value, json};

use crate::server::{Server, flow, task};

fn column(rows: &Value, field: &str) -> Vec<String> {
    let text = |row: &Value| row[field].as_str().unwrap_or_default().to_owned();
    rows.as_array().unwrap().iter().map(text).collect()
}

/// Activates the next job of a type and returns its key.
fn activate(server: &Server, job_type: &str) -> String {
    column(&server.json(&["activate", "jobs", job_type, "--wait", "50s"]), "jobKey").remove(0)
}

#[test]
fn a_business_id_is_text() {
    let server = Server::start(&["--partitions", "2"]);
    server.deploy("order", &task("start", "pay"));
    let ids = ["A-1", "A-*", "A-?", "A_%", r"A\*", "4711", "007", "99999999999999999999", "-x 'y'"];
    let keys = ids.map(|id| server.create(&["order", "--business-id", id]));
    for (id, key) in ids.into_iter().zip(keys) {
        for kind in ["instances", "jobs"] {
            let found = server.json(&["list", kind, "--business-id", id]);
            assert_eq!(column(&found, "processInstanceKey"), [key.as_str()], "{kind} of {id}");
        }
        assert_eq!(server.json(&["show", "--", id])["processInstanceKey"], key, "{id}");
    }
    assert_eq!(
        server.json(&["create", "instance", "order", "--business-id", "B"])["businessId"],
        "B"
    );
    assert_eq!(server.exit_code(&["create", "instance", "order", "--business-id", "B"]), 5);
    assert_eq!(server.json(&["list", "instances", "--business-id", "*"]), json!([]));
    assert_eq!(server.exit_code(&["list", "definitions", "--business-id", "B"]), 2);
    assert_eq!((server.exit_code(&["show", "A"]), server.exit_code(&["show", "7"])), (4, 4));
}

#[test]
fn show_prefers_a_key_and_then_the_running_root_instance() {
    let server = Server::start(&[]);
    server.deploy("child", &task("start", "pay"));
    let call = r#"<callActivity id="call"><extensionElements><z:calledElement processId="child"/></extensionElements></callActivity>"#;
    server.deploy("parent", &(flow("start", "call") + call));
    server.deploy("empty", "");
    let running = server.create(&["parent", "--business-id", "A-17"]);
    let ended = server.create(&["empty", "--business-id", "A-17", "--with-result"]);
    let shown = server.json(&["show", "A-17"]);
    assert_eq!(shown["processInstanceKey"], running);
    let mut processes = column(&shown["matchingInstances"], "processDefinitionId");
    processes.sort();
    assert_eq!(processes, ["child", "empty", "parent"]);
    let (table, _) = server.text(&["show", "A-17"]);
    assert!(table.contains("3 process instances have this") && table.contains(&ended), "{table}");

    let namesake = server.create(&["empty", "--business-id", &running, "--with-result"]);
    assert_eq!(server.json(&["show", &running])["processInstanceKey"], running);
    let shown = server.json(&["show", "--business-id", &running]);
    assert_eq!(shown["processInstanceKey"], namesake);
    assert_eq!(shown["state"], "COMPLETED");
}

#[test]
fn show_reports_omitted_rows_and_variable_scopes() {
    let server = Server::start(&[]);
    let each = r#"<task id="each"><multiInstanceLoopCharacteristics><extensionElements>
        <z:loopCharacteristics inputCollection="=for i in 1..250 return i"/>
        </extensionElements></multiInstanceLoopCharacteristics></task>
        <serviceTask id="pay"><extensionElements><z:taskDefinition type="pay"/>
        <z:ioMapping><z:input source="=2" target="total"/></z:ioMapping></extensionElements></serviceTask>"#;
    server.deploy("order", &(flow("start", "each") + &flow("each", "pay") + each));
    let variables = json!({"total": 1, "note": "x".repeat(10_000)}).to_string();
    let key = server.create(&["order", "--variables", &variables]);
    activate(&server, "pay");

    let shown = server.json(&["show", &key]);
    let elements = shown["elements"].as_array().unwrap();
    assert_eq!((elements.len(), &shown["truncated"]), (200, &json!(["elements", "variables"])));
    assert_eq!(elements[199]["waitsFor"][0]["jobType"], "pay", "the active element is kept");
    let (_, notes) = server.text(&["show", &key]);
    assert!(notes.contains("200 of 253 element instances"), "{notes}");
    assert!(notes.contains(&format!("`skep show {key} --all`")), "{notes}");
    assert!(notes.contains(r#"the value of "note" is truncated"#), "{notes}");

    let all = server.json(&["show", &key, "--all"]);
    assert_eq!((all["elements"].as_array().unwrap().len(), &all["truncated"]), (253, &json!([])));
    let (table, _) = server.text(&["show", &key, "--all"]);
    let totals = table.lines().filter(|line| line.trim_start().starts_with("total "));
    let totals: Vec<Vec<&str>> = totals.map(|line| line.split_whitespace().collect()).collect();
    let scope = elements[199]["elementInstanceKey"].as_str().unwrap();
    assert_eq!(totals, [vec!["total", "process", "1"], vec!["total", "pay", scope, "2"]]);
}

#[test]
fn a_suspended_instance_offers_no_jobs_until_it_is_resumed() {
    let server = Server::start(&[]);
    server.deploy("order", &task("start", "pay"));
    let key = server.create(&["order"]);
    assert_eq!(server.exit_code(&["resume", "instance", &key]), 5);
    let suspended = server.json(&["suspend", "instance", &key, "--operation-reference", "9"]);
    assert_eq!(suspended, json!({"processInstanceKey": key}));
    assert_eq!(server.exit_code(&["suspend", "instance", &key]), 5);
    assert_eq!(server.json(&["show", &key])["state"], "SUSPENDED");
    assert_eq!(server.json(&["activate", "jobs", "pay"]), json!([]));

    assert_eq!(
        server.text(&["resume", "instance", &key]).0,
        format!("resumed process instance {key}\n")
    );
    server.json(&["complete", "job", &activate(&server, "pay")]);
    for verb in ["suspend", "resume"] {
        assert_eq!(server.exit_code(&[verb, "instance", &key]), 4);
    }
}

#[test]
fn processes_are_listed_with_their_latest_version_and_counts() {
    let server = Server::start(&["--partitions", "2"]);
    assert_eq!(server.json(&["list", "processes"]), json!([]));
    server.deploy("order", &task("start", "pay"));
    server.create(&["order"]);
    server.json(&["fail", "job", &activate(&server, "pay"), "--retries", "0"]);
    server.create(&["order"]);
    server.json(&["complete", "job", &activate(&server, "pay")]);
    let latest = server.deploy("order", &task("start", "charge"));
    let keys = [(); 3].map(|()| server.create(&["order"]));
    server.json(&["suspend", "instance", &keys[0]]);
    server.deploy("audit", "");
    server.deploy("refund", "");

    let expected = json!([{
        "processDefinitionId": "order", "name": "order", "version": 2, "versionTag": null,
        "processDefinitionKey": latest, "active": 3, "incidents": 1, "suspended": 1, "completed": 1,
        "cappedCounts": [], "tenantId": "<default>",
    }]);
    assert_eq!(server.json(&["list", "processes", "--process", "o*"]), expected);
    let page = |offset| {
        let page = server.json(&["list", "processes", "--max", "2", "--offset", offset]);
        column(&page, "processDefinitionId")
    };
    assert_eq!([page("0"), page("2"), page("4")], [vec!["audit", "order"], vec!["refund"], vec![]]);
    let (csv, notes) = server.text(&["list", "processes", "--max", "2", "--csv"]);
    assert_eq!(csv.lines().nth(2), Some(format!("order,order,2,{latest},3,1,1,1").as_str()));
    assert!(notes.contains("1 to 2 of 3") && notes.contains("--offset 2"), "{notes}");
    assert!(server.text(&["list", "instances", "--max", "2", "--csv"]).1.contains("2 of 5"));
}

#[test]
fn migration_maps_a_join_with_a_waiting_token() {
    let server = Server::start(&[]);
    let model = |join: &str, last: &str| {
        let gateways = format!(r#"<parallelGateway id="fork"/><parallelGateway id="{join}"/>"#);
        let into_join = format!(
            r#"<sequenceFlow id="paid" sourceRef="pay" targetRef="{join}"/><sequenceFlow id="packed" sourceRef="pack" targetRef="{join}"/>"#
        );
        let tasks = task("fork", "pay") + &task("fork", "pack") + &task(join, last);
        gateways + &flow("start", "fork") + &into_join + &tasks
    };
    server.deploy("order", &model("join", "ship"));
    let key = server.create(&["order"]);
    server.json(&["complete", "job", &activate(&server, "pay")]);
    assert_eq!(column(&server.json(&["show", &key])["joins"], "elementId"), ["join"]);

    let second = server.deploy("order", &model("join", "send"));
    let migrated = server.json(&["migrate", "instance", &key, "--to", &second]);
    assert_eq!(migrated["mappings"], json!({"pack": "pack", "join": "join"}));
    let third = server.deploy("order", &model("merge", "deliver"));
    let migrated =
        server.json(&["migrate", "instance", &key, "--to", &third, "--map", "join:merge"]);
    assert_eq!(migrated["mappings"], json!({"pack": "pack", "join": "merge"}));

    server.json(&["complete", "job", &activate(&server, "pack")]);
    server.json(&["complete", "job", &activate(&server, "deliver")]);
    assert_eq!(server.json(&["show", &key])["state"], "COMPLETED");
}

#[test]
fn a_mistyped_process_id_gets_a_suggestion() {
    let server = Server::start(&["--in-memory"]);
    server.deploy("order-process", &task("start", "pay"));
    let stderr = |id| String::from_utf8(server.skep(&["create", "instance", id]).stderr).unwrap();
    assert!(stderr("oder-process").contains("Did you mean `order-process`?"));
    assert!(!stderr("invoice").contains("Did you mean"));
    assert_eq!(server.exit_code(&["create", "instance", "oder-process"]), 4);
}

#[test]
fn cancelling_an_ended_instance_says_that_it_has_ended() {
    let server = Server::start(&["--in-memory"]);
    server.deploy("order", &task("start", "pay"));
    let key = server.create(&["order"]);
    server.json(&["cancel", "instance", &key]);
    let again = server.skep(&["cancel", "instance", &key]);
    let message = String::from_utf8_lossy(&again.stderr);
    assert!(message.contains("has already ended: it was terminated"), "{again:?}");
    assert_eq!(again.status.code(), Some(4));
    let unknown = server.skep(&["cancel", "instance", "2251799813699999"]);
    assert!(!String::from_utf8_lossy(&unknown.stderr).contains("already ended"), "{unknown:?}");
}

#[test]
fn deleting_a_definition_says_whether_it_drains() {
    let server = Server::start(&["--in-memory"]);
    let [used, unused] = ["used", "unused"].map(|id| server.deploy(id, &task("start", "pay")));
    server.create(&["used"]);
    let drains = |key| server.text(&["delete", "resource", key]).0.contains("it drains");
    assert_eq!((drains(&used), drains(&unused)), (true, false));
}
