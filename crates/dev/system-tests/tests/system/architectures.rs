//! A data folder moves between CPU architectures. `cargo xtask aarch64-test` runs this with an emulated server.

use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};
use skep_system_tests::http::Http;
use skep_system_tests::poll;
use skep_system_tests::server::{Ports, Server};

const INSTANCES: usize = 10_000;

/// Jobs that each server completes, before and after its checkpoint.
const COMPLETED: usize = 100;

/// An emulated debug build is slow.
const TIMEOUT: Duration = Duration::from_secs(600);

const MODEL: &str = include_str!("../../../../../models/test/one_task.bpmn");

fn variables(number: usize) -> Value {
    json!({"number": number, "ratio": -0.1, "large": i64::MIN, "name": "Zoë 😀", "list": [{"a": null}]})
}

/// Checks the variables of some jobs, and completes them.
fn complete_jobs(rest: &Http) {
    let activation = json!({"type": "work", "timeout": 3_600_000, "maxJobsToActivate": COMPLETED});
    let response = rest.post("/v2/jobs/activation", &activation).unwrap();
    let jobs = response["jobs"].as_array().unwrap();
    assert_eq!(jobs.len(), COMPLETED);
    for job in jobs {
        let number = job["variables"]["number"].as_u64().unwrap();
        assert_eq!(job["variables"], variables(number as usize));
        let path = format!("/v2/jobs/{}/completion", job["jobKey"].as_str().unwrap());
        rest.succeed("POST", &path, r#"{"variables": {"done": true}}"#).unwrap();
    }
}

/// Pages from both ends of the history. The last query uses the hashes of values.
fn history(rest: &Http) -> Vec<Value> {
    let by_value = json!({"variables": [{"name": "done", "value": "true"}]});
    let queries = [
        ("process-instances", json!({"sort": [{"field": "processInstanceKey", "order": "DESC"}]})),
        ("element-instances", json!({})),
        ("variables", json!({})),
        ("jobs", json!({"filter": {"state": "COMPLETED"}})),
        ("process-instances", json!({ "filter": by_value })),
    ];
    let search = |(entity, query): (&str, Value)| {
        // A search fails while the view catches up.
        let page = || Ok(rest.post(&format!("/v2/{entity}/search"), &query).ok());
        poll::until(TIMEOUT, poll::PAUSE, page).unwrap().unwrap_or_else(|| panic!("no {entity}"))
    };
    queries.map(search).into()
}

#[test]
#[ignore = "needs an emulated server: cargo xtask aarch64-test"]
fn each_architecture_continues_with_the_data_of_the_other() {
    let native = || Command::new(skep_system_tests::binary("SKEP_NATIVE_BINARY"));
    let emulator = std::env::var("SKEP_EMULATOR").unwrap();
    let mut words = emulator.split(' ');
    let mut emulated = Command::new(words.next().unwrap());
    emulated.args(words).arg(std::env::var_os("SKEP_EMULATED_BINARY").unwrap());

    let (folder, ports) = (tempfile::tempdir().unwrap(), Ports::reserve().unwrap());
    let (data, log) = (folder.path().join("data"), folder.path().join("log"));
    let mut expected = None;
    for (round, command) in [native(), emulated, native()].into_iter().enumerate() {
        // Dropping it kills it, so the next one also replays the journal.
        let _server = Server::launch(command, &data, &log, ports, &[]).unwrap();
        let rest = Http::to(ports.rest, TIMEOUT);
        if let Some(expected) = &expected {
            assert_eq!(&history(&rest), expected);
        } else {
            rest.deploy([("one_task.bpmn".to_owned(), MODEL.to_owned())].into_iter()).unwrap();
            for number in 0..INSTANCES {
                let creation =
                    json!({"processDefinitionId": "one_task", "variables": variables(number)});
                rest.post("/v2/process-instances", &creation).unwrap();
            }
        }
        complete_jobs(&rest);
        Http::to(ports.management, TIMEOUT)
            .succeed("POST", "/actuator/partitions/takeSnapshot", "")
            .unwrap();
        complete_jobs(&rest);
        let pages = history(&rest);
        assert_eq!(pages[0]["page"]["totalItems"], INSTANCES);
        assert_eq!(pages[4]["page"]["totalItems"], 2 * COMPLETED * (round + 1));
        expected = Some(pages);
    }
}
