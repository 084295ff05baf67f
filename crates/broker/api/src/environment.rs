//! The clock, disk, network, tasks and randomness that a node runs on.

use std::sync::Arc;

use skep_env::fault::FaultPoints;
use skep_env::{
    Clock, ControlledClock, Disk, Network, OsDisk, OsRandom, OsTasks, Random, SystemClock, Tasks,
    TcpNetwork,
};

/// A node's clock.
#[derive(Clone, Debug)]
pub enum NodeClock {
    /// A free-running clock.
    Free(Arc<dyn Clock>),
    /// A clock that tests move: `serve --virtual-time`.
    Controlled(Arc<ControlledClock>),
}

impl NodeClock {
    /// The clock, whichever kind it is.
    pub fn clock(&self) -> Arc<dyn Clock> {
        match self {
            Self::Free(clock) => clock.clone(),
            Self::Controlled(clock) => clock.clone(),
        }
    }
}

/// The machine that a node runs on.
#[derive(Clone)]
pub struct Environment {
    /// The clock.
    pub clock: NodeClock,
    /// The disk.
    pub disk: Arc<dyn Disk>,
    /// The network between nodes.
    pub network: Arc<dyn Network>,
    /// Starts tasks and threads.
    pub tasks: Arc<dyn Tasks>,
    /// Random numbers.
    pub random: Arc<dyn Random>,
    /// Fault points, when the node was started for chaos.
    pub faults: Option<Arc<FaultPoints>>,
}

impl Environment {
    /// The real clock, disk, network and threads.
    #[must_use]
    pub fn system() -> Self {
        Self {
            clock: NodeClock::Free(Arc::new(SystemClock)),
            disk: Arc::new(OsDisk),
            network: Arc::new(TcpNetwork),
            tasks: Arc::new(OsTasks),
            random: Arc::new(OsRandom),
            faults: None,
        }
    }

    /// Like [`Environment::system`], with a virtual clock.
    #[must_use]
    pub fn virtual_time() -> Self {
        Self {
            clock: NodeClock::Controlled(Arc::new(ControlledClock::default())),
            ..Self::system()
        }
    }
}

impl std::fmt::Debug for Environment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Environment").field("clock", &self.clock).finish_non_exhaustive()
    }
}
