//! What is measured: Skep, or something that serves already.

use super::load::Load;
use crate::package::files;
use serde_json::json;
use skep_system_tests::http::Http;
use skep_system_tests::server::{Ports, Server};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// How long a killed server may take until it creates again.
const FIRST_CREATE_MAX: Duration = Duration::from_secs(300);

/// How long the view may take to catch up.
const CATCH_UP_MAX: Duration = Duration::from_secs(120);

/// Pause after a search that was rejected because the view lags.
const SEARCH_RETRY_PAUSE: Duration = Duration::from_millis(100);

/// `USER_HZ`, the unit of CPU times in `/proc`.
const CLOCK_TICK: Duration = Duration::from_millis(10);

/// The error for an operation that needs a server that was started here.
const NOT_OWNED: &str = "is not started or killed from here";

/// The system under test.
pub(super) enum System {
    Skep { binary: PathBuf },
    Running(Target),
}

/// The addresses and the process of a server.
#[derive(Clone)]
pub(super) struct Target {
    pub(super) grpc: String,
    pub(super) rest: Option<String>,
    pub(super) process_id: Option<u32>,
}

/// A server of the system under test.
pub(super) struct Instance {
    target: Target,
    /// Present if it was started here.
    server: Option<Server>,
    /// Present if that server is a Skep.
    settings: Option<Settings>,
}

/// What a server was started with, to start it again on the same data.
#[derive(Clone)]
struct Settings {
    data: PathBuf,
    log: PathBuf,
    ports: Ports,
    partitions: u32,
}

impl System {
    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Skep { .. } => "Skep",
            Self::Running(_) => "measured",
        }
    }

    /// A server with an empty data folder; one that serves already is taken as it is.
    pub(super) fn start(&self, folder: &Path, partitions: u32) -> Result<Instance, String> {
        if let Self::Running(target) = self {
            return Ok(Instance { target: target.clone(), server: None, settings: None });
        }
        let data = folder.join("data");
        files::remove(&data)?;
        let settings =
            Settings { data, log: folder.join("server.log"), ports: Ports::reserve()?, partitions };
        self.start_with(settings)
    }

    /// The same server on the same data, after it was stopped.
    pub(super) fn start_again(&self, stopped: Instance) -> Result<Instance, String> {
        self.start_with(stopped.settings()?)
    }

    /// Starts a killed server and creates until that succeeds: the time from the start of the process.
    pub(super) fn time_to_first_create(
        &self,
        killed: Instance,
        load: &Load,
    ) -> Result<Duration, String> {
        let settings = killed.settings()?;
        let address = format!("127.0.0.1:{}", settings.ports.grpc);
        let started = Instant::now();
        std::thread::scope(|scope| {
            let server = scope.spawn(|| self.start_with(settings));
            while !load.can_create(&address) {
                if started.elapsed() > FIRST_CREATE_MAX {
                    return Err(format!(
                        "no instance could be created within {FIRST_CREATE_MAX:?}"
                    ));
                }
            }
            let time = started.elapsed();
            server.join().map_err(|_| "starting the server panicked".to_owned())??;
            Ok(time)
        })
    }

    fn start_with(&self, settings: Settings) -> Result<Instance, String> {
        let Self::Skep { binary } = self else { return Err(NOT_OWNED.to_owned()) };
        let Settings { data, log, ports, partitions } = &settings;
        let server =
            Server::start(binary, data, log, *ports, &["--partitions", &partitions.to_string()])?;
        Ok(Instance { settings: Some(settings), ..Instance::of(server) })
    }
}

impl Instance {
    /// Starts a server; see [`Server::launch`].
    pub(super) fn launch(
        command: Command,
        data: &Path,
        log: &Path,
        ports: Ports,
        arguments: &[&str],
    ) -> Result<Self, String> {
        let server = Server::launch(command, data, log, ports, arguments)?;
        let settings =
            Settings { data: data.to_owned(), log: log.to_owned(), ports, partitions: 1 };
        Ok(Self { settings: Some(settings), ..Self::of(server) })
    }

    /// Takes over a server of any engine.
    pub(super) fn of(server: Server) -> Self {
        let (grpc, rest) = (server.grpc_address(), Some(server.rest_address()));
        let target = Target { grpc, rest, process_id: Some(server.process_id()) };
        Self { target, server: Some(server), settings: None }
    }

    fn settings(&self) -> Result<Settings, String> {
        self.settings.clone().ok_or_else(|| NOT_OWNED.to_owned())
    }

    pub(super) fn grpc_address(&self) -> String {
        self.target.grpc.clone()
    }

    pub(super) fn rest_address(&self) -> Result<String, String> {
        self.target.rest.clone().ok_or("give --against-rest".to_owned())
    }

    pub(super) fn process_id(&self) -> Option<u32> {
        self.target.process_id
    }

    /// Where its counters are.
    pub(super) fn metrics_url(&self) -> Option<String> {
        Some(format!("http://127.0.0.1:{}/metrics", self.settings.as_ref()?.ports.management))
    }

    /// From the start of the process until it was ready.
    pub(super) fn start_time(&self) -> Result<Duration, String> {
        Ok(self.server.as_ref().ok_or(NOT_OWNED)?.start_time())
    }

    /// The path of an entry of `/proc/PID`.
    pub(super) fn in_proc(&self, name: &str) -> Result<String, String> {
        Ok(format!("/proc/{}/{name}", self.process_id().ok_or("give --against-pid")?))
    }

    /// The CPU time of the process so far.
    pub(super) fn cpu_time(&self) -> Result<Duration, String> {
        let path = self.in_proc("stat")?;
        let stat = std::fs::read_to_string(&path).unwrap_or_default();
        cpu_time(&stat).ok_or_else(|| format!("cannot read the CPU time in {path}"))
    }

    /// Returns once the view has written everything that is committed.
    pub(super) fn await_history(&self) -> Result<(), String> {
        let rest = Http::to(self.settings()?.ports.rest, CATCH_UP_MAX);
        let (started, page) = (Instant::now(), json!({"page": {"limit": 1}}));
        // A search waits for the view, but for a few seconds only.
        while let Err(error) = rest.post("/v2/process-instances/search", &page) {
            if started.elapsed() > CATCH_UP_MAX || !rest.is_ok("/v2/topology") {
                return Err(format!("the history did not catch up: {error}"));
            }
            std::thread::sleep(SEARCH_RETRY_PAUSE);
        }
        Ok(())
    }

    /// Resident memory of the process, in megabytes.
    pub(super) fn memory_mb(&self) -> Result<u64, String> {
        let path = self.in_proc("status")?;
        let status = std::fs::read_to_string(&path)
            .map_err(|error| format!("cannot read {path}: {error}"))?;
        megabytes(&status, "VmRSS:").ok_or_else(|| format!("{path} has no VmRSS"))
    }

    /// Asks it to end, and waits.
    pub(super) fn stop(&mut self) -> Result<(), String> {
        self.server.as_mut().ok_or(NOT_OWNED)?.stop()
    }

    /// Ends it with SIGKILL.
    pub(super) fn kill(&mut self) -> Result<(), String> {
        self.server.as_mut().ok_or(NOT_OWNED)?.kill();
        Ok(())
    }
}

/// User and system time in a line of `/proc/PID/stat`. The program's name may contain spaces.
pub(super) fn cpu_time(stat: &str) -> Option<Duration> {
    let mut ticks = stat.rsplit_once(')')?.1.split_whitespace().skip(11).map(str::parse::<u32>);
    Some(CLOCK_TICK * (ticks.next()?.ok()? + ticks.next()?.ok()?))
}

/// A memory size in the text of `/proc/PID/status`.
pub(super) fn megabytes(status: &str, field: &str) -> Option<u64> {
    let value = status.lines().find_map(|line| line.strip_prefix(field))?;
    Some(value.split_whitespace().next()?.parse::<u64>().ok()? / 1_024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cpu_time_is_user_plus_system() {
        let stat = "7 (a b) c) S 1 7 7 0 -1 4194304 900 0 0 0 120 30 5 5 20 0 12";
        assert_eq!(cpu_time(stat), Some(Duration::from_millis(1_500)));
        assert_eq!(cpu_time(""), None);
    }
}
