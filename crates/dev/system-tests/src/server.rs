//! A real `skep serve` process on free ports of this machine, ended with its value.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::http::Http;

/// How long a server may take until it serves.
const READY_MAX: Duration = Duration::from_secs(300);

/// Between two questions whether it is ready; this is the resolution of [`Server::start_time`].
const READY_POLL: Duration = Duration::from_millis(2);

/// The three ports of a server.
#[derive(Clone, Copy, Debug)]
pub struct Ports {
    /// REST API and console.
    pub rest: u16,
    /// gRPC API.
    pub grpc: u16,
    /// Health and metrics.
    pub management: u16,
}

impl Ports {
    /// Three ports that are reserved until this process exits, so a server can restart on them.
    pub fn reserve() -> Result<Self, String> {
        let first = skep_ports::reserve(3).map_err(|error| error.to_string())?;
        Ok(Self { rest: first, grpc: first + 1, management: first + 2 })
    }
}

/// A running server; it is killed when dropped.
pub struct Server {
    child: Child,
    ports: Ports,
    log: PathBuf,
    start_time: Duration,
}

impl Server {
    /// Starts `binary serve` and waits until it is ready. What it prints goes to the end of the file `log`.
    pub fn start(
        binary: &Path,
        data: &Path,
        log: &Path,
        ports: Ports,
        arguments: &[&str],
    ) -> Result<Self, String> {
        Self::launch(Command::new(binary), data, log, ports, arguments)
    }

    /// Like [`Self::start`], with a command that ends in the binary, such as `valgrind skep`.
    pub fn launch(
        mut command: Command,
        data: &Path,
        log: &Path,
        ports: Ports,
        arguments: &[&str],
    ) -> Result<Self, String> {
        command
            .arg("serve")
            .arg("--data-dir")
            .arg(data)
            .args(["--bind", "127.0.0.1"])
            .args(["--rest-port", &ports.rest.to_string()])
            .args(["--grpc-port", &ports.grpc.to_string()])
            .args(["--management-port", &ports.management.to_string()])
            .args(arguments);
        Self::spawn(command, log, ports, (ports.management, "/ready"))
    }

    /// Starts any server, and waits until a GET of the port and path `probe` succeeds.
    pub fn spawn(
        mut command: Command,
        log: &Path,
        ports: Ports,
        probe: (u16, &str),
    ) -> Result<Self, String> {
        let unwritable = |error| format!("cannot write {}: {error}", log.display());
        let output = File::options().create(true).append(true).open(log).map_err(unwritable)?;
        let errors = output.try_clone().map_err(unwritable)?;
        let started = Instant::now();
        let child = command.stdin(Stdio::null()).stdout(output).stderr(errors).spawn().map_err(
            |error| format!("cannot start {}: {error}", command.get_program().display()),
        )?;
        let mut server = Self { child, ports, log: log.to_path_buf(), start_time: Duration::ZERO };
        server.wait_until_ready(started, probe)?;
        server.start_time = started.elapsed();
        Ok(server)
    }

    /// From the start of the process until it said that it is ready.
    pub fn start_time(&self) -> Duration {
        self.start_time
    }

    /// The id of the process.
    pub fn process_id(&self) -> u32 {
        self.child.id()
    }

    /// Where its gRPC API listens, as `host:port`.
    pub fn grpc_address(&self) -> String {
        format!("127.0.0.1:{}", self.ports.grpc)
    }

    /// Where its REST API listens, as `host:port`.
    pub fn rest_address(&self) -> String {
        format!("127.0.0.1:{}", self.ports.rest)
    }

    /// Ends it with SIGKILL: it gets no chance to say goodbye.
    pub fn kill(&mut self) {
        // It may be gone already, which is what is wanted.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    /// Asks it to end (SIGTERM), and waits until it has.
    pub fn stop(&mut self) -> Result<(), String> {
        let asked = Command::new("kill").args(["-TERM", &self.child.id().to_string()]).status();
        asked.map_err(|error| format!("cannot run kill: {error}"))?;
        self.child.wait().map(|_| ()).map_err(|error| format!("lost the server: {error}"))
    }

    fn wait_until_ready(
        &mut self,
        started: Instant,
        (port, path): (u16, &str),
    ) -> Result<(), String> {
        while started.elapsed() < READY_MAX {
            if let Ok(Some(status)) = self.child.try_wait() {
                return Err(format!("the server ended with {status}: {}", self.log_tail()));
            }
            if Http::to(port, Duration::from_secs(1)).is_ok(path) {
                return Ok(());
            }
            std::thread::sleep(READY_POLL);
        }
        Err(format!("the server is not ready after {READY_MAX:?}: {}", self.log_tail()))
    }

    /// The end of what the server printed.
    fn log_tail(&self) -> String {
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        let tail = lines[lines.len().saturating_sub(20)..].join("\n");
        format!("the end of {}:\n{tail}", self.log.display())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}
