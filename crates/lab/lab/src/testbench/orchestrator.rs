//! The engine that runs the tests: a server of its own, started again whenever it ends.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use tokio::process::{Child, Command};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::cluster::launch;
use crate::cluster::layout::{Addresses, free_ports};

/// Pause before it is started again: what ends at once must not take the machine.
const RESTART_PAUSE: Duration = Duration::from_millis(500);

/// How long it may take to end in order.
const GRACE: Duration = Duration::from_secs(20);

/// See the module.
pub(super) struct Orchestrator {
    pub(super) address: String,
    pub(super) console: String,
    stop: oneshot::Sender<()>,
    keeper: JoinHandle<()>,
}

/// How it is started, each time.
struct Start {
    binary: PathBuf,
    folder: PathBuf,
    addresses: Addresses,
}

impl Orchestrator {
    /// Starts it with its data in this folder.
    pub(super) fn start(folder: &Path) -> Result<Self, Failure> {
        std::fs::create_dir_all(folder).map_err(|error| Failure::file("make", folder, error))?;
        let binary = launch::own_binary()?;
        let addresses = free_ports(1).map_err(Failure::Local)?.remove(0);
        let start = Start { binary, folder: folder.to_owned(), addresses };
        let Addresses { grpc, rest, .. } = start.addresses;
        let first = start.spawn()?;
        let (stop, stopped) = oneshot::channel();
        Ok(Self {
            address: grpc.to_string(),
            console: format!("http://{rest}/console"),
            stop,
            keeper: tokio::spawn(keep(start, first, stopped)),
        })
    }

    /// Ends it.
    pub(super) async fn stop(self) {
        // The keeper has ended when it could not start it again.
        let _ = self.stop.send(());
        let _ = self.keeper.await;
    }
}

impl Start {
    fn spawn(&self) -> Result<Child, Failure> {
        let log = self.folder.join("server.log");
        let unwritable = |error| Failure::file("write", &log, error);
        let output = File::options().create(true).append(true).open(&log).map_err(unwritable)?;
        let errors = output.try_clone().map_err(unwritable)?;
        let Addresses { grpc, rest, management, .. } = self.addresses;
        let [grpc, rest, management] = [grpc, rest, management].map(|it| it.port().to_string());
        Command::new(&self.binary)
            .args(["serve", "--bind", "127.0.0.1", "--data-dir"])
            .arg(self.folder.join("data"))
            .args(["--grpc-port", &grpc, "--rest-port", &rest, "--management-port", &management])
            .stdin(Stdio::null())
            .stdout(output)
            .stderr(errors)
            .kill_on_drop(true)
            .spawn()
            .map_err(|error| {
                Failure::Local(format!("the orchestrating engine cannot be started: {error}"))
            })
    }
}

async fn keep(start: Start, mut child: Child, mut stopped: oneshot::Receiver<()>) {
    loop {
        tokio::select! {
            _ = &mut stopped => return end(child).await,
            _ = child.wait() => note!("the orchestrating engine has exited and is started again"),
        }
        tokio::time::sleep(RESTART_PAUSE).await;
        child = match start.spawn() {
            Ok(child) => child,
            Err(failure) => return note!("{}", failure.text()),
        };
    }
}

async fn end(mut child: Child) {
    if let Some(process) = child.id().and_then(skep_env::process::ProcessIdentity::of) {
        let _ = process.signal(skep_env::process::Signal::Terminate);
    }
    if tokio::time::timeout(GRACE, child.wait()).await.is_err() {
        let _ = child.kill().await;
    }
}
