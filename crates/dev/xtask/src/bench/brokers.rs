//! The broker processes of `--sizing`, `--long-running`, `--catch-up` and a comparison.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::bench::system::{self, Instance};
use crate::package::files;
use crate::shell;
use skep_system_tests::http::Http;
use skep_system_tests::server::Ports;

/// Brokers, and the replication factor.
pub(super) const COUNT: u16 = 3;

/// The default for the first of their ports.
pub(super) const FIRST_PORT: u16 = 20_000;

/// The broker that is killed; clients use broker 0.
pub(super) const VICTIM: u16 = COUNT - 1;

/// Pause between two looks at the topology: the resolution of a failover.
const POLL: Duration = Duration::from_millis(5);

/// Longest wait for a response or for leaders.
const TIMEOUT: Duration = Duration::from_secs(30);

/// What each broker is started with.
struct Settings {
    binary: PathBuf,
    folder: PathBuf,
    first_port: u16,
    partitions: u32,
    /// 1 is a standalone server.
    count: u16,
    arguments: Vec<String>,
}

/// Running brokers; they are killed when this is dropped.
pub(super) struct Brokers {
    settings: Settings,
    instances: Vec<Instance>,
    /// The REST API of the first.
    pub(super) rest: Http,
}

impl Settings {
    /// The ports of a broker, and its cluster port.
    fn ports(&self, id: u16) -> (Ports, u16) {
        let first = self.first_port + 4 * id;
        (Ports { rest: first, grpc: first + 1, management: first + 2 }, first + 3)
    }

    /// Starts them together: none is ready without another.
    fn start_all(&self) -> Result<Vec<Instance>, String> {
        shell::in_parallel("starting a broker", 0..self.count, |id| self.start(id))
    }

    /// Starts a broker and waits until it is ready.
    fn start(&self, id: u16) -> Result<Instance, String> {
        let peers: Vec<_> =
            (0..COUNT).map(|id| format!("{id}=127.0.0.1:{}", self.ports(id).1)).collect();
        let arguments = format!(
            "--node-id {id} --peers {} --partitions {} --replication-factor {COUNT}",
            peers.join(","),
            self.partitions
        );
        let of_cluster = arguments.split(' ').filter(|_| self.count > 1);
        let arguments = Vec::from_iter(of_cluster.chain(self.arguments.iter().map(String::as_str)));
        let data = self.folder.join(format!("broker-{id}"));
        let (log, ports) = (data.with_extension("log"), self.ports(id).0);
        Instance::launch(Command::new(&self.binary), &data, &log, ports, &arguments)
    }
}

impl Brokers {
    /// Starts a new cluster in this folder, and waits until all brokers are ready.
    pub(super) fn start(
        binary: &Path,
        folder: &Path,
        first_port: u16,
        partitions: u32,
    ) -> Result<Self, String> {
        Self::start_with(binary, folder, first_port, (COUNT, partitions), &[])
    }

    /// The same with further arguments. `count` is [`COUNT`], or 1 for a standalone server with one partition.
    pub(super) fn start_with(
        binary: &Path,
        folder: &Path,
        first_port: u16,
        (count, partitions): (u16, u32),
        arguments: &[&str],
    ) -> Result<Self, String> {
        files::empty_folder(folder)?;
        let settings = Settings {
            binary: binary.to_owned(),
            folder: folder.to_owned(),
            first_port,
            partitions,
            count,
            arguments: arguments.iter().map(ToString::to_string).collect(),
        };
        let instances = settings.start_all()?;
        Ok(Self { rest: Http::to(settings.ports(0).0.rest, TIMEOUT), settings, instances })
    }

    /// Restarts all brokers on their data, with further arguments.
    pub(super) fn restart_with(&mut self, arguments: &[&str]) -> Result<(), String> {
        self.instances.iter_mut().try_for_each(Instance::stop)?;
        self.settings.arguments.extend(arguments.iter().map(ToString::to_string));
        self.instances = self.settings.start_all()?;
        Ok(())
    }

    /// Stops all brokers gracefully.
    pub(super) fn stop(mut self) -> Result<(), String> {
        self.instances.iter_mut().try_for_each(Instance::stop)
    }

    /// The broker that clients use.
    pub(super) fn first(&self) -> &Instance {
        &self.instances[0]
    }

    pub(super) fn all(&self) -> &[Instance] {
        &self.instances
    }

    /// A REST client of the first broker, with a connection of its own.
    pub(super) fn client(&self, timeout: Duration) -> Http {
        Http::to(self.settings.ports(0).0.rest, timeout)
    }

    pub(super) fn ports(&self) -> impl Iterator<Item = Ports> {
        (0..self.settings.count).map(|id| self.settings.ports(id).0)
    }

    /// The anonymous memory of the largest broker.
    pub(super) fn anonymous_mb(&self) -> Option<u64> {
        let of = |instance: &Instance| {
            let status = std::fs::read_to_string(instance.in_proc("status").ok()?).ok()?;
            system::megabytes(&status, "RssAnon:")
        };
        self.instances.iter().filter_map(of).max()
    }

    /// The CPU time of all brokers so far.
    pub(super) fn cpu_time(&self) -> Result<Duration, String> {
        self.instances.iter().map(Instance::cpu_time).sum()
    }

    /// The entries of a folder in `/proc/PID` of the first broker.
    pub(super) fn count_in_proc(&self, folder: &str) -> Result<usize, String> {
        let path = self.first().in_proc(folder)?;
        std::fs::read_dir(&path)
            .map(Iterator::count)
            .map_err(|error| format!("cannot list {path}: {error}"))
    }

    /// Waits until every partition has a leader, and every broker leads its share.
    pub(super) fn balance(&self) -> Result<(), String> {
        let partitions = self.settings.partitions as usize;
        let management = Http::to(self.settings.ports(0).0.management, TIMEOUT);
        let share = partitions / usize::from(COUNT);
        self.wait_for("balanced leaders", |topology| {
            // Without a coordinator, or with a replica that lags, it has to be repeated.
            let is_balanced =
                (0..COUNT).all(|broker| leaders(topology, |id| id == broker) >= share);
            if !is_balanced {
                let _ = management.post("/actuator/rebalance", &json!({}));
            }
            is_balanced && leaders(topology, |_| true) == partitions
        })
    }

    /// Kills a broker that leads its share, and times until the others lead every partition. Then it starts again.
    pub(super) fn fail_over(&mut self) -> Result<Duration, String> {
        let partitions = self.settings.partitions as usize;
        self.balance()?;
        let killed = Instant::now();
        self.instances[usize::from(VICTIM)].kill()?;
        self.wait_for("new leaders", |topology| {
            leaders(topology, |id| id != VICTIM) == partitions
        })?;
        let time = killed.elapsed();
        self.start_victim().map(|()| time)
    }

    pub(super) fn stop_victim(&mut self) -> Result<(), String> {
        self.instances[usize::from(VICTIM)].stop()
    }

    /// Starts it on its data, and waits until it is ready.
    pub(super) fn start_victim(&mut self) -> Result<(), String> {
        self.instances[usize::from(VICTIM)] = self.settings.start(VICTIM)?;
        Ok(())
    }

    fn wait_for(&self, what: &str, holds: impl Fn(&Value) -> bool) -> Result<(), String> {
        let started = Instant::now();
        while !holds(&self.rest.get("/v2/topology")?) {
            if started.elapsed() > TIMEOUT {
                return Err(format!(
                    "no {what} after {TIMEOUT:?}; see the logs in {}",
                    self.settings.folder.display()
                ));
            }
            std::thread::sleep(POLL);
        }
        Ok(())
    }
}

/// How many partitions the selected brokers lead.
fn leaders(topology: &Value, is_selected: impl Fn(u16) -> bool) -> usize {
    let brokers = topology["brokers"].as_array().into_iter().flatten();
    let selected =
        brokers.filter(|broker| (0..COUNT).any(|id| broker["nodeId"] == id && is_selected(id)));
    let replicas = selected.filter_map(|broker| broker["partitions"].as_array()).flatten();
    replicas.filter(|replica| replica["role"] == "leader").count()
}
