//! TLS between real processes: a rolling change from plaintext under writes, and nodes that are rejected.
#![allow(clippy::disallowed_methods, reason = "real processes have real threads and deadlines")]

use std::io::{BufRead, BufReader};
use std::net::SocketAddrV4;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use serde_json::Value;
use skep_lab::cluster::layout::{Addresses, free_ports};
use skep_terminal::http;

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Nodes 0 to 2 are brokers.
const GATEWAY: usize = 3;

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
  <process id="p" isExecutable="true"><startEvent id="start"/></process></definitions>"#;

fn skep(folder: &Path, arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
    command.args(arguments.split_whitespace()).current_dir(folder);
    command
}

fn run(folder: &Path, arguments: &str) {
    let output = skep(folder, arguments).output().unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
}

/// A process, and the lines of its log.
struct Node {
    process: Child,
    log: Receiver<String>,
}

impl Node {
    /// Starts a node, and waits for its banner.
    fn start(folder: &Path, all: &[Addresses], index: usize, tls: &str) -> Self {
        let peers = (0..GATEWAY).map(|id| format!("{id}={}", all[id].cluster));
        let role = if index < GATEWAY {
            let peers = peers.collect::<Vec<_>>().join(",");
            format!(
                "serve --node-id {index} --peers {peers} --replication-factor 3 --data-dir {index}"
            )
        } else {
            format!("gateway --brokers {},{}", all[0].cluster, all[1].cluster)
        };
        let [grpc, rest, management] =
            [all[index].grpc, all[index].rest, all[index].management].map(|it| it.port());
        let ports = format!("--grpc-port {grpc} --rest-port {rest} --management-port {management}");
        let mut command = skep(folder, &format!("{role} {ports} {tls}"));
        let mut process = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (stdout, stderr) = (process.stdout.take().unwrap(), process.stderr.take().unwrap());
        let (sender, log) = mpsc::sync_channel(100_000);
        std::thread::spawn(move || {
            for line in BufReader::new(stderr).lines().map_while(Result::ok) {
                let _ = sender.try_send(line);
            }
        });
        let node = Self { process, log };
        let has_started = BufReader::new(stdout).lines().next().is_some();
        assert!(has_started, "{:#?}", node.log.iter().collect::<Vec<_>>());
        node
    }

    fn stop(mut self) {
        let pid = self.process.id().to_string();
        assert!(Command::new("kill").args(["-TERM", &pid]).status().unwrap().success());
        assert!(self.process.wait().unwrap().success());
    }

    fn await_log(&self, text: &str) {
        let deadline = Instant::now() + TIMEOUT;
        let next =
            || self.log.recv_timeout(deadline.saturating_duration_since(Instant::now())).ok();
        assert!(std::iter::from_fn(next).any(|line| line.contains(text)), "not logged: {text}");
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Creates instances through all nodes in turn, until it is dropped.
struct Writer {
    keys: Receiver<Option<String>>,
    acknowledged: Vec<String>,
}

impl Writer {
    fn start(targets: Vec<SocketAddrV4>) -> Self {
        let (sender, keys) = mpsc::sync_channel(100_000);
        std::thread::spawn(move || {
            for target in targets.into_iter().cycle() {
                let body = Some(r#"{"processDefinitionId": "p"}"#);
                let response =
                    http::request(target.into(), "POST", "/v2/process-instances", body, TIMEOUT);
                let key = response.filter(|(status, _)| *status == 200).map(|(_, text)| {
                    let created: Value = serde_json::from_str(&text).unwrap();
                    created["processInstanceKey"].as_str().unwrap().to_owned()
                });
                if sender.send(key).is_err() {
                    return;
                }
            }
        });
        Self { keys, acknowledged: Vec::new() }
    }

    /// Waits until further writes are acknowledged and the condition holds.
    fn progress_until(&mut self, what: &str, condition: impl Fn() -> bool) {
        self.acknowledged.extend(self.keys.try_iter().flatten());
        let (deadline, wanted) = (Instant::now() + TIMEOUT, self.acknowledged.len() + 5);
        while self.acknowledged.len() < wanted || !condition() {
            assert!(Instant::now() < deadline, "timed out: {what}");
            self.acknowledged.extend(self.keys.recv_timeout(TIMEOUT).unwrap());
        }
    }
}

fn has_metric(node: &Addresses, line: &str) -> bool {
    http::get(node.management, "/metrics")
        .is_some_and(|(_, text)| text.lines().any(|it| it == line))
}

fn tls(folder: &str, name: usize, mode: &str) -> String {
    format!(
        "--cluster-tls {mode} --cluster-tls-ca {folder}/cluster-ca.crt \
         --cluster-tls-cert {folder}/node-{name}.crt --cluster-tls-key {folder}/node-{name}.key"
    )
}

#[test]
fn a_running_cluster_goes_from_plaintext_to_required_tls_and_then_rejects_outsiders() {
    let folder = tempfile::tempdir().unwrap();
    let (folder, all) = (folder.path(), free_ports(GATEWAY + 2).unwrap());
    let members = &all[..=GATEWAY];
    let mut nodes: Vec<Node> = std::thread::scope(|scope| {
        let start = |index| scope.spawn(move || Node::start(folder, members, index, ""));
        let starting: Vec<_> = (0..=GATEWAY).map(start).collect();
        starting.into_iter().map(|node| node.join().unwrap()).collect()
    });
    std::fs::write(folder.join("p.bpmn"), MODEL).unwrap();
    run(folder, &format!("deploy p.bpmn --address {}", all[0].grpc));
    run(folder, "cluster certificates --out own --nodes 0,1,2");
    run(folder, "cluster certificates --out own --nodes 3");

    let mut writer = Writer::start(members.iter().map(|it| it.rest).collect());
    let is_healthy = |node: &Addresses| {
        http::get(node.management, "/ready").is_some_and(|(status, _)| status == 200)
            && has_metric(node, "skep_links 3")
    };
    writer.progress_until("the start", || members.iter().all(is_healthy));
    for mode in ["prefer", "require"] {
        for index in 0..=GATEWAY {
            nodes.remove(index).stop();
            writer.progress_until(&format!("without node {index}"), || true);
            nodes.insert(index, Node::start(folder, members, index, &tls("own", index, mode)));
            writer.progress_until(&format!("node {index}: {mode}"), || {
                members.iter().all(is_healthy)
            });
        }
        let is_encrypted = |node| has_metric(node, "skep_tls_plaintext_links 0");
        writer.progress_until("no plaintext", || members.iter().all(is_encrypted));
    }
    let Writer { acknowledged, keys } = writer;
    drop(keys);
    for key in acknowledged {
        let path = format!("/v2/process-instances/{key}");
        let response =
            http::request(all[GATEWAY].rest.into(), "GET", &path, None, TIMEOUT).unwrap();
        assert_eq!(response.0, 200, "{key}: {}", response.1);
    }

    // It trusts the cluster's CA, but has a certificate of another one.
    run(folder, "cluster certificates --out other --nodes 4");
    let cas =
        ["own", "other"].map(|it| std::fs::read(folder.join(it).join("cluster-ca.crt")).unwrap());
    std::fs::write(folder.join("other/cluster-ca.crt"), cas.concat()).unwrap();
    for (options, there, here) in [
        (
            tls("other", 4, "require"),
            "not a CA in own/cluster-ca.crt",
            "rejected this node's certificate",
        ),
        (String::new(), "the peer does not use TLS", "the peer requires TLS"),
    ] {
        let outsider = Node::start(folder, &all, GATEWAY + 1, &options);
        nodes[0].await_log(there);
        outsider.await_log(here);
        assert!(has_metric(&all[0], "skep_links 3"));
    }
}
