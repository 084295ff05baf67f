//! Exporters as an operator has them: settings in a file, records on the way out, and commands that watch and steer.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::Value;
use skep_terminal::http;

use crate::server::Server;

const WAITS: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
  <message id="m" name="paid"><extensionElements><z:subscription correlationKey="=order"/></extensionElements></message>
  <process id="waits" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="pay"/>
    <intermediateCatchEvent id="pay"><messageEventDefinition messageRef="m"/></intermediateCatchEvent>
  </process>
</definitions>"#;

/// Longest wait for a record, in milliseconds: the machine may be busy.
const WAIT_MS: u64 = 50_000;

/// A server with the data and the `skep.yaml` of this folder.
fn start(folder: &Path) -> Server {
    let [data, config] = ["data", "skep.yaml"].map(|it| folder.join(it).display().to_string());
    Server::start(&["--data-dir", &data, "--config", &config])
}

impl Server {
    fn exporter(&self, name: &str) -> Value {
        let all = self.json(&["exporters"]);
        all.as_array().unwrap().iter().find(|it| it["exporterId"] == name).unwrap().clone()
    }

    /// The next records after a position.
    fn pull(&self, after: u64) -> Vec<Value> {
        let path = format!("/actuator/records?partition=1&after={after}&waitMs={WAIT_MS}");
        let patience = Duration::from_millis(2 * WAIT_MS);
        let (status, text) =
            http::request(self.management, "GET", &path, None, patience).expect("an answer");
        assert_eq!(status, 200, "{text}");
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }
}

fn positions(records: &[Value]) -> Vec<u64> {
    records.iter().map(|record| record["position"].as_u64().unwrap()).collect()
}

#[test]
fn records_leave_and_operators_see_and_steer_it() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("records.jsonl");
    let nobody = skep_ports::address().unwrap();
    let settings = format!(
        "exporters:\n  audit:\n    type: file\n    path: {}\n    mask: card\n  away:\n    type: webhook\n    \
         url: http://{nobody}/\n  apps:\n    type: pull\n",
        file.display()
    );
    std::fs::write(folder.path().join("skep.yaml"), settings).unwrap();
    std::fs::write(folder.path().join("waits.bpmn"), WAITS).unwrap();
    let server = start(folder.path());
    let model = folder.path().join("waits.bpmn").display().to_string();
    server.json(&["deploy", &model]);
    let variables = r#"{"order": "A-1", "card": "4111"}"#;
    server.json(&["create", "instance", "waits", "--variables", variables]);

    let mut pulled: Vec<Value> = Vec::new();
    while !pulled.iter().any(|record| record["valueType"] == "PROCESS_MESSAGE_SUBSCRIPTION") {
        pulled.extend(server.pull(pulled.last().map_or(0, |it| it["position"].as_u64().unwrap())));
    }
    assert!(positions(&pulled).is_sorted_by(|a, b| a < b), "each once, in order: {pulled:?}");

    while server.exporter("away")["partitions"][0]["phase"] != "RETRYING" {}
    let away = &server.exporter("away")["partitions"][0];
    assert!(away["lastError"].as_str().unwrap().contains(&nobody.to_string()), "{away}");
    assert_eq!(away["position"], 0, "the log is kept for it");
    assert_eq!(server.json(&["exporters", "disable", "away"])["status"], "DISABLED");
    assert_eq!(server.skep(&["exporters", "resume", "nobody"]).status.code(), Some(4));
    server.stop();

    let text = std::fs::read_to_string(&file).unwrap();
    let written: Vec<Value> =
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(positions(&written)[..pulled.len()], positions(&pulled));
    assert!(!text.contains("4111") && text.contains("A-1"), "the card is hidden: {text}");

    // What was wanted and how far everybody was is remembered.
    let server = start(folder.path());
    assert_eq!(server.exporter("away")["status"], "DISABLED");
    let last = pulled.last().unwrap()["position"].as_u64().unwrap();
    server.json(&["publish", "message", "paid", "--correlation-key", "A-1"]);
    let next = server.pull(last);
    assert!(positions(&next)[0] > last, "{next:?}");
    server.stop();
}

/// A webhook receiver that rejects the word `poison` until it is repaired.
#[derive(Default)]
struct Receiver {
    is_repaired: AtomicBool,
    /// The bodies of accepted requests that were marked as dead letters.
    dead_letters: Mutex<Vec<String>>,
}

impl Receiver {
    fn start() -> (Arc<Self>, SocketAddr) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (receiver, address) = (Arc::new(Self::default()), listener.local_addr().unwrap());
        let serving = receiver.clone();
        let serve = move || listener.incoming().flatten().for_each(|it| _ = serving.respond(&it));
        drop(skep_env::task::spawn_thread("receiver", serve).unwrap());
        (receiver, address)
    }

    fn respond(&self, mut stream: &std::net::TcpStream) -> Option<()> {
        let mut reader = BufReader::new(stream);
        let lines = reader.by_ref().lines().map_while(Result::ok);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        let length = head.iter().find_map(|line| line.strip_prefix("content-length: "))?;
        let mut body = String::new();
        reader.take(length.parse().ok()?).read_to_string(&mut body).ok()?;
        let accepts = self.is_repaired.load(Ordering::SeqCst) || !body.contains("poison");
        if accepts && head.iter().any(|line| line == "skep-dead-letter: true") {
            self.dead_letters.lock().unwrap().push(body);
        }
        let status = if accepts { 200 } else { 422 };
        write!(stream, "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: 0\r\n\r\n").ok()
    }
}

#[test]
fn a_rejected_record_survives_a_crash_and_is_sent_again() {
    let folder = tempfile::tempdir().unwrap();
    let (receiver, address) = Receiver::start();
    let settings = format!(
        "exporters:\n  hook:\n    type: webhook\n    url: http://{address}/\n    mask: card\n    \
         value-types: VARIABLE,PROCESS_INSTANCE\n"
    );
    std::fs::write(folder.path().join("skep.yaml"), settings).unwrap();
    let model = folder.path().join("waits.bpmn");
    std::fs::write(&model, WAITS).unwrap();
    let server = start(folder.path());
    server.json(&["deploy", &model.display().to_string()]);
    let large = serde_json::json!({"note": "poison", "card": "4111-1", "pad": "x".repeat(100_000)});
    let variables = serde_json::json!({"order": "A-1", "a": large, "b": "poison"}).to_string();
    server.json(&["create", "instance", "waits", "--variables", &variables]);
    let file = folder.path().join("data/partition-1/exporter-hook.dead-letters.jsonl");
    let lines = || std::fs::read_to_string(&file).unwrap_or_default();
    while lines().lines().count() < 2 {}
    assert!(!lines().contains("4111-1"), "the card is hidden");
    drop(server);

    let server = start(folder.path());
    let has_caught_up = |status: &Value| status["deadLetters"] == 2 && status["lagRecords"] == 0;
    while !has_caught_up(&server.exporter("hook")["partitions"][0]) {}
    let dead_letters =
        |words: &[&str]| server.json(&[&["exporters", "dead-letters"], words].concat());
    let listed = dead_letters(&["list", "hook"]);
    let item = |index: usize| listed["items"][index]["position"].to_string();
    let shown = dead_letters(&["list", "hook", "--partition", "1", "--position", &item(0)]);
    assert_eq!(shown["items"][0]["record"]["value"]["name"], "a");
    assert_eq!(shown["items"][0]["reason"], "422 ");
    let timeout = Duration::from_millis(WAIT_MS);
    let (_, metrics) = http::request(server.management, "GET", "/metrics", None, timeout).unwrap();
    assert!(metrics.contains(r#"skep_exporter_dead_letters{exporter="hook",partition="1"} 2"#));
    for (words, code) in [
        (&["list", "nobody"][..], 4),
        (&["retry", "hook", "--partition", "9"], 4),
        (&["retry", "hook", "--partition", "1", "--position", "1"], 4),
        (&["discard", "hook"], 2),
    ] {
        let output = server.skep(&[&["exporters", "dead-letters"], words].concat());
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }

    dead_letters(&["discard", "hook", "--partition", "1", "--position", &item(1)]);
    receiver.is_repaired.store(true, Ordering::SeqCst);
    assert_eq!(dead_letters(&["retry", "hook"])["count"], 1);
    while dead_letters(&["list", "hook"])["count"] != 0 {}
    let delivered = receiver.dead_letters.lock().unwrap().concat();
    assert_eq!(serde_json::from_str::<Value>(&delivered).unwrap(), shown["items"][0]["record"]);
    server.stop();
    assert!(!file.exists());
}

#[test]
fn a_mistake_in_the_settings_stops_the_start() {
    let folder = tempfile::tempdir().unwrap();
    for (settings, told) in [
        ("{type: fiel, path: /tmp/x}", "there is no exporter 'fiel'"),
        ("{type: file}", "path is missing"),
        ("{type: file, path: a, rotate-sise: 1}", "no such setting"),
        ("{type: webhook, url: nowhere}", "'nowhere' is no address"),
    ] {
        let file = folder.path().join("skep.yaml");
        std::fs::write(&file, format!("exporters:\n  audit: {settings}\n")).unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_skep"))
            .args(["serve", "--in-memory", "--grpc-port", "0", "--rest-port", "0"])
            .args(["--management-port", "0", "--config"])
            .arg(&file)
            .output()
            .unwrap();
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success() && said.contains(told), "{said}");
        assert!(said.contains("audit"), "{said}");
    }
}
