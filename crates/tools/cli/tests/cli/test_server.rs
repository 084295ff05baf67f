//! The clock and the purge of a server with `--virtual-time`.

use serde_json::{Value, json};

use crate::server::{Mock, Server, flow, task, timer};

const HOUR_MS: i64 = 3_600_000;

fn start(options: &[&str]) -> Server {
    Server::start(&[&["--in-memory", "--virtual-time"], options].concat())
}

/// Returns the warnings.
fn advance(server: &Server, request: Value) -> Vec<String> {
    let (status, clock) = server.http("POST /actuator/clock/add", &request);
    assert_eq!(status, 200, "{clock}");
    serde_json::from_value(clock["warnings"].clone()).unwrap_or_default()
}

fn count(server: &Server, list: &str, filter: Value) -> u64 {
    let (_, page) = server.http(&format!("POST /v2/{list}/search"), &json!({"filter": filter}));
    page["page"]["totalItems"].as_u64().unwrap()
}

#[test]
fn one_advance_passes_through_timers_jobs_and_cycles() {
    let server = start(&["--partitions", "2"]);
    server.http("POST /actuator/clock/pin", &json!({"epochMilli": 1_900_000_000_000_i64}));
    server.deploy(
        "chain",
        &(timer("start", "a", "PT1H") + &task("a", "work") + &timer("work", "b", "PT2H")),
    );
    let hourly = r#"<startEvent id="tick"><timerEventDefinition><timeCycle>R/PT1H</timeCycle></timerEventDefinition></startEvent>"#;
    server.deploy("hourly", &(hourly.to_owned() + &task("tick", "work")));
    let _worker = Mock::start(&server, &["job", "work"]);
    let completed = |id: &str| {
        count(
            &server,
            "process-instances",
            json!({"processDefinitionId": id, "state": "COMPLETED"}),
        )
    };
    (0..2).for_each(|_| drop(server.create(&["chain"])));

    assert_eq!(advance(&server, json!({"offsetMilli": 3 * HOUR_MS - 1})), [""; 0]);
    assert_eq!((completed("chain"), completed("hourly")), (0, 2));
    advance(&server, json!({"offsetMilli": 1}));
    assert_eq!((completed("chain"), completed("hourly")), (2, 3));

    server.create(&["chain"]);
    advance(&server, json!({"offsetMilli": 10 * HOUR_MS, "jump": true}));
    advance(&server, json!({"offsetMilli": 0}));
    assert_eq!((completed("chain"), completed("hourly")), (2, 4));
}

#[test]
fn the_clock_waits_for_accepted_work() {
    let server = start(&[]);
    let each = r#"<subProcess id="each"><multiInstanceLoopCharacteristics><extensionElements>
        <z:loopCharacteristics inputCollection="=for i in 1..1000 return i"/></extensionElements>
        </multiInstanceLoopCharacteristics><startEvent id="begin"/>"#;
    server.deploy(
        "campaign",
        &(flow("start", "each") + each + &timer("begin", "wait", "PT1H") + "</subProcess>"),
    );
    server.http("POST /v2/process-instances", &json!({"processDefinitionId": "campaign"}));
    advance(&server, json!({"offsetMilli": HOUR_MS, "jump": true}));
    assert_eq!(count(&server, "process-instances", json!({"state": "COMPLETED"})), 1);
}

#[test]
fn a_job_that_is_held_times_out_with_one_warning() {
    let server = start(&[]);
    server.deploy("held", &task("start", "work"));
    server.create(&["held"]);
    let activate = || server.json(&["activate", "jobs", "work", "--timeout", "1m"]);
    let key = activate()[0]["jobKey"].as_str().unwrap().to_owned();
    let warnings = advance(&server, json!({"offsetMilli": 1}));
    assert!(warnings.len() == 1 && warnings[0].contains(&key), "{warnings:?}");
    assert_eq!(advance(&server, json!({"offsetMilli": HOUR_MS})), [""; 0]);
    assert_eq!(activate()[0]["jobKey"], *key);
}

#[test]
fn a_purge_returns_to_the_identity_data_of_the_start() {
    let server = start(&[]);
    for _ in 0..2 {
        for (endpoint, body, expected) in [
            ("POST /v2/tenants", json!({"tenantId": "north", "name": "North"}), 201),
            ("POST /v2/users", json!({"username": "ada", "password": "a password"}), 201),
            ("PUT /v2/tenants/north/users/ada", Value::Null, 204),
            ("PUT /v2/roles/admin/users/ada", Value::Null, 204),
            ("DELETE /v2/tenants/%3Cdefault%3E/roles/rpa", Value::Null, 204),
        ] {
            assert_eq!(server.http(endpoint, &body).0, expected, "{endpoint}");
        }
        assert_eq!(server.http("POST /actuator/cluster/purge?dryRun=true", &Value::Null).0, 202);
        assert_eq!(count(&server, "users", json!({})), 1);
        assert_eq!(server.http("POST /actuator/cluster/purge", &Value::Null).0, 202);
        assert_eq!(count(&server, "audit-logs", json!({})), 0);
    }
}

#[test]
fn a_purge_without_virtual_time_keeps_identity_data() {
    let server = Server::start(&["--in-memory", "--allow-purge"]);
    server.http("POST /v2/tenants", &json!({"tenantId": "north", "name": "North"}));
    assert_eq!(server.http("POST /actuator/cluster/purge", &Value::Null).0, 202);
    assert_eq!(server.http("GET /v2/tenants/north", &Value::Null).0, 200);
}

#[test]
fn only_the_flag_opens_the_management_port() {
    for (flag, expected) in [("--open-management=true", 202), ("--open-management=false", 401)] {
        let server = start(&["--auth", "basic", flag]);
        assert_eq!(server.http("POST /actuator/cluster/purge", &Value::Null).0, expected);
        assert_eq!(server.http("GET /v2/topology", &Value::Null).0, 401);
        assert_eq!(server.http("POST /v2/clock/reset", &Value::Null).0, 401);
    }
}
