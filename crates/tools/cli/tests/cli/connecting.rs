//! TLS, credentials and tenants of the commands, through a proxy in front of a real server.

use std::process::Output;

use serde_json::Value;

use crate::proxy::Proxy;
use crate::server::{Server, task};

const USER: &str = "--ca-cert ca.pem --username Aladdin";

struct Protected {
    proxy: Proxy,
    server: Server,
}

impl Protected {
    fn start() -> Self {
        let server = Server::start(&["--in-memory"]);
        Self { proxy: Proxy::start(&server), server }
    }

    fn run(&self, line: &str, variables: &[(&str, &str)]) -> Output {
        let mut command = self.server.command(&line.split_whitespace().collect::<Vec<_>>());
        command
            .env("SKEP_ADDRESS", format!("127.0.0.1:{}", self.proxy.grpc))
            .env("SKEP_MANAGEMENT", format!("127.0.0.1:{}", self.proxy.management))
            .env("SKEP_PASSWORD", "open sesame")
            .envs(variables.iter().copied());
        command.output().unwrap()
    }

    #[track_caller]
    fn json(&self, line: &str, variables: &[(&str, &str)]) -> Value {
        let output = self.run(&format!("--output json {line}"), variables);
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    #[track_caller]
    fn assert_prints(&self, line: &str, code: i32, words: &str) {
        let output = self.run(line, &[]);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {stderr}");
        assert!(stderr.contains(words) && !stderr.contains("sesame"), "{line}: {stderr}");
    }

    fn token_url(&self) -> String {
        format!("https://127.0.0.1:{}/token", self.proxy.rest)
    }
}

#[test]
fn all_three_ports_take_the_same_flags() {
    let it = Protected::start();
    it.server.deploy("order", &task("start", "pay"));
    std::fs::write(it.server.folder().join("token"), "t0ken-99\r\n").unwrap();
    let oauth =
        format!("--certPath ca.pem --clientId c --clientSecret s --authzUrl {}", it.token_url());
    for flags in [USER, "--ca-cert ca.pem --token-file token", &oauth] {
        let created = it.json(&format!("create instance order {flags}"), &[]);
        let key = created["processInstanceKey"].as_str().unwrap();
        it.json(&format!("{flags} suspend instance {key}"), &[]);
        it.json(&format!("{flags} exporters"), &[]);
        assert!(it.json(&format!("status {flags}"), &[])["view"].is_array());
    }
    assert_eq!(it.proxy.state.lock().tokens_issued, 4, "one token for each command");
    it.proxy.state.lock().tokens_revoked = 5;
    it.json(&format!("{oauth} exporters"), &[]);
    assert_eq!(it.proxy.state.lock().tokens_issued, 6, "a rejected token is replaced");
}

#[test]
fn each_failure_has_its_remedy_on_every_port() {
    let it = Protected::start();
    let plain = format!("--address {} --tls", it.server.grpc);
    it.server.deploy("order", &task("start", "pay"));
    for command in ["create instance order", "suspend instance 1", "exporters"] {
        it.assert_prints(&format!("{command} --ca-cert ca.pem"), 3, "--username");
        it.assert_prints(&format!("{command} --tls"), 7, "--ca-cert");
        it.assert_prints(&format!("{command} {USER} --server-name other"), 7, "not valid for name");
        it.assert_prints(command, 7, "requires TLS");
        it.proxy.state.lock().forbidden = Some("/");
        it.assert_prints(&format!("{command} {USER}"), 3, "permission");
    }
    it.assert_prints(&format!("create instance order {plain}"), 7, "does not use TLS");
    it.assert_prints(&format!("suspend instance 1 {plain}"), 7, "does not use TLS");
}

#[test]
fn status_warns_of_an_exposed_server_and_survives_a_forbidden_extra() {
    let it = Protected::start();
    assert_eq!(it.run(&format!("status {USER}"), &[]).stderr, b"");
    it.proxy.state.lock().is_exposed = true;
    it.assert_prints(&format!("status {USER}"), 0, "without authentication");
    it.proxy.state.lock().forbidden = Some("/actuator/view");
    it.assert_prints(&format!("status {USER}"), 0, "/actuator/view is left out");
}

#[test]
fn official_variables_reach_only_their_own_cluster() {
    let it = Protected::start();
    let (address, token_url) = (format!("grpcs://127.0.0.1:{}", it.proxy.grpc), it.token_url());
    let variables = [
        ("CAMUNDA_GRPC_ADDRESS", address.as_str()),
        ("CAMUNDA_CA_CERTIFICATE_PATH", "ca.pem"),
        ("CAMUNDA_CLIENT_ID", "c"),
        ("CAMUNDA_CLIENT_SECRET", "s"),
        ("CAMUNDA_OAUTH_URL", &token_url),
    ];
    it.json(&format!("list processes --address {}", it.server.grpc), &variables);
    assert_eq!(it.proxy.state.lock().tokens_issued, 0);
    it.json("list processes", &variables);
    it.json("exporters --camunda-env", &variables);
}

#[test]
fn the_benchmark_uses_tls_and_tokens() {
    let it = Protected::start();
    let flags = format!("--ca-cert ca.pem --client-id c --token-url {}", it.token_url());
    let rest = format!("--api rest --rest-address 127.0.0.1:{} --connections 2", it.proxy.rest);
    for api in ["", &rest] {
        let line = format!("bench --instances 5 --no-probes --tenant <default> {flags} {api}");
        let report = it.json(&line, &[("SKEP_CLIENT_SECRET", "s")]);
        assert_eq!(report["completed"], 5, "{report}");
    }
}

#[cfg(all(feature = "lab", target_os = "linux"))]
#[test]
fn the_steps_of_an_experiment_inherit_the_flags() {
    let it = Protected::start();
    let step = |arguments: &[&str]| {
        let provider =
            serde_json::json!({"type": "process", "path": "zbchaos", "arguments": arguments});
        serde_json::json!({"type": "action", "name": arguments.join(" "), "provider": provider})
    };
    let method = [step(&["topology"]), step(&["verify", "replicas"])];
    let experiment = serde_json::json!({"title": "t", "description": "d", "method": method});
    std::fs::write(it.server.folder().join("e.json"), experiment.to_string()).unwrap();
    it.assert_prints(&format!("chaos run e.json {USER}"), 0, "");
    let journal = std::fs::read_to_string(it.server.folder().join("journal.json")).unwrap();
    assert!(!journal.contains("sesame"));
    it.assert_prints("zbchaos verify replicas --ca-cert ca.pem", 3, "--username");
}

#[test]
fn lists_are_filtered_by_tenant() {
    let server = Server::start(&["--in-memory"]);
    server.deploy("order", &task("start", "pay"));
    server.create(&["order", "--tenant", "<default>"]);
    for (kind, rows) in [
        ("processes", 1),
        ("definitions", 1),
        ("instances", 1),
        ("jobs", 1),
        ("incidents", 0),
        ("user-tasks", 0),
        ("variables", 0),
        ("decisions", 0),
        ("messages", 0),
    ] {
        let count =
            |tenant| server.json(&["list", kind, "--tenant", tenant]).as_array().unwrap().len();
        assert_eq!((count("<default>"), count("acme")), (rows, 0), "{kind}");
    }
    assert!(!server.text(&["list", "instances"]).0.contains("TENANT"));
}

#[test]
fn a_server_ignores_client_variables_and_rejects_client_flags() {
    let server = Server::start(&["--in-memory"]);
    let mut check = server.command(&["config", "check"]);
    check.envs(skep_terminal::connection::variables().map(|name| (name, "true")));
    let output = check.output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    assert_eq!(server.exit_code(&["config", "check", "--tls"]), 2);
}
