//! Signals that ask this process to end in order: SIGTERM, ctrl-c, and SIGHUP, which comes when the terminal is closed.

use skep_env::is_hangup_ignored;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::failure::Failure;

/// Hears of them, once it is made.
pub struct StopSignals {
    terminate: Signal,
    interrupt: Signal,
    /// None under `nohup`: the program goes on without its terminal.
    hangup: Option<Signal>,
}

impl StopSignals {
    /// Hears of them from this moment.
    pub fn new() -> Result<Self, Failure> {
        let listen = |kind| {
            signal(kind)
                .map_err(|error| Failure::Local(format!("cannot install signal handlers: {error}")))
        };
        Ok(Self {
            terminate: listen(SignalKind::terminate())?,
            interrupt: listen(SignalKind::interrupt())?,
            hangup: if is_hangup_ignored() { None } else { Some(listen(SignalKind::hangup())?) },
        })
    }

    /// Resolves at the next signal.
    pub async fn first(&mut self) {
        let hangup = async {
            match &mut self.hangup {
                Some(hangup) => hangup.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
            _ = hangup => {}
        }
    }

    /// Resolves when somebody asks once more, and so does not want to wait. A terminal that is closed does not count: the
    /// shell and the kernel both tell of it.
    pub async fn again(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}
