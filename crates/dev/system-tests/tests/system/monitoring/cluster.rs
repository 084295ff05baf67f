//! The processes under test.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::Value;

use skep_system_tests::http::Http;
use skep_system_tests::poll;

/// Only a failing test waits this long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(180);

const CHAOS_TOKEN: &str = "token-of-the-monitoring-test";

/// Distinct ports: consecutive ones from `SKEP_MONITORING_FIRST_PORT`, or else free ones.
pub(crate) fn ports(count: u16) -> Vec<u16> {
    let first = std::env::var("SKEP_MONITORING_FIRST_PORT")
        .map_or_else(|_| skep_ports::reserve(count).unwrap(), |it| it.parse().unwrap());
    (first..first + count).collect()
}

/// Polls until `check` succeeds, and fails with its last error.
pub(crate) fn until(what: &str, mut check: impl FnMut() -> Result<(), String>) {
    let mut last = Ok(());
    let _ = poll::until(TIMEOUT, 10 * poll::PAUSE, || {
        last = check();
        Ok(last.clone().ok())
    });
    last.unwrap_or_else(|error| panic!("{what}: {error}"));
    println!("ok: {what}");
}

/// A child process, which is killed when dropped.
pub(crate) struct Process(Child);

impl Process {
    pub(crate) fn start(command: &mut Command, log: &Path) -> Self {
        let log = File::create(log).unwrap();
        let child =
            command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log).spawn();
        Self(
            child.unwrap_or_else(|error| {
                panic!("cannot start {:?}: {error}", command.get_program())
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

/// The binary, and the folder of its data and logs.
pub(crate) struct Skep {
    pub(crate) binary: PathBuf,
    pub(crate) folder: PathBuf,
}

impl Skep {
    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(&self.binary);
        command.args(arguments.split_whitespace()).current_dir(&self.folder).env_clear();
        command
    }

    pub(crate) fn run(&self, arguments: &str) {
        let output = self.command(arguments).output().unwrap();
        assert!(
            output.status.success(),
            "skep {arguments}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }

    pub(crate) fn spawn(&self, name: &str, arguments: &str, variables: &[(&str, &str)]) -> Process {
        let log = self.folder.join(format!("{name}.log"));
        Process::start(self.command(arguments).envs(variables.iter().copied()), &log)
    }

    /// Starts a broker or a gateway on three ports.
    pub(crate) fn node(
        &self,
        name: &str,
        role: &str,
        ports: &[u16],
        variables: &[(&str, &str)],
    ) -> Node {
        let (grpc, rest, management) = (ports[0], ports[1], ports[2]);
        let arguments = format!(
            "{role} --bind 127.0.0.1 --grpc-port {grpc} --rest-port {rest} --management-port {management} --chaos"
        );
        let variables = [variables, &[("SKEP_CHAOS_TOKEN", CHAOS_TOKEN)]].concat();
        Node { grpc, rest, management, process: Some(self.spawn(name, &arguments, &variables)) }
    }
}

pub(crate) struct Node {
    pub(crate) grpc: u16,
    pub(crate) rest: u16,
    pub(crate) management: u16,
    process: Option<Process>,
}

impl Node {
    /// Its label in Prometheus, and the address of its management port.
    pub(crate) fn instance(&self) -> String {
        format!("127.0.0.1:{}", self.management)
    }

    pub(crate) fn api(&self) -> Http {
        Http::to(self.rest, TIMEOUT)
    }

    pub(crate) fn admin(&self) -> Http {
        Http::to(self.management, TIMEOUT).with_token(CHAOS_TOKEN.to_owned())
    }

    /// Arms a fault until [`Node::heal`].
    pub(crate) fn inject(&self, mut fault: Value) {
        fault["ttlMs"] = 600_000.into();
        self.admin().post("/actuator/chaos/faults", &fault).unwrap();
    }

    pub(crate) fn heal(&self) {
        self.admin().delete("/actuator/chaos/faults").unwrap();
    }

    pub(crate) fn kill(&mut self) {
        self.process = None;
    }
}
