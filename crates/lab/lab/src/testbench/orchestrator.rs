//! The engine that runs the tests: a separate server process, restarted whenever it exits.

use std::path::Path;
use std::time::Duration;

use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use tokio::process::{Child, Command};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::cluster::launch;
use crate::cluster::layout::{Addresses, free_ports};
use crate::files;

/// Restart delay, so that a crash loop does not saturate the machine.
const RESTART_PAUSE: Duration = Duration::from_millis(500);

/// Grace period for an orderly shutdown.
const GRACE: Duration = Duration::from_secs(20);

/// Supervises the server process.
pub(super) struct Orchestrator {
    pub(super) address: String,
    pub(super) console: String,
    stop: oneshot::Sender<()>,
    supervisor: JoinHandle<()>,
}

impl Orchestrator {
    /// Starts it with its data in this folder.
    pub(super) fn start(folder: &Path) -> Result<Self, Failure> {
        files::create_dir(folder)?;
        let mut command = Command::new(launch::own_binary()?);
        let Addresses { grpc, rest, management, .. } =
            free_ports(1).map_err(Failure::Local)?.remove(0);
        command.args(["serve", "--bind", "127.0.0.1", "--data-dir"]).arg(folder.join("data"));
        for (flag, address) in
            [("--grpc-port", grpc), ("--rest-port", rest), ("--management-port", management)]
        {
            command.args([flag, &address.port().to_string()]);
        }
        files::log_to(command.as_std_mut(), &folder.join("server.log"), true)?;
        let first = spawn(command.kill_on_drop(true))?;
        let (stop, stopped) = oneshot::channel();
        Ok(Self {
            address: grpc.to_string(),
            console: format!("http://{rest}/console"),
            stop,
            supervisor: tokio::spawn(supervise(command, first, stopped)),
        })
    }

    pub(super) async fn stop(self) {
        // The supervisor has already ended if a restart failed.
        let _ = self.stop.send(());
        let _ = self.supervisor.await;
    }
}

fn spawn(command: &mut Command) -> Result<Child, Failure> {
    let failed = |error| format!("the orchestrating engine cannot be started: {error}");
    command.spawn().map_err(|error| Failure::Local(failed(error)))
}

async fn supervise(mut command: Command, mut child: Child, mut stopped: oneshot::Receiver<()>) {
    loop {
        tokio::select! {
            _ = &mut stopped => return end(child).await,
            _ = child.wait() => note!("the orchestrating engine has exited and is started again"),
        }
        tokio::time::sleep(RESTART_PAUSE).await;
        child = match spawn(&mut command) {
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
