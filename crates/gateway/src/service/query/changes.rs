//! A feed of the process instances and definitions that change: keys only, no data.
//!
//! One task polls the views of all partitions for as long as there are subscribers. A subscriber that
//! lags misses updates, and is told that anything may have changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use skep_env::task;
use skep_protocol::{Key, PartitionId};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, broadcast};
use tokio::time::{Instant, sleep_until};

use crate::error::{ErrorKind, GatewayError};
use crate::limits::{
    CHANGE_STREAMS_MAX, CHANGES_BEHIND_MAX, CHANGES_PAUSE, CHANGES_PAUSE_OF_ALL,
    CHANGES_SILENCE_MAX,
};
use crate::service::{Gateway, Scope};

/// What has changed since the previous update.
#[derive(Debug, Default)]
pub(crate) struct Update {
    pub(crate) instances: BTreeSet<Key>,
    pub(crate) definitions: BTreeSet<Key>,
    /// The keys are incomplete: anything may have changed.
    pub(crate) overflowed: bool,
    pub(crate) positions: BTreeMap<PartitionId, u64>,
}

/// An event of a subscription.
pub(crate) enum Event {
    Heartbeat,
    Change(Update),
}

/// The poller that all subscriptions share; cheap to clone.
#[derive(Clone)]
pub(crate) struct ChangeFeed {
    updates: broadcast::Sender<Arc<Update>>,
    is_polling: Arc<Mutex<bool>>,
    permits: Arc<Semaphore>,
}

impl ChangeFeed {
    pub(crate) fn new() -> Self {
        Self {
            updates: broadcast::Sender::new(CHANGES_BEHIND_MAX),
            is_polling: Arc::default(),
            permits: Arc::new(Semaphore::new(CHANGE_STREAMS_MAX)),
        }
    }

    /// Polls the views until the last subscriber is gone.
    async fn poll(self, gateway: Gateway) {
        let mut positions: BTreeMap<PartitionId, u64> = BTreeMap::new();
        loop {
            let next = Instant::now() + CHANGES_PAUSE;
            let partitions = gateway.node().partitions();
            let pending = (1..=partitions).map(|partition| {
                let position = positions.get(&partition).copied().unwrap_or_default();
                gateway.node().changes(partition, position)
            });
            let mut update = Update::default();
            for (partition, result) in (1..=partitions).zip(join_all(pending).await) {
                // A partition that failed is polled from the same position next time.
                let Some((changed, position)) = result else { continue };
                let before = positions.insert(partition, position);
                // The first poll only establishes the position.
                if before == Some(position) || (before.is_none() && !changed.is_much) {
                    continue;
                }
                // Searches that this update triggers must see the change.
                gateway.acknowledge(partition, position);
                update.positions.insert(partition, position);
                update.instances.extend(changed.instances);
                update.definitions.extend(changed.definitions);
                update.overflowed |= changed.is_much;
            }
            if !update.positions.is_empty() {
                let _ = self.updates.send(Arc::new(update));
            }
            tokio::select! {
                () = sleep_until(next) => {}
                () = gateway.stopping() => return,
            }
            let mut is_polling = self.is_polling.lock();
            if self.updates.receiver_count() == 0 {
                *is_polling = false;
                return;
            }
        }
    }
}

impl Scope {
    /// Subscribes to changes of these keys. Without keys, to the fact that anything has changed.
    pub(crate) fn subscribe(
        self,
        feed: &ChangeFeed,
        instances: BTreeSet<Key>,
        definitions: BTreeSet<Key>,
    ) -> Result<Subscription, GatewayError> {
        let _permit = feed.permits.clone().try_acquire_owned().map_err(|_| {
            let reason = format!(
                "The limit of {CHANGE_STREAMS_MAX} console event streams is reached; further pages work without live updates"
            );
            GatewayError::new(ErrorKind::ResourceExhausted, reason)
        })?;
        let mut is_polling = feed.is_polling.lock();
        let updates = feed.updates.subscribe();
        if !std::mem::replace(&mut *is_polling, true) {
            task::spawn(feed.clone().poll(self.gateway().clone()));
        }
        Ok(Subscription { scope: self, updates, instances, definitions, last_event: None, _permit })
    }
}

/// One subscriber's view of the feed.
pub(crate) struct Subscription {
    scope: Scope,
    updates: broadcast::Receiver<Arc<Update>>,
    instances: BTreeSet<Key>,
    definitions: BTreeSet<Key>,
    last_event: Option<Instant>,
    _permit: OwnedSemaphorePermit,
}

impl Subscription {
    fn is_unfiltered(&self) -> bool {
        self.instances.is_empty() && self.definitions.is_empty()
    }

    /// The next event; `None` at shutdown. The first is an immediate heartbeat, which opens the stream.
    pub(crate) async fn next(&mut self) -> Option<Event> {
        let Some(last_event) = self.last_event else {
            self.last_event = Some(Instant::now());
            return Some(Event::Heartbeat);
        };
        let heartbeat_due = last_event + CHANGES_SILENCE_MAX;
        let mut change = Update::default();
        loop {
            let gateway = self.scope.gateway().clone();
            tokio::select! {
                update = self.updates.recv() => match update {
                    Ok(update) => self.merge(&mut change, &update),
                    Err(broadcast::error::RecvError::Lagged(_)) => change.overflowed = true,
                    Err(broadcast::error::RecvError::Closed) => return None,
                },
                () = sleep_until(heartbeat_due) => {
                    self.last_event = Some(Instant::now());
                    return Some(Event::Heartbeat);
                }
                () = gateway.stopping() => return None,
            }
            let has_changes =
                change.overflowed || !change.instances.is_empty() || !change.definitions.is_empty();
            if has_changes && !change.positions.is_empty() {
                return self.throttle(change, last_event).await;
            }
        }
    }

    /// Adds the subscribed part of an update to `change`.
    fn merge(&self, change: &mut Update, update: &Update) {
        change.overflowed |= update.overflowed || self.is_unfiltered();
        change.instances.extend(update.instances.intersection(&self.instances));
        change.definitions.extend(update.definitions.intersection(&self.definitions));
        change.positions.extend(&update.positions);
    }

    /// Waits out the rate limit, and merges the updates that arrive meanwhile.
    async fn throttle(&mut self, mut change: Update, last_event: Instant) -> Option<Event> {
        let pause = if self.is_unfiltered() { CHANGES_PAUSE_OF_ALL } else { Duration::ZERO };
        tokio::select! {
            () = sleep_until(last_event + pause) => {}
            () = self.scope.gateway().stopping() => return None,
        }
        loop {
            match self.updates.try_recv() {
                Ok(update) => self.merge(&mut change, &update),
                Err(broadcast::error::TryRecvError::Lagged(_)) => change.overflowed = true,
                Err(_) => break,
            }
        }
        self.last_event = Some(Instant::now());
        Some(Event::Change(change))
    }
}
