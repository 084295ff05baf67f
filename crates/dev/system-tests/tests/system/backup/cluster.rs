//! Three brokers on loopback, configured for S3 with Zeebe's environment variables.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};

use serde_json::Value;

use crate::backup::s3::{ACCESS_KEY, S3, SECRET_KEY, agent};
use crate::backup::{port, until};

pub(crate) const NODES: [u16; 3] = [0, 1, 2];

/// A process that is killed when dropped.
pub(crate) struct Process(Child);

impl Process {
    pub(crate) fn start(command: &mut Command, log: &Path) -> Self {
        let log = File::options().create(true).append(true).open(log).unwrap();
        let child = command.stdout(log.try_clone().unwrap()).stderr(log).spawn();
        Self(
            child.unwrap_or_else(|error| {
                panic!("{:?} must be on PATH: {error}", command.get_program())
            }),
        )
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A port of a broker, as an offset.
#[derive(Clone, Copy)]
pub(crate) enum Port {
    Grpc = 0,
    Rest = 3,
    Management = 6,
    Cluster = 9,
}

impl Port {
    pub(crate) fn of(self, node: u16) -> String {
        format!("127.0.0.1:{}", port(self as u16 + node))
    }
}

pub(crate) struct Cluster {
    binary: PathBuf,
    pub(crate) folder: PathBuf,
    endpoint: String,
    pub(crate) brokers: BTreeMap<u16, Process>,
    /// Further variables of every command.
    pub(crate) environment: Vec<(&'static str, &'static str)>,
}

impl Cluster {
    pub(crate) fn new(binary: PathBuf, folder: &Path, s3: &S3) -> Self {
        Self {
            binary,
            folder: folder.to_owned(),
            endpoint: s3.endpoint.clone(),
            brokers: BTreeMap::new(),
            environment: Vec::new(),
        }
    }

    fn command(&self, line: &str, secret_key: &str) -> Command {
        let mut command = Command::new(&self.binary);
        command.args(line.split_whitespace()).current_dir(&self.folder).env_clear();
        command.envs(self.environment.iter().copied());
        for (name, value) in [
            ("STORE", "S3"),
            ("S3_BUCKETNAME", "backups"),
            ("S3_BASEPATH", "prod"),
            ("S3_ENDPOINT", &self.endpoint),
            ("S3_ACCESSKEY", ACCESS_KEY),
            ("S3_SECRETKEY", secret_key),
        ] {
            command.env(format!("ZEEBE_BROKER_DATA_BACKUP_{name}"), value);
        }
        command
    }

    /// The flags that `serve` and `restore` share.
    pub(crate) fn identity(node: u16) -> String {
        let peers = NODES.map(|it| format!("{it}={}", Port::Cluster.of(it))).join(",");
        format!(
            "--data-dir node-{node} --node-id {node} --peers {peers} --partitions 3 --replication-factor 3"
        )
    }

    /// Starts or restarts a broker.
    pub(crate) fn start(&mut self, node: u16, flags: &str, secret_key: &str) {
        self.brokers.remove(&node);
        let [grpc, rest, management] =
            [Port::Grpc, Port::Rest, Port::Management].map(|it| port(it as u16 + node));
        let ports = format!("--grpc-port {grpc} --rest-port {rest} --management-port {management}");
        let line = format!("serve --bind 127.0.0.1 {ports} {} {flags}", Self::identity(node));
        let log = self.folder.join(format!("node-{node}.log"));
        self.brokers.insert(node, Process::start(&mut self.command(&line, secret_key), &log));
    }

    /// Starts or restarts all brokers, each with its secret key.
    pub(crate) fn start_all(&mut self, flags: &str, secret_keys: [&str; 3]) {
        self.brokers.clear();
        NODES.into_iter().zip(secret_keys).for_each(|(node, key)| self.start(node, flags, key));
        for node in NODES {
            until("the broker is ready", || get(node, "/actuator/health/readiness"));
        }
        until("all partitions have a leader", || {
            (1..=3).map(|it| self.leader(it)).collect::<Option<Vec<_>>>()
        });
    }

    pub(crate) fn leader(&self, partition: u32) -> Option<u16> {
        self.brokers.keys().copied().find(|node| {
            let partitions = get(*node, "/actuator/partitions")
                .and_then(|it| serde_json::from_str::<Value>(&it).ok());
            partitions.is_some_and(|it| it[partition.to_string()]["role"] == "LEADER")
        })
    }

    pub(crate) fn run(&self, line: &str) -> Output {
        self.command(&format!("--output json {line}"), SECRET_KEY).output().unwrap()
    }

    /// The result of a command that must succeed.
    pub(crate) fn json(&self, line: &str) -> Value {
        let output = self.run(line);
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }
}

/// The body of a successful GET on a management port.
pub(crate) fn get(node: u16, path: &str) -> Option<String> {
    agent()
        .get(format!("http://{}{path}", Port::Management.of(node)))
        .call()
        .ok()?
        .body_mut()
        .read_to_string()
        .ok()
}
