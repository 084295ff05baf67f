//! The signals for a graceful shutdown: SIGTERM, SIGINT, and SIGHUP, which a closed terminal sends.

use skep_env::is_hangup_ignored;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::failure::Failure;
use crate::systemd;

/// The handlers of these signals.
pub struct StopSignals {
    terminate: Signal,
    interrupt: Signal,
    /// `None` under `nohup`, so that the program outlives its terminal, and in a service.
    hangup: Option<Signal>,
}

impl StopSignals {
    /// Installs the handlers.
    pub fn new() -> Result<Self, Failure> {
        let listen = |kind| {
            signal(kind)
                .map_err(|error| Failure::Local(format!("cannot install signal handlers: {error}")))
        };
        let hangup = if is_hangup_ignored() { None } else { Some(listen(SignalKind::hangup())?) };
        Ok(Self {
            terminate: listen(SignalKind::terminate())?,
            interrupt: listen(SignalKind::interrupt())?,
            // To a daemon it means "reload", not "stop". Tokio's handler stays installed, and discards it.
            hangup: hangup.filter(|_| !systemd::is_service()),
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

    /// Resolves at a further signal, which requests an immediate exit. SIGHUP does not count: both the shell and the
    /// kernel send it.
    pub async fn again(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}
