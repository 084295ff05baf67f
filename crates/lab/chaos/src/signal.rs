//! Signals to a run. The caller handles the process's signals and forwards them.

use std::sync::Arc;

use tokio::sync::{Mutex, mpsc};

use crate::limits::SIGNALS_MAX;

/// A request to end the run early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    /// SIGINT: Ctrl-C.
    Interrupt,
    /// SIGTERM.
    Terminate,
    /// SIGUSR1: exit, with rollbacks according to the strategy.
    Exit,
    /// SIGUSR2: exit at once, without rollbacks and without waiting for background activities.
    ExitNow,
}

/// The sending half, held by the caller.
#[derive(Debug, Clone)]
pub struct SignalSender(mpsc::Sender<Signal>);

impl SignalSender {
    /// Sends a signal. Returns `false` if the run is over or its queue is full.
    #[must_use]
    pub fn send(&self, signal: Signal) -> bool {
        self.0.try_send(signal).is_ok()
    }
}

/// The receiving half, held by the run.
#[derive(Debug, Clone)]
pub struct Signals(Arc<Mutex<mpsc::Receiver<Signal>>>);

impl Signals {
    /// Creates both halves.
    #[must_use]
    pub fn channel() -> (SignalSender, Self) {
        let (sender, receiver) = mpsc::channel(SIGNALS_MAX);
        (SignalSender(sender), Self(Arc::new(Mutex::new(receiver))))
    }

    /// A receiver that never gets a signal.
    #[must_use]
    pub fn none() -> Self {
        Self::channel().1
    }

    /// Waits for the next signal; forever once all senders are dropped.
    pub(crate) async fn next(&self) -> Signal {
        match self.0.lock().await.recv().await {
            Some(signal) => signal,
            None => std::future::pending().await,
        }
    }
}
