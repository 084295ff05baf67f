//! The Kubernetes backend of the chaos commands, against a mock API server. `cargo xtask kube-test` uses a real one.

mod mock;

use std::process::Command;

use serde_json::{Value, json};
use skep_lab::kubernetes::VARIABLES;

use crate::server::Server;
use mock::{Api, pod};

/// An API server, and a working directory with its kubeconfig.
struct Fixture {
    api: Api,
    folder: tempfile::TempDir,
}

impl Fixture {
    fn new(pods: &[&str]) -> Self {
        let api = Api::start(pods.iter().map(|name| pod(name)).collect());
        let fixture = Self { api, folder: tempfile::tempdir().unwrap() };
        let kubeconfig = json!({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "namespace": "team"}}],
            "clusters": [{"name": "test", "cluster": {"server": fixture.api.url}}],
        });
        fixture.write("kubeconfig", &kubeconfig.to_string());
        fixture
    }

    fn write(&self, name: &str, text: &str) -> String {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
        command.args(line.split(' ')).current_dir(self.folder.path());
        command.env("KUBECONFIG", "kubeconfig").env("TMPDIR", self.folder.path());
        let others = ["SKEP_CLUSTER_DIR", "SKEP_MANAGEMENT", "HTTPS_PROXY", "https_proxy"];
        for name in VARIABLES.into_iter().chain(others) {
            command.env_remove(name);
        }
        command
    }

    /// Checks the exit code, and that the output has `expected`.
    #[track_caller]
    fn expect(&self, line: &str, code: i32, expected: &str) -> String {
        check(&mut self.command(line), code, expected)
    }

    fn deletions(&self) -> Vec<(String, Value)> {
        std::mem::take(&mut self.api.state.lock().deletions)
    }

    fn requests(&self) -> Vec<String> {
        std::mem::take(&mut self.api.state.lock().requests)
    }

    /// Gives every pod the ports of this server.
    fn back_with(&self, server: &Server, scheme: &str) {
        let grpc: u16 = server.grpc.rsplit(':').next().unwrap().parse().unwrap();
        for pod in &mut self.api.state.lock().pods {
            pod["spec"]["containers"][0] = json!({
                "name": "skep",
                "ports": [
                    {"name": "grpc", "containerPort": grpc},
                    {"name": "management", "containerPort": server.management.port()},
                ],
                "readinessProbe": {"httpGet": {"port": "management", "scheme": scheme}},
            });
        }
    }
}

#[track_caller]
fn check(command: &mut Command, code: i32, expected: &str) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(
        output.status.code() == Some(code) && text.contains(expected),
        "{command:?}: {}\n{text}",
        output.status
    );
    text
}

#[test]
fn nothing_is_requested_without_a_named_namespace() {
    let fixture = Fixture::new(&["blue-broker-0"]);
    fixture.expect("zbchaos terminate broker --all", 4, "there is no cluster in");
    fixture.expect("zbchaos terminate broker --all --namespace=", 4, "there is no cluster in");
    for command in [
        "zbchaos terminate broker --all",
        "chaos suite",
        "testbench start --once",
        "chaos faults list",
    ] {
        fixture.expect(&format!("{command} --kubeconfig kubeconfig"), 2, "Add --namespace");
    }
    fixture.expect("zbchaos version -n team", 0, "zbchaos");
    let mut contradiction = fixture.command("zbchaos brokers -n team");
    check(contradiction.env("SKEP_KUBE_NAMESPACE", "other"), 2, "SKEP_KUBE_NAMESPACE");
    assert_eq!(fixture.requests(), [""; 0]);
}

#[test]
fn a_local_cluster_takes_precedence_over_the_formerly_ignored_flags() {
    let fixture = Fixture::new(&["blue-broker-0"]);
    fixture.expect("zbchaos brokers -n team --dir missing", 4, "there is no cluster in");
    fixture.expect("cluster start --plan development --wait 0", 0, "");
    fixture.expect("cluster stop --grace 0s", 0, "");
    let local = fixture.expect("zbchaos brokers -n team --kubeconfig missing", 0, "are ignored");
    assert!(local.starts_with("broker-0\n"), "{local}");
    assert_eq!(fixture.requests(), [""; 0]);
    fixture.expect("zbchaos brokers -n team --release blue", 0, "blue-broker-0");
}

#[test]
fn one_release_must_be_chosen_and_only_its_pods_are_deleted() {
    let fixture = Fixture::new(&[
        "blue-broker-10",
        "blue-broker-2",
        "blue-gateway-a",
        "blue-gateway-b",
        "red-broker-2",
    ]);
    fixture.expect("zbchaos -n team terminate broker --all", 2, "several releases: blue, red");
    fixture.expect("zbchaos -n team --release green brokers", 4, "blue, red");
    fixture.expect("zbchaos -n empty brokers", 4, "has no Skep pods");
    let blue = |line: &str, code, expected| {
        fixture.expect(&format!("zbchaos -n team --release blue {line}"), code, expected)
    };
    blue("brokers", 0, "blue-broker-2\nblue-broker-10\n");
    blue("restart broker --nodeId 1", 4, "no pod of broker 1");
    assert_eq!(fixture.deletions(), []);

    blue("restart broker --nodeId 2", 0, "Restarted blue-broker-2");
    let options = json!({"preconditions": {"uid": "uid-blue-broker-2"}});
    assert_eq!(fixture.deletions(), [("blue-broker-2".to_owned(), options)]);
    blue("terminate gateway --all", 0, "terminate blue-gateway-a\nterminate blue-gateway-b\n");
    let graces: Vec<Value> =
        fixture.deletions().iter().map(|it| it.1["gracePeriodSeconds"].clone()).collect();
    assert_eq!(graces, [0, 0]);
}

#[test]
fn readiness_names_unready_and_missing_pods() {
    let fixture = Fixture::new(&["blue-broker-0", "blue-gateway-a"]);
    let readiness = "zbchaos -n team verify readiness --timeoutInSec 0";
    fixture.api.state.lock().deployments.push(json!({
        "metadata": {"name": "blue-gateway", "labels": mock::labels("blue", "gateway")},
        "spec": {"replicas": 2, "selector": {}, "template": {}},
    }));
    fixture.expect(readiness, 8, "blue-gateway has 1 of 2 pods");
    fixture.api.state.lock().pods[0]["status"]["conditions"][0]["status"] = json!("False");
    fixture.expect(readiness, 8, "pod blue-broker-0 is not ready");
}

#[test]
fn unsupported_commands_say_so() {
    let fixture = Fixture::new(&["blue-broker-0"]);
    for command in [
        "stress broker",
        "dataloss delete",
        "backup restore",
        "exporting setup",
        "cluster scale --brokers 5",
        "deploy worker",
        "script stress-cpu.sh",
    ] {
        fixture.expect(&format!("zbchaos -n team {command}"), 2, "is not available on Kubernetes");
    }
    fixture.expect("chaos faults add pause --node broker-0 -n team", 2, "PID 1");
    fixture.expect("chaos suite -n team --only *stress*", 2, "none of these experiments");
    assert!(fixture.requests().iter().all(|line| line.starts_with("GET")));
}

#[test]
fn a_broken_kubeconfig_is_not_quoted() {
    let fixture = Fixture::new(&[]);
    fixture.write("broken", "users:\n- user: {token: hunter2\n  name: [");
    let output = fixture.expect("zbchaos -n team --kubeconfig broken brokers", 2, "not valid YAML");
    assert!(!output.contains("hunter2"), "{output}");
    fixture.expect("zbchaos -n team --kube-context other brokers", 2, "no context \"other\"");
}

#[test]
fn missing_rights_fail_at_once_and_pods_are_reachable_without_port_forward() {
    let (fixture, server) = (Fixture::new(&["blue-broker-0"]), Server::start(&[]));
    fixture.back_with(&server, "HTTP");
    for (forbidden, command, action) in [
        ("/pods?", "topology", "cannot list pods"),
        ("/statefulsets", "verify readiness", "cannot list statefulsets"),
        ("DELETE", "restart broker --nodeId 0", "cannot delete pod blue-broker-0"),
        ("/portforward", "verify readiness", "cannot port-forward to pod blue-broker-0"),
    ] {
        fixture.api.state.lock().forbidden = Some(forbidden);
        let output = fixture.expect(&format!("zbchaos -n team {command}"), 3, action);
        assert!(output.contains("Bind the Role"), "{output}");
    }
    fixture.expect("zbchaos -n team --pod-access direct verify readiness", 0, "are running");

    fixture.api.state.lock().forbidden = None;
    fixture.api.state.lock().lacks_kubelet = true;
    fixture.expect("zbchaos -n team topology", 0, "LEADER");
    fixture.expect(
        "zbchaos -n team --pod-access port-forward cluster status",
        7,
        "error dialing backend",
    );
    fixture.expect("zbchaos -n team connect brokers", 2, "need a token");
    let mut with_token = fixture.command("zbchaos -n team connect brokers");
    check(with_token.env("SKEP_CHAOS_TOKEN", "0123456789abcdef"), 5, "chaos.enabled=true");
}

#[test]
fn an_experiment_and_the_suite_reach_pods_with_tls_and_authentication() {
    let fixture = Fixture::new(&["blue-broker-0"]);
    fixture.expect("cluster certificates --out . --hosts blue-gateway.team.svc", 0, "");
    let file = |name: &str| fixture.folder.path().join(name).display().to_string();
    let (password, token) = (
        fixture.write("password", "correct horse battery"),
        fixture.write("token", "0123456789abcdef"),
    );
    let server = Server::start(&[
        &format!("--tls-cert={}", file("server.crt")),
        &format!("--tls-key={}", file("server.key")),
        "--auth=basic",
        &format!("--admin-password-file={password}"),
        "--chaos=true",
        &format!("--chaos-token-file={token}"),
    ]);
    fixture.back_with(&server, "HTTPS");
    let tls = "-n team --ca-cert api-ca.crt";
    let target =
        format!("{tls} --username admin --password-file password --chaos-token-file token");
    fixture.expect(&format!("zbchaos {target} verify readiness"), 0, "are running");
    fixture.expect(&format!("zbchaos {tls} verify readiness"), 3, "Give valid credentials");
    fixture.expect(
        &format!("zbchaos {target} --server-name other topology"),
        7,
        "the gateway of team/blue: the certificate",
    );

    let step = |path: &str, arguments: &[&str]| {
        let provider = json!({"type": "process", "path": path, "arguments": arguments});
        json!({"name": path, "type": "action", "provider": provider})
    };
    let experiment =
        |method: &[Value]| json!({"title": "t", "description": "d", "method": method}).to_string();
    for name in ["outage", "stress"] {
        std::fs::create_dir(file(name)).unwrap();
    }
    let outage = [
        step("apply_net_admin.sh", &[]),
        step("restart-leader.sh", &[]),
        step("zbchaos", &["disconnect", "view"]),
    ];
    fixture.write("outage/experiment.json", &experiment(&outage));
    fixture.write("stress/experiment.json", &experiment(&[step("stress-cpu.sh", &[])]));
    fixture.expect(&format!("chaos run {target} outage/experiment.json"), 0, "status: completed");
    assert_eq!(fixture.deletions().len(), 1);
    fixture.expect(&format!("chaos faults list {target}"), 0, "zbchaos-view");
    fixture.expect(&format!("chaos faults clear --all {target}"), 0, "Cleared");

    let entries =
        ["outage", "stress"].map(|path| json!({"path": path, "clusterPlans": ["production-s"]}));
    fixture.write("manifest.yml", &json!({ "experiments": entries }).to_string());
    fixture.expect(&format!("chaos suite {target} --experiments . --report report"), 0, "1 of 1");
    let report: Value =
        serde_json::from_slice(&std::fs::read(file("report/report.json")).unwrap()).unwrap();
    assert_eq!(report["skipped"][0]["path"], "stress");
    assert!(report["experiments"][0]["witness"]["acknowledged"].as_u64() > Some(0), "{report}");
    fixture.expect(&format!("chaos faults list {target}"), 0, "No fault is active");
    assert!(
        fixture.requests().iter().all(|line| line.is_empty() || line.contains("/namespaces/team/"))
    );
}
