//! The commands for job limits against a running server.

use serde_json::{Value, json};

use crate::server::{Server, task};

fn activate(server: &Server) -> Vec<Value> {
    server.json(&["activate", "jobs", "pay", "--max", "9"]).as_array().unwrap().clone()
}

#[test]
fn a_limit_and_a_pause_are_set_shown_and_survive_a_restart() {
    let data = tempfile::tempdir().unwrap();
    let options = ["--data-dir", data.path().to_str().unwrap()];
    let server = Server::start(&options);
    server.deploy("order", &task("start", "pay"));
    for _ in 0..3 {
        server.create(&["order"]);
    }
    assert_eq!(server.exit_code(&["set", "job-limit", "pay"]), 2);
    assert_eq!(server.exit_code(&["explain", "job-limit", "pay"]), 4);
    assert_eq!(server.exit_code(&["pause", "jobs", "*"]), 3);
    let set =
        ["set", "job-limit", "pay", "--max-active", "1", "--rate", "9/h", "--per-header", "x"];
    assert_eq!(server.json(&set)["rate"], json!({"count": 9, "periodMs": 3_600_000}));
    let active = activate(&server);
    assert_eq!(active.len(), 1);
    server.stop();

    let server = Server::start(&options);
    assert!(activate(&server).is_empty());
    let (table, _) = server.text(&["explain", "job-limit", "pay"]);
    let rows =
        Vec::from_iter(table.lines().map(|it| Vec::from_iter(it.split_whitespace()).join(" ")));
    assert_eq!(rows[1], "pay 1 9/1h x false 1 2 MAX_ACTIVE", "{table}");
    assert_eq!(rows.last().unwrap(), "(no header) 1 2 MAX_ACTIVE", "{table}");

    assert_eq!(server.text(&["pause", "jobs", "pay"]).0, "paused job type pay\n");
    server.json(&["complete", "job", active[0]["jobKey"].as_str().unwrap()]);
    assert!(activate(&server).is_empty());
    assert_eq!(server.json(&["list", "job-limits"])[0]["reason"], "PAUSED");
    server.json(&["resume", "jobs", "pay"]);
    assert_eq!(activate(&server).len(), 1);
    server.json(&["delete", "job-limit", "pay"]);
    assert_eq!(activate(&server).len(), 1);
    assert_eq!(server.json(&["list", "job-limits"]), json!([]));
}
