//! `skep health` against real servers.

use std::net::TcpListener;
use std::process::Command;

use serde_json::Value;

use crate::server::Server;

/// The exit code and the result.
fn health(port: u16, probe: &str) -> (Option<i32>, Value) {
    let output = Command::new(env!("CARGO_BIN_EXE_skep"))
        .args(["health", "--output", "json", "--probe", probe])
        .env_clear()
        .env("SKEP_BIND", "0.0.0.0")
        .env("SKEP_MANAGEMENT_PORT", port.to_string())
        .output()
        .unwrap();
    (output.status.code(), serde_json::from_slice(&output.stdout).unwrap_or_default())
}

#[test]
fn a_serving_node_passes_every_probe() {
    let server = Server::start(&["--in-memory"]);
    server.deploy("ready", "");
    for probe in ["startup", "liveness", "readiness", "health"] {
        let (code, result) = health(server.management.port(), probe);
        assert_eq!((code, result["status"].as_str()), (Some(0), Some("UP")), "{result}");
    }
}

#[test]
fn a_broker_without_a_quorum_is_live_but_not_ready() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let own = skep_ports::address().unwrap();
    let peers = format!("0={own},1={}", silent.local_addr().unwrap());
    let server = Server::start(&["--node-id", "0", "--peers", &peers, "--replication-factor", "2"]);
    assert_eq!(health(server.management.port(), "liveness").0, Some(0));
    let (code, result) = health(server.management.port(), "readiness");
    assert_eq!((code, result["status"].as_str()), (Some(1), Some("DOWN")), "{result}");
    assert!(result["reason"].as_str().unwrap().starts_with("503"), "{result}");
}

#[test]
fn a_closed_connection_fails_the_probe() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::scope(|scope| {
        scope.spawn(|| drop(listener.accept()));
        let (code, result) = health(port, "liveness");
        assert_eq!((code, result["status"].as_str()), (Some(1), Some("DOWN")), "{result}");
    });
}

#[test]
fn a_random_port_is_a_usage_error() {
    assert_eq!(health(0, "readiness").0, Some(2));
}

#[test]
fn an_address_is_rejected_instead_of_ignored() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
    let output = command.args(["health", "--address", "127.0.0.1:1"]).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("takes no address"));
}
