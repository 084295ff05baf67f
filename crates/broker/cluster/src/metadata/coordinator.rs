//! The coordinator executes the pending cluster change step by step. It is active only on the leader of the metadata
//! group.

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_broker_api::ClusterConfig;
use skep_env::Clock;

use crate::limits::CHANGE_STEP_PAUSE_MS;
use crate::metadata::group::{MetadataGroup, ProposeError};
use crate::metadata::host::ReplicaHost;
use crate::metadata::step::{Step, step};

/// Executes cluster changes. Clones share their state.
#[derive(Clone)]
pub struct Coordinator {
    pub(super) group: MetadataGroup,
    pub(super) host: Arc<dyn ReplicaHost>,
    pub(super) clock: Arc<dyn Clock>,
    /// What the next operation waits for, as a message for operators.
    waiting: Arc<Mutex<Option<String>>>,
    /// Held while a step is proposed. A follower may apply it first, and tell a client that the change has ended.
    pub(super) proposing: Arc<tokio::sync::Mutex<()>>,
}

impl Coordinator {
    /// The coordinator of this node.
    #[must_use]
    pub fn new(group: MetadataGroup, host: Arc<dyn ReplicaHost>, clock: Arc<dyn Clock>) -> Self {
        Self { group, host, clock, waiting: Arc::default(), proposing: Arc::default() }
    }

    /// What the next operation of the pending change waits for.
    #[must_use]
    pub fn waiting_for(&self) -> Option<String> {
        self.waiting.lock().clone()
    }

    /// Runs until the metadata group stops.
    pub async fn run(self) {
        let mut leading = self.group.leading();
        let mut known = self.group.known().subscribe();
        loop {
            let config = known.borrow_and_update().clone();
            let led = leading.borrow_and_update().is_some();
            let next = match config.filter(|_| led) {
                Some(config) => step(&config, &*self.host, self.clock.now_ms()).await,
                None => None,
            };
            let pause = match next {
                None => {
                    self.wait_for(None);
                    None
                }
                Some(Step::Wait(reason)) => {
                    self.wait_for(Some(reason));
                    Some(Duration::from_millis(skep_env::knob!(CHANGE_STEP_PAUSE_MS)))
                }
                Some(Step::Propose(config)) => match self.propose(*config).await {
                    Ok(()) => {
                        self.wait_for(None);
                        continue;
                    }
                    Err(error) => {
                        self.wait_for(Some(error.to_string()));
                        Some(Duration::from_millis(skep_env::knob!(CHANGE_STEP_PAUSE_MS)))
                    }
                },
            };
            let paused = async {
                match pause {
                    Some(pause) => tokio::time::sleep(pause).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                changed = leading.changed() => if changed.is_err() { return },
                changed = known.changed() => if changed.is_err() { return },
                () = paused => {}
            }
        }
    }

    async fn propose(&self, config: ClusterConfig) -> Result<(), ProposeError> {
        let _proposing = self.proposing.lock().await;
        self.group.propose(config).await
    }

    fn wait_for(&self, reason: Option<String>) {
        let mut waiting = self.waiting.lock();
        if *waiting != reason {
            if let Some(reason) = &reason {
                tracing::info!(reason, "the cluster change is waiting");
            }
            *waiting = reason;
        }
    }
}
