//! `skep cluster` on real processes: what it starts is there, what it stops is gone, and a launcher
//! that dies leaves a cluster that the next command can work with.

use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Output};

use serde_json::Value;

/// A cluster in a folder of its own; what is left of it is stopped in the end.
struct Cluster {
    folder: tempfile::TempDir,
}

impl Cluster {
    fn new() -> Self {
        Self { folder: tempfile::tempdir().unwrap() }
    }

    fn path(&self) -> std::path::PathBuf {
        self.folder.path().join("c")
    }

    fn run(&self, arguments: &[&str]) -> Output {
        Command::new(env!("CARGO_BIN_EXE_skep"))
            .args(["--output", "json", "cluster"])
            .args(arguments)
            .env("SKEP_CLUSTER_DIR", self.path())
            .output()
            .unwrap()
    }

    /// Runs a command that has to work.
    fn json(&self, arguments: &[&str]) -> Value {
        let output = self.run(arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{arguments:?}: {errors}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// Runs a command that has to be refused, and answers its exit code and what it said.
    fn refused(&self, arguments: &[&str]) -> (i32, String) {
        let output = self.run(arguments);
        let code = output.status.code().unwrap();
        assert_ne!(code, 0, "{arguments:?}");
        (code, String::from_utf8(output.stderr).unwrap())
    }

    fn node(&self) -> Value {
        self.json(&["status"])["nodes"][0].clone()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let _ = self.run(&["stop", "--wipe", "--grace", "0s"]);
    }
}

fn is_running(pid: &Value) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.contains("(skep") && !stat.contains(") Z")
}

/// For a single node that restarts: while it is down, only this process can keep its ports.
fn base_port() -> String {
    skep_ports::reserve(10).unwrap().to_string()
}

#[test]
fn a_cluster_is_started_stopped_started_again_and_wiped() {
    let cluster = Cluster::new();
    let started = cluster.json(&["start", "--plan", "development", "--base-port", &base_port()]);
    assert_eq!(started["cluster"]["nodes"][0]["name"], "broker-0");
    let node = cluster.node();
    assert_eq!((&node["state"], &node["health"]), (&"running".into(), &"ready".into()));
    assert_eq!(node["partitions"][0]["role"], "leader");
    let (first, grpc) = (node["pid"].clone(), node["grpc"].clone());
    assert!(is_running(&first));

    let (code, said) = cluster.refused(&["start"]);
    assert!(code == 5 && said.contains("skep cluster stop"), "{said}");

    assert_eq!(cluster.json(&["stop"])["killed"], serde_json::json!([]));
    assert!(!is_running(&first));
    assert_eq!(cluster.node()["state"], "down");
    assert!(cluster.path().join("broker-0").exists(), "the data stays");
    cluster.json(&["stop"]);

    let (_, said) = cluster.refused(&["start", "--plan", "production-l"]);
    assert!(said.contains("has the plan development"), "{said}");
    cluster.json(&["start"]);
    assert_eq!(cluster.node()["grpc"], grpc, "the addresses stay");
    cluster.json(&["stop", "--wipe"]);
    assert!(!cluster.path().exists());
    assert_eq!(cluster.json(&["stop"])["stopped"], false);
    assert_eq!(cluster.refused(&["status"]).0, 4);
}

#[test]
fn gateways_share_the_access_settings_of_a_file() {
    let cluster = Cluster::new();
    let file = cluster.folder.path().join("skep.yaml");
    std::fs::write(&file, "auth: basic\nallow-purge: true\n").unwrap();
    let file = file.to_str().unwrap();
    cluster.json(&["start", "--plan", "production-s", "--", "--config", file]);
    let nodes = cluster.json(&["status"])["nodes"].clone();
    assert_eq!(nodes.as_array().unwrap().len(), 5);
    for node in nodes.as_array().unwrap() {
        let output = Command::new(env!("CARGO_BIN_EXE_skep"))
            .args(["status", "--address", node["grpc"].as_str().unwrap()])
            .output()
            .unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains("credentials"), "{node}: {output:?}");
    }
}

#[test]
fn a_node_is_paused_resumed_killed_restarted_and_wiped() {
    let cluster = Cluster::new();
    cluster.json(&["start", "--plan", "development", "--base-port", &base_port()]);
    let first = cluster.node()["pid"].clone();
    assert_eq!(cluster.json(&["pause", "broker-0"])["changed"], true);
    assert_eq!(cluster.json(&["pause", "broker-0"])["changed"], false);
    assert_eq!(cluster.node()["state"], "paused");
    assert_eq!(cluster.json(&["resume", "broker-0"])["changed"], true);
    assert_eq!(cluster.json(&["resume", "broker-0"])["changed"], false);
    assert_eq!(cluster.json(&["kill", "broker-0"])["changed"], true);
    assert_eq!(cluster.json(&["kill", "broker-0"])["changed"], false);
    assert!(!is_running(&first));
    assert_eq!(cluster.refused(&["pause", "broker-0"]).0, 5);
    cluster.json(&["restart", "broker-0"]);
    let second = cluster.node()["pid"].clone();
    assert!(is_running(&second) && second != first);
    let mark = cluster.path().join("broker-0").join("mark");
    std::fs::write(&mark, "x").unwrap();
    cluster.json(&["wipe", "broker-0"]);
    assert!(!mark.exists() && !is_running(&second));
    let (code, said) = cluster.refused(&["kill", "broker-1"]);
    assert!(code == 2 && said.contains("It has broker-0"), "{said}");
    let (code, said) = cluster.refused(&["net", "block", "broker-0", "broker-0"]);
    assert!(code == 2 && said.contains("both ends"), "{said}");
}

#[test]
fn a_broker_is_restarted_while_others_are_down() {
    let cluster = Cluster::new();
    let started = cluster.json(&["start", "--plan", "production-s"]);
    let url = started["consoleUrl"].as_str().unwrap();
    let address = url.strip_prefix("http://").unwrap().strip_suffix("/console").unwrap();
    let (status, page) = skep_terminal::http::request(
        address.parse().unwrap(),
        "GET",
        "/console",
        None,
        std::time::Duration::from_secs(60),
    )
    .unwrap();
    assert!(status == 200 && page.contains("<html"), "{status} {page}");

    let restart = |node| cluster.json(&["restart", node])["message"].as_str().unwrap().to_owned();
    cluster.json(&["kill", "broker-1"]);
    let message = restart("broker-0");
    assert!(message.contains("is ready") && message.ends_with("broker-1 is down"), "{message}");

    cluster.json(&["pause", "broker-2"]);
    let message = restart("broker-0");
    assert!(message.contains("quorum") && message.ends_with("broker-2 is paused"), "{message}");

    cluster.json(&["resume", "broker-2"]);
    assert!(restart("broker-1").ends_with(" ms"));
    assert_eq!(cluster.json(&["status"])["partitionsLed"], 3);
}

#[test]
fn a_broker_is_removed_only_if_it_is_known_to_have_no_replicas() {
    let cluster = Cluster::new();
    cluster.json(&["start", "--plan", "production-s"]);
    cluster.json(&["add"]);
    cluster.json(&["scale", "--brokers", "4"]);
    let refused = |code, words| {
        let (found, said) = cluster.refused(&["remove", "broker-3"]);
        assert!(found == code && said.contains(words), "{found}: {said}");
        assert!(cluster.path().join("broker-3").is_dir());
    };
    refused(5, "still has replicas");
    cluster.json(&["kill", "broker-3"]);
    refused(5, "still has replicas");
    cluster.json(&["stop"]);
    refused(7, "no node is running");
    cluster.json(&["start"]);
    cluster.json(&["scale", "--brokers", "3"]);
    cluster.json(&["remove", "broker-3"]);
    assert!(!cluster.path().join("broker-3").exists());
}

#[test]
fn removing_a_broker_of_a_protected_cluster_needs_credentials() {
    const PASSWORD: &str = "a long password";
    let cluster = Cluster::new();
    let with_password = |variable, arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
        command.arg("cluster").args(arguments).env("SKEP_CLUSTER_DIR", cluster.path());
        let output = command.env(variable, PASSWORD).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    };
    with_password(
        "SKEP_ADMIN_PASSWORD",
        &["start", "--plan", "production-s", "--", "--auth=basic"],
    );
    cluster.json(&["add"]);
    let said = cluster.refused(&["remove", "broker-3"]).1;
    assert!(said.contains("credentials"), "{said}");
    with_password("SKEP_PASSWORD", &["remove", "broker-3", "--username", "admin"]);
    assert!(!cluster.path().join("broker-3").exists());
}

/// Brokers write these responses, and `skep_rest_model` reads a field that it does not find as its default.
#[test]
fn the_tables_of_changes_show_what_brokers_report() {
    let cluster = Cluster::new();
    cluster.json(&["start", "--plan", "production-s"]);
    let table = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
        command.arg("cluster").args(arguments).env("SKEP_CLUSTER_DIR", cluster.path());
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let scale = ["scale", "--partitions", "4", "--dry-run"];
    let (id, plan) = (cluster.json(&scale)["changeId"].clone(), table(&scale));
    assert!(plan.starts_with(&format!("Change {id}:")), "{plan}");
    for words in ["PARTITION_BOOTSTRAP broker ", " partition 4 priority ", " partitions 4"] {
        assert!(plan.contains(words), "{plan}");
    }
    let removal = cluster.refused(&["scale", "--remove-from", "2", "--dry-run"]).1;
    assert!(removal.contains("replica"), "three replicas need three brokers: {removal}");
    assert!(table(&["rebalance"]).contains("Partition 3: "));
    let at = cluster.json(&["scale", "--replication-factor", "2"])["completedAt"].clone();
    let last = format!("Change {id}: completed at {}", at.as_str().unwrap());
    assert_eq!(table(&["changes"]), format!("{last}\nNo change is in progress.\n"));
}

#[test]
fn a_launcher_that_died_leaves_a_cluster_that_can_be_stopped() {
    let cluster = Cluster::new();
    cluster.json(&["start", "--plan", "development"]);
    let pid = cluster.node()["pid"].clone();
    // As it stands between the start of the process and the note of its id.
    let file = cluster.path().join("cluster.json");
    let mut state: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    state["phase"] = "starting".into();
    state["nodes"][0]["process"] = Value::Null;
    state["nodes"][0]["starting"] = true.into();
    std::fs::write(&file, state.to_string()).unwrap();

    let (_, said) = cluster.refused(&["start"]);
    assert!(said.contains("did not finish"), "{said}");
    cluster.json(&["stop"]);
    assert!(!is_running(&pid), "it was found by its command line");
}

#[test]
fn namespaces_leave_no_trace() {
    let cluster = Cluster::new();
    let output = cluster.run(&["start", "--plan", "development", "--netns"]);
    let said = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        assert!(said.contains("loopback"), "a refusal names the other way: {said}");
        skep_testing::skip(format_args!("needs network namespaces: {said}"));
        return;
    }
    let node = cluster.node();
    let namespace = Path::new("/run/netns").join(node["namespace"].as_str().unwrap());
    assert!(namespace.exists());
    assert_eq!(node["health"], "ready", "the host reaches it");
    let prefix = namespace.file_name().unwrap().to_str().unwrap().split('-').next().unwrap();
    let devices = || {
        let all = std::fs::read_dir("/sys/class/net").unwrap().map(|entry| entry.unwrap().path());
        all.filter(move |path| path.file_name().unwrap().to_str().unwrap().starts_with(prefix))
    };
    assert!(devices().count() > 0);
    assert!(
        devices().all(|device| !device.join("bridge").exists()),
        "what nodes send each other would pass the machine's firewall"
    );
    cluster.json(&["kill", "broker-0"]);
    cluster.json(&["restart", "broker-0"]);
    cluster.json(&["stop", "--wipe"]);
    assert!(!namespace.exists());
    assert_eq!(devices().count(), 0);
}

/// Runs a command against one node; it has to work.
fn skep(address: &Value, arguments: &[&str]) -> Value {
    let output = Command::new(env!("CARGO_BIN_EXE_skep"))
        .args(["--output", "json", "--address", address.as_str().unwrap()])
        .args(arguments)
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments:?}: {errors}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Keys of the process instances that a node finds.
fn found(address: &Value) -> BTreeSet<String> {
    let found = skep(address, &["list", "instances", "--state", "completed", "--max", "1000"]);
    let keys = found.as_array().unwrap().iter().map(|it| it["processInstanceKey"].as_str());
    keys.map(|key| key.unwrap().to_owned()).collect()
}

/// How often a broker may lose its disk before the others have let go of their log: it takes them some seconds.
const ROUNDS_MAX: usize = 30;

/// Asks a node's management port; gives the body of its answer.
fn manage(node: &Value, request: &str) -> String {
    let mut stream = TcpStream::connect(node["management"].as_str().unwrap()).unwrap();
    let headers = "Host: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
    write!(stream, "{request} HTTP/1.1\r\n{headers}").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    assert!(answer.starts_with("HTTP/1.1 20"), "{answer}");
    answer.split_once("\r\n\r\n").unwrap().1.to_owned()
}

/// Waits until a broker's own view has everything of all partitions.
#[allow(clippy::disallowed_methods, reason = "another process tells nobody when it is ready")]
fn await_view(node: &Value) {
    let has_all = || {
        let views: Value = serde_json::from_str(&manage(node, "GET /actuator/view")).unwrap();
        let views = views["view"].as_array().unwrap();
        let has = |it: &Value| it["state"] == "searchable" && it["position"].as_u64() > Some(0);
        views.len() == 3 && views.iter().all(has)
    };
    let looks = (0..1_200).take_while(|_| !has_all());
    looks.for_each(|_| std::thread::sleep(std::time::Duration::from_millis(50)));
    assert!(has_all());
}

#[test]
fn a_broker_that_lost_its_disk_knows_what_had_ended() {
    const MODEL: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../models/compat/timer.bpmn");
    let cluster = Cluster::new();
    let started = cluster.json(&["start", "--plan", "production-s"]);
    let nodes = started["cluster"]["nodes"].as_array().unwrap();
    let brokers = ["broker-0", "broker-1", "broker-2"];
    let node = |name: &str| nodes.iter().find(|it| it["name"] == name).unwrap();
    skep(&node("broker-0")["grpc"], &["deploy", MODEL]);
    let work = || {
        for _ in 0..6 {
            skep(
                &node("broker-0")["grpc"],
                &["create", "instance", "compat-timer", "--with-result"],
            );
        }
    };
    let log = cluster.path().join("broker-2.log");
    let fetched = || {
        let log = std::fs::read_to_string(&log).unwrap();
        let lines = log.lines().filter(|it| it.contains("the history came from another replica"));
        let partitions = lines.filter_map(|it| it.split("partition=").nth(1)?.chars().next());
        partitions.collect::<BTreeSet<_>>().len()
    };
    // As long as the others have the whole log, it does without their views. In time they let go of it.
    for _ in 0..ROUNDS_MAX {
        work();
        brokers.iter().for_each(|broker| {
            drop(manage(node(broker), "POST /actuator/partitions/takeSnapshot"))
        });
        cluster.json(&["wipe", "broker-2", "--wait", "60"]);
        await_view(node("broker-2"));
        if fetched() == 3 {
            break;
        }
    }
    assert_eq!(fetched(), 3);
    let ended = found(&node("broker-0")["grpc"]);
    assert!(ended.len() >= 6);
    cluster.json(&["kill", "broker-0"]);
    cluster.json(&["kill", "broker-1"]);
    assert_eq!(found(&node("broker-2")["grpc"]), ended, "it is asked alone");
}
