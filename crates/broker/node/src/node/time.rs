//! Virtual time: moves the clock once the accepted work is done, and waits for the work that became due.

use skep_broker_api::{BrokerError, NodeClock};
use skep_partition::ControlMessage;
use tokio::sync::oneshot;

use crate::node::RunningNode;

impl RunningNode {
    /// Whether the node has a virtual clock.
    #[must_use]
    pub fn is_time_virtual(&self) -> bool {
        matches!(self.0.clock, NodeClock::Controlled(_))
    }

    /// Stops the clock at this time and waits until the broker is idle.
    ///
    /// # Errors
    /// Unavailable when this node runs by the wall clock.
    pub async fn pin_clock(&self, now_ms: i64) -> Result<(), BrokerError> {
        let clock = self.controlled()?;
        self.quiesce().await;
        clock.pin(now_ms);
        self.quiesce().await;
        Ok(())
    }

    /// Moves the clock in one jump and waits until the broker is idle. Returns the new time.
    ///
    /// # Errors
    /// Unavailable when this node runs by the wall clock.
    pub async fn advance_clock(&self, offset_ms: i64) -> Result<i64, BrokerError> {
        let clock = self.controlled()?;
        self.quiesce().await;
        let now_ms = clock.advance(offset_ms);
        self.quiesce().await;
        Ok(now_ms)
    }

    /// Returns to the wall clock, and waits until the broker is idle.
    ///
    /// # Errors
    /// Unavailable when this node runs by the wall clock.
    pub async fn reset_clock(&self) -> Result<(), BrokerError> {
        self.controlled()?.reset();
        self.quiesce().await;
        Ok(())
    }

    pub(super) fn controlled(&self) -> Result<&skep_env::ControlledClock, BrokerError> {
        match &self.0.clock {
            NodeClock::Controlled(clock) => Ok(clock),
            NodeClock::Free(_) => Err(BrokerError::unavailable(
                "the broker uses the system clock; start it with --virtual-time to control the \
                 clock",
            )),
        }
    }

    /// Waits until nothing is queued, in flight or due on any partition, or in transit between them.
    pub async fn quiesce(&self) {
        self.idle_activity().await;
    }

    /// Like [`RunningNode::quiesce`]. Two equal results mean that nothing happened in between.
    pub(super) async fn idle_activity(&self) -> Vec<Option<u64>> {
        let mut before = Vec::new();
        loop {
            // Termination detection: if two passes read the same activity counters, all partitions were idle at once at
            // the end of the first, and only they could have given each other work.
            let mut now = Vec::new();
            for replica in self.0.registry.all() {
                let (reply, idle) = oneshot::channel();
                replica.inbox.control(ControlMessage::Quiesce(reply));
                now.push(idle.await.ok());
            }
            if now == before {
                return now;
            }
            before = now;
        }
    }
}
